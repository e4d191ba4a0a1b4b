# SPDX-License-Identifier: Apache-2.0
"""TLS, authentication and authorization."""

import contextlib
import pathlib
import subprocess

import driver
import setups
from driver import CPU_PER_GB, THROUGHPUT
from rows import Context, Metric, Row, Run, Sample, Section, Setup
from servers import Kafka, Server

AUTHORIZE = pathlib.Path(__file__).resolve().parents[2] / "tests/clients/kafka/Authorize.java"
ACLS = 10_000
CPU_PER_CONNECTION = Metric("server_us_per_connection", "CPU per connection, µs")


def connect(context: Context, server: Server, listener: str, properties: dict[str, str]) -> contextlib.nullcontext[Run]:
    words = [f"--property={key}={value}" for key, value in {"security.protocol": listener, **properties}.items()]
    load = f"connect --tls {server.listeners[listener]} --connections 8 --seconds {context.seconds(2)}"
    return contextlib.nullcontext(lambda: driver.drive(server, load, *words))


def handshakes(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    return connect(context, server, "SSL", {"ssl.truststore.location": server.settings["ssl.truststore.location"]})


def logins(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    server.admin("user", "set", setups.USER, stdin=f"{setups.PASSWORD}\n")
    server.settle()
    return connect(context, server, "SASL_PLAINTEXT", {"sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": setups.SCRAM_LOGIN})


def kafka_acl_check(tool: str) -> Sample:
    """Gives Kafka's StandardAuthorizer the ACLs and requests of bench/driver/checks.cpp."""
    def topic(number: int) -> str:
        return f"team-{number % 1000}.orders-{number}"
    lines = [f"rule\t2\t{topic(i)}\t{4 if i % 10 == 0 else 3}\tUser:{i % 100}\t*\t3\t3\n" for i in range(ACLS)]
    for i in range(1000):
        number = i * 7919 % ACLS
        lines.append(f"ask\t2\t{topic(number)}\tUser:{(number + (i >= 900)) % 100}\t10.0.0.1\t3\n")
    done = subprocess.run([tool, "java", AUTHORIZE, "1"], input="".join(lines), stdout=subprocess.PIPE, text=True, check=True)
    return {"ns_per_check": float(done.stdout)}


def acl_checks(_: Context, server: Server) -> contextlib.nullcontext[Run]:
    if isinstance(server, Kafka):
        return contextlib.nullcontext(lambda: kafka_acl_check(server.tool))
    return contextlib.nullcontext(lambda: driver.drive(server, f"checks --resources {ACLS} --seconds 1"))


SECTION = Section("tls", tables={
    "One node": [
        Row("tls-produce", "Produce, 12 partitions", "defaults, acks=all, TLS", Setup.TLS, driver.produce(driver.BATCHES_16K, 12),
            [THROUGHPUT, CPU_PER_GB]),
        Row("tls-fetch", "Cached fetch, 1 MiB per request", "defaults, TLS", Setup.TLS, driver.cached_fetch, [THROUGHPUT, CPU_PER_GB]),
        Row("tls-handshakes", "New connections from 8 clients, no session resumption", "defaults, TLS", Setup.TLS, handshakes,
            [Metric("connections_per_s", "connections/s"), CPU_PER_CONNECTION], warm_up_runs=6),
        Row("scram-logins", "New connections from 8 clients, each with a login", "defaults, SCRAM-SHA-512, no TLS", Setup.TLS, logins,
            [CPU_PER_CONNECTION], warm_up_runs=4),
        Row("acl-check", f"One authorization among ACLs for {ACLS:,} topics", "the authorizer alone, without a server", Setup.TLS,
            acl_checks, [Metric("ns_per_check", "time per check, µs", 0.001)], warm_up_runs=0)],
})
