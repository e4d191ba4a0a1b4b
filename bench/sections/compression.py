# SPDX-License-Identifier: Apache-2.0
"""What the validation of compressed batches costs the leader."""

import java_tools
from rows import Row, Section, Setup

SECTION = Section("compression", pairs=1, tables={
    "Java producer, 12 partitions": [
        Row(f"produce-{codec}", f"1 KiB of JSON per record, {codec}", "defaults, batch.size=65536", Setup.ONE_NODE,
            java_tools.producer(12, codec), java_tools.METRICS[:2])
        for codec in ("lz4", "zstd")],
})
