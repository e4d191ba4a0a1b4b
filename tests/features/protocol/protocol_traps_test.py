# SPDX-License-Identifier: Apache-2.0
"""Where a broker that looks right trips real clients: version negotiation, topic ids, groups of any
protocol, what answers promise. Each check says what Apache Kafka 4.4.0 does; the long
variants run them against Kafka to verify that."""
import functools
import struct
import time

import pytest

import join_and_sync
from clusters import temporary_node
from join_and_sync import sync
from waiting import wait_until
from wire import (API_VERSIONS, CREATE_PARTITIONS, DELETE_ACLS, DELETE_RECORDS, DELETE_TOPICS, DESCRIBE_ACLS,
                  DESCRIBE_CLIENT_QUOTAS, DESCRIBE_CONFIGS, DESCRIBE_GROUPS, DESCRIBE_TOPIC_PARTITIONS,
                  DESCRIBE_USER_SCRAM_CREDENTIALS, FETCH, FIND_COORDINATOR, GZIP, HEARTBEAT, INCREMENTAL_ALTER_CONFIGS,
                  INIT_PRODUCER_ID, JOIN_GROUP, LIST_OFFSETS, LIST_TRANSACTIONS, METADATA, OFFSET_COMMIT, OFFSET_FETCH,
                  OFFSET_FOR_LEADER_EPOCH, PRODUCE, REQUEST_TIMEOUT_MS, UNREGISTER_CONTROLLER, Client, Cursor, array,
                  compact, compact_array, data, record_batch, string)

OFFSET_OUT_OF_RANGE, MESSAGE_TOO_LARGE, INCONSISTENT_GROUP_PROTOCOL, INVALID_REQUEST = 1, 10, 23, 42
INVALID_TRANSACTION_TIMEOUT, GROUP_ID_NOT_FOUND, MEMBER_ID_REQUIRED, UNKNOWN_TOPIC_ID = 50, 69, 79, 100
CORRUPT_MESSAGE, UNKNOWN_TOPIC, INVALID_TOPIC, INVALID_CONFIG, POLICY_VIOLATION, INVALID_RECORD = 2, 3, 17, 40, 44, 87
TRANSACTIONAL_ID_REFUSED, INCONSISTENT_TOPIC_ID, REBOOTSTRAP_REQUIRED, CONTROLLER_ID_NOT_REGISTERED = 53, 103, 129, 136
LOADING = (14, 15, 16)
FETCH_SESSION_ID_NOT_FOUND = 70
SASL_HANDSHAKE, ILLEGAL_SASL_STATE, SECURITY_DISABLED = 17, 34, 54
NOWHERE = b"\x07" * 16
SESSION_MS = 600_000  # no member expires during a case

# What is advertised, as Kafka 4.4.0 does; other APIs are not served yet, and so not advertised.
SERVED = {0: (0, 13), 1: (4, 18), 2: (1, 11), 3: (0, 13), 8: (2, 10), 9: (1, 10), 10: (0, 6), 11: (0, 9), 12: (0, 4),
          13: (0, 5), 14: (0, 5), 15: (0, 6), 16: (0, 5), 17: (0, 1), 18: (0, 5), 19: (2, 7), 20: (1, 6), 21: (0, 2), 22: (0, 5),
          23: (2, 4), 24: (0, 5), 25: (0, 4), 26: (0, 5), 27: (1, 2), 28: (0, 6),
          29: (1, 3), 30: (1, 3), 31: (1, 3), 32: (1, 4), 33: (0, 2), 34: (1, 2), 35: (1, 5), 36: (0, 2), 37: (0, 3),
          38: (1, 3), 39: (1, 2), 40: (1, 2), 41: (1, 3), 49: (0, 1),
          42: (0, 3), 43: (0, 2), 44: (0, 1), 45: (0, 1), 46: (0, 0), 47: (0, 0), 48: (0, 1), 50: (0, 0), 51: (0, 0), 55: (0, 2),
          57: (0, 2), 60: (0, 2), 61: (0, 0), 64: (0, 0), 65: (0, 0), 66: (0, 2), 68: (0, 1), 69: (0, 1),
          74: (0, 1), 75: (0, 0), 76: (1, 1), 77: (1, 1), 78: (1, 2), 79: (1, 2), 80: (0, 1), 81: (0, 0), 83: (0, 0), 84: (0, 0),
          85: (0, 1), 86: (0, 0), 87: (0, 1), 88: (0, 1), 89: (0, 1), 90: (0, 1), 91: (0, 0), 92: (0, 0), 93: (0, 0), 94: (0, 0)}
SETTINGS = {"shared": True, "auto_create_topics_enable": "false", "max_request_partition_size_limit": 2}

pytestmark = [pytest.mark.cluster(**SETTINGS), pytest.mark.kafka(**SETTINGS)]

join = functools.partial(join_and_sync.join, timeout_ms=SESSION_MS)


@pytest.fixture(params=[pytest.param("cluster", id="cairn"), pytest.param("kafka", marks=pytest.mark.long)])
def node(request):
    """It has the topic "protocol" and a group coordinator."""
    node = request.getfixturevalue(request.param).nodes[0]
    if not hasattr(node, "foreign"):
        node.foreign = request.param == "kafka"
        client = Client(node.bootstrap)
        make_topic(client, "protocol")
        assert patient(lambda: find_coordinator(client, "any")) == (0, 1)
    return node


