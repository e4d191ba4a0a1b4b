# SPDX-License-Identifier: Apache-2.0
"""The cost of the web console: a node that serves it, beside one without an HTTP listener."""

import concurrent.futures
import contextlib
import gzip
import http.client
import itertools
import json
import signal
import struct
import threading
import time
from collections.abc import Iterator

import driver
import protocol
import watch
from protocol import Client, until, wire
from rows import Context, Metric, Row, Run, Sample, Section, Setup
from servers import Server

TOPICS, PARTITIONS_PER_TOPIC, GROUPS = 1_000, 30, 10_000
PARTITIONS_PER_GROUP = 3
LAGGING = 10  # every tenth group has one unread record in each of its partitions
SESSION_MS = 1_800_000  # the longest that is allowed, so that members need no heartbeats
IDLE_SECONDS, LOAD_SECONDS = 10, 30
# The requests that the front end sends together when it opens a page.
PAGES = [
    ["overview"],
    ["brokers"],
    ["broker?id=1", "findings?kind=broker&name=1", "configs?kind=broker&name=1"],
    ["topics?sort=size&order=desc"],
    ["topic?name=topic7", "findings?kind=topic&name=topic7", "groups?topic=topic7"],
    ["topic?name=topic7", "records?topic=topic7"],
    ["groups?sort=lag&order=desc"],
    ["group?id=group10", "findings?kind=group&name=group10", "group/offsets?id=group10", "group/members?id=group10"],
    ["connections"],
    ["transactions"],
    ["users"]]


def start_group(client: Client, group: str, topic: str, first_partition: int, offset: int) -> bool:
    """One classic member joins, takes some partitions and commits the offset on each."""
    string, array, data = wire.string, wire.array, wire.data
    partitions = range(first_partition, first_partition + PARTITIONS_PER_GROUP)
    subscription = data(struct.pack(">h", 0) + array([string(topic)]) + struct.pack(">i", -1))
    response = client.call(wire.JOIN_GROUP, 2, string(group) + 2 * struct.pack(">i", SESSION_MS) + string("") + string("consumer")
                           + array([string("range") + subscription]))
    response.take(4)
    if response.number("h"):
        return False
    generation, _, _, member_id = response.number("i"), response.string(), response.string(), response.string()
    member = string(group) + struct.pack(">i", generation) + string(member_id)
    owned = array([string(topic) + array([struct.pack(">i", index) for index in partitions])])
    client.call(wire.SYNC_GROUP, 1, member + array([string(member_id) + data(struct.pack(">h", 0) + owned + struct.pack(">i", -1))]))
    offsets = array([string(topic) + array([struct.pack(">iq", index, offset) + string("") for index in partitions])])
    return bool(client.call(wire.OFFSET_COMMIT, 2, member + struct.pack(">q", -1) + offsets).data.endswith(b"\0\0"))


def populate(context: Context, server: Server) -> None:
    address, topics = server.address(), [f"topic{index}" for index in range(context.size(TOPICS))]
    for topic in topics:
        protocol.create_topic(address, topic, PARTITIONS_PER_TOPIC)
        until(lambda: protocol.write_to_each(address, topic, PARTITIONS_PER_TOPIC), f"a record in each partition of {topic}")
    until(lambda: protocol.coordinator(address, protocol.GROUP, "group0"), "a coordinator")
    client = Client(address, 60)
    for index in range(context.size(GROUPS)):
        topic, first_partition = topics[index % len(topics)], index // len(topics) * PARTITIONS_PER_GROUP
        until(lambda: start_group(client, f"group{index}", topic, first_partition, 1 if index % LAGGING else 0), f"group{index}")


def fetch(address: str, path: str) -> bytes:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        connection.request("GET", f"/console/{path}", headers={"Accept-Encoding": "gzip"})
        response = connection.getresponse()
        body = response.read()
        if response.status != 200:
            raise RuntimeError(f"{path}: {response.status} {body!r}")
        return gzip.decompress(body) if response.getheader("Content-Encoding") else body


def page_seconds(address: str, requests: list[str]) -> float:
    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        list(pool.map(lambda request: fetch(address, f"api/v1/{request}"), requests))
    return time.monotonic() - began


def browse(address: str, stop: threading.Event) -> list[float]:
    """Opens another page every second. Returns the time of each."""
    times = []
    for requests in itertools.cycle(PAGES):
        times.append(page_seconds(address, requests))
        if stop.wait(1):
            break
    return times


def restart(server: Server) -> None:
    """Returns when the node has loaded its partitions and groups."""
    server.stop(how=signal.SIGTERM)
    server.start()
    until(lambda: Client(server.address(), 60).call(wire.LIST_GROUPS, 0, b"").number("h") == 0, "the groups to load")
    time.sleep(1)
    server.settle()


def unused(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    def run() -> Sample:
        restart(server)
        pid, seconds = server.running[1], context.seconds(IDLE_SECONDS)
        before = watch.exact_cpu_seconds(pid)
        time.sleep(seconds)
        return {"idle_cpu": (watch.exact_cpu_seconds(pid) - before) / seconds, "idle_kib": watch.resident_kib(pid)}
    return contextlib.nullcontext(run)


@contextlib.contextmanager
def in_use(context: Context, server: Server) -> Iterator[Run]:
    populate(context, server)
    address = server.settings.get("cairn.http.listener")
    load = driver.on_new_topic("latency --rate 1000 --partitions 1 --record-bytes 100 --acks -1", LOAD_SECONDS)

    def run() -> Sample:
        restart(server)  # the console begins without a survey, and the other server's does not compete
        with load(context, server) as produce:
            if not address:
                return produce() | {"kib": watch.resident_kib(server.running[1])}
            first, stop = page_seconds(address, PAGES[0]), threading.Event()
            if json.loads(fetch(address, "api/v1/overview"))["groups"] != context.size(GROUPS):
                raise RuntimeError("the console does not show all groups")
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                pages = pool.submit(browse, address, stop)
                try:
                    sample = produce()
                finally:
                    stop.set()
            return sample | {"first_page": first, "slowest_page": max(pages.result()), "kib": watch.resident_kib(server.running[1])}
    yield run


SECTION = Section("console", pairs=5, tables={
    "One node": [
        Row("console-unused", "Unused, one partition", "defaults", Setup.FRESH_CONSOLE, unused,
            [Metric("idle_kib", "memory, MiB", 1 / 1024), Metric("idle_cpu", "CPU, ms/s", 1000)], restarts=True),
        Row("console-in-use", f"In use, {TOPICS * PARTITIONS_PER_TOPIC:,} partitions and {GROUPS:,} groups", "defaults, acks=all",
            Setup.FRESH_CONSOLE, in_use,
            [Metric("first_page", "first page, ms", 1000, compared=False),
             Metric("slowest_page", "slowest later page, ms", 1000, compared=False),
             driver.P50, driver.P99, Metric("kib", "memory, MiB", 1 / 1024)], restarts=True)],
})
