#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A real cairnd on a disk that fails (fault_shim.cpp): power losses that take every unflushed write along,
failed writes, reads and flushes, short writes and reads, a disk without space. After each, every record that was
acknowledged with acks=all is there, at its offset, and nothing was invented.

    disk_fault_test.py [POWER_LOSSES]
"""
import contextlib
import errno
import pathlib
import random
import shutil
import sys
import tempfile
import time

import fault_shim
from cairn_process import BUILD, CAIRND, Cairn
from waiting import wait_until
from failed_directory_test import STORAGE_ERROR, directories, preloaded
from fault_shim import FaultyDisk
from kill_test import Load
from log_files import check_with_kafka
from wire import Client, batches, record_batch

SHIM = BUILD / "tests/libcairn_fault_shim.so"
POWER_LOSSES = int(sys.argv[1]) if len(sys.argv) > 1 else 6
PARTITIONS = 3


class Machine:
    """A node on a faulty disk, its load, and what it acknowledged."""

    def __init__(self, directory):
        self.disk = FaultyDisk(SHIM, directory)
        self.node = Cairn(directory, log_segment_bytes=1 << 20, log_roll_ms=1500,
                          log_flush_offset_checkpoint_interval_ms=500, log_initial_task_delay_ms=200)
        self.acknowledged = [{} for _ in range(PARTITIONS)]
        self.sent = [[] for _ in range(PARTITIONS)]
        self.load = []

    def start(self):
        return self.node.start(environment=self.disk.environment)

    def begin_load(self):
        self.load = [Load(self.node.bootstrap, p, self.acknowledged[p], self.sent[p]) for p in range(PARTITIONS)]
        for thread in self.load:
            thread.start()

    def die(self, keep=0.0):
        """kill -9, and with it the power."""
        self.node.kill()
        for thread in self.load:
            thread.join(10)
        self.disk.heal()
        return self.disk.lose_power(keep)

    def ended(self):
        return self.node.process.poll() is not None

    def count(self):
        return sum(map(len, self.acknowledged))

    def check(self, what):
        client = Client(self.node.bootstrap)
        for p in range(PARTITIONS):
            records = dict(client.read_all("kill", p))
            assert sorted(records) == list(range(len(records))), f"{what}: a gap in partition {p}"
            lost = [o for o, value in self.acknowledged[p].items() if records.get(o) != value]
            assert not lost, f"{what}: partition {p}: acknowledged and lost or changed: {lost[:5]}"
            invented = set(records.values()) - set(self.sent[p])
            assert not invented, f"{what}: partition {p}: never sent: {list(invented)[:3]}"
        client.close()


def power_losses(machine):
    writes = names = 0
    for round_ in range(POWER_LOSSES):
        machine.begin_load()
        time.sleep(random.uniform(0.1, 1.2))
        machine.disk.set(sync_delay_us=random.choice([0, 0, 3_000, 30_000]))
        time.sleep(random.uniform(0.1, 0.6))
        undone = machine.die(keep=random.choice([0.0, 0.5]))
        writes, names = writes + undone[0], names + undone[1]
        machine.start()
        machine.check(f"power loss {round_}")
    assert writes > 0, "no write was ever lost: the shim is not in the way"
    print(f"{POWER_LOSSES} power losses took {writes} writes and {names} names; {machine.count()} acknowledged, all there")


def broken_disk(machine, what, operations, share):
    """An I/O error ends the node (it has one directory); nothing it acknowledged is lost."""
    machine.begin_load()
    time.sleep(0.5)
    machine.disk.fail(operations, errno.EIO, share)
    wait_until(machine.ended, 20, f"{what}: the end of the node")
    for thread in machine.load:
        thread.join(10)
    machine.disk.heal()
    machine.disk.lose_power()
    machine.start()
    machine.check(what)
    print(f"{what}: the node ended, {machine.count()} acknowledged, all there")


def full_disk(machine):
    """Without space produce is refused, and goes on when there is some again."""
    machine.begin_load()
    time.sleep(0.3)
    machine.disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE, errno.ENOSPC, 0.3)
    time.sleep(1.5)
    assert machine.disk.injected > 0
    machine.disk.heal()
    assert not machine.ended(), f"a full disk ended the node:\n{machine.node.log_tail()}"
    before = machine.count()
    wait_until(lambda: machine.count() > before, 10, "a record acknowledged after the disk was full")
    machine.die()
    machine.start()
    machine.check("full disk")
    print(f"full disk: {machine.count()} acknowledged, all there")


def short_writes(machine):
    before = machine.disk.injected
    machine.disk.set(short_ppm=300_000)
    machine.begin_load()
    time.sleep(1.5)
    machine.die()
    assert machine.disk.injected > before, "no write was short"
    machine.start()
    machine.check("short writes")
    print(f"short writes: {machine.disk.injected - before}; {machine.count()} acknowledged, all there")


class Shelf:
    """A node with two log directories, one of them on a faulty disk, and partitions full of known records."""

    def __init__(self, directory):
        self.disk = FaultyDisk(SHIM, directory / "shelf")
        sound = directory / "shelf/sound"
        self.node = Cairn(directory / "shelf/node", log_roll_ms=200,
                          **{"log.dirs": f"{sound},{self.disk.root}", "metadata.log.dir": sound})
        self.start()
        assert self.client.create_topic("shelf", 4) == 0
        self.values = [[] for _ in range(4)]
        for _ in range(200):
            for p in range(4):
                wait_until(lambda: self.add(p) == 0, 30, "produce")
        held = directories(self.client)[str(self.disk.root)][1]
        self.faulty = [p for topic, p in sorted(held) if topic == "shelf"]
        self.sound = [p for p in range(4) if p not in self.faulty]

    def start(self):
        self.node.start(environment=preloaded(self.disk))
        self.client = Client(self.node.bootstrap)

    def add(self, partition):
        values = [b"%d of %d: " % (len(self.values[partition]) + i, partition) + random.randbytes(100) for i in range(3)]
        code = self.client.produce("shelf", partition, record_batch(values))[0]
        if code == 0:
            self.values[partition] += values
        return code

    def read(self, partition):
        """The error that ended it, 0 at the end. Whatever comes before must be right."""
        offset, deadline = 0, time.monotonic() + 30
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


def short_reads(shelf):
    """What the system brings in pieces is put together, also by a start that looks through the logs."""
    shelf.disk.set(short_reads_ppm=500_000)
    assert set(shelf.codes().values()) == {0}
    shelf.node.kill()
    shelf.start()
    wait_until(lambda: set(shelf.codes().values()) == {0}, 30, "all records behind short reads")
    assert shelf.disk.injected > 20, "hardly a read was short"
    print(f"short reads: {shelf.disk.injected}, all records there")
    shelf.disk.heal()


def failed_reads(shelf):
    """As in Kafka a read that fails takes its directory offline until the next start, and nothing else."""
    victim = f"shelf-{shelf.faulty[0]}/"
    offline = {p: STORAGE_ERROR if p in shelf.faulty else 0 for p in range(4)}
    shelf.disk.fail(fault_shim.READ, share=0.1, only=victim)
    wait_until(lambda: shelf.read(shelf.faulty[0]) == STORAGE_ERROR, 30, "an error for who reads there")
    shelf.disk.heal()
    assert shelf.codes() == offline
    assert {p: shelf.add(p) for p in range(4)} == offline
    assert [code for code, _ in directories(shelf.client).values()] == [0, STORAGE_ERROR]
    # The next start cannot read it either: that is no reason to take the log for shorter than it is.
    shelf.node.kill()
    shelf.disk.fail(fault_shim.READ, only=victim + "0")
    shelf.start()
    wait_until(lambda: shelf.codes() == offline, 30, "the error of a log that cannot be read at the start")
    assert {p: shelf.add(p) for p in range(4)} == offline
    shelf.disk.heal()
    shelf.node.stop()
    shelf.start()
    wait_until(lambda: set(shelf.codes().values()) == {0}, 30, "all records once the disk can be read")
    assert {shelf.add(p) for p in range(4)} == {0}
    shelf.node.stop()
    print("failed reads: their directory went offline, and after a start all records were there")


def reads(directory):
    shelf = Shelf(directory)
    try:
        short_reads(shelf)
        failed_reads(shelf)
    except BaseException:
        sys.stderr.write(f"--- the end of cairnd's log\n{shelf.node.log_tail()}\n")
        raise
    finally:
        shelf.node.kill()


def main():
    seed = random.randrange(1 << 32)
    random.seed(seed)
    print(f"seed {seed}")
    assert CAIRND.exists() and SHIM.exists(), f"{CAIRND} or {SHIM} is not built"
    directory = tempfile.mkdtemp(prefix="cairn-test-")
    machine = Machine(directory)
    with contextlib.ExitStack() as last:
        last.callback(shutil.rmtree, directory, ignore_errors=True)
        last.callback(machine.node.kill)
        try:
            machine.start()
            assert Client(machine.node.bootstrap).create_topic("kill", PARTITIONS) == 0
            power_losses(machine)
            short_writes(machine)
            full_disk(machine)
            broken_disk(machine, "failed writes", fault_shim.WRITE, 0.2)
            broken_disk(machine, "failed flushes", fault_shim.SYNC, 0.2)
            broken_disk(machine, "failed renames and truncations", fault_shim.RENAME | fault_shim.TRUNCATE, 1.0)
            machine.node.stop()
            reads(pathlib.Path(directory))
            shelf = pathlib.Path(directory) / "shelf"
            check_with_kafka(machine.disk.root, shelf / "data", shelf / "sound")
        except BaseException:
            sys.stderr.write(f"--- the end of cairnd's log\n{machine.node.log_tail()}\n")
            raise


if __name__ == "__main__":
    main()
