# SPDX-License-Identifier: Apache-2.0
"""Starts the servers of a set-up, warms Kafka up, and removes them afterwards."""

import contextlib
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator

import driver
import volumes
import watch
from protocol import SMALL_BATCH, Client, create_assigned_topic, free_port, loop_disk, until
from rows import Context, Setup
from servers import PROGRAMS, Cairn, Kafka, Server, with_slow_flushes

USER, PASSWORD = "bench", "bench-secret"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required"
SCRAM_LOGIN = f'{SCRAM_MODULE} username="{USER}" password="{PASSWORD}";'
WARM_UP_SECONDS = {Setup.ONE_NODE: 45, Setup.THREE_NODES: 60, Setup.TLS: 30, Setup.SHORT_RETENTION: 45, Setup.LIMITED_VOLUME: 30,
                   Setup.ADDED_MILLISECOND: 45, Setup.SEPARATE_VOLUMES: 45}
DATA_SHARDS = {Setup.SLOW_THREE_SHARDS: 3, Setup.FRESH_EIGHT_SHARDS: 8}


@contextlib.contextmanager
def running(setup: Setup, context: Context) -> Iterator[list[Server]]:
    """The servers in the order of the page's columns. The first is the base of the ratios."""
    with tempfile.TemporaryDirectory(prefix="cairn-bench-") as root, contextlib.ExitStack() as disks:
        if setup in (Setup.LIMITED_VOLUME, Setup.EIGHT_SHARDS_LIMITED):
            disks.enter_context(volumes.limited(pathlib.Path(root)))
        servers = create(setup, context, pathlib.Path(root))
        try:
            for server in servers:
                if setup is Setup.SEPARATE_VOLUMES:
                    disks.enter_context(volumes.separate(server.directory))
                for node in server.nodes if setup is Setup.FRESH_FAULTY_DISKS else []:
                    server.disks[node] = disks.enter_context(contextlib.closing(loop_disk.LoopDisk(server.log_directory(node), "ext4")))
                start(server)
                if isinstance(server, Kafka) and setup in WARM_UP_SECONDS and not context.quick:
                    warm_up(server, WARM_UP_SECONDS[setup])
            yield servers
        finally:
            for server in servers:
                for disk in server.disks.values():
                    disk.recover()  # a process cannot exit while it waits for a hung device
                server.stop(how=signal.SIGKILL)


def create(setup: Setup, context: Context, root: pathlib.Path) -> list[Server]:
    if setup is Setup.SHARDS:
        return [with_shards(root, 1 << power) for power in range(7) if 1 << power <= max(2, watch.CORES)]
    if setup in (Setup.EIGHT_SHARDS, Setup.EIGHT_SHARDS_LIMITED):
        return [with_shards(root, 1), with_shards(root, 8)]
    if setup is Setup.FRESH_CONSOLE:
        with_console = Cairn(root / "console", label="Console")
        with_console.settings["cairn.http.listener"] = f"127.0.0.1:{free_port()}"
        return [Cairn(root / "plain", label="No HTTP listener"), with_console]
    if setup is Setup.FRESH_IDLE_STORE:
        with_store = Cairn(root / "store", label="With a store")
        with_store.settings["cairn.remote.storage.url"] = f"file://{tempfile.mkdtemp(dir=root)}"
        return [Cairn(root / "plain", label="No store"), with_store]
    servers: list[Server] = [Kafka(root / "kafka", context.kafka, setup.nodes)] if context.kafka else []
    cairn = Cairn(root / "cairn", setup.nodes)
    servers.append(with_slow_flushes(cairn, 1000) if setup is Setup.ADDED_MILLISECOND else cairn)
    if setup.name.startswith("SLOW"):
        servers.append(with_slow_flushes(Cairn(root / "slow", setup.nodes, "Cairn, 2 ms added"), 2000))
    for server in servers if setup in DATA_SHARDS else []:
        server.settings["cairn.data.shards"] = str(DATA_SHARDS[setup])
    if setup is Setup.TLS:
        add_secure_listeners(servers, root)
    for server in servers if setup is Setup.SHORT_RETENTION else []:
        server.settings |= {"log.retention.check.interval.ms": "1000", "log.initial.task.delay.ms": "1000"}
    return servers


def with_shards(root: pathlib.Path, shards: int) -> Server:
    server = Cairn(root / f"shards-{shards}", label="1 shard" if shards == 1 else f"{shards} shards")
    server.settings["cairn.data.shards"] = str(shards)
    return server


def add_secure_listeners(servers: list[Server], root: pathlib.Path) -> None:
    """One listener with TLS and one with SCRAM. All servers get the same certificate."""
    command = [str(PROGRAMS / "cairn"), "certificate", "node", "--host", "127.0.0.1", "--directory", str(root / "certificates")]
    lines = subprocess.run(command, capture_output=True, text=True, check=True).stdout.splitlines()
    for server in servers:
        server.listeners = {name: f"127.0.0.1:{free_port()}" for name in ("SSL", "SASL_PLAINTEXT")}
        server.settings |= dict(line.split("=", 1) for line in lines if not line.startswith("#"))
        server.settings |= {
            "listeners": ",".join([server.base_listeners(), *(f"{name}://{address}" for name, address in server.listeners.items())]),
            "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms": "SCRAM-SHA-512",
            "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": SCRAM_LOGIN,
            "cairn.scram.initial.users": f'{SCRAM_MODULE} user_{USER}="{PASSWORD}";'}


def start(server: Server) -> None:
    """Returns when every node serves. Leaves the topic `first`, with one record."""
    server.start()
    create_assigned_topic(server.address(), "first", server.nodes)
    until(lambda: Client(server.address()).produce("first", 0, SMALL_BATCH)[0] == 0, "the first acknowledgement")
    # Kafka keeps the files of a deleted topic for a minute, and would remove them during a later measurement.
    server.admin("config", "set", "broker", "default", "log.segment.delete.delay.ms=100")


def warm_up(server: Server, seconds: float) -> None:
    """The JVM compiles by call count, so the load is many small requests: produce, and produce with a consumer."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        with driver.temporary_topic(server) as topic:
            tls = driver.tls_option(server)
            driver.drive(server, f"produce --topic {topic} --acks -1 --batch-bytes 4096 --connections 4 --seconds 9 --warm-up 0 {tls}")
            driver.drive(server, f"fetch --topic {topic} --bytes {10**12} --seconds 1 {tls}")
        with driver.temporary_topic(server) as topic:
            rate = 3000 if len(server.nodes) == 1 else 200
            driver.drive(server, f"latency --topic {topic} --acks -1 --partitions 1 --rate {rate} --seconds 4 --warm-up 0")