def patient(call):
    """Asks again while the coordinator is being made or loads."""
    return wait_until(lambda: (result := call())[0] not in LOADING and result, "a loaded coordinator")


def serves(client, topic, partition):
    """Waits until it does; a broker may hear of what its controller did a moment later."""
    return wait_until(lambda: client.fetch(topic, partition, 0, wait_ms=0)[0] not in (3, 6), f"a leader for {topic}-{partition}")


def make_topic(client, topic, partitions=1, **configs):
    assert client.create_topic(topic, partitions, **configs) == 0
    assert serves(client, topic, partitions - 1)


def find_coordinator(client, group):
    """As every client does first: it makes the offsets topic."""
    answer = client.call(FIND_COORDINATOR, 0, string(group))
    return answer.number("h"), answer.number("i")


def topic_id(node, topic):
    """By Metadata 10."""
    answer = Client(node.bootstrap).call(METADATA, 10, compact_array([bytes(16) + compact(topic) + b"\0"]) + b"\0\0\0\0")
    answer.take(4)
    for _ in range(answer.uvarint() - 1):
        answer.take(4), answer.compact(), answer.take(4), answer.compact(), answer.tags()
    answer.compact(), answer.take(4)
    assert answer.uvarint() == 2 and answer.number("h") == 0
    answer.compact()
    return answer.take(16)


def test_ranges_are_kafkas_and_nothing_is_advertised_that_is_not_served(node):
    answer = Client(node.bootstrap).call(API_VERSIONS, 0, b"")
    assert answer.number("h") == 0
    ranges = {key: (low, high) for key, low, high in
              (struct.unpack(">hhh", answer.take(6)) for _ in range(answer.number("i")))}
    found = {key: ranges.get(key) for key in SERVED}
    assert found == SERVED, {key: found[key] for key in SERVED if found[key] != SERVED[key]}
    assert node.foreign or ranges.keys() == SERVED.keys(), ranges.keys() - SERVED.keys()


def test_api_versions_3_leaves_out_features_that_begin_at_0(node):
    minimums = {}
    for version in (3, 4):
        answer = Client(node.bootstrap).call(API_VERSIONS, version, compact("a-client") + compact("1.0") + b"\0")
        assert answer.number("h") == 0
        for _ in range(answer.uvarint() - 1):
            answer.take(6), answer.tags()
        answer.take(4)
        features = Cursor(answer.tags()[0])
        for _ in range(features.uvarint() - 1):
            name = features.compact().decode()
            minimums.setdefault(version, {})[name] = features.number("h")
            features.take(2), features.tags()
    assert 0 not in minimums[3].values() and "metadata.version" in minimums[3], minimums
    assert minimums[4].get("kraft.version") == 0, minimums


def test_a_bad_software_version_is_an_invalid_request(node):
    answer = Client(node.bootstrap).call(API_VERSIONS, 3, compact("a-client") + compact("no good!") + b"\0")
    assert answer.number("h") == INVALID_REQUEST


def test_a_client_that_looks_for_another_node_or_cluster_is_told_to_begin_anew(node):
    client = Client(node.bootstrap)
    answer = client.call(METADATA, 2, array([]))
    assert answer.number("i") == 1
    id_, _, _, _ = answer.number("i"), answer.string(), answer.number("i"), answer.string()
    cluster = answer.string()
    for wanted, code in (((None, -1), 0), ((cluster, id_), 0), ((cluster, -1), INVALID_REQUEST), ((None, id_), INVALID_REQUEST),
                         ((cluster, id_ + 1), REBOOTSTRAP_REQUIRED), (("elsewhere", id_), REBOOTSTRAP_REQUIRED)):
        body = compact("a-client") + compact("1.0") + compact(wanted[0]) + struct.pack(">i", wanted[1]) + b"\0"
        answer = client.call(API_VERSIONS, 5, body)
        assert answer.number("h") == code, wanted
        assert (answer.uvarint() > 1) == (code == 0), "a refusal names no APIs"


def test_a_login_that_nobody_asked_for_is_refused_at_once(node):
    answer = Client(node.bootstrap).call(SASL_HANDSHAKE, 1, string("PLAIN"))
    assert (answer.number("h"), answer.number("i")) == (ILLEGAL_SASL_STATE, 0), "and no mechanism is named"


def test_metadata_1_means_all_topics_by_null(node):
    answer = Client(node.bootstrap).call(METADATA, 1, struct.pack(">i", -1))
    for _ in range(answer.number("i")):
        answer.take(4), answer.string(), answer.take(4), answer.string()
    answer.take(4)
    assert answer.number("i") >= 1


def test_metadata_says_127_0_0_1_and_not_localhost(node):
    answer = Client(node.bootstrap).call(METADATA, 1, struct.pack(">i", 0))
    assert answer.number("i") == 1
    answer.take(4)
    assert answer.string() == "127.0.0.1"


