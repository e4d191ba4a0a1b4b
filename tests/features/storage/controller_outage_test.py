# SPDX-License-Identifier: Apache-2.0
"""Retention waits for a controller, which Kafka's does not. That must not fill a disk on which Kafka would go on."""
import subprocess

import pytest

from command_line import Cli
from kafka_process import TOOLS, java
from needs import need_jars
from small_disks import cluster_on_small_disks
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.staged, pytest.mark.with_clients, pytest.mark.seconds(130)]
DISK, RECORD, RECORDS_PER_SECOND = 128 << 20, 4096, 1000
RECORDS = 3 * DISK // RECORD
SETTINGS = {"log.retention.bytes": 8 << 20, "log.segment.bytes": 2 << 20, "log.retention.check.interval.ms": 1000,
            "log.initial.task.delay.ms": 0, "log.segment.delete.delay.ms": 1000, "min.insync.replicas": 1}


def produce_during_outage(cluster, log):
    """Java's producer has its default settings. Returns its output, which has a warning for each retry."""
    first, *others = cluster.nodes
    for node in cluster.nodes:
        node.settings |= SETTINGS
    cluster.start()
    cli = Cli(first.bootstrap)
    cli("topic", "create", "orders", "--assign", 1)
    command = java(TOOLS["producer-perf-test"], "--bootstrap-server", first.bootstrap, "--topic", "orders", "--num-records", RECORDS,
                   "--record-size", RECORD, "--throughput", RECORDS_PER_SECOND, "--print-metrics")
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as producer:
        try:
            wait_until(lambda: cli.json("topic", "describe", "orders")[0]["partitions"][0]["end"], "the first records")
            for node in others:
                node.kill()
            assert producer.wait(RECORDS / RECORDS_PER_SECOND + 4 * WAIT_SECONDS) == 0, log.read_text()[-3000:]
        finally:
            producer.kill()
    return log.read_text()


def total(output, metric):
    return next(float(line.rpartition(":")[2]) for line in output.splitlines() if line.startswith(f"producer-metrics:{metric}-total:"))


def test_a_producer_writes_several_times_the_disk_without_an_error(folder):
    need_jars()
    with cluster_on_small_disks(3, DISK) as (cluster, _):
        output = produce_during_outage(cluster, folder / "producer.log")
        print(*(line for line in output.splitlines() if "records sent" in line), sep="\n")
        assert [total(output, name) for name in ("record-send", "record-error", "record-retry")] == [RECORDS, 0, 0]
        log = cluster.nodes[0].log.read_text()
        assert "retention and compaction wait" in log and "is out of space" not in log
