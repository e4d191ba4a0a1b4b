# SPDX-License-Identifier: Apache-2.0
"""The state of a Cairn cluster's partitions, as its metrics report it."""
from node_metrics import metric


def in_sync(cluster):
    """Whether every broker is registered and no partition is under-replicated."""
    return all(metric(node, "kafka_server_replicamanager_underreplicatedpartitions") == 0 and
               metric(node, "kafka_controller_kafkacontroller_activebrokercount") == len(cluster.nodes) for node in cluster.nodes)
