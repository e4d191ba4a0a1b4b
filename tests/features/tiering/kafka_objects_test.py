# SPDX-License-Identifier: Apache-2.0
"""A log directory and a bucket that Apache Kafka 4.4.0 wrote with Aiven's plug-in 1.0.0. Record n of a topic has the value
TOPIC-n, padded with dots. `packed` and the end of `txn` are compressed, and DeleteRecords has cut `trimmed`."""
import json
import pathlib
import subprocess

import pytest
from s3_mock import S3Mock
from tiered_topics import EARLIEST, FIRST_PENDING, LAST_UPLOADED, LATEST, LOCAL_START, TieredTopic, list_offset

from archives import unpack
from waiting import WAIT_SECONDS, eventually

pytestmark = pytest.mark.cluster(start=False)
STORED = pathlib.Path(__file__).parent / "stored/kafka-4.4.0.tar.xz"
COMMITTED = [*range(300), *range(400, 900), *range(3200, 3500), *range(3600, 5000), *range(5300, 5500)]
TIMES = (EARLIEST, LAST_UPLOADED, LOCAL_START, FIRST_PENDING, LATEST, 1767226834000)
OFFSETS = {"plain": [0, 3059, 3060, 3060, 3500, 1234], "packed": [0, 3059, 3060, 3060, 3500, 1234],
           "trimmed": [1505, 3059, 3060, 3060, 3500, 1505], "txn": [0, 5106, 5107, 5107, 5509, 300]}


@pytest.fixture
def s3(node):
    unpack(STORED, node.directory)
    lines = (node.directory / "server.properties").read_text().splitlines()
    settings = dict(line.split("=", 1) for line in lines if "=" in line and not line.startswith("#"))
    bucket = node.directory / "bucket"
    with S3Mock() as server:
        server.objects = {str(path.relative_to(bucket)): path.read_bytes() for path in bucket.rglob("*") if path.is_file()}
        node.settings = settings | node.settings | {
            "log.dirs": node.directory / "log", "rsm.config.storage.s3.endpoint.url": server.endpoint, "log.initial.task.delay.ms": 100}
        yield server


def structure(value):
    return {key: structure(one) for key, one in value.items()} if isinstance(value, dict) else type(value)


def test_kafkas_records_are_served_and_new_objects_have_the_same_structure(s3, cluster, node, cli):
    before = dict(s3.objects)
    node.start()
    for topic, isolation, numbers in [("plain", "uncommitted", range(3500)), ("packed", "uncommitted", range(3500)),
                                      ("trimmed", "uncommitted", range(1505, 3500)), ("txn", "uncommitted", range(5500)),
                                      ("txn", "committed", COMMITTED)]:
        values = cli("consume", topic, "--exit", "--isolation", isolation).split()
        assert values == [f"{topic}-{n:05}".ljust(1000, ".") for n in numbers], (topic, isolation)
    assert {topic: [eventually(lambda at=at, name=topic: list_offset(node, name, at)) for at in TIMES] for topic in OFFSETS} == OFFSETS
    assert {key: s3.objects[key] for key in s3.keys()} == before
    TieredTopic(cluster, cli).fill(150)
    own, kafkas = (json.loads(s3.objects[next(key for key in s3.keys(name) if key.endswith("manifest"))]) for name in ("/t-", "/plain-"))
    del own["remoteLogSegmentMetadata"]["cairn"]
    assert structure(own) == structure(kafkas)


@pytest.mark.parametrize(("key", "value"), [("rsm.config.encryption.enabled", "true"),
                                            ("remote.log.storage.manager.class.name", "com.example.Storage")])
def test_an_unreadable_format_is_rejected_by_name_before_a_byte_changes(s3, node, key, value):
    def contents():
        return {path: path.read_bytes() for path in (node.directory / "log").rglob("*") if path.is_file()}
    before = contents()
    node.settings[key] = value
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == 1 and f"{key} is {value}" in done.stderr, done.stderr
    assert contents() == before and not s3.downloads
