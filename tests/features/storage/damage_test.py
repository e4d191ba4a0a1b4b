# SPDX-License-Identifier: Apache-2.0
"""A real directory is damaged: `cairn log verify` names the place, `cairn log repair` keeps its hands off while a
node runs, says first what it would do, and then does it; the node serves what is sound and nothing else. After
kill -9 all partitions come back, and the metrics say when. A segment that is gone takes no other with it. Whatever
file of a node is harmed, it serves all that was acknowledged or names the file; without its metadata it refuses."""
import fcntl
import os
import shutil
import struct
import subprocess
import urllib.request

import pytest

import wire
from cairn_process import CAIRN
from clusters import temporary_node
from log_files import check_with_kafka
from waiting import WAIT_SECONDS, TimedOut, wait_until

PARTITIONS, BATCHES = 4, 60

pytestmark = [pytest.mark.cluster(log_segment_bytes=1048576), pytest.mark.seconds(25)]


def command(*arguments, within=None):
    done = subprocess.run([str(CAIRN), "log", *map(str, arguments)], capture_output=True, text=True, timeout=WAIT_SECONDS,
                          cwd=within)
    return done.returncode, done.stdout + done.stderr


def left_to_recover(node):
    text = urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS).read().decode()
    lines = [line for line in text.splitlines() if line.startswith("kafka_log_logmanager_remaininglogstorecover{")]
    return [float(line.rsplit(" ", 1)[1]) for line in lines]


def read_all(node, partition):
    client = wire.Client(node.bootstrap)
    records = client.read_all("t", partition)
    client.close()
    return records


