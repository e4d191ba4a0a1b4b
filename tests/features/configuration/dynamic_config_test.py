# SPDX-License-Identifier: Apache-2.0
"""Configuration of brokers that changes at run time: set, its effect seen, still there after a restart
and after a kill, taken back. Then the limits of connections, which are such keys, and directories that are
cordoned."""
import contextlib
import itertools
import os
import pathlib
import re
import time

import pytest

from command_line import Cli
from node_metrics import metrics
from replica_placement import STABLE_LEADERS
from waiting import WAIT_SECONDS, TimedOut, wait_for_records, wait_until
from wire import API_VERSIONS, DESCRIBE_LOG_DIRS, FIND_COORDINATOR, INCREMENTAL_ALTER_CONFIGS, Client, array, in_time, record_batch, string

MESSAGE_TOO_LARGE, INVALID_REPLICATION_FACTOR, INVALID_CONFIG = 10, 38, 40
DYNAMIC_BROKER, DYNAMIC_DEFAULT, STATIC, DEFAULT = "broker (dynamic)", "all brokers (dynamic)", "broker (file)", "default"

pytestmark = [pytest.mark.cluster(log_retention_ms=7200000, quota_window_num=3, socket_send_buffer_bytes=65536,
                                  socket_receive_buffer_bytes=65536, socket_listen_backlog_size=50), pytest.mark.seconds(20)]


def change(node, who, *settings, unset=()):
    Cli(node.bootstrap)("config", "set", "broker", who, *settings, *(part for key in unset for part in ("--unset", key)))


def shown(node, key):
    """(value, where it comes from) as the broker describes itself."""
    entries = Cli(node.bootstrap).json("config", "get", "broker", 1, key, "--all")
    entry = next(e for e in entries if e["key"] == key)
    return entry["value"], entry["source"]


def restarts(node):
    """The node as it is, after an orderly restart, after a kill."""
    yield "before a restart"
    node.stop(), node.start()
    yield "after a restart"
    node.kill(), node.start()
    yield "after a kill"


def largest(node, topic, size):
    return Client(node.bootstrap).produce(topic, 0, record_batch([b"x" * size]))[0]


def test_every_key_of_this_test_has_an_effect(node):
    assert "no effect" not in node.log.read_text()


def test_a_setting_of_all_brokers_holds_until_it_is_taken_back(node):
    Client(node.bootstrap).create_topic("all")
    assert largest(node, "all", 5000) == 0
    change(node, "default", "message.max.bytes=2000")
    for when in restarts(node):
        assert shown(node, "message.max.bytes") == ("2000", DYNAMIC_DEFAULT), when
        assert largest(node, "all", 5000) == MESSAGE_TOO_LARGE, when
        assert largest(node, "all", 1000) == 0, when
    change(node, "default", unset=["message.max.bytes"])
    for when in restarts(node):
        assert shown(node, "message.max.bytes") == ("1048588", DEFAULT), when
        assert largest(node, "all", 5000) == 0, when


def test_a_brokers_own_setting_goes_before_that_of_all(node):
    Client(node.bootstrap).create_topic("own")
    change(node, "default", "message.max.bytes=2000")
    change(node, 1, "message.max.bytes=8000")
    for when in restarts(node):
        assert shown(node, "message.max.bytes") == ("8000", DYNAMIC_BROKER), when
        assert largest(node, "own", 5000) == 0 and largest(node, "own", 9000) == MESSAGE_TOO_LARGE, when
    change(node, 1, unset=["message.max.bytes"])
    assert shown(node, "message.max.bytes") == ("2000", DYNAMIC_DEFAULT)
    assert largest(node, "own", 5000) == MESSAGE_TOO_LARGE
    change(node, "default", unset=["message.max.bytes"])
    assert largest(node, "own", 5000) == 0


def test_a_dynamic_setting_goes_before_the_file(node):
    assert shown(node, "log.retention.ms") == ("7200000", STATIC)
    change(node, 1, "log.retention.ms=3600000")
    for when in restarts(node):
        assert shown(node, "log.retention.ms") == ("3600000", DYNAMIC_BROKER), when
    change(node, 1, unset=["log.retention.ms"])
    assert shown(node, "log.retention.ms") == ("7200000", STATIC)


def test_what_may_not_change_is_refused_and_changes_nothing(node, cli):
    for setting, word in (("num.partitions=9", "num.partitions"), ("message.max.bytes=many", "message.max.bytes"),
                          ("no.such.key=1", "no.such.key"), ("max.connections=0", "max.connections"),
                          ("cordoned.log.dirs=/elsewhere", "/elsewhere"), ("log.roll.ms=0", "log.roll.ms"),
                          ("log.cleaner.threads=0", "log.cleaner.threads")):
        done = cli.attempt("config", "set", "broker", 1, setting, "log.retention.ms=1000")
        assert done.returncode != 0 and word in done.stdout + done.stderr, f"{setting} was not refused: {done}"
    assert shown(node, "num.partitions")[0] == "1" and shown(node, "log.retention.ms")[1] == STATIC


