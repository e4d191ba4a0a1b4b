# SPDX-License-Identifier: Apache-2.0
"""A real cairnd on a disk that fails (fault_shim.cpp): power losses that take every unflushed write along,
failed writes, reads and flushes, short writes and reads, a disk without space. After each, every record that was
acknowledged with acks=all is there, at its offset, and nothing was invented."""
import errno
import random
import shutil
import time

import pytest

import fault_shim
from clusters import temporary_folder
from crash_load import Load, rounds, seed_random
from fault_shim import SHIM, FaultyDisk, preloaded
from log_directories import directories
from log_files import check_with_kafka
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import STORAGE_ERROR, Client, batches, record_batch

ROLL_MS = 1500

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(40)]


@pytest.fixture(scope="module")
def finish():
    """Stops a node and keeps its log directories. Kafka's reader checks those of all cases at the end, in one JVM."""
    with temporary_folder() as folder:
        def stop_and_keep(node):
            node.stop()
            for number, path in enumerate(str(node.settings["log.dirs"]).split(",")):
                shutil.move(path, folder / f"{node.directory.name}.{number}")
        yield stop_and_keep
        if any(folder.iterdir()):
            check_with_kafka(folder)


class Machine:
    """A node on a faulty disk, and its load."""

    def __init__(self, node):
        self.node, self.disk = node, FaultyDisk(SHIM, node.directory)
        self.load = self.writers = None

    def start(self):
        self.node.start(environment=preloaded(self.disk))

    def begin_load(self):
        self.writers = self.load.begin()

    def await_acknowledgements(self, count, what="acknowledgements"):
        before = self.load.count()
        wait_for_records(lambda: self.load.count() >= before + count, what)

    def die(self, keep=0.0):
        """kill -9, and with it the power."""
        self.node.kill()
        self.writers.join()
        self.disk.heal()
        return self.disk.lose_power(keep)

    def ended(self):
        return self.node.process.poll() is not None


@pytest.fixture
def machine(node):
    seed_random()
    node.settings |= {"log.segment.bytes": 1 << 20, "log.roll.ms": ROLL_MS, "log.flush.offset.checkpoint.interval.ms": 500,
                      "log.initial.task.delay.ms": 200}
    machine = Machine(node)
    machine.start()
    machine.load = Load(node)
    return machine


def survive_power_losses(machine):
    writes = 0
    for round_ in range(rounds(6)):
        machine.begin_load()
        machine.await_acknowledgements(1)
        time.sleep(random.uniform(0.1, 1.2))
        machine.disk.set(sync_delay_us=random.choice([0, 0, 3_000, 30_000]))
        time.sleep(random.uniform(0.1, 0.6))
        writes += machine.die(keep=random.choice([0.0, 0.5]))[0]
        machine.start()
        machine.load.check(f"power loss {round_}")
    assert writes > 0, "no write was ever lost: the shim is not in the way"


def survive_short_writes(machine):
    before = machine.disk.injected
    machine.disk.set(short_ppm=300_000)
    machine.begin_load()
    time.sleep(ROLL_MS / 1000)  # so that a segment is due to roll during the fault
    machine.await_acknowledgements(100)
    machine.die()
    assert machine.disk.injected > before, "no write was short"
    machine.start()
    machine.load.check("short writes")


def survive_full_disk(machine):
    """Without space produce is refused, and goes on when there is some again."""
    before = machine.disk.injected
    machine.begin_load()
    machine.await_acknowledgements(300)
    machine.disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE, errno.ENOSPC, 0.3)
    wait_until(lambda: machine.disk.injected > before, "a write without space")
    time.sleep(ROLL_MS / 1000)  # so that a segment is due to roll during the fault
    machine.disk.heal()
    assert not machine.ended(), "a full disk ended the node"
    machine.await_acknowledgements(1, "a record acknowledged after the disk was full")
    machine.die()
    machine.start()
    machine.load.check("full disk")


# name: (the operations that fail, the share of them that fails)
IO_ERRORS = {"writes": (fault_shim.WRITE, 0.2), "flushes": (fault_shim.SYNC, 0.2),
             "renames_and_truncations": (fault_shim.RENAME | fault_shim.TRUNCATE, 1.0)}


def survive_broken_disk(machine, failing):
    """An I/O error ends the node (it has one directory); nothing it acknowledged is lost."""
    operations, share = IO_ERRORS[failing]
    machine.begin_load()
    machine.await_acknowledgements(500)
    machine.node.process.expect_exit()
    machine.disk.fail(operations, errno.EIO, share)
    wait_until(machine.ended, "the end of the node")
    machine.die()
    machine.start()
    machine.load.check(f"failed {failing}")


