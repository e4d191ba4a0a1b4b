# SPDX-License-Identifier: Apache-2.0
"""Programs that copy the topic of chaos_test.py exactly once, during faults of the cluster and kills of the programs
themselves. Each kind has its own group and its own target topic."""
import contextlib
import os
import time

import copiers
from transaction_wire import stable_offset
from wire import Client

# Names of functions in copiers.py. Each kind adds two processes, and a JVM needs about 100 MB.
KINDS = os.environ.get("CAIRN_CHAOS_COPIERS", "example").split(",")
SIDE_BY_SIDE = 2


class Copies:
    """The programs of one kind, and their target topic."""

    def __init__(self, cluster, kind, timeout):
        self.cluster, self.kind, self.timeout, self.target = cluster, kind, timeout, f"by-{kind}"
        client = Client(cluster.nodes[0].bootstrap)
        assert client.create_topic(self.target, cluster.partitions, replicas=len(cluster.nodes)) == 0
        client.close()
        self.programs = [copiers.Copier(getattr(copiers, kind), cluster.directory, cluster.bootstrap, cluster.topic,
                                        self.target, f"{kind}-copiers", f"{kind}-{number}") for number in range(SIDE_BY_SIDE)]

    def keep(self):
        for program in self.programs:
            program.keep()

    def kill(self):
        for program in self.programs:
            program.kill()

    def position(self):
        """The group's committed offset of the first partition, or None if no node returns it."""
        for node in self.cluster.nodes:
            with contextlib.suppress(OSError), contextlib.closing(Client(node.bootstrap, 1)) as client:
                code, offset = stable_offset(client, f"{self.kind}-copiers", self.cluster.topic, require_stable=False)
                if code == 0:
                    return offset
        return None

    def read(self):
        return copiers.committed(self.cluster.bootstrap, self.target, self.cluster.partitions, seconds=self.timeout)

    def judge(self, log):
        """Compares the copy with `log`, the source as {partition: [(offset, value)]}. Returns the seconds until it was complete."""
        change = str.upper if self.kind == "example" else str
        expected = {index: [change(value.decode()) for _, value in records] for index, records in log.items()}
        began, found = time.monotonic(), self.read()
        while any(len(found[index]) < len(values) for index, values in expected.items()) and \
                time.monotonic() < began + self.timeout:
            self.keep()
            time.sleep(0.3)
            found = self.read()
        took = time.monotonic() - began
        self.kill()
        for index, values in expected.items():
            assert found[index] == values, \
                f"{self.kind}, partition {index}: {copiers.first_difference(found[index], values)}"
        return took
