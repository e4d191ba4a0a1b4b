# SPDX-License-Identifier: Apache-2.0
"""The scripts and CMake files around the build: what run-tests counts as failed or flaky, which files lint selects, what
install-packages does on another system, and which compilers are accepted."""
import json
import os
import shutil
import subprocess

import pytest

from cairn_process import ROOT, run
from needs import NO_CLIENTS, skip

PASSES, FAILS, FAILS_ONCE = "true", "false", "test -e {name}.ran || ! touch {name}.ran"
TIMED_OUT = {"timeouts": ["a leader did not appear"]}


def call(*command, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CAIRN_")}
    done = subprocess.run(command, env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=120, check=False)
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
    assert summary(folder, {"a": (FAILS_ONCE, TIMED_OUT), "a.asan": (FAILS_ONCE, TIMED_OUT)}) == (0, ["FLAKY a", "FLAKY a.asan"])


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
    run_tests(folder, tests | {"passed.asan": marks}, "--remaining")
    assert {mark.stem for mark in folder.glob("*.ran")} == {"failed", "incomplete", "passed.asan"}


@pytest.fixture
def clone(folder):
    """A clone with this work tree's lint script, whose last commit is recorded as linted."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", "ac03813"], capture_output=True).returncode != 0:
        skip("no git history")
    run("git", "clone", "--quiet", "--shared", ROOT, folder / "clone")
    shutil.copy(ROOT / "scripts/lint", folder / "clone/scripts")
    commit(folder / "clone")
    (folder / "clone/tests/tidy/linted_commit").write_text(run("git", "-C", folder / "clone", "rev-parse", "HEAD"))
    return folder / "clone"


def commit(clone, date="2030-01-01T00:00:00"):
    run("git", "-C", clone, "add", "--all")
    run("git", "-C", clone, "-c", "user.name=test", "-c", "user.email=test@example.invalid", "commit", "--allow-empty", "-qm", "Change",
        env=os.environ | {"GIT_COMMITTER_DATE": date})


def selected_by_lint(clone):
    return run(clone / "scripts/lint", "--list").splitlines()


def test_lint_selects_every_change_since_the_recorded_commit(clone):
    assert selected_by_lint(clone) == []
    (clone / "tests/unit/base/added_test.cpp").write_text("int added;\n")
    commit(clone, "2030-01-02T00:00:00")
    (clone / "bench/added.py").write_text("added = 1\n")
    commit(clone, "2031-01-01T00:00:00")
    assert selected_by_lint(clone) == ["ruff bench/added.py", "mypy bench/added.py", "clang-tidy tests/unit/base/added_test.cpp"]


@pytest.mark.parametrize("file, text", [(".clang-tidy", "Checks: '*'\n"), ("tests/tidy/linted_commit", "0" * 40)])
def test_lint_selects_all_new_code_if_the_record_proves_nothing(clone, file, text):
    (clone / file).write_text(text)
    selected = selected_by_lint(clone)
    assert "clang-tidy src/share/delivery_window.cpp" in selected and "clang-tidy tests/unit/share/delivery_window_test.cpp" in selected


def test_another_system_gets_the_requirements_and_the_docker_route(folder):
    (folder / "os-release").write_text('ID=fedora\nVERSION_ID="44"\n')
    code, output = call(ROOT / "scripts/install-packages", CAIRN_OS_RELEASE=str(folder / "os-release"))
    assert code == 0, output
    for expected in ("Clang 19", "g++ 14", "Boost 1.81", "docker compose"):
        assert expected in output


def test_an_unknown_option_is_rejected():
    assert call(ROOT / "scripts/install-packages", "--with-client")[0] == 2


def is_accepted(name, version):
    return call("cmake", f"-DCMAKE_CXX_COMPILER_ID={name}", f"-DCMAKE_CXX_COMPILER_VERSION={version}",
                     "-P", ROOT / "cmake/check_compiler.cmake")[0] == 0


def test_current_compilers_are_accepted():
    for compiler in (("Clang", "19.1.7"), ("Clang", "21.1.0"), ("GNU", "14.2.0"), ("GNU", "15.1.0")):
        assert is_accepted(*compiler), compiler


def test_old_and_unknown_compilers_are_refused():
    for compiler in (("GNU", "12.2.0"), ("Clang", "14.0.6"), ("MSVC", "19.40")):
        assert not is_accepted(*compiler), compiler
