# SPDX-License-Identifier: Apache-2.0
"""The scripts and CMake files around the build: what run-tests counts as failed or flaky, and which compilers are accepted."""
import json
import os
import signal
import subprocess

from cairn_process import CACHE, ROOT
from needs import NO_CLIENTS
from waiting import WAIT_SECONDS, wait_until

PASSES, FAILS, FAILS_ONCE = "true", "false", "test -e {name}.ran || ! touch {name}.ran"
TIMED_OUT = {"timeouts": ["a leader did not appear"]}


def call(*command, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CAIRN_")}
    done = subprocess.run(command, env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=WAIT_SECONDS, check=False)
    return done.returncode, done.stdout


def run_tests(folder, tests, *arguments):
    """The exit code and the output. Each test is a shell command, or a pair of that and what a process test reports."""
    entries = []
    for name, test in tests.items():
        command, report = (test, None) if isinstance(test, str) else test
        if report:
            (folder / f"{name}.json").write_text(json.dumps(report))
            command = f"cp {name}.json Testing/results && ({command})"
        entries.append(f'add_test({name} sh -c "{command.format(name=name)}")\n')
    (folder / "CTestTestfile.cmake").write_text("".join(entries))
    return call(ROOT / "scripts/run-tests", folder, *arguments)


def summary(folder, tests, *arguments):
    """The exit code and the FLAKY and FAILED lines."""
    code, output = run_tests(folder, tests, *arguments)
    return code, [line.partition(":")[0] for line in output.splitlines() if line.startswith(("FLAKY", "FAILED"))]


def test_passing_tests_report_nothing(folder):
    assert summary(folder, {"a": PASSES, "b": (PASSES, {"cases": 1})}) == (0, [])


def test_a_unit_test_or_simulation_gets_no_second_run(folder):
    assert summary(folder, {"a": FAILS_ONCE, "b": FAILS_ONCE}) == (1, ["FAILED a", "FAILED b"])


def test_a_failed_process_test_gets_no_second_run(folder):
    tests = {"a": (FAILS_ONCE, {"failures": ["lost"]}), "b": (FAILS_ONCE, TIMED_OUT | {"failures": ["crashed"]})}
    assert summary(folder, tests) == (1, ["FAILED a", "FAILED b"])


def test_a_timeout_that_passes_its_second_run_is_flaky(folder):
    assert summary(folder, {"a": (FAILS_ONCE, TIMED_OUT), "a.tsan": (FAILS_ONCE, TIMED_OUT)}) == (0, ["FLAKY a", "FLAKY a.tsan"])


def test_a_flaky_test_hides_no_failure(folder):
    tests = {"a": (FAILS_ONCE, TIMED_OUT), "ab": FAILS_ONCE, "c": (FAILS, TIMED_OUT)}
    assert summary(folder, tests) == (1, ["FLAKY a", "FAILED ab", "FAILED c"])


def test_a_test_whose_program_is_missing_fails(folder):
    (folder / "CTestTestfile.cmake").write_text("add_test(a true)\nadd_test(b ./missing)\n")
    code, output = call(ROOT / "scripts/run-tests", folder)
    assert code == 1 and "FAILED b" in output, output


def test_a_selection_without_tests_fails(folder):
    assert summary(folder, {"a": PASSES}, "-R", "misspelt")[0] != 0


def test_skips_are_summed_up_in_one_line(folder):
    code, output = run_tests(folder, {"a": (PASSES, {"skips": ["needs root", NO_CLIENTS]}), "b": (PASSES, {"skips": [NO_CLIENTS]})})
    assert (code, [line for line in output.splitlines() if "SKIPPED" in line]) == (
        0, [f"SKIPPED 3 cases or parts of cases: {NO_CLIENTS} (2); needs root (1)"])


def test_the_remaining_tests_are_those_that_were_not_passed_completely(folder):
    marks = "touch {name}.ran"
    tests = {"passed": marks, "failed": f"! {marks}", "incomplete": (marks, {"skips": [NO_CLIENTS]})}
    run_tests(folder, tests)
    for mark in folder.glob("*.ran"):
        mark.unlink()
    run_tests(folder, tests | {"passed.tsan": marks}, "--remaining")
    assert {mark.stem for mark in folder.glob("*.ran")} == {"failed", "incomplete", "passed.tsan"}


def test_a_resumed_run_repeats_only_what_has_not_passed(folder):
    marks = "touch {name}.ran"
    tests = {"a": marks, "b": "test -e {name}.before || ! touch {name}.before", "unselected": marks}
    resume = ("--resume", folder / "passed.txt", "-R", "^[ab]$")
    assert summary(folder, tests, *resume) == (1, ["FAILED b"])
    (folder / "a.ran").unlink()
    assert summary(folder, tests, *resume) == (0, [])
    assert run_tests(folder, tests, *resume) == (0, "All 2 tests have passed before.\n")
    assert not list(folder.glob("*.ran"))


def test_an_interrupted_run_keeps_what_has_passed(folder):
    (folder / "CTestTestfile.cmake").write_text("add_test(quick true)\nadd_test(slow sleep 10000)\n")
    passed = folder / "passed.txt"
    with subprocess.Popen([ROOT / "scripts/run-tests", folder, "--resume", passed], start_new_session=True) as running:
        try:
            wait_until(lambda: passed.exists() and passed.read_text(), "the record of the first test")
        finally:
            os.killpg(running.pid, signal.SIGTERM)
    assert passed.read_text() == "quick\n"


def test_a_second_run_on_the_same_build_is_refused(folder):
    (folder / "CTestTestfile.cmake").write_text('add_test(slow sh -c "touch began; sleep 10000")\n')
    with subprocess.Popen([ROOT / "scripts/run-tests", folder], start_new_session=True) as running:
        try:
            wait_until((folder / "began").exists, "the start of the test")
            code, output = call(ROOT / "scripts/run-tests", folder)
        finally:
            os.killpg(running.pid, signal.SIGTERM)
    assert code == 1 and "another run" in output, output


def test_sigterm_also_ends_the_tests(folder):
    (folder / "CTestTestfile.cmake").write_text('add_test(slow flock held sh -c "touch began; exec sleep 10000")\n')
    with subprocess.Popen([ROOT / "scripts/run-tests", folder]) as running:
        wait_until((folder / "began").exists, "the start of the test")
        running.terminate()
    assert call("flock", "--wait", str(WAIT_SECONDS), folder / "held", "true")[0] == 0


def test_a_process_test_that_reports_nothing_fails(folder):
    (folder / "process_tests.cmake").write_text('add_test("silent" x)\nadd_test("empty" x)\nadd_test("whole" x)\n')
    tests = {"silent": PASSES, "empty": (PASSES, {"cases": 0}), "whole": (PASSES, {"cases": 1})}
    assert summary(folder, tests, "--resume", folder / "passed.txt") == (1, ["FAILED empty", "FAILED silent"])
    assert (folder / "passed.txt").read_text() == "whole\n"


def test_a_filter_that_matches_no_unit_test_fails(folder):
    for count, code in ((0, 1), (1, 0)):
        run_tests(folder, {"a_tests": f"echo '[==========] {count} tests from 1 test suite ran.'"})
        found, output = call(ROOT / "scripts/run-tests", folder, GTEST_FILTER="Some.*")
        assert found == code and "GTEST_FILTER=Some.*" in output, output


def test_every_exclusion_applies(folder):
    (folder / "CTestTestfile.cmake").write_text("add_test(kept true)\n" + "".join(
        f"add_test({name} false)\nset_tests_properties({name} PROPERTIES LABELS {name})\n" for name in "wxyz"))
    code, output = call(ROOT / "scripts/run-tests", folder, "-LE", "w", "--label-exclude", "x", "-E", "y", "--exclude-regex=z")
    assert code == 0 and "1 of 1 tests" in output, output


def test_arguments_that_ctest_would_ignore_are_refused(folder):
    for arguments in (("--with-client",), ("a",), ("-V", "a"), ("-R", "a", "b")):
        code, output = run_tests(folder, {"a": PASSES}, *arguments)
        assert code == 2 and f"unknown argument {arguments[-1]}" in output, output
    assert run_tests(folder, {"a": PASSES}, "-j2", "--repeat", "until-fail:2", "-R", "a", "--no-tests=error", "--test-load", "999")[0] == 0


def test_help_does_nothing_else(clone):
    for script in sorted((clone.path / "scripts").iterdir()):
        if script.is_file() and script.name != "pytest":  # which passes the option on
            done = clone.script(script.name, "--help")
            assert done.returncode == 0 and done.stdout and not done.stderr, done
    assert not (clone.path / "build").exists() and not clone.git("status", "--porcelain")


def test_stress_repeats_tests_until_one_fails(folder):
    (folder / "third_test.py").write_text(f"def test_third():\n    with open('{folder}/runs', 'a') as runs:\n"
                                          "        runs.write('x')\n        assert runs.tell() != 3\n")
    def stress(*options):
        code, _ = call(ROOT / "scripts/stress", *options, folder / "third_test.py", CAIRN_TEST_CACHE=str(CACHE))
        return code, len((folder / "runs").read_text())
    assert stress() == (1, 3)
    assert stress("--times", "2") == (0, 5)
    assert stress("--times", "0") == (2, 5)
    (folder / "third_test.py").write_text("import pytest\ndef test_skipped(): pytest.skip()\n")
    assert stress() == (1, 5)


def test_only_listed_skips_are_permitted(folder):
    (folder / "skips.tsv").write_text("# A comment\nno disk\tthe reason\n")
    tests = {"listed": (PASSES, {"skips": ["no disk"]}), "other": (PASSES, {"skips": ["no disk", "needs root"]}),
             "unit_tests": "echo '[  SKIPPED ] Suite.case'"}
    options = ("--permitted-skips", folder / "skips.tsv", "--resume", folder / "passed.txt")
    for _ in range(2):
        assert summary(folder, tests, *options) == (1, ["FAILED other", "FAILED unit_tests"])


def is_accepted(name, version):
    return call("cmake", f"-DCMAKE_CXX_COMPILER_ID={name}", f"-DCMAKE_CXX_COMPILER_VERSION={version}",
                     "-P", ROOT / "cmake/check_compiler.cmake")[0] == 0


def test_current_compilers_are_accepted():
    for compiler in (("Clang", "19.1.7"), ("Clang", "21.1.0"), ("GNU", "16.1.0")):
        assert is_accepted(*compiler), compiler


def test_old_and_unknown_compilers_are_refused():
    for compiler in (("GNU", "12.2.0"), ("GNU", "15.1.0"), ("Clang", "14.0.6"), ("MSVC", "19.40")):
        assert not is_accepted(*compiler), compiler
