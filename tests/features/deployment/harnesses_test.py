# SPDX-License-Identifier: Apache-2.0
"""Test harnesses start Cairn's image, and a consumer group reads a record. The Testcontainers modules for Go, Node and Python are the real
ones, from scripts/fetch-clients --releases. Those for .NET and Rust are replayed: their variables, scripts and waits."""
import contextlib
import json
import re
import subprocess

import pytest

from cairn_process import CAIRN, run
from container_image import built_image, need_engine
from harnesses import FETCHED, TAG, run_cases
from needs import need_clients
from waiting import wait_until

pytestmark = [pytest.mark.long, pytest.mark.seconds(120)]

ONE_BROKER = {"KAFKA_BROKER_ID": "1", "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
              "KAFKA_LISTENERS": "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094", "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
              "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
              "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094"}
KRAFT = {"KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER"}
DOTNET = {**ONE_BROKER, "KAFKA_NODE_ID": "1", "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1", "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
          "KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR": "1", "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
          "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1)}
START_ZOOKEEPER = """echo >/etc/confluent/docker/ensure
echo clientPort=2181 >zookeeper.properties
zookeeper-server-start zookeeper.properties &
"""


@pytest.fixture(scope="module")
def image():
    need_engine()
    with built_image(f"cairn-harnesses-test:{TAG}") as name:
        yield name


@pytest.mark.parametrize(("language", "case"), [("go", "default"), ("go", "cluster-id"), ("node", "default"), ("node", "health"),
                                                ("node", "sasl"), ("python", "default"), ("python", "kraft")])
def test_a_module_passes_a_record(image, language, case):
    need_clients(FETCHED[language])
    assert len(run_cases(language, image, [case])) == 1


@contextlib.contextmanager
def started(*arguments, **variables):
    settings = [f"--env={name}={value}" for name, value in variables.items()]
    container = run("docker", "run", "--detach", "--publish", "127.0.0.1::9092", *settings, *arguments).strip()
    try:
        yield container
    finally:
        print(logs(container))  # pytest shows it if the test has failed
        run("docker", "rm", "--force", "--volumes", container)


def logs(container, stderr=subprocess.STDOUT):
    return subprocess.run(["docker", "logs", container], stdout=subprocess.PIPE, stderr=stderr, text=True, check=True).stdout


def inspect(container):
    return json.loads(run("docker", "inspect", container))[0]


def address_of(container):
    return run("docker", "port", container, "9092").strip()


def pass_record(bootstrap):
    run(CAIRN, "--bootstrap", bootstrap, "produce", "greetings", stdin="hello\n")
    assert run(CAIRN, "--bootstrap", bootstrap, "consume", "greetings", "--group", "test", "--count", 1) == "hello\n"


@pytest.mark.parametrize(("vendor", "variables", "preparation", "line"), [
    ("kafka", KRAFT, "", "Transitioning from RECOVERY to RUNNING"),
    ("confluent", KRAFT, "", "Transitioning from RECOVERY to RUNNING"),
    ("confluent", {"KAFKA_ZOOKEEPER_CONNECT": "localhost:2181"}, START_ZOOKEEPER, r"\[KafkaServer id=\d+\] started"),
], ids=["apache", "confluent-kraft", "confluent-zookeeper"])
def test_the_steps_of_the_dotnet_module(image, folder, vendor, variables, preparation, line):
    """It copies its script into the container, and ends the listeners with a comma."""
    script = "/testcontainers.sh"
    command = f"until [ -f {script} ]; do sleep 0.1; done; {script}"
    with started("--entrypoint", "/bin/sh", image, "-c", command, **DOTNET, **variables) as container:
        inside = inspect(container)["NetworkSettings"]["Networks"]["bridge"]["IPAddress"]
        listeners = f"PLAINTEXT://{address_of(container)},BROKER://{inside}:9093,"
        file = folder / "script"
        file.write_text(f"#!/bin/bash\n{preparation}export KAFKA_ADVERTISED_LISTENERS={listeners}\nexec /etc/{vendor}/docker/run\n")
        file.chmod(0o755)
        run("docker", "cp", file, f"{container}:{script}")
        wait_until(lambda: re.search(line, logs(container)), "the start line")
        pass_record(address_of(container))


def test_the_steps_of_the_rust_module(image):
    """kafka::apache writes its script as the image's user, and reads only standard output."""
    script = "/opt/kafka/testcontainers_start.sh"
    command = f"until [ -f {script} ]; do sleep 0.1; done; chmod 755 {script} && {script}"
    with started("--entrypoint", "bash", image, "-c", command, **ONE_BROKER, **KRAFT) as container:
        listeners = f"PLAINTEXT://{address_of(container)},BROKER://localhost:9093"
        text = f"#!/usr/bin/env bash\nexport KAFKA_ADVERTISED_LISTENERS={listeners}\n/etc/kafka/docker/run\n"
        run("docker", "exec", container, "sh", "-c", f'printf %s "$0" >{script}', text)
        wait_until(lambda: "Kafka Server started" in logs(container, subprocess.DEVNULL), "the start line")
        pass_record(address_of(container))


def test_the_engine_checks_health_early_and_follows_the_node(image):
    """With a start period, Docker 27 and later first check after 5 s, whatever the interval."""
    with started("--read-only", image, "bash", "-c", "/etc/kafka/docker/run & echo $! >/dev/shm/node; exec sleep 600") as container:
        check = inspect(container)["Config"]["Healthcheck"]
        assert check["Interval"] <= 0.5e9 and "StartPeriod" not in check, check
        wait_until(lambda: inspect(container)["State"]["Health"]["Status"] == "healthy", "health")
        run("docker", "exec", container, "bash", "-c", "kill $(</dev/shm/node)")
        wait_until(lambda: inspect(container)["State"]["Health"]["Status"] == "unhealthy", "the loss of health")
