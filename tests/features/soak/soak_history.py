# SPDX-License-Identifier: Apache-2.0
"""Reads from random old offsets of the tiered topics during the faults, so that the remote store serves records."""
import contextlib
import random
import subprocess

from soak_records import check_sequence
from soak_topics import PARTITIONS

# Topic: the topic whose values it has. The brokers cache what they download, so larger reads would look like a leak.
SOURCES, RECORDS = {"orders": "orders", "payments-copy": "payments"}, 100


class HistoryReader:
    def __init__(self, cluster, sent, seed):
        self.cli, self.sent, self.dice, self.records = cluster.cli, sent, random.Random(seed), 0

    def step(self):
        topic, partition = self.dice.choice(list(SOURCES)), self.dice.randrange(PARTITIONS)
        sent = self.sent[SOURCES[topic]][partition]
        offset = self.dice.randint(0, len(sent) // 2)
        with contextlib.suppress(subprocess.TimeoutExpired):
            found = self.cli.attempt("consume", topic, "-p", partition, "-o", offset, "--count", RECORDS, "--exit",
                                     "--isolation", "committed").stdout.split()
            values = [value for _, value in sent]
            start = values.index(found[0]) if found and found[0] in values else 0
            check_sequence(found, values[start:start + len(found)])
            self.records += len(found)
