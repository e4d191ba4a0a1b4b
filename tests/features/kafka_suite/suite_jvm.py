# SPDX-License-Identifier: Apache-2.0
"""Runs Apache Kafka's published tests in a JVM whose harnesses start cairnd (adapter/Agent.java)."""
import functools
import pathlib
import subprocess
from typing import NamedTuple

from cairn_process import CACHE, CAIRND, run

HERE = pathlib.Path(__file__).parent
JVM_OPTIONS = ["-Xmx800m", "-Xms200m", "-Xmn96m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
               "-XX:+UseSerialGC", "-XX:ReservedCodeCacheSize=128m", "-XX:-UsePerfData",
               "-Djdk.lang.Process.launchMechanism=VFORK", "-Dscala.concurrent.context.numThreads=32",
               "-Dscala.concurrent.context.maxThreads=32"]
# The optimizing compiler pays only in the TLS tests, which generate an RSA key for each client.
QUICK_COMPILER = "-XX:TieredStopAtLevel=1"
# The tests connect to fixed ports, and no node may outlive the JVM.
ISOLATION = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
             'ip link set lo up && mount -t tmpfs -o size=2g tmpfs "$0" && cd "$0" && "$@"']


class Part(NamedTuple):
    name: str
    release: str
    width: int
    tests: list


class Result(NamedTuple):
    """`outcome` is pass, wording or fail."""
    outcome: str
    test: str
    seconds: str
    message: str
    unique_id: str


def all_parts():
    parts = []
    for line in (HERE / "tests.txt").read_text().splitlines():
        if line.startswith("["):
            name, release, width = line.strip("[]").split()
            parts.append(Part(name, release, int(width), []))
        elif not line.startswith("#"):
            parts[-1].tests.append(line)
    return parts


@functools.cache
def prepare(release):
    """Fetches the release's jars and builds the adapter. Returns their folder."""
    home = CACHE / f"kafka-suite-{release}"
    services = home / "classes/META-INF/services"
    services.mkdir(parents=True, exist_ok=True)
    (home / "tmp").mkdir(exist_ok=True)
    classpath, adapter, sources = home / "classpath", home / "adapter.jar", sorted((HERE / "adapter").glob("*.java"))
    if is_older(classpath, [HERE / "pom.xml"]):
        run("mvn", "-B", "-q", "-f", HERE / "pom.xml", f"-P{release}", "dependency:build-classpath", f"-Dmdep.outputFile={classpath}",
            seconds=1200)
        classpath.touch()
    if is_older(adapter, sources):
        run("javac", "-proc:none", "-nowarn", "-cp", classpath.read_text(), "-d", home / "classes", *sources)
        (services / "org.junit.jupiter.api.extension.Extension").write_text("suite.Runner\n")
        (home / "manifest").write_text("Premain-Class: suite.Agent\n")
        (home / "log4j2.properties").write_text("rootLogger.level=off\n")
        run("jar", "cfm", adapter, home / "manifest", "-C", home / "classes", ".")
    return home


def is_older(product, sources):
    return not product.exists() or any(source.stat().st_mtime > product.stat().st_mtime for source in sources)


def run_tests(release, server, tests, output, width=1, settings=()):
    """`server` is cairn or kafka. The logs of failed tests stay in the folder `output`."""
    if not tests:
        return []
    home = prepare(release)
    listed, results = output.with_suffix(".list"), output.with_suffix(".tsv")
    listed.write_text("\n".join(tests) + "\n")
    results.write_text("")
    compiler = [] if all("kafka.api.Ssl" in test for test in tests) else [QUICK_COMPILER]
    with output.with_suffix(".err").open("w") as log:
        subprocess.run([*ISOLATION, home / "tmp", "java", *JVM_OPTIONS, *compiler, f"-javaagent:{home}/adapter.jar",
                        f"-Dsuite.cairnd={CAIRND.resolve()}", f"-Djava.io.tmpdir={home}/tmp",
                        f"-Dlog4j2.configurationFile={home}/log4j2.properties", "-cp", (home / "classpath").read_text(),
                        "suite.Runner", server, listed, output, str(width), *settings], stdout=log, stderr=log, check=True, timeout=7200)
    return [Result(*line.split("\t")) for line in results.read_text().split("\n") if line]
