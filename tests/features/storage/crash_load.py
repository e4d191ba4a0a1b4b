# SPDX-License-Identifier: Apache-2.0
"""Load for tests that kill a node, and the check of its records after the restart."""
import contextlib
import os
import random
import threading

from wire import Client, record_batch

TOPIC, PARTITIONS = "kill", 3


def seed_random():
    seed = int(os.environ.get("CAIRN_SEED", random.randrange(1 << 32)))
    random.seed(seed)
    print(f"CAIRN_SEED={seed}")


def rounds(usual):
    return int(os.environ.get("CAIRN_ROUNDS", usual))


class Writers:
    """One thread for each partition. It calls write(client, partition) until its connection breaks."""

    def __init__(self, bootstrap, partitions, write):
        def run(partition):
            with contextlib.suppress(OSError), contextlib.closing(Client(bootstrap)) as client:
                while True:
                    write(client, partition)
        self.threads = [threading.Thread(target=run, args=(partition,), daemon=True) for partition in range(partitions)]
        for thread in self.threads:
            thread.start()

    def join(self):
        """After the end of the node."""
        for thread in self.threads:
            thread.join()


class Load:
    """Sends numbered records to a new topic, and keeps what was sent and what was acknowledged."""

    def __init__(self, node):
        self.node = node
        self.acknowledged = [{} for _ in range(PARTITIONS)]
        self.sent = [[] for _ in range(PARTITIONS)]
        assert Client(node.bootstrap).create_topic(TOPIC, PARTITIONS) == 0

    def begin(self):
        return Writers(self.node.bootstrap, PARTITIONS, self.write)

    def write(self, client, partition):
        sent, acknowledged = self.sent[partition], self.acknowledged[partition]
        values = [b"%d-%d-%s" % (partition, len(sent) + i, b"x" * random.randrange(300)) for i in range(3)]
        sent.extend(values)
        code, base = client.produce(TOPIC, partition, record_batch(values))
        if code == 0:
            for offset, value in enumerate(values, base):
                assert offset not in acknowledged, f"partition {partition}: offset {offset} was acknowledged twice"
                acknowledged[offset] = value

    def count(self):
        return sum(map(len, self.acknowledged))

    def check(self, what):
        client = Client(self.node.bootstrap)
        for p in range(PARTITIONS):
            records = dict(client.read_all(TOPIC, p))
            assert sorted(records) == list(range(len(records))), f"{what}: a gap in partition {p}"
            lost = [o for o, value in self.acknowledged[p].items() if records.get(o) != value]
            assert not lost, f"{what}: partition {p}: acknowledged and lost or changed: {lost[:5]}"
            invented = set(records.values()) - set(self.sent[p])
            assert not invented, f"{what}: partition {p}: never sent: {list(invented)[:3]}"
            numbers = [int(value.split(b"-")[1]) for value in records.values()]
            assert numbers == sorted(set(numbers)), f"{what}: partition {p}: records are duplicated or reordered"
        client.close()
