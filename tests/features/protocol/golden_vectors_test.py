# SPDX-License-Identifier: Apache-2.0
"""The stored golden vectors are those that Kafka's classes write."""
import gzip

import pytest

from cairn_process import ROOT, run
from kafka_process import VERSION
from needs import need_jars


@pytest.mark.with_clients
def test_the_stored_vectors_equal_regenerated_ones(tmp_path):
    need_jars()
    regenerated = tmp_path / "vectors.jsonl.gz"
    run(ROOT / "scripts/golden-vectors", VERSION, regenerated)
    # Another gzip may compress differently.
    ours, stored = (gzip.decompress(path.read_bytes()).splitlines()
                    for path in (regenerated, ROOT / "tests/protocol/golden-vectors.jsonl.gz"))
    assert ours == stored
