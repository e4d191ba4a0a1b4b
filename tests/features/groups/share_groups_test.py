# SPDX-License-Identifier: Apache-2.0
"""Share groups and streams groups on one node: the command line, start offsets, transactions, dead letters,
closed connections, quotas and ACLs."""
import json
import time

import pytest

from command_line import Cli
from node_metrics import metric
from share_streams_wire import ACCEPT, NewerGroup
from transaction_wire import Owner, coordinator_of
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import GZIP, Client, record_batch
from wrong_clocks import A_DAY, A_MONTH, start_with_clock

AN_HOUR_MS = 3_600_000
WAIT_MS = WAIT_SECONDS * 1000
# No lock expires, so only an acknowledgement or a closed connection releases a record.
pytestmark = pytest.mark.cluster(offsets_topic_num_partitions=1, share_coordinator_state_topic_num_partitions=2,
                                 group_share_record_lock_duration_ms=AN_HOUR_MS, group_share_max_record_lock_duration_ms=AN_HOUR_MS)


def create_jobs(cli, count):
    cli("topic", "create", "t", "--partitions", 1)
    cli("produce", "t", stdin="".join(f"{i}\n" for i in range(count)))


def set_group_config(node, group, **settings):
    """IncrementalAlterConfigs for the resource type of groups."""
    configs = [(key.replace("_", "."), 0, value) for key, value in settings.items()]
    request, response = ([("b", "s", [("s", "b", "s")])], "b"), ([("h", "s", "b", "s")],)
    results = NewerGroup(Client(node.bootstrap), group).call(44, 1, request, ([(32, group, configs)], 0), response)
    assert results[0][0][0] == 0, results


def test_the_command_accepts_releases_resets_and_deletes(node, cli):
    create_jobs(cli, 6)

    def take(count, *more):
        return cli("consume", "t", "--share", "g", "--count", count, *more).split()
    assert take(2) == ["0", "1"]
    assert take(2, "--ack", "release") == ["2", "3"]
    assert take(1, "--ack", "reject") == ["2"]
    node.kill()
    node.start()
    described = cli.json("group", "describe", "g")[0]
    assert (described["type"], described["partitions"][0]["start"], described["partitions"][0]["lag"]) == ("share", 3, 3), described
    assert take(3) == ["3", "4", "5"]
    assert cli("consume", "t", "--share", "g", "--idle", 1) == ""
    cli("group", "reset", "g", "--to", "4")
    assert take(1) == ["4"]
    cli("group", "delete", "g")
    assert cli.json("group", "list") == []
    assert take(1) == ["0"]
    wrong = cli.attempt("consume", "t", "--ack", "reject")
    assert wrong.returncode == 2 and "--share" in wrong.stderr, wrong


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("clock_step", [0, A_DAY])
def test_by_duration_starts_at_the_first_recent_record(node, cli, clock_step):
    set_clock = start_with_clock(node)
    set_clock(clock_step)
    cli("topic", "create", "t", "--partitions", 1)
    for value, hours in (("old", 3), ("recent", 1), ("new", 0)):
        cli("produce", "t", "--timestamp", int((time.time() - hours * 3600) * 1000), stdin=value + "\n")
    set_group_config(node, "g", share_auto_offset_reset="by_duration:PT2H")
    group = NewerGroup(Client(node.bootstrap), "g")
    group.learn_topic_id()
    coordinator_of(group.client, "g", 0)
    wait_until(lambda: group.share_heartbeat("a", 0, ["t"])[4] not in (None, ([],)), "the assignment")
    assert group.share_fetch("a", 0, wait=WAIT_MS) == (0, [(0, 0, 0, [(1, 2, 1)])])


