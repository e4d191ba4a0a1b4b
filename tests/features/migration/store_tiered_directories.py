# SPDX-License-Identifier: Apache-2.0
"""Writes the stored directories of tiered_directory_test.py with a real Kafka. It runs only if it is named:

    scripts/pytest tests/features/migration/store_tiered_directories.py
"""
from archives import pack
from tiering_kafka import REMEDIED, TIERED, apply_remedies, tiered_cluster


def test_store_tiered_directories(folder):
    with tiered_cluster(folder) as (peer, other):
        pack(TIERED, peer.directory, "data")
        peer.start()
        apply_remedies(peer, other)
        other.stop()  # it is fenced then, so that no client connects to its former port
        peer.stop()
        pack(REMEDIED, peer.directory, "data")
