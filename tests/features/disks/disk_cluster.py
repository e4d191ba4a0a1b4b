# SPDX-License-Identifier: Apache-2.0
"""A cluster whose nodes each have a disk that a test can break, and the steps that the tests of this directory share."""
import collections
import contextlib
import shutil
import signal
import time

import pytest

from cairn_process import Cairn, start_all
from clusters import Cluster, temporary_folder
from command_line import Cli
from fault_shim import SHIM, FaultyDisk, preloaded
from log_files import batches_of
from loop_disk import SMALLEST_XFS, LoopDisk, why_unavailable
from needs import need_jars, skip
from steady_clients import JAVA, LIBRDKAFKA, SteadyConsumer, SteadyProducer
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client, in_time, record_batch, records

PLAIN, EXT4, XFS, BTRFS = "plain", "ext4", "xfs", "btrfs"
TOPIC, PARTITIONS = "orders", 6
# With these, neither a timeout of the producer nor a leader's check of its followers ends a wait for a failover.
NO_CLIENT_TIMEOUTS = {"request.timeout.ms": 900_000, "delivery.timeout.ms": 1_800_000}
NO_LAG_TIMEOUT = {"replica_lag_time_max_ms": 10 * WAIT_SECONDS * 1000}
PARTITION_CHANGE_RECORD = b"\x01\x05"  # the frame version and the type

Partition = collections.namedtuple("Partition", "leader isr replicas")


def cases(*short, storages=(EXT4, XFS)):
    """Parametrizes a test with each storage and library. The combinations in `short` run in CI, and the others are long."""
    def marks(case):
        return pytest.mark.long if case not in short else pytest.mark.with_clients if case[1] == JAVA else ()
    every = [(storage, library) for storage in storages for library in (LIBRDKAFKA, JAVA)]
    return pytest.mark.parametrize(("storage", "library"), [pytest.param(*case, marks=marks(case)) for case in every])


def long(*values):
    return pytest.param(*values, marks=pytest.mark.long)


class PlainDisk:
    """A directory with the power losses, slow flushes and snapshots of a LoopDisk. It needs no privileges."""

    def __init__(self, directory):
        self.shim = FaultyDisk(SHIM, directory)
        self.root, self.saved, self.environment = self.shim.root, directory / "snapshot", preloaded(self.shim)

    def cut_power(self):
        """The kill of the node is the moment of the power loss."""

    def delay_flushes(self, seconds):
        self.shim.set(sync_delay_us=int(seconds * 1e6))

    def recover(self):
        self.shim.heal()

    def restore_power(self, keep=0.0):
        self.shim.lose_power(keep)

    def snapshot(self):
        shutil.copytree(self.root, self.saved)

    def restore_snapshot(self):
        shutil.rmtree(self.root)
        shutil.copytree(self.saved, self.root)


class DiskNode(Cairn):
    def __init__(self, directory, id_):
        super().__init__(directory, node_id=id_)
        self.id, self.root, self.disk = id_, directory / "data", None

    def spawn(self, prefix=(), environment=None):
        super().spawn(prefix, self.disk.environment if self.disk else environment)

    def kill(self):
        """A process cannot exit while it waits for a hung device."""
        if self.process and self.process.poll() is None:
            self.process.kill()
        if self.disk:
            self.disk.recover()
        super().kill()

    def leaders_and_isrs(self, topic=TOPIC):
        """{partition: (leader, ISR)}. Empty if the node is unreachable, or does not know the topic yet."""
        with contextlib.suppress(OSError, AssertionError), contextlib.closing(Client(self.bootstrap, 2)) as client:
            return client.partitions(topic)
        return {}

    def segments(self, partition=0, topic=TOPIC):
        with contextlib.suppress(FileNotFoundError):  # the node may delete the folder at any moment
            return sorted(self.root.glob(f"{topic}-{partition}/*.log"))
        return []

    def journals(self):
        return sorted(self.root.glob("cairn-journal-[0-9]*"))

    def batches(self, partition=0, topic=TOPIC):
        """Empty if a segment was deleted during the read."""
        with contextlib.suppress(FileNotFoundError):
            return batches_of(self.root / f"{topic}-{partition}")
        return {}

    def partition_changes(self):
        """How many changes of a leader or an ISR its metadata log holds. Unlike polling, this misses no short change."""
        stored = records(b"".join(self.batches(0, "__cluster_metadata").values()))
        return sum(key is None and value.startswith(PARTITION_CHANGE_RECORD) for _, key, value in stored)


