# SPDX-License-Identifier: Apache-2.0
"""Which files scripts/lint selects: a record that it did not write hides nothing."""
import runpy

import pytest

pytestmark = pytest.mark.with_clients  # as the lint itself
ADDED = "tests/unit/base/added_test.cpp"
RECORD = "tests/tidy/linted_commit"


def record(clone):
    """As `scripts/lint --record` does after everything has passed."""
    head = clone.git("rev-parse", "HEAD")
    (clone.path / RECORD).write_text(runpy.run_path(str(clone.path / "scripts/lint"))["record_of"](head))
    clone.commit()


def selected(clone, tool, **variables):
    done = clone.script("lint", "--list", **variables)
    assert done.returncode == 0, done.stderr
    return [line.split()[1] for line in done.stdout.splitlines() if line.startswith(f"{tool} ")]


def add_source(clone):
    (clone.path / ADDED).write_text("int added;\n")
    return clone.commit()


def test_clang_tidy_gets_every_change_since_the_record(clone):
    record(clone)
    assert selected(clone, "clang-tidy") == []
    add_source(clone)
    clone.commit()
    assert selected(clone, "clang-tidy") == [ADDED]


def test_the_quick_linters_get_all_new_files_whatever_the_record_says(clone):
    (clone.path / "bench/added.py").write_text("added = 1\n")
    (clone.path / "scripts/added").write_text("#!/usr/bin/env bash\n")
    clone.commit()
    record(clone)
    lines = set(clone.script("lint", "--list").stdout.splitlines())
    assert {"ruff bench/added.py", "mypy bench/added.py", "shellcheck scripts/added", "shellcheck packaging/debian/postinst"} <= lines
    assert "shellcheck scripts/quickstart" not in lines


@pytest.mark.parametrize("text", ["{head}\n", "{head}\n{seal}\n", "0" * 40])
def test_a_record_that_was_written_by_hand_is_ignored(clone, text):
    record(clone)
    seal = (clone.path / RECORD).read_text().split()[1]
    (clone.path / RECORD).write_text(text.format(head=add_source(clone), seal=seal))
    clone.commit()
    assert selected(clone, "clang-tidy") == [ADDED]


def test_the_base_of_a_ci_system_overrides_a_later_record(clone):
    before = clone.git("rev-parse", "HEAD")
    add_source(clone)
    record(clone)
    assert selected(clone, "clang-tidy", CAIRN_LINT_BASE=before) == [ADDED]
    assert {ADDED, "src/share/delivery_window.cpp"} <= set(selected(clone, "clang-tidy", CAIRN_LINT_BASE="0" * 40))


def test_new_rules_apply_to_all_new_code(clone):
    record(clone)
    (clone.path / ".clang-tidy").write_text("Checks: '*'\n")
    assert {"src/share/delivery_window.cpp", "tests/unit/share/delivery_window_test.cpp"} <= set(selected(clone, "clang-tidy"))
