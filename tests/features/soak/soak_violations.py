# SPDX-License-Identifier: Apache-2.0
"""The violations of a soak run. The run continues after each one, so that a run of hours reports all that it can find."""
import contextlib
import time
import traceback

REPORTED = 50


def report(text):
    """Prints a line with the time in UTC, which the nodes' logs use too."""
    print(time.strftime("%H:%M:%S", time.gmtime()), text, flush=True)


class Violations:
    def __init__(self):
        self.found = []

    def note(self, *texts):
        for text in texts:
            self.found.append(text)
            report(f"VIOLATION: {text}")

    @contextlib.contextmanager
    def noting(self, step):
        """An exception ends only this step."""
        try:
            yield
        except AssertionError as failure:
            self.note(f"{step}: {failure}")
        except Exception:
            self.note(f"{step}: {traceback.format_exc()}")

    def assert_none(self):
        if self.found:
            raise AssertionError("\n".join((f"{len(self.found)} violations:", *self.found[:REPORTED])))
