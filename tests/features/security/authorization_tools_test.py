# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools, run as an administrator and as a user with few ACLs, print the same for Cairn as for Kafka, errors included."""
import contextlib
import re

import pytest

from clusters import temporary_cluster
from kafka_process import Kafka, Toolbox
from needs import need_jars
from plain_users import Users
from protection import add_authorizer
from transcripts import assert_same_as_kafka, kafka_transcript

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(20)]

STEPS = """
admin topics --create --topic t --partitions 2
admin topics --create --topic secret
admin acls --list
alice topics --list
alice topics --describe --topic t
alice topics --create --topic x
alice topics --delete --topic t
alice topics --alter --topic t --partitions 3
alice configs --entity-type topics --entity-name t --describe
alice configs --entity-type topics --entity-name t --alter --add-config retention.ms=5
alice configs --entity-type brokers --entity-name 1 --describe
alice configs --entity-type brokers --entity-name 1 --alter --add-config log.cleaner.threads=2
alice configs --entity-type users --describe
alice configs --entity-type users --entity-name alice --alter --add-config SCRAM-SHA-512=[password=x]
alice consumer-groups --list
alice consumer-groups --describe --group g
alice consumer-groups --delete --group g
alice acls --list
alice acls --add --allow-principal User:alice --operation All --topic *
alice acls --remove --force --topic *
alice get-offsets --topic t
alice log-dirs --describe
alice transactions list
alice transactions describe --transactional-id x
alice transactions describe-producers --topic t --partition 0
alice metadata-quorum describe --status
alice features upgrade --metadata 4.4
alice leader-election --election-type preferred --all-topic-partitions
alice groups --list
admin acls --add --allow-principal User:alice --operation Describe --topic t
admin acls --add --allow-principal User:alice --allow-host 127.0.0.0/8 --operation Read --group g --resource-pattern-type prefixed
admin acls --add --deny-principal User:bob --operation All --topic t
admin acls --add --allow-principal User:alice --producer --topic w
admin acls --add --allow-principal User:alice --consumer --topic w --group gw
admin acls --list
admin acls --list --topic t --resource-pattern-type match
admin acls --list --principal User:alice
alice topics --list
alice topics --describe --topic t
alice topics --describe --topic secret
alice topics --create --topic w
alice topics --alter --topic t --partitions 3
alice get-offsets --topic t
alice consumer-groups --describe --group g1
alice topics --delete --topic t
admin acls --remove --force --allow-principal User:alice --operation Describe --topic t
alice topics --list
admin acls --add --allow-principal nocolon --operation Read --topic t
admin acls --list
"""
NORMAL = [(re.compile(pattern), to) for pattern, to in (
    (r"127\.0\.0\.1:\d+", "ADDRESS"), (r"\[20\d\d-.*?\] ", ""), (r"(?m)^(WARN|ERROR|INFO) org.apache.kafka.clients.*\n", ""),
    (r"(?<![\w-])[A-Za-z0-9_-]{22}(?![\w-])", "ID"), (r"\t+at .*\n", ""),
    (r"--command-config \S+", "--command-config FILE"), (r"(?m)^(null|Tools\$Ended)\n", ""),  # the Toolbox's exit, as a tool prints it
    (r"Request (Request\(.*\)|\w+) needs", "Request REQUEST needs"))]  # Kafka prints its request object, and Cairn the API's name


def outputs(cluster):
    """Starts the cluster, and returns the exit status and the sorted lines of each step."""
    address = add_authorizer(cluster.nodes[0], alice="wonder")
    files, found = Users(cluster.directory, address, alice="wonder").files, {}
    cluster.start()
    with contextlib.closing(Toolbox(cluster.directory / "tools.log", "errors")) as tools:
        for number, step in enumerate(STEPS.strip().splitlines(), 1):
            user, tool, *words = step.split()
            status, text = tools.run(tool, "--bootstrap-server", address, "--command-config", files[user], *words)
            for pattern, to in NORMAL:
                text = pattern.sub(to, text)
            found[f"{number} {step}"] = status, sorted(line.strip() for line in text.split("\n"))
    return found


def outputs_of_kafka():
    with temporary_cluster(1, start=False, implementation=Kafka) as kafka:
        return outputs(kafka)


@pytest.mark.cluster(start=False)
def test_the_tools_print_the_same_as_for_kafka(cluster, node):
    need_jars()
    assert_same_as_kafka(outputs(cluster), kafka_transcript("authorization_tools", outputs_of_kafka))
    node.stop()