class DiskCluster(Cluster):
    def __init__(self, directory, size, **settings):
        super().__init__(directory, size, **settings)
        self.places = {}  # by topic, the replicas of each partition

    def create_node(self, directory, id_):
        directory.mkdir(parents=True, exist_ok=True)
        return DiskNode(directory, id_)

    @property
    def brokers(self):
        return [node for node in self.nodes if "broker" in node.settings["process.roles"]]

    @property
    def bootstrap(self):
        return ",".join(node.bootstrap for node in self.brokers)

    @property
    def cli(self):
        return Cli(self.bootstrap)

    def others(self, node):
        return [other for other in self.brokers if other is not node]

    def plain_broker(self):
        """A node that is not the active controller."""
        return self.others(self.active())[-1]

    def separate_controller(self):
        """Before the start: the last node becomes the only controller, and the others are only brokers."""
        controller = self.nodes[-1]
        for node in self.nodes:
            role, listener = ("controller", 1) if node is controller else ("broker", 0)
            node.settings |= {"process.roles": role, "listeners": node.settings["listeners"].split(",")[listener],
                              "controller.quorum.voters": f"{controller.id}@127.0.0.1:{controller.controller_port}"}

    def create(self, topic=TOPIC, partitions=PARTITIONS, places=None, **settings):
        """By default each broker has a replica of every partition, and they lead in turn."""
        ids = [node.id for node in self.brokers]
        places = places or [ids[index % len(ids):] + ids[:index % len(ids)] for index in range(partitions)]
        self.places[topic] = places
        assignments = [word for place in places for word in ("--assign", ",".join(map(str, place)))]
        configs = [word for key, value in settings.items() for word in ("--config", f"{key.replace('_', '.')}={value}")]
        self.cli("--timeout", WAIT_SECONDS, "topic", "create", topic, *assignments, *configs)
        self.await_preferred_leaders(topic)

    def await_partitions(self, condition, what, topic=TOPIC, among=None):
        """Waits until each of these brokers, by default all, reports that the condition holds for every partition."""
        def holds(node):
            found = node.leaders_and_isrs(topic)
            return found and all(condition(Partition(*state, self.places[topic][index])) for index, state in found.items())
        wait_until(lambda: all(map(holds, among or self.brokers)), what)

    def await_in_sync(self, topic=TOPIC):
        self.await_partitions(lambda one: one.leader > 0 and len(one.isr) == len(one.replicas), f"full ISRs of {topic}", topic)

    def await_preferred_leaders(self, topic=TOPIC):
        self.await_partitions(lambda one: one.leader == one.replicas[0] and len(one.isr) == len(one.replicas),
                              f"preferred leaders and full ISRs of {topic}", topic)

    def await_excluded(self, node):
        self.await_partitions(lambda one: one.leader > 0 and node.id not in (one.leader, *one.isr),
                              f"the removal of node {node.id} from leadership and the ISRs", among=self.others(node))

    def elect_preferred_leaders(self, topic=TOPIC):
        """The election is repeated, because it fails while the disk of a preferred replica still counts as unhealthy."""
        self.await_in_sync(topic)
        wait_until(lambda: self.cli.attempt("cluster", "elect", "preferred", "--topic", topic).returncode == 0, "an election")
        self.await_preferred_leaders(topic)

    def write(self, batches, partition=0, topic=TOPIC, acks=-1):
        """Sends the batches one at a time. Returns the base offset of each. Needs a stable leader."""
        leader_id, _ = wait_until(lambda: self.brokers[0].leaders_and_isrs(topic), f"the metadata of {topic}")[partition]
        leader = self.nodes[leader_id - 1]
        with contextlib.closing(Client(leader.bootstrap)) as client, in_time(f"a write to {topic}"):
            def send(batch):
                return wait_until(lambda: (result := client.produce(topic, partition, batch, acks))[0] == 0 and result,
                                  f"a write to {topic}")[1]
            return [send(batch) for batch in batches]

    def write_values(self, values, partition=0, topic=TOPIC):
        """Sends one batch for each value. Returns {(partition, offset): value}."""
        offsets = self.write([record_batch([value.encode()]) for value in values], partition, topic)
        return {(partition, offset): value for offset, value in zip(offsets, values)}

    @contextlib.contextmanager
    def producing(self, library=LIBRDKAFKA, topic=TOPIC, partitions=PARTITIONS, properties=None):
        """Yields the producer when the shards have had enough appends to use their journals."""
        need_library(library)
        with SteadyProducer(library, self.bootstrap, topic, partitions, properties=properties) as producer:
            await_writes(producer, count=40)
            yield producer

    def check_values(self, values, library=LIBRDKAFKA, topic=TOPIC, bootstrap=None):
        """A new consumer reads each value at its offset. Returns the consumer."""
        need_library(library)
        assert values
        with SteadyConsumer(library, bootstrap or self.bootstrap, topic, max(values)[0] + 1) as consumer:
            try:
                wait_for_records(lambda: consumer.has_read(values), "the read of all acknowledged records")
            except AssertionError as error:
                missing = sorted(place for place, _ in values.items() - consumer.values().items())
                error.add_note(f"{len(missing)} of {len(values)} records are missing or wrong, first at (partition, offset) "
                               f"{missing[:3]}; the consumer's errors: {consumer.errors[:3]}")
                raise
        return consumer

    def check_acknowledged(self, producer):
        """Ends the producer. No send has failed, and a consumer of the same library reads every record."""
        producer.finish(WAIT_SECONDS)
        assert not producer.errors, producer.errors[:3]
        self.check_values(producer.values(), producer.library, producer.topic)

    def lose_power(self, nodes, keep=0.0):
        """At the same moment, so that no node reacts to the loss of another. The nodes stay down."""
        for node in nodes:
            node.disk.cut_power()
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for node in nodes:
                node.process.send_signal(number)
        for node in nodes:
            node.kill()
            node.disk.restore_power(keep)

    def spawn_in_order(self, nodes):
        """Each node listens before the next one starts."""
        for node in nodes:
            node.spawn()
            wait_until(lambda: listens(node.controller_port), f"the controller listener of node {node.id}")

    def restart(self, nodes):
        start_all(nodes)

    def stop_and_verify(self):
        """`cairn log verify` finds no corrupt file."""
        for node in self.nodes:
            node.process.terminate()
        for node in self.nodes:
            assert node.process.wait(WAIT_SECONDS) == 0, node.log_tail()
        self.cli("log", "verify", "--quiet", *(node.root for node in self.nodes))


def listens(port):
    with contextlib.suppress(OSError):
        Client(f"127.0.0.1:{port}").close()
        return True
    return False


def need_library(library):
    if library == JAVA:
        need_jars()


def await_writes(producer, count=1):
    """Waits for `count` new records in every partition."""
    since = time.monotonic()
    wait_until(lambda: producer.has_written(since, count), f"a write of {producer.library} to every partition")


@contextlib.contextmanager
def disk_cluster(storage=None, size=3, disk_bytes=SMALLEST_XFS, start=True, **settings):
    """`storage` is EXT4, XFS, BTRFS, PLAIN, or None for directories without a `disk`."""
    if storage in (EXT4, XFS, BTRFS) and (why := why_unavailable(storage)):
        skip(why)
    with temporary_folder() as folder, contextlib.ExitStack() as disks, DiskCluster(folder, size, **settings) as cluster:
        for node in cluster.nodes:
            if storage == PLAIN:
                node.disk = PlainDisk(node.directory)
            elif storage:
                node.disk = disks.enter_context(contextlib.closing(LoopDisk(node.root, storage, disk_bytes)))
        yield cluster.start() if start else cluster
