# SPDX-License-Identifier: Apache-2.0
"""A backup with other people's programs: MinIO, Kafka Streams, and Apache Kafka as the source."""
import collections
import contextlib
import json
import re
import subprocess
import time

import pytest
from backups import Backup, await_point, bounds, committed, lines, records, refusal
from s3_mock import BUCKET, KEY_ID, SECRET
from s3_servers import bucket_on, minio, session_with

from cairn_process import ROOT, free_port, run
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import Kafka, java
from left_open import Producer
from needs import need_jars
from protection import write_properties
from waiting import WAIT_SECONDS, wait_for_records

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(90)]


@contextlib.contextmanager
def process(command):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as started:
        try:
            yield started
        finally:
            started.kill()


@pytest.fixture
def endpoint(folder, monkeypatch):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", KEY_ID)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
    with bucket_on(minio, "http", folder) as (address, _):
        yield address


def counts(cli):
    printed = cli("consume", "counts", "--exit", "--isolation", "committed", "-f", "%k %s\\n").splitlines()
    return {word: int(count) for word, count in map(str.split, printed)}


def word_count(cluster):
    return process(java(ROOT / "tests/clients/kafka/WordCount.java", cluster.bootstrap, cluster.directory / "state"))


@pytest.mark.cluster(size=3)
def test_kafka_streams_counts_exactly_after_the_loss_of_the_cluster(cluster, cli, endpoint, folder):
    need_jars()
    for topic in ("words", "counts"):
        cli("topic", "create", topic, "--partitions", 3)
    (folder / "words").write_text("".join(f"w{number % 20}\n" for number in range(100_000)))
    backup = Backup(cli, f"s3://{BUCKET}/streams?endpoint={endpoint}")
    with (cli.in_background("produce", "words", folder / "words", "--rate", 300), word_count(cluster),
          backup.running(folder / "log", "1s") as (_, points)):
        wait_for_records(lambda: len(counts(cli)) == 20, "the first counts")
        await_point(points, time.time() + 2)
        cluster.kill()
    with temporary_cluster(3) as new:
        target = Cli(new.bootstrap)
        assert "delete the state.dir" in target("restore", backup.url)
        assert 0 < sum(counts(target).values()) <= len(records(target, "words"))
        target("produce", "words", stdin=lines(0, 20, "w{}"))
        expected = collections.Counter(one["value"] for one in records(target, "words"))
        with word_count(new):
            wait_for_records(lambda: counts(target) == expected, "exact counts")


def test_a_writer_needs_no_deletions_and_a_versioned_bucket_survives_them(cli, endpoint, target, monkeypatch):
    def call(method, path, *options):
        return run("curl", "-sf", "-m", WAIT_SECONDS, "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{KEY_ID}:{SECRET}",
                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", method, f"{endpoint}/{BUCKET}{path}", *options)
    call("PUT", "?versioning=", "-d", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
    block, = re.findall(r"```json\n(.*?)```", (ROOT / "docs/BACKUP.md").read_text(encoding="utf-8"), re.S)
    backup = Backup(cli, f"s3://{BUCKET}/kept?endpoint={endpoint}")
    cli("topic", "create", "t")
    with monkeypatch.context() as limited:
        for name, value in session_with(json.loads(block.replace("BUCKET", BUCKET).replace("PREFIX", "kept")), endpoint).items():
            limited.setenv(name, value)
        for step in range(6):
            cli("produce", "t", stdin=lines(step, step + 1))
            backup.once()
        assert "s3:DeleteObject" in refusal(cli, "backup", "prune", backup.url, "--keep", "0s")
    intact = int(time.time() * 1000) + 1
    time.sleep(0.01)
    for key in re.findall("<Key>(.*?)</Key>", call("GET", "")):
        call("DELETE", f"/{key}")
        if key.endswith("/points/000000000001"):  # foreign objects fill the first page of versions
            call("PUT", f"/{key.removesuffix('000000000001')}-[1-1100]", "-d", "x")
    assert "there is no backup" in refusal(target, "restore", backup.url)
    target("restore", backup.url, "--store-time", intact)
    assert records(target, "t") == records(cli, "t")


def test_kafka_3_9_with_zookeeper_moves_to_cairn(folder, target):
    need_jars()
    port = free_port()
    settings = {"dataDir": folder / "zookeeper", "clientPort": port, "clientPortAddress": "127.0.0.1", "admin.enableServer": "false"}
    kafka = Kafka(folder, version="3.9.1")
    kafka.settings = {key: value for key, value in kafka.settings.items() if not key.startswith(("process.", "node.", "controller."))} | {
        "broker.id": 1, "zookeeper.connect": f"127.0.0.1:{port}", "zookeeper.connection.timeout.ms": WAIT_SECONDS * 1000,
        "listeners": f"PLAINTEXT://{kafka.bootstrap}", "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2}
    zookeeper = java("org.apache.zookeeper.server.ZooKeeperServerMain", write_properties(folder / "zoo.cfg", settings), version="3.9.1")
    with process(zookeeper), contextlib.ExitStack() as stack:
        stack.callback(kafka.kill)
        kafka.start()
        source = Cli(kafka.bootstrap, "--timeout", WAIT_SECONDS)
        source("topic", "create", "orders", "--partitions", 3, "--config", "message.downconversion.enable=false")
        source("produce", "orders", "-K", ":", stdin=lines(0, 500, "k{0}:{0}"))
        source("produce", "orders", "--transactional-id", "app", stdin=lines(500, 600))
        wait_for_records(lambda: len(records(source, "orders")) == 600, "the commit markers")
        source("topic", "trim", "orders", "--before", 5)
        source("group", "reset", "billing", "--topic", "orders", "--to", 50)
        source("quota", "set", "--user", "alice", "producer_byte_rate=1000")
        expected = records(source, "orders")
        Producer(kafka.bootstrap).leave_open("forgotten", "orders", timeout_ms=900_000)
        backup = Backup(source, folder / "backup")
        assert backup.once()["kind"] == "exact"
        assert "message.downconversion.enable does not exist here" in target("restore", backup.url)
        assert records(target, "orders") == expected and bounds(target, "orders") == bounds(source, "orders")
        assert committed(target, "billing") == committed(source, "billing") and target("quota", "list") == source("quota", "list")
        assert "must be Cairn 0.4.0" in refusal(source, "restore", backup.url, "-t", "orders", "--as", "back")
