# SPDX-License-Identifier: Apache-2.0
"""What store_release.py and stored_backup_test.py share. The archive `backup` has the folder `backup`, the log directory `data` of
its source, and `expected.json` with what the release itself listed, verified and restored."""
import json

from released import outputs_of

WITHOUT_CLEANER = {"log.cleaner.enable": "false"}  # a compaction would change the records during their comparison
UNFINISHED_RESTORE = ("--topic", "payments", "--as", "unfinished", "--replication-factor", 1, "--config", "retention.ms=-1")
TOPICS = ("allowed", "orders", "payments", "table")
COMMANDS = ("acl list", "quota list", "user list", "config get broker default", "config get group workers", "group describe billing",
            "group describe workers")


def without(fields, value):
    """The JSON value without these fields, at any depth."""
    if isinstance(value, dict):
        return {key: without(fields, one) for key, one in value.items() if key not in fields}
    return [without(fields, one) for one in value] if isinstance(value, list) else value


def restore_into(cli, url, *options):
    """The report, without its sentences and the amounts that were read."""
    return without({"additions", "notes", "bytes", "downloaded_bytes"}, cli.json("restore", url, *options))


def heartbeats_of(cli):
    return json.loads(cli.attempt("doctor", "--sample", 0, "--json").stdout or "{}").get("backups", [])


def records_of(cli, topic):
    printed = cli("consume", topic, "--exit", "--isolation", "committed", "--json").splitlines()
    return sorted((without({"topic"}, json.loads(line)) for line in printed), key=lambda one: (one["partition"], one["offset"]))


def contents_of(cli):
    """What a restore has brought back. Topics get new IDs, and a release may store the same records in other batches."""
    found = outputs_of(cli, (*COMMANDS, "topic describe " + " ".join(TOPICS)))
    found["topics"] = [topic["topic"] for topic in cli.json("topic", "list")]
    found["consumed"] = {topic: records_of(cli, topic) for topic in TOPICS}
    return without({"id"}, found)
