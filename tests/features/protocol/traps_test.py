# SPDX-License-Identifier: Apache-2.0
"""What odd, old or hostile peers send, and what must come back: the traps of version negotiation and of
connection handling, on a real process."""
import select
import socket
import struct
import time
import urllib.request

import pytest

from waiting import WAIT_SECONDS, wait_until
from wire import (API_VERSIONS, DESCRIBE_CONFIGS, FIND_COORDINATOR, INIT_PRODUCER_ID, METADATA, PRODUCE, Client, Cursor, batches,
                  compact, in_time, record_batch, string, uvarint)

UNSUPPORTED_VERSION, INVALID_REQUEST = 35, 42
CORRUPT_MESSAGE, UNKNOWN_TOPIC, MESSAGE_TOO_LARGE = 2, 3, 10
INVALID_TIMESTAMP, INVALID_REQUIRED_ACKS, OFFSET_OUT_OF_RANGE = 32, 21, 1
COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, OUT_OF_ORDER_SEQUENCE = 14, 15, 45
ILLEGAL_SASL_STATE, TOPIC_ALREADY_EXISTS = 34, 36
TCP_ESTABLISHED = b"\1"

pytestmark = [pytest.mark.cluster(shared=True, num_partitions=3, auto_create_topics_enable="false", offsets_topic_num_partitions=1)]


@pytest.fixture(autouse=True)
def topic(node):
    assert Client(node.bootstrap).create_topic("traps", 3) in (0, TOPIC_ALREADY_EXISTS)


def ranges_of(answer):
    code = answer.number("h")
    return code, {key: (low, high) for key, low, high in
                  (struct.unpack(">hhh", answer.take(6)) for _ in range(answer.number("i")))}


def closed(client):
    """Whether the broker closes the connection without another byte."""
    try:
        with in_time("the end of the connection"):
            return client.socket.recv(1) == b""
    except ConnectionError:
        return True


def test_an_unknown_version_of_api_versions_gets_version_0_and_the_range_of_api_versions(node):
    """Nothing else (KIP-511): the client asks again, in a version that both know."""
    code, ranges = ranges_of(Client(node.bootstrap).call(API_VERSIONS, 77, b""))
    assert code == UNSUPPORTED_VERSION and ranges == {API_VERSIONS: (0, 5)}, (code, ranges)


def test_produce_is_advertised_from_0_and_what_is_not_served_is_not_advertised(node):
    code, ranges = ranges_of(Client(node.bootstrap).call(API_VERSIONS, 0, b""))
    assert code == 0 and ranges[PRODUCE] == (0, 13) and ranges[11] == (0, 9), ranges
    for key in (4, 5, 6, 7, 71, 72):
        assert key not in ranges, f"API {key} is advertised"


def test_api_versions_names_the_features(node):
    client = Client(node.bootstrap)
    answer = client.call(API_VERSIONS, 4, compact("a-client") + compact("1.0") + b"\0")
    assert answer.number("h") == 0
    for _ in range(answer.uvarint() - 1):
        answer.take(6), answer.tags()
    answer.take(4)
    tags = answer.tags()
    assert set(tags) >= {0, 1, 2}, tags
    finalized = Cursor(tags[2])
    names = {}
    for _ in range(finalized.uvarint() - 1):
        name = finalized.compact().decode()
        names[name] = struct.unpack(">hh", finalized.take(4))
        finalized.tags()
    assert names["metadata.version"][0] == 33, names
    assert names["transaction.version"] == (2, 2) and names["group.version"] == (1, 1) and names["share.version"] == (2, 2), names


def test_a_bad_software_name_is_an_invalid_request(node):
    answer = Client(node.bootstrap).call(API_VERSIONS, 3, compact("no good!") + compact("1.0") + b"\0")
    assert answer.number("h") == INVALID_REQUEST


def test_metadata_0_means_all_topics_by_an_empty_list(node):
    answer = Client(node.bootstrap).call(METADATA, 0, struct.pack(">i", 0))
    for _ in range(answer.number("i")):
        answer.take(4), answer.string(), answer.take(4)
    assert answer.number("i") >= 1


