# SPDX-License-Identifier: Apache-2.0
"""Compares what a partition has with what was written to it. A record is (key, value), `sent` lists the records in order, and
`found` maps offsets to records. Each function asserts."""
from copiers import first_difference


def table_of(records):
    return {key: value for key, value in dict(records).items() if value is not None}


def check_sequence(found, expected):
    is_equal = found == expected  # pytest's own comparison of such long lists is slow
    assert is_equal, first_difference(found, expected)


def check_log(found, sent, expired=0):
    """Retention may have deleted the first `expired` records."""
    start = min(found, default=len(sent))
    assert start <= expired, f"the log starts at {start}, but only {expired} records have expired"
    check_sequence(list(found.items()), list(enumerate(sent))[start:])


def check_table(found, sent):
    ours, expected = table_of(found), table_of(sent)
    wrong = {key: (ours.get(key), expected.get(key)) for key in ours | expected if ours.get(key) != expected.get(key)}
    assert not wrong, f"{len(wrong)} keys have a wrong last value; (found, expected): {dict(list(wrong.items())[:3])}"


def check_compacted_log(found, sent):
    wrong = [offset for offset, record in found.items() if sent[offset:offset + 1] != [record]]
    assert not wrong, f"offset {wrong[0]} has {found[wrong[0]]}, which was not sent there"
    check_table(found.values(), sent)


def check_compacted_copy(found, sent):
    """Transaction markers and aborted records take offsets, so only the order is known."""
    remaining = iter(sent)
    for offset, record in found.items():
        assert record in remaining, f"offset {offset} has {record}, which is a duplicate, out of order or was never sent"
    check_table(found.values(), sent)


def check_deliveries(deliveries, sent):
    """A group gets each record at least once. A delivery is (partition, offset, value), and `sent` has a list for each partition."""
    expected = {(partition, offset, value) for partition, records in enumerate(sent) for offset, (_, value) in enumerate(records)}
    wrong, missed = set(deliveries) - expected, expected - set(deliveries)
    assert not wrong, f"{len(wrong)} delivered records were never sent, such as {min(wrong)}"
    assert not missed, f"{len(missed)} records were never delivered, such as {min(missed)}"
