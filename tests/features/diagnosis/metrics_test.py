# SPDX-License-Identifier: Apache-2.0
"""What /metrics says of a real cluster of three while a follower pauses, a leader is killed, a partition
loses all its replicas, and one comes back that was not in sync: each number that OPERATIONS.md raises an
alarm by must move, and go back. METRICS.md must say of each metric what it says of itself: CAIRN_WRITE_METRICS=1
makes it so. Some cases need the traffic of those before them, and the faults come last.
"""
import contextlib
import os
import re
import signal
import subprocess
import time
import urllib.request

import pytest

from cairn_process import CAIRN, ROOT, run
from command_line import Cli
from module_cluster import module_cluster
from needs import need_clients
from node_metrics import metrics
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import Client

pytestmark = pytest.mark.seconds(20)

REPLICAS = "kafka_server_replicamanager_"
CONTROLLER = "kafka_controller_kafkacontroller_"
ELECTIONS = "kafka_controller_controllerstats_"
QUORUM = "kafka_server_raft_metrics_"
REQUESTS = "kafka_network_requestmetrics_"
UNDECIDED = "kafka_cluster_partition_laststableoffsetlag"
PAGE = ROOT / "docs/METRICS.md"


def rows(node):
    """{name: its line in the page}, from what /metrics says of each family and the labels that its lines have."""
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as answer:
        text = answer.read().decode()
    found = {}
    for name, means, kind in re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$", text, re.M):
        sets = re.findall(rf"^{name}(?:_sum)?(?:\{{(.*)\}})? \S+$", text, re.M)
        labels = dict.fromkeys(", ".join(f"`{label}`" for label in re.findall(r'(\w+)="', one) if label != "quantile")
                               for one in sets)
        shown = ", ".join(one or "none" for one in labels) if any(labels) else ""
        found[name] = f"| `{name}` |{f' {shown}' if shown else ''} | {kind} | {means} |"
    return found


def value(node, name, labels=""):
    return metrics(node).get(name, {}).get(labels, 0)


def total(nodes, name):
    return sum(value(node, name) for node in nodes)


@pytest.fixture(scope="module")
def cluster(request):
    """With this session timeout, a stalled broker is fenced after 5 s instead of 1 s."""
    with module_cluster(request, 3, stops=3, default_replication_factor=1, min_insync_replicas=1, broker_session_timeout_ms=45_000,
                        offsets_topic_num_partitions=1, auto_leader_rebalance_enable="false",
                        replica_selector_class="org.apache.kafka.common.replica.RackAwareReplicaSelector") as cluster:
        for node in cluster.nodes:
            node.settings["broker.rack"] = f"rack-{cluster.id_of(node)}"
        yield cluster.start()


def create(cluster, topic, replicas, **configs):
    """One partition, led by the first of these nodes."""
    assigned = ",".join(str(cluster.id_of(node)) for node in replicas)
    arguments = [part for key, kept in configs.items() for part in ("-c", f"{key.replace('_', '.')}={kept}")]
    Cli(replicas[0].bootstrap)("topic", "create", topic, "--assign", assigned, *arguments)


def produce(node, topic, *options):
    Cli(node.bootstrap)("produce", topic, *options, stdin="".join(f"record {n}\n" for n in range(100)))


@contextlib.contextmanager
def open_transaction(cluster, topic):
    """A new topic, led by the first node, with two records of which nobody knows yet whether they count."""
    leader = cluster.nodes[0]
    create(cluster, topic, cluster.nodes)
    producer = subprocess.Popen([CAIRN, "-b", leader.bootstrap, "produce", topic, "--transactional-id", topic,
                                 "--records-per-transaction", "100"], stdin=subprocess.PIPE, text=True)
    try:
        producer.stdin.write("one\ntwo\n")
        producer.stdin.flush()
        wait_for_records(lambda: 2 in metrics(leader).get(UNDECIDED, {}).values(), "two undecided records")
        yield
    finally:
        producer.communicate(timeout=WAIT_SECONDS)


def test_everybody_agrees_on_the_quorum(cluster):
    active = cluster.active()
    leader = cluster.id_of(active)
    for node in cluster.nodes:
        seen = wait_until(lambda: (m := metrics(node))[QUORUM + "current_leader"][""] == leader
                          and m[QUORUM + "log_end_epoch"][""] >= m[QUORUM + "current_epoch"][""] and m, "every node follows the leader")
        state = "leader" if node is active else "follower"
        assert seen[QUORUM + "current_state_info"] == {f'state="{state}"': 1}, seen[QUORUM + "current_state_info"]
        assert seen[QUORUM + "current_epoch"][""] == seen[QUORUM + "log_end_epoch"][""] >= 1
        assert 0 < seen[QUORUM + "high_watermark"][""] <= seen[QUORUM + "log_end_offset"][""] + 1
        assert seen[QUORUM + "number_of_voters"][""] == 3
        assert seen["kafka_server_broker_metadata_metrics_last_applied_record_offset"][""] > 0
    assert total(cluster.nodes, CONTROLLER + "activecontrollercount") == 1
    assert value(active, CONTROLLER + "activebrokercount") == 3