def metadata_by_topic_id(client, version, wanted):
    """(code, name) of one topic by its id."""
    answer = client.call(METADATA, version, compact_array([wanted + b"\0" + b"\0"]) + b"\0\0" + (b"\0\0" if version <= 10 else b"\0"))
    answer.take(4)
    for _ in range(answer.uvarint() - 1):
        answer.take(4), answer.compact(), answer.take(4), answer.compact(), answer.tags()
    answer.compact(), answer.take(4)
    assert answer.uvarint() == 2
    return answer.number("h"), answer.compact()


def test_metadata_takes_topic_ids_from_12_on(node):
    client = Client(node.bootstrap)
    wanted = topic_id(node, "protocol")
    assert metadata_by_topic_id(client, 12, wanted) == (0, b"protocol")
    assert metadata_by_topic_id(client, 12, NOWHERE)[0] == UNKNOWN_TOPIC_ID
    assert metadata_by_topic_id(client, 11, wanted)[0] == INVALID_REQUEST


def produce_13(node, topic, batch, client_id="wire"):
    body = b"\0" + struct.pack(">hi", -1, REQUEST_TIMEOUT_MS)
    body += compact_array([topic + compact_array([struct.pack(">i", 0) + compact(batch) + b"\0"]) + b"\0"]) + b"\0"
    answer = Client(node.bootstrap).call(PRODUCE, 13, body, client_id)
    assert answer.uvarint() == 2
    answer.take(16), answer.uvarint(), answer.take(4)
    return answer.number("h")


def test_produce_13_goes_by_topic_id(node):
    assert produce_13(node, topic_id(node, "protocol"), record_batch([b"by id"])) == 0
    assert produce_13(node, NOWHERE, record_batch([b"nowhere"])) == UNKNOWN_TOPIC_ID


def test_only_the_admin_client_writes_to_internal_topics(node):
    client, internal = Client(node.bootstrap), "__consumer_offsets"
    record = record_batch([b"v"], keys=[b"\x75\x75 is no type of record"])
    assert serves(client, internal, 0)
    assert client.produce(internal, 0, record)[0] == INVALID_TOPIC
    assert produce_13(node, topic_id(node, internal), record) == INVALID_TOPIC
    answer = client.call(PRODUCE, 3, client.produce_body(internal, 0, record), "__admin_client")
    assert client.produce_answer(answer)[0] == 0
    assert produce_13(node, topic_id(node, internal), record, "__admin_client") == 0


def test_what_is_no_batch_is_corrupt_and_what_is_cut_is_an_invalid_record(node):
    good, client = record_batch([b"v"]), Client(node.bootstrap)
    short = lambda length: good[:8] + struct.pack(">i", length) + good[12:]  # noqa: E731
    corrupt = [b"junk" * 20, bytes(80), b"\xff" * 80, good[:16] + b"\3" + good[17:], good[:-1] + b"?", short(13), short(40)]
    invalid = [b"", b"abc", b"\1" * 80, good[:-1], good[:40], good[:16] + b"\1" + good[17:], good + good]
    for batch, code in [(b, CORRUPT_MESSAGE) for b in corrupt] + [(b, INVALID_RECORD) for b in invalid]:
        assert client.produce("protocol", 0, batch)[0] == code, (batch, code)


def test_bytes_behind_a_batch_are_passed_over_if_they_are_no_other(node):
    client, good = Client(node.bootstrap), record_batch([b"v"])
    make_topic(client, "trailing")
    for behind in (b"x", b"x" * 16, good[:-1]):
        assert client.produce("trailing", 0, good + behind)[0] == 0, behind
    assert [value for _, value in client.read_all("trailing")] == [b"v"] * 3
    for behind in (b"x" * 17, bytes(12)):
        assert client.produce("trailing", 0, good + behind)[0] == CORRUPT_MESSAGE, behind


def fetch_13(node, topic):
    partition = struct.pack(">iiqiqi", 0, -1, 0, -1, -1, 1 << 20) + b"\0"
    body = struct.pack(">iiiibii", -1, 100, 1, 1 << 20, 0, 0, -1)
    body += compact_array([topic + compact_array([partition]) + b"\0"]) + compact_array([]) + compact("") + b"\0"
    answer = Client(node.bootstrap).call(FETCH, 13, body)
    answer.take(4)
    top = answer.number("h")
    answer.take(4)
    if top or answer.uvarint() < 2:
        return top
    answer.take(16), answer.uvarint(), answer.take(4)
    return answer.number("h")


def test_fetch_13_goes_by_topic_id(node):
    assert fetch_13(node, topic_id(node, "protocol")) == 0
    assert fetch_13(node, NOWHERE) == UNKNOWN_TOPIC_ID


