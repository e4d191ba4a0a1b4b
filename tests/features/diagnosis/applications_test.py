# SPDX-License-Identifier: Apache-2.0
"""Applications on librdkafka fail in common ways, and others are healthy but unusual. They all run at once on one node, because
each needs a history. Every diagnosis must give the same answer several times in a row."""
import contextlib
import itertools
import re
import shlex
import socket
import time
import urllib.request

import pytest
from confluent_kafka import KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from applications import Applications
from console_client import Console
from findings import ALONE, AN_HOUR_MS, LONG_TIMEOUT, SOON, Member, NamedClient, Operator, now_ms, repeating
from left_open import Producer
from module_cluster import module_cluster
from node_metrics import metrics
from protection import add_authorizer
from transaction_wire import coordinator_of
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(70)]

STALL = ("--stalled-after", 4)
A_DAY_MS = 24 * AN_HOUR_MS


def commit_at(apps, group, topic, offset):
    with contextlib.closing(apps.consumer(group)) as consumer:
        consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)


def stage_loops(apps):
    apps.create("poison", records=300)
    apps.crash_on("poisoned", "poison", lambda message: message.offset() == 24)
    apps.crash_on("unborn", "poison", lambda message: message.offset() == 5, commits=False)

    def retry(consumer, message):
        if message.offset() < 24:
            consumer.commit(message, asynchronous=False)
        elif not apps.ended.wait(0.3):
            consumer.seek(TopicPartition("poison", 0, 24))
    apps.read("retrying", ["poison"], retry, enable_auto_commit=False)
    apps.read("dawdling", ["poison"], lambda *_: apps.ended.wait(2.5), max_poll_interval_ms=1000, session_timeout_ms=1000,
              enable_auto_commit=False)


def stage_lookalikes(apps):
    def retry_where(is_bad):
        def handle(consumer, message):
            if not is_bad(message):
                consumer.commit(message, asynchronous=False)
            elif not apps.ended.wait(0.2):
                consumer.seek(TopicPartition(message.topic(), message.partition(), message.offset()))
        return handle

    def commit_once(consumer, message):
        if message.offset() == 0:
            consumer.commit(message, asynchronous=False)

    def reload(consumer, message):
        if message.offset() == 299 and not apps.ended.wait(1):
            consumer.seek(TopicPartition("poison", 0, 0))
    apps.create("busy", 2, records=5)
    apps.write("busy", 4, lambda number: {"partition": number % 2})
    manual = {"enable_auto_commit": False}
    apps.read("waiting-db", ["busy"], retry_where(lambda message: message.offset() == 3), **manual)
    apps.read("choking", ["busy"], retry_where(lambda message: (message.partition(), message.offset()) == (0, 3)), **manual)
    apps.read("hanging", ["busy"], lambda _, message: message.offset() == 20 and apps.ended.wait(), max_poll_interval_ms=A_DAY_MS)
    apps.read("sinking", ["busy"], commit_once, **manual)
    apps.read("reloading", ["poison"], reload, **manual)
    apps.read("pausing", ["busy"], lambda consumer, _: consumer.pause(consumer.assignment()), **manual)
    apps.create("grown", 2, records=1)
    apps.write("grown", 2, lambda number: {"partition": number % 2})
    apps.read("assigning", [TopicPartition("grown", 0), TopicPartition("grown", 1)])
    apps.cairn("topic", "alter", "grown", "--partitions", 3)
    apps.cairn("produce", "grown", "--partition", 2, stdin="unread\n")


def stage_lag(apps):
    apps.create("inflow")
    apps.write("inflow", 20)
    apps.read_slowly("slow", ["inflow"], 12)
    apps.create("fleeting", segment_ms=500, retention_ms=1000)
    apps.write("fleeting", 20, lambda _: {"value": bytes(5000)})
    apps.read_slowly("overtaken", ["fleeting"], 4, queued_min_messages=1, max_partition_fetch_bytes=1000)
    topics = [f"ranged-{number}" for number in range(4)]
    for topic in topics:
        apps.create(topic)
        apps.write(topic, 5)
    for number in range(3):
        apps.read_slowly("ranged", topics, 10, client_id=f"ranged-{number}", partition_assignment_strategy="range")


