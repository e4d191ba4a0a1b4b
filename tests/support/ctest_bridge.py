# SPDX-License-Identifier: Apache-2.0
"""Connects pytest to scripts/run-tests. CTest schedules one pytest process per file, beside the C++ tests, and each
process reports whether it may be retried and what it skipped."""
import collections
import json
import sys

import pytest

import needs
from cairn_process import BUILD, ROOT
from waiting import WAIT_SECONDS, TimedOut

# The parts into which markers divide a file: the markers that a case needs for it, and the labels. The last match counts.
# A part's name is the suffix of its CTest test, unless it is the first part that the file has.
PARTS = {"quick": ((), ("ci",)),
         "clients": (("with_clients",), ("with-clients",)),
         "promise": (("promise",), ("promise",)),
         "staged": (("staged",), ("staged",)),
         "staged_clients": (("staged", "with_clients"), ("staged", "with-clients")),
         "long": (("long",), ("all",))}
THREAD_SANITIZER = f"CAIRND={ROOT}/build/tsan/bin/cairnd;CAIRN={ROOT}/build/tsan/bin/cairn;TSAN_OPTIONS=halt_on_error=1"


def part_of(item):
    return next(part for part, (markers, _) in reversed(PARTS.items()) if all(map(item.get_closest_marker, markers)))


def ctest_entry(name, items, selection, labels, environment=""):
    seconds = max((marker.args[0] for item in items for marker in item.iter_markers("seconds")), default=10)
    alone = any(item.get_closest_marker("alone") for item in items)
    results = BUILD / "Testing/results" / f"{name}.json"
    timeout = WAIT_SECONDS * (4 + seconds / 18)  # with the default limit, ten times the usual time and four waits that expire
    return (f'add_test("{name}" "{sys.executable}" -m pytest -q "{items[0].path}" {selection} "--results={results}")\n'
            f'set_tests_properties("{name}" PROPERTIES WORKING_DIRECTORY "{ROOT}" TIMEOUT {timeout:.0f} COST {seconds}'
            f' RUN_SERIAL {alone} LABELS "{";".join((items[0].path.parent.name, *labels))}"'
            f' ENVIRONMENT "CAIRN_BUILD={BUILD};{environment}")\n')


def ctest_entries(items):
    files = collections.defaultdict(list)
    for item in items:
        files[item.path].append(item)
    for path, cases in files.items():
        parts = [(part, chosen) for part in PARTS if (chosen := [item for item in cases if part_of(item) == part])]
        for index, (part, chosen) in enumerate(parts):
            yield ctest_entry(f"{path.stem}.{part}" if index else path.stem, chosen, f"--part={part}", ("process", *PARTS[part][1]))
        if chosen := [item for item in cases if item.get_closest_marker("tsan") and part_of(item) != "long"]:
            yield ctest_entry(f"{path.stem}.tsan", chosen, '-m "tsan and not long"', ("tsan", "all"), THREAD_SANITIZER)


def files_without_cases(items, folders):
    """CTest would never hear of these: a misspelled name, or a skip of the whole module, leaves no case."""
    files = {path for folder in folders for pattern in ("*_test.py", "test_*.py") for path in folder.rglob(pattern)}
    return sorted(files - {item.path for item in items})


def is_only_a_timeout(error):
    """A cleanup that times out must not hide the failure that preceded it."""
    while error is not None:
        if isinstance(error, AssertionError | pytest.fail.Exception) and not isinstance(error, TimedOut):
            return False
        error = None if error.__suppress_context__ else error.__context__
    return True


def summary_of(item, call):
    """The case and the start of its error, because a CI service may keep only the end of the output."""
    error = call.excinfo.exconly().splitlines()[0][:200] if call.excinfo else "no exception"
    return f"{item.name}: {error}"


class Results:
    """A plugin that writes {"timeouts": [...], "failures": [...], "skips": [...], "cases": N}."""

    def __init__(self, path):
        self.path, self.timeouts, self.failures, self.skips, self.cases = path, [], [], [], 0
        self.finished = 0

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item, call):
        report = yield
        self.cases += call.when == "call"
        self.finished += call.when == "teardown"
        if report.skipped:
            self.skips.append(str(call.excinfo.value))
        elif report.failed and call.excinfo and call.excinfo.errisinstance(TimedOut) and is_only_a_timeout(call.excinfo.value):
            self.timeouts.append(summary_of(item, call))
            item.session.shouldstop = "a wait timed out"  # later cases may depend on this one
        elif report.failed:
            self.failures.append(summary_of(item, call))
        return report

    def write(self, faults, session):
        if session.exitstatus == pytest.ExitCode.OK and self.finished < len(session.items):
            self.failures.append("it ended before its last case")
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text(json.dumps({"timeouts": self.timeouts, "failures": self.failures + faults,
                                         "skips": self.skips + needs.skipped_parts, "cases": self.cases}))
