#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Another project fetches the client library from a git URL, builds the producer example and runs it.
It fetches the last commit of this checkout, so uncommitted changes are not tested."""
import pathlib
import sys

from cairn_process import BUILD, CAIRN, ROOT, run
from clusters import temporary_node
from needs import skip

PROJECT = pathlib.Path(__file__).resolve().parent / "project"


def main():
    if not (ROOT / ".git").exists():
        skip("the source tree is not a git checkout")
    commit = run("git", "-C", ROOT, "rev-parse", "HEAD").strip()
    build = BUILD / "fetch_content"  # a fixed path, so that ccache finds its objects again
    run("cmake", "-G", "Ninja", "-S", PROJECT, "-B", build, f"-DCAIRN_URL={ROOT.as_uri()}", f"-DCAIRN_TAG={commit}", seconds=300)
    run("cmake", "--build", build, seconds=900)
    assert not list(build.rglob("libcairn_broker.a")), "the project built the server too"
    with temporary_node() as node:
        run(CAIRN, "-b", node.bootstrap, "topic", "create", "orders")
        run(build / "shop", node.bootstrap, "orders", 10)
        records = run(CAIRN, "-b", node.bootstrap, "consume", "orders", "--exit").splitlines()
        assert len(records) == 10, records


if __name__ == "__main__":
    main()
