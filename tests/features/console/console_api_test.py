# SPDX-License-Identifier: Apache-2.0
"""Calls every operation of the console's API on a cluster of three nodes, and checks what it returns and changes.
console_client.py checks each response against the OpenAPI description. console_security_test.py has the guards.
The cases share the cluster, and the last three use what the others have left."""
import contextlib
import os

import confluent_kafka
import pytest

import wire
from cairn_process import CAIRN, run
from command_line import Cli
from console_client import API, HOSTILE, OPERATIONS, SPECIFICATION, SUCCEEDED, Console, arguments_of, content, parse, violations
from findings import AN_HOUR_MS, Member, NamedClient, now_ms, repeating
from left_open import Producer
from module_cluster import module_cluster
from protection import ADMIN, PASSWORD, add_authorizer
from share_streams_wire import NewerGroup
from transaction_wire import coordinator_of
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import record_batch, varint

pytestmark = pytest.mark.seconds(35)

BEYOND_DOUBLE = 2**53 + 1
LARGEST = 2**63 - 1
# UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER and NOT_ENOUGH_REPLICAS: nothing was written.
NOT_WRITTEN = (3, 6, 19)
ON_NODE_1 = ("--assign", "1,2,3")
# The members of the cases send heartbeats only on request.
LONG_SESSIONS = {f"group.{kind}.{key}.timeout.ms": AN_HOUR_MS for kind in ("consumer", "share", "streams")
                 for key in ("session", "max.session")}


class Site:
    """A running cluster with a logged-in console on each node. The test's own clients use a listener without a login."""

    def __init__(self, cluster):
        self.nodes, self.directory = cluster.nodes, cluster.directory
        self.cairn = Cli(self.nodes[0].bootstrap)
        self.consoles = [Console(node.http_port).log_in(ADMIN, PASSWORD) for node in self.nodes]
        self.console = self.consoles[0]

    def create(self, topic, partitions=1, replicas=3, **configs):
        with contextlib.closing(wire.Client(self.nodes[0].bootstrap)) as client:
            wait_until(lambda: client.create_topic(topic, partitions, replicas, **configs) == 0, f"the creation of {topic}")
        self.await_topic(topic)

    def await_topic(self, topic):
        """Until every broker knows the topic and its leaders serve it."""
        for node in self.nodes:
            with contextlib.closing(wire.Client(node.bootstrap)) as client:
                for index, (leader, _) in eventually(lambda: client.partitions(topic)).items():
                    if self.nodes[leader - 1] is node:
                        wait_until(lambda: client.latest_offset(topic, index) is not None, f"the leader of {topic}-{index}")

    def leaders(self, topic):
        with contextlib.closing(wire.Client(self.nodes[0].bootstrap)) as client:
            return [leader for _, (leader, _) in sorted(client.partitions(topic).items())]

    def write(self, topic, partition, batch):
        def attempt():
            with contextlib.closing(wire.Client(self.nodes[self.leaders(topic)[partition] - 1].bootstrap)) as client:
                code, _ = client.produce(topic, partition, batch)
            assert code == 0 or code in NOT_WRITTEN, code
            return code == 0
        wait_for_records(attempt, f"a write to {topic}-{partition}")

    def fill(self, topic, *counts):
        """A new topic with this many records in each partition, all an hour old."""
        self.create(topic, len(counts))
        for partition, count in enumerate(counts):
            self.write(topic, partition, record_batch([b"record"] * count, now_ms() - AN_HOUR_MS))

    def coordinator(self, name, kind=0):
        with contextlib.closing(wire.Client(self.nodes[0].bootstrap)) as client:
            found = wait_until(lambda: (one := coordinator_of(client, name, kind))[0] == 0 and one, f"a coordinator of {name}")
        return self.nodes[found[1] - 1]

    def member(self, group, topic, client_id="worker"):
        return Member(self.coordinator(group).bootstrap, client_id, group, topic)

    def shell(self, command):
        """Runs a command that the console has shown, as an operator who pastes it."""
        environment = os.environ | {"PATH": f"{CAIRN.parent}:{os.environ['PATH']}", "CAIRN_BOOTSTRAP": self.nodes[0].bootstrap}
        printed = run("sh", "-c", command, stdin="", env=environment, cwd=self.directory, check=not command.startswith("cairn acl"))
        assert not (self.directory / "injected").exists(), command
        return printed


@pytest.fixture(scope="module")
def site(request):
    """At the end, node 1 must exit cleanly with open sessions.
    The long broker session timeout keeps a stall of a few seconds from fencing a broker and moving its leaderships."""
    with module_cluster(request, 3, stops=1, cairn_console_changes_enable="true", auto_leader_rebalance_enable="false",
                        offsets_topic_num_partitions=2, transaction_state_log_num_partitions=1,
                        share_coordinator_state_topic_num_partitions=1, transaction_partition_verification_enable="false",
                        broker_session_timeout_ms=90_000, **LONG_SESSIONS) as cluster:
        for id_, node in enumerate(cluster.nodes, 1):
            node.address = add_authorizer(node, alice="wonder")
            node.settings["broker.rack"] = f"rack-{id_}"
        yield Site(cluster.start())


def column(rows, *names):
    return [row[names[0]] if len(names) == 1 else tuple(row[name] for name in names) for row in rows]


def assert_equal(actual, expected):
    assert actual == expected, f"{actual!r} is not {expected!r}"


def await_equal(read, expected):
    eventually(lambda: assert_equal(read(), expected))


def one_record(timestamp, key, value, *headers):
    """A batch of one record that may have headers."""
    def sized(data):
        return varint(-1) if data is None else varint(len(data)) + data
    body = bytes(3) + sized(key) + sized(value) + varint(len(headers)) + b"".join(sized(name) + sized(one) for name, one in headers)
    return record_batch([value], timestamp, payload=varint(len(body)) + body)


def records_of(console, topic, **arguments):
    """(key, value, headers) of each record."""
    return [(content(one["key"]), content(one["value"]), [(header["name"], content(header["value"])) for header in one["headers"]])
            for page in console.browse(topic, from_="oldest", **arguments) for one in page["items"]]


# ---- the description ----