def test_the_time_of_a_request_is_what_it_queued_worked_and_waited(cluster):
    leader = cluster.nodes[0]
    create(cluster, "timed", [leader, *cluster.nodes[1:]])
    produce(leader, "timed")
    Cli(leader.bootstrap)("consume", "timed", "--exit")
    seen = metrics(leader)
    for api in ("Produce", "Fetch", "Metadata"):
        label = f'request="{api}"'
        parts = {part: seen[f"{REQUESTS}{part}timems_sum"][label] for part in ("requestqueue", "local", "remote", "total")}
        assert seen[f"{REQUESTS}totaltimems_count"][label] > 0
        whole = parts.pop("total")
        assert abs(sum(parts.values()) - whole) < 0.01 + whole / 1000, (api, parts, whole)
        assert parts["local"] > 0 and min(parts.values()) >= 0, (api, parts)
        assert seen[f"{REQUESTS}responsesendtimems_sum"][label] > 0, api  # comes after the whole
    for waits in ("Produce", "Fetch"):  # for the followers' flush, for records to come
        assert seen[f"{REQUESTS}remotetimems_sum"][f'request="{waits}"'] > 0


def test_the_process_and_its_flushes_are_measured(cluster):
    node = cluster.nodes[0]
    create(cluster, "measured", cluster.nodes)
    began, before = time.monotonic(), metrics(node)
    flushes = "kafka_log_logflushstats_logflushrateandtimems_count"
    produce(node, "measured")
    assert value(node, flushes) > before[flushes][""]

    def check():
        seen = metrics(node)
        used = seen["process_cpu_seconds_total"][""] - before["process_cpu_seconds_total"][""]
        assert 0 < used < 20 * (time.monotonic() - began), used
        assert 0 < seen["process_start_time_seconds"][""] <= time.time()
        assert seen["process_resident_memory_bytes"][""] > 1 << 20 and seen["process_open_fds"][""] > 5
        for name in ("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
                     "kafka_network_socketserver_networkprocessoravgidle_percent"):
            assert 0 < seen[name][""] < 1, (name, seen[name])
    eventually(check)  # idleness is measured over at least a second


def test_what_dashboards_ask_for_is_there(cluster):
    leader, follower, _ = cluster.nodes
    create(cluster, "shown", cluster.nodes)
    produce(leader, "shown")
    Cli(leader.bootstrap)("consume", "shown", "--group", "shown", "--exit")
    for node in cluster.nodes:
        assert value(node, "kafka_server_kafkaserver_brokerstate") == 3
        assert value(node, "kafka_log_logmanager_offlinelogdirectorycount") == 0
    assert total(cluster.nodes, "kafka_server_group_coordinator_metrics_group_completed_rebalance_count") >= 1
    sent, received = (f"kafka_server_brokertopicmetrics_replicationbytes{way}_total" for way in ("out", "in"))
    assert value(leader, sent) > 0 and value(follower, received) > 0
    fetches = metrics(leader)[REQUESTS + "totaltimems_count"]
    by_who = [fetches[f'request="Fetch{who}"'] for who in ("Consumer", "Follower")]
    assert min(by_who) > 0 and fetches['request="Fetch"'] == sum(by_who), fetches


def test_readers_of_committed_transactions_wait_for_an_open_one(cluster):
    leader = cluster.nodes[0]
    with open_transaction(cluster, "undecided"):
        assert metrics(leader)[UNDECIDED] == {'topic="undecided",partition="0"': 2}
    wait_for_records(lambda: UNDECIDED not in metrics(leader), "the decision")
    assert value(leader, "kafka_server_addpartitionstotxnmanager_verificationtimems_count") >= 1
    for coordinator in ("group", "transaction"):
        slowest, average = (max(value(node, f"kafka_server_{coordinator}_coordinator_metrics_partition_load_time_{which}")
                                for node in cluster.nodes) for which in ("max", "avg"))
        assert slowest >= average > 0, (coordinator, slowest, average)


def test_the_page_says_what_metrics_say_of_themselves(cluster, tmp_path):
    served = {}  # a node without traffic has fewer labels
    with open_transaction(cluster, "shown-undecided"):
        Cli(cluster.nodes[0].bootstrap)("backup", "run", tmp_path / "backup", "--once", "--topic", "shown-undecided")
        wait_until(lambda: any("cairn_backup_exact_point_timestamp_seconds" in metrics(node) for node in cluster.nodes),
                   "the backup's metric")
        for node in cluster.nodes:
            for name, row in rows(node).items():
                served[name] = max(row, served.get(name, ""), key=len)
    page = PAGE.read_text(encoding="utf-8")
    head, lines = page.split("|---|---|---|---|\n")
    kept = {re.match(r"\| `(\w+)`", line)[1]: line for line in lines.splitlines()}  # some show after a fault only
    written = head + "|---|---|---|---|\n" + "\n".join(row for _, row in sorted({**kept, **served}.items())) + "\n"
    if os.environ.get("CAIRN_WRITE_METRICS"):
        PAGE.write_text(written, encoding="utf-8")
    else:
        assert page == written, "docs/METRICS.md says something else: run this file with CAIRN_WRITE_METRICS=1"


