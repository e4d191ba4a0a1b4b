# SPDX-License-Identifier: Apache-2.0
"""The harness itself: each case runs a small test in another pytest process, and checks what it reports to scripts/run-tests."""
import json
import os
import re
import subprocess
import sys
import textwrap

import pytest

import transcripts
from cairn_process import ROOT, run
from waiting import WAIT_SECONDS

IMPORTS = "import os, pathlib, signal, subprocess, threading, needs\nfrom waiting import *\nfrom cairn_process import CAIRN\n"
AWAIT_EXIT = "wait_until(lambda: node.process.poll() is not None, 'the exit')"
TIME_OUT = "wait_until(lambda: False, 'a leader', 0)"
FINAL = {
    "an assertion": "assert False",
    "records that do not arrive": "wait_for_records(lambda: False, 'the last record', 0)",
    "a node that is killed by another process": f"os.kill(node.process.pid, signal.SIGKILL)\n{AWAIT_EXIT}",
    "a node that exits with 0": f"os.kill(node.process.pid, signal.SIGTERM)\n{AWAIT_EXIT}",
    "a dead node that the test then kills": f"os.kill(node.process.pid, signal.SIGKILL)\n{AWAIT_EXIT}\n"
                                            "node.process.kill()\nnode.process.wait()",
    "a crash that the test waits for": "os.kill(node.process.pid, signal.SIGABRT)\nnode.process.wait()",
    "a crash of the command": "command = subprocess.Popen([CAIRN, '-b', node.bootstrap, 'produce', 't'], stdin=subprocess.PIPE)\n"
                              "command.send_signal(signal.SIGABRT)\ncommand.wait()",
    "a timeout after a crash": f"os.kill(node.process.pid, signal.SIGABRT)\n{AWAIT_EXIT}\n{TIME_OUT}",
    "a timeout while cleaning up after a failure": f"try:\n    assert False\nfinally:\n    {TIME_OUT}",
    "a sanitizer report": "pathlib.Path(os.environ['TSAN_OPTIONS'].rpartition('log_path=')[2] + '.1').write_text('data race')",
    "a failure in a thread": "thread = threading.Thread(target=lambda: 1 / 0)\nthread.start()\nthread.join()",
}


def outcome(folder, body, marker="", **variables):
    """Whether the test passed, and its report."""
    test = folder / "sample_test.py"
    test.write_text(f"{IMPORTS}import pytest\n{marker}\ndef test_sample(node):\n{textwrap.indent(body, '    ')}\n")
    environment = {name: value for name, value in os.environ.items() if name != "CAIRN_NEED_CLIENTS"}
    environment |= {"PYTHONPATH": f"{ROOT}/tests:{ROOT}/tests/support", **variables}
    done = subprocess.run([sys.executable, "-m", "pytest", "-c", ROOT / "pytest.ini", "-p", "conftest", f"--results={folder}/report", test],
                          cwd=folder, env=environment, timeout=2 * WAIT_SECONDS, check=False)
    return done.returncode == 0, json.loads((folder / "report").read_text())


def test_a_test_may_stop_and_kill_its_nodes(folder):
    assert outcome(folder, "node.stop()\nnode.start()\nnode.kill()\nnode.start()") == (
        True, {"timeouts": [], "failures": [], "skips": [], "cases": 1})


def test_a_wait_that_timed_out_may_be_retried(folder):
    passed, report = outcome(folder, TIME_OUT)
    assert not passed and report["timeouts"] and not report["failures"]


@pytest.mark.parametrize("fault", FINAL)
def test_a_fault_is_final(folder, fault):
    passed, report = outcome(folder, FINAL[fault])
    assert not passed and report["failures"]


def test_a_failure_is_reported_with_its_error(folder):
    assert outcome(folder, "raise ValueError('the cause\\nand details')")[1]["failures"] == ["test_sample: ValueError: the cause"]


def test_the_crash_of_a_shared_node_is_final_after_a_timeout(folder):
    passed, report = outcome(folder, FINAL["a timeout after a crash"], "@pytest.mark.cluster(shared=True)")
    assert not passed and report["failures"]


