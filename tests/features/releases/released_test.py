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
from waiting import TimedOut

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(60)]
# Checks that today's command fails deliberately: it accepts --partition for --partitions, and its completion scripts
# request their words from it.
CHANGED = {"ac03813": ("a_mistyped_command_or_option_is_told", "shells_complete")}


def depends_on_the_clock(folder, check):
    """A few released checks limit the elapsed time. cli/command_test.py checks the same behavior without such limits."""
    body = re.search(rf"^def {check}\(.*?^\S", (folder / "tests/integration/command_test.py").read_text(), re.MULTILINE | re.DOTALL)[0]
    return any(call in body for call in ("time.monotonic(", "timed(", "ends_soon("))


@pytest.mark.parametrize("commit", RELEASES)
def test_the_command_passes_the_test_of_the_release(folder, commit):
    if not shutil.which("git") or not run("git", "-C", ROOT, "rev-parse", "--quiet", "--verify", f"{commit}^{{commit}}", check=False):
        skip("no history of the releases")
    run("git", "-C", ROOT, "archive", "--output", folder / "release.tar", commit)
    run("tar", "-xf", "release.tar", cwd=folder)
    left_out = "".join(f"test.{name} = None\n" for name in CHANGED.get(commit, ()))
    script = f"import command_test as test\n{left_out}test.main()\n"
    done = subprocess.run([sys.executable, "-c", script], cwd=folder / "tests/integration", text=True, capture_output=True, timeout=600,
                          env={**os.environ, "CAIRN_BUILD": str(BUILD)})
    failed = [line for line in done.stdout.splitlines() if line.startswith("FAILED")]
    if failed and all(depends_on_the_clock(folder, re.match(r"FAILED (\w+)", line)[1]) for line in failed):
        raise TimedOut("\n".join(failed))
    assert done.returncode == 0 and " checks, 0 failed" in done.stdout, "\n".join(failed) or done.stdout + done.stderr
