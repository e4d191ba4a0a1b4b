# SPDX-License-Identifier: Apache-2.0
"""Kafka's own command-line tools against cairnd. They must print what they printed against Kafka, apart from the
defaults that differ on purpose (tool_steps.ON_PURPOSE). A part first runs those before it, whose state it needs."""
import contextlib
import hashlib
import re
import zlib

import pytest

import tool_steps as steps
from clusters import temporary_kafka, temporary_node
from kafka_process import Toolbox
from log_files import KAFKA_READS, check_with_kafka
from needs import need_jars
from tool_steps import LEFT_BEHIND, LIKE_KAFKA, NEVER, NUMBER, Recording, normalise
from transcripts import kafka_transcript
from waiting import wait_for_records
from wire import GZIP, Client, record_batch

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(40)]

FAR_AHEAD = 2_000_000_000_000  # nothing is too old then
IN_A_BATCH = 30


def config_types(c):
    for entity in (("TOPIC", "t1"), ("BROKER", 1)):
        assert "retention.ms LONG" in c.step("config-types", *entity, order=True)


def performance(c):
    to = ("--producer-props", "bootstrap.servers={bootstrap}")
    c.step("topics", "--create", "--topic", "perf", "--partitions", 3)
    c.step("producer-perf-test", "--topic", "perf", "--num-records", 20000, "--record-size", 200, "--throughput", -1,
           *to, flag=None, extra=[(re.compile(r"(?m)^\d+ records sent, .* max latency\.$\n?"), ""),  # every five seconds
                                  (re.compile(f"{NUMBER} (records/sec|MB/sec|ms)"), r"N \1")])
    # Times and rates; how much was read is compared.
    rates = [(re.compile(rf"(?m)^\S+ \S+, \S+ \S+, ({NUMBER}), {NUMBER}, (\d+), .*$"), r"\1 MB, \2 records")]
    c.step("consumer-perf-test", "--topic", "perf", "--messages", 20000, extra=rates)
    c.step("e2e-latency", "--topic", "perf", "--num-records", 200, "--producer-acks", "1", "--record-size", 100,
           extra=[(re.compile(rf"(\t| |= ){NUMBER}"), r"\1N")])
    c.step("topics", "--create", "--topic", "compat", "--partitions", 1)
    c.step("client-compatibility", "--num-cluster-nodes", 1, "--topic", "compat", "--offsets-for-times-supported", "true",
           "--cluster-id-supported", "true", "--expect-record-too-large-exception", "false",
           "--create-topics-supported", "true", "--describe-acls-supported", "true",
           "--describe-configs-supported", "true", "--idempotent-producer-supported", "true",
           extra=[(re.compile(r"(?m)^.*(Saw only|Did not see|Not updating) .*$\n?"), "")])  # as often as it happens


def unserved(c):
    """What tools and consoles ask for although there is nothing to tell."""
    c.step("acls", "--list")
    c.step("acls", "--add", "--allow-principal", "User:a", "--operation", "Read", "--topic", "t1")
    for kind in ("users", "clients", "ips"):
        c.step("configs", "--describe", "--entity-type", kind)
    c.step("transactions", "list")


def write_fixed_batches(broker):
    """Batches that are the same to the byte in every run, enough for a second segment."""
    client = Client(broker.bootstrap)
    assert client.create_topic("dumped", segment_bytes=1 << 20, message_timestamp_after_max_ms=NEVER) == 0
    for number in range(80):
        first = number * IN_A_BATCH
        values, keys = [b"%d " % (first + i) + b"x" * 1000 for i in range(IN_A_BATCH)], [b"key"] * IN_A_BATCH
        batch = record_batch(values, FAR_AHEAD + first, (7, 0, first), 0, keys)
        if number % 2:  # level 0, because the output of the others depends on the version of zlib
            batch = record_batch(values, FAR_AHEAD + first, (7, 0, first), GZIP, keys, zlib.compress(batch[61:], 0, wbits=31))
        wait_for_records(lambda: client.produce("dumped", 0, batch) == (0, first), f"records at {first}")