def test_the_validator_rejects_what_the_schema_does_not_allow():
    schema = {"$ref": "#/components/schemas/GroupOffset"}
    good = {"topic": "t", "partition": 0, "committed": "1", "end": None, "lag": None, "lag_seconds": 0.5, "wait_seconds": 0.5,
            "owner": None}
    assert_equal(list(violations(schema, good)), [])
    for change in ({"more": 1}, {"committed": 1}, {"committed": "1e3"}, {"partition": True}, {"partition": BEYOND_DOUBLE}, {"topic": None}):
        assert list(violations(schema, good | change)), change
    assert list(violations(schema, {"topic": "t"}))


def test_the_broker_serves_its_description_and_the_session(site):
    browser = Console(site.nodes[1].http_port)
    assert_equal(browser.get("/openapi.json"), SPECIFICATION)
    session = browser.get("/session")
    assert_equal(column([session], "login_required", "user", "changes_enabled", "node_id"), [(True, None, True, 2)])
    assert session["version"] in run(CAIRN, "--version"), session
    assert_equal(browser.log_in("alice", "wonder").get("/session")["user"], "alice")
    assert_equal(browser.post("/logout")["user"], None)
    assert_equal(browser.get("/session")["user"], None)


def test_invalid_arguments_are_rejected_by_name(site):
    console = site.console
    site.create("arguments")
    topic = {"topic": "arguments"}
    wrong = []
    for path, arguments, status, named in (
            ("/topics", {"limit": 0}, 400, "limit"), ("/topics", {"limit": 501}, 400, "limit"), ("/topics", {"offset": -1}, 400, "offset"),
            ("/topics", {"sort": "color"}, 400, "sort"), ("/topics", {"serach": "a"}, 400, "serach"), ("/topic", {}, 400, "name"),
            ("/topic", {"name": "missing"}, 404, "missing"), ("/topic", {"name": b"\xff\xf0"}, 404, "topic"),
            ("/group", {"id": "missing"}, 404, "missing"), ("/broker", {"id": 9}, 404, "9"), ("/broker", {"id": 2**32 + 1}, 400, "id"),
            ("/configs", {"kind": "topic", "name": "missing"}, 404, "missing"), ("/configs", {"kind": "broker", "name": 9}, 404, "9"),
            ("/events", {"kinds": "weather"}, 400, "weather"), ("/findings", {"kind": "weather", "name": "a"}, 400, "weather"),
            ("/records", {"topic": "missing"}, 404, "missing"), ("/records", topic | {"partition": 1}, 404, "arguments-1"),
            ("/records", topic | {"from": "offset"}, 400, "at"), ("/records", topic | {"from": "time", "at": LARGEST + 1}, 400, "at"),
            ("/records", topic | {"cursor": "0.x"}, 400, "cursor"), ("/records", topic | {"cursor": "7.0"}, 404, "arguments-7"),
            ("/records", topic | {"search": "(", "regex": True}, 400, "search"),
            ("/record", topic | {"partition": 0, "offset": 0}, 404, "offset 0"),
            ("/record", topic | {"partition": 0, "offset": 5}, 404, "offset 5")):
        rejection = console.rejection("GET", path, arguments)
        wrong += [] if rejection.status == status and named in rejection.message else [(path, arguments, rejection)]
    for body in (b"", b"[]", b'{"name":', b'{"name":"\xff"}', b'{"name":["a"]}', b'{"name":"arguments","previwe":true}',
                 b'{"name":"arguments","preview":"yes"}', b'{"name":"arguments","preview":""}', b'{"name":"arguments","preview":null}'):
        response = console.request("POST", f"{API}/topic/delete", body)
        wrong += [] if response.status == 400 and parse(response.body)["error"]["message"] else [(body, response.status)]
    assert not wrong, wrong
    assert_equal(console.request("POST", f"{API}/topic/delete?preview=true", b'{"name":"arguments"}').status, 400)
    assert_equal(console.request("GET", f"{API}/topics?search=%f").status, 400)
    assert_equal(console.request("GET", f"{API}/nothing").status, 404)
    assert site.leaders("arguments")


# ---- brokers and topics ----

def test_every_broker_shows_the_whole_cluster(site):
    site.fill("whole", 1, 2, 3)
    leaders = site.leaders("whole")

    def check(console):
        brokers, overview = console.get("/brokers"), console.get("/overview")
        assert_equal(column(brokers["items"], "id", "address", "rack", "state"),
                     [(id_, node.address, f"rack-{id_}", "running") for id_, node in enumerate(site.nodes, 1)])
        for broker, node in zip(brokers["items"], site.nodes):
            assert_equal(column(broker["disks"], "path", "state"), [(str(node.directory / "data"), "online")])
            assert broker["version"] and broker["started"] <= brokers["as_of"] and 0 < broker["leaders"] < broker["replicas"], broker
            assert int(broker["disks"][0]["total_bytes"]) > int(broker["disks"][0]["log_bytes"]) > 0, broker
        assert_equal(sorted(column(brokers["quorum"]["members"], "role")), ["leader", "voter", "voter"])
        assert_equal(column([overview], "brokers", "brokers_down", "offline", "controller"), [(3, 0, 0, brokers["quorum"]["leader"])])
        assert_equal(console.get("/broker", id=3)["broker"]["address"], site.nodes[2].address)
        assert_equal(column(console.get("/topic", name="whole")["partitions"]["items"], "leader", "end"), list(zip(leaders, "123")))
        assert_equal(len(records_of(console, "whole")), 6)
        return overview["cluster_id"]
    assert_equal(len({eventually(lambda: check(console)) for console in site.consoles}), 1)


def test_the_balance_shows_the_distribution_and_the_proposed_moves(site):
    site.cairn("topic", "create", "gathered", *["--assign", "1,2"] * 24)

    def check(console):
        balance = console.get("/balance")
        assert_equal(column(balance["brokers"], "id", "rack", "state"), [(id_, f"rack-{id_}", "live") for id_ in (1, 2, 3)])
        assert balance["mode"] == "on" and not balance["balancing"] and not balance["in_progress"], balance
        assert any(move["topic"] == "gathered" and 3 in move["to"] and move["text"] for move in balance["moves"]), balance
        assert balance["brokers"][2]["planned"]["replicas"] > balance["brokers"][2]["now"]["replicas"], balance
    eventually(lambda: check(site.consoles[0]))