def flip(log, batch):
    """A bit of one of the batches, which are all of a size."""
    content = bytearray(log.read_bytes())
    content[len(content) // BATCHES * batch + 70] ^= 0x10
    log.write_bytes(content)
    return content


@pytest.mark.parametrize("stop", ["kill", "stop"])
def test_lose_a_segment(node, stop):
    """Of three. As in Kafka the others are served; that one is missing is said by the start, and by verify."""
    client, topic = wire.Client(node.bootstrap), "gone"
    assert client.create_topic(topic) == 0
    values = [b"%02d" % i * 30000 for i in range(40)]
    for value in values:
        assert client.produce(topic, 0, wire.record_batch([value]))[0] == 0
    client.close()
    getattr(node, stop)()
    directory = node.directory / "data" / f"{topic}-0"
    first, middle, last = sorted(directory.glob("*.log"))
    middle.unlink()
    code, said = command("verify", "--quiet", directory)
    assert code == 1 and f"{middle}: is missing" in said, (code, said)
    node.start()
    from_, to = int(middle.stem), int(last.stem)
    assert wire.Client(node.bootstrap).read_all(topic) == [*enumerate(values)][:from_] + [*enumerate(values)][to:]
    assert f"a segment is missing: file={middle}" in node.log.read_text()


# Each kind of file that a start reads, and what becomes of the node where the file is harmed in each of HARMS.
HARMS = {
    "flipped": lambda content: content[:len(content) // 2] + bytes([content[len(content) // 2] ^ 0x10]) +
                               content[len(content) // 2 + 1:],
    "cut": lambda content: content[:len(content) // 2],
    "emptied": lambda content: b"",
    "deleted": lambda content: None,
}
SERVES, REFUSES, NAMES = "serves all", "refuses", "names it"
FILES = {
    "__cluster_metadata-0/00000000000000000000.log": (REFUSES, REFUSES, REFUSES, REFUSES),
    "__cluster_metadata-0/*-0000000001.checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "__cluster_metadata-0/quorum-state": (SERVES, REFUSES, REFUSES, SERVES),  # flipped: the name of an idle field
    "meta.properties": (REFUSES, REFUSES, REFUSES, REFUSES),
    "recovery-point-offset-checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "replication-offset-checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "log-start-offset-checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "cleaner-offset-checkpoint": (SERVES, SERVES, SERVES, SERVES),
    ".kafka_cleanshutdown": (SERVES, SERVES, SERVES, SERVES),
    "plain-0/partition.metadata": (NAMES, NAMES, NAMES, NAMES),
    "plain-0/leader-epoch-checkpoint": (SERVES, SERVES, SERVES, SERVES),
    "plain-0/*.snapshot": (SERVES, SERVES, SERVES, SERVES),
    "plain-0/*.index": (SERVES, SERVES, SERVES, SERVES),
    "plain-0/*.timeindex": (SERVES, SERVES, SERVES, SERVES),
    "plain-0/*.log": (NAMES, NAMES, NAMES, NAMES),
}


def write_one_of_each(node):
    """Returns what must be read again: {topic: records}."""
    client = wire.Client(node.bootstrap)
    assert client.create_topic("plain") == client.create_topic("trimmed") == 0
    assert client.create_topic("compacted", cleanup_policy="compact", min_cleanable_dirty_ratio="0.0001", segment_ms=100) == 0
    for i in range(30):
        assert client.produce("plain", 0, wire.record_batch([b"%02d" % i * 50000]))[0] == 0
        assert client.produce("trimmed", 0, wire.record_batch([b"%d" % i]))[0] == 0
    trim = wire.array([wire.string("trimmed") + wire.array([struct.pack(">iq", 0, 7)])]) + struct.pack(">i", wire.REQUEST_TIMEOUT_MS)
    client.call(wire.DELETE_RECORDS, 1, trim)
    for i in range(20):  # the metadata log grows, and takes snapshots
        assert client.create_topic(f"empty-{i}", 10) == 0

    def cleaned():
        assert client.produce("compacted", 0, wire.record_batch([b"new"], keys=[b"key"]))[0] == 0
        checkpoint = node.directory / "data/cleaner-offset-checkpoint"
        return checkpoint.exists() and "compacted" in checkpoint.read_text()
    wait_until(cleaned, "a cleaning")
    found = {topic: client.read_all(topic, offset=start) for topic, start in (("plain", 0), ("trimmed", 7))}
    client.close()
    return found


def what_becomes_of(node, file, acknowledged):
    """The start after `file` was harmed, and reading all that there was."""
    before = len(node.log.read_bytes())
    said = lambda: node.log.read_bytes()[before:].decode(errors="replace")
    try:
        node.start()
    except TimedOut:
        raise
    except AssertionError:
        assert any(line.startswith("cairnd: ") and file.name in line for line in said().splitlines()), said()
        return REFUSES
    client = wire.Client(node.bootstrap)
    try:
        for topic, wanted in acknowledged.items():
            assert client.read_all(topic, offset=wanted[0][0]) == wanted, topic
        assert client.create_topic("after") == 0
        return SERVES
    except AssertionError as lost:
        assert str(file) in said(), f"{lost}, and nothing names {file}:\n{said()}"
        return NAMES
    finally:
        client.close()
        node.kill()


@pytest.fixture(scope="module")
def stopped():
    """A stopped node whose data was renamed to `whole`, and what it acknowledged."""
    with temporary_node(log_segment_bytes=1048576, log_cleaner_backoff_ms=50,
                        metadata_log_max_record_bytes_between_snapshots=4000) as node:
        acknowledged = write_one_of_each(node)
        node.stop()
        (node.directory / "data").rename(node.directory / "whole")
        yield node, acknowledged


@pytest.fixture
def restored(stopped):
    """The same, with a copy of its data."""
    node, _ = stopped
    shutil.copytree(node.directory / "whole", node.directory / "data")
    yield stopped
    node.kill()
    print(node.log_tail())
    shutil.rmtree(node.directory / "data")


@pytest.mark.parametrize("how", HARMS)
@pytest.mark.parametrize("pattern", FILES)
def test_harm_each_file(restored, pattern, how):
    node, acknowledged = restored
    files = sorted((node.directory / "data").glob(pattern))
    assert files, f"there is no {pattern}"
    file = files[-1 if "checkpoint" in pattern else len(files) // 2]
    harmed = HARMS[how](file.read_bytes())
    file.unlink() if harmed is None else file.write_bytes(harmed)
    assert what_becomes_of(node, file, acknowledged) == dict(zip(HARMS, FILES[pattern]))[how]


def test_go_on_without_lost_metadata(restored):
    """Who has no copy can accept the loss; what a snapshot holds is no loss."""
    node, acknowledged = restored
    metadata = node.directory / "data/__cluster_metadata-0"
    log = metadata / "00000000000000000000.log"
    log.write_bytes(HARMS["flipped"](log.read_bytes()))
    assert what_becomes_of(node, log, acknowledged) == REFUSES
    assert f"cairn log rescue {metadata.parent}" in node.log_tail()
    code, said = command("rescue", metadata.parent)
    assert code == 0 and "is kept as" in said, (code, said)
    assert what_becomes_of(node, log, acknowledged) == SERVES
    node.start()


def refuse_what_is_not_free(data):
    """A partition on another disk, which a link leads to, is in use with its log directory; and what another user's
    repair would make, the node could not write to."""
    partition, elsewhere = data / "t-3", data.parent / "elsewhere"
    partition.rename(elsewhere)
    partition.symlink_to(elsewhere)
    with open(data / ".lock", "r+b") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        for path in (partition, f"{partition}/."):
            code, said = command("repair", path)
            assert code == 2 and "is in use" in said, (path, code, said)
    if os.geteuid() == 0:
        os.chown(elsewhere, 1, 1)
        code, said = command("repair", partition)
        assert code == 2 and "is owned by another user" in said, (code, said)
        os.chown(elsewhere, 0, 0)
    partition.unlink()
    elsewhere.rename(partition)


def test_damage_is_named_and_repaired_and_the_rest_is_served(node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    client = wire.Client(node.bootstrap)
    assert client.create_topic("t", PARTITIONS) == 0
    for partition in range(PARTITIONS):
        for i in range(BATCHES):
            assert client.produce("t", partition, wire.record_batch([b"%d of %d" % (i, partition)]))[0] == 0
    data = node.directory / "data"
    for path, within in ((data, None), (data / "t-0/.", None), (".", data / "t-0")):
        for what in ("verify", "repair"):
            code, said = command(what, path, within=within)
            assert code == 2 and "is in use" in said, (what, path, code, said)
    node.stop()
    code, said = command("verify", data)
    assert code == 0 and "t-0: good, 1 segments, 60 batches" in said, (code, said)
    refuse_what_is_not_free(data)

    log = data / "t-1/00000000000000000000.log"
    content = flip(log, 40)
    flip(data / "t-2/00000000000000000000.log", 10)
    flip(data / "t-2/00000000000000000000.log", 20)
    code, said = command("verify", data / "t-1")
    assert code == 1 and f"{log} at byte " in said and "(offset 40)" in said, (code, said)
    code, said = command("verify", "--quiet", data / "t-2")
    assert code == 1 and "(offset 10)" in said and "(offset 20)" in said, (code, said)
    code, said = command("repair", "--batches-only", data / "t-2")
    assert code == 0 and "offsets 20 to 20 are lost" in said, (code, said)
    code, said = command("repair", "--dry-run", data)
    assert code == 0 and said.startswith("dry run: ") and log.read_bytes() == content, (code, said)
    code, said = command("repair", data)
    assert code == 0 and "is kept as" in said, (code, said)
    assert not (data / ".kafka_cleanshutdown").exists()
    kept = list((data / "t-1").glob("*.damaged-at-*"))
    assert len(kept) == 1 and kept[0].stat().st_size + log.stat().st_size == len(content), kept
    code, said = command("verify", "--quiet", data)
    assert code == 0, (code, said)

    check_with_kafka(data)
    node.start()
    for partition in range(PARTITIONS):
        wanted = {1: range(40), 2: [*range(10), *range(11, 20), *range(21, BATCHES)]}.get(partition, range(BATCHES))
        found = read_all(node, partition)
        assert found == [(i, b"%d of %d" % (i, partition)) for i in wanted], (partition, found[-2:])
    node.kill()
    node.start()
    wait_until(lambda: left_to_recover(node) == [0.0], "the end of the recovery")
    assert len(read_all(node, 0)) == BATCHES
