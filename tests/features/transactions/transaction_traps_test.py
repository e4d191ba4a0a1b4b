# SPDX-License-Identifier: Apache-2.0
"""Transaction bugs of other brokers and of clients, tried on real nodes with raw requests. The suffixes of the names are the
entries of tests/known_bugs/transactions.txt."""
import json
import shutil
import struct
import subprocess
import time

import pytest

from cairn_process import CAIRN, run
from left_open import repeat
from needs import go_without, lacks_client
from replica_placement import STABLE_LEADERS, partitions
from transaction_wire import (
    READ_COMMITTED,
    READ_UNCOMMITTED,
    Fetched,
    Owner,
    coordinator_of,
    fetch,
    offset_at,
    send_fetch,
    stable_offset,
    write_markers,
)
from waiting import wait_for_records, wait_until
from wire import (
    INIT_PRODUCER_ID,
    LIST_TRANSACTIONS,
    PRODUCE,
    TXN_OFFSET_COMMIT,
    Client,
    array,
    batches,
    compact_array,
    record_batch,
    string,
)

pytestmark = pytest.mark.seconds(20)
LOADING, NOT_COORDINATOR, OLD_EPOCH, UNSTABLE = 14, 16, 47, 88
COMMIT, ABORT = True, False


def create_topic(node, count=1, **configs):
    client = Client(node.bootstrap)
    assert client.create_topic("t", count, **configs) == 0
    wait_until(lambda: client.latest_offset("t", count - 1) is not None, "the leaders")
    return client


@pytest.fixture
def client(node):
    """A connection to a node that has the topic t."""
    return create_topic(node)


def await_stable(client, end, topic="t"):
    wait_for_records(lambda: fetch(client, topic, 0).last_stable == end, f"the last stable offset {end}")


def committed_values(node):
    return run(CAIRN, "-b", node.bootstrap, "consume", "t", "--from-beginning", "--exit", "--isolation", "committed").split()


def test_consecutive_transactions_get_no_error_V4_C40_R11(node, client):
    owner = Owner(node.bootstrap, "a")
    for number in range(200):
        assert owner.write("t", b"%d" % number)[0] == 0, number
        assert owner.end(number % 2 == 0) == 0, number
    assert owner.end(ABORT) == 0, "the abort of an empty transaction"
    await_stable(client, 400)
    assert committed_values(node) == [str(number) for number in range(0, 200, 2)]


def test_batches_that_wait_for_the_coordinator_together_arrive_whole_V9_V13(node):
    client = create_topic(node, count=8)
    owner = Owner(node.bootstrap, "a")
    others = [Client(node.bootstrap) for _ in range(8)]
    for partition, other in enumerate(others):
        for part in range(3):
            other.send(PRODUCE, 12, owner.produce_body("t", [bytes([partition, part]) * 2000], partition))
    for other in others:
        assert [owner.produce_answer(other.receive(PRODUCE, 12)[1]) for _ in range(3)] == [(0, 0), (0, 1), (0, 2)]
    assert owner.end(COMMIT) == 0
    for partition in range(8):
        assert [value for _, value in client.read_all("t", partition)][:3] == [bytes([partition, part]) * 2000 for part in range(3)]


def test_a_plain_batch_in_a_request_with_an_id_opens_nothing_V10(node, client):
    assert Owner(node.bootstrap, "a").write("t", b"plain", attributes=0) == (0, 0)
    assert fetch(client, "t", 0).last_stable == 1


@pytest.mark.cluster(transaction_partition_verification_enable="false")
def test_partitions_are_added_without_verification_V16(node, client):
    owner = Owner(node.bootstrap, "a")
    assert owner.write("t", b"x") == (0, 0) and owner.end(COMMIT) == 0
    await_stable(client, 2)


def test_a_deleted_topic_blocks_no_transaction_M3(node, client):
    run(CAIRN, "-b", node.bootstrap, "topic", "create", "gone")
    owner = Owner(node.bootstrap, "a")
    assert owner.write("gone", b"x")[0] == 0 and owner.write("t", b"x")[0] == 0
    run(CAIRN, "-b", node.bootstrap, "topic", "delete", "gone")
    assert owner.end(COMMIT) == 0
    assert owner.write("t", b"next") == (0, 2)


def test_each_marker_of_one_producer_gets_its_own_result_M6(client):
    assert write_markers(client, [(7, 5, "t")]) == [0]
    assert write_markers(client, [(7, 4, "t"), (7, 5, "t"), (7, 5, "missing")]) == [OLD_EPOCH, 0, 3]