def test_topics_are_paged_sorted_and_filtered(site):
    site.fill("list-a", 50, 50)
    site.fill("list-b", 1, 1, 1)
    site.fill("List-c", 20)
    site.coordinator("any")
    console = site.console

    def names(**arguments):
        return column(console.items("/topics", search="LIST-", **arguments), "name")
    await_equal(lambda: names(sort="size"), ["list-b", "List-c", "list-a"])
    assert_equal(names(), ["List-c", "list-a", "list-b"])
    assert_equal(names(order="desc"), ["list-b", "list-a", "List-c"])
    assert_equal(names(sort="partitions", order="desc"), ["list-b", "list-a", "List-c"])
    assert_equal(names(sort="partitions", offset=1, limit=1), ["list-a"])
    assert_equal(names(sort="under_replicated", order="desc"), names())
    assert_equal(column([console.get("/topics", search="list-", offset=3)], "total", "items"), [(3, [])])
    await_equal(lambda: column(console.items("/topics", search="__consumer", internal=True), "name", "internal"),
                [("__consumer_offsets", True)])
    assert_equal(console.items("/topics", search="__consumer"), [])

    def check_detail():
        detail = console.get("/topic", name="list-b", offset=1, limit=5)
        assert_equal(column([detail["topic"]], "partitions", "replication_factor", "under_replicated", "offline"), [(3, 3, 0, 0)])
        assert_equal((detail["brokers"], detail["partitions"]["total"]), ([1, 2, 3], 3))
        size = len(record_batch([b"record"]))
        assert_equal(column(detail["partitions"]["items"], "index", "start", "end", "size"), [(n, "0", "1", str(size)) for n in (1, 2)])
        assert_equal(detail["topic"]["size"], str(3 * size))
        assert all(sorted(one["isr"]) == sorted(one["replicas"]) == [1, 2, 3] for one in detail["partitions"]["items"]), detail
    eventually(check_detail)


def test_configuration_shows_its_source(site):
    site.create("sourced", retention_ms=271828)
    rows = site.console.items("/configs", kind="topic", name="sourced", limit=500)
    assert_equal(column(rows[:1], "name", "value", "source"), [("retention.ms", "271828", "topic")])
    sources = {name: rest for name, *rest in column(rows, "name", "value", "source")}
    assert_equal((sources["min.insync.replicas"][0], sources["cleanup.policy"]), ("2", ["delete", "default"]))
    assert all(column(rows, "documentation")), rows
    assert_equal(site.console.items("/configs", kind="topic", name="sourced", offset=2, limit=3), rows[2:5])
    assert_equal(column(site.console.items("/configs", kind="broker", name=3, search="broker.rack"), "value", "source", "read_only"),
                 [("rack-3", "file", True)])


def test_traffic_shows_in_rates_and_charts(site):
    site.create("busy")
    site.create("busy-not")
    leader, = site.leaders("busy")

    def check():
        listed = site.console.items("/topics", search="busy", sort="records_in", order="desc")
        assert_equal(len(listed), 2)
        busy, idle = listed
        assert busy["name"] == "busy" and (busy["bytes_in"] or 0) > 100 * (busy["records_in"] or 0) > 0, busy
        assert_equal(column([idle], "records_in", "bytes_in"), [(0, 0)])
        for points in (site.console.get("/overview")["traffic"], site.console.get("/broker", id=leader)["traffic"]):
            assert any(one["bytes_in"] > one["records_in"] > 0 and one["produce_p99_ms"] for one in points), points
            assert_equal(column(points, "time"), sorted(set(column(points, "time"))))
    with repeating(lambda: site.write("busy", 0, record_batch([bytes(100)])), 0.3):
        eventually(check)


# ---- records ----

def test_records_are_browsed_from_an_offset_or_a_time(site):
    site.create("browsed", 2)
    console, start = site.console, now_ms() - AN_HOUR_MS
    for n in range(12):
        site.write("browsed", n % 2, one_record(start + n, None, b"%d" % n))

    def numbers(page):
        return [int(content(one["value"])) for one in page["items"]]

    def read(**arguments):
        return [n for page in console.browse("browsed", **arguments) for n in numbers(page)]

    def full_pages(expected, **arguments):
        """A page that takes more than 250 ms may be shorter than its limit. Every attempt must have all records."""
        def attempt():
            pages = list(console.browse("browsed", limit=5, **arguments))
            assert_equal([n for page in pages for n in numbers(page)], expected)
            return [len(page["items"]) for page in pages] == [5, 5, 2] and pages
        return wait_for_records(attempt, "full pages")
    assert_equal(read(from_="oldest"), list(range(12)))
    assert_equal(read(limit=4), [8, 9, 10, 11])
    assert_equal(read(from_="offset", at=4), [8, 9, 10, 11])
    assert_equal(read(from_="offset", at=3, partition=1), [7, 9, 11])
    assert_equal(read(from_="time", at=start + 7), [7, 8, 9, 10, 11])
    assert_equal(read(from_="time", at=start + 12) + read(from_="offset", at=LARGEST), [])
    pages = full_pages(list(range(12)), from_="oldest")
    assert_equal([numbers(page) for page in pages], [[0, 1, 2, 3, 4], [5, 6, 7, 8, 9], [10, 11]])
    assert_equal(column(pages, "remaining", "problems"), [("7", []), ("2", []), ("0", [])])
    assert_equal(column(pages[0]["items"][3:4], "partition", "offset", "timestamp"), [(1, "1", str(start + 3))])

    pages = full_pages(list(range(12))[::-1], direction="backward")
    assert_equal([numbers(page) for page in pages], [[11, 10, 9, 8, 7], [6, 5, 4, 3, 2], [1, 0]])
    assert_equal(read(direction="backward", from_="offset", at=2), [3, 2, 1, 0])
    assert_equal(read(direction="backward", search="1"), [11, 10, 1])
    await_equal(lambda: console.get("/topic", name="browsed")["topic"]["records"], "12")

    tail = console.get("/records", topic="browsed", from_="end")
    assert_equal(console.get("/records", topic="browsed", cursor=tail["cursor"], wait=True)["items"] + tail["items"], [])
    site.write("browsed", 1, one_record(None, None, b"12"))
    assert_equal(numbers(site.consoles[1].get("/records", topic="browsed", cursor=tail["cursor"], wait=True)), [12])