def test_metadata_1_means_none_by_an_empty_list(node):
    answer = Client(node.bootstrap).call(METADATA, 1, struct.pack(">i", 0))
    for _ in range(answer.number("i")):
        answer.take(4), answer.string(), answer.take(4), answer.string()
    answer.take(4)
    assert answer.number("i") == 0


def test_bytes_behind_a_request_are_passed_over(node):
    answer = Client(node.bootstrap).call(METADATA, 1, struct.pack(">i", 0) + b"left over")
    assert answer.number("i") == 1


def test_answers_come_in_the_order_of_requests(node):
    client = Client(node.bootstrap)
    body = client.produce_body("traps", 0, record_batch([b"pipelined"]))
    sent = [client.send(PRODUCE, 3, body) if i % 3 else client.send(API_VERSIONS, 0, b"") for i in range(60)]
    assert [client.receive()[0] for _ in sent] == sent


def test_produce_without_acks_is_not_answered(node):
    client = Client(node.bootstrap)
    client.send(PRODUCE, 3, client.produce_body("traps", 0, record_batch([b"fire and forget"]), acks=0))
    assert client.call(API_VERSIONS, 0, b"").number("h") == 0


def test_acks_of_2_are_refused(node):
    assert Client(node.bootstrap).produce("traps", 0, record_batch([b"v"]), acks=2)[0] == INVALID_REQUIRED_ACKS


def test_a_wrong_checksum_is_a_corrupt_message(node):
    batch = bytearray(record_batch([b"value"]))
    batch[-1] ^= 1
    assert Client(node.bootstrap).produce("traps", 0, bytes(batch))[0] == CORRUPT_MESSAGE


def test_a_count_that_lies_is_refused_and_nothing_is_stored(node):
    client = Client(node.bootstrap)
    honest = record_batch([b"one", b"two"])
    assert client.produce("traps", 0, honest)[0] == 0  # and so all that was sent without acks is there, too
    before = client.fetch("traps", 0, 0)[1]
    records = honest[61:]
    lying = record_batch([b"", b"", b""], payload=records)
    assert client.produce("traps", 0, lying)[0] != 0
    assert client.fetch("traps", 0, 0)[1] == before


def test_a_batch_above_the_limit_is_too_large(node):
    assert Client(node.bootstrap).produce("traps", 0, record_batch([b"x" * 1_100_000]))[0] == MESSAGE_TOO_LARGE


def test_an_unknown_partition_is_named_so(node):
    assert Client(node.bootstrap).produce("traps", 7, record_batch([b"v"]))[0] == UNKNOWN_TOPIC
    assert Client(node.bootstrap).produce("nowhere", 0, record_batch([b"v"]))[0] == UNKNOWN_TOPIC


def test_a_record_from_the_future_is_refused(node):
    ahead = int(time.time() * 1000) + 7_200_000
    assert Client(node.bootstrap).produce("traps", 0, record_batch([b"v"], first_timestamp=ahead))[0] == INVALID_TIMESTAMP


def test_a_retried_batch_gets_its_first_offset_and_a_gap_is_refused(node):
    client = Client(node.bootstrap)

    def producer_id():
        answer = client.call(INIT_PRODUCER_ID, 0, string(None) + struct.pack(">i", 60000))
        answer.take(4)
        found = answer.number("h"), answer.number("q"), answer.number("h")
        return found[0] != COORDINATOR_LOAD_IN_PROGRESS and found  # real Kafka's first answer, while it fetches a block of ids
    code, producer, epoch = wait_until(producer_id, "a block of producer ids")
    assert code == 0 and producer >= 0
    batch = record_batch([b"a", b"b"], producer=(producer, epoch, 0))
    code, offset = client.produce("traps", 1, batch)
    assert code == 0
    assert client.produce("traps", 1, batch) == (0, offset)
    assert client.produce("traps", 1, record_batch([b"c"], producer=(producer, epoch, 5)))[0] == OUT_OF_ORDER_SEQUENCE
    assert client.produce("traps", 1, record_batch([b"c"], producer=(producer, epoch, 2))) == (0, offset + 2)