def fetch_in_session(client, version, topic, session=0, epoch=0):
    """Partition 0 of a topic, named where the session begins: (session, [error code of each partition answered])."""
    partition = struct.pack(">iiqiqi", 0, -1, 0, -1, -1, 1 << 20) + b"\0"
    topics = [topic + compact_array([partition]) + b"\0"] if epoch == 0 else []
    body = struct.pack(">iiiibii", -1, 100, 1, 1 << 20, 0, session, epoch)
    answer = client.call(FETCH, version, body + compact_array(topics) + compact_array([]) + compact("") + b"\0")
    answer.take(4)
    assert answer.number("h") == 0
    session, codes = answer.number("i"), []
    for _ in range(answer.uvarint() - 1):
        assert answer.take(len(topic)) == topic
        for _ in range(answer.uvarint() - 1):
            answer.take(4)
            codes.append(answer.number("h"))
            answer.take(24), answer.take(12 * max(answer.uvarint() - 1, 0)), answer.take(4), answer.compact()
            answer.tags()
        answer.tags()
    return session, codes


def delete_topic(client, topic):
    client.call(DELETE_TOPICS, 1, array([string(topic)]) + struct.pack(">i", REQUEST_TIMEOUT_MS))
    wait_until(lambda: client.fetch(topic, 0, 0)[0] == UNKNOWN_TOPIC, f"the deletion of {topic}")


def test_a_fetch_session_by_id_tells_a_topic_from_its_namesake(node):
    client = Client(node.bootstrap)
    make_topic(client, "namesake")
    old = topic_id(node, "namesake")
    session, codes = fetch_in_session(client, 13, old)
    assert session and codes == [0], codes
    delete_topic(client, "namesake")
    codes = fetch_in_session(client, 13, old, session, 1)[1]
    assert codes == [UNKNOWN_TOPIC], codes  # the session goes by the name that it remembers
    make_topic(client, "namesake")
    codes = fetch_in_session(client, 13, old, session, 2)[1]
    assert codes == [INCONSISTENT_TOPIC_ID], codes


def test_a_fetch_session_that_cannot_be_is_not_found(node):
    client = Client(node.bootstrap)
    for session in (-5, -1, 7):
        body = struct.pack(">iiiibii", -1, 100, 1, 1 << 20, 0, session, 1)
        answer = client.call(FETCH, 12, body + compact_array([]) + compact_array([]) + compact("") + b"\0")
        answer.take(4)
        assert answer.number("h") == FETCH_SESSION_ID_NOT_FOUND, session


def test_a_fetch_session_by_name_goes_on_with_the_namesake(node):
    client, topic = Client(node.bootstrap), compact("renewed")
    make_topic(client, "renewed")
    session, codes = fetch_in_session(client, 12, topic)
    assert session and codes == [0], codes
    delete_topic(client, "renewed")
    make_topic(client, "renewed")
    assert client.produce("renewed", 0, record_batch([b"v"]))[0] == 0
    codes = fetch_in_session(client, 12, topic, session, 1)[1]
    assert codes == [0], codes


def commit_10(node, group, topic, offset):
    partition = struct.pack(">iqi", 0, offset, -1) + compact("by id") + b"\0"
    body = compact(group) + struct.pack(">i", -1) + compact("") + b"\0"
    body += compact_array([topic + compact_array([partition]) + b"\0"]) + b"\0"
    answer = Client(node.bootstrap).call(OFFSET_COMMIT, 10, body)
    answer.take(4)
    assert answer.uvarint() == 2
    answer.take(16), answer.uvarint(), answer.take(4)
    return (answer.number("h"),)


def fetch_offsets_10(node, group, topic):
    body = compact_array([compact(group) + b"\0" + struct.pack(">i", -1) +
                          compact_array([topic + compact_array([struct.pack(">i", 0)]) + b"\0"]) + b"\0"]) + b"\0\0"
    answer = Client(node.bootstrap).call(OFFSET_FETCH, 10, body)
    answer.take(4)
    assert answer.uvarint() == 2
    answer.compact()
    assert answer.uvarint() == 2
    answer.take(16), answer.uvarint(), answer.take(4)
    offset = answer.number("q")
    answer.take(4), answer.compact()
    return answer.number("h"), offset


def test_offsets_go_by_topic_id_from_10_on(node):
    known = topic_id(node, "protocol")
    assert patient(lambda: commit_10(node, "ids", known, 7)) == (0,)
    assert commit_10(node, "ids", NOWHERE, 7) == (UNKNOWN_TOPIC_ID,)
    assert fetch_offsets_10(node, "ids", known) == (0, 7)
    assert fetch_offsets_10(node, "ids", NOWHERE) == (UNKNOWN_TOPIC_ID, -1)


def commit_2(client, group, metadata, offset=3, member="", generation=-1):
    body = string(group) + struct.pack(">i", generation) + string(member) + struct.pack(">q", -1)
    body += array([string("protocol") + array([struct.pack(">iq", 0, offset) + string(metadata)])])
    answer = client.call(OFFSET_COMMIT, 2, body)
    assert answer.number("i") == 1
    answer.string(), answer.take(8)
    return (answer.number("h"),)


def test_a_commits_metadata_comes_back_verbatim_and_a_retry_is_no_error(node):
    client = Client(node.bootstrap)
    for metadata in ("plain", "", "{\"\\u0000\": 'ü'} \t\n", "x" * 4096):
        for _ in range(2):
            assert patient(lambda: commit_2(client, "verbatim", metadata)) == (0,)
        answer = client.call(OFFSET_FETCH, 1, string("verbatim") + array([string("protocol") + array([struct.pack(">i", 0)])]))
        assert answer.number("i") == 1
        answer.string(), answer.take(8)
        assert (answer.number("q"), answer.string(), answer.number("h")) == (3, metadata, 0)
    assert commit_2(client, "verbatim", "x" * 4097) == (12,)  # OFFSET_METADATA_TOO_LARGE