def test_offsets_and_records_are_settled_before_the_next_transaction_M5_O1(node, client):
    owner = Owner(node.bootstrap, "a")
    assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0
    for number in range(30):
        code, offset = owner.write("t", b"x")
        assert code == 0 and fetch(client, "t", 0).last_stable == offset
        assert stable_offset(client, "g", "t") == (0, number - 1)
        assert owner.commit_offset("g", "t", number) == 0
        assert stable_offset(client, "g", "t")[0] == UNSTABLE
        assert owner.end(COMMIT) == 0


def test_a_transaction_survives_a_kill_at_every_step_C32_C38_O9(node, client):
    owner = Owner(node.bootstrap, "a")
    assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0
    steps = (lambda: owner.write("t", b"x")[0], lambda: owner.commit_offset("g", "t", 7), lambda: owner.end(COMMIT),
             lambda: stable_offset(owner.client, "g", "t")[0])
    for step in steps:
        node.kill()
        node.start()
        owner.client = Client(node.bootstrap)
        assert repeat(lambda: coordinator_of(owner.client, "a", 1))[0] == 0
        assert repeat(lambda: coordinator_of(owner.client, "g", 0))[0] == 0
        wait_until(lambda: owner.client.latest_offset("t") is not None, "the leader")
        assert (code := step()) in (0, UNSTABLE), code
    wait_for_records(lambda: stable_offset(owner.client, "g", "t") == (0, 7), "the committed offset")
    # The end of the log is not known: a restart may write the marker again.
    wait_for_records(lambda: committed_values(node) == ["x"], "the committed record")


def test_read_committed_stops_at_the_last_stable_offset_S1_S9_S10_S20_S24_R16(node, client):
    now = int(time.time() * 1000)
    assert client.produce("t", 0, record_batch([b"plain"], now - 1000)) == (0, 0)
    owner = Owner(node.bootstrap, "a")
    assert owner.write("t", b"open", timestamp=now) == (0, 1)
    seen = fetch(client, "t", 0)
    assert (seen.last_stable, seen.high_watermark, list(batches(seen.data))) == (1, 2, [(0, [b"plain"])])
    assert [offset_at(client, "t", now, level) for level in (READ_COMMITTED, READ_UNCOMMITTED)] == [-1, 1]
    send_fetch(client, "t", 1, wait_ms=600_000)  # longer than the client's timeout
    Owner(node.bootstrap, "a")  # aborts the transaction, which must complete the fetch
    woken = Fetched(client)
    assert (woken.last_stable, woken.aborted) == (3, [(owner.producer, 1)]), vars(woken)
    everything = fetch(client, "t", 1, READ_UNCOMMITTED)
    assert not everything.aborted and next(batches(everything.data)) == (1, [b"open"]), vars(everything)


def test_aborted_transactions_are_listed_exactly_over_segments_S11_R3_R6_R13_R14(node):
    """Each batch and each marker has its own segment."""
    client = create_topic(node, internal_segment_bytes=100)
    owner = Owner(node.bootstrap, "a")
    assert write_markers(client, [(owner.producer, owner.epoch, "t")]) == [0]  # the first marker aborts no records
    for value, commits in ((b"first", COMMIT), (b"aborted", ABORT), (b"third", COMMIT)):
        assert owner.write("t", value)[0] == 0 and owner.write("t", value)[0] == 0 and owner.end(commits) == 0
    await_stable(client, 10)
    assert len(list((node.directory / "data/t-0").glob("*.log"))) == 10
    for offset in range(10):
        found = fetch(client, "t", offset)
        assert next(batches(found.data))[0] == offset, offset
        covered = {base for base, _ in batches(found.data)}
        assert found.aborted in ([], [(owner.producer, 4)]) and (found.aborted or not covered & {4, 5}), (offset, vars(found))
    wanted = ["first", "first", "third", "third"]
    assert committed_values(node) == wanted
    if shutil.which("kcat"):
        assert run("kcat", "-b", node.bootstrap, "-C", "-t", "t", "-e", "-q").split() == wanted
    else:
        go_without("kcat as a consumer", lacks_client("kcat"))


def new_producer_id(client):
    response = client.call(INIT_PRODUCER_ID, 1, string(None) + struct.pack(">i", 0))
    response.take(4)
    return response.number("h"), response.number("q")


