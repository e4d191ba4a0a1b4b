#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""distribution_test.py [RELEASE...]: the README's two commands on a fresh Debian 12 and 13, from a clone of the last
commit; on Debian 13 also the unit tests with g++. Every build starts with an empty cache, so this takes hours."""
import pathlib
import sys
import time

from cairn_process import ROOT, run
from debian_root import RELEASES, debian, need_debootstrap

WITH_GCC = "apt-get -y -qq --no-install-recommends install g++ && rm -r build/test && CXX=g++ scripts/test -L unit"


def main():
    need_debootstrap()
    for release in [int(word) for word in sys.argv[1:]] or RELEASES:
        with debian(release) as root:
            run("git", "clone", "--quiet", ROOT.as_uri(), root.path / "root/cairn")
            commands = {"scripts/quickstart": "none lost, none twice", "scripts/test": "tests passed"}
            if release >= 13:
                commands[WITH_GCC] = "100% tests passed"
            for command, expected in commands.items():
                began = time.monotonic()
                output = root.shell(f"cd /root/cairn && {command}", seconds=5400)
                assert expected in output, output[-4000:]
                print(f"ok on Debian {release} after {(time.monotonic() - began) / 60:.0f} min: {command}", flush=True)
                print("".join(line for line in output.splitlines(keepends=True) if line.startswith("FLAKY")), end="")


if __name__ == "__main__":
    main()
