#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What went wrong with transactions in other brokers and in clients, asked of real nodes by raw requests. The numbers in
the names are those of tests/known_bugs/transactions.txt."""
import contextlib
import json
import pathlib
import struct
import subprocess
import sys
import time

from cairn_process import CAIRN, run
from clusters import temporary_node, temporary_cluster
from needs import go_without
from waiting import wait_until
from checks import run_checks
from left_open import repeat
from transaction_wire import (READ_COMMITTED, READ_UNCOMMITTED, Fetched, Owner, ask_fetch, coordinator_of, fetch,
                              offset_at, stable_offset, write_markers)
from wire import (INIT_PRODUCER_ID, LIST_TRANSACTIONS, PRODUCE, TXN_OFFSET_COMMIT, Client, array, batches,
                  compact_array, record_batch, string)

LOADING, NOT_COORDINATOR, OLD_EPOCH, UNSTABLE = 14, 16, 47, 88
COMMIT, ABORT = True, False


@contextlib.contextmanager
def node_with_topic(partitions=1, topic_configs=None, **overrides):
    with temporary_node(**overrides) as node:
        client = Client(node.bootstrap)
        assert client.create_topic("t", partitions, **topic_configs or {}) == 0
        wait_until(lambda: client.latest_offset("t", partitions - 1) is not None, 10, "the leaders")
        yield node, client


def await_stable(client, end, topic="t"):
    wait_until(lambda: fetch(client, topic, 0).last_stable == end, 15, f"the last stable offset {end}")


def committed_values(node):
    return run(CAIRN, "-b", node.bootstrap, "consume", "t", "--from-beginning", "--exit", "--isolation", "committed").split()


def one_transaction_follows_another_without_a_refusal_V4_C40_R11(_):
    with node_with_topic() as (node, client):
        owner = Owner(node.bootstrap, "a")
        for number in range(200):
            assert owner.write("t", b"%d" % number)[0] == 0, number
            assert owner.end(number % 2 == 0) == 0, number
        assert owner.end(ABORT) == 0, "of a transaction that the coordinator has not heard of"
        await_stable(client, 400)
        assert committed_values(node) == [str(number) for number in range(0, 200, 2)]


def batches_that_wait_for_the_coordinator_together_arrive_whole_V9_V13(_):
    with node_with_topic(partitions=8) as (node, client):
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


def a_plain_batch_in_a_request_with_an_id_opens_nothing_V10(_):
    with node_with_topic() as (node, client):
        assert Owner(node.bootstrap, "a").write("t", b"plain", attributes=0) == (0, 0)
        assert fetch(client, "t", 0).last_stable == 1


def partitions_are_added_though_nothing_is_verified_V16(_):
    with node_with_topic(transaction_partition_verification_enable="false") as (node, client):
        owner = Owner(node.bootstrap, "a")
        assert owner.write("t", b"x") == (0, 0) and owner.end(COMMIT) == 0
        await_stable(client, 2)


def a_deleted_topic_holds_up_no_transaction_M3(_):
    with node_with_topic() as (node, client):
        run(CAIRN, "-b", node.bootstrap, "topic", "create", "gone")
        owner = Owner(node.bootstrap, "a")
        assert owner.write("gone", b"x")[0] == 0 and owner.write("t", b"x")[0] == 0
        run(CAIRN, "-b", node.bootstrap, "topic", "delete", "gone")
        assert owner.end(COMMIT) == 0
        assert owner.write("t", b"next") == (0, 2)


def markers_of_one_producer_are_answered_each_for_itself_M6(_):
    with node_with_topic() as (_, client):
        assert write_markers(client, [(7, 5, "t")]) == [0]
        assert write_markers(client, [(7, 4, "t"), (7, 5, "t"), (7, 5, "missing")]) == [OLD_EPOCH, 0, 3]


def offsets_and_records_are_settled_before_the_next_transaction_M5_O1(_):
    with node_with_topic() as (node, client):
        owner = Owner(node.bootstrap, "a")
        assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0
        for number in range(30):
            code, offset = owner.write("t", b"x")
            assert code == 0 and fetch(client, "t", 0).last_stable == offset
            assert stable_offset(client, "g", "t") == (0, number - 1)
            assert owner.commit_offset("g", "t", number) == 0
            assert stable_offset(client, "g", "t")[0] == UNSTABLE
            assert owner.end(COMMIT) == 0


def a_transaction_outlives_its_node_at_every_step_C32_C38_O9(_):
    with node_with_topic() as (node, client):
        owner = Owner(node.bootstrap, "a")
        assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0
        steps = (lambda: owner.write("t", b"x")[0], lambda: owner.commit_offset("g", "t", 7), lambda: owner.end(COMMIT),
                 lambda: stable_offset(owner.client, "g", "t")[0])
        for step in steps:
            node.kill()
            node.start()
            owner.client = Client(node.bootstrap)
            assert coordinator_of(owner.client, "a", 1)[0] == 0 and coordinator_of(owner.client, "g", 0)[0] == 0
            wait_until(lambda: owner.client.latest_offset("t") is not None, 10, "the leader")
            assert (code := step()) in (0, UNSTABLE), code
        wait_until(lambda: stable_offset(owner.client, "g", "t") == (0, 7), 10, "the committed offset")
        # The end of the log is not known: a restart may bring the marker a second time.
        wait_until(lambda: committed_values(node) == ["x"], 15, "the committed record")


def readers_see_what_is_decided_and_no_more_S1_S9_S10_S20_S24_R16(_):
    with node_with_topic() as (node, client):
        now = int(time.time() * 1000)
        assert client.produce("t", 0, record_batch([b"plain"], now - 1000)) == (0, 0)
        owner = Owner(node.bootstrap, "a")
        assert owner.write("t", b"open", timestamp=now) == (0, 1)
        seen = fetch(client, "t", 0)
        assert (seen.last_stable, seen.high_watermark, list(batches(seen.data))) == (1, 2, [(0, [b"plain"])])
        assert [offset_at(client, "t", now, level) for level in (READ_COMMITTED, READ_UNCOMMITTED)] == [-1, 1]
        ask_fetch(client, "t", 1, wait_ms=8000)
        Owner(node.bootstrap, "a")  # the new owner waits for the end of its predecessor's transaction, and no longer
        woken = Fetched(client)
        assert (woken.last_stable, woken.aborted) == (3, [(owner.producer, 1)]), vars(woken)
        everything = fetch(client, "t", 1, READ_UNCOMMITTED)
        assert not everything.aborted and next(batches(everything.data)) == (1, [b"open"]), vars(everything)


def aborted_transactions_are_listed_exactly_over_segments_S11_R3_R6_R13_R14(_):
    """Each batch has a segment of its own, markers too."""
    with node_with_topic(topic_configs={"internal_segment_bytes": 100}) as (node, client):
        owner = Owner(node.bootstrap, "a")
        assert write_markers(client, [(owner.producer, owner.epoch, "t")]) == [0]  # the log begins with an abort of nothing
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
        try:
            assert run("kcat", "-b", node.bootstrap, "-C", "-t", "t", "-e", "-q").split() == wanted
        except FileNotFoundError:
            go_without("kcat as a reader", "scripts/test --with-clients installs it")


def new_producer_id(client):
    answer = client.call(INIT_PRODUCER_ID, 1, string(None) + struct.pack(">i", 0))
    answer.take(4)
    return answer.number("h"), answer.number("q")


def no_producer_id_is_given_twice_P2_P3(_):
    with temporary_node(metadata_log_max_record_bytes_between_snapshots=1) as node:
        given = []
        for _ in range(3):
            clients = [Client(node.bootstrap) for _ in range(4)]
            for client in clients:
                for _ in range(300):  # more than a block in all
                    client.send(INIT_PRODUCER_ID, 1, string(None) + struct.pack(">i", 0))
            given += [struct.unpack(">ihq", client.receive()[1].take(14))[1:] for client in clients for _ in range(300)]
            node.kill()
            node.start()
        assert {code for code, _ in given} == {0} and len(set(given)) == len(given)


def an_empty_cluster_lists_no_transactions_P7(_):
    with temporary_node() as node:
        answer = Client(node.bootstrap).call(LIST_TRANSACTIONS, 0, compact_array([]) + compact_array([]) + b"\0")
        assert answer.take(8) == bytes(6) + b"\1\1"


def commit_offset_in_version(client, version, id_, producer, epoch=0):
    one = struct.pack(">iq", 0, 5) + (struct.pack(">i", -1) if version >= 2 else b"") + string(None)
    body = string(id_) + string("g") + struct.pack(">qh", producer, epoch) + array([string("t") + array([one])])
    answer = client.call(TXN_OFFSET_COMMIT, version, body)
    answer.take(8), answer.string(), answer.take(8)
    return answer.number("h")


def offsets_that_hang_are_found_P6(_):
    with node_with_topic(transaction_partition_verification_enable="false", cairn_hanging_transactions_end="false") as (node, client):
        assert repeat(lambda: coordinator_of(client, "g", 0))[0] == 0 and repeat(lambda: coordinator_of(client, "a", 1))[0] == 0
        assert (code := commit_offset_in_version(client, 1, "forgotten", 4711)) == 0, code

        def found():
            done = subprocess.run([CAIRN, "-b", node.bootstrap, "transaction", "find-hanging", "--json"], capture_output=True)
            return [(one["topic"], one["producer_id"]) for one in json.loads(done.stdout)]
        wait_until(lambda: found() == [("__consumer_offsets", 4711)], 20, "a hanging transaction of offsets")


def nodes_that_do_not_coordinate_say_so_and_a_new_leader_knows_a_repeat_C34_V15(_):
    with temporary_cluster() as cluster:
        client = Client(cluster.nodes[0].bootstrap)
        assert client.create_topic("t", 1, 3) == 0
        _, coordinator = repeat(lambda: coordinator_of(client, "a", 1))
        owner = Owner(cluster.nodes[coordinator - 1].bootstrap, "a")
        at_coordinator, owner.client = owner.client, Client(cluster.nodes[coordinator % 3].bootstrap)
        assert owner.end(ABORT) == NOT_COORDINATOR
        body = owner.produce_body("t", [b"once"])
        leader = wait_until(lambda: at_coordinator.partitions("t")[0][0], 10, "a leader")

        def written_at(node):
            return owner.produce_answer(Client(node.bootstrap).call(PRODUCE, 12, body))
        wait_until(lambda: written_at(cluster.nodes[leader - 1]) == (0, 0), 10, "the first write")
        cluster.nodes[leader - 1].kill()
        others = [node for node in cluster.nodes if node is not cluster.nodes[leader - 1]]
        again = wait_until(lambda: [answer for answer in map(written_at, others) if answer[0] == 0], 20, "the repeat")
        assert again == [(0, 0)], again
        cluster.nodes[leader - 1].start()


def clients_are_told_to_come_back_while_no_controller_gives_ids_P1(_):
    with temporary_cluster() as cluster:
        for node in cluster.nodes[1:]:
            node.kill()
        client = Client(cluster.nodes[0].bootstrap, seconds=40)
        assert new_producer_id(client)[0] == LOADING
        cluster.nodes[1].spawn(), cluster.nodes[2].spawn()
        assert repeat(lambda: new_producer_id(client))[0] == 0


if __name__ == "__main__":
    run_checks(*[check for name, check in list(globals().items()) if name[-1].isdigit() and callable(check)])
