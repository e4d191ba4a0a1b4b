# SPDX-License-Identifier: Apache-2.0
"""Injects the problems of groups and transactions into a real node, and expects each cause as the first finding of `cairn why`.
The files beside this one have the causes in clients, in a cluster, and those that need time or a faulty disk."""
import struct

import pytest

import wire
from findings import ALONE, AN_HOUR_MS, LONG_TIMEOUT, SOON, Member, Operator, now_ms, repeating
from left_open import Producer
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import array, string

pytestmark = [pytest.mark.seconds(30),
              pytest.mark.cluster(shared=True, **ALONE, group_min_session_timeout_ms=100, quota_window_num=2,
                                  transaction_partition_verification_enable="false",
                                  group_consumer_session_timeout_ms=AN_HOUR_MS, group_consumer_max_session_timeout_ms=AN_HOUR_MS)]


@pytest.fixture
def operator(cluster):
    return Operator(cluster.bootstrap, *LONG_TIMEOUT)


def member_of(operator, name, role="worker"):
    """A member of the group `name`, which reads the topic `name`."""
    return Member(operator.bootstrap, f"{name}-{role}", name, name)


# ---- lag ----

def test_a_group_has_no_members(operator):
    operator.fill("abandoned")
    member_of(operator, "abandoned").enter().commit_at(3).exit()
    finding = operator.expect("group abandoned", "group_without_members", "no members", options=SOON)
    assert "7 records" in finding["summary"] and finding["since"], finding
    operator.expect("topic abandoned", "group_without_members", options=SOON)
    operator.expect("partition abandoned-0", "group_without_members", options=SOON)


def test_a_partition_is_unassigned(operator):
    operator.fill("partial", 2)
    member_of(operator, "partial").enter([0]).commit_at(10).commit_at(1, partition=1)
    operator.expect("group partial", "partition_unassigned", "partial-1", options=SOON)


def test_an_owner_does_not_fetch(operator):
    operator.fill("stuck")
    member = member_of(operator, "stuck").enter().commit_at(2)
    operator.expect("group stuck", "owner_not_fetching", "stuck-worker (127.0.0.1)", "stuck-0", options=SOON)
    assert member.client.fetch("stuck", 0, 2)[0] == 0
    operator.expect("client stuck-worker", "owner_not_fetching", "has not fetched since", options=SOON)


def test_an_owner_stops_before_its_first_commit(operator):
    operator.fill("poisoned")
    member = member_of(operator, "poisoned").enter()
    assert member.client.fetch("poisoned", 0, 4)[0] == 0
    assert "no committed offset" in operator.expect("group poisoned", "commit_pending", "poisoned-worker", options=SOON)["summary"]
    member.client.fetch("poisoned", 0, 10)
    assert operator.expect("group poisoned", "no_commits", options=("--stalled-after", 0))["severity"] == "info"
    member.commit_at(10)
    operator.expect_cleared("group poisoned", ("--stalled-after", 0))


def test_an_owner_does_not_commit(operator):
    operator.fill("uncommitted")
    member = member_of(operator, "uncommitted").enter().commit_at(2)
    with repeating(lambda: member.client.fetch("uncommitted", 0, 10)):
        operator.expect("group uncommitted", "owner_not_committing", "uncommitted-worker", "offset 10", options=SOON)
    member.commit_at(10)
    operator.expect_cleared("group uncommitted", SOON)


def test_a_fetch_quota_causes_lag(operator):
    operator.fill("limited")
    operator("quota", "set", "--client-id", "limited-worker", "consumer_byte_rate=1000")
    member = member_of(operator, "limited").enter().commit_at(2)
    member.client.write("limited", values=[bytes(5000)])
    with repeating(lambda: member.client.fetch("limited", 0, 10)):
        operator.expect("group limited", "lag_fetch_quota", "limited-worker", "consumer_byte_rate", options=SOON)


# ---- transactions ----

def test_an_open_transaction_blocks_readers(operator):
    operator.fill("blocked")
    member_of(operator, "blocked").enter().commit_at(10)
    Producer(operator.bootstrap).leave_open("slow-writer", "blocked", timeout_ms=900_000)
    for subject in ("group blocked", "partition blocked-0"):
        finding = operator.expect(subject, "transaction_blocks_readers", "slow-writer", options=SOON)
        assert "offset 10" in finding["summary"] and finding["since"], finding


def test_a_transaction_hangs(operator):
    operator.fill("hanging")
    Producer(operator.bootstrap).leave_hanging(4711, "hanging")
    operator.expect("topic hanging", "transaction_hanging", "4711")


def test_a_lag_of_markers_is_none(operator):
    operator("topic", "create", "markers")
    operator("produce", "markers", "--transactional-id", "markers", "--timestamp", now_ms() - AN_HOUR_MS, stdin="a\nb\n")
    member = member_of(operator, "markers").enter().commit_at(2)
    wait_for_records(lambda: member.client.latest_offset("markers") == 3, "the commit marker")
    member.exit()
    assert operator.diagnose("group markers", "--stalled-after", 0)["findings"] == []