def test_offset_fetch_8_and_find_coordinator_4_take_several_groups(node):
    client = Client(node.bootstrap)
    for group in ("several-1", "several-2"):
        assert patient(lambda: commit_2(client, group, group)) == (0,)
    groups = [compact(group) + b"\0" + b"\0" for group in ("several-1", "several-2", "never-seen")]
    answer = client.call(OFFSET_FETCH, 8, compact_array(groups) + b"\0\0")
    answer.take(4)
    found = {}
    for _ in range(answer.uvarint() - 1):
        group = answer.compact().decode()
        found[group] = answer.uvarint() - 1
        for _ in range(found[group]):
            answer.compact()
            for _ in range(answer.uvarint() - 1):
                answer.take(16), answer.compact(), answer.take(2), answer.tags()
            answer.tags()
        assert answer.number("h") == 0
        answer.tags()
    assert found == {"several-1": 1, "several-2": 1, "never-seen": 0}, found
    answer = client.call(FIND_COORDINATOR, 4, b"\0" + compact_array([compact("several-1"), compact("several-2")]) + b"\0")
    answer.take(4)
    assert answer.uvarint() - 1 == 2
    for _ in range(2):
        assert answer.compact().startswith(b"several") and answer.number("i") == 1
        answer.compact(), answer.take(4)
        assert answer.number("h") == 0
        answer.compact(), answer.tags()


def describe_group(node, version, group):
    answer = Client(node.bootstrap).call(DESCRIBE_GROUPS, version, compact_array([compact(group)]) + b"\0\0")
    answer.take(4)
    assert answer.uvarint() == 2
    code = answer.number("h")
    if version >= 6:
        answer.compact()
    answer.compact()
    return code, answer.compact()


def test_an_unknown_group_is_dead_and_from_describe_groups_6_on_not_found(node):
    assert patient(lambda: describe_group(node, 5, "nobody")) == (0, b"Dead")
    assert describe_group(node, 6, "nobody") == (GROUP_ID_NOT_FOUND, b"Dead")


def test_join_group_0_and_1_are_served_for_old_clients(node):
    for version in (0, 1):
        client = Client(node.bootstrap)
        code, generation, protocol, leader, me, members = patient(lambda: join(client, version, f"old-{version}"))
        assert (code, generation, protocol) == (0, 1, "range") and leader == me and members == {me: b"\0\0"}
        assert sync(client, f"old-{version}", 1, me, [(me, b"mine")]) == (0, b"mine")


def test_any_protocol_type_and_any_bytes_make_a_group(node):
    client, other = Client(node.bootstrap), Client(node.bootstrap)
    odd = bytes(range(256))
    code, generation, protocol, _, me, members = patient(
        lambda: join(client, 1, "odd", kind="connect", protocols=(("v1", odd), ("v0", b""))))
    assert (code, protocol, members) == (0, "v1", {me: odd})
    assert sync(client, "odd", generation, me, [(me, odd)]) == (0, odd)
    assert join(other, 1, "odd", kind="consumer", protocols=(("v1", odd),))[0] == INCONSISTENT_GROUP_PROTOCOL
    assert join(other, 1, "odd", kind="connect", protocols=(("v2", odd),))[0] == INCONSISTENT_GROUP_PROTOCOL
    assert join(other, 1, "odd", kind="connect", protocols=())[0] == INCONSISTENT_GROUP_PROTOCOL
    # One that shares v0 is let in; both agree on it.
    other.send(JOIN_GROUP, 1, string("odd") + struct.pack(">ii", SESSION_MS, SESSION_MS) + string("") + string("connect") +
               array([string("v0") + data(b"other")]))
    heartbeat = string("odd") + struct.pack(">i", generation) + string(me)
    wait_until(lambda: client.call(HEARTBEAT, 0, heartbeat).number("h") == 27, "a rebalance")
    code, generation, protocol, _, _, members = join(client, 1, "odd", member=me, kind="connect",
                                                     protocols=(("v1", odd), ("v0", b"")))
    assert (code, generation, protocol) == (0, 2, "v0") and sorted(members.values()) == [b"", b"other"]


def test_a_first_join_from_4_on_gets_a_member_id_to_come_back_with(node):
    client = Client(node.bootstrap)
    code, _, _, _, me, _ = patient(lambda: join(client, 4, "required"))
    assert code == MEMBER_ID_REQUIRED and me
    code, generation, _, leader, again, _ = join(client, 4, "required", member=me)
    assert (code, generation) == (0, 1) and leader == again == me


def test_a_static_member_needs_no_id_and_keeps_its_place(node):
    client = Client(node.bootstrap)
    code, generation, _, _, first, _ = patient(lambda: join(client, 5, "static", instance="i"))
    assert (code, generation) == (0, 1)
    assert sync(client, "static", 1, first, [(first, b"kept")]) == (0, b"kept")
    code, generation, _, _, second, _ = join(client, 5, "static", instance="i")
    assert (code, generation) == (0, 1) and second != first
    assert sync(client, "static", 1, second) == (0, b"kept")


