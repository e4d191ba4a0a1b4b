# SPDX-License-Identifier: Apache-2.0
"""The procedures of docs/PRODUCTION.md. Connect and MirrorMaker run with the settings that the page shows."""
import contextlib
import json
import re
import shutil
import subprocess
import urllib.request

import pytest
import yaml

from cairn_process import CACHE, ROOT, free_port, run
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import java
from needs import skip
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.seconds(20), pytest.mark.cluster(size=3, offsets_topic_num_partitions=2, transaction_state_log_num_partitions=2)]
LINES = [f"line-{number}" for number in range(300)]


def text_of(lines):
    return "".join(f"{line}\n" for line in lines)


def block_with(key):
    """The first block of settings on the page that has this key."""
    blocks = re.findall(r"^```(?:properties|yaml)\n(.*?)^```", (ROOT / "docs/PRODUCTION.md").read_text(), re.MULTILINE | re.DOTALL)
    return next(block for block in blocks if key in block)


@contextlib.contextmanager
def worker(main_class, settings, folder):
    if not (CACHE / "kafka-connect").exists():
        skip("no Kafka Connect: run scripts/fetch-clients --releases")
    (folder / "worker.properties").write_text(settings)
    with open(folder / "worker.log", "w") as log:
        process = subprocess.Popen(java(main_class, folder / "worker.properties", heap="512m", version="connect"), stdout=log, stderr=log)
    try:
        yield
    finally:
        process.kill()
        process.wait()
        print((folder / "worker.log").read_text()[-3000:])


@pytest.mark.cluster(start=False)
def test_the_file_of_the_checklist_forms_a_cluster(cluster, cli):
    for id_, node in enumerate(cluster.nodes, 1):
        own = {key: node.settings[key] for key in ("node.id", "controller.quorum.voters", "listeners", "log.dirs", "cairn.http.listener")}
        node.settings = yaml.safe_load(block_with("node.id")) | own | {"broker.rack": f"zone-{id_}"}
    cluster.start()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert re.search(r"min.insync.replicas\s+2", cli("config", "get", "broker", "default"))


@pytest.mark.cluster(size=4, cairn_balancer_settle_ms=500)
def test_racks_are_added_to_a_running_cluster(cluster, cli):
    cli("topic", "create", "t", *["--assign", "1,2", "--assign", "3,4"] * 2)
    for node, rack in zip(cluster.nodes, "aabb", strict=True):
        node.stop()
        node.settings["broker.rack"] = rack
        node.start()
        cli("cluster", "health", "--wait", WAIT_SECONDS)
    cli("cluster", "balance", "--run")
    for partition in cli.json("topic", "describe", "t")[0]["partitions"]:
        assert {id_ <= 2 for id_ in partition["replicas"]} == {True, False}, partition


def test_a_backup_of_all_nodes_is_restored(cluster, cli):
    cli("topic", "create", "t", "--partitions", 3)
    cli("produce", "t", "--partitioner", "round-robin", stdin=text_of(LINES))
    cli("consume", "t", "--group", "g", "--exit")
    for node in cluster.nodes:
        node.stop()
    for node in cluster.nodes:
        run("tar", "-C", node.directory / "data", "--sparse", "-cf", node.directory / "backup.tar", ".")
    cluster.start()
    cli("topic", "delete", "t")
    for node in cluster.nodes:
        node.stop()
    for node in cluster.nodes:
        shutil.rmtree(node.directory / "data")
        (node.directory / "data").mkdir()
        run("tar", "-C", node.directory / "data", "-xf", node.directory / "backup.tar")
        cli("log", "verify", node.directory / "data")
    cluster.start()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert sorted(cli("consume", "t", "--exit").split()) == sorted(LINES)
    cli("produce", "t", stdin="after\n")
    assert cli("consume", "t", "--group", "g", "--exit") == "after\n"


@pytest.mark.long
def test_connect_copies_a_file_through_a_failover(cluster, folder):
    port, source, sink = free_port(), folder / "source", folder / "sink"
    settings = block_with("config.storage.topic") + f"bootstrap.servers={cluster.bootstrap}\nlisteners=http://127.0.0.1:{port}\n"

    def create(name, kind, config):
        config |= {"connector.class": f"org.apache.kafka.connect.file.FileStream{kind}Connector"}
        request = urllib.request.Request(f"http://127.0.0.1:{port}/connectors/{name}/config", json.dumps(config).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        with contextlib.suppress(OSError), urllib.request.urlopen(request, timeout=WAIT_SECONDS):
            return True
        return False

    def await_copy(lines):
        wait_for_records(lambda: sink.exists() and set(sink.read_text().split()) == set(lines), "the copy")

    source.write_text(text_of(LINES[:100]))
    with worker("org.apache.kafka.connect.cli.ConnectDistributed", settings, folder):
        wait_until(lambda: create("in", "Source", {"file": str(source), "topic": "lines"}), "the source connector")
        wait_until(lambda: create("out", "Sink", {"file": str(sink), "topics": "lines"}), "the sink connector")
        await_copy(LINES[:100])
        cluster.active().kill()
        with source.open("a") as file:
            file.write(text_of(LINES[100:]))
        await_copy(LINES)


@pytest.mark.long
def test_mirrormaker_prepares_a_standby_cluster(cluster, cli, folder):
    cli("topic", "create", "orders")
    cli("produce", "orders", stdin=text_of(LINES))
    cli("consume", "orders", "--group", "billing", "--exit")
    with temporary_cluster(3, offsets_topic_num_partitions=2) as standby:
        settings = block_with("clusters") + f"main.bootstrap.servers={cluster.bootstrap}\nstandby.bootstrap.servers={standby.bootstrap}\n"
        other = Cli(standby.bootstrap)
        with worker("org.apache.kafka.connect.mirror.MirrorMaker", settings, folder):
            wait_for_records(lambda: other.attempt("consume", "orders", "--exit").stdout.split() == LINES, "the copy", 2 * WAIT_SECONDS)
            wait_for_records(lambda: "orders" in other.attempt("group", "describe", "billing").stdout, "the copy of the offsets",
                             2 * WAIT_SECONDS)
        cluster.kill()
        other("produce", "orders", stdin="after\n")
        *repeated, last = other("consume", "orders", "--group", "billing", "--exit").split()
        assert last == "after" and len(repeated) < len(LINES)
