# SPDX-License-Identifier: Apache-2.0
"""scripts/release-check: its stages cover every test, and their results belong to one commit."""
import collections
import fcntl
import re
import runpy
import sys

import pytest

from cairn_process import BUILD, ROOT, run

SCRIPT = runpy.run_path(str(ROOT / "scripts/release-check"))
STAGES = SCRIPT["STAGES"]


def test_each_test_is_in_one_stage(folder):
    def listed(*selection):
        return re.findall(r"Test +#\d+: (\S+)", run("ctest", "--test-dir", folder, "-N", *selection))
    (folder / "CTestTestfile.cmake").write_text(f'subdirs("{BUILD}")\n')
    # Stages with `cases` share a file, and the stage `coverage` measures the tests of others.
    selections = {stage.selection for stage in STAGES if stage.name != "coverage"}
    counts = collections.Counter(name for one in selections for name in listed(*one.split()))
    assert counts == collections.Counter(listed())


def test_the_nightly_workflow_runs_every_stage_that_a_hosted_runner_can():
    matrix = re.search(r"stage: \[(.*?)\]", (ROOT / ".github/workflows/ci.yaml").read_text(), re.DOTALL)[1]
    assert re.findall(r"[\w-]+", matrix) == [stage.name for stage in STAGES if not stage.is_platform and stage.name != "kubernetes"]


def test_the_script_of_the_docker_engine_needs_only_the_standard_library():
    assert run(sys.executable, "-B", "-S", "-c", "import docker_engine; print(*docker_engine.bases())",
               cwd=ROOT / "tests/support").startswith("debian:")


def test_the_table_of_paths_names_only_stages():
    assert set(" ".join(SCRIPT["CONCERNS"].values()).split()) <= set(SCRIPT["NAMES"])


def test_a_change_selects_the_stages_that_it_concerns(clone):
    def concerned(*named):
        done = clone.script("release-check", "--list", "--since", base, *named)
        assert done.returncode == 0, done
        return done.stdout.split()
    base = clone.git("rev-parse", "HEAD")
    (clone.path / "docs/NEW.md").touch()
    assert concerned() == [] and concerned("seeds") == ["seeds"]
    clone.git("mv", "packaging/helm/cairn/values.yaml", "docs")
    clone.commit()
    assert concerned() == ["clients", "kubernetes"]
    (clone.path / "src/storage/added.cpp").touch()
    assert {"units", "processes", "seeds", "upgrades"} <= set(concerned())
    for wrong in ("no-such-commit", ""):
        done = clone.script("release-check", "--since", wrong)
        assert done.returncode == 2 and "--since needs a commit" in done.stderr, done


@pytest.fixture
def mocked(clone, folder):
    """A clone whose scripts only log their calls. Its tests fail while the file `failing` exists."""
    for name in ("install-packages", "build"):
        (clone.path / "scripts" / name).write_text("#!/bin/sh\n")
    (clone.path / "scripts/run-tests").write_text(f'#!/bin/sh\necho "$3" >>{folder}/calls\ntest ! -e {folder}/failing\n')
    clone.commit()
    return clone


def states(clone, *stages):
    done = clone.script("release-check", "--status", *stages)
    return done.returncode, re.findall(r"^\S+ +(passed|failed|not run|interrupted|running) ", done.stdout, re.MULTILINE)


def test_only_the_stages_that_have_not_passed_on_this_commit_run(mocked, folder):
    both = ("seeds", "mutants")
    assert mocked.script("release-check", "seeds").returncode == 0
    assert states(mocked, *both) == (1, ["passed", "not run"])
    (folder / "failing").touch()
    assert mocked.script("release-check", *both).returncode == 1
    assert states(mocked, *both) == (1, ["passed", "failed"])
    (folder / "failing").unlink()
    assert mocked.script("release-check", *both).returncode == 0
    assert states(mocked, *both) == (0, ["passed", "passed"])
    assert [line.split("/")[-2] for line in (folder / "calls").read_text().split()] == ["seeds", "mutants", "mutants"]
    mocked.commit()
    assert states(mocked, *both) == (1, ["not run", "not run"])


def test_a_work_tree_with_changes_records_nothing(mocked):
    (mocked.path / "added").touch()
    done = mocked.script("release-check", "seeds")
    assert done.returncode == 0 and done.stdout.endswith("the work tree has changes: added.\n"), done
    (mocked.path / "added").unlink()
    assert states(mocked, "seeds") == (1, ["not run"])


