# SPDX-License-Identifier: Apache-2.0
"""The responses to requests that the ACLs deny in whole or in part, with Kafka's error codes. alice may use the topics and groups
whose names start with "own", and nothing else."""
import json

import pytest

import wire
from command_line import Cli
from module_cluster import module_cluster
from protection import add_authorizer
from share_streams_wire import ACCEPT, NewerGroup, decode, encode
from transaction_wire import Owner, coordinator_of
from waiting import wait_until
from wire import Client, array, record_batch, string

pytestmark = pytest.mark.staged

TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, ID_DENIED = 29, 30, 31, 53
ALTER_CONFIGS, DESCRIBE_SHARE_GROUP_OFFSETS, TOPOLOGY_DESCRIPTION_UPDATE = 33, 90, 93
SHARE_OFFSETS = ([("s", [("s", ["i"])])],), ([("s", [("s", "U", [("i", "q", "n", "q", "h", "m")])], "h", "m")],)
UNKNOWN_MEMBER, UNSUPPORTED_VERSION = 25, 35
TOPIC = 2
LATEST = -1


@pytest.fixture(scope="module")
def node(request):
    small = {"offsets_topic_num_partitions": 3, "transaction_state_log_num_partitions": 1, "cairn_data_shards": 3,
             "share_coordinator_state_topic_num_partitions": 1, "group_streams_initial_rebalance_delay_ms": 0}
    with module_cluster(request, 1, **small) as cluster:
        node = cluster.nodes[0]
        node.address = add_authorizer(node, alice="wonder")
        node.audit = node.settings["cairn.audit.log"] = node.directory / "audit.jsonl"
        cluster.start()
        admin = Client(node.bootstrap)
        for topic in ("own", "secret", "own-written", "secret-written"):
            assert admin.create_topic(topic) == 0
            wait_until(lambda topic=topic: admin.produce(topic, 0, record_batch([b"a", b"b"]))[0] == 0, "two records")
        for resource in ("--topic", "--group", "--transactional-id"):
            Cli(node.bootstrap)("acl", "allow", "--principal", "alice", "--operation", "All", resource, "own", "--prefix")
        alice = Client(node.address).log_in("alice", "wonder")
        wait_until(lambda: coordinator_of(alice, "own", 1)[0] == 0, "the last ACL")
        yield node


@pytest.fixture
def admin(node):
    return Client(node.bootstrap)


@pytest.fixture
def alice(node):
    return Client(node.address).log_in("alice", "wonder")


def call(client, key, version, request, values, response):
    """The response of a flexible version, without its throttle time."""
    return decode(("n", *response), client.call(key, version, encode(request, values)))


def group_of(client, name, topic="own"):
    return NewerGroup(client, name, topic)


def ready_group(admin, name, topic="own"):
    wait_until(lambda: coordinator_of(admin, name, 0)[0] == 0, "the coordinator")
    return group_of(admin, name, topic)


def commit_to_both_topics(admin, name):
    for topic in ("own", "secret"):
        assert ready_group(admin, name, topic).commit("", -1, 0) == 0


def fetch_offsets(client, group, topics):
    """([(topic, [(partition, offset, error)])], error) by OffsetFetch 7, the last version for a single group."""
    wanted = topics and [(topic, [0]) for topic in topics]
    return call(client, wire.OFFSET_FETCH, 7, ("s", [("s", ["i"])], "b"), (group, wanted, 0), ([("s", [("i", "q", "n", "m", "h")])], "h"))


def test_list_offsets_reveals_no_offset_of_a_denied_topic(alice):
    topics = [(topic, [(0, -1, LATEST)]) for topic in ("secret", "own", "absent")]
    found, = call(alice, wire.LIST_OFFSETS, 6, ("i", "b", [("s", [("i", "i", "q")])]), (-1, 0, topics),
                  ([("s", [("i", "h", "q", "q", "i")])],))
    denied = [(0, TOPIC_DENIED, -1, -1, -1)]
    assert dict(found) == {"own": [(0, 0, -1, 2, 0)], "secret": denied, "absent": denied}


def test_offset_for_leader_epoch_reveals_no_end_of_a_denied_topic(alice):
    topics = [(topic, [(0, -1, 0)]) for topic in ("secret", "own")]
    for replica in (-1, 2):  # a client gains nothing by calling itself a follower
        found, = call(alice, wire.OFFSET_FOR_LEADER_EPOCH, 4, ("i", [("s", [("i", "i", "i")])]), (replica, topics),
                      ([("s", [("h", "i", "i", "q")])],))
        assert dict(found) == {"own": [(0, 0, 0, 2)], "secret": [(TOPIC_DENIED, 0, -1, -1)]}


