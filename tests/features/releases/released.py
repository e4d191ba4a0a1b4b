# SPDX-License-Identifier: Apache-2.0
"""The releases of releases.txt, and the data that the tests write with a release and read with today's programs."""
import json
import pathlib

from cairn_process import CACHE
from needs import skip

HERE = pathlib.Path(__file__).parent
RELEASES = (HERE / "releases.txt").read_text().split()
SECURED = RELEASES[RELEASES.index("5b542d8"):]  # the releases with security and transactions
JOURNALED = RELEASES[RELEASES.index("e091ead"):]  # those with the journal, and with consumer, share and streams groups
TIERED = RELEASES[RELEASES.index("8f09f08"):]  # those with tiered storage, the balancer, and one journal for all shards
# Those with backups, the store's owner mark, protected topics, profiles, and overlapping journal writes
BACKED_UP = RELEASES[RELEASES.index("9c7d7dc"):]
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
COMMANDS = ("topic list", "topic describe plain-none", "topic describe rolled", "topic describe never-written", "group list",
            "group describe half", "group describe whole", "config get topic rolled", "config get broker 1", "cluster info",
            "cluster quorum", "cluster health")
# Fields of the JSON output whose values change with a restart, a compaction, or the test's own records.
VOLATILE = {"high_watermark", "log_end_offset", "epoch", "leader_epoch", "broker_epoch", "lag", "directory", "last_fetch_ms",
            "last_caught_up_ms", "records", "size_bytes"}


def sources_of(commit):
    folder = CACHE / f"cairn-{commit}"
    if not (folder / "bin/cairnd").exists():
        skip("no released programs: scripts/fetch-clients --releases builds them")
    return folder


def programs_of(commit):
    """(cairnd, cairn)"""
    return tuple(sources_of(commit) / "bin" / name for name in ("cairnd", "cairn"))


def lines(count):
    return "".join(f"key-{number % 50}\trecord {number}\n" for number in range(count))


def fill(cli, records):
    """Creates topics of each kind, groups and settings. `records` is a multiple of 20, and at least 1,000."""
    for codec in CODECS:
        cli("topic", "create", f"plain-{codec}", "--partitions", 3, "-c", "retention.ms=-1")
        cli("produce", f"plain-{codec}", "-K", "\\t", "-z", codec, stdin=lines(records))
    small = ("-c", "segment.index.bytes=80", "-c", "index.interval.bytes=100")  # segments of a few batches
    cli("topic", "create", "compacted", "-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0.01", *small)
    for _ in range(20):
        cli("produce", "compacted", "-K", "\\t", stdin=lines(records // 20))
    cli("produce", "compacted", "-Z", "-k", "key-7", stdin="\n")
    cli("topic", "create", "rolled", "-c", "retention.ms=-1", *small)
    for _ in range(20):
        cli("produce", "rolled", "-K", "\\t", stdin=lines(records // 20))
    cli("topic", "create", "never-written", "--partitions", 200)
    cli("topic", "create", "deleted")
    cli("topic", "delete", "deleted")
    for group, count in (("half", records // 2), ("whole", records)):
        cli("consume", "plain-lz4", "-g", group, "-c", count)
    cli("config", "set", "topic", "rolled", "max.message.bytes=5000")
    cli("config", "set", "broker", "default", "log.cleaner.backoff.ms=1000")
    cli("config", "set", "broker", 1, "num.replica.fetchers=2")


def read_topic(cli, topic):
    """A line for each record, by partition and offset."""
    found = cli("consume", topic, "--exit", "-f", "%p %o %T %k %s\n").splitlines()
    return sorted(found, key=lambda line: [int(word) for word in line.split()[:2]])


def read(cli, records):
    """The records that fill() wrote; for the compacted topic, the newest value of each key."""
    found = {}
    for topic in (*(f"plain-{codec}" for codec in CODECS), "rolled"):
        found[topic] = read_topic(cli, topic)
        assert len(found[topic]) == records, (topic, len(found[topic]))
    newest = {record["key"]: record["value"] for record in map(json.loads, cli("consume", "compacted", "--exit", "--json").splitlines())}
    found["compacted"] = {key: value for key, value in newest.items() if value is not None}
    assert len(found["compacted"]) == 49, found["compacted"]
    return found


def outputs_of(cli, commands=COMMANDS):
    return {command: cli.json(*command.split()) for command in commands}


def assert_contained(before, now, where=""):
    """Today's JSON has every field of the release's, with the same value. It may have more."""
    if isinstance(before, dict):
        for key, value in before.items():
            assert key in now, f"{where}: {key} is missing"
            if key not in VOLATILE:
                assert_contained(value, now[key], f"{where} {key}")
    elif isinstance(before, list) and before and isinstance(before[0], dict) and "key" in before[0]:
        assert_contained({one["key"]: one for one in before}, {one["key"]: one for one in now}, where)
    elif isinstance(before, list):
        assert len(before) == len(now), f"{where}: {before} is now {now}"
        for old, new in zip(before, now):
            assert_contained(old, new, where)
    else:
        assert before == now, f"{where}: {before!r} is now {now!r}"


def assert_continues(node, cli, records):
    """A group resumes at its offsets, a topic accepts records, and every file is valid after a clean stop."""
    rest = cli("consume", "plain-lz4", "-g", "half", "--exit")
    assert len(rest.splitlines()) == records - records // 2
    cli("produce", "plain-none", stdin="from today\n")
    node.stop()
    cli("log", "verify", *(node.directory / "data").glob("*-[0-9]*"))
