# SPDX-License-Identifier: Apache-2.0
"""The clients of the soak test: producers, transactional copiers, a group of each type, and the backup's writer."""
import contextlib
import re

from soak_aborts import AbortingProducer
from soak_history import HistoryReader
from soak_producer import Producer
from soak_streams import StreamsApplication
from soak_topics import configure_internal_topics, create_topics

import copiers
from cairn_process import CAIRN
from findings import repeating
from waiting import wait_until

# Target topic: (program, source topic, processes). The group has the target's name.
COPIERS = {"orders-copy": (copiers.example, "orders", 2), "orders-latest": (copiers.example, "orders", 1),
           "payments-copy": (copiers.librdkafka, "payments", 1)}
# Group: (topic, options of `cairn consume`)
READERS = {"classic": ("orders", ("--session-timeout", 10, "--group")),
           "consumer": ("payments", ("--group-protocol", "consumer", "--group")),
           "share": ("orders", ("--share",))}
GROUP_TOPICS = {group: topic for group, (topic, _) in READERS.items()} | {"streams": "payments"}
PRINTED_RECORD = re.compile(r"<(\d+) (\d+) ([^<>\n]*)>")  # a kill can leave half a line


def reader(bootstrap, source, target, group, name):
    return [CAIRN, "-b", bootstrap, "consume", source, "-f", "<%p %o %s>\\n", *READERS[group][1], group]


def backup_writer(bootstrap, source, target, group, name):
    return [CAIRN, "-b", bootstrap, "backup", "run", target, "--json"]


class Workload:
    """As a context manager it kills its processes at the end."""

    def __init__(self, cluster, seed):
        def program(kind, name, source=None, target=None, group=None):
            return copiers.Copier(kind, cluster.directory, cluster.bootstrap, source, target, group, name)
        self.cluster, self.backup_url = cluster, cluster.directory / "backup"
        self.producer = Producer(cluster, seed)
        self.aborting = AbortingProducer(cluster, seed)
        self.history = HistoryReader(cluster, self.producer.sent, seed)
        self.streams = StreamsApplication(cluster, "streams", GROUP_TOPICS["streams"])
        self.copiers = [program(kind, f"{target}-{number}", source, target, target)
                        for target, (kind, source, count) in COPIERS.items() for number in range(count)]
        self.readers = {group: [program(reader, f"{group}-{number}", topic, group=group) for number in range(2)]
                        for group, (topic, _) in READERS.items()}
        self.backup = program(backup_writer, "backup", target=self.backup_url)
        self.consumers = [*self.copiers, *(member for members in self.readers.values() for member in members)]
        self.producing, self.consuming = contextlib.ExitStack(), contextlib.ExitStack()

    def __enter__(self):
        return self

    def start(self):
        cli = self.cluster.cli
        create_topics(cli)
        # Each fault can cost a record one delivery, and the group archives a record at this limit.
        cli("config", "set", "group", "share", "share.delivery.count.limit=10")
        self.repeat(self.producing, "the producer", self.producer.send_burst, 0.5)
        self.repeat(self.producing, "the aborting producer", self.aborting.step, 1)
        self.repeat(self.consuming, "a read of old records", self.history.step, 20)
        self.repeat(self.consuming, "the streams group", self.streams.step, 2)
        self.repeat(self.consuming, "the clients", self.restart_consumers, 2)
        self.backup.start()
        wait_until(lambda: configure_internal_topics(cli), "the creation of the internal topics")
        wait_until(self.exact_points, "the first restore point")

    def repeat(self, stack, name, action, pause):
        def step():
            with self.cluster.violations.noting(name):
                action()
        stack.enter_context(repeating(step, pause))

    def restart_consumers(self):
        """A client may exit when an outage exceeds its timeout."""
        for program in self.consumers:
            program.keep()

    def check_backup(self):
        if (code := self.backup.process.poll()) is not None:
            self.cluster.violations.note(f"the backup's writer exited with {code}\n{self.backup.tail()}")
            self.backup.start()

    def exact_points(self):
        return len(re.findall(r'"kind": ?"exact"', self.backup.log.read_text()))

    def read_by(self, group):
        """(partition, offset, value) of each delivery to a member."""
        members = [self.streams] if group == "streams" else self.readers[group]
        return [(int(partition), int(offset), value) for member in members
                for partition, offset, value in PRINTED_RECORD.findall(member.log.read_text())]

    def stop_producing(self):
        self.producing.close()
        self.producer.finish()
        self.aborting.finish()

    def stop_consuming(self):
        self.consuming.close()
        for program in self.consumers:
            program.kill()

    def __exit__(self, *_):
        self.producing.close()
        self.producer.close()
        self.aborting.close()
        self.backup.kill()
        self.cluster.kill()  # ends the requests for which the streams group waits
        self.stop_consuming()
