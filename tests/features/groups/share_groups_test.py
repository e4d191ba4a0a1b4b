#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Share groups and streams groups on one node: the command line, start offsets, transactions, dead letters,
closed connections, quotas and ACLs."""
import json
import pathlib
import subprocess
import sys
import time

import cairn_process
from cairn_process import CAIRN, run
from waiting import wait_until
from checks import run_checks
from share_streams_wire import ACCEPT, NewerGroup
from transaction_wire import Owner, coordinator_of
from wire import Client, record_batch

SMALL = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 2}


def cairn(node, *words, stdin=None):
    return run(CAIRN, "-b", node.bootstrap, *words, stdin=stdin)


def with_jobs(node, count):
    cairn(node, "topic", "create", "t", "--partitions", 1)
    cairn(node, "produce", "t", stdin="".join(f"{i}\n" for i in range(count)))


def set_group_config(node, group, **settings):
    """IncrementalAlterConfigs for the resource type of groups."""
    configs = [(key.replace("_", "."), 0, value) for key, value in settings.items()]
    results = NewerGroup(Client(node.bootstrap), group).call(44, 1, ([("b", "s", [("s", "b", "s")])], "b"), ([(32, group, configs)], 0),
                                                             ([("h", "s", "b", "s")],))
    assert results[0][0][0] == 0, results


def the_command_accepts_releases_resets_and_deletes(folder):
    with cairn_process.cairn(**SMALL) as node:
        with_jobs(node, 6)

        def take(count, *more):
            return cairn(node, "consume", "t", "--share", "g", "--count", count, *more).split()
        assert take(2) == ["0", "1"]
        assert take(2, "--ack", "release") == ["2", "3"]
        assert take(1, "--ack", "reject") == ["2"]
        node.kill()
        node.start()
        described = json.loads(cairn(node, "group", "describe", "g", "--json"))[0]
        assert (described["type"], described["partitions"][0]["start"], described["partitions"][0]["lag"]) == ("share", 3, 3), described
        assert cairn(node, "consume", "t", "--share", "g", "--idle", 1).split() == ["3", "4", "5"]
        cairn(node, "group", "reset", "g", "--to", "4")
        assert take(1) == ["4"]
        cairn(node, "group", "delete", "g")
        assert json.loads(cairn(node, "group", "list", "--json")) == []
        assert take(1) == ["0"]
        wrong = subprocess.run([CAIRN, "consume", "t", "--ack", "reject"], capture_output=True, text=True, check=False)
        assert wrong.returncode == 2 and "--share" in wrong.stderr, wrong


def by_duration_starts_at_the_first_recent_record(folder):
    with cairn_process.cairn(**SMALL) as node:
        cairn(node, "topic", "create", "t", "--partitions", 1)
        for value, hours in (("old", 3), ("recent", 1), ("new", 0)):
            cairn(node, "produce", "t", "--timestamp", int((time.time() - hours * 3600) * 1000), stdin=value + "\n")
        set_group_config(node, "g", share_auto_offset_reset="by_duration:PT2H")
        group = NewerGroup(Client(node.bootstrap), "g")
        group.learn_topic_id()
        coordinator_of(group.client, "g", 0)
        wait_until(lambda: group.share_heartbeat("a", 0, ["t"])[4] not in (None, ([],)), 20, "the assignment")
        assert group.share_fetch("a", 0, wait=5000) == (0, [(0, 0, 0, [(1, 2, 1)])])


def read_committed_skips_aborted_records_and_waits_for_an_open_transaction(folder):
    with cairn_process.cairn(**SMALL, **{"transaction.state.log.num.partitions": 1}) as node:
        cairn(node, "topic", "create", "t", "--partitions", 1)
        owner = Owner(node.bootstrap, "writer")
        for value, commits in ((b"first", True), (b"aborted", False), (b"second", True)):
            owner.write("t", value)
            owner.end(commits)
        owner.write("t", b"open")
        set_group_config(node, "g", share_isolation_level="read_committed")

        def take(group, *more):
            return cairn(node, "consume", "t", "--share", group, *more).split()
        assert take("all", "--count", 4) == ["first", "aborted", "second", "open"]
        cairn(node, "group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
        assert take("g", "--count", 2) == ["first", "second"]
        assert take("g", "--idle", 1) == []
        owner.end(True)
        assert take("g", "--count", 1) == ["open"]


def a_member_over_its_quota_acquires_nothing(folder):
    with cairn_process.cairn(**SMALL) as node:
        cairn(node, "topic", "create", "t", "--partitions", 1)
        for _ in range(3):
            assert Client(node.bootstrap).produce("t", 0, record_batch([bytes(100_000)]))[0] == 0
        cairn(node, "group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
        cairn(node, "quota", "set", "--client-id", "wire", "consumer_byte_rate=1000")
        first, second = (NewerGroup(Client(node.bootstrap), "g") for _ in range(2))
        for member in (first, second):
            member.learn_topic_id()
        assert first.share_fetch("a", 0, wait=5000) == (0, [(0, 0, 0, [(0, 0, 1)])]), "one batch is the least that a fetch returns"
        assert second.share_fetch("b", 0) == (0, [])
        assert len(cairn(node, "consume", "t", "--share", "g", "--count", 2).splitlines()) == 2, "other clients get the rest"


def rejected_and_exhausted_records_go_to_the_dead_letter_topic(folder):
    with cairn_process.cairn(**SMALL, **{"errors.deadletterqueue.auto.create.topics.enable": "true"}) as node:
        with_jobs(node, 2)
        set_group_config(node, "g", errors_deadletterqueue_topic_name="dlq.g", errors_deadletterqueue_copy_record_enable="true",
                         share_delivery_count_limit="2")
        for action in ("reject", "release", "release"):
            cairn(node, "consume", "t", "--share", "g", "--count", 1, "--ack", action)
        letters = cairn(node, "consume", "dlq.g", "--count", 2, "-f", "%s %h\\n").splitlines()
        assert letters[0].startswith("0 ") and "Offset rejected by client." in letters[0], letters
        assert letters[1].startswith("1 ") and "delivery.count=2" in letters[1] and "exceeded" in letters[1], letters


def a_closed_connection_releases_its_records_at_once(folder):
    with cairn_process.cairn(**SMALL) as node:
        with_jobs(node, 5)
        cairn(node, "group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
        first, second = (NewerGroup(Client(node.bootstrap), "g") for _ in range(2))
        for member in (first, second):
            member.learn_topic_id()
        assert first.share_fetch("a", 0, wait=5000) == (0, [(0, 0, 0, [(0, 4, 1)])])
        first.client.close()
        assert second.share_fetch("b", 0, wait=5000)[1][0][3][0][::2] == (0, 2)


def share_and_streams_requests_need_kafkas_permissions(folder):
    settings = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found": "true", "cairn.audit.log": folder / "audit.jsonl"}
    with cairn_process.cairn(**SMALL, **settings) as node:
        with_jobs(node, 5)
        cairn(node, "group", "reset", "g", "--share", "--topic", "t", "--to", "beginning")
        group, closed, streams = (NewerGroup(Client(node.bootstrap), name) for name in ("g", "closed", "s"))
        group.learn_topic_id()
        assert group.share_fetch("a", 0, wait=5000)[1][0][3] == [(0, 4, 1)]
        anonymous = "User:ANONYMOUS"
        acls = [(3, "closed", 3, anonymous, "*", 2, 2), (2, "t", 3, anonymous, "*", 8, 3), (2, "log", 3, anonymous, "*", 8, 3),
                (4, "kafka-cluster", 3, anonymous, "*", 8, 3)]
        # CreateAcls: deny the group, and allow only DESCRIBE on the topics and on the cluster.
        body = ([("b", "s", "b", "s", "s", "b", "b")],)
        assert group.call(30, 2, body, (acls,), ([("h", "m")],)) == ([(0,)] * len(acls),)
        wait_until(lambda: closed.share_heartbeat("a", 0, ["t"])[0] == 30, 10, "the ACLs")
        assert closed.share_fetch("a", 0)[0] == closed.share_describe()[0] == closed.alter_share_offset(0)[0] == 30
        assert closed.delete_share_offsets()[0] == closed.share_offsets()[1] == closed.streams_describe()[0] == 30
        assert group.share_fetch("a", 1, [(0, 4, [ACCEPT])]) == (0, [(0, 29, 29, [])]), "an open session does not keep the permission"
        assert group.alter_share_offset(0) == (0, [("t", [(0, 29)])])
        topology = [("0", ["t"], [], [("log", 0, 0, [])], [], [], [])]
        assert (3,) in streams.streams_heartbeat("a", 0, [], topology, process="p")[2]
        assert "log" not in cairn(node, "topic", "list").split(), "internal topics are created with the client's permissions"

        def audited():
            events = map(json.loads, (folder / "audit.jsonl").read_text().splitlines())
            return {(event["event"], event["api"]) for event in events}
        expected = {("denied", "ShareGroupHeartbeat"), ("denied", "ShareFetch"), ("administration", "AlterShareGroupOffsets")}
        wait_until(lambda: expected <= audited(), 20, "the audit log")


if __name__ == "__main__":
    run_checks(the_command_accepts_releases_resets_and_deletes, rejected_and_exhausted_records_go_to_the_dead_letter_topic,
               by_duration_starts_at_the_first_recent_record, read_committed_skips_aborted_records_and_waits_for_an_open_transaction,
               a_member_over_its_quota_acquires_nothing,
               a_closed_connection_releases_its_records_at_once, share_and_streams_requests_need_kafkas_permissions)