@pytest.mark.cluster(transaction_state_log_num_partitions=1)
def test_read_committed_skips_aborted_records_and_waits_for_an_open_transaction(node, cli):
    cli("topic", "create", "t", "--partitions", 1)
    owner = Owner(node.bootstrap, "writer", timeout_ms=900_000)
    for value, commits in ((b"first", True), (b"aborted", False), (b"second", True)):
        owner.write("t", value)
        owner.end(commits)
    owner.write("t", b"open")
    set_group_config(node, "g", share_isolation_level="read_committed")

    def take(group, *more):
        return cli("consume", "t", "--share", group, *more).split()
    assert take("all", "--count", 4) == ["first", "aborted", "second", "open"]
    cli("group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
    assert take("g", "--count", 2) == ["first", "second"]
    assert take("g", "--idle", 1) == []
    owner.end(True)
    assert take("g", "--count", 1) == ["open"]


@pytest.mark.cluster(start=False)
def test_the_only_worker_gets_last_deliveries_one_at_a_time_after_its_crashes(cluster, node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    cli = Cli(cluster.start().bootstrap)
    create_jobs(cli, 2)
    cli("group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
    set_group_config(node, "g", share_delivery_count_limit="3")

    def start_worker(name, expected):
        wait_until(lambda: metric(node, "kafka_server_sharesessioncache_sharepartitionscount") == 0, "the unloading of the partition")
        worker = NewerGroup(Client(node.bootstrap), "g")
        worker.learn_topic_id()
        assert worker.share_fetch(name, 0, wait=WAIT_MS) == (0, [(0, 0, 0, [expected])])
        return worker
    start_worker("a", (0, 1, 1)).client.close()
    start_worker("b", (0, 1, 2)).client.close()
    last = start_worker("c", (0, 0, 3))
    assert last.share_fetch("c", 1) == (0, []), "a crash on the first record would archive the second"
    last.client.close()
    start_worker("d", (1, 1, 3)).client.close()


def test_a_member_over_its_quota_acquires_nothing(node, cli):
    cli("topic", "create", "t", "--partitions", 1)
    for _ in range(3):
        assert Client(node.bootstrap).produce("t", 0, record_batch([bytes(100_000)]))[0] == 0
    cli("group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
    cli("quota", "set", "--client-id", "wire", "consumer_byte_rate=100")
    first, second = (NewerGroup(Client(node.bootstrap), "g") for _ in range(2))
    for member in (first, second):
        member.learn_topic_id()
    assert first.share_fetch("a", 0, wait=WAIT_MS) == (0, [(0, 0, 0, [(0, 0, 1)])]), "a fetch returns at least one batch"
    assert second.share_fetch("b", 0) == (0, [])
    assert len(cli("consume", "t", "--share", "g", "--count", 2).splitlines()) == 2, "other clients get the rest"


@pytest.mark.cluster(errors_deadletterqueue_auto_create_topics_enable="true")
def test_rejected_and_exhausted_records_go_to_the_dead_letter_topic(node, cli):
    create_jobs(cli, 2)
    set_group_config(node, "g", errors_deadletterqueue_topic_name="dlq.g", errors_deadletterqueue_copy_record_enable="true",
                     share_delivery_count_limit="2")
    for action in ("reject", "release", "release"):
        cli("consume", "t", "--share", "g", "--count", 1, "--ack", action)
    letters = cli("consume", "dlq.g", "--count", 2, "-f", "%s %h\\n").splitlines()
    assert letters[0].startswith("0 ") and "Offset rejected by client." in letters[0], letters
    assert letters[1].startswith("1 ") and "delivery.count=2" in letters[1] and "exceeded" in letters[1], letters


@pytest.mark.cluster(start=False, errors_deadletterqueue_auto_create_topics_enable="true")
def test_a_backward_step_of_the_clock_does_not_age_dead_letters(node, cli):
    set_clock, began = start_with_clock(node), time.time()
    create_jobs(cli, 1)
    set_group_config(node, "g", errors_deadletterqueue_topic_name="dlq.g")
    set_clock(-A_MONTH)
    cli("consume", "t", "--share", "g", "--count", 1, "--ack", "reject")
    wait_until(lambda: "dlq.g" in cli("topic", "list"), "the dead-letter topic")
    assert int(cli("consume", "dlq.g", "--count", 1, "-f", "%T")) / 1000 > began - 60


def reject_into_dead_letters(node, cli, batch, count, *topic_settings):
    """The values of the dead letters."""
    cli("topic", "create", "t", "--partitions", 1)
    cli("topic", "create", "dlq.g", "--partitions", 1)
    cli("config", "set", "topic", "dlq.g", "errors.deadletterqueue.group.enable=true", *topic_settings)
    set_group_config(node, "g", errors_deadletterqueue_topic_name="dlq.g", errors_deadletterqueue_copy_record_enable="true")
    assert Client(node.bootstrap).produce("t", 0, batch)[0] == 0
    cli("consume", "t", "--share", "g", "--count", count, "--ack", "reject")
    client = Client(node.bootstrap)
    wait_for_records(lambda: client.latest_offset("dlq.g") == count, "the dead letters")
    return cli("consume", "dlq.g", "--count", count).splitlines()


def test_dead_letters_are_batched_within_the_limit_of_their_topic(node, cli):
    values = [f"{i:01000}" for i in range(400)]
    batch = record_batch([value.encode() for value in values])
    assert reject_into_dead_letters(node, cli, batch, 400, "max.message.bytes=65536") == values


def test_a_dead_letter_that_is_too_large_has_no_value(node, cli):
    batch = record_batch([b"before", b"x" * 2_000_000, b"after"], attributes=GZIP)
    assert reject_into_dead_letters(node, cli, batch, 3) == ["before", "", "after"]


def test_a_closed_connection_releases_its_records_at_once(node, cli):
    create_jobs(cli, 5)
    cli("group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
    first, second = (NewerGroup(Client(node.bootstrap), "g") for _ in range(2))
    for member in (first, second):
        member.learn_topic_id()
    assert first.share_fetch("a", 0, wait=WAIT_MS) == (0, [(0, 0, 0, [(0, 4, 1)])])
    first.client.close()
    assert second.share_fetch("b", 0, wait=WAIT_MS)[1][0][3][0][::2] == (0, 2)


@pytest.mark.cluster(start=False, authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                     allow_everyone_if_no_acl_found="true")
def test_share_and_streams_requests_need_kafkas_permissions(node, cli, folder):
    node.settings["cairn.audit.log"] = folder / "audit.jsonl"
    node.start()
    create_jobs(cli, 5)
    cli("group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
    group, closed, streams = (NewerGroup(Client(node.bootstrap), name) for name in ("g", "closed", "s"))
    group.learn_topic_id()
    assert group.share_fetch("a", 0, wait=WAIT_MS)[1][0][3] == [(0, 4, 1)]
    anonymous = "User:ANONYMOUS"
    acls = [(3, "closed", 3, anonymous, "*", 2, 2), (2, "t", 3, anonymous, "*", 8, 3), (2, "log", 3, anonymous, "*", 8, 3),
            (4, "kafka-cluster", 3, anonymous, "*", 8, 3)]
    # CreateAcls: deny the group, and allow only DESCRIBE on the topics and on the cluster.
    body = ([("b", "s", "b", "s", "s", "b", "b")],)
    assert group.call(30, 2, body, (acls,), ([("h", "m")],)) == ([(0,)] * len(acls),)
    wait_until(lambda: closed.share_heartbeat("a", 0, ["t"])[0] == 30, "the ACLs")
    assert closed.share_fetch("a", 0)[0] == closed.share_describe()[0] == closed.alter_share_offset(0)[0] == 30
    assert closed.delete_share_offsets()[0] == closed.share_offsets()[1] == closed.streams_describe()[0] == 30
    assert group.share_fetch("a", 1, [(0, 4, [ACCEPT])]) == (0, [(0, 29, 29, [])]), "an open session does not keep the permission"
    assert group.alter_share_offset(0) == (0, [("t", [(0, 29)])])
    topology = [("0", ["t"], [], [("log", 0, 0, [])], [], [], [])]
    assert (3,) in streams.streams_heartbeat("a", 0, [], topology, process="p")[2]
    assert "log" not in cli("topic", "list").split(), "internal topics are created with the client's permissions"

    def audited():
        events = map(json.loads, (folder / "audit.jsonl").read_text().splitlines())
        return {(event["event"], event["api"]) for event in events}
    expected = {("denied", "ShareGroupHeartbeat"), ("denied", "ShareFetch"), ("administration", "AlterShareGroupOffsets")}
    wait_for_records(lambda: expected <= audited(), "the audit log")
