# SPDX-License-Identifier: Apache-2.0
"""Real Kafka-compatible clusters for tests: the class `Cluster`, and the pytest fixture `cairn_cluster`."""

from .cluster import Cluster, ClusterFactory
from .programs import CairnError

__all__ = ["CairnError", "Cluster", "ClusterFactory"]
