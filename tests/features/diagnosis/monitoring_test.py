# SPDX-License-Identifier: Apache-2.0
"""Checks the alerting rules and the dashboard in config/monitoring with promtool and against the /metrics of real nodes,
and the values of the consumer lag metrics. The last case stops a node of the shared cluster."""
import contextlib
import json
import re
import time
import urllib.request

import pytest

import wire
from cairn_process import CACHE, ROOT, free_port, run
from command_line import Cli
from console_client import HOSTILE
from findings import Member, NamedClient, now_ms
from module_cluster import module_cluster
from needs import need_clients
from protection import issue
from transaction_wire import coordinator_of
from waiting import WAIT_SECONDS, eventually, wait_until

pytestmark = pytest.mark.seconds(20)

PROMTOOL = CACHE / "promtool"
RULES = ROOT / "config/monitoring/prometheus-alerts.yaml"
DASHBOARD = json.loads((ROOT / "config/monitoring/grafana-dashboard.json").read_text(encoding="utf-8"))
QUERIES = [target["expr"] for panel in DASHBOARD["panels"] for target in panel.get("targets", ())]
ALERTS = re.findall(r"- alert: (\w+)", RULES.read_text(encoding="utf-8"))
CONTROLLER, REPLICAS, QUORUM = "kafka_controller_kafkacontroller_", "kafka_server_replicamanager_", "kafka_server_raft_metrics_"
TOPICS = "kafka_server_brokertopicmetrics_"
RECORDS, SECONDS, WAIT = "cairn_group_lag_records", "cairn_group_lag_seconds", "cairn_group_lag_wait_seconds"

# Series have one sample a minute for an hour, in promtool's notation. Node a has the problems.
ZERO, ONE, BLIP, LASTING = "0x60", "1x60", "0x49 1 0x10", "0x19 1x40"
NODE = {"instance": "a"}
# alert: (metric, its values that must not alert at minute 50, those that must, the alert's labels other than job)
SCENARIOS = {
    "CairnNodeDown": ("up", "1x49 0 1x10", "1x19 0x40", NODE),
    "CairnNoActiveController": (CONTROLLER + "activecontrollercount", "1x49 0 1x10", "1x19 0x40", {}),
    "CairnPartitionsOffline": (CONTROLLER + "offlinepartitionscount", BLIP, LASTING, {}),
    "CairnPartitionsUnderMinIsr": (REPLICAS + "underminisrpartitioncount", BLIP, LASTING, {}),
    "CairnUncleanLeaderElection": ("kafka_controller_controllerstats_uncleanleaderelections_total", LASTING, "0x47 1x12", {}),
    "CairnBrokersFenced": (CONTROLLER + "fencedbrokercount", BLIP, LASTING, {}),
    "CairnPartitionsUnderReplicated": (REPLICAS + "underreplicatedpartitions", BLIP, LASTING, {}),
    "CairnIsrShrinksRepeatedly": (REPLICAS + "isrshrinks_total", "0x47 500x12", "0+1x60", NODE),
    "CairnQuorumElectsRepeatedly": (QUORUM + "current_epoch", "1x47 9x12", "1+1x60", {}),
    "CairnMetadataLags": (QUORUM + "log_end_offset", "0+100x60", "0+100x20 2000x39", NODE),
    "CairnLeadersNotPreferred": (CONTROLLER + "preferredreplicaimbalancecount", "0x39 1x20", ONE, {}),
    "CairnDiskFull": ('cairn_log_directory_full{dir="d"}', ZERO, BLIP, NODE | {"dir": "d"}),
    "CairnDiskFullSoon": ('cairn_log_directory_seconds_until_full{dir="d"}', "7200x49 60 7200x10", "7200x19 1800x40", NODE | {"dir": "d"}),
    "CairnDiskStalled": ('cairn_log_directory_state{dir="d",state="stalled"}', ZERO, BLIP, NODE | {"dir": "d", "state": "stalled"}),
    "CairnDiskSlow": ('cairn_log_directory_state{dir="d",state="slow"}', BLIP, LASTING, NODE | {"dir": "d", "state": "slow"}),
    "CairnReplicasCorrupt": ("cairn_log_corrupt_replicas", BLIP, LASTING, NODE),
    "CairnCommittedRecordsTruncated": ("cairn_replica_committed_truncations_total", LASTING, "0x47 1x12", NODE),
    "CairnLogDirectoryOffline": ("kafka_log_logmanager_offlinelogdirectorycount", ZERO, BLIP, NODE),
    "CairnReplicasFailed": ('kafka_server_replicafetchermanager_failedpartitionscount{clientId="Replica"}', BLIP, LASTING, NODE),
    "CairnRemoteStorageFailing": ("cairn_remote_storage_failing", BLIP, LASTING, NODE),
    "CairnRemoteStorageReadOnly": ("cairn_remote_storage_read_only", BLIP, LASTING, NODE),
    "CairnRemoteMetadataMissing": ("cairn_remote_metadata_missing_partitions", BLIP, LASTING, {}),
    "CairnRemoteRequestsFail": (TOPICS + 'remotefetcherrors_total{topic="t"}', "0x41 500x18", "0+1x60", NODE | {"topic": "t"}),
    "CairnRemoteUploadsLag": (TOPICS + "remotecopylagbytes", "900x60", "0+100x60", NODE),
    "CairnGroupLags": (SECONDS + '{group="g",topic="t"}', "299x60", "0+60x60", {"group": "g", "topic": "t"}),
    "CairnTransactionsLate": (REPLICAS + "partitionswithlatetransactionscount", BLIP, LASTING, NODE),
    "CairnProduceSlow": ('kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"}', "5x47 2000x12", "2000x60",
                         NODE | {"request": "Produce", "quantile": "0.99"}),
    "CairnCertificateExpires": ('cairn_certificate_end_timestamp_seconds{listener="SSL"}', f"{15 * 86400}x60", f"{13 * 86400}x60",
                                NODE | {"listener": "SSL"}),
    "CairnBackupOverdue": ('cairn_backup_exact_point_timestamp_seconds{url="u",continuous="true"}', "0+60x60", "0+60x30 1800x29",
                           {"url": "u"}),
    "CairnSecurityProblems": ("cairn_security_problems", ZERO, BLIP, NODE),
}