def test_offset_fetch_for_one_group_denies_named_topics_and_omits_others(admin, alice):
    commit_to_both_topics(admin, "own-fetched")
    own = ("own", [(0, 1, 0)])
    assert fetch_offsets(alice, "own-fetched", ["secret", "own"]) == ([own, ("secret", [(0, -1, TOPIC_DENIED)])], 0)
    assert fetch_offsets(alice, "own-fetched", None) == ([own], 0)
    commit_to_both_topics(admin, "fetched")
    assert fetch_offsets(alice, "fetched", None) == ([], GROUP_DENIED)


def test_offset_delete_keeps_the_offsets_of_denied_topics_and_groups(admin, alice):
    for name in ("own-deleted", "deleted"):
        commit_to_both_topics(admin, name)
    assert group_of(alice, "deleted").delete_offset(0) == GROUP_DENIED
    assert group_of(alice, "own-deleted", "secret").delete_offset(0) == TOPIC_DENIED
    assert group_of(alice, "own-deleted").delete_offset(0) == 0
    assert [topic for topic, _ in fetch_offsets(admin, "own-deleted", None)[0]] == ["secret"]
    assert [topic for topic, _ in fetch_offsets(admin, "deleted", None)[0]] == ["own", "secret"]


def test_a_heartbeat_and_leave_group_need_the_group(admin, alice):
    for name, code in (("left", GROUP_DENIED), ("own-left", UNKNOWN_MEMBER)):
        ready_group(admin, name)
        assert alice.call(wire.HEARTBEAT, 0, string(name) + (1).to_bytes(4, "big") + string("member")).number("h") == code
        assert alice.call(wire.LEAVE_GROUP, 0, string(name) + string("member")).number("h") == code


def test_a_transaction_is_described_without_its_denied_topics(node, alice):
    owner = Owner(node.bootstrap, "own-transaction")
    assert [owner.write(topic, b"open")[0] for topic in ("own-written", "secret-written")] == [0, 0]
    state = ("h", "s", "s", "n", "n", "n", "n", "n", "h", [("s", ["i"])])
    found, = call(alice, wire.DESCRIBE_TRANSACTIONS, 0, (["s"],), (["own-transaction", "other"],), ([state],))
    assert found == [(0, "own-transaction", "Ongoing", owner.epoch, [("own-written", [0])]), (ID_DENIED, "other", "", 0, [])]


def join_share_group(admin, name, topic):
    group, epoch = ready_group(admin, name, topic), 0

    def assigned():
        nonlocal epoch
        error, _, epoch, _, assignment = group.share_heartbeat("member", epoch, [topic])
        assert error == 0
        return assignment and assignment[0]
    wait_until(assigned, "an assignment")
    return group


def test_a_share_group_that_consumes_a_denied_topic_is_not_described(admin, alice):
    for name, topic in (("own-shown", "own"), ("own-hidden", "secret"), ("shared", "own")):
        join_share_group(admin, name, topic)
    error, _, _, _, _, _, members, _ = group_of(alice, "own-shown").share_describe()
    assert (error, len(members)) == (0, 1)
    for name, code in (("own-hidden", TOPIC_DENIED), ("shared", GROUP_DENIED)):
        described = group_of(alice, name).share_describe()
        assert described[:2] == (code, name) and "secret" not in repr(described) and "member" not in repr(described), described


def test_share_acknowledge_needs_the_group_and_leaves_the_records_acquired(admin, alice):
    assert ready_group(admin, "acknowledged").alter_share_offset(0) == (0, [("own", [(0, 0)])])
    group = join_share_group(admin, "acknowledged", "own")
    group.learn_topic_id()
    assert group.share_fetch("member", 0, wait=wire.REQUEST_TIMEOUT_MS) == (0, [(0, 0, 0, [(0, 1, 1)])])
    foreign = group_of(alice, "acknowledged")
    foreign.topic_id = group.topic_id
    assert foreign.share_acknowledge("member", 1, [(0, 1, [ACCEPT])]) == (GROUP_DENIED, [])
    assert group.share_acknowledge("member", 1, [(0, 1, [ACCEPT])]) == (0, [0])