def offset_at(client, topic, timestamp, version=7):
    body = struct.pack(">ib", -1, 0) + compact_array(
        [compact(topic) + compact_array([struct.pack(">iiq", 0, -1, timestamp) + b"\0"]) + b"\0"])
    answer = client.call(LIST_OFFSETS, version, body + (struct.pack(">i", 1000) if version >= 10 else b"") + b"\0")
    answer.take(4), answer.uvarint(), answer.compact(), answer.uvarint(), answer.take(4)
    code, when, offset = answer.number("h"), answer.number("q"), answer.number("q")
    assert code == 0, code
    return offset, when


def test_list_offsets_finds_the_first_record_at_or_after_a_time(node):
    client = Client(node.bootstrap)
    make_topic(client, "times")
    now = int(time.time() * 1000) - 10_000
    for delta in (0, 100, 300, 200):
        assert client.produce("times", 0, record_batch([b"a", b"b"], first_timestamp=now + delta))[0] == 0
    assert offset_at(client, "times", now - 5000) == (0, now)
    assert offset_at(client, "times", now) == (0, now)
    assert offset_at(client, "times", now + 1) == (2, now + 100)
    assert offset_at(client, "times", now + 150) == (4, now + 300)
    assert offset_at(client, "times", now + 301) == (-1, -1)
    assert offset_at(client, "times", -2)[0] == 0 and offset_at(client, "times", -1)[0] == 8
    assert offset_at(client, "times", -3) == (4, now + 300)  # the largest timestamp
    assert offset_at(client, "times", -4, 8)[0] == 0  # local log start
    assert offset_at(client, "times", -5, 9)[0] == -1  # nothing is tiered
    assert offset_at(client, "times", -6, 11)[0] == -1


def described(client, kind, name):
    """(code, message) of a resource."""
    answer = client.call(DESCRIBE_CONFIGS, 1, array([struct.pack(">b", kind) + string(name) + struct.pack(">i", -1)]) + b"\0")
    answer.take(8)
    return answer.number("h"), answer.string()


def altered(client, kind, name, key, operation, value):
    """(code, message) of one change."""
    change = string(key) + struct.pack(">b", operation) + string(value)
    answer = client.call(INCREMENTAL_ALTER_CONFIGS, 0, array([struct.pack(">b", kind) + string(name) + array([change])]) + b"\0")
    answer.take(8)
    return answer.number("h"), answer.string()


def test_metadata_does_not_say_why_a_topic_could_not_be_created():
    """librdkafka up to 2.8 would take another error for the end of all that it has queued."""
    with temporary_node(default_replication_factor=3) as small:
        request = array([string("too-many-replicas")]) + b"\1"
        answer = Client(small.bootstrap).call(METADATA, 4, request)
        answer.take(4)
        for _ in range(answer.number("i")):
            answer.take(4), answer.string(), answer.take(4), answer.string()
        answer.string(), answer.take(4)
        assert (answer.number("i"), answer.number("h")) == (1, UNKNOWN_TOPIC)
        wait_until(lambda: Client(small.bootstrap).call(METADATA, 4, request) and "INVALID_REPLICATION_FACTOR" in small.log.read_text(),
                   "a log line with the reason")


def test_what_is_wrong_with_a_topics_name_is_told(node):
    client = Client(node.bootstrap)
    assert described(client, 2, "bad name!") == (INVALID_TOPIC, "Topic name is invalid: 'bad name!' contains one or more "
                                                 "characters other than ASCII alphanumerics, '.', '_' and '-'")
    assert described(client, 2, "nowhere") == (UNKNOWN_TOPIC, "")


def test_the_root_logger_has_a_level_that_can_be_set(node):
    client = Client(node.bootstrap)
    before = describe_configs(client, 8, "1")["root"][0]
    for level in ("ERROR", before):
        assert altered(client, 8, "1", "root", 0, level) == (0, None)
        assert describe_configs(client, 8, "1")["root"] == (level, 6, [])
    code, message = altered(client, 8, "1", "root", 0, "LOUD")
    assert code == INVALID_CONFIG and message.startswith("Cannot set the log level of root to LOUD as it is not a "), message
    assert altered(client, 8, "1", "no.such", 0, "INFO") == (INVALID_CONFIG, "Logger no.such does not exist!")
    assert altered(client, 8, "1", "root", 1, None) == (
        INVALID_REQUEST, "Removing the log level of the root logger is not allowed")
    assert altered(client, 8, "9", "root", 0, "INFO") == (
        INVALID_REQUEST, "Unexpected node id. Expected 1, but received 9")


def describe_configs(client, kind, name, version=1, keys=struct.pack(">i", -1)):
    """{name: (value, source, [(name, value, source) of synonyms])}"""
    body = array([struct.pack(">b", kind) + string(name) + keys]) + b"\1"
    answer = client.call(DESCRIBE_CONFIGS, version, body)
    answer.take(4)
    assert answer.number("i") == 1 and answer.number("h") == 0
    answer.string(), answer.take(1), answer.string()
    entries = {}
    for _ in range(answer.number("i")):
        key, value = answer.string(), answer.string()
        answer.take(1)
        source = answer.number("b")
        answer.take(1)
        entries[key] = value, source, [(answer.string(), answer.string(), answer.number("b"))
                                       for _ in range(answer.number("i"))]
    return entries