def series(metric, values, job="cairn", instance="a"):
    name, _, labels = metric.rstrip("}").partition("{")
    return {"series": f'{name}{{job="{job}",instance="{instance}",{labels}}}', "values": values}


# ---- promtool ----

@pytest.mark.with_clients
@pytest.mark.staged
def test_promtool_accepts_the_rules_and_the_dashboards_queries(folder):
    need_clients(PROMTOOL)
    assert f"{len(ALERTS)} rules found" in run(PROMTOOL, "check", "rules", RULES)
    rules = [{"record": f"query_{index}", "expr": query.replace("$__rate_interval", "1m")} for index, query in enumerate(QUERIES)]
    (folder / "queries.json").write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
    run(PROMTOOL, "check", "rules", folder / "queries.json")


@pytest.mark.with_clients
@pytest.mark.staged
def test_each_alert_fires_for_its_problem_only(folder):
    need_clients(PROMTOOL)
    assert SCENARIOS.keys() == set(ALERTS), SCENARIOS.keys() ^ set(ALERTS)
    # A healthy node, a failed target that is not Cairn, and the disk of node a.
    background = [series(QUORUM + "high_watermark", "50+100x60", instance="b"), series("up", ZERO, job="other"),
                  series('cairn_log_directory_free_bytes{dir="d"}', "1000x60")]
    tests = []
    for alert, (metric, harmless, harmful, labels) in SCENARIOS.items():
        known = [series(QUORUM + "current_epoch", "1x19 stale")] if metric == "up" else []
        firing = ",".join(f'{name}="{value}"' for name, value in (labels | {"alertname": alert, "job": "cairn"}).items())
        for values, expected in ((harmless, []), (harmful, [{"labels": f"{{{firing}}}", "value": 1}])):
            tests.append({"name": f"{alert} with {values}", "interval": "1m", "input_series": [series(metric, values), *known, *background],
                          "promql_expr_test": [{"expr": 'count without (alertstate, severity) (ALERTS{alertstate="firing"})',
                                                "eval_time": "50m", "exp_samples": expected}]})
    tests.append({"name": "the coordinator moves", "interval": "1m", "input_series": [
        series(SECONDS + '{group="g",topic="t"}', "600x7 stale"), series(SECONDS + '{group="g",topic="t"}', "_x8 600x5", instance="b")],
        "alert_rule_test": [{"alertname": "CairnGroupLags", "eval_time": "9m", "exp_alerts": [{
            "exp_labels": {"job": "cairn", "group": "g", "topic": "t", "severity": "warning"},
            "exp_annotations": {"summary": "Group g is 10m 0s behind in topic t.", "action": "Run: cairn why group GROUP"}}]}]})
    (folder / "tests.json").write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "1m", "tests": tests}))
    run(PROMTOOL, "test", "rules", folder / "tests.json")