def test_a_missing_client_fails_only_where_clients_are_required(folder):
    passed, report = outcome(folder, "needs.need_clients('no-such-client')")
    assert passed and report["skips"] == ["no foreign clients"]
    passed, report = outcome(folder, "needs.need_clients('no-such-client')", CAIRN_NEED_CLIENTS="1")
    assert not passed and report["failures"]


def test_a_file_that_ends_early_reports_a_failure(folder):
    assert outcome(folder, "pytest.exit('early', returncode=0)")[1]["failures"]


def test_a_file_without_cases_fails_the_listing(folder):
    files = {"skipped_test.py": "import pytest\npytest.importorskip('absent')", "typo_test.py": "def tset_a(): pass",
             "test_named.py": "def test_a(): pass", "whole_test.py": "def test_a(): pass"}
    for name, text in files.items():
        (folder / name).write_text(text)
    done = subprocess.run([sys.executable, "-m", "pytest", "-c", ROOT / "pytest.ini", "-p", "conftest", "-o", f"testpaths={folder}",
                           "--collect-only", "-k", "none", f"--write-ctest={folder}/tests.cmake", folder],
                          cwd=folder, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False,
                          env=os.environ | {"PYTHONPATH": f"{ROOT}/tests:{ROOT}/tests/support"})
    (message,) = [line for line in (done.stdout + done.stderr).splitlines() if "no case was collected" in line][:1]
    assert done.returncode != 0 and [name for name in files if name in message] == list(files)[:3]


def test_each_case_runs_in_one_test_with_the_labels_of_its_markers(folder):
    cases = {"plain": "", "promised": "promise", "java": "with_clients", "slow": "staged", "go": "staged with_clients",
             "hour": "long with_clients"}
    lines = ["import pytest"]
    for name, markers in cases.items():
        lines += [*(f"@pytest.mark.{marker}" for marker in markers.split()), f"def test_{name}(): pass"]
    (folder / "sample_test.py").write_text("\n".join(lines))
    options = ("-c", ROOT / "pytest.ini", "-p", "conftest", "-o", f"testpaths={folder}", "--collect-only")
    how = {"cwd": folder, "env": os.environ | {"PYTHONPATH": f"{ROOT}/tests:{ROOT}/tests/support"}}
    run(sys.executable, "-m", "pytest", *options, f"--write-ctest={folder}/CTestTestfile.cmake", folder, **how)
    found = {}
    for test in json.loads(run("ctest", "--test-dir", folder, "--show-only=json-v1"))["tests"]:
        (name,) = re.findall(r"::test_(\w+)", run(*test["command"][:-1], *options, **how))
        (labels,) = (one["value"] for one in test["properties"] if one["name"] == "LABELS")
        found[name] = set(labels) - {"process", folder.name}
    assert found == {"plain": {"ci"}, "promised": {"promise"}, "java": {"with-clients"}, "slow": {"staged"},
                     "go": {"staged", "with-clients"}, "hour": {"all"}}


def test_one_variable_sets_the_limit_of_all_waits(folder):
    passed, report = outcome(folder, "assert WAIT_SECONDS == wait_until.__defaults__[0] == 9999", CAIRN_WAIT_SECONDS="9999")
    assert passed, report


def test_a_deliberate_difference_pins_both_responses():
    transcripts.assert_same_as_kafka({"a": 1, "b": 2}, {"a": 1, "b": 3}, {"b": (2, 3)})
    for cairn, kafka in (({"b": 4}, {"b": 3}), ({"b": 2}, {"b": 4}), ({"b": 3}, {"b": 3}), ({"b": 2, "c": 1}, {"b": 3})):
        with pytest.raises(AssertionError):
            transcripts.assert_same_as_kafka(cairn, kafka, {"b": (2, 3)})


def test_a_refresh_that_changes_a_transcript_fails_once(folder, monkeypatch):
    monkeypatch.setattr(transcripts, "FOLDER", folder)
    monkeypatch.setenv("CAIRN_REFRESH_TRANSCRIPTS", "1")
    responses = {("case", 1): ({2, 1}, b"x", [None])}
    transcripts.kafka_transcript("sample", lambda: {"case": 0})
    with pytest.raises(pytest.fail.Exception):
        transcripts.kafka_transcript("sample", lambda: responses)
    monkeypatch.delenv("CAIRN_REFRESH_TRANSCRIPTS")
    assert transcripts.kafka_transcript("sample", lambda: {}) == responses
