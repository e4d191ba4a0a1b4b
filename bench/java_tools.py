# SPDX-License-Identifier: Apache-2.0
"""Workloads that run Kafka's own performance tools for producers, consumers and share consumers against either server."""

import contextlib
import json
import os
import random
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator

import driver
import watch
from protocol import create_topic, start_share_group, until, write_to_each
from rows import Context, Metric, Run, Sample, Workload
from servers import Server

PRODUCED, CONSUMED = 250_000, 1_000_000  # records of 1 KiB
METRICS = [Metric("records_per_s", "records/s"), Metric("server_us_per_record", "server CPU per record, µs"),
           Metric("server_cores", "server CPU, % of a core", 100, compared=False),
           Metric("client_cores", "client CPU, % of a core", 100, compared=False)]


def run_tool(context: Context, server: Server, name: str, arguments: str, records: int) -> tuple[str, Sample]:
    """Returns the tool's output, and the CPU use of both sides from the start of the JVM to its exit."""
    command = [str(context.kafka), "java", f"org.apache.kafka.tools.{name}", "--bootstrap-server", server.address(),
               "--num-records", str(records), *arguments.split()]
    began, server_before, client_before = time.monotonic(), watch.cpu_seconds(server.pids()), sum(os.times()[2:4])
    output = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=180).stdout
    seconds, server_cpu = time.monotonic() - began, watch.cpu_seconds(server.pids()) - server_before
    return output, {"server_us_per_record": 1e6 * server_cpu / records, "server_cores": server_cpu / seconds,
                    "client_cores": (sum(os.times()[2:4]) - client_before) / seconds}


def json_lines(count: int) -> str:
    """Records of about 1 KiB, which lz4 compresses to about a quarter."""
    generator = random.Random(1)

    def item() -> dict[str, object]:
        return {"product": f"sku-{generator.randrange(5000)}", "quantity": generator.randrange(9), "cents": generator.randrange(10**5)}
    return "".join(json.dumps({"order": generator.getrandbits(63), "items": [item() for _ in range(18)]}) + "\n" for _ in range(count))


def producer(partitions: int, codec: str | None = None) -> Workload:
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Run]:
        def run() -> Sample:
            records = context.size(PRODUCED)
            with driver.temporary_topic(server) as topic, tempfile.NamedTemporaryFile("w") as payloads:
                create_topic(server.address(), topic, partitions)
                until(lambda: write_to_each(server.address(), topic, partitions), f"the leaders of {topic}")
                content = "--record-size 1024"
                if codec:
                    print(json_lines(5000), end="", file=payloads, flush=True)
                    content = f"--payload-file {payloads.name} --command-property compression.type={codec} batch.size=65536"
                arguments = f"--topic {topic} --throughput -1 {content}"
                output, sample = run_tool(context, server, "ProducerPerformance", arguments, records)
            summary = re.search(rf"^{records} records sent, ([\d.]+) records/sec.*99th", output, re.MULTILINE)
            if not summary:
                raise RuntimeError(f"kafka-producer-perf-test did not send all records: {output}")
            return sample | {"records_per_s": float(summary[1])}
        return contextlib.nullcontext(run if context.kafka else dict)
    return workload


@contextlib.contextmanager
def consumer(context: Context, server: Server) -> Iterator[Run]:
    if not context.kafka:
        yield dict
        return
    records = context.size(CONSUMED)
    with driver.temporary_topic(server) as topic:
        driver.fill(server, topic, 1024 * records, partitions=12)

        def run() -> Sample:
            driver.drive(server, f"fetch --topic {topic} --connections 12 --bytes 1")  # into the page cache
            output, sample = run_tool(context, server, "ConsumerPerformance", f"--topic {topic} --group {next(driver.TOPICS)}", records)
            names, values = (line.split(", ") for line in output.splitlines() if line.count(", ") >= 9)
            summary = dict(zip(names, values))
            if int(summary["data.consumed.in.nMsg"]) < records:
                raise RuntimeError(f"kafka-consumer-perf-test did not receive all records: {output}")
            return sample | {"records_per_s": float(summary["fetch.nMsg.sec"])}
        yield run


def share_consumers(members: int) -> Workload:
    @contextlib.contextmanager
    def workload(context: Context, server: Server) -> Iterator[Run]:
        if not context.kafka:
            yield dict
            return
        records = context.size(CONSUMED)
        with driver.temporary_topic(server) as topic:
            driver.fill(server, topic, 1024 * records)

            def run() -> Sample:
                group = next(driver.TOPICS)
                start_share_group(server.address(), group, topic)
                arguments = f"--topic {topic} --group {group} --threads {members} --show-consumer-stats --timeout 30000"
                output, sample = run_tool(context, server, "ShareConsumerPerformance", arguments, records)
                *each, (rate, total) = re.findall(r"([\d.]+), (\d+), \d+$", output, re.MULTILINE)
                counts = [int(count) for _, count in each]
                if len(counts) != members or int(total) < records:
                    raise RuntimeError(f"kafka-share-consumer-perf-test did not receive all records: {output}")
                return sample | {"records_per_cpu_s": 1e6 / sample["server_us_per_record"], "records_per_s": float(rate),
                                 "fairness": sum(counts) ** 2 / (members * sum(count ** 2 for count in counts))}
            yield run
    return workload
