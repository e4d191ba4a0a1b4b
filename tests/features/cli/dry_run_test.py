# SPDX-License-Identifier: Apache-2.0
"""Every form of --dry-run changes nothing, in a cluster in which each form has something to change."""
import json
import re

import pytest

from cairn_process import CAIRN, ROOT, run
from transaction_wire import Owner, coordinator_of
from waiting import wait_until
from wire import Client

pytestmark = pytest.mark.seconds(30)
ONLINE = [
    "cluster reassign --topic still --brokers 2,3 --throttle 1MB",
    "cluster reassign --topic still --replication-factor 3",
    "cluster reassign --topic still --partition 0 --replicas 3,2",
    "cluster reassign --file {plan}",
    "cluster reassign --cancel",
    "cluster reassign --unthrottle",
    "cluster balance --run",
    "cluster decommission 1",
    "cluster decommission 2 --cancel",
    "topic trim still --before end",
    "topic protect still",
    "topic unprotect moving",
    "group reset g --topic still --to end",
    "group reset shared --share --topic still --to end",
    "transaction abort open",
    "feature downgrade share.version=1",
    "feature upgrade streams.version=1",
    "kafka-consumer-groups --reset-offsets --group g --topic still --to-latest",
    "kafka-features downgrade --feature share.version=1",
    "kafka-metadata-quorum remove-controller --controller-id 3 --controller-directory-id {directory}",
]
OFFLINE = ["log repair", "log rescue"]
# These have something to change only after a loss, which tiering/deletion_proofs_test.py stages.
TIERED = ["tiering claim", "tiering rebuild"]
# These need a backup, so backup/failures_test.py and backup/restore_test.py check them.
WITH_A_BACKUP = ["backup prune", "restore"]


def commands_with_a_dry_run():
    sections = re.split(r"(?m)^#+ cairn ", (ROOT / "docs/CLI.md").read_text())[1:]
    own = {section.partition("\n")[0] for section in sections if "--dry-run`" in section}
    tools = set(re.findall(r"\bkafka-[a-z-]+", run(CAIRN, "kafka-tools"))) - {"kafka-server-start", "kafka-server-stop", "kafka-run-class"}
    return own | {tool for tool in tools if "--dry-run" in run(CAIRN, tool, "--help", check=False)}


def test_the_forms_cover_every_command():
    forms = ONLINE + OFFLINE + TIERED + WITH_A_BACKUP
    missing = [command for command in commands_with_a_dry_run() if not any(form.startswith(command) for form in forms)]
    assert not missing


def state_of(cli):
    queries = ["cluster reassign --list", "config get broker 1", "config get topic moving", "config get topic still", "feature list",
               "group describe g", "group describe shared", "config get broker default"]
    return {"voters": cli("kafka-metadata-quorum", "describe", "--status").partition("CurrentVoters")[2],
            "transaction": cli.json("transaction", "describe", "open")[0]["state"],
            "replicas": cli("kafka-topics", "--describe", "--topic", "still"),
            "stable": cli("consume", "still", "--exit", "--isolation", "committed"),
            **{query: cli.json(*query.split()) for query in queries}}


class AnyTool:
    """Calls `cairn`, also by the name of one of Kafka's tools."""

    def __init__(self, cli):
        self.cli, self.json = cli, cli.json

    def __call__(self, *words):
        if not words[0].startswith("kafka-"):
            return self.cli(*words)
        return run(CAIRN, words[0], "--bootstrap-server", self.cli.bootstrap, *words[1:])


@pytest.mark.cluster(size=3, min_insync_replicas=1, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1,
                     share_coordinator_state_topic_num_partitions=1, offsets_topic_replication_factor=2,
                     transaction_state_log_replication_factor=2, share_coordinator_state_topic_replication_factor=2,
                     broker_session_timeout_ms=90_000)
def test_a_dry_run_changes_nothing_in_a_cluster(cluster, cli, folder):
    cairn = AnyTool(cli)
    for topic in ("still", "moving"):
        cairn("kafka-topics", "--create", "--topic", topic, "--replica-assignment", "1")
    cli("topic", "protect", "moving")
    cli("produce", "still", stdin="a\nb\n")
    cli("perf", "produce", "moving", "--records", 20_000, "--size", 1000)
    cli("cluster", "reassign", "--topic", "moving", "--partition", 0, "--replicas", 2, "--throttle", "1KB")
    cli("group", "reset", "g", "--topic", "still", "--to", "beginning")
    cli("group", "reset", "shared", "--share", "--topic", "still", "--to", "beginning")
    cli("feature", "downgrade", "streams.version=0")
    first = Client(cluster.nodes[0].bootstrap)
    coordinator = wait_until(lambda: (found := coordinator_of(first, "open", 1))[0] == 0 and found[1], "the coordinator")
    producer = Owner(cluster.nodes[coordinator - 1].bootstrap, "open", timeout_ms=900_000)
    producer.client = first
    assert producer.write("still", b"open")[0] == 0
    plan = folder / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "still", "partition": 0, "replicas": [2]}]}))
    directory = re.search(r"directory.id=(\S+)", (cluster.nodes[2].directory / "data/meta.properties").read_text())[1]
    before = wait_until(lambda: (state := state_of(cairn)) == state_of(cairn) and state, "a steady state")
    assert before["cluster reassign --list"] and before["transaction"] == "Ongoing"
    for form in ONLINE:
        assert cairn(*form.format(plan=plan, directory=directory).split(), "--dry-run"), form
        assert state_of(cairn) == before, form
    # This form is for hanging transactions, and refuses one that its coordinator still tracks.
    assert cli.attempt("transaction", "abort", "--topic", "still", "--partition", 0, "--start-offset", 2, "--dry-run").returncode == 1
    assert state_of(cairn) == before


@pytest.mark.parametrize("form", OFFLINE)
def test_a_dry_run_changes_no_file(node, cli, form):
    cli("topic", "create", "t")
    cli("produce", "t", stdin="a\nb\n")
    node.stop()
    data = node.directory / "data"
    segment = data / "t-0" / f"{0:020}.log"
    segment.write_bytes(segment.read_bytes()[:-1] + b"?")

    def files():
        return {path: path.is_file() and path.read_bytes() for path in data.rglob("*")}
    before = files()
    assert cli.attempt(*form.split(), "--dry-run", data).stdout
    assert files() == before
