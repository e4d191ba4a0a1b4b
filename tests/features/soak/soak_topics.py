# SPDX-License-Identifier: Apache-2.0
"""The topics of the soak test. Their settings make segments roll, and then be compacted, uploaded or deleted within minutes."""
import json

PARTITIONS = 3
RETENTION_SECONDS = {"metrics": 120, "clicks": 240}
ROLLING = {"segment.ms": 30_000}
TIERED = ROLLING | {"remote.storage.enable": "true", "local.retention.ms": 120_000}
COMPACTED = ROLLING | {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0.1, "delete.retention.ms": 300_000}

PRODUCED = {
    "payments": {},
    "orders": TIERED,
    "accounts": COMPACTED,
    "metrics": ROLLING | {"retention.ms": RETENTION_SECONDS["metrics"] * 1000},
    "clicks": TIERED | {"retention.ms": RETENTION_SECONDS["clicks"] * 1000},
}
COPIED = {"payments-copy": TIERED, "orders-copy": {}, "orders-latest": COMPACTED}
TOPICS = PRODUCED | COPIED
SCRATCH = {"remote.storage.enable": "true", "segment.bytes": 1 << 20, "local.retention.bytes": 1}
INTERNAL = dict.fromkeys(("__consumer_offsets", "__transaction_state", "__share_group_state"), {"segment.ms": 120_000})


def is_compacted(topic):
    return TOPICS.get(topic) is COMPACTED or topic in ("__consumer_offsets", "__transaction_state")


def keeps_local_segments(topic):
    return TOPICS.get(topic) == {} or topic == "__remote_log_metadata"


def pairs(settings):
    return [f"{key}={value}" for key, value in settings.items()]


def config_options(settings):
    return [word for pair in pairs(settings) for word in ("-c", pair)]


def create_topics(cli):
    for topic, settings in TOPICS.items():
        cli("topic", "create", topic, "--partitions", PARTITIONS, *config_options(settings))


def configure_internal_topics(cli):
    """Whether all of them exist yet."""
    return all(cli.attempt("config", "set", "topic", topic, *pairs(settings)).returncode == 0 for topic, settings in INTERNAL.items())


def read_topic(cli, topic):
    """The committed records of each partition, as {offset: (key, value)}."""
    found = [{} for _ in range(PARTITIONS)]
    for line in cli("consume", topic, "--exit", "--isolation", "committed", "--json").splitlines():
        record = json.loads(line)
        partition = found[record["partition"]]
        assert record["offset"] > next(reversed(partition), -1), f"{topic} returns {line} out of order"
        partition[record["offset"]] = record["key"], record["value"]
    return found
