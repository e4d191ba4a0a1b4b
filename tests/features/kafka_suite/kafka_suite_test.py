# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka's own integration tests, against cairnd. tests.txt lists them, and exclusions.tsv those that may fail.
counts.tsv pins how many tests of each part have each verdict, so a test that is no longer run or newly excluded is noticed.

The tests run side by side, so one that fails is repeated alone, then with Kafka's group timing, and then on Kafka. If it
passes only there, it shows a difference. The verdicts and the logs of failed tests go to kafka-suite in the build folder.
"""
import collections
import os
import re
import shutil

import pytest
from suite_jvm import HERE, all_parts, run_tests

from cairn_process import BUILD


def rows_of(name):
    return [line.split("\t") for line in (HERE / name).read_text().splitlines() if not line.startswith("#")]


EXCLUSIONS = rows_of("exclusions.tsv")
CRASH = re.compile(r"EXIT node \d+ exited with 13[2-69]")


def verdict_of(result):
    """None if the failure is not explained."""
    if result.outcome != "fail":
        is_race = any(kind == "race" and re.search(test, result.test) for kind, test, *_ in EXCLUSIONS)
        return "race" if is_race else result.outcome
    if CRASH.match(result.message):
        return "crash"
    kinds = (kind for kind, test, message, _ in EXCLUSIONS if re.search(test, result.test) and re.search(message, result.message))
    return next(kinds, None)


def to_repeat(result):
    """The runner's time limit also ends the later invocations of a parameterized test, so all of them are repeated."""
    if "the runner's time limit" not in result.message:
        return result.unique_id
    return re.sub(r"/\[test-template-invocation:#\d+]$", "", result.unique_id)


def test_no_exclusion_matches_every_test_or_every_failure():
    unrelated = "other.OtherTest#testOther/1", "@1 AssertionFailedError: other"
    assert [row for row in EXCLUSIONS if re.search(row[1], unrelated[0]) or re.search(row[2], unrelated[1])] == []


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.seconds(1800)
@pytest.mark.skipif(os.geteuid() != 0, reason="needs root for its namespaces")
@pytest.mark.parametrize("part", all_parts(), ids=lambda part: part.name)
def test_kafkas_tests_pass_or_are_excluded_for_a_reason(part):
    folder = BUILD / "kafka-suite" / part.name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    results = {one.test: one for one in run_tests(part.release, "cairn", part.tests, folder / "first", part.width)}

    def unexplained():
        return [to_repeat(one) for one in results.values() if verdict_of(one) is None]
    for name, settings in (("alone", ()), ("timing", ("cairn.group.consumer.fast.rebalance.enable=false",))):
        results |= {one.test: one for one in run_tests(part.release, "cairn", unexplained(), folder / name, settings=settings)}
    verdicts = {test: verdict_of(one) or "difference" for test, one in results.items()}
    verdicts |= {one.test: "fails on Kafka" for one in run_tests(part.release, "kafka", unexplained(), folder / "kafka")
                 if one.outcome == "fail" and not one.message.startswith("cannot load")}
    counts = collections.Counter(verdicts.values())
    (folder / "verdicts.tsv").write_text("".join(f"{kind}\t{test}\n" for test, kind in sorted(verdicts.items())))
    differences = [f"{test}: {results[test].message[:300]}" for test, kind in verdicts.items() if kind in ("difference", "crash")]
    assert not differences, "\n".join([*differences, f"logs: {folder}"])
    assert counts == {kind: int(count) for name, kind, count in rows_of("counts.tsv") if name == part.name}, f"see {folder}/verdicts.tsv"
