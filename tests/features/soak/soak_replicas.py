# SPDX-License-Identifier: Apache-2.0
"""Compares the files of a partition's replicas. Each replica compacts and deletes its segments at its own times."""
import struct

from soak_records import table_of

import wire
from log_files import batches_of

TRANSACTIONAL, CONTROL = 0x10, 0x20
COMMIT_KEY = struct.pack(">hh", 0, 1)


def start_of(directory):
    return min((int(segment.stem) for segment in directory.glob("*.log")), default=0)


def end_of(batches):
    return max((base + struct.unpack_from(">i", batch, 23)[0] + 1 for base, batch in batches.items()), default=0)


def committed_records(batches):
    """(key, value) in the order of their offsets."""
    committed, open_transactions = [], {}
    for batch in batches.values():
        attributes, producer = struct.unpack_from(">h", batch, 21)[0], struct.unpack_from(">q", batch, 43)[0]
        records = list(wire.records(batch))
        if attributes & CONTROL:
            ended = open_transactions.pop(producer, [])
            committed += ended if records and records[0][1] == COMMIT_KEY else []
        elif attributes & TRANSACTIONAL:
            open_transactions.setdefault(producer, []).extend(records)
        else:
            committed += records
    return [(key, value) for _, key, value in sorted(committed, key=lambda record: record[0])]


def check_equal_batches(directories, start=None):
    """From `start` on, or else from the first offset that all replicas still have. Returns the number of batches."""
    start = max(map(start_of, directories)) if start is None else start
    replicas = [batches_of(directory) for directory in directories]
    bases = sorted(base for base in set().union(*replicas) if base >= start)
    unequal = [base for base in bases if len({replica.get(base) for replica in replicas}) > 1]
    assert not unequal, f"{directories[0].name}: {len(unequal)} of {len(bases)} batches differ, the first at offset {unequal[0]}"
    return len(bases)


def check_equal_tables(directories):
    """For a compacted partition. Returns the number of batches."""
    replicas = [batches_of(directory) for directory in directories]
    ends = [end_of(replica) for replica in replicas]
    assert len(set(ends)) == 1, f"{directories[0].name}: the replicas end at {ends}"
    tables = [table_of(committed_records(replica)) for replica in replicas]
    unequal = [key for key in set().union(*tables) if len({table.get(key) for table in tables}) > 1]
    assert not unequal, f"{directories[0].name}: the last values of {len(unequal)} keys differ, such as {unequal[0]}"
    return len(replicas[0])
