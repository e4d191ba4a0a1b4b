# SPDX-License-Identifier: Apache-2.0
"""Connects pytest to scripts/run-tests. CTest schedules one pytest process per file, beside the C++ tests, and each
process reports whether it may be retried and what it skipped."""
import collections
import json
import sys

import pytest

import needs
from cairn_process import BUILD, ROOT
from waiting import TimedOut

# Label -> the suffix of a file's CTest name if it also has cases of an earlier level, and the marker expression.
LEVELS = {"": ("", "not with_clients and not long"), "with-clients": (".clients", "with_clients and not long"), "all": (".long", "long")}
# Marker -> the label and the environment of the additional run.
SANITIZED = {"asan": ("with-clients", f"CAIRND={ROOT}/build/dev/bin/cairnd"),
             "tsan": ("all", f"CAIRND={ROOT}/build/tsan/bin/cairnd;CAIRN={ROOT}/build/tsan/bin/cairn;TSAN_OPTIONS=halt_on_error=1")}


def level_of(item):
    return "all" if item.get_closest_marker("long") else "with-clients" if item.get_closest_marker("with_clients") else ""


def ctest_entry(name, items, expression, labels, environment=""):
    seconds = max((marker.args[0] for item in items for marker in item.iter_markers("seconds")), default=10)
    alone = any(item.get_closest_marker("alone") for item in items)
    is_sanitized = "asan" in labels or any(item.get_closest_marker("sanitizer_build") for item in items)
    results = BUILD / "Testing/results" / f"{name}.json"
    return (f'add_test("{name}" "{sys.executable}" -m pytest -q "{items[0].path}" -m "{expression}" "--results={results}")\n'
            f'set_tests_properties("{name}" PROPERTIES WORKING_DIRECTORY "{ROOT}" TIMEOUT {600 + 10 * seconds} COST {seconds}'
            f' RUN_SERIAL {alone} LABELS "{";".join(filter(None, (items[0].path.parent.name, *labels)))}"'
            f' FIXTURES_REQUIRED "{"sanitizer_build" if is_sanitized else ""}"'
            f' ENVIRONMENT "CAIRN_BUILD={BUILD};{environment}")\n')


def ctest_entries(items):
    files = collections.defaultdict(list)
    for item in items:
        files[item.path].append(item)
    for path, cases in files.items():
        levels = [(label, chosen) for label in LEVELS if (chosen := [item for item in cases if level_of(item) == label])]
        for index, (label, chosen) in enumerate(levels):
            suffix, expression = LEVELS[label]
            yield ctest_entry(path.stem + (suffix if index else ""), chosen, expression, ("process", label))
        for marker, (label, environment) in SANITIZED.items():
            chosen = [item for item in cases if item.get_closest_marker(marker) and level_of(item) != "all"]
            if chosen and (marker, BUILD.name) != ("asan", "dev"):  # every test of that build has ASan
                yield ctest_entry(f"{path.stem}.{marker}", chosen, f"{marker} and not long", (marker, label), environment)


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
