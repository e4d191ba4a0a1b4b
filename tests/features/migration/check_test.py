# SPDX-License-Identifier: Apache-2.0
"""`cairn migrate check` calls a step safe only if it has verified it."""
import json
import subprocess

import pytest

from cairn_process import CACHE, free_port
from clusters import temporary_node
from command_line import Cli
from kafka_process import java
from mixed_cluster import BLOCKED, SAFE, MixedCluster
from needs import need_clients
from protection import add_authorizer, cairn_as, client_settings, running, write_properties
from waiting import wait_until

UNLIMITED = {"log.message.timestamp.after.max.ms": 2**63 - 1}


def blockers_in(report):
    return [(finding["code"], finding["message"]) for finding in report.get("findings", []) if finding["severity"] == "blocker"]


def test_topics_that_the_user_cannot_see_block_the_migration(folder):
    with temporary_node(start=False) as node:
        address = add_authorizer(node, viewer="secret")
        with running(node):
            cli = Cli(node.bootstrap)
            cli("topic", "create", "payroll")
            cli("acl", "allow", "--principal", "viewer", "--cluster", "--operation", "Describe", "--operation", "DescribeConfigs")
            viewer = client_settings("SASL_PLAINTEXT", "PLAIN", user="viewer", password="secret")
            file = write_properties(folder / "viewer.properties", viewer)
            code, output, errors = cairn_as(file, address, "migrate", "check", "--to", "kafka", "--accept-downtime", "--json")
    assert code == BLOCKED, errors
    assert blockers_in(json.loads(output)) == [("not-verified", "the user may not describe these topics: payroll")]


def await_blockers(cluster, codes):
    found = []

    def has_them():
        code, report = cluster.check("--accept-downtime")
        found[:] = blockers_in(report)
        return code == (BLOCKED if codes else SAFE) and [code for code, _ in found] == codes
    wait_until(has_them, f"the blockers {codes} (last: {found})")
    return " ".join(message for _, message in found)


def small_cluster(folder, version, **settings):
    need_clients(CACHE / f"kafka-{version}")
    single = {"default.replication.factor": 1, "min.insync.replicas": 1}
    return MixedCluster(folder, version, ("controller", "broker"), **single, **settings)


def start(cluster):
    for node in cluster.nodes:
        node.format()
        node.start()


@pytest.mark.long
@pytest.mark.seconds(120)
@pytest.mark.parametrize("version", ["3.5.2", "3.9.1"])
def test_settings_of_kafka_3_that_would_change_their_meaning_block_the_migration(folder, version):
    with small_cluster(folder, version) as cluster:
        start(cluster)
        assert "an hour ahead" in await_blockers(cluster, ["changed-meaning"])
        broker = cluster.brokers[0]
        broker.stop()
        broker.settings |= UNLIMITED
        broker.start()
        await_blockers(cluster, [])
        cluster.cairn("topic", "create", "t", "--config", "segment.bytes=100000", "--config", "message.timestamp.difference.max.ms=5")
        said = await_blockers(cluster, ["changed-meaning"] * 2)
        assert "segment.bytes" in said and "message.timestamp.difference.max.ms" in said


@pytest.mark.long
@pytest.mark.seconds(120)
def test_a_controller_that_still_writes_to_zookeeper_blocks_the_migration(folder):
    port = free_port()
    with small_cluster(folder, "3.9.1", **UNLIMITED) as cluster:
        settings = {"dataDir": folder / "zookeeper", "clientPort": port, "clientPortAddress": "127.0.0.1", "admin.enableServer": "false"}
        command = java("org.apache.zookeeper.server.ZooKeeperServerMain", write_properties(folder / "zoo.cfg", settings), version="3.9.1")
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as zookeeper:
            try:
                cluster.voters[0].settings |= {
                    "zookeeper.metadata.migration.enable": "true", "zookeeper.connect": f"127.0.0.1:{port}",
                    "inter.broker.listener.name": "PLAINTEXT", "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}
                migrate_from_zookeeper(cluster, port)
                await_blockers(cluster, ["zookeeper"])
                controller = cluster.voters[0]
                controller.stop()
                del controller.settings["zookeeper.metadata.migration.enable"], controller.settings["zookeeper.connect"]
                controller.start()
                await_blockers(cluster, [])
            finally:
                zookeeper.kill()


def migrate_from_zookeeper(cluster, port):
    """Up to the last step: the broker runs in KRaft mode, and the controller writes to both."""
    controller, broker = cluster.nodes
    with cluster.logging.open("a") as logging:
        logging.write("logger.zk.name = org.apache.kafka.metadata.migration\nlogger.zk.level = info\n")
    in_kraft = dict(broker.settings)
    broker.settings = {key: value for key, value in in_kraft.items() if key not in ("process.roles", "node.id")} | {
        key: controller.settings[key] for key in controller.settings if key.startswith(("zookeeper.", "listener.security."))}
    broker.settings["broker.id"] = broker.id
    broker.start()
    meta = broker.directory / "data/meta.properties"
    wait_until(lambda: meta.exists() and "cluster.id" in meta.read_text(), f"the cluster ID from ZooKeeper at port {port}")
    controller.format(cluster_id=meta.read_text().partition("cluster.id=")[2].split()[0])
    controller.start()
    wait_until(lambda: "Completed migration of metadata" in controller.logged("kafka"), "the copy of the metadata")
    broker.stop()
    broker.settings = in_kraft
    broker.start()
