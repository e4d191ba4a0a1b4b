# SPDX-License-Identifier: Apache-2.0
"""Restored and corrupt metadata. A single node refuses to start from a backup of `__cluster_metadata-0`, and keeps
every acknowledged record after `cairn log rescue`. One controller of three recovers without help, and does not vote
before it has."""
import re
import shlex
import shutil
import struct

import pytest

import wire
from cairn_process import CAIRN, run
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = pytest.mark.seconds(20)


def metadata_of(node):
    return node.directory / "data/__cluster_metadata-0"


def back_up(node):
    shutil.copytree(metadata_of(node), node.directory / "backup")


def restore(node):
    shutil.rmtree(metadata_of(node))
    shutil.copytree(node.directory / "backup", metadata_of(node))


def produce(node, value, topic="orders"):
    """Writes one record as a new idempotent producer, and returns the producer ID."""
    client = wire.Client(node.bootstrap)

    def init():
        response = client.call(wire.INIT_PRODUCER_ID, 1, wire.string(None) + struct.pack(">i", 60_000))
        response.take(4)
        return response.number("h") == 0 and [response.number("q")]

    [producer] = wait_until(init, "a producer ID")
    batch = wire.record_batch([value], producer=(producer, 0, 0))
    wait_for_records(lambda: client.produce(topic, 0, batch)[0] == 0, f"an acknowledgement of {value}")
    client.close()
    return producer


def values_of(node, topic="orders"):
    client = wire.Client(node.bootstrap)
    values = [value for _, value in client.read_all(topic)]
    client.close()
    return values


def create(node, topic, replicas=1):
    client = wire.Client(node.bootstrap)
    wait_until(lambda: client.create_topic(topic, 1, replicas) in (0, 36), f"topic {topic}")  # 36: it exists
    client.close()


@pytest.mark.parametrize("stop", ["stop", "kill"])
@pytest.mark.parametrize("restarts", [1, 2])
def test_a_single_node_keeps_every_record_when_its_metadata_is_restored(node, restarts, stop):
    create(node, "orders")
    values, producers = [b"before"], [produce(node, b"before")]
    getattr(node, stop)()
    back_up(node)
    for restart in range(restarts):
        node.start()
        create(node, f"newer-{restart}")
        producers.append(produce(node, b"newer", f"newer-{restart}"))
        for value in (b"c%d" % restart, b"d%d" % restart):
            values.append(value)
            producers.append(produce(node, value))
        getattr(node, stop)()
    restore(node)

    for _ in range(2):
        node.spawn()
        assert node.process.wait(WAIT_SECONDS) == 1, node.log_tail()
        assert "was restored from an older copy" in node.log_tail(1), node.log_tail()
    run(CAIRN, *shlex.split(re.search(r"cairn (log rescue .*)", node.log_tail(1))[1]))

    node.start()
    for value in (b"e", b"f", b"g"):
        values.append(value)
        producers.append(produce(node, value))
    node.kill()
    node.start()
    assert values_of(node) == values
    assert len(set(producers)) == len(producers), producers
    assert [values_of(node, f"newer-{restart}") for restart in range(restarts)] == [[b"newer"]] * restarts


def corrupt_log(node):
    log = metadata_of(node) / "00000000000000000000.log"
    whole = log.read_bytes()
    log.write_bytes(whole[:400] + b"\xff" * 200 + whole[600:])
    return log.name


def corrupt_quorum_state(node):
    (metadata_of(node) / "quorum-state").write_bytes(b"\0" * 50)
    return "quorum-state"


@pytest.mark.cluster(size=3)
@pytest.mark.parametrize("fault", [corrupt_log, corrupt_quorum_state, restore])
def test_one_controller_of_three_votes_again_only_after_it_has_recovered(cluster, fault):
    faulty, second, third = cluster.nodes
    faulty.stop()
    back_up(faulty)
    faulty.start()
    create(second, "orders", 3)
    faulty.stop()
    third.kill()
    corrupt_file = fault(faulty)

    faulty.spawn()
    wait_until(lambda: "does not vote until it has caught up" in faulty.log.read_text(), "the warning")
    assert "metadata recovery is complete" not in faulty.log.read_text()
    third.start()
    faulty.await_ready()
    assert "metadata recovery is complete" in faulty.log.read_text()
    if corrupt_file:
        assert list(metadata_of(faulty).parent.glob(f"__cluster_metadata-0.*-stray/{corrupt_file}"))

    second.kill()  # the quorum now needs the vote of the recovered controller
    create(faulty, "after")
    assert wire.Client(faulty.bootstrap).partitions("orders")