def test_the_newest_records_come_first_although_batches_are_large(site):
    site.cairn("topic", "create", "bulky", *["--assign", "1,2,3"] * 6)
    site.await_topic("bulky")
    start = now_ms()
    for age in range(12, 0, -1):
        site.write("bulky", -age % 6, record_batch([b"%d" % age + bytes(20_000)] * 30, start - age))
    for arguments in ({"limit": 70}, {"search": "1"}):
        pages = list(site.console.browse("bulky", direction="backward", **arguments))
        listed = [one for page in pages for one in page["items"]]
        assert_equal(len(set(column(listed, "partition", "offset"))), len(listed))
        ages = [int(content(one["value"]).rstrip(b"\0")) for one in listed]
        expected = [age for age in range(1, 13) for _ in range(30) if arguments.get("search", "") in str(age)]
        # A machine that stalls makes the console give up the order, and say so.
        assert_equal(sorted(ages) if any(column(pages, "problems")) else ages, expected)


def test_records_are_searched_in_keys_values_and_headers(site):
    site.create("searched")
    for record in ((b"needle", b"0"), (None, b"\xff\0a needle"), (b"2", None, (b"needle", None)), (b"3", b"3", (b"trace", b"needle")),
                   (b"4", b"n.edle"), (b"5", "größe".encode(), (b"\xff", b""))):
        site.write("searched", 0, one_record(None, *record))

    def found(search, **arguments):
        pages = site.console.browse("searched", from_="oldest", search=search, **arguments)
        return [int(one["offset"]) for page in pages for one in page["items"]]
    assert_equal([found("needle", in_=part) for part in ("all", "key", "value", "headers")], [[0, 1, 2, 3], [0], [1], [2, 3]])
    assert_equal(found("needle", limit=1), [0, 1, 2, 3])
    assert_equal((found("n.edle"), found("n.edle", regex=True), found(r"^\d$", regex=True, in_="value")), ([4], [0, 1, 2, 3, 4], [0, 3]))
    assert_equal((found("öß"), found("gr..e", regex=True), found(b"\xff\0")), ([5], [5], [1]))
    assert_equal(sum(column(site.console.browse("searched", from_="oldest", search="absent"), "scanned")), 6)
    assert_equal(records_of(site.console, "searched")[1:3], [(None, b"\xff\0a needle", []), (b"2", None, [("needle", None)])])


def test_a_large_record_is_truncated_but_searched_and_downloaded_whole(site):
    site.create("large")
    value = bytes(range(256)) * 200 + b"the end"
    site.write("large", 0, record_batch([b"first", value], keys=[None, b"\0key"], attributes=wire.GZIP))
    (shown,) = (one for page in site.console.browse("large", search="the end") for one in page["items"])
    assert shown["value"]["truncated"] and shown["value"]["size"] == len(value) and not shown["key"]["truncated"], shown
    assert value.startswith(content(shown["value"])) and len(content(shown["value"])) < len(value)
    assert site.console.get("/record", topic="large", partition=0, offset=1) == value
    assert_equal(site.console.get("/record", topic="large", partition=0, offset=1, part="key"), b"\0key")
    whole = site.console.get("/record", topic="large", partition=0, offset=1, part="record")
    assert shown["truncated"] and not whole["truncated"] and content(whole["value"]) == value


