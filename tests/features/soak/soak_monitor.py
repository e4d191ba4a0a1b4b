# SPDX-License-Identifier: Apache-2.0
"""Watches the nodes during the soak test. It writes each sample to samples.jsonl, and prints a line each minute."""
import dataclasses
import json
import time

from soak_errors import ErrorLines
from soak_growth import measure
from soak_violations import report

SAMPLE_SECONDS, REPORT_SECONDS = 10, 60


class Monitor:
    def __init__(self, cluster, producer):
        self.cluster, self.producer, self.errors, self.samples = cluster, producer, ErrorLines(), []
        self.began, self.next_report = time.monotonic(), 0

    def check_logs(self):
        for node in self.cluster.nodes:
            self.cluster.violations.note(*self.errors.take(node))

    def step(self):
        self.check_logs()
        seconds, members = round(time.monotonic() - self.began), self.cluster.members[:]
        samples = [sample for node in members if node.is_running and (sample := measure(node, seconds, len(members)))]
        self.samples += samples
        with open(self.cluster.directory / "samples.jsonl", "a") as file:
            file.writelines(json.dumps(dataclasses.asdict(sample)) + "\n" for sample in samples)
        if seconds >= self.next_report:
            self.next_report += REPORT_SECONDS
            nodes = "; ".join(f"node {one.node}: {one.memory_mib:.0f} MiB, {one.descriptors} descriptors, {one.files} files"
                              for one in samples)
            violations = len(self.cluster.violations.found)
            report(f"minute {seconds // 60}: {self.producer.acknowledged} records, {violations} violations; {nodes}")