def test_the_manual_lists_every_alert():
    listed = re.findall(r"`(Cairn[A-Z]\w+)`", (ROOT / "docs/OPERATIONS.md").read_text(encoding="utf-8"))
    assert sorted(listed) == sorted(ALERTS), set(listed) ^ set(ALERTS)


# ---- real nodes ----

@pytest.fixture(scope="module")
def cluster(request):
    """The long session timeout keeps a stall of a few seconds from fencing a broker and moving its leaderships."""
    with module_cluster(request, 3, offsets_topic_num_partitions=3, share_coordinator_state_topic_num_partitions=1,
                        broker_session_timeout_ms=90_000) as cluster:
        first = cluster.nodes[0]
        first.settings.update(issue(cluster.directory, "node", "127.0.0.1"))
        first.settings["listeners"] += f",SSL://127.0.0.1:{free_port()}"
        (store := cluster.directory / "store").mkdir()
        for node in cluster.nodes:
            node.settings |= {"cairn.remote.storage.url": f"file://{store}", "remote.log.manager.task.interval.ms": 500,
                              "rlmm.config.remote.log.metadata.topic.num.partitions": 1}
        yield cluster.start()


def scrape(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        return response.read().decode()


def samples(nodes):
    """(name, labels, value) of each sample of each node."""
    def unescaped(text):
        return re.sub(r"\\(.)", lambda match: "\n" if match[1] == "n" else match[1], text)
    return [(name, {key: unescaped(text) for key, text in re.findall(r'(\w+)="((?:\\.|[^"\\])*)"', labels)}, float(value))
            for node in nodes for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", scrape(node), re.M)]


def await_lag(nodes, group, expected):
    """`expected` is {topic: (records, timestamp of the oldest unread record or None)}. Exactly one node must report each."""
    def check():
        before, found, after = time.time(), [one for one in samples(nodes) if one[1].get("group") == group], time.time()
        assert sorted((name, labels["topic"]) for name, labels, _ in found) == sorted(
            (name, topic) for name in (RECORDS, SECONDS, WAIT) for topic in expected), found
        for name, labels, value in found:
            records, oldest = expected[labels["topic"]]
            least, most = (records, records) if name == RECORDS else (0, 0) if oldest is None else (
                before - oldest / 1000 - 1, after - oldest / 1000 + 1)
            assert (0 if name == WAIT else least) <= value <= most, (name, labels, value, least, most)
    eventually(check)


def fill(cluster, topic, *partitions):
    """Each partition is a list of timestamps, and gets ten records with each."""
    Cli(cluster.bootstrap)("topic", "create", topic, *["--assign", "1,2,3"] * len(partitions))
    client = NamedClient(cluster.nodes[0].bootstrap, "writer")
    for partition, timestamps in enumerate(partitions):
        for timestamp in timestamps:
            client.write(topic, partition, [b"record"] * 10, timestamp)


def member_of(cluster, group, topic):
    client = wire.Client(cluster.nodes[0].bootstrap)
    _, id_ = wait_until(lambda: (found := coordinator_of(client, group, 0))[0] == 0 and found, "a coordinator")
    member = Member(cluster.nodes[id_ - 1].bootstrap, "worker", group, topic)
    member.coordinator = cluster.nodes[id_ - 1]
    return member


def minutes_ago(*minutes):
    return [now_ms() - one * 60_000 for one in minutes]


def test_lag_is_reported_once_in_records_and_seconds_until_the_group_is_deleted(cluster):
    oldest, older, old, recent = minutes_ago(60, 40, 20, 10)
    fill(cluster, "orders", [oldest, old], [older, recent])
    fill(cluster, "refunds", [old])
    orders, refunds = member_of(cluster, "billing", "orders"), member_of(cluster, "billing", "refunds")
    orders.commit_at(3).commit_at(5, partition=1)
    refunds.commit_at(9)
    await_lag(cluster.nodes, "billing", {"orders": (32, oldest), "refunds": (1, old)})
    orders.commit_at(10)
    refunds.commit_at(10)
    await_lag(cluster.nodes, "billing", {"orders": (25, older), "refunds": (0, None)})
    orders.commit_at(20).commit_at(20, partition=1)
    await_lag(cluster.nodes, "billing", {"orders": (0, None), "refunds": (0, None)})
    assert orders.delete() == 0
    await_lag(cluster.nodes, "billing", {})


def test_share_groups_and_hostile_names_have_a_lag(cluster, cli):
    old, = minutes_ago(20)
    fill(cluster, "jobs", [old])
    cli("group", "reset", "queue", "--share", "--topic", "jobs", "--to", 4)
    member_of(cluster, HOSTILE, "jobs").commit_at(2)
    await_lag(cluster.nodes, "queue", {"jobs": (6, old)})
    await_lag(cluster.nodes, HOSTILE, {"jobs": (8, old)})


@pytest.mark.with_clients
@pytest.mark.staged
def test_promtool_accepts_the_lag_of_a_group_with_a_hostile_name(cluster):
    need_clients(PROMTOOL)
    old, = minutes_ago(20)
    fill(cluster, "checked", [old])
    member = member_of(cluster, f"checked {HOSTILE}", "checked").commit_at(2)
    await_lag(cluster.nodes, member.name, {"checked": (8, old)})
    lag = "".join(f"{line}\n" for line in scrape(member.coordinator).split("\n") if "cairn_group_lag_" in line)
    run(PROMTOOL, "check", "metrics", stdin=lag)


def test_nodes_serve_every_metric_and_label_that_the_files_name(cluster, cli, tmp_path):
    fill(cluster, "named", minutes_ago(1))
    member = member_of(cluster, "named", "named").commit_at(1)
    # Errors and throttling have series only once they have occurred.
    assert member.client.fetch("missing", 0, 0)[0] != 0
    cli("config", "set", "topic", "named", "remote.storage.enable=true")
    cli("quota", "set", "--client-id", "limited", "producer_byte_rate=1000")
    text = RULES.read_text(encoding="utf-8") + "\n".join(QUERIES + [one["query"] for one in DASHBOARD["templating"]["list"]])
    named = set(re.findall(r"\b((?:kafka|cairn|process)_\w+)(\{[^}]*\})?", text))
    assert len(named) > 30, named

    def check():
        with contextlib.closing(NamedClient(cluster.nodes[0].bootstrap, "limited")) as client:
            client.write("named", values=[bytes(15_000)])
        served = samples(cluster.nodes)
        for name, selector in named:
            # Prometheus adds job and instance. An empty value selects the series without that label.
            wanted = [one for one in re.findall(r'(\w+)(!?=)"([^"]*)"', selector) if one[0] != "job"]
            assert any(name == found and all((labels.get(key, "") == value) == (operator == "=") for key, operator, value in wanted)
                       for found, labels, _ in served), name + selector
    with cli.in_background("backup", "run", tmp_path / "backup", "--topic", "named", "--interval", "1s"):
        eventually(check)


def test_lag_moves_with_the_coordinator(cluster):
    old, = minutes_ago(20)
    fill(cluster, "moved", [old])
    coordinator = member_of(cluster, "moved", "moved").commit_at(3).coordinator
    await_lag([coordinator], "moved", {"moved": (7, old)})
    coordinator.stop()
    await_lag([node for node in cluster.nodes if node is not coordinator], "moved", {"moved": (7, old)})
