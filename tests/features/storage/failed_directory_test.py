# SPDX-License-Identifier: Apache-2.0
"""One of several log.dirs fails in a running process: its partitions answer KAFKA_STORAGE_ERROR, the others
and the node go on, and nothing that was acknowledged is missing once the disk is back. In a cluster the controller
hears of it, and other replicas lead those partitions."""
import contextlib
import functools

import pytest

import fault_shim
from fault_shim import SHIM, FaultyDisk, preloaded
from log_directories import directories
from log_files import check_with_kafka
from replica_placement import STABLE_LEADERS
from waiting import wait_for_records, wait_until
from wire import STORAGE_ERROR, Client, record_batch

PARTITIONS = 6

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(15)]


@pytest.fixture
def disk(cluster):
    return FaultyDisk(SHIM, cluster.directory / "failing")


def produce_to_all(client, topic, value):
    return {index: client.produce(topic, index, record_batch([value]))[0] for index in range(PARTITIONS)}


def check_failure(node, a, b, disk):
    client = Client(node.bootstrap)
    assert client.create_topic("spread", PARTITIONS) == 0
    wait_for_records(lambda: set(produce_to_all(client, "spread", b"first").values()) == {0}, "produce to all")
    held = directories(client)
    in_b = {index for topic, index in held[str(b)][1] if topic == "spread"}
    assert len(in_b) == PARTITIONS // 2, held

    disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE | fault_shim.SYNC)
    codes = produce_to_all(client, "spread", b"second")
    assert codes == {index: STORAGE_ERROR if index in in_b else 0 for index in range(PARTITIONS)}, codes
    wait_until(lambda: directories(client)[str(b)][0] == STORAGE_ERROR, "the report of the failed directory")
    assert directories(client)[str(a)][0] == 0
    # What is read from the others, and what is new, is not touched by it.
    whole = next(iter(set(range(PARTITIONS)) - in_b))
    assert [value for _, value in client.read_all("spread", whole)][-1] == b"second"
    assert client.fetch("spread", next(iter(in_b)), 0)[0] == STORAGE_ERROR
    assert client.create_topic("later", PARTITIONS) == 0
    assert set(produce_to_all(client, "later", b"new").values()) == {0}
    assert directories(client)[str(a)][1] >= {("later", index) for index in range(PARTITIONS)}
    client.close()
    node.stop()
    return in_b


def check_offline_at_start(node, b, in_b):
    """A directory that cannot even be opened: nothing of it is begun anew elsewhere."""
    aside = b.with_name("aside")
    b.rename(aside)
    b.write_text("no directory")
    node.start()
    client = Client(node.bootstrap)
    codes = produce_to_all(client, "spread", b"third")
    assert codes == {index: STORAGE_ERROR if index in in_b else 0 for index in range(PARTITIONS)}, codes
    client.close()
    node.stop()
    b.unlink()
    aside.rename(b)


def test_a_failed_directory_takes_its_partitions_offline_and_nothing_else(node, disk):
    a, b = node.directory / "a", disk.root
    node.settings |= {"log.dirs": f"{a},{b}", "metadata.log.dir": a}
    node.start(environment=preloaded(disk))
    in_b = check_failure(node, a, b, disk)
    disk.heal()
    check_offline_at_start(node, b, in_b)
    node.start()
    client = Client(node.bootstrap)
    for index in range(PARTITIONS):
        values = [value for _, value in client.read_all("spread", index)]
        # What failed may be there or not; what was acknowledged is.
        acknowledged = [b"first"] if index in in_b else [b"first", b"second", b"third"]
        assert [value for value in values if value in acknowledged][-len(acknowledged):] == acknowledged, values
    client.close()
    node.stop()
    check_with_kafka(a, b)


def test_a_node_ends_without_its_metadata_log(node, disk):
    """It would go on with the metadata of that moment."""
    node.settings["metadata.log.dir"] = disk.root
    node.start(environment=preloaded(disk))
    client = Client(node.bootstrap)
    assert client.create_topic("before") == 0
    node.process.expect_exit()
    disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE | fault_shim.SYNC)
    with contextlib.suppress(OSError):
        client.create_topic("after")
    wait_until(lambda: node.process.poll() is not None, "the end of the node")
    assert node.process.returncode == 1 and "the metadata log cannot be used" in node.log_tail(), node.log_tail()


def leaders(clients, topic, value):
    """{partition: the number of the broker that took the record with acks=all}, all of them."""
    found = {}

    def all_led():
        for index in set(range(PARTITIONS)) - found.keys():
            for number, client in enumerate(clients):
                if client.produce(topic, index, record_batch([value]))[0] == 0:
                    found[index] = number
                    break
        return len(found) == PARTITIONS
    wait_for_records(all_led, "a leader for each partition")
    return found


@pytest.mark.cluster(size=3, min_insync_replicas=1, **STABLE_LEADERS)
def test_other_replicas_lead_the_partitions_of_a_failed_directory(cluster, disk):
    nodes = cluster.nodes
    first, b = nodes[0], disk.root
    a = first.directory / "a"
    first.settings |= {"log.dirs": f"{a},{b}", "metadata.log.dir": a}
    first.start = functools.partial(first.start, environment=preloaded(disk))
    cluster.start()
    clients = [Client(node.bootstrap) for node in nodes]
    assert clients[0].create_topic("spread", PARTITIONS, replicas=3) == 0
    before = leaders(clients, "spread", b"first")
    held = wait_until(lambda: (found := directories(clients[0])) and
                      sum(topic == "spread" for _, in_it in found.values() for topic, _ in in_it) == PARTITIONS and
                      found, "all replicas of the first broker")
    in_b = {index for topic, index in held[str(b)][1] if topic == "spread"}
    stay = {index for index, number in before.items() if number == 0 and index not in in_b}
    assert in_b and any(before[index] == 0 for index in in_b) and stay, (before, in_b)

    disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE | fault_shim.SYNC)
    for index in in_b:
        clients[0].produce("spread", index, record_batch([b"lost, perhaps"]))
    after = leaders(clients, "spread", b"second")
    assert not any(after[index] == 0 for index in in_b), (in_b, after)
    assert all(after[index] == 0 for index in stay), "the broker's other leaderships are its own to keep"
    for index, number in after.items():
        values = [value for _, value in clients[number].read_all("spread", index) if value != b"lost, perhaps"]
        assert values == [b"first", b"second"], values
    assert clients[0].fetch("spread", next(iter(in_b)), 0)[0] == STORAGE_ERROR
    for node in nodes:
        node.stop()
    check_with_kafka(a, *(node.directory / "data" for node in nodes[1:]))