@pytest.mark.cluster(metadata_log_max_record_bytes_between_snapshots=1)
def test_no_producer_id_is_issued_twice_P2_P3(node):
    given = []
    for _ in range(3):
        clients = [Client(node.bootstrap) for _ in range(4)]
        for client in clients:
            for _ in range(300):  # together more than one block of IDs
                client.send(INIT_PRODUCER_ID, 1, string(None) + struct.pack(">i", 0))
        given += [struct.unpack(">ihq", client.receive()[1].take(14))[1:] for client in clients for _ in range(300)]
        node.kill()
        node.start()
    assert {code for code, _ in given} == {0} and len(set(given)) == len(given)


def test_an_empty_cluster_lists_no_transactions_P7(node):
    response = Client(node.bootstrap).call(LIST_TRANSACTIONS, 0, compact_array([]) + compact_array([]) + b"\0")
    assert response.take(8) == bytes(6) + b"\1\1"


def commit_offset_in_version(client, version, id_, producer, epoch=0):
    one = struct.pack(">iq", 0, 5) + (struct.pack(">i", -1) if version >= 2 else b"") + string(None)
    body = string(id_) + string("g") + struct.pack(">qh", producer, epoch) + array([string("t") + array([one])])
    response = client.call(TXN_OFFSET_COMMIT, version, body)
    response.take(8), response.string(), response.take(8)
    return response.number("h")


@pytest.mark.cluster(transaction_partition_verification_enable="false", cairn_hanging_transactions_end="false")
def test_hanging_offset_commits_are_found_P6(node, client):
    assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0 and repeat(lambda: coordinator_of(client, "a", 1))[0] == 0
    assert (code := commit_offset_in_version(client, 1, "forgotten", 4711)) == 0, code

    def found():
        done = subprocess.run([CAIRN, "-b", node.bootstrap, "transaction", "find-hanging", "--json"], capture_output=True)
        return [(one["topic"], one["producer_id"]) for one in json.loads(done.stdout)]
    wait_for_records(lambda: found() == [("__consumer_offsets", 4711)], "a hanging transaction of offsets")


@pytest.mark.cluster(size=3, **STABLE_LEADERS)
def test_other_nodes_return_not_coordinator_and_a_new_leader_detects_a_retry_C34_V15(cluster):
    client = Client(cluster.nodes[0].bootstrap)
    assert client.create_topic("t", 1, 3) == 0
    _, coordinator = repeat(lambda: coordinator_of(client, "a", 1))
    owner = Owner(cluster.nodes[coordinator - 1].bootstrap, "a")
    owner.client = Client(cluster.nodes[coordinator % 3].bootstrap)
    assert owner.end(ABORT) == NOT_COORDINATOR
    body = owner.produce_body("t", [b"once"])
    leader = wait_until(lambda: partitions(cluster, "t"), "the topic on all nodes")[0].leader

    def written_at(node):
        return owner.produce_answer(Client(node.bootstrap).call(PRODUCE, 12, body))
    wait_for_records(lambda: written_at(cluster.nodes[leader - 1]) == (0, 0), "the first write")
    cluster.nodes[leader - 1].kill()
    others = [node for node in cluster.nodes if node is not cluster.nodes[leader - 1]]
    again = wait_for_records(lambda: [response for response in map(written_at, others) if response[0] == 0], "the retry")
    assert again == [(0, 0)], again
    cluster.nodes[leader - 1].start()


@pytest.mark.cluster(size=3)
def test_init_producer_id_is_retriable_without_a_controller_P1(cluster):
    for node in cluster.nodes[1:]:
        node.kill()
    client = Client(cluster.nodes[0].bootstrap)
    assert new_producer_id(client)[0] == LOADING
    for node in cluster.nodes[1:]:
        node.spawn()
    assert repeat(lambda: new_producer_id(client))[0] == 0


@pytest.mark.staged
@pytest.mark.cluster(transaction_state_log_num_partitions=1)
def test_a_loaded_coordinator_writes_the_format_of_a_changed_transaction_version(node, cli):
    def next_record_version():
        Owner(node.bootstrap, "a")
        return int.from_bytes(Client(node.bootstrap).read_all("__transaction_state")[-1][1][:2])
    assert next_record_version() == 1
    cli("feature", "downgrade", "transaction.version=0")
    wait_until(lambda: next_record_version() == 0, "a record of version 0")
    cli("feature", "upgrade", "transaction.version=2")
    wait_until(lambda: next_record_version() == 1, "a record of version 1")
