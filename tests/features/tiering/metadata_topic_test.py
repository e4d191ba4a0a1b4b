# SPDX-License-Identifier: Apache-2.0
"""__remote_log_metadata: the changes that the brokers refuse while a topic is tiered, and the growth of its replicas."""
import contextlib
import re
import shutil
import struct

import pytest
from tiered_topics import TieredTopic, restart, use_store

from command_line import Cli
from findings import Operator
from protection import PASSWORD, add_authorizer, client_settings, write_properties
from resizing import QUICK, await_report, new_node
from share_streams_wire import NewerGroup
from waiting import eventually, wait_until
from wire import DELETE_RECORDS, DELETE_TOPICS, METADATA, Client, array, compact, compact_array, string

pytestmark = [pytest.mark.cluster(start=False, **QUICK), pytest.mark.seconds(15)]
META = "__remote_log_metadata"
POLICY_VIOLATION = 44


def refusal(cli, *words, **options):
    done = cli.attempt(*words, **options)
    assert done.returncode == 1, (words, done)
    return done.stderr


def expect_refusal_by(node, text):
    """Unlike the command, it is sure to reach this broker."""
    with contextlib.closing(Client(node.bootstrap)) as client:
        response = client.call(DELETE_TOPICS, 5, compact_array([compact(META)]) + struct.pack(">ib", 5000, 0))
    response.take(4), response.uvarint(), response.compact()
    assert response.number("h") == POLICY_VIOLATION and text.encode() in response.compact()


def expect_refusal_of_version_6(node, text):
    """That version names a topic by its name or by its ID."""
    with contextlib.closing(Client(node.bootstrap)) as client:
        wire = NewerGroup(client, None, META)
        wire.learn_topic_id()
        for name, id_ in ((META, bytes(16)), (None, wire.topic_id)):
            (result,), = wire.call(DELETE_TOPICS, 6, ([("s", "u")], "i"), ([(name, id_)], 5000), ([("s", "u", "h", "s")],))
            assert result[:3] == (META, id_, POLICY_VIOLATION) and text in result[3], result


def described(cli):
    return cli.json("topic", "describe", META)[0]


