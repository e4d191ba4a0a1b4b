# SPDX-License-Identifier: Apache-2.0
"""Eligible leader replicas (KIP-966) on three real nodes: finalized from the start, shown by Kafka's
topics tool. A replica that left an ISR below the minimum by a clean stop may lead again, without an unclean
election."""
import contextlib
import re

import pytest

from clusters import temporary_folder
from kafka_process import Toolbox
from needs import need_jars
from node_metrics import metric
from replica_placement import STABLE_LEADERS, create, partition
from waiting import wait_until

ELR = "eligible.leader.replicas.version"
UNCLEAN = "kafka_controller_controllerstats_uncleanleaderelections_total"

pytestmark = [pytest.mark.with_clients, pytest.mark.cluster(size=3, **STABLE_LEADERS), pytest.mark.seconds(15)]


@pytest.fixture(scope="module")
def tools():
    need_jars()
    with temporary_folder() as folder, contextlib.closing(Toolbox(folder / "tools.log")) as toolbox:
        yield toolbox


def described(cluster, tools, topic):
    """{leader, isr, elr, last known}: as kafka-topics shows the only partition."""
    text = tools("topics", "--bootstrap-server", cluster.bootstrap, "--describe", "--topic", topic)
    line = next(line for line in text.splitlines() if "Partition: 0" in line)
    found = dict(re.findall(r"(Leader|Isr|Elr|LastKnownElr): ?(\S*)", line))
    return tuple(found.get(key, "") for key in ("Leader", "Isr", "Elr", "LastKnownElr"))


def test_the_feature_is_finalized_and_the_minimum_is_set_for_all_brokers(cluster, tools):
    servers = ("--bootstrap-server", cluster.bootstrap)
    printed = tools("features", *servers, "describe")
    assert re.search(rf"{ELR}\s+SupportedMinVersion: 0\s+SupportedMaxVersion: 1\s+FinalizedVersionLevel: 1", printed), printed
    alter = ("--alter", "--add-config", "min.insync.replicas=1", "--entity-type", "brokers", "--entity-name", "1")
    _, refused = tools.run("configs", *servers, *alter)
    shown = tools("configs", *servers, "--describe", "--entity-type", "brokers", "--entity-default")
    assert "Completed" not in refused and "min.insync.replicas=2" in shown, f"{refused}\n{shown}"


def test_a_replica_that_stopped_cleanly_below_the_minimum_leads_without_an_unclean_election(cluster, tools):
    create(cluster, "pair", [[1, 2]])
    one, two, three = cluster.nodes
    two.stop()
    wait_until(lambda: partition(cluster, "pair").isr == [1], "an ISR of one")
    assert described(cluster, tools, "pair") == ("1", "1", "2", "")
    one.stop()  # the last in sync; what is left is no quorum
    two.start()
    wait_until(lambda: partition(cluster, "pair").leader == 2, "a leader from those that are eligible")
    assert described(cluster, tools, "pair") == ("2", "2", "1", "")
    assert [metric(node, UNCLEAN) for node in (two, three)] == [0, 0], "an unclean election"
    one.start()
    wait_until(lambda: len(partition(cluster, "pair").isr) == 2, "both in sync")
    assert described(cluster, tools, "pair")[2:] == ("", "")
    for node in cluster.nodes:
        node.stop()