def test_what_has_no_effect_is_named_when_it_is_set_and_at_start(node):
    def named():
        return [line.split("no effect: ")[1] for line in node.log.read_text().splitlines() if "no effect: " in line]

    change(node, 1, "sasl.kerberos.kinit.cmd=/bin/kinit")
    change(node, "default", "num.io.threads=12")
    change(node, "default", "message.max.bytes=2000000")
    said = ["sasl.kerberos.kinit.cmd (broker 1)", "num.io.threads (all brokers)"]
    wait_until(lambda: named() == said, "a line for each")
    node.stop(), node.start()
    assert named() == [*said, "num.io.threads (all brokers), sasl.kerberos.kinit.cmd (broker 1)"], named()
    change(node, 1, unset=["sasl.kerberos.kinit.cmd"])
    change(node, "default", unset=["num.io.threads", "message.max.bytes"])


def stat_fields(path):
    """Those behind the name, of a process or a thread."""
    return (path / "stat").read_text().rsplit(")", 1)[1].split()


def is_mostly_idle(node):
    """A thread in a busy loop gets little CPU time on a busy machine, but it never sleeps."""
    process = pathlib.Path(f"/proc/{node.process.pid}")

    def processor_seconds():
        return sum(map(int, stat_fields(process)[11:13])) / os.sysconf("SC_CLK_TCK")
    before = processor_seconds()
    time.sleep(1)
    return processor_seconds() - before < 0.5 and all(stat_fields(thread)[0] == "S" for thread in (process / "task").iterdir())


def test_a_cleaner_without_a_pause_leaves_time_for_others(node):
    assert Client(node.bootstrap).create_topic("any") == 0 and largest(node, "any", 1) == 0
    change(node, 1, "log.cleaner.backoff.ms=0")
    wait_until(lambda: is_mostly_idle(node), "an idle second")
    change(node, 1, unset=["log.cleaner.backoff.ms"])


def altered(address, resource_type, key, value):
    """The error code of IncrementalAlterConfigs for node 1."""
    setting = string(key) + b"\0" + string(value)
    answer = Client(address).call(INCREMENTAL_ALTER_CONFIGS, 0,
                                  array([resource_type + string("1") + array([setting])]) + b"\0")
    answer.take(8)
    return answer.number("h")


def test_a_controller_cordons_no_directory_for_it_knows_none(node):
    address, directory = f"127.0.0.1:{node.controller_port}", str(node.settings["log.dirs"])
    assert altered(address, b"\x04", "cordoned.log.dirs", directory) == INVALID_CONFIG
    change(node, 1, f"cordoned.log.dirs={directory}")
    assert altered(address, b"\x04", "cordoned.log.dirs", "") == 0
    assert cordoned(node) == []
    change(node, 1, unset=["cordoned.log.dirs"])


def test_the_level_of_the_log_changes_at_once(node):
    def set_level(level):
        assert altered(node.bootstrap, b"\x08", "root", level) == 0

    assert " debug " not in node.log.read_text()
    set_level("DEBUG")
    Client(node.bootstrap).call(FIND_COORDINATOR, 0, string("any"))  # coordinators begin, and say so
    wait_until(lambda: " debug " in node.log.read_text(), "a line of level debug")
    set_level("INFO")


def answers(client, seconds):
    """Whether the broker answers on a connection within a time."""
    client.socket.settimeout(seconds)
    try:
        return client.receive()[1].number("h") == 0
    except TimeoutError:
        return False


def await_answers(*clients):
    for client in clients:
        client.socket.settimeout(WAIT_SECONDS)
        with in_time("an answer on a connection within the limit"):
            assert client.receive()[1].number("h") == 0


def connect(node):
    client = Client(node.bootstrap)
    client.send(API_VERSIONS, 0, b"")
    return client


def connections_are_limited(node, who, key):
    change(node, who, f"{key}=3")
    for when in restarts(node):
        clients = [connect(node) for _ in range(3)]
        await_answers(*clients)
        waiting = connect(node)
        assert not answers(waiting, 0.5), when
        clients.pop().close()
        await_answers(waiting)
        for client in (*clients, waiting):
            client.close()
    change(node, who, unset=[key])
    clients = [connect(node) for _ in range(6)]
    await_answers(*clients)
    for client in clients:
        client.close()


def test_connections_of_a_broker_are_limited(node):
    connections_are_limited(node, 1, "max.connections")


