# SPDX-License-Identifier: Apache-2.0
"""A wheel with the programs of this build, installed by pip, and its fixture in a pytest of its own.
deployment/portable_test.py tests the released wheel on an old system."""
import email
import json
import os
import shutil
import subprocess
import sys
import zipfile

import pytest

from cairn_process import CAIRN, CAIRND, ROOT, run
from waiting import WAIT_SECONDS

pytestmark = pytest.mark.seconds(20)

FAILING = """
def test_fails(cairn_cluster):
    print("directory", cairn_cluster().directory)
    assert False
"""


def build_wheel(folder, libraries):
    """From folder/prefix, with the documents that bundle.py writes for these libraries and their licenses."""
    documents = folder / "prefix/share/doc/cairn"
    (documents / "licenses").mkdir(parents=True)
    shutil.copy(ROOT / "LICENSE", documents)
    for name in libraries:
        (documents / f"licenses/{name}.txt").write_text(f"The license of {name}")
    cairn, *components = ({"licenses": [{"expression": one}]} for one in ("Apache-2.0", *libraries.values()))
    (documents / "sbom.cdx.json").write_text(json.dumps({"metadata": {"component": cairn}, "components": components}))
    run(sys.executable, ROOT / "packaging/build_wheel.py", folder / "prefix", "1.2.3", folder)
    return next(folder.glob("*.whl"))


def test_the_metadata_names_the_license_of_each_bundled_library(folder):
    libraries = {"keyutils": "LGPL-2.1-or-later", "libev": "BSD-2-Clause OR GPL-2.0-or-later",
                 "libgcc": "GPL-3.0-only WITH GCC-exception-3.1", "openssl": "Apache-2.0"}
    with zipfile.ZipFile(build_wheel(folder, libraries)) as wheel:
        info = "cairn_testing-1.2.3.dist-info"
        metadata = email.message_from_bytes(wheel.read(f"{info}/METADATA"))
        texts = {name: wheel.read(f"{info}/licenses/{name}").decode() for name in metadata.get_all("License-File")}
    assert metadata["Metadata-Version"] == "2.4" and "License" not in metadata
    assert metadata["Description-Content-Type"] == "text/markdown"
    assert metadata["License-Expression"] == ("Apache-2.0 AND LGPL-2.1-or-later AND (BSD-2-Clause OR GPL-2.0-or-later) AND "
                                              "GPL-3.0-only WITH GCC-exception-3.1")
    assert texts == {"LICENSE": (ROOT / "LICENSE").read_text()} | {f"{name}.txt": f"The license of {name}" for name in libraries}


def test_the_installed_fixture_runs_the_example_and_shows_logs_of_a_failed_test(folder, monkeypatch):
    monkeypatch.delenv("CAIRN_PROGRAMS")
    (folder / "prefix/bin").mkdir(parents=True)
    for program in (CAIRN, CAIRND):
        shutil.copy(program, folder / "prefix/bin")
    run(sys.executable, "-m", "pip", "install", "--no-index", "--target", folder / "site", build_wheel(folder, {}))
    (folder / "project").mkdir()
    shutil.copy(ROOT / "examples/testing/failover_test.py", folder / "project")
    (folder / "project/failing_test.py").write_text(FAILING)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    environment["PYTHONPATH"] = str(folder / "site")
    done = subprocess.run([sys.executable, "-m", "pytest", "--basetemp", folder / "temporary"], cwd=folder / "project",
                          env=environment, capture_output=True, text=True, timeout=2 * WAIT_SECONDS)
    assert "1 failed, 1 passed" in done.stdout and "FAILED failing_test.py" in done.stdout, done.stdout + done.stderr
    assert "Cairn node 1 of" in done.stdout and "Kafka Server started" in done.stdout
    assert not list((folder / "temporary").iterdir())
    assert run(folder / "site/bin/cairnd", "--version", env=environment) == run(CAIRND, "--version")
