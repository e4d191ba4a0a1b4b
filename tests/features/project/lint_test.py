# SPDX-License-Identifier: Apache-2.0
"""Which files scripts/lint selects: every new line is checked once, and a file is omitted only after it has passed."""
import json
import runpy

import pytest

from cairn_process import BUILD, run

pytestmark = pytest.mark.with_clients  # as the lint itself
ADDED = "tests/unit/base/added_test.cpp"


@pytest.fixture(autouse=True)
def empty_cache(folder, monkeypatch):
    monkeypatch.setenv("CAIRN_TEST_CACHE", str(folder / "cache"))


def selected(clone, *options, **variables):
    done = clone.script("lint", "--list", *options, **variables)
    assert done.returncode == 0, done.stderr
    return [line.split()[1] for line in done.stdout.splitlines() if line.startswith("clang-tidy ")]


def add_source(clone, text="int added;\n"):
    (clone.path / ADDED).write_text(text)
    return clone.commit()


def lint_with(clone, program):
    """Whether the added file passes, with another program in the place of clang-tidy."""
    script = runpy.run_path(str(clone.path / "scripts/lint"))
    check = script["check_cpp"]
    check.__globals__["compiled_units"] = lambda _: {ADDED: {ADDED}}
    return check(program, {ADDED: script["WHOLE_FILE"]})


def test_a_file_is_selected_until_its_content_has_passed(clone):
    add_source(clone)
    clone.commit()
    assert not lint_with(clone, "false") and ADDED in selected(clone)
    assert lint_with(clone, "true") and ADDED not in selected(clone)
    assert ADDED in selected(clone, "--all")
    add_source(clone, "int changed;\n")
    clone.git("config", "diff.noprefix", "true")
    assert ADDED in selected(clone)


def test_a_release_ends_the_range_of_changes(clone):
    with (clone.path / "tests/features/releases/releases.txt").open("a") as releases:
        print(add_source(clone), file=releases)
    assert selected(clone) == selected(clone, "--record") == []


def test_the_quick_linters_get_all_new_files_also_those_of_a_release(clone):
    (clone.path / "bench/added.py").write_text("added = 1\n")
    (clone.path / "scripts/added").write_text("#!/usr/bin/env bash\n")
    lines = set(clone.script("lint", "--list", clone.commit()).stdout.splitlines())
    assert {"ruff bench/added.py", "mypy bench/added.py", "shellcheck scripts/added", "shellcheck packaging/debian/postinst"} <= lines
    assert "shellcheck scripts/quickstart" not in lines


def test_a_ci_system_may_name_the_base(clone):
    before = clone.git("rev-parse", "HEAD")
    add_source(clone)
    assert selected(clone, CAIRN_LINT_BASE=before) == [ADDED]
    assert {ADDED, "src/share/delivery_window.cpp"} <= set(selected(clone, CAIRN_LINT_BASE="0" * 40))


def test_new_rules_apply_to_all_new_code(clone):
    add_source(clone)
    assert lint_with(clone, "true")
    (clone.path / ".clang-tidy").write_text("Checks: '*'\n")
    assert {ADDED, "src/share/delivery_window.cpp", "tests/unit/share/delivery_window_test.cpp"} <= set(selected(clone))


def test_ctest_gives_the_lint_no_base():
    """An empty argument is a base that is no commit, so the lint would check all code since the first release."""
    [test] = json.loads(run("ctest", "--test-dir", BUILD / "tests/tidy", "--show-only=json-v1", "-R", "^lint$"))["tests"]
    assert test["command"][2:] in ([], ["--all"])