def test_what_is_sent_behind_a_batch_that_is_refused_for_now_waits_for_it(node):
    """Else it would stand before it, or librdkafka would begin a new producer epoch and repeat what is stored."""
    client, both = Client(node.bootstrap), [record_batch([b"%d" % i], producer=(4711, 0, i)) for i in range(2)]
    assert client.produce("late", 0, both[0])[0] == UNKNOWN_TOPIC
    assert Client(node.bootstrap).create_topic("late") == 0
    wait_until(lambda: Client(node.bootstrap).fetch("late", 0, 0)[0] == 0, "the topic")
    assert client.produce("late", 0, both[1])[0] == UNKNOWN_TOPIC
    assert [client.produce("late", 0, batch) for batch in both] == [(0, 0), (0, 1)]


def test_a_fetch_from_the_middle_of_a_batch_returns_it_whole_even_above_the_limit(node):
    client = Client(node.bootstrap)
    code, base = client.produce("traps", 2, record_batch([b"%d" % i + b"x" * 100 for i in range(10)]))
    assert code == 0
    code, _, data = client.fetch("traps", 2, base + 5, max_bytes=10)
    assert code == 0 and next(batches(data))[0] == base and len(next(batches(data))[1]) == 10
    assert client.fetch("traps", 2, base + 11)[0] == OFFSET_OUT_OF_RANGE


def test_an_empty_fetch_waits_and_wakes_on_a_record(node):
    waiting, sending = Client(node.bootstrap), Client(node.bootstrap)
    end = waiting.fetch("traps", 0, 0)[1]
    began = time.monotonic()
    with in_time("the end of an empty fetch"):
        assert waiting.fetch("traps", 0, end, wait_ms=300)[2] == b"" and time.monotonic() - began > 0.25
    body = struct.pack(">iiiibi", -1, 600_000, 1, 1 << 20, 0, 1) + string("traps") + struct.pack(">iiqi", 1, 0, end, 1 << 20)
    waiting.send(1, 4, body)
    assert not select.select([waiting.socket], [], [], 0.1)[0], "the fetch did not wait for a record"
    assert sending.produce("traps", 0, record_batch([b"wake up"]))[0] == 0
    assert b"wake up" in waiting.receive(1, 4)[1].data


def test_hostile_frames_close_the_connection_and_nothing_else(node):
    frames = [struct.pack(">i", -1), struct.pack(">i", 0x7FFFFFFF), struct.pack(">i", 200 << 20), b"GET / HTTP/1.1\r\n\r\n",
              struct.pack(">ihhih", 10, 999, 0, 1, -1), struct.pack(">ihhihi", 14, METADATA, 1, 1, -1, 0x7FFFFFFF),
              struct.pack(">ihhih", 10, PRODUCE, 2, 1, -1), struct.pack(">ihhih", 10, METADATA, 99, 1, -1),
              struct.pack(">i", 3) + b"abc",
              struct.pack(">ihhih", 15, METADATA, 12, 1, -1) + b"\0" + uvarint(0xFFFFFFFF)]
    for frame in frames:
        client = Client(node.bootstrap)
        client.socket.sendall(frame)
        assert closed(client), frame
    assert Client(node.bootstrap).call(API_VERSIONS, 0, b"").number("h") == 0


def test_a_slow_reader_and_a_silent_peer_hold_up_nobody(node):
    silent = Client(node.bootstrap)
    silent.socket.sendall(struct.pack(">i", 1000) + b"half a frame")
    slow = Client(node.bootstrap)
    slow.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    filler, large = Client(node.bootstrap), record_batch([b"y" * 500_000])
    for _ in range(20):
        assert filler.produce("traps", 2, large)[0] == 0
    body = struct.pack(">iiiibi", -1, 0, 1, 50 << 20, 0, 1) + string("traps") + struct.pack(">iiqi", 1, 2, 0, 50 << 20)
    for _ in range(50):
        slow.send(1, 4, body)
    with in_time("a produce beside them"):
        for _ in range(20):
            assert filler.produce("traps", 0, record_batch([b"quick"]))[0] == 0
    # The node did not have to close them first.
    assert not select.select([silent.socket], [], [], 0)[0]
    assert slow.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == TCP_ESTABLISHED
    silent.close(), slow.close()