def dump(c):
    """What dump-log finds in the files of the same batches is the same to the letter; so is what the same commands left
    in the logs of metadata and groups, but for ids and times. Nothing is wrong with any file of ours."""
    broker = c.broker
    write_fixed_batches(broker)
    broker.stop()

    def note(topic, option, view, needed):
        files = sorted(path for path in broker.directory.glob(f"data/{topic}-*/*") if path.suffix in KAFKA_READS)
        status, text = c.run("dump-log", option, "--files", ",".join(map(str, files)))
        text = view(LEFT_BEHIND.sub("", text).replace(str(broker.directory), ""))
        assert needed in text, f"no {needed} in\n{text[:3000]}"
        c.note(f"dump-log {option} of {topic}", status, text)

    def digested(text):
        """The lines about a batch's records become their digest, which keeps the transcript small. The notes at the
        end are sorted, because their order is that of a hash of the path."""
        text, *notes = re.split(r"(?=Non-consecutive offsets in )", text)
        text += "".join(sorted(notes))
        return re.sub(r"(?m)(^\| offset: .*\n)+", lambda lines: f"| {hashlib.sha256(lines[0].encode()).hexdigest()[:16]}\n", text)

    def records(pattern):
        """In no order: Kafka writes a topic's configurations as they come."""
        return lambda text: "\n".join(sorted(re.findall(pattern, normalise(text))))

    note("dumped", "--deep-iteration", digested, "isvalid: true")
    not_balancer_state = r'(?!.*"resourceName":"-1","name":"cairn\.balancer\.state\.)'  # a documented difference
    note("__cluster_metadata", "--cluster-metadata-decoder",
         records(rf'payload: {not_balancer_state}.*(?:TOPIC|PARTITION|CONFIG)_RECORD.*'), "t1")
    note("__consumer_offsets", "--offsets-decoder", records(r'key: .*"group":"g1".*'), "t1")
    if not c.is_kafka:
        check_with_kafka(broker.directory / "data")
        broker.start()


PARTS = (steps.topics, steps.configs, config_types, steps.quotas, steps.produce_and_consume, steps.groups,
         steps.records_and_directories, performance, unserved, steps.quorum, dump)


@contextlib.contextmanager
def tools_against(broker, is_kafka):
    with contextlib.closing(Toolbox(broker.directory / "tools.log", "errors")) as tools:
        yield Recording(broker, tools.run, PARTS, is_kafka)


@pytest.fixture(scope="module")
def transcript():
    def record():
        with temporary_kafka() as kafka, tools_against(kafka, is_kafka=True) as recording:
            return recording.up_to(PARTS[-1])
    return kafka_transcript("kafka_tools", record)


@pytest.fixture(scope="module")
def recording():
    need_jars()
    with temporary_node(**LIKE_KAFKA) as node, tools_against(node, is_kafka=False) as recording:
        yield recording


@pytest.mark.parametrize("part", PARTS)
def test_the_tools_print_the_same_as_against_kafka(transcript, recording, part):
    recording.assert_matches(transcript, part)


def test_dump_log_reads_compressed_batches(recording):
    """The size of these batches depends on the version of zlib, so their records are compared with the input instead of
    the transcript. This case is the last, because the transcript does not have its topic."""
    broker, values = recording.broker, [b"%d " % i + b"x" * 1000 for i in range(10 * IN_A_BATCH)]
    with contextlib.closing(Client(broker.bootstrap)) as client:
        assert client.create_topic("compressed") == 0
        for first in range(0, len(values), IN_A_BATCH):
            batch = record_batch(values[first:first + IN_A_BATCH], producer=(8, 0, first), attributes=GZIP)
            wait_for_records(lambda: client.produce("compressed", 0, batch) == (0, first), f"records at {first}")
    broker.stop()
    segment = broker.directory / "data/compressed-0/00000000000000000000.log"
    assert segment.stat().st_size < sum(map(len, values)) / 10
    status, text = recording.run("dump-log", "--print-data-log", "--files", segment)
    text = LEFT_BEHIND.sub("", text)
    assert status == 0 and re.findall(r"compresscodec: (\w+) crc: \d+ isvalid: (\w+)", text) == [("gzip", "true")] * 10, text[:3000]
    dumped = re.findall(r"(?m)^\| offset: (\d+) .* payload: (.*)$", text)
    assert dumped == [(str(offset), value.decode()) for offset, value in enumerate(values)]
