# SPDX-License-Identifier: Apache-2.0
"""Each audit of the soak test accepts a correct result, and fails for each way in which a result can be wrong."""
import struct

import pytest
from soak_growth import Sample, find_growth
from soak_progress import find_missing_faults, find_stalls
from soak_records import check_compacted_copy, check_compacted_log, check_deliveries, check_log
from soak_replicas import COMMIT_KEY, CONTROL, TRANSACTIONAL, check_equal_batches, check_equal_tables
from soak_violations import Violations

from wire import record_batch

SENT = [("a", "0"), ("b", "1"), ("a", "2"), ("b", None), ("c", "4")]
ABORT_KEY = bytes(4)


def at(*offsets):
    return {offset: SENT[offset] for offset in offsets}


def test_a_log_may_lack_only_expired_records():
    check_log(at(0, 1, 2, 3, 4), SENT)
    check_log(at(2, 3, 4), SENT, expired=2)
    check_log({}, SENT, expired=5)


@pytest.mark.parametrize("found", [{}, at(2, 3, 4), at(1, 2, 4), at(1, 2, 3), at(1, 2, 3, 4) | {5: SENT[4]}, at(1, 2, 3) | {4: ("c", "x")}],
                         ids=["empty", "early retention", "gap", "lost end", "duplicate", "changed"])
def test_a_wrong_log_fails(found):
    with pytest.raises(AssertionError):
        check_log(found, SENT, expired=1)


@pytest.mark.parametrize("check", [check_compacted_log, check_compacted_copy])
def test_a_compacted_log_may_lack_old_values_and_tombstones(check):
    for found in (at(0, 1, 2, 3, 4), at(2, 3, 4), at(2, 4)):
        check(found, SENT)


@pytest.mark.parametrize("check", [check_compacted_log, check_compacted_copy])
@pytest.mark.parametrize("found", [at(0, 4), at(1, 2, 4), at(2), {0: ("a", "aborted")} | at(2, 4), at(2, 4) | {5: SENT[4]}],
                         ids=["old value", "lost tombstone", "lost key", "aborted record", "duplicate"])
def test_a_wrong_compacted_log_fails(check, found):
    with pytest.raises(AssertionError):
        check(found, SENT)


def test_a_group_may_repeat_a_record_but_not_miss_or_invent_one():
    sent, deliveries = [SENT[:2]], [(0, 0, "0"), (0, 1, "1"), (0, 1, "1")]
    check_deliveries(deliveries, sent)
    with pytest.raises(AssertionError, match="never delivered"):
        check_deliveries(deliveries[1:], sent)
    with pytest.raises(AssertionError, match="never sent"):
        check_deliveries([*deliveries, (0, 1, "x")], sent)


def replica(folder, name, batches):
    """`batches` maps offsets to (key, value, attributes)."""
    (directory := folder / name).mkdir()
    (directory / f"{min(batches):020}.log").write_bytes(b"".join(
        struct.pack(">q", offset) + record_batch([value], 0, (7, 0, 0), attributes, [key])[8:]
        for offset, (key, value, attributes) in batches.items()))
    return directory


def test_replicas_may_differ_only_in_their_start(folder):
    batches = {offset: (b"key", b"%d" % offset, 0) for offset in range(3)}
    whole, trimmed = replica(folder, "whole", batches), replica(folder, "trimmed", {1: batches[1], 2: batches[2]})
    assert check_equal_batches([whole, trimmed]) == 2
    with pytest.raises(AssertionError, match="offset 0"):
        check_equal_batches([whole, trimmed], start=0)
    for other in (replica(folder, "changed", batches | {2: batches[0]}), replica(folder, "short", {0: batches[0], 1: batches[1]})):
        with pytest.raises(AssertionError, match="offset 2"):
            check_equal_batches([whole, other])


def test_compacted_replicas_must_have_the_same_committed_values(folder):
    def transaction(value, outcome):
        return (b"a", value, TRANSACTIONAL), (outcome, bytes(6), TRANSACTIONAL | CONTROL)
    batches = dict(enumerate([(b"b", b"old", 0), (b"b", None, 0), *transaction(b"kept", COMMIT_KEY), *transaction(b"aborted", ABORT_KEY)]))

    def without(*offsets):
        return replica(folder, str(offsets), {offset: batch for offset, batch in batches.items() if offset not in offsets})
    whole = without()
    check_equal_tables([whole, without(0, 1, 4)])
    for wrong, message in ((without(1), "b'b'"), (without(2), "b'a'"), (without(5), "end at")):
        with pytest.raises(AssertionError, match=message):
            check_equal_tables([whole, wrong])


def samples(memory, start=lambda index: 1, brokers=lambda index: 3):
    return [Sample(index, 1, start(index), brokers(index), memory(index), 100, 500, {}) for index in range(100)]


def test_a_steady_leak_is_growth():
    assert find_growth(samples(lambda index: 20 + index / 2), brokers=3) == ["node 1: memory_mib grew from 38 to 64"]


@pytest.mark.parametrize("series", [samples(lambda index: 20 + min(index, 25) * 4), samples(lambda index: 20 + index % 5 * 10),
                                    samples(lambda index: 20 if index < 80 else 90, brokers=lambda index: 3 if index < 80 else 4)],
                         ids=["warm-up", "sawtooth", "another size"])
def test_a_bounded_resource_is_no_growth(series):
    assert find_growth(series, brokers=3) == []


def test_restarts_cannot_hide_a_leak():
    series = samples(lambda index: 20 + index % 20, start=lambda index: index // 20)
    assert find_growth(series, brokers=3) == ["no process ran long enough to show growth"]


def test_a_feature_without_progress_fails():
    assert find_stalls({}, {"the backup": 3, "the balancer": 0}, "a run") == ["the balancer made no progress in a run: it stays at 0"]
    assert find_stalls({"the backup": 3}, {"the backup": 3}, "a run") == ["the backup made no progress in a run: it stays at 3"]


def test_a_kind_of_fault_that_never_happened_fails():
    assert find_missing_faults({"kill", "pause"}, {"kill": 2}) == ["no pause happened"]


def test_a_run_continues_after_a_violation_and_fails_with_all():
    violations = Violations()
    with violations.noting("one step"):
        check_log({}, SENT)
    with violations.noting("another step"):
        raise OSError("no connection")
    with pytest.raises(AssertionError, match="(?s)2 violations:\none step: the log starts at 5.*another step: .*no connection"):
        violations.assert_none()