def test_connections_that_come_and_go_leave_nothing_behind(node):
    for _ in range(300):
        Client(node.bootstrap).close()
    assert Client(node.bootstrap).call(API_VERSIONS, 0, b"").number("h") == 0


@pytest.mark.cluster(shared=False)
def test_an_address_has_its_share_of_a_controllers_connections_too(node, cli):
    def set_limit(*change):
        cli("config", "set", "broker", "default", *change)

    def served(client):
        try:
            return client.call(API_VERSIONS, 0, b"").number("h") == 0
        except OSError:
            return False

    def count():
        clients = [Client(f"127.0.0.1:{node.controller_port}") for _ in range(25)]
        return sum([served(client) for client in clients])

    assert count() == 25
    set_limit("max.connections.per.ip=20")
    wait_until(lambda: count() == 20, "the limit")
    set_limit("--unset", "max.connections.per.ip")
    wait_until(lambda: count() == 25, "the end of the limit")


@pytest.mark.cluster(shared=False)
def test_a_coordinator_that_cannot_load_says_so(node):
    """A malformed record of a known kind, which only the admin client can write; as in Kafka, what it said is not
    skipped."""
    def find(group):
        return Client(node.bootstrap).call(FIND_COORDINATOR, 0, string(group)).number("h")

    def get(path):
        return urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}{path}", timeout=WAIT_SECONDS).read().decode()

    node.stop()
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    wait_until(lambda: find("poisoned") == 0, "a coordinator")
    assert get("/health/ready") == "ready\n"
    key = struct.pack(">h", 2) + string("poisoned")
    odd = record_batch([b"v", b"v"], keys=[b"\0", b"\x75\x75"])  # these are passed over
    client = Client(node.bootstrap)
    for batch in (odd, record_batch([b"\0\3 malformed"], keys=[key])):
        answer = client.call(PRODUCE, 3, client.produce_body("__consumer_offsets", 0, batch), "__admin_client")
        assert client.produce_answer(answer)[0] == 0
    node.stop(), node.start()
    wait_until(lambda: "__consumer_offsets-0 cannot be loaded" in get("/health/ready"), "a word about it")
    assert find("poisoned") == COORDINATOR_NOT_AVAILABLE
    assert 'kafka_server_group_coordinator_metrics_num_partitions{state="failed"} 1' in get("/metrics")
    assert "coordinator failed to load, will retry" in node.log.read_text()


@pytest.mark.staged
@pytest.mark.cluster(shared=False, transaction_state_log_num_partitions=1)
def test_a_transaction_coordinator_that_cannot_load_says_so(node):
    def readiness():
        return urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/health/ready", timeout=WAIT_SECONDS).read().decode()

    client = Client(node.bootstrap)
    wait_until(lambda: client.call(FIND_COORDINATOR, 1, string("a") + b"\1").take(6)[4:] == b"\0\0", "a coordinator")
    batch = record_batch([b"\0\0 malformed"], keys=[struct.pack(">h", 0) + string("a")])
    response = client.call(PRODUCE, 3, client.produce_body("__transaction_state", 0, batch), "__admin_client")
    assert client.produce_answer(response)[0] == 0
    node.stop()
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    wait_until(lambda: "coordinator failed to load" in node.log.read_text(), "the failure")
    assert "__transaction_state-0 cannot be loaded" in readiness()


def test_sasl_authenticate_at_a_plaintext_listener_names_the_cause(node):
    code, message, _, _ = Client(node.bootstrap).authenticate(b"\0alice\0wonder")
    assert (code, message) == (ILLEGAL_SASL_STATE, "this listener does not use SASL authentication")


def test_an_unknown_resource_type_fails_each_resource_of_describe_configs(node):
    resources = [(2, "traps"), (64, "other")]
    body = struct.pack(">i", 2) + b"".join(bytes([kind]) + string(name) + struct.pack(">i", -1) for kind, name in resources)
    response = Client(node.bootstrap).call(DESCRIBE_CONFIGS, 1, body + b"\0")
    response.take(4)
    results = [(response.number("h"), response.string(), response.number("b"), response.string(), response.number("i"))
               for _ in range(response.number("i"))]
    assert results == [(INVALID_REQUEST, "Unsupported resource type in the request.", *resource, 0) for resource in resources]