# ---- rebalances ----

def repeat_until(operator, action, name, code, cause):
    with repeating(action, 0.3):
        finding = operator.expect(f"group {name}", code, f"{name}-worker", cause, options=SOON, after=["rebalance_waits_for_sync"])
    assert finding["since"] and finding["evidence"], finding


def test_sessions_expire(operator):
    member = member_of(operator, "crashing")

    def crash():
        member.id = ""
        member.send_join(session_ms=200)
        assert member.receive_join() == 0
    repeat_until(operator, crash, "crashing", "rebalances_session_expired", "heartbeats")


def test_the_poll_interval_is_exceeded(operator):
    member = member_of(operator, "sluggish")
    repeat_until(operator, lambda: member.enter().exit("consumer poll timeout has expired."), "sluggish", "rebalances_poll_interval",
                 "max.poll.interval.ms")


def test_a_subscription_keeps_changing(operator):
    member = member_of(operator, "changing")
    repeat_until(operator, lambda: member.enter(topics=["changing", f"other-{member.generation}"]), "changing", "rebalances_subscription",
                 "subscription")


def test_a_member_keeps_restarting(operator):
    """The group has another member: a group whose only member leaves does not rebalance."""
    steady, member = (member_of(operator, "restarting", role) for role in ("steady", "worker"))
    assert steady.full("steady", 0)["error"] == 0

    def restart():
        assert member.full("restarting", 0)["error"] == 0 and member.heartbeat("restarting", -1)["error"] == 0
    repeat_until(operator, restart, "restarting", "rebalances_member_restarts", "leaving")


def test_a_member_does_not_rejoin(operator):
    member_of(operator, "unjoined").enter()
    newcomer = member_of(operator, "unjoined", "newcomer")
    newcomer.send_join()
    operator.expect("group unjoined", "rebalance_waits_for_join", "unjoined-worker", options=SOON)


def test_a_leader_does_not_sync(operator):
    member = member_of(operator, "unsynced")
    member.send_join()
    assert member.receive_join() == 0
    operator.expect("group unsynced", "rebalance_waits_for_sync", "unsynced-worker", options=SOON)


def test_a_member_does_not_revoke(operator):
    operator("topic", "create", "unrevoked", "--partitions", 2)
    member, newcomer = (member_of(operator, "unrevoked", role) for role in ("worker", "newcomer"))
    state = member.full("first", 0)

    def is_assigned(count, owned):
        state.update(member.full("first", state["epoch"], owned))
        return len(state["assigned"] or ()) == count
    wait_until(lambda: is_assigned(2, []), "the first assignment")
    assert newcomer.full("second", 0)["error"] == 0
    wait_until(lambda: is_assigned(1, [0, 1]), "the request to revoke")
    operator.expect("group unrevoked", "rebalance_waits_for_revocation", "unrevoked-worker", options=SOON)


# ---- members and positions ----

def test_a_member_is_idle(operator):
    operator("topic", "create", "crowded")
    with operator.in_background("consume", "crowded", "--group", "crowded"), \
            operator.in_background("consume", "crowded", "--group", "crowded"):
        operator.expect("group crowded", "idle_members", "2 members", "1 partition")


def test_members_have_no_common_assignor(operator):
    member_of(operator, "assignors").enter()
    stranger = member_of(operator, "assignors", "stranger")
    stranger.send_join(protocol="roundrobin")
    assert stranger.receive_join() != 0
    assert "assignors-stranger" in operator.expect("group assignors", "no_common_assignor", "assignor")["summary"]


def test_an_instance_id_is_used_twice(operator):
    operator("topic", "create", "twins")
    assert member_of(operator, "twins").full("first", 0, instance="pod-0")["error"] == 0
    assert member_of(operator, "twins", "twin").full("second", 0, instance="pod-0")["error"] != 0
    operator.expect("group twins", "duplicate_instance_id", "group.instance.id", "pod-0")


def test_a_session_timeout_is_rejected(operator):
    member = member_of(operator, "hasty")
    member.send_join(session_ms=1)
    assert member.receive_join() != 0
    operator.expect("group hasty", "member_rejected", "session.timeout.ms")


def test_deletion_passes_a_group(operator):
    operator.fill("passed")
    member = member_of(operator, "passed").enter().commit_at(2)
    partitions = array([string("passed") + array([struct.pack(">iq", 0, 7)])])
    member.client.call(wire.DELETE_RECORDS, 1, partitions + struct.pack(">i", WAIT_SECONDS * 1000))
    assert "5 offsets" in operator.expect("group passed", "offsets_out_of_range", "retention")["summary"]


def test_an_operator_resets_offsets(operator):
    operator.fill("rewound")
    member_of(operator, "rewound").enter().commit_at(2).exit()
    operator("-X", "client.id=night-shift", "group", "reset", "rewound", "--to", "end")
    operator.expect("group rewound", "offsets_reset", "night-shift")
