# SPDX-License-Identifier: Apache-2.0
"""Waits. A test that fails with TimedOut runs once more, because a busy machine can exceed any timeout. A wait for records
never raises TimedOut: a record that does not arrive may be lost."""
import time


class TimedOut(AssertionError):
    pass


def poll(condition, seconds):
    """The first true value of the condition, or its last value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() <= deadline:
        time.sleep(0.02)
    return value


def wait_until(condition, seconds, what):
    """Waits for a state of the cluster or of a client, such as a leader, a full ISR or a stable group."""
    if not (value := poll(condition, seconds)):
        raise TimedOut(f"{what} did not happen within {seconds} s")
    return value


def wait_for_records(condition, seconds, what):
    """Waits until records, offsets or other stored data can be read."""
    if not (value := poll(condition, seconds)):
        raise AssertionError(f"{what} did not happen within {seconds} s")
    return value


def eventually(check, seconds=40):
    """Repeats the check until its assertions hold, and returns its result. The last failure is raised as it is."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return check()
        except AssertionError:
            if time.monotonic() > deadline:
                raise
        time.sleep(0.2)