def test_power_losses_and_then_every_write_fault(machine, finish):
    """Here the write faults hit a recovered log. In the next cases they hit a new one."""
    survive_power_losses(machine)
    survive_short_writes(machine)
    survive_full_disk(machine)
    for failing in IO_ERRORS:
        survive_broken_disk(machine, failing)
    finish(machine.node)


def test_short_writes(machine, finish):
    survive_short_writes(machine)
    finish(machine.node)


def test_full_disk(machine, finish):
    survive_full_disk(machine)
    finish(machine.node)


@pytest.mark.parametrize("failing", IO_ERRORS)
def test_broken_disk(machine, finish, failing):
    survive_broken_disk(machine, failing)
    finish(machine.node)


class Shelf:
    """A node with two log directories, one of them on a faulty disk, and partitions full of known records."""

    def __init__(self, node):
        self.node, self.disk = node, FaultyDisk(SHIM, node.directory)
        sound = node.directory / "sound"
        node.settings |= {"log.roll.ms": 200, "log.dirs": f"{sound},{self.disk.root}", "metadata.log.dir": sound}
        self.values = [[] for _ in range(4)]
        self.client = self.faulty = None

    def start(self):
        self.node.start(environment=preloaded(self.disk))
        self.client = Client(self.node.bootstrap)

    def fill(self):
        assert self.client.create_topic("shelf", 4) == 0
        for _ in range(200):
            for p in range(4):
                wait_for_records(lambda: self.add(p) == 0, "produce")
        held = directories(self.client)[str(self.disk.root)][1]
        self.faulty = [p for topic, p in sorted(held) if topic == "shelf"]

    def add(self, partition):
        values = [b"%d of %d: " % (len(self.values[partition]) + i, partition) + random.randbytes(100) for i in range(3)]
        code = self.client.produce("shelf", partition, record_batch(values))[0]
        if code == 0:
            self.values[partition] += values
        return code

    def read(self, partition):
        """The error that ended it, 0 at the end. Whatever comes before must be right."""
        offset, deadline = 0, time.monotonic() + WAIT_SECONDS
        while offset < len(self.values[partition]):
            assert time.monotonic() < deadline, f"partition {partition}: nothing at {offset}"
            code, _, data = self.client.fetch("shelf", partition, offset, max_bytes=5000)
            if code != 0:
                return code
            for base, values in batches(data):
                known = self.values[partition][base:base + len(values)]
                assert base <= offset and values == known, f"partition {partition}: not what was written at {base}"
                offset = base + len(values)
        return 0

    def codes(self):
        return {p: self.read(p) for p in range(4)}


@pytest.fixture
def shelf(node):
    seed_random()
    shelf = Shelf(node)
    shelf.start()
    shelf.fill()
    return shelf


def test_short_reads(shelf, finish):
    """What the system brings in pieces is put together, also by a start that looks through the logs."""
    shelf.disk.set(short_reads_ppm=500_000)
    assert set(shelf.codes().values()) == {0}
    shelf.node.kill()
    shelf.start()
    wait_for_records(lambda: set(shelf.codes().values()) == {0}, "all records behind short reads")
    assert shelf.disk.injected > 20, "hardly a read was short"
    shelf.disk.heal()
    finish(shelf.node)


def test_failed_reads(shelf, finish):
    """As in Kafka a read that fails takes its directory offline until the next start, and nothing else."""
    victim = f"shelf-{shelf.faulty[0]}/"
    offline = {p: STORAGE_ERROR if p in shelf.faulty else 0 for p in range(4)}
    shelf.disk.fail(fault_shim.READ, share=0.1, only=victim)
    wait_until(lambda: shelf.read(shelf.faulty[0]) == STORAGE_ERROR, "an error for who reads there")
    shelf.disk.heal()
    wait_for_records(lambda: shelf.codes() == offline, "an error from every shard for the failed directory")
    assert {p: shelf.add(p) for p in range(4)} == offline
    assert [code for code, _ in directories(shelf.client).values()] == [0, STORAGE_ERROR]
    # The next start cannot read it either: that is no reason to take the log for shorter than it is.
    shelf.node.kill()
    shelf.disk.fail(fault_shim.READ, only=victim + "0")
    shelf.start()
    wait_for_records(lambda: shelf.codes() == offline, "the error of a log that cannot be read at the start")
    assert {p: shelf.add(p) for p in range(4)} == offline
    shelf.disk.heal()
    shelf.node.stop()
    shelf.start()
    wait_for_records(lambda: set(shelf.codes().values()) == {0}, "all records once the disk can be read")
    assert {shelf.add(p) for p in range(4)} == {0}
    finish(shelf.node)