def test_configurations_have_values_sources_and_synonyms(node):
    client = Client(node.bootstrap)
    make_topic(client, "configured", max_message_bytes=5000)
    topic = describe_configs(client, 2, "configured")
    assert topic["max.message.bytes"] == ("5000", 1, [("max.message.bytes", "5000", 1), ("message.max.bytes", "1048588", 5)])
    assert topic["retention.ms"][:2] == ("604800000", 5) and len(topic) > 30
    assert describe_configs(client, 2, "configured", keys=array([])) == topic  # no keys are all
    assert list(describe_configs(client, 2, "configured", keys=array([string("retention.ms")]))) == ["retention.ms"]
    broker = describe_configs(client, 4, "1")
    assert broker["message.max.bytes"][:2] == ("1048588", 5) and broker["node.id"][:2] == ("1", 4), broker["node.id"]
    assert len(broker) > 200


def test_a_topics_largest_message_is_enforced_both_ways(node):
    client = Client(node.bootstrap)
    make_topic(client, "small", max_message_bytes=1000)
    assert client.produce("small", 0, record_batch([b"x" * 2000]))[0] == MESSAGE_TOO_LARGE
    make_topic(client, "unpacked", max_message_bytes=1000, compression_type="uncompressed")
    assert client.produce("unpacked", 0, record_batch([b"x" * 2000], attributes=GZIP))[0] == MESSAGE_TOO_LARGE
    make_topic(client, "large", max_message_bytes=8_000_000)
    assert client.produce("large", 0, record_batch([b"y" * 6_000_000]))[0] == 0
    assert len(client.fetch("large", 0, 0, max_bytes=1000)[2]) > 6_000_000  # the first batch, whole


def test_a_record_is_measured_again_once_it_is_unpacked(node):
    client = Client(node.bootstrap)
    make_topic(client, "measured", max_decompressed_message_bytes=1000)
    for size, attributes, code in ((993, GZIP, 0), (994, GZIP, INVALID_RECORD), (2000, 0, 0)):
        assert client.produce("measured", 0, record_batch([b"a" * size], attributes=attributes))[0] == code, size


def test_more_than_ten_thousand_partitions_are_not_added_at_once(node):
    client = Client(node.bootstrap)
    for count, expected in ((10001, 0), (10002, POLICY_VIOLATION)):
        wanted = string("protocol") + struct.pack(">ii", count, -1)
        answer = client.call(CREATE_PARTITIONS, 1, array([wanted]) + struct.pack(">ib", REQUEST_TIMEOUT_MS, 1))  # only validated
        answer.take(8), answer.string()
        assert answer.number("h") == expected, count


def test_the_active_controller_stays_registered(node):
    client = Client(node.bootstrap)
    for id_, expected in ((1, INVALID_REQUEST), (99, CONTROLLER_ID_NOT_REGISTERED)):
        answer = client.call(UNREGISTER_CONTROLLER, 0, struct.pack(">i", id_) + b"\0")
        answer.take(4)
        assert answer.number("h") == expected, id_


def delete_records(client, topic, before):
    """(low watermark, code) of partition 0"""
    answer = client.call(DELETE_RECORDS, 0, array([string(topic) + array([struct.pack(">iq", 0, before)])]) +
                         struct.pack(">i", REQUEST_TIMEOUT_MS))
    answer.take(8), answer.string(), answer.take(8)
    return answer.number("q"), answer.number("h")


def test_records_are_deleted_but_where_the_policy_only_compacts(node):
    client = Client(node.bootstrap)
    for policy, expected in (("compact", (-1, POLICY_VIOLATION)), ("compact,delete", (1, 0)), ("delete", (1, 0)), ("", (1, 0))):
        topic = "policy-" + policy.replace(",", "-")
        make_topic(client, topic, cleanup_policy=policy)
        assert client.produce(topic, 0, record_batch([b"v"], keys=[b"k"]))[0] == 0
        assert delete_records(client, topic, 1) == expected, policy


def test_what_administration_answers_is_done(node):
    client = Client(node.bootstrap)
    make_topic(client, "administered", 1)
    for i in range(3):
        assert client.produce("administered", 0, record_batch([b"%d" % i, b"x" * 500]))[0] == 0
    answer = client.call(CREATE_PARTITIONS, 0, array([string("administered") + struct.pack(">ii", 3, -1)]) +
                         struct.pack(">ib", REQUEST_TIMEOUT_MS, 0))
    answer.take(8), answer.string()
    assert answer.number("h") == 0
    assert serves(client, "administered", 2)
    assert client.produce("administered", 2, record_batch([b"in a new partition"]))[0] == 0
    assert delete_records(client, "administered", 4) == (4, 0)
    assert client.fetch("administered", 0, 3)[0] == OFFSET_OUT_OF_RANGE and client.fetch("administered", 0, 4)[0] == 0
    assert offset_at(client, "administered", -2)[0] == 4
    assert altered(client, 2, "administered", "max.message.bytes", 0, "300")[0] == 0
    produced = lambda: client.produce("administered", 0, record_batch([b"x" * 500]))  # noqa: E731
    wait_until(lambda: produced()[0] == MESSAGE_TOO_LARGE, "the new limit")
    assert describe_configs(client, 2, "administered")["max.message.bytes"][:2] == ("300", 1)