def stage_healthy(apps):
    apps.create("replayed")
    apps.write("replayed", 10, lambda _: {"timestamp": now_ms() - A_DAY_MS})
    apps.read("replaying", ["replayed"], auto_commit_interval_ms=2000)
    apps.read("checkpointing", [TopicPartition("inflow", 0)], auto_commit_interval_ms=12_000)
    apps.create("dropped", records=10)
    commit_at(apps, "dropping", "dropped", 3)
    apps.read("dropping", ["inflow"])

    def run_job():
        with contextlib.closing(apps.consumer("scheduled")) as consumer:
            consumer.subscribe(["inflow"])
            consumer.consume(10_000, 1)
    apps.repeat(run_job, 0.5)


def stage_mistakes(apps):
    def commit_own_offset(consumer, message):
        consumer.commit(offsets=[TopicPartition("ledger", message.partition(), message.offset())], asynchronous=False)
    apps.create("ledger", 2, records=20)
    apps.read("behind", ["ledger"], commit_own_offset, enable_auto_commit=False)
    apps.read("latecomer", ["ledger"], auto_offset_reset="latest")
    apps.read("forgetting", ["ledger"], enable_auto_commit=False)
    apps.read("patient", ["inflow"], fetch_min_bytes=10**6, fetch_wait_max_ms=6000)
    for name in ("email", "fraud"):
        apps.read("mixed", ["ledger"], client_id=f"{name}-service")
    apps.create("nightly", records=5)
    apps.cairn("consume", "nightly", "--group", "finished", "--exit")
    apps.cairn("produce", "nightly", stdin="later\n")


@pytest.fixture(scope="module")
def apps(request):
    with module_cluster(request, 1, **ALONE, group_min_session_timeout_ms=100, group_initial_rebalance_delay_ms=0,
                        auto_create_topics_enable="false", log_retention_check_interval_ms=300, log_initial_task_delay_ms=0,
                        log_cleaner_backoff_ms=200, max_connections=400) as cluster:
        node = cluster.nodes[0]
        node.sasl_address = add_authorizer(node, alice="wonder")
        node.settings |= {"cairn.console.enable": "false", "cairn.http.listener": f"127.0.0.1:{node.http_port}"}
        with Applications(cluster.start().bootstrap) as applications:
            applications.node, applications.began = node, time.monotonic()
            for stage in (stage_loops, stage_lookalikes, stage_lag, stage_healthy, stage_mistakes):
                stage(applications)
            yield applications


@pytest.fixture
def operator(apps):
    return Operator(apps.node.bootstrap, *LONG_TIMEOUT)


def run(operator, command):
    return operator(*shlex.split(command)[1:])


# ---- cleanup ----

def notes_on(operator, topic):
    return "\n".join(operator.diagnose(f"topic {topic}")["notes"])


def await_note(operator, topic, pattern):
    def check():
        assert re.search(pattern, notes := notes_on(operator, topic)), notes
    eventually(check)


def test_old_records_stay_in_the_active_segment(apps, operator):
    apps.create("kept")
    for age in (3 * AN_HOUR_MS, 0):
        operator("produce", "kept", "--timestamp", now_ms() - age, stdin="record\n")
    operator("topic", "alter", "kept", "-c", f"retention.ms={AN_HOUR_MS}")
    operator.expect("topic kept", "retention_active_segment", "the active segment", "segment.ms")
    await_note(operator, "kept", r"deleted nothing(.|\n)*next deletes the oldest segment of kept-0 in .* postpones")


