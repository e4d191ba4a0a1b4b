# SPDX-License-Identifier: Apache-2.0
"""How long a consumer group (KIP-848) rebalances, what a large one costs, and how a share group divides a backlog."""

import asyncio
import contextlib
import random
import statistics
import time
from collections.abc import Awaitable, Callable, Iterator

import java_tools
import protocol
import watch
from group_members import Group
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Workload
from servers import Server

KAFKAS_INTERVAL = 5  # seconds between heartbeats
CYCLES = 6
REBALANCE = [Metric("join_ms", "after a join, ms"), Metric("leave_ms", "after a leave, ms"),
             Metric("revoked", "partitions revoked by a join", compared=False)]
Measurement = Callable[[Group, Server, int], Awaitable[Sample]]


async def rebalances(group: Group, server: Server, members: int) -> Sample:
    await group.start(server.address(), members, KAFKAS_INTERVAL)
    joins, leaves, revoked = [], [], []
    for _ in range(CYCLES):
        await asyncio.sleep(random.uniform(0, 1))
        began, group.revoked = time.monotonic(), 0
        group.members.append(group.add())
        await group.until(lambda: group.members[-1].owned and group.owned == group.partitions)
        joins.append(time.monotonic() - began)
        await group.settle()
        revoked.append(group.revoked)
        await asyncio.sleep(random.uniform(0, KAFKAS_INTERVAL))
        began = time.monotonic()
        await group.members.pop(random.randrange(members)).leave()
        await group.until(lambda: group.owned == group.partitions)
        leaves.append(time.monotonic() - began)
        await group.settle()
    return {"join_ms": 1000 * statistics.mean(joins), "leave_ms": 1000 * statistics.mean(leaves), "revoked": statistics.mean(revoked)}


async def cost(group: Group, server: Server, members: int) -> Sample:
    pids, seconds = server.pids(), 2 * KAFKAS_INTERVAL
    memory, began = watch.resident_kib(pids[0]), time.monotonic()
    await group.start(server.address(), members, seconds)
    stable_after, cpu = time.monotonic() - began, watch.cpu_seconds(pids)
    await asyncio.sleep(seconds)
    return {"cpu_percent": 100 * (watch.cpu_seconds(pids) - cpu) / seconds, "stable_s": stable_after,
            "kib_per_member": (watch.resident_kib(pids[0]) - memory) / members, "sessions_lost": group.sessions_lost}


def in_group(measure: Measurement, members: int, partitions: int) -> Workload:
    @contextlib.contextmanager
    def workload(context: Context, server: Server) -> Iterator[Run]:
        topic, count = f"group-of-{members}", context.size(partitions)
        protocol.create_topic(server.address(), topic, count)
        protocol.until(lambda: protocol.count_served(server.address(), {topic: list(range(count))}) == count, f"topic {topic}")
        protocol.until(lambda: protocol.coordinator(server.address(), protocol.GROUP, topic), "the coordinator")

        async def run() -> Sample:
            group = Group(topic, count)
            sample = await measure(group, server, context.size(members))
            await group.stop()
            return sample
        yield lambda: asyncio.run(run())
    return workload


SECTION = Section("groups", pairs=1, tables={
    "Workload": [
        *(Row(f"rebalance-{members}", f"{members:,} members, {2 * members:,} partitions: time until every partition has an owner again",
              "defaults", Setup.FRESH_NODE, in_group(rebalances, members, 2 * members), REBALANCE, warm_up_runs=0)
          for members in (10, 100, 1000)),
        Row("group-10000", "10,000 members join within 10 s, 1,000 partitions", "defaults", Setup.FRESH_NODE, in_group(cost, 10_000, 1000),
            [Metric("stable_s", "first join to a stable group, s"), Metric("cpu_percent", "CPU when stable, % of a core"),
             Metric("kib_per_member", "memory growth per member, KiB"), Metric("sessions_lost", "sessions lost", compared=False)],
            warm_up_runs=0),
        Row("share-10", "Share group of 10 Java members, one partition with a backlog of 1 KiB records", "defaults", Setup.ONE_NODE,
            java_tools.share_consumers(10),
            [Metric("records_per_cpu_s", "records per second of server CPU"), Metric("records_per_s", "records/s"),
             Metric("fairness", "Jain fairness index", compared=False)])],
})