def test_describe_topic_partitions_goes_on_behind_its_cursor(node):
    client = Client(node.bootstrap)
    make_topic(client, "paged", 5)
    seen, cursor = [], b"\xff"
    for page in range(1, 10):
        answer = client.call(DESCRIBE_TOPIC_PARTITIONS, 0, compact_array([compact("paged") + b"\0"]) +
                             struct.pack(">i", 2 if node.foreign else 100) + cursor + b"\0")
        answer.take(4)
        assert answer.uvarint() == 2 and answer.number("h") == 0
        answer.compact(), answer.take(16), answer.take(1)
        for _ in range(answer.uvarint() - 1):
            answer.take(2)
            seen.append(answer.number("i"))
            answer.take(8)
            for _ in range(5):  # replicas, in sync, eligible, last known, offline
                answer.take(4 * max(answer.uvarint() - 1, 0))
            answer.tags()
        assert seen == list(range(min(2 * page, 5))), seen
        answer.take(4), answer.tags()
        if answer.number("b") < 0:
            break
        cursor = b"\1" + compact(answer.compact()) + answer.take(4) + b"\0"
    assert seen == [0, 1, 2, 3, 4], seen


def test_a_cursor_names_a_topic_that_is_asked_for(node):
    answer = Client(node.bootstrap).call(
        DESCRIBE_TOPIC_PARTITIONS, 0, compact_array([compact("protocol") + b"\0"]) + struct.pack(">i", 10) +
        b"\1" + compact("another") + struct.pack(">i", 0) + b"\0" + b"\0")
    answer.take(4)
    assert (answer.uvarint(), answer.number("h")) == (2, INVALID_REQUEST)


def test_who_only_looks_is_told_that_there_is_nothing(node):
    """Tools ask for access rights, quotas, logins and transactions, and throw where the API is not there."""
    client = Client(node.bootstrap)
    anything = struct.pack(">b", 1) + string(None) + struct.pack(">b", 1) + string(None) + string(None) + b"\1\1"
    for key, body, refused_at in ((DESCRIBE_ACLS, anything, 4), (DELETE_ACLS, array([anything]), 8)):
        answer = client.call(key, 1, body)
        answer.take(refused_at)
        assert answer.number("h") == SECURITY_DISABLED, key
    quotas = client.call(DESCRIBE_CLIENT_QUOTAS, 0, array([]) + b"\0")
    quotas.take(4)
    assert (quotas.number("h"), quotas.string(), quotas.number("i")) == (0, "", 0)
    logins = client.call(DESCRIBE_USER_SCRAM_CREDENTIALS, 0, compact_array([]) + b"\0")
    logins.take(4)
    assert (logins.number("h"), logins.compact(), logins.uvarint()) == (0, b"", 1)
    transactions = client.call(LIST_TRANSACTIONS, 0, compact_array([compact("Ongoing"), compact("odd")]) + b"\1\0")
    transactions.take(4)
    assert (transactions.number("h"), transactions.uvarint(), transactions.compact()) == (0, 2, b"odd")
    assert transactions.uvarint() == 1


def test_the_end_of_a_leader_epoch_is_told(node):
    client = Client(node.bootstrap)
    make_topic(client, "epochs")
    assert client.produce("epochs", 0, record_batch([b"a", b"b", b"c"]))[0] == 0
    for epoch, expected in ((0, (0, 0, 3)), (9, (0, -1, -1))):
        answer = client.call(OFFSET_FOR_LEADER_EPOCH, 2, array([string("epochs") + array([struct.pack(">iii", 0, -1, epoch)])]))
        answer.take(8), answer.string(), answer.take(4)
        code = answer.number("h")
        answer.take(4)
        assert (code, answer.number("i"), answer.number("q")) == expected, epoch


def test_a_transaction_needs_its_coordinator(node):
    """Without a transactional id, or with one that nobody gave the producer, a batch would never be decided."""
    client = Client(node.bootstrap)
    transactional = record_batch([b"v"], producer=(4711, 0, 0), attributes=0x10)
    assert client.produce("protocol", 0, transactional)[0] == TRANSACTIONAL_ID_REFUSED
    find = lambda: client.call(FIND_COORDINATOR, 1, string("my-transactions") + b"\1")
    patient(lambda: struct.unpack(">4xh", find().take(6)))
    answer = find()
    answer.take(4)
    assert answer.number("h") == 0
    answer.string()
    assert answer.number("i") == 1
    answer = client.call(INIT_PRODUCER_ID, 0, string("my-transactions") + struct.pack(">i", 0))
    answer.take(4)
    assert answer.number("h") == INVALID_TRANSACTION_TIMEOUT
