# SPDX-License-Identifier: Apache-2.0
"""Runs TLS and logins on Cairn and on Kafka in turn (A B B A) and writes docs/BENCHMARKS_SECURITY.md.

Both have the same certificate (ECDSA P-256) and choose their own cipher. The floor of TLS is plain text and the cipher
alone, as `openssl speed` measures it. A handshake costs what its key exchange costs: these are OpenSSL's defaults.
Where a machine's openssl.cnf prefers secp384r1, it takes about five times as long."""

import dataclasses
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile

from rows import ROWS, Row
from run import COMMAND, DRIVER, Bench, arguments, call, figure, good, head, table_line, work_table
from servers import Cairn, Kafka, end, free_port, remove

AUTHORIZE = pathlib.Path(__file__).resolve().parents[1] / "tests/compatibility/kafka/Authorize.java"
SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="bench" password="bench-secret";'
LISTENERS = ("SSL", "SASL_PLAINTEXT")


def protect(server: Cairn | Kafka, certificates: dict[str, str]) -> None:
    """One more listener with TLS, and one with SCRAM; rows name them by {SSL} and {SASL_PLAINTEXT}."""
    server.places |= {name: f"127.0.0.1:{free_port()}" for name in LISTENERS}
    server.configure(certificates | {
        "listeners": ",".join([server.listeners, *(f"{name}://{server.places[name]}" for name in LISTENERS)]),
        "listener.security.protocol.map": ",".join(["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in ("PLAINTEXT", *LISTENERS))]),
        "sasl.enabled.mechanisms": "SCRAM-SHA-512", "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": SCRAM,
        "cairn.scram.initial.users": SCRAM.replace('username="bench" password', "user_bench")})


def connecting(name: str, listener: str, properties: dict[str, str], bound: str) -> Row:
    words = [word for key, value in {"security.protocol": listener, **properties}.items() for word in ("--property", f"{key}={value}")]
    return Row(name, ["connect", "--tls", f"{{{listener}}}", "--seconds", "6", "--connections", "8", *words], "server_us_per_connection",
               "µs CPU each", 1, bound=bound, also=[("connections_per_s", "a second")])


def cipher_cpu_s_per_gb() -> float:
    said = subprocess.run(["openssl", "speed", "-seconds", "2", "-bytes", "16384", "-evp", "aes-128-gcm"], capture_output=True, text=True,
                          check=True).stdout
    return 1e6 / float(said.split()[-1].rstrip("k"))


def bulk_lines(bench: Bench) -> list[str]:
    lines = []
    for name, start in (("bulk produce", "bulk produce"), ("cached fetch", "cached catch-up")):
        plain = dataclasses.replace(next(row for row in ROWS if row.name.startswith(start)), name=f"{name}, plain text", bound="—")
        secure = dataclasses.replace(plain, name=f"{name}, TLS", arguments=[*plain.arguments, "--tls", "{SSL}"])
        for server in bench.servers:
            bench.half(secure, server)  # a JVM compiles what it has run often
        results = [bench.measure(plain), bench.measure(secure)]
        without, with_tls = (statistics.median(good(one["cairn"], plain.metric)) for one in results)
        share = 100 * (without + cipher_cpu_s_per_gb()) / with_tls
        secure.bound = f"3x; 1.6 times plain text, is {with_tls / without:.1f}; is at {share:.0f} % of the floor"
        lines += [table_line(plain, results[0]), table_line(secure, results[1])]
        print(*lines[-2:], sep="\n", file=sys.stderr)
    return lines


def key_exchange(address: str) -> str:
    said = subprocess.run(["openssl", "s_client", "-connect", address], input="", capture_output=True, text=True).stdout
    found = re.search(r"Temp Key: (?:ECDH, )?(\w+)", said)
    return found[1] if found else "an unknown group"


def connection_lines(bench: Bench, certificates: dict[str, str]) -> list[str]:
    trust = {"ssl.truststore.location": certificates["ssl.truststore.location"]}
    group = key_exchange(bench.servers[0].places["SSL"])
    lines = []
    for row in (connecting(f"new TLS connections by {group}, none resumed", "SSL", trust, "1,000 a second"),
                connecting("SCRAM-SHA-512 logins; the client's hashing bounds their rate", "SASL_PLAINTEXT",
                           {"sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": SCRAM}, "—")):
        for server in bench.servers:
            for _ in range(3 if server.label == "kafka" else 0):
                bench.half(row, server)
        lines.append(table_line(row, bench.measure(row)))
        print(lines[-1], file=sys.stderr)
    return lines


def kafkas_check_ns(tool: str, resources: int) -> float:
    """The rules and questions of bench/driver/checks.cpp."""
    topic = lambda number: f"team-{number % 1000}.orders-{number}"
    lines = [f"rule\t2\t{topic(i)}\t{4 if i % 10 == 0 else 3}\tUser:{i % 100}\t*\t3\t3\n" for i in range(resources)]
    for i in range(1000):
        number = i * 7919 % resources
        lines.append(f"ask\t2\t{topic(number)}\tUser:{(number + (i >= 900)) % 100}\t10.0.0.1\t3\n")
    return float(subprocess.run([tool, "java", AUTHORIZE, "3"], input="".join(lines), capture_output=True, text=True, check=True).stdout)


def check_lines(tool: str | None) -> list[str]:
    lines = ["| One check of a permission | Kafka's StandardAuthorizer | Cairn | goal |", "|---|---|---|---|"]
    for resources in (10, 10_000, 200_000):
        ours = call([DRIVER, "checks", "--resources", str(resources), "--seconds", "2"])[0]["ns_per_check"]
        theirs = f"{figure(kafkas_check_ns(tool, resources) / 1000)} µs" if tool else "—"
        lines.append(f"| rules for {resources:,} topics | {theirs} | {figure(ours / 1000)} µs | 1 µs |")
    return lines


def main() -> None:
    options = arguments("docs/BENCHMARKS_SECURITY.md")
    os.environ["OPENSSL_CONF"] = os.devnull  # of the processes started here, so that machines can be compared
    root = tempfile.mkdtemp(prefix="cairn-bench-")
    servers: list[Cairn | Kafka] = [Cairn(root), *([Kafka(root, options.with_kafka)] if options.with_kafka else [])]
    try:
        said = subprocess.run([COMMAND, "certificate", "node", "--host", "127.0.0.1", "--directory", os.path.join(root, "certificates")],
                              capture_output=True, text=True, check=True).stdout
        certificates = dict(line.split("=", 1) for line in said.splitlines() if not line.startswith("#"))
        for server in servers:
            protect(server, certificates)
        bench = Bench(options, root, servers)
        bench.start()
        bench.fill()
        for server in servers:
            subprocess.run([COMMAND, "-b", server.bootstrap, "user", "set", "bench"], input=b"bench-secret\n", check=True)
        lines = bulk_lines(bench) + connection_lines(bench, certificates)
    finally:
        for server in servers:
            end(server)
        remove(root)
    text = ["# Benchmarks of TLS, logins and access rules", "", *head(options), *str(__doc__).splitlines()[2:], "",
            *work_table("one node, replication factor 1", lines), "", *check_lines(options.with_kafka), ""]
    pathlib.Path(options.output).write_text("\n".join(text))


if __name__ == "__main__":
    main()