def test_connections_of_a_listener_are_limited(node):
    connections_are_limited(node, 1, "listener.name.plaintext.max.connections")


def seconds_of_connections(node, count):
    began = time.monotonic()
    for _ in range(count):
        client = connect(node)
        await_answers(client)
        client.close()
        if time.monotonic() - began > WAIT_SECONDS:
            raise TimedOut(f"{count} connections were not served within {WAIT_SECONDS} s")
    return time.monotonic() - began


def the_rate_of_new_connections_is_limited(node, who, key):
    def await_unlimited():
        seconds_of_connections(node, 2 * WAIT_SECONDS)  # at one a second, they would time out

    await_unlimited()
    change(node, who, f"{key}=20")
    wait_until(lambda: shown(node, key)[0] == "20", "the change")
    for when in restarts(node):  # 60 at once are what the three windows of a second let pass
        took = seconds_of_connections(node, 80)
        assert took > 0.95, f"{when}: eighty connections at 20 a second took {took:.2f} s"
    change(node, who, f"{key}=1")
    change(node, who, unset=[key])
    await_unlimited()


def test_the_rate_of_new_connections_of_all_brokers_is_limited(node):
    the_rate_of_new_connections_is_limited(node, "default", "max.connection.creation.rate")


def test_the_rate_of_new_connections_of_a_listener_is_limited(node):
    the_rate_of_new_connections_is_limited(node, 1, "listener.name.plaintext.max.connection.creation.rate")


def cordoned(broker):
    """The log directories of which DescribeLogDirs 5 says so."""
    answer = Client(broker.bootstrap).call(DESCRIBE_LOG_DIRS, 5, b"\x01\0")  # of no topic
    answer.take(6)
    found = []
    for _ in range(answer.uvarint() - 1):
        answer.take(2)
        path, topics, _ = answer.compact().decode(), answer.uvarint() - 1, answer.take(16)
        assert topics == 0
        if answer.take(1) != b"\0":
            found.append(path)
        answer.tags()
    return found


@pytest.mark.cluster(size=3)
def test_a_cordoned_broker_gets_no_new_partitions(cluster):
    """Each of them, for one is the active controller, which knows the directories of no other."""
    names = (f"topic-{number}" for number in itertools.count())
    for id_, node in enumerate(cluster.nodes, 1):
        client, directory = Client(node.bootstrap), str(node.settings["log.dirs"])

        def everywhere():
            return client.create_topic(next(names), replicas=3)

        def leaders(topic):
            with contextlib.suppress(AssertionError):  # this node does not know it yet
                return {leader for leader, _ in client.partitions(topic).values()}

        change(node, id_, f"cordoned.log.dirs={directory}")
        wait_until(lambda: cordoned(node) == [directory], f"the cordoning of the directory of broker {id_}")
        wait_until(lambda: everywhere() == INVALID_REPLICATION_FACTOR, "the controller to hear of it")
        topic = next(names)
        assert client.create_topic(topic, partitions=12) == 0
        wait_until(lambda: leaders(topic) == {1, 2, 3} - {id_}, f"a topic that is not on broker {id_}")
        change(node, id_, unset=["cordoned.log.dirs"])
        wait_until(lambda: everywhere() == 0, "the controller to hear that it is over")


@pytest.mark.cluster(size=3, replica_lag_time_max_ms=10 * WAIT_SECONDS * 1000, **STABLE_LEADERS)
def test_the_number_of_fetchers_changes_at_once(cluster):
    """A follower that no longer fetches stays in the ISR, so it blocks the acknowledgements."""
    client, node = Client(cluster.nodes[0].bootstrap), cluster.nodes[0]
    assert client.create_topic("fetched", partitions=12, replicas=3) == 0

    def fetchers():
        """Those of node 1 that follow somebody."""
        lags = metrics(node).get("kafka_server_fetcherlagmetrics_consumerlag", {})
        return {re.search("ReplicaFetcherThread-([0-9]+)", labels)[1] for labels in lags}

    def is_replicated():
        leaders = {partition: leader for partition, (leader, _) in client.partitions("fetched").items()}
        return all(Client(cluster.nodes[leader - 1].bootstrap).produce("fetched", partition, record_batch([b"x"]))[0] == 0
                   for partition, leader in leaders.items())

    wait_until(lambda: fetchers() == {"0"}, "one fetcher")
    for count in (4, 2, 1):
        change(node, "default", f"num.replica.fetchers={count}")
        wait_until(lambda: fetchers() == {str(number) for number in range(count)}, f"{count} fetchers")
        wait_for_records(is_replicated, f"the replication with {count} fetchers")
    change(node, "default", "num.replica.fetchers=4")
    node.stop(), node.start()
    wait_until(lambda: fetchers() == {"0", "1", "2", "3"}, "four fetchers after a restart")
