# SPDX-License-Identifier: Apache-2.0
"""A wheel with the programs of this build, installed by pip, and its fixture in a pytest of its own.
deployment/portable_test.py tests the released wheel on an old system."""
import os
import shutil
import subprocess
import sys

import pytest

from cairn_process import CAIRN, CAIRND, ROOT, run
from waiting import WAIT_SECONDS

pytestmark = pytest.mark.seconds(20)

FAILING = """
def test_fails(cairn_cluster):
    print("directory", cairn_cluster().directory)
    assert False
"""


def test_the_installed_fixture_runs_the_example_and_shows_logs_of_a_failed_test(folder, monkeypatch):
    monkeypatch.delenv("CAIRN_PROGRAMS")
    (folder / "prefix/bin").mkdir(parents=True)
    for program in (CAIRN, CAIRND):
        shutil.copy(program, folder / "prefix/bin")
    run(sys.executable, ROOT / "packaging/build_wheel.py", folder / "prefix", "1.2.3", folder)
    run(sys.executable, "-m", "pip", "install", "--no-index", "--target", folder / "site", *folder.glob("*.whl"))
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