def replace_tests(clone, commands):
    """The commands get the file of passed tests as $3."""
    (clone.path / "scripts/run-tests").write_text(f"#!/bin/sh\n{commands}\n")
    clone.commit()


def test_a_change_that_is_undone_while_a_stage_runs_fails_it(mocked):
    replace_tests(mocked, "echo >>README.md && git checkout -q README.md")
    done = mocked.script("release-check", "seeds")
    assert done.returncode == 1 and "do not count" in done.stdout, done
    assert states(mocked, "seeds") == (1, ["not run"])


@pytest.mark.parametrize(("change", "kept"), [("true", True), ("echo >>README.md", False)])
def test_a_killed_stage_keeps_its_passes_only_from_an_unchanged_tree(mocked, folder, change, kept):
    replace_tests(mocked, f'[ ! -e {folder}/killed ] || exec test -e "$3"\n{change}; echo a >"$3"; touch {folder}/killed; kill -9 $PPID')
    mocked.script("release-check", "seeds")
    if not kept:
        mocked.git("checkout", "README.md")
    assert states(mocked, "seeds") == (1, ["interrupted" if kept else "not run"])
    assert (mocked.script("release-check", "seeds").returncode == 0) == kept


def test_a_running_stage_is_shown_and_not_started_again(mocked):
    replace_tests(mocked, "scripts/release-check --status seeds; ! scripts/release-check --again seeds")
    done = mocked.script("release-check", "seeds")
    assert done.returncode == 0 and re.search("^seeds +running", done.stdout, re.MULTILINE) and "already running" in done.stderr, done


def test_a_stage_ignores_selections_and_keeps_its_seed(mocked):
    replace_tests(mocked, 'echo "[$PYTEST_ADDOPTS$GTEST_FILTER$CAIRN_ROUNDS$CAIRND$ASAN_OPTIONS] $CAIRN_FIRST_SEED"; false')
    first = mocked.script("release-check", "seeds", PYTEST_ADDOPTS="-k a", GTEST_FILTER="a", CAIRN_ROUNDS="1", CAIRND="a",
                          ASAN_OPTIONS="detect_leaks=0", CAIRN_FIRST_SEED="5000")
    assert "[] 5000" in first.stdout and "Ignoring the variable CAIRN_ROUNDS" in first.stdout
    assert "[] 5000" in mocked.script("release-check", "seeds").stdout
    assert "add --again" in mocked.script("release-check", "seeds", CAIRN_FIRST_SEED="1").stderr


def test_a_stage_runs_until_its_tests_have_ended(mocked):
    replace_tests(mocked, "kill -9 $PPID; while [ -e /proc/$PPID/exe ]; do sleep 0.05; done; scripts/release-check --status seeds")
    assert re.search("^seeds +running", mocked.script("release-check", "seeds").stdout, re.MULTILINE)


def test_a_stage_is_not_started_in_a_build_under_test(mocked):
    mocked.script("release-check", "mutants")
    (mocked.path / "build/release/Testing").mkdir(parents=True)
    with (mocked.path / "build/release/Testing/lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "Another run" in mocked.script("release-check", "seeds").stderr
        assert "Another run" in mocked.script("release-check", "--again", "mutants").stderr
    assert states(mocked, "seeds", "mutants") == (1, ["not run", "passed"])


def test_again_discards_the_results_of_all_named_stages_at_once(mocked, folder):
    replace_tests(mocked, f"[ ! -e {folder}/stop ] || kill $PPID")
    assert mocked.script("release-check", "seeds", "mutants").returncode == 0
    (folder / "stop").touch()
    mocked.script("release-check", "--again", "seeds", "mutants")
    assert states(mocked, "mutants") == (1, ["not run"])


def test_a_new_file_voids_the_passes_of_the_running_stage(mocked):
    replace_tests(mocked, 'if [ -e "$3" ]; then touch notes; fi; echo a >>"$3"; false')
    mocked.script("release-check", "seeds")
    assert "changed meanwhile: notes" in mocked.script("release-check", "seeds").stdout
    assert not list(mocked.path.glob("build/release-check/*/seeds/passed.txt"))


def test_a_corrupt_result_counts_as_not_run(mocked):
    mocked.script("release-check", "seeds")
    next(mocked.path.glob("build/release-check/*/seeds/progress.json")).write_text("")
    assert states(mocked, "seeds") == (1, ["not run"])


def test_an_unknown_stage_is_rejected(mocked):
    done = mocked.script("release-check", "seed")
    assert done.returncode == 2 and "there is no stage seed" in done.stderr
    assert mocked.script("release-check", "--status", "arm64", "--no-platforms").returncode == 2
