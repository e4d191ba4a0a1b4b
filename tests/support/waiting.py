# SPDX-License-Identifier: Apache-2.0
"""Waits. All waits that should never expire share one limit, which CAIRN_WAIT_SECONDS raises. A passing test loses no time to it.
A test that fails with TimedOut runs once more. A wait for records never raises TimedOut: a record that does not arrive may be lost."""
import os
import time

SETTING = os.environ.get("CAIRN_WAIT_SECONDS") or "180"
if not SETTING.isdecimal() or int(SETTING) == 0:
    raise SystemExit(f"CAIRN_WAIT_SECONDS is {SETTING!r}: set it to a whole number of seconds above 0, such as 600")
WAIT_SECONDS = int(SETTING)


class TimedOut(AssertionError):
    pass


def poll(condition, seconds=WAIT_SECONDS):
    """The first true value of the condition, or its last value. The pauses grow, so that a long wait takes little CPU time."""
    began = time.monotonic()
    while not (value := condition()) and (waited := time.monotonic() - began) <= seconds:
        time.sleep(min(0.02 + waited / 20, 0.2))
    return value


def wait_until(condition, what, seconds=WAIT_SECONDS):
    """Waits for a state of the cluster or of a client, such as a leader, a full ISR or a stable group."""
    if not (value := poll(condition, seconds)):
        raise TimedOut(f"{what} did not happen within {seconds} s")
    return value


def wait_for_records(condition, what, seconds=WAIT_SECONDS):
    """Waits until records, offsets or other stored data can be read."""
    if not (value := poll(condition, seconds)):
        raise AssertionError(f"{what} did not happen within {seconds} s")
    return value


def eventually(check, seconds=WAIT_SECONDS):
    """Repeats the check until its assertions hold, and returns its result. The last failure is raised as it is."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return check()
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.2)