def test_a_future_timestamp_holds_records(apps, operator):
    apps.create("future", retention_ms=1000)
    operator("produce", "future", "--timestamp", now_ms() + AN_HOUR_MS // 2, stdin="early\n")
    operator.expect("topic future", "retention_future_timestamps", "future timestamp")


def test_retention_reports_its_last_deletion(operator):
    await_note(operator, "fleeting", r"retention last deleted \d+ segments? \(.*\) of fleeting-0 at .* UTC, by time")
    assert operator.expect_none("topic dropped", tolerates=lambda finding: finding["severity"] == "info")["complete"]
    text = operator.attempt("why", "topic", "dropped").stdout  # it exits with 1 if a busy machine slows produce requests
    assert "note: retention deletes a whole segment when its newest record is 7 days old" in text


def test_compaction_waits_for_a_closed_segment_and_then_reports_its_run(apps, operator):
    apps.create("compacted", cleanup_policy="compact")
    operator("produce", "compacted", "--key", "k", stdin="1\n2\n3\n")
    operator.expect("topic compacted", "compaction_waiting", "active segment", "segment.ms", options=("--stalled-after", 0))
    operator("topic", "alter", "compacted", "-c", "segment.ms=1")

    def check():
        operator("produce", "compacted", "--key", "k", stdin="4\n")
        assert re.search(r"compaction last ran on compacted-0 at .*, and kept 1 of \d", notes := notes_on(operator, "compacted")), notes
    eventually(check)


def test_timestamps_in_seconds_expire_at_once(apps, operator):
    apps.create("seconds")
    operator("produce", "seconds", "--timestamp", now_ms() // 1000, stdin="record\n")
    operator.expect("topic seconds", "records_expire_on_arrival", "1970-", "milliseconds instead of seconds")


# ---- clients ----

def test_one_key_fills_one_partition(apps, operator):
    apps.create("keyed", 4)
    operator("produce", "keyed", "--key", "constant", stdin="record\n" * 100)
    assert "100 %" in operator.expect("topic keyed", "uneven_partitions", "few different keys")["summary"]
    operator("topic", "alter", "keyed", "--partitions", 5)
    await_note(operator, "keyed", "increased from 4 to 5")


def test_a_client_is_described_even_without_a_finding(apps, operator):
    with contextlib.closing(NamedClient(apps.node.bootstrap, "one-by-one")) as client:
        apps.create("unbatched")
        for _ in range(2):
            client.partitions("unbatched")
        assert "it has only read the metadata" in operator("why", "client", "one-by-one")
        with repeating(lambda: client.write("unbatched"), 0):
            wait_until(lambda: "It hardly batches" in operator("why", "client", "one-by-one"), "the note on small requests")
    assert "no broker lists a connection" in operator("why", "client", "nobody")


def test_two_producers_take_a_transactional_id_from_each_other(apps, operator):
    apps.create("contested")
    first, second = (apps.producer(name, transactional_id="contested") for name in ("twin-a", "twin-b"))
    first.init_transactions(WAIT_SECONDS)
    second.init_transactions(WAIT_SECONDS)
    first.begin_transaction()
    first.produce("contested", "record")
    with pytest.raises(KafkaException):
        first.commit_transaction(WAIT_SECONDS)
    apps.producer("twin-a", transactional_id="contested").init_transactions(WAIT_SECONDS)
    operator.expect("client twin-a", "producer_fenced", "client twin-b")


def test_a_subscription_is_misspelled(apps, operator):
    apps.read("misspelling", ["poisson"])
    for subject in ("client misspelling-app", "topic poisson", "topic poison"):
        operator.expect(subject, "unknown_topic", "there is a topic poison", options=STALL,
                        after=("consumer_crash_loop", "owner_rereads", "rebalances_poll_interval"))


def test_a_wrong_password_is_found_by_the_client_id_and_by_the_user(apps, operator):
    producer = apps.producer("forgetful", bootstrap_servers=apps.node.sasl_address, security_protocol="SASL_PLAINTEXT",
                             sasl_mechanism="PLAIN", sasl_username="alice", sasl_password="wrong")
    with pytest.raises(KafkaException):
        producer.list_topics(timeout=1)
    for name in ("forgetful", "alice"):
        operator.expect(f"client {name}", "login_failed")


def test_a_repeated_error_of_any_api_is_found(apps, operator):
    admin = AdminClient(apps.settings("provisioner"))

    def create(topic):
        for _ in range(3):
            assert admin.create_topics([topic])[topic.topic].exception() is not None
    create(NewTopic("poison", 1, 1))
    assert operator.expect("client provisioner", "routine_error", "CreateTopics", "TOPIC_ALREADY_EXISTS")["severity"] == "info"
    create(NewTopic("triple", 1, 3))
    operator.expect("client provisioner", "repeated_error", "CreateTopics requests for topic triple", "INVALID_REPLICATION_FACTOR")


def test_one_client_holds_most_connections(apps, operator):
    with contextlib.ExitStack() as connections:
        for _ in range(290):
            connections.enter_context(contextlib.closing(NamedClient(apps.node.bootstrap, "leaking"))).partitions("poison")
        assert "of the 400" in operator.expect("client leaking", "connections_near_limit", "leaking (127.0.0.1) holds 290")["summary"]


# ---- positions and transactions ----

def test_a_committed_offset_lies_beyond_the_end(apps, operator):
    commit_at(apps, "ahead", "poison", 50_000)
    finding = operator.expect("group ahead", "offsets_beyond_end", "another log")
    assert "50000" in finding["evidence"][0] and operator.json("group", "describe", "ahead")[0]["partitions"][0]["lag"] == 0
    run(operator, finding["later_steps"][0]["command"])
    assert operator.json("group", "describe", "ahead")[0]["partitions"][0]["committed"] == 0


def test_an_open_transaction_without_a_reader_needs_no_action(apps, operator):
    apps.create("undecided")
    Producer(apps.node.bootstrap).leave_open("long-job", "undecided", timeout_ms=900_000)
    finding = operator.expect("topic undecided", "transaction_open", "long-job", options=("--stalled-after", 1))
    assert finding["severity"] == "info" and finding["next_command"] == "cairn transaction describe long-job", finding
    apps.read("waiting", ["undecided"], isolation_level="read_committed")
    operator.expect("topic undecided", "transaction_blocks_readers", "long-job", options=("--stalled-after", 1))


def test_a_consumer_commits_the_offset_of_its_last_record(operator):
    operator.expect_steadily("group behind", "commits_one_behind", "plus one", options=STALL)


def test_a_new_group_begins_at_the_end(operator):
    assert "skipped 40 records" in operator.expect("group latecomer", "started_at_end", "auto.offset.reset=latest")["summary"]


def test_fetches_wait_for_more_bytes_than_arrive(operator):
    operator.expect_steadily("group patient", "fetches_wait", "fetch.min.bytes=1000000", options=STALL)


def test_two_applications_share_a_group(operator):
    for subject in (("group", "mixed"), ("client", "email-service")):
        wait_until(lambda: "give each its own group.id" in operator.attempt("why", *subject).stdout, f"the note on {subject}")


def test_a_group_never_commits(operator):
    operator.expect("group forgetting", "no_commits", "enable.auto.commit", options=STALL)


def test_a_rebalance_waits_for_a_process_that_is_gone(apps, operator):
    Member(apps.node.bootstrap, "killed", "bereft", "ledger").enter(session_ms=280_000).client.close()
    Member(apps.node.bootstrap, "replacement", "bereft", "ledger").send_join()
    operator.expect("group bereft", "rebalance_waits_for_session", "killed", "session.timeout.ms is 280000", options=SOON)


# ---- loops ----

def test_a_consumer_crashes_on_one_record(operator):
    finding = operator.expect_steadily("group poisoned", "consumer_crash_loop", "poisoned-app", "restarted", options=STALL)
    assert finding["record"] == {"topic": "poison", "partition": 0, "offset": "24"}, finding
    assert '"value":"24"' in run(operator, finding["next_command"])
    assert "offsets 24 to" in finding["cause"] and finding["later_steps"] == [], finding


def test_a_consumer_crashes_before_its_first_commit(operator):
    assert operator.expect_steadily("group unborn", "no_commits", "unborn-app", "it fails on", options=STALL)["record"]["offset"] == "0"


def test_a_database_is_down(operator):
    assert operator.expect_steadily("group waiting-db", "owner_rereads", "outside the records", options=STALL)["later_steps"] == []


def test_one_partition_has_a_bad_record(operator):
    finding = operator.expect("group choking", "owner_rereads", "cannot process that record", "is down", options=STALL)
    assert finding["record"] == {"topic": "busy", "partition": 0, "offset": "3"} and finding["later_steps"] == [], finding


def test_a_handler_hangs_while_its_client_fetches(operator):
    operator.expect_steadily("group hanging", "owner_not_committing", "the application is blocked", options=STALL)


def test_added_partitions_are_not_assigned(operator):
    assert "grown-2" in operator.expect("group assigning", "partition_unassigned", "were added", options=STALL)["summary"]


def test_a_client_creates_a_producer_for_each_record(apps, operator):
    def send():
        producer = apps.producer("wasteful", enable_idempotence=True)
        producer.produce("grown", "record", partition=0)
        assert producer.flush(WAIT_SECONDS) == 0
    with repeating(send, 0), repeating(send, 0), repeating(send, 0):
        operator.expect("client wasteful", "producer_churn", "reuse one producer", options=STALL)
    assert "opened and closed" in operator("why", "client", "wasteful", *STALL)


@pytest.mark.parametrize("group", ["reloading", "sinking", "pausing"])
def test_a_healthy_group_resembles_an_incident(apps, operator, group):
    """A commit is overdue after 15 times --stalled-after, so that option grows with the age of the groups."""
    stalled_after = max(20, (time.monotonic() - apps.began) // 2)
    operator.expect_none(f"group {group}", ("--stalled-after", stalled_after),
                         tolerates=lambda one: one["severity"] == "info" and not one["later_steps"])


def test_a_consumer_seeks_back_to_one_record(operator):
    operator.expect_steadily("group retrying", "owner_rereads", "rereads offset 24", options=STALL)


def test_the_only_member_exceeds_its_poll_interval(operator):
    operator.expect_steadily("group dawdling", "rebalances_poll_interval", "max.poll.interval.ms", options=STALL)


# ---- lag ----

def test_a_group_reads_at_60_percent_of_the_inflow(operator):
    operator.expect_steadily("group slow", "lag_slow_consumer", "while producers write", options=STALL)


def test_retention_overtakes_a_reader(operator):
    assert "has skipped" in operator.expect_steadily("group overtaken", "offsets_out_of_range", "before the group read")["summary"]


def test_the_range_assignor_gives_all_topics_to_one_member(operator):
    operator.expect_steadily("group ranged", "lag_uneven_assignment", "owns 4 partitions", "range", options=STALL)


# ---- healthy ----

def test_a_group_has_dropped_a_topic(operator):
    finding = operator.expect("group dropping", "offsets_unused", options=STALL)
    assert finding["severity"] == "info"
    run(operator, finding["later_steps"][0]["command"])
    operator.expect_cleared("group dropping", STALL)
    assert "subscribes" in operator.attempt("group", "delete", "dropping", "--topic", "inflow").stderr


def test_a_job_that_has_finished_needs_no_action(operator):
    assert operator.expect("group finished", "group_inactive", "scheduled job", options=STALL)["severity"] == "info"


@pytest.mark.parametrize("group", ["checkpointing", "replaying", "scheduled"])
def test_an_unusual_group_is_healthy(operator, group):
    eventually(lambda: operator.expect_none(f"group {group}", STALL))


def test_old_event_times_do_not_count_as_a_wait(apps):
    def check():
        with urllib.request.urlopen(f"http://127.0.0.1:{apps.node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
            values = dict(re.findall(r'(cairn_group_lag_\w*seconds)\{group="replaying".*\} (.*)', response.read().decode()))
        assert float(values.get("cairn_group_lag_seconds", 0)) > 86_000 and float(values["cairn_group_lag_wait_seconds"]) < 60, values
    eventually(check)


# ---- with a node of their own ----

@pytest.mark.cluster(**ALONE)
def test_aborted_records_are_no_lag(node):
    """`unavailable` covers all groups. On the shared node, retention can delete the record whose age the survey is reading."""
    apps, operator = Applications(node.bootstrap), Operator(node.bootstrap, *LONG_TIMEOUT)
    apps.create("aborted", records=3)
    producer = apps.producer("aborting", transactional_id="aborting", batch_num_messages=5, transaction_timeout_ms=900_000)
    producer.init_transactions(WAIT_SECONDS)
    producer.begin_transaction()
    for _ in range(100):
        producer.produce("aborted", bytes(500))
    assert producer.flush(WAIT_SECONDS) == 0
    producer.abort_transaction(WAIT_SECONDS)
    with contextlib.closing(NamedClient(node.bootstrap, "observer")) as client:
        wait_for_records(lambda: client.latest_offset("aborted") == 3 + 100 + 1, "the abort marker")
    commit_at(apps, "careful", "aborted", 3)
    result = operator.expect_none("group careful", ("--stalled-after", 0))
    assert result["unavailable"] == [], result
    apps.cairn("produce", "aborted", stdin="readable\n")
    operator.expect("group careful", "group_inactive", options=SOON)


@pytest.mark.cluster(start=False, **ALONE)
def test_the_lag_chart_is_full_when_it_opens(node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    with Applications(node.bootstrap) as applications:
        applications.create("charted")
        commit_at(applications, "stalled", "charted", 0)
        for _ in range(4):
            applications.cairn("produce", "charted", stdin="record\n" * 10)
            time.sleep(1.1)
    lags = [int(sample["lag"]) for sample in Console(node.http_port).get("/group", id="stalled")["trend"]]
    assert len(lags) >= 5 and lags == sorted(lags) and lags[0] < 20 and lags[-1] == 40, lags


@pytest.mark.cluster(**ALONE)
def test_a_producer_creates_a_deleted_topic_again(node):
    with Applications(node.bootstrap) as applications:
        applications.create("legacy", 3)
        applications.write("legacy", 5, topic_metadata_refresh_interval_ms=300)
        applications.cairn("topic", "delete", "legacy")
        Operator(node.bootstrap).expect("topic legacy", "topic_recreated", "legacy-writer")


@pytest.mark.cluster(**ALONE | {"transaction.state.log.replication.factor": 3})
def test_the_topic_of_transactions_needs_more_brokers(node):
    operator = Operator(node.bootstrap, *LONG_TIMEOUT)
    operator.expect_none()
    with contextlib.closing(NamedClient(node.bootstrap, "payments")) as client, repeating(lambda: coordinator_of(client, "payments", 1)):
        for subject in ("client payments", ""):
            operator.expect(subject, "too_few_brokers_for_transactions", "factor is 3", options=SOON)


@pytest.mark.cluster(start=False, **ALONE)
def test_the_pause_for_a_quota_is_not_latency(node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    operator = Operator(node.bootstrap)
    operator("topic", "create", "limited")
    names = (f"greedy-{number}" for number in itertools.count())

    def queued_seconds():
        return metrics(node).get("kafka_network_requestmetrics_requestqueuetimems_sum", {}).get('request="Produce"', 0) / 1000

    def check():
        operator("quota", "set", "--client-id", name := next(names), "producer_byte_rate=10000")
        producer = Applications(node.bootstrap).producer(name, batch_num_messages=1, acks=1)
        before, began = queued_seconds(), time.monotonic()
        for _ in range(13):
            producer.produce("limited", bytes(10_000))
        assert producer.flush(WAIT_SECONDS) == 0
        took, queued = time.monotonic() - began, queued_seconds() - before
        assert took > 1 and 0 < queued < took / 4, (took, queued)
    eventually(check)  # a stall of the machine adds queue time to one attempt, but the pause would add it to all


@pytest.mark.cluster(start=False, **ALONE)
def test_a_broker_that_does_not_respond_is_not_called_healthy(node):
    """The node advertises an address that accepts connections and reads nothing, as an overloaded broker does."""
    with socket.create_server(("127.0.0.1", 0)) as deaf:
        node.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{deaf.getsockname()[1]}"
        node.start()
        operator = Operator(node.bootstrap, "--timeout", 3)
        # The first request, to the real address, has the same timeout.
        done = wait_until(lambda: ((one := operator.attempt("why", "group", "billing")).stdout or "not exist" in one.stderr) and one,
                          "a diagnosis")
        assert done.returncode == 1 and "not examined" in done.stdout and "timeout of 3" in done.stdout, done
        assert "no findings" not in done.stdout and "does not exist" not in done.stderr, done
        finding = operator.expect("", "broker_unreachable", "overloaded")
        assert "timeout of 3" in finding["summary"] and "--timeout" in finding["next_command"], finding
