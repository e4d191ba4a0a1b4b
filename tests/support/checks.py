# SPDX-License-Identifier: Apache-2.0
"""Runs the checks of a test, or those that its command line names."""
import pathlib
import subprocess
import sys
import tempfile
import traceback


def run_checks(*checks):
    """Each gets the same folder. Goes on after a failure, and ends the test with 1 then."""
    chosen = [check for check in checks if not sys.argv[1:] or check.__name__ in sys.argv[1:]]
    failed = 0
    with tempfile.TemporaryDirectory(prefix="cairn-test-") as folder:
        for check in chosen:
            try:
                check(pathlib.Path(folder))
                print(f"ok {check.__name__}", flush=True)
            except (AssertionError, OSError, KeyError, subprocess.SubprocessError) as error:
                failed += 1
                where = traceback.extract_tb(error.__traceback__)[-1]
                print(f"FAILED {check.__name__} at {pathlib.Path(where.filename).name}:{where.lineno}: {error!r}", flush=True)
    print(f"{len(chosen)} checks, {failed} failed")
    sys.exit(1 if failed or not chosen else 0)
