# SPDX-License-Identifier: Apache-2.0
"""Other projects use the client library: from an installation, and by FetchContent."""
import re
import shutil

import pytest

from cairn_process import BUILD, ROOT, run
from cmake_projects import build_against, build_project
from needs import skip

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]


@pytest.fixture(scope="module")
def installed():
    prefix = BUILD / "installed"
    shutil.rmtree(prefix, ignore_errors=True)
    run("cmake", "--install", BUILD, "--prefix", prefix)
    return prefix


def test_the_examples_build_against_an_installation(installed):
    # The paths are fixed, so that ccache finds its objects again.
    build = build_against(installed, installed / "share/doc/cairn/examples", BUILD / "examples")
    assert (build / "producer").exists()


def test_installed_headers_include_only_installed_headers(installed):
    headers = sorted((installed / "include").rglob("*.hpp"))
    assert installed / "include/cairn/client/producer.hpp" in headers
    missing = [f"{header.relative_to(installed)}: {name}" for header in headers
               for name in re.findall(r"^#include <(cairn/.*)>", header.read_text(), re.MULTILINE)
               if not (installed / "include" / name).exists()]
    assert missing == []


@pytest.mark.long
def test_a_project_fetches_the_library_from_git(cli):
    """It fetches the last commit of this checkout, so uncommitted changes are not tested."""
    if not (ROOT / ".git").exists():
        skip("no git history")
    commit = run("git", "-C", ROOT, "rev-parse", "HEAD").strip()
    build = build_project(ROOT / "tests/library/project", BUILD / "fetch_content", f"-DCAIRN_URL={ROOT.as_uri()}",
                          f"-DCAIRN_TAG={commit}")
    assert not list(build.rglob("libcairn_broker.a")), "the project built the server too"
    cli("topic", "create", "orders")
    run(build / "shop", cli.bootstrap, "orders", 10)
    records = cli("consume", "orders", "--exit").splitlines()
    assert len(records) == 10, records
