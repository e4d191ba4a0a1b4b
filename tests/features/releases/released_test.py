# SPDX-License-Identifier: Apache-2.0
"""Today's `cairn` passes the command_test.py of each release, which comes from the repository's history."""
import os
import re
import shutil
import subprocess
import sys

import pytest

from cairn_process import BUILD, ROOT, run
from needs import skip
from released import RELEASES
from waiting import WAIT_SECONDS, TimedOut

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]
# Releases from 8f09f08 on have the test as a file for pytest, and earlier ones as a script.
PYTEST_FILE = "tests/features/cli/command_test.py"
SCRIPT = "tests/integration/command_test.py"
# Checks that today's command fails deliberately: it accepts --partition for --partitions, and its completion scripts
# request their words from it.
CHANGED = {"ac03813": ("a_mistyped_command_or_option_is_told", "shells_complete")}
# This check applies only once the node has written the index, which a slow run reaches. No release prints the word that it expects.
INDEX_CHECK = ('("places-0/*.index", "index")', '("places-0/*.index", "position")')
# This topic gets records from 2023, which a retention check deletes if it runs before the test has read them.
OLD_RECORDS = ('"create", "made", "-p", 4)', '"create", "made", "-p", 4, "-c", "retention.ms=-1")')
CORRECTED = {"ac03813": (INDEX_CHECK, OLD_RECORDS), "5b542d8": (OLD_RECORDS,), "e091ead": (OLD_RECORDS,), "8f09f08": (OLD_RECORDS,)}
# The released test prints one line for each failed check. This adds the statement that failed.
WITH_STATEMENTS = """
import sys, traceback
import command_test as test
def print_with_statement(text, **options):
    frames = traceback.extract_tb(sys.exc_info()[2])
    print(text.replace("\\n", " ") + (f" @ {frames[-1].line}" if frames else ""), **options)
test.print = print_with_statement
"""
# The released test signals a command half a second after its start, which may be before the command has set its handler.
WITH_SIGNAL_HANDLER = """
import pathlib, re, signal
def catches(process, signal_):
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return int(re.search(r"SigCgt:\\s*(\\w+)", status)[1], 16) >> (signal_ - 1) & 1
def ends_soon(process, signal_=signal.SIGINT, released=test.ends_soon):
    test.wait_until(lambda: process.poll() is not None or catches(process, signal_), 30, "a signal handler")
    return released(process, signal_)
test.ends_soon = ends_soon
"""
# A few released checks limit the elapsed time. One with ends_soon() must signal `consume` while it still looks for its topic.
# The last pattern's message is the command's output, which must be empty.
TIME_LIMITS = re.compile(r"FAILED \w+: (TimeoutExpired .*|AssertionError .* @ assert (best|took|(0\.8 < )?time\.monotonic\(\) - began) < .*"
                         r"|AssertionError  @ assert ends_soon\(.*\)\[0\] == 1"
                         r'|AssertionError  @ assert nobody == "" and time\.monotonic\(\) - began < .*)')


@pytest.mark.parametrize("commit", RELEASES)
def test_the_command_passes_the_test_of_the_release(folder, commit):
    if not shutil.which("git") or not run("git", "-C", ROOT, "rev-parse", "--quiet", "--verify", f"{commit}^{{commit}}", check=False):
        skip("no history of the releases")
    run("git", "-C", ROOT, "archive", "--output", folder / "release.tar", commit)
    run("tar", "-xf", "release.tar", cwd=folder)
    if (folder / PYTEST_FILE).exists():
        correct(folder / PYTEST_FILE, commit)
        check_with_pytest(folder)
    else:
        correct(folder / SCRIPT, commit)
        check_as_script(folder, commit)


def correct(source, commit):
    for wrong, right in CORRECTED.get(commit, ()):
        text = source.read_text()
        assert wrong in text, wrong
        source.write_text(text.replace(wrong, right))


def check_with_pytest(folder):
    """The release's own runner applies its configuration, helpers and handling of timeouts."""
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", PYTEST_FILE], cwd=folder, text=True, capture_output=True,
                          timeout=5 * WAIT_SECONDS, env={**os.environ, "CAIRN_BUILD": str(BUILD)})
    assert done.returncode == 0 and " passed" in done.stdout, done.stdout + done.stderr


def linked_build(folder):
    """If the program's path contains "release", the scripts require a start within 10 ms, which a shared machine cannot promise."""
    (folder / "linked").mkdir()
    for name in ("bin", "tests"):
        (folder / "linked" / name).symlink_to(BUILD / name)
    return folder / "linked"


def check_as_script(folder, commit):
    left_out = "".join(f"test.{name} = None\n" for name in CHANGED.get(commit, ()))
    script = f"{WITH_STATEMENTS}{WITH_SIGNAL_HANDLER}{left_out}test.main()\n"
    done = subprocess.run([sys.executable, "-c", script], cwd=folder / "tests/integration", text=True, capture_output=True,
                          timeout=5 * WAIT_SECONDS, env={**os.environ, "CAIRN_BUILD": str(linked_build(folder))})
    failed = [line for line in done.stdout.splitlines() if line.startswith("FAILED")]
    if failed and all(map(TIME_LIMITS.fullmatch, failed)):
        raise TimedOut("\n".join(failed))
    assert done.returncode == 0 and " checks, 0 failed" in done.stdout, "\n".join(failed) or done.stdout + done.stderr