@pytest.mark.with_clients
def test_a_consumer_reads_from_the_replica_in_its_rack(cluster):
    need_clients("kcat")
    leader, near, _ = cluster.nodes
    create(cluster, "near", cluster.nodes)
    produce(leader, "near")
    # The leader selects only replicas in the ISR.
    with contextlib.closing(Client(leader.bootstrap)) as client:
        wait_until(lambda: len(client.partitions("near")[0][1]) == 3, "an ISR of three")
    read = run("kcat", "-C", "-b", leader.bootstrap, "-t", "near", "-o", "beginning", "-c", 100,
               "-X", f"client.rack={near.settings['broker.rack']}")
    assert read == "".join(f"record {n}\n" for n in range(100)), read
    sent = [value(node, "kafka_server_brokertopicmetrics_bytesout_total", 'topic="near"') for node in cluster.nodes]
    assert sent[0] == sent[2] == 0 < sent[1], sent


def test_a_follower_that_pauses_leaves_the_isr_and_comes_back(cluster):
    active = cluster.active()
    leader = active
    follower = next(node for node in cluster.nodes if node is not active)
    order = [leader] + [node for node in cluster.nodes if node is not leader]
    create(cluster, "paused", order, min_insync_replicas=3)
    produce(leader, "paused")
    before = wait_until(lambda: (m := metrics(leader))[REPLICAS + "underreplicatedpartitions"].get("", 0) == 0 and m,
                        "all in sync")
    at_ease = {name: before[REPLICAS + name].get("", 0) for name in
               ("isrexpands_total", "underreplicatedpartitions", "underminisrpartitioncount")}
    assert at_ease["underreplicatedpartitions"] == at_ease["underminisrpartitioncount"] == 0, at_ease
    follower.process.send_signal(signal.SIGSTOP)
    try:
        produce(leader, "paused", "--acks", "1", "--no-idempotence")  # who has all there is does not lag
        # The controller takes a silent broker out of the ISR before its leader does: no shrink is counted.
        wait_until(lambda: value(leader, REPLICAS + "underreplicatedpartitions") > 0, "under-replicated")
        wait_until(lambda: value(leader, REPLICAS + "underminisrpartitioncount") == 1, "under min ISR")
    finally:
        follower.process.send_signal(signal.SIGCONT)
    wait_until(lambda: value(leader, REPLICAS + "isrexpands_total") > at_ease["isrexpands_total"],
               "the ISR expands")
    wait_until(lambda: total(cluster.nodes, REPLICAS + "underreplicatedpartitions") == 0, "all in sync again")
    assert value(leader, REPLICAS + "underminisrpartitioncount") == 0
    lags = metrics(follower).get("kafka_server_fetcherlagmetrics_consumerlag", {})
    assert any('topic="paused"' in labels for labels in lags), lags


def test_a_killed_leader_is_followed_by_an_election(cluster):
    active = cluster.active()
    victim, other = [node for node in cluster.nodes if node is not active]
    create(cluster, "elected", [victim, active, other])
    create(cluster, "alone", [victim])
    elections = value(active, ELECTIONS + "leaderelectionrateandtimems_count")
    victim.kill()
    wait_until(lambda: value(active, CONTROLLER + "fencedbrokercount") == 1, "a fenced broker")
    wait_until(lambda: value(active, ELECTIONS + "leaderelectionrateandtimems_count") > elections, "an election")
    wait_until(lambda: value(active, CONTROLLER + "offlinepartitionscount") == 1, "a partition without leader")
    assert value(active, CONTROLLER + "activebrokercount") == 2
    assert value(active, CONTROLLER + "preferredreplicaimbalancecount") >= 1
    assert value(active, ELECTIONS + "uncleanleaderelections_total") == 0
    victim.start()
    wait_until(lambda: value(active, CONTROLLER + "fencedbrokercount") == 0, "no fenced broker")
    wait_until(lambda: value(active, CONTROLLER + "offlinepartitionscount") == 0, "no partition offline")
    wait_until(lambda: total(cluster.nodes, REPLICAS + "underreplicatedpartitions") == 0, "all in sync again")


def test_an_unclean_election_is_counted(cluster):
    active = cluster.active()
    leader, follower = [node for node in cluster.nodes if node is not active]
    create(cluster, "unclean", [leader, follower], min_insync_replicas=1, unclean_leader_election_enable="true")
    produce(leader, "unclean")
    follower.kill()
    wait_until(lambda: value(active, CONTROLLER + "fencedbrokercount") == 1, "a fenced broker")
    produce(leader, "unclean", "--acks", "all")
    leader.kill()  # the quorum waits for the other now, and so does the topic
    follower.start()
    alive = [active, follower]
    wait_until(lambda: total(alive, ELECTIONS + "uncleanleaderelections_total") == 1, "an unclean election")
    decided = cluster.active(alive)
    assert re.search(r"unclean leader election.*unclean-0", decided.log.read_text())
    leader.start()
