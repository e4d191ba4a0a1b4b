# SPDX-License-Identifier: Apache-2.0
"""A topic stores its records with the codec of its compression.type, whichever one the producer uses."""
from log_files import batches_of

CODECS = {"uncompressed": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
ATTRIBUTES_LOW_BYTE = 22
LINES = "".join(f"record {number} {'x' * 100}\n" for number in range(50))


def test_every_codec_of_a_topic_replaces_that_of_the_producer(node, cli):
    for name, number in CODECS.items():
        cli("topic", "create", name, "--config", f"compression.type={name}")
        for sent in ("none", "gzip"):
            cli("produce", name, "-X", f"compression.type={sent}", stdin=LINES)
        assert cli("consume", name, "--from-beginning", "--exit") == 2 * LINES
        stored = batches_of(node.directory / f"data/{name}-0").values()
        assert {batch[ATTRIBUTES_LOW_BYTE] & 7 for batch in stored} == {number}