def test_no_request_loses_the_metadata_of_a_tiered_topic(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    before = described(cli)
    assert "Cannot add partitions" in refusal(cli, "topic", "alter", META, "--partitions", 61)
    assert "Delete the tiered topics first" in refusal(cli, "topic", "delete", META)
    for change in ("-c retention.ms=1", "-c retention.bytes=1", "-c cleanup.policy=compact", "--unset retention.ms",
                   "-c unclean.leader.election.enable=true"):
        assert "needs the overrides" in refusal(cli, "topic", "alter", META, *change.split())
    assert "INVALID_RECORD" in refusal(cli, "produce", META, stdin="meant for another topic\n")
    for partition in (0, 1):
        request = array([string(META) + array([struct.pack(">iq", partition, -1)])]) + struct.pack(">i", 5000)
        response = Client(node.bootstrap).call(DELETE_RECORDS, 1, request)
        response.take(8), response.string(), response.take(16)
        assert response.number("h") == POLICY_VIOLATION
    assert f"Cannot delete records of {META}" in node.log.read_text()
    assert described(cli) == before
    assert [one["topic"] for one in cli.json("topic", "list")] == ["t"]
    assert {one["topic"]: one["internal"] for one in cli.json("topic", "list", "--internal")} == {"t": False, META: True}
    restart(node)
    topic.expect_records()
    cli("topic", "delete", "t")
    eventually(lambda: cli("topic", "delete", META))
    assert not s3.keys()


@pytest.mark.cluster(size=3, start=False, **QUICK)
def test_the_metadata_outlasts_the_objects_of_a_deleted_topic(s3, cluster, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill()
    with s3.gate:
        cli("topic", "delete", "t")
        for node in cluster.nodes:
            eventually(lambda node=node: expect_refusal_by(node, "It still lists remote segments of the topic t."))
        expect_refusal_of_version_6(cluster.nodes[0], "It still lists remote segments")
        for change in ("--partitions 3", "-c retention.ms=1"):
            assert "segments of deleted topics" in refusal(cli, "topic", "alter", META, *change.split())
        assert s3.keys()
    eventually(lambda: cli("topic", "delete", META))
    assert not s3.keys()


def test_the_operator_can_abandon_the_objects_in_a_lost_store(s3, cluster, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli).fill()
    s3.failure = (404, "NoSuchBucket")
    cli("topic", "delete", "t")
    remedy, = wait_until(lambda: re.findall(r"`cairn (config set .*)`", refusal(cli, "topic", "delete", META)), "the remedy")
    cli(*remedy.split())
    eventually(lambda: cli("topic", "delete", META))


def test_a_user_who_may_not_delete_the_metadata_learns_nothing_from_it(s3, cluster, node, cli):
    address = add_authorizer(node, limited=PASSWORD)
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli, name="secret").fill(150)
    file = write_properties(cluster.directory / "limited.properties", client_settings("SASL_PLAINTEXT", "PLAIN", user="limited"))
    printed = refusal(Cli(address, "--command-config", file), "topic", "delete", META)
    assert "TOPIC_AUTHORIZATION_FAILED" in printed and "secret" not in printed


@pytest.mark.staged
def test_metadata_that_cannot_be_read_is_not_deleted(s3, cluster, cli):
    use_store(cluster, s3.url)
    (second := new_node(cluster)).start()
    cli("topic", "create", META, "--assign", "2", "-c", "retention.ms=-1")
    second.stop()
    assert f"the topic {META} is unavailable" in refusal(cli, "topic", "delete", META)
    second.start()
    eventually(lambda: cli("topic", "delete", META))


def test_a_topic_is_tiered_only_with_safe_metadata(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    cli("topic", "create", META)
    assert f"cairn topic alter {META} -c retention.ms=-1" in refusal(cli, "topic", "create", "t", "-c", "remote.storage.enable=true")
    cli("topic", "alter", META, "-c", "retention.ms=-1")
    cli("topic", "create", "t", "-c", "remote.storage.enable=true")
    wait_until(lambda: described(cli)["configs"].get("retention.bytes") == "-1", "the overrides that the topic lacks")
    cli("topic", "delete", "t")
    cli("topic", "delete", META)
    client = Client(node.bootstrap)
    wait_until(lambda: client.call(METADATA, 1, array([string(META)])) and META in cli("topic", "list", "--internal"),
               "the automatic creation")
    assert described(cli)["configs"]["retention.ms"] == "-1" and len(described(cli)["partitions"]) == 2


def test_the_metadata_grows_with_the_cluster_and_survives_the_loss_of_its_first_disk(s3, cluster, node, cli):
    """The first node is only a controller, so that the first broker can lose its disk."""
    use_store(cluster, s3.url, **{"process.roles": "controller", "listeners": f"CONTROLLER://127.0.0.1:{node.controller_port}"})
    first, *later = brokers = [new_node(cluster) for _ in range(3)]
    cli.bootstrap = ",".join(one.bootstrap for one in brokers)
    first.start()
    topic = TieredTopic(cluster, cli).fill()
    for one in later:
        one.start()
    wait_until(lambda: described(cli)["configs"]["min.insync.replicas"] == "2", "the higher min.insync.replicas")
    wait_until(lambda: [sorted(one["isr"]) for one in described(cli)["partitions"]] == [[2, 3, 4]] * 2, "three replicas")
    assert "below 3" in refusal(cli, "cluster", "reassign", "--topic", META, "--replication-factor", 1)
    cli("cluster", "reassign", "--topic", "t", "--replication-factor", 3, "--wait")
    first.stop()
    shutil.rmtree(first.directory / "data")
    first.start()
    topic.expect_records()


def test_a_broker_without_a_store_gets_no_tiered_replica_and_doctor_warns_of_too_few_replicas(s3, cluster, cli):
    use_store(cluster, s3.url, **{"rlmm.config.remote.log.metadata.topic.replication.factor": 1, "cairn.balancer.enable": "false"})
    topic = TieredTopic(cluster, cli).fill(250)
    cli("topic", "alter", "t", "--partitions", 6)
    second = new_node(cluster)
    with_store = second.settings
    second.settings = {key: value for key, value in with_store.items() if not key.startswith("cairn.remote.")}
    second.start()
    grow = ("cluster", "reassign", "--topic", "t", "--replication-factor", 2, "--wait")
    await_report(cli, lambda report: len(report["brokers"]) == 2, "the second broker")
    assert "broker 2 has no remote storage" in refusal(cli, *grow)
    assert all(move["topic"] != "t" for move in cli.json("cluster", "balance", "--run", "--dry-run")["moves"])
    second.stop()
    second.settings = with_store
    second.start()
    eventually(lambda: cli(*grow))
    operator = Operator(cluster.bootstrap)
    finding = operator.expect("topic t", "remote_metadata_few_replicas", "only 1")
    cli(*finding["next_command"].split()[1:], "--wait")
    operator.await_diagnosis("", lambda found: all(one["code"] != finding["code"] for one in found), "no warning")
    topic.expect_records()