def test_the_share_offsets_of_a_denied_topic_are_not_changed(admin, alice):
    group = ready_group(admin, "own-altered", "secret")
    assert group.alter_share_offset(1) == (0, [("secret", [(0, 0)])])
    before = group.share_offsets()
    assert group_of(alice, "own-altered", "secret").alter_share_offset(2) == (0, [("secret", [(0, TOPIC_DENIED)])])
    assert group_of(alice, "own-altered", "secret").delete_share_offsets() == (0, [("secret", TOPIC_DENIED)])
    assert group_of(alice, "altered").alter_share_offset(2) == (GROUP_DENIED, [])
    assert group.share_offsets() == before


def test_each_share_group_gets_the_denials_of_its_own_topics(admin, alice):
    """The groups are on different data shards, whose responses are merged."""
    names = [f"own-offsets-{number}" for number in range(6)]
    for name in names:
        assert ready_group(admin, name).alter_share_offset(1)[0] == 0
    wanted = [(name, [("own", [0]), (f"secret-of-{name}", [0])]) for name in names]
    found, = call(alice, DESCRIBE_SHARE_GROUP_OFFSETS, 1, SHARE_OFFSETS[0], ([("foreign", None), *wanted],), SHARE_OFFSETS[1])
    expected = [(name, [("own", [(0, 1, 1, 0)]), (f"secret-of-{name}", [(0, -1, -1, TOPIC_DENIED)])], 0) for name in names]
    assert found == [("foreign", [], GROUP_DENIED), *expected]


def test_a_streams_group_whose_topology_has_a_denied_topic_is_not_described(admin, alice):
    for name, topic in (("own-streams", "own"), ("own-hidden-streams", "secret"), ("streams", "own")):
        parts = [("0", [topic], [], [], [], [], [])]
        assert ready_group(admin, name).streams_heartbeat("member", 0, [], parts, process="p")[0] == 0
    assert group_of(alice, "own-streams").streams_describe()[0] == 0
    for name, code in (("own-hidden-streams", TOPIC_DENIED), ("streams", GROUP_DENIED)):
        described = group_of(alice, name).streams_describe()
        assert described[:2] == (code, name) and "secret" not in repr(described) and "member" not in repr(described), described


def test_a_topology_description_needs_the_group(alice):
    def update(group):
        return call(alice, TOPOLOGY_DESCRIPTION_UPDATE, 0, ("s", "s", "i", (["s"], ["s"])), (group, "member", 0, ([], [])), ("h", "m"))[0]
    assert update("described") == GROUP_DENIED
    assert update("own-described") == UNSUPPORTED_VERSION


def audited(node, api):
    """(principal, actions, errors) of the API's entries."""
    def entries():
        lines = node.audit.read_text().split("\n")[:-1]
        return [one for one in map(json.loads, lines) if one["event"] == "administration" and one["api"] == api]
    return [(one["principal"], one["acts"], one["errors"]) for one in wait_until(entries, f"the audit entry of {api}")]


def test_alter_configs_changes_only_allowed_topics_and_is_audited(node, alice):
    resources = [bytes([TOPIC]) + string(topic) + array([string("retention.ms") + string("314159265")]) for topic in ("secret", "own")]
    response = alice.call(ALTER_CONFIGS, 1, array(resources) + b"\0")
    response.take(4)
    results = [(response.number("h"), response.string(), response.take(1), response.string()) for _ in range(response.number("i"))]
    assert {name: code for code, _, _, name in results} == {"own": 0, "secret": TOPIC_DENIED}
    wait_until(lambda: "314159265" in Cli(node.bootstrap)("config", "get", "topic", "own"), "the change")
    assert "314159265" not in Cli(node.bootstrap)("config", "get", "topic", "secret")
    actions = ["topic secret: retention.ms", "topic own: retention.ms"]
    assert audited(node, "AlterConfigs") == [("User:alice", actions, ["TOPIC_AUTHORIZATION_FAILED"])]


@pytest.mark.parametrize(("api", "key", "layout", "values"), [
    ("UnregisterController", wire.UNREGISTER_CONTROLLER, ("i",), (7,)),
    ("RemoveRaftVoter", wire.REMOVE_RAFT_VOTER, ("s", "i", "u"), (None, 7, bytes(range(16))))])
def test_a_denied_removal_of_a_controller_is_audited(node, alice, api, key, layout, values):
    assert call(alice, key, 0, layout, values, ("h", "m")) == (CLUSTER_DENIED,)
    assert audited(node, api) == [("User:alice", ["controller 7"], ["CLUSTER_AUTHORIZATION_FAILED"])]