def test_records_of_transactions_are_marked(site):
    site.create("marked")
    producer = confluent_kafka.Producer({"bootstrap.servers": site.nodes[0].bootstrap, "transactional.id": "marking",
                                         "transaction.timeout.ms": 900_000})
    producer.init_transactions(WAIT_SECONDS)
    for name, end in (("committed", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", producer.flush)):
        producer.begin_transaction()
        producer.produce("marked", name)
        assert producer.flush(WAIT_SECONDS) == 0
        end(WAIT_SECONDS)
    site.write("marked", 0, record_batch([b"plain"]))

    def marks(**arguments):
        pages = site.console.browse("marked", **arguments)
        return [(content(one["value"]), one.get("transaction")) for page in pages for one in page["items"]]
    expected = [(name.encode(), name) for name in ("committed", "aborted", "open")] + [(b"plain", None)]
    await_equal(lambda: marks(from_="oldest"), expected)
    assert_equal(marks(direction="backward", limit=1), expected[::-1])
    producer.abort_transaction(WAIT_SECONDS)
    await_equal(lambda: marks(from_="oldest")[2], (b"open", "aborted"))


def test_numbers_of_64_bits_are_exact(site):
    console = site.console
    console.post("/topic/create", name="exact", configs={"message.timestamp.after.max.ms": str(LARGEST), "retention.bytes": LARGEST - 1})
    site.await_topic("exact")
    assert_equal(column(console.items("/configs", kind="topic", name="exact", search="retention.bytes", limit=1), "value"),
                 [str(LARGEST - 1)])
    value = b'{"id": %d}' % LARGEST
    for timestamp in (BEYOND_DOUBLE - 1, BEYOND_DOUBLE):
        site.write("exact", 0, one_record(timestamp, None, value))
    record, = console.items("/records", topic="exact", from_="time", at=BEYOND_DOUBLE)
    assert_equal((record["offset"], record["timestamp"], content(record["value"])), ("1", str(BEYOND_DOUBLE), value))
    site.member("exact", "exact").commit_at(LARGEST - 1)
    await_equal(lambda: column(console.items("/group/offsets", id="exact"), "committed", "end", "lag"), [(str(LARGEST - 1), "2", "0")])
    for at in (BEYOND_DOUBLE, str(BEYOND_DOUBLE)):
        change = console.post("/group/reset", id="exact", to="time", at=at, preview=True)
        assert_equal(column(change["offsets"], "from", "to"), [(str(LARGEST - 1), "1")])
        assert f"@{BEYOND_DOUBLE}" in change["command"], change


# ---- groups, clients and transactions ----

def test_groups_of_all_four_types_show_members_and_lag(site):
    site.fill("typed", 10, 10)
    console = site.console
    site.member("type-classic", "typed", "classic-worker").enter([0, 1]).commit_at(9).commit_at(2, partition=1)
    site.cairn("group", "reset", "type-share", "--share", "--topic", "typed", "--to", 8)
    consumer, share, streams = (NewerGroup(site.member(f"type-{kind}", "typed", f"{kind}-worker").client, f"type-{kind}", "typed")
                                for kind in ("consumer", "share", "streams"))
    epochs = {"consumer": consumer.full("m", 0)["epoch"], "share": share.share_heartbeat("m", 0, ["typed"])[2],
              "streams": streams.streams_heartbeat("m", 0, [], [("0", ["typed"], [], [], [], [], [])], process="p")[1]}
    assert_equal((consumer.commit("m", epochs["consumer"], 0), streams.commit("m", epochs["streams"], 1)), (0, 0))
    assert_equal(streams.commit("m", epochs["streams"], 0), 0)

    def check():
        # Assignments arrive with later heartbeats.
        epochs.update(consumer=consumer.heartbeat("m", epochs["consumer"])["epoch"], share=share.share_heartbeat("m", epochs["share"])[2],
                      streams=streams.streams_heartbeat("m", epochs["streams"])[1])
        assert_equal(column(console.items("/groups", search="type-"), "id", "type", "members", "topics", "lag"),
                     [(f"type-{kind}", kind, 1, ["typed"], lag)
                      for kind, lag in (("classic", "9"), ("consumer", "9"), ("share", "4"), ("streams", "18"))])
        for kind in ("classic", "consumer", "share", "streams"):
            assert_equal(column(console.items("/group/members", id=f"type-{kind}"), "client_id", "host", "partition_count", "partitions"),
                         [(f"{kind}-worker", "127.0.0.1", 2, ["typed-0", "typed-1"])])
            group, = console.items("/groups", topic="typed", type=kind)
            assert group["type"] == kind and 3599 <= (group["lag_seconds"] or 0) < 4200, group
            assert site.nodes[group["coordinator"] - 1] is site.coordinator(group["id"]), group
    eventually(check)
    assert_equal(column(console.items("/groups", search="type-", sort="lag", order="desc", limit=2), "id"),
                 ["type-streams", "type-classic"])
    assert_equal(column(console.items("/group/offsets", id="type-classic", sort="lag", order="desc"),
                        "partition", "committed", "end", "lag", "owner"),
                 [(1, "2", "10", "8", "classic-worker"), (0, "9", "10", "1", "classic-worker")])
    assert_equal(column(console.items("/group/offsets", id="type-consumer", search="typed-1"), "committed", "owner"),
                 [(None, "consumer-worker")])
    assert_equal(console.items("/group/members", id="type-classic", search="another"), [])


def test_a_group_shows_its_trend_and_its_history(site):
    site.fill("trend", 10)
    console = site.console
    member = site.member("trend", "trend").enter().commit_at(3)
    await_equal(lambda: column([console.get("/group", id="trend")["group"]], "state", "lag"), [("Stable", "7")])
    assert_equal(console.get("/group", id="trend")["assignor"], "range")
    member.commit_at(6).exit("the shift has ended")

    def check():
        detail = console.get("/group", id="trend")
        lags = column(detail["trend"], "lag")
        assert "7" in lags and lags[-1] == "4" and detail["group"]["state"] == "Empty", detail
        events = console.items("/events", group="trend", kinds="rebalance,group")
        assert any("the shift has ended" in one["text"] for one in events) and set(column(events, "group")) == {"trend"}, events
    eventually(check)
    assert_equal(set(column(console.items("/events", search="SHIFT has ended"), "group")), {"trend"})
    site.member("trend", "trend").commit_at(10)
    await_equal(lambda: column([console.get("/group", id="trend")["group"]], "lag", "lag_seconds"), [("0", 0)])
    await_equal(lambda: column(console.get("/findings", kind="group", name="trend")["findings"], "code"), ["offsets_reset"])


def test_connections_and_rejected_requests_name_the_client(site):
    site.create("strict", max_message_bytes=200)
    leader, = site.leaders("strict")
    clients = [NamedClient(node.bootstrap, f"counted-{id_}") for id_, node in enumerate(site.nodes, 1)]
    for count, client in zip((2, 3, 1), clients):
        for _ in range(count):
            client.call(wire.API_VERSIONS, 0, b"")
    await_equal(lambda: column(site.console.items("/connections", search="counted-", sort="requests"),
                               "broker", "client_id", "requests", "principal", "listener", "port"),
                [(id_, f"counted-{id_}", count, "User:ANONYMOUS", "PLAINTEXT", clients[id_ - 1].socket.getsockname()[1])
                 for id_, count in ((3, "1"), (1, "2"), (2, "3"))])
    assert_equal([column(site.console.items("/connections", client_id=name), "broker") for name in ("counted-", "counted-2")], [[], [2]])
    assert_equal([bool(site.console.items("/connections", search="cairn-console", internal=one)) for one in (False, True)],
                 [False, True])
    assert_equal(clients[leader - 1].produce("strict", 0, record_batch([bytes(300)]))[0], 10)
    await_equal(lambda: column(site.console.items("/events", topic="strict", kinds="rejected_request", broker=leader),
                               "code", "client_id", "reported_by"), [("MESSAGE_TOO_LARGE", f"counted-{leader}", leader)])
    assert_equal(site.console.items("/events", topic="strict", kinds="rejected_request", broker=leader % 3 + 1), [])
    assert_equal([bool(site.console.items("/events", client_id=name)) for name in ("counted-", f"counted-{leader}")], [False, True])
    finding = site.console.get("/findings", kind="client", name=f"counted-{leader}")["findings"][0]
    assert "max.message.bytes" in finding["cause"] + finding["next_command"], finding


def test_open_transactions_show_the_groups_that_they_block(site):
    site.fill("blocked", 2, 1)
    site.member("blocked", "blocked").commit_at(2)
    leaders = [Producer(site.nodes[leader - 1].bootstrap) for leader in site.leaders("blocked")]
    coordinator = Producer(site.coordinator("slow-writer", 1).bootstrap)
    owner = coordinator.own("slow-writer", 900_000)
    eventually(lambda: coordinator.add("slow-writer", owner, "blocked", 0))
    leaders[0].write("slow-writer", owner, "blocked", 0, [b"open"])
    leaders[1].leave_hanging(BEYOND_DOUBLE, "blocked", 1)

    def read(search):
        return column(site.console.items("/transactions", search=search),
                      "transactional_id", "producer_id", "partition", "start_offset", "state", "blocked_groups")
    opened = ("slow-writer", str(owner[0]), 0, "2", "open", ["blocked"])
    await_equal(lambda: read("blocked"), [(None, str(BEYOND_DOUBLE), 1, "1", "hanging", []), opened])
    assert_equal(read("slow-"), [opened])
    assert_equal(site.console.get("/findings", kind="topic", name="blocked")["findings"][0]["code"], "transaction_hanging")
    for command in column(site.console.items("/transactions", search="blocked"), "command"):
        site.shell(command)
    await_equal(lambda: read("blocked"), [])


def test_users_acls_and_quotas_are_listed_and_explained(site):
    console = site.console
    site.cairn("user", "set", "bob", stdin="bobs-password\n")
    site.cairn("acl", "allow", "--principal", "alice", "--operation", "Read", "--topic", "pay", "--prefix")
    site.cairn("acl", "deny", "--principal", "alice", "--operation", "Read", "--topic", "payroll", "--host", "127.0.0.7")
    site.cairn("quota", "set", "--user", "alice", "--default-client-id", "producer_byte_rate=1048576")
    await_equal(lambda: column(console.items("/users"), "name", "mechanism", "source"),
                [("admin", "PLAIN", "configuration"), ("alice", "PLAIN", "configuration"), ("bob", "SCRAM-SHA-512", "metadata")])
    assert_equal(column(console.items("/users", search="B"), "name"), ["bob"])
    await_equal(lambda: column(console.items("/acls"), "principal", "host", "permission", "operation", "resource_type", "pattern", "name"),
                [("User:alice", "*", "allow", "Read", "Topic", "prefixed", "pay"),
                 ("User:alice", "127.0.0.7", "deny", "Read", "Topic", "literal", "payroll")])
    assert_equal(column(console.items("/acls", search="roll"), "name"), ["payroll"])
    await_equal(lambda: column(console.items("/quotas", search="alice"), "entity", "key", "value"),
                [("client-id (default), user alice", "producer_byte_rate", 1048576)])
    for allowed, question in ((True, {"name": "payroll"}), (False, {"name": "payroll", "host": "127.0.0.7"}),
                              (False, {"name": HOSTILE, "resource_type": "Group"}), (False, {"resource_type": "Cluster"})):
        def check():
            verdict = console.get("/permission", **{"principal": "alice", "operation": "Read", "resource_type": "Topic"} | question)
            assert verdict["allowed"] == allowed and verdict["explanation"] in site.shell(verdict["command"]), verdict
        eventually(check)


# ---- changes: each is made once by the console and once by the command that its preview shows ----

def preview(site, path, **arguments):
    change = site.console.post(path, preview=True, **arguments)
    assert not change["applied"] and change["message"], change
    return change


def apply(site, path, **arguments):
    change = site.console.post(path, **arguments)
    assert change["applied"] and change["message"], change
    return change


def test_a_topic_is_created_configured_and_deleted(site):
    console = site.console
    # A name that looks like an option, and a value with commas and a space.
    by_console, by_command = "-changed-a", "--changed-b"

    def state(name):
        topic, rows = console.get("/topic", name=name)["topic"], console.items("/configs", kind="topic", name=name, limit=5)
        return topic["partitions"], topic["replication_factor"], {one["name"]: one["value"] for one in rows if one["source"] == "topic"}

    def change(path, **arguments):
        preview(site, path, name=by_console, **arguments)
        command = preview(site, path, name=by_command, **arguments)["command"]
        return lambda: (site.shell(command), apply(site, path, name=by_console, **arguments))

    configs = {"retention.ms": "5000000", "cleanup.policy": "compact,delete"}
    create = change("/topic/create", partitions=2, replication_factor=2, configs=configs)
    assert_equal(console.items("/topics", search="-changed-"), [])
    create()
    await_equal(lambda: [state(by_console), state(by_command)], [(2, 2, configs)] * 2)
    for arguments, status, named in (({"name": by_console}, 409, by_console), ({"name": HOSTILE}, 400, "name"),
                                     ({"name": "never", "replication_factor": 4}, 400, "4"),
                                     ({"name": "never", "configs": {"retention.ms": "soon"}}, 400, "retention.ms")):
        for is_preview in (True, False):
            rejection = console.rejection("POST", "/topic/create", arguments | {"preview": is_preview})
            assert rejection.status == status and named in rejection.message, (arguments, rejection)

    configure = change("/topic/configure", configs={"retention.ms": None, "segment.ms": "6000000"})
    assert_equal(console.rejection("POST", "/topic/configure", {"name": by_console, "configs": {"no.such": "1"}, "preview": True})[0], 400)
    delete = change("/topic/delete")
    assert_equal([state(by_console), state(by_command)], [(2, 2, configs)] * 2)
    configure()
    await_equal(lambda: [state(by_console), state(by_command)], [(2, 2, {"cleanup.policy": "compact,delete", "segment.ms": "6000000"})] * 2)
    delete()
    await_equal(lambda: console.items("/topics", search="-changed-"), [])
    assert_equal(console.rejection("POST", "/topic/delete", {"name": by_console}).status, 404)


def test_an_internal_topic_is_not_deleted(site):
    site.create("committed", 1)
    site.cairn("group", "reset", "kept", "--topic", "committed", "--to", "beginning")
    for is_preview in (True, False):
        rejection = site.console.rejection("POST", "/topic/delete", {"name": "__consumer_offsets", "preview": is_preview})
        assert rejection.status == 400 and "state of all groups" in rejection.message, rejection
    assert site.leaders("__consumer_offsets")
    await_equal(lambda: "committed offsets" in site.console.get("/topic", name="__consumer_offsets")["lost_on_deletion"], True)


def test_a_topic_is_protected_and_unprotected(site):
    def entry():
        return [one["protected_by"] for one in site.console.items("/topics", search="guarded")]

    site.create("guarded", 1)
    command = preview(site, "/topic/protect", name="guard*")["command"]
    await_equal(entry, [None])
    site.shell(command)
    apply(site, "/topic/protect", name="guarded")
    await_equal(entry, ["guard*"])
    for is_preview in (True, False):
        rejection = site.console.rejection("POST", "/topic/delete", {"name": "guarded", "preview": is_preview})
        assert rejection.code == "POLICY_VIOLATION" and "cairn.protected.topics" in rejection.message, rejection
    assert_equal(site.console.rejection("POST", "/topic/protect", {"name": HOSTILE}).status, 400)
    assert "guard* still protects" in apply(site, "/topic/unprotect", name="guarded")["message"]
    apply(site, "/topic/unprotect", name="guard*")
    await_equal(entry, [None])
    apply(site, "/topic/delete", name="guarded")


def test_a_record_is_produced(site):
    site.create("produced", 2)
    site.create("keyed", 3)
    expected = []
    for record in ({"key": HOSTILE, "value": HOSTILE + "\r\n", "headers": [(HOSTILE.replace("=", ""), HOSTILE), ("a", "1,b=2"), ("a", "")]},
                   {"key": "-k", "value": None, "headers": [("[a", "b,c]")]}, {"key": "", "value": ""}, {"key": None, "value": "\ufeff-n"}):
        arguments = record | {"topic": "produced", "headers": [{"name": name, "value": one} for name, one in record.get("headers", ())]}
        command = preview(site, "/record/produce", partition=1, **arguments)["command"]
        assert_equal(records_of(site.console, "produced", partition=1), expected)
        site.shell(command)
        assert f"produced-0 at offset {len(expected)}" in apply(site, "/record/produce", partition=0, **arguments)["message"]
        key, value = (None if record[part] is None else record[part].encode() for part in ("key", "value"))
        expected.append((key, value, [(name, one.encode()) for name, one in record.get("headers", ())]))
        by_console, by_command = (records_of(site.console, "produced", partition=index)[len(expected) - 1:] for index in (0, 1))
        assert by_console == by_command == expected[-1:], (command, by_console, by_command)
    site.shell(apply(site, "/record/produce", topic="keyed", key="k", value="v")["command"])
    first, second = column(site.console.items("/records", topic="keyed", from_="oldest"), "partition")
    assert_equal(first, second)
    for arguments in ({"topic": "not-created"}, {"topic": "produced", "partition": 2}):
        assert_equal(site.console.rejection("POST", "/record/produce", arguments | {"value": "v"}).status, 404)


def test_text_that_no_command_can_express_is_rejected(site):
    site.create("inexpressible")
    for record in ({"value": "a\0b"}, {"key": "a\0b", "value": "v"}, {"value": "v", "headers": [{"name": "a=b", "value": "c"}]}):
        assert_equal(site.console.rejection("POST", "/record/produce", record | {"topic": "inexpressible"}).status, 400)


def test_offsets_are_reset(site):
    site.create("reset", 2)
    start = now_ms() - AN_HOUR_MS
    for n in range(6):
        site.write("reset", n % 2, record_batch([b"a", b"b"], start + n))
    by_console, by_command = (site.member(f"-{HOSTILE}{name}", "reset").commit_at(1).commit_at(5, partition=1) for name in "ab")

    def committed(member):
        return [member.fetch(None, -1, partition)[1][0][0] for partition in (0, 1)]
    before = [1, 5]
    for goal, after in (({"to": "latest"}, [6, 6]), ({"to": "offset", "at": "3", "topic": "reset"}, [3, 3]),
                        ({"to": "time", "at": str(start + 3)}, [4, 2]), ({"to": "earliest"}, [0, 0]),
                        ({"to": "offset", "at": "1", "topic": "reset", "partition": 1}, [0, 1])):
        planned = preview(site, "/group/reset", id=by_command.name, **goal)
        assert_equal(column(planned["offsets"], "topic", "partition", "from", "to"),
                     [("reset", index, str(before[index]), str(after[index])) for index in (0, 1)[goal.get("partition", 0):]])
        assert_equal(committed(by_command), before)
        site.shell(planned["command"])
        assert_equal(apply(site, "/group/reset", id=by_console.name, **goal)["offsets"], planned["offsets"])
        assert_equal([committed(by_console), committed(by_command)], [after] * 2)
        before = after
    by_console.enter()
    assert_equal(site.console.rejection("POST", "/group/reset", {"id": by_console.name, "to": "latest"})[:2], (409, "NON_EMPTY_GROUP"))


def change_twice(site, path, key, names, **arguments):
    site.shell(preview(site, path, **{key: names[0]}, **arguments)["command"])
    apply(site, path, **{key: names[1]}, **arguments)


def test_partitions_are_added_and_a_group_is_deleted(site):
    names = ("-grown-a", "-grown-b")
    for name in names:
        site.create(name)
    members = [site.member(name, name).commit_at(0) for name in names]
    change_twice(site, "/topic/partitions", "name", names, partitions=3)
    await_equal(lambda: column(site.console.items("/topics", search="-grown-"), "partitions"), [3, 3])
    assert_equal(site.console.rejection("POST", "/topic/partitions", {"name": names[0], "partitions": 2, "preview": True}).status, 400)
    members[0].enter()
    assert_equal(site.console.rejection("POST", "/group/delete", {"id": names[0], "preview": True})[:2], (409, "NON_EMPTY_GROUP"))
    members[0].exit()
    change_twice(site, "/group/delete", "id", names)
    await_equal(lambda: site.console.items("/groups", search="-grown-"), [])


def test_acls_and_users_are_added_and_removed(site):
    console, names = site.console, ("-edited-a", "-edited-b")
    acl = {"operation": "Write", "resource_type": "Group", "name": HOSTILE, "pattern": "prefixed", "permission": "deny",
           "host": "127.0.0.7"}
    change_twice(site, "/acl/add", "principal", names, **acl)
    site.cairn("acl", "allow", f"--principal={names[1]}", "--operation", "Write", "--group", "kept")
    await_equal(lambda: [one for one in console.items("/acls", search="-edited-") if one["name"] != "kept"],
                [acl | {"principal": f"User:{name}"} for name in names])
    change_twice(site, "/acl/remove", "principal", names, **acl)
    await_equal(lambda: column(console.items("/acls", search="-edited-"), "name"), ["kept"])
    assert_equal(console.rejection("POST", "/acl/remove", acl | {"principal": names[0]}).status, 404)

    assert "hunter2" not in str(preview(site, "/user/set", name=names[0], password="hunter2"))
    assert_equal(console.items("/users", search="-edited-"), [])
    for name in names:
        apply(site, "/user/set", name=name, password="hunter2")
    await_equal(lambda: column(console.items("/users", search="-edited-"), "name", "mechanism"), [(one, "SCRAM-SHA-512") for one in names])
    change_twice(site, "/user/remove", "name", names)
    await_equal(lambda: console.items("/users", search="-edited-"), [])


def test_offsets_of_a_share_group_are_reset(site):
    site.fill("shared", 10)
    site.cairn("group", "reset", "shared", "--share", "--topic", "shared", "--to", 1)

    def await_start(offset):
        await_equal(lambda: column(site.console.items("/group/offsets", id="shared"), "committed"), [offset])
    site.shell(preview(site, "/group/reset", id="shared", to="offset", at="4")["command"])
    await_start("4")
    assert_equal(column(apply(site, "/group/reset", id="shared", to="offset", at="7")["offsets"], "from", "to"), [("4", "7")])
    await_start("7")


def test_preferred_leaders_are_elected(site):
    names = ("elected-a", "elected-b", "elected-c", "elected-d")
    site.cairn("topic", "create", *names, *ON_NODE_1)
    plan = ",".join(f'{{"topic":"{name}","partition":0,"replicas":[2,1,3]}}' for name in names)
    (site.directory / "plan.json").write_text(f'{{"version":1,"partitions":[{plan}]}}')
    site.cairn("cluster", "reassign", "--file", site.directory / "plan.json", "--wait")

    def leaders():
        return [site.leaders(name)[0] for name in names]
    eventually(lambda: assert_equal("of 1 " in preview(site, "/leaders/elect", topic=names[0])["message"], True))
    command = preview(site, "/leaders/elect", topic=names[1])["command"]
    assert_equal(leaders(), [1, 1, 1, 1])
    assert "of 1 " in apply(site, "/leaders/elect", topic=names[0])["message"]
    site.shell(command)
    await_equal(leaders, [2, 2, 1, 1])
    # With nothing to elect in its topic, the change must not extend to the others.
    apply(site, "/leaders/elect", topic=names[0])
    assert_equal(leaders(), [2, 2, 1, 1])
    site.shell(apply(site, "/leaders/elect")["command"])
    await_equal(leaders, [2, 2, 2, 2])


# ---- with the content that the other cases have left ----

def test_every_list_is_paged_and_sorted_by_each_column(site):
    site.fill("paged", 3, 1, 2)
    member = site.member("paged", "paged").enter()
    for partition in range(3):
        member.commit_at(0, partition)
    eventually(lambda: assert_equal(site.console.get("/group/offsets", id="paged")["total"], 3))
    required = {"/configs": {"kind": "broker", "name": 2}, "/group/members": {"id": "paged"}, "/group/offsets": {"id": "paged"}}
    for method, path in OPERATIONS:
        declared = arguments_of(method, path)
        if not {"offset", "search"} <= declared.keys():
            continue

        def get(**arguments):
            return site.console.get(path, **required.get(path, {}), **arguments)

        def check_page():
            whole, page = get(limit=500), get(offset=1, limit=2)
            assert_equal((len(whole["items"]), len(page["items"])), (min(whole["total"], 500), len(whole["items"][1:3])))
            # The other fields may change between two requests.
            assert_equal(*([next(iter(row.values())) for row in rows] for rows in (page["items"], whole["items"][1:3])))
        eventually(check_page)
        assert_equal(column([get(search="matches nothing")], "total", "items"), [(0, [])])
        for name in declared.get("sort", {}).get("enum", ()):
            for order in ("asc", "desc"):
                keys = column(get(sort=name, order=order, limit=500)["items"], name)
                if name not in ("name", "id", "state", "client_id", "host"):
                    keys = [float(key) for key in keys if key is not None]
                assert keys == sorted(keys, reverse=order == "desc"), (path, name, order, keys)


def test_a_broker_that_is_down_is_shown_and_explained(site):
    down = max({2, 3} - {site.console.get("/overview")["controller"]})
    other = 5 - down
    site.cairn("topic", "create", "halved", "--assign", 1, "--assign", down, "-c", "min.insync.replicas=1")
    site.cairn("topic", "create", "failover", "--assign", f"{down},1,{other}")
    for topic, partition in (("halved", 0), ("halved", 1), ("failover", 0)):
        site.await_topic(topic)
        site.write(topic, partition, record_batch([b"before"]))
    tail = site.console.get("/records", topic="failover", from_="oldest")["cursor"]
    site.nodes[down - 1].kill()

    def check(console):
        assert_equal(column(console.items("/brokers"), "state"), ["fenced" if id_ == down else "running" for id_ in (1, 2, 3)])
        overview = console.get("/overview")
        assert_equal(column([overview], "brokers", "brokers_down", "offline"), [(3, 1, 1)])
        first = overview["diagnosis"]["findings"][0]
        assert overview["under_replicated"] > 0 and first["severity"] == "critical" and f"broker {down}" in str(first), overview
        assert_equal(column(console.get("/topic", name="halved")["partitions"]["items"], "leader", "end"), [(1, "1"), (None, None)])
        moved, = console.get("/topic", name="failover")["partitions"]["items"]
        assert_equal((moved["leader"], sorted(moved["isr"]), moved["offline"]), (1, [1, other], [down]))
        assert console.get("/findings", kind="partition", name="halved-1")["findings"]
        assert console.get("/findings", kind="broker", name=down)["findings"]
        assert console.items("/events", kinds="leader_change,isr_change", broker=down)
    for id_ in (1, other):
        eventually(lambda: check(site.consoles[id_ - 1]))
    console = site.console
    page = console.get("/records", topic="halved", from_="oldest")
    assert column(page["items"], "partition") == [0] and "halved-1" in page["problems"][0], page
    assert_equal(console.rejection("GET", "/record", {"topic": "halved", "partition": 1, "offset": 0}).status, 503)
    assert_equal(console.get("/broker", id=down)["broker"]["state"], "fenced")
    assert down not in column(console.items("/connections", limit=500), "broker")
    apply(site, "/record/produce", topic="failover", value="after")
    assert_equal([content(one["value"]) for one in console.items("/records", topic="failover", cursor=tail)], [b"after"])
    # A partition that had no leader at the first request joins when it has one.
    assert "halved-1" in console.get("/records", topic="halved", from_="oldest", cursor=page["cursor"])["problems"][0]
    site.nodes[down - 1].start()
    await_equal(lambda: column(console.items("/records", topic="halved", from_="oldest", cursor=page["cursor"]), "partition"), [1])


def test_every_operation_was_called(request):
    selected = {item.originalname for item in request.session.items if item.module is request.module}
    if selected != {name for name in globals() if name.startswith("test_")}:
        pytest.skip("needs all cases of its file")
    assert SUCCEEDED == OPERATIONS.keys(), OPERATIONS.keys() - SUCCEEDED
