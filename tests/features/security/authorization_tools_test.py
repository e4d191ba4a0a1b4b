#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools as an administrator, and as somebody with few rights, against cairnd and a real Kafka: what they
print, refusals too, must be the same."""
import pathlib
import re
import sys
import tempfile

from cairn_process import Cairn
from kafka_process import Kafka, Toolbox
from needs import need_jars
from protection import add_authorizer, client_settings, write_properties

ALICE, ADMIN = "alice", "admin"
STEPS = """
admin topics --create --topic t --partitions 2
admin topics --create --topic secret
admin acls --list
alice topics --list
alice topics --describe --topic t
alice topics --create --topic x
alice topics --delete --topic t
alice topics --alter --topic t --partitions 3
alice configs --entity-type topics --entity-name t --describe
alice configs --entity-type topics --entity-name t --alter --add-config retention.ms=5
alice configs --entity-type brokers --entity-name 1 --describe
alice configs --entity-type brokers --entity-name 1 --alter --add-config log.cleaner.threads=2
alice configs --entity-type users --describe
alice configs --entity-type users --entity-name alice --alter --add-config SCRAM-SHA-512=[password=x]
alice consumer-groups --list
alice consumer-groups --describe --group g
alice consumer-groups --delete --group g
alice acls --list
alice acls --add --allow-principal User:alice --operation All --topic *
alice acls --remove --force --topic *
alice get-offsets --topic t
alice log-dirs --describe
alice transactions list
alice transactions describe --transactional-id x
alice transactions describe-producers --topic t --partition 0
alice metadata-quorum describe --status
alice features upgrade --metadata 4.4
alice leader-election --election-type preferred --all-topic-partitions
alice groups --list
admin acls --add --allow-principal User:alice --operation Describe --topic t
admin acls --add --allow-principal User:alice --allow-host 127.0.0.0/8 --operation Read --group g --resource-pattern-type prefixed
admin acls --add --deny-principal User:bob --operation All --topic t
admin acls --add --allow-principal User:alice --producer --topic w
admin acls --add --allow-principal User:alice --consumer --topic w --group gw
admin acls --list
admin acls --list --topic t --resource-pattern-type match
admin acls --list --principal User:alice
alice topics --list
alice topics --describe --topic t
alice topics --describe --topic secret
alice topics --create --topic w
alice topics --alter --topic t --partitions 3
alice get-offsets --topic t
alice consumer-groups --describe --group g1
alice topics --delete --topic t
admin acls --remove --force --allow-principal User:alice --operation Describe --topic t
alice topics --list
admin acls --add --allow-principal nocolon --operation Read --topic t
admin acls --list
"""
NORMAL = [(re.compile(pattern), to) for pattern, to in (
    (r"127\.0\.0\.1:\d+", "ADDRESS"), (r"\[20\d\d-.*?\] ", ""), (r"(?m)^(WARN|ERROR|INFO) org.apache.kafka.clients.*\n", ""),
    (r"(?<![\w-])[A-Za-z0-9_-]{22}(?![\w-])", "ID"), (r"\t+at .*\n", ""),
    # Kafka prints its own objects here.
    (r"Request Request\(.*\) needs \w+ permission\.", "Cluster authorization failed."))]


def printed(tools, node, who, tool, words):
    status, text = tools.run(tool, "--bootstrap-server", node.login, "--command-config", who, *words)
    for pattern, to in NORMAL:
        text = pattern.sub(to, text)
    return [str(status), *sorted(line.strip() for line in text.split("\n"))]


def main():
    need_jars()
    with tempfile.TemporaryDirectory(prefix="cairn-test-") as name:
        folder = pathlib.Path(name)
        (folder / "theirs").mkdir()
        ours, theirs = Cairn(folder / "ours"), Kafka(folder / "theirs", kraft_version=1)
        for node in (ours, theirs):
            node.login = add_authorizer(node, alice="wonder")
        people = {ALICE: write_properties(folder / "alice", client_settings("SASL_PLAINTEXT", "PLAIN", None, ALICE, "wonder")),
                  ADMIN: write_properties(folder / "admin", client_settings("SASL_PLAINTEXT", "PLAIN"))}
        boxes = [Toolbox(folder / f"tools{i}.log", "errors") for i in range(2)]
        differences = 0
        try:
            ours.start()
            theirs.format()
            theirs.start()
            steps = [line.split() for line in STEPS.strip().splitlines()]
            for who, tool, *words in steps:
                said = [printed(box, node, people[who], tool, words) for box, node in zip(boxes, (ours, theirs))]
                if said[0] != said[1]:
                    differences += 1
                    print(f"DIFFERS: {who} {tool} {' '.join(words)}\n--- Cairn", *said[0], "--- Kafka", *said[1], sep="\n")
            print(f"{len(steps)} steps, {differences} differ")
            ours.stop()
        finally:
            for box in boxes:
                box.close()
            ours.kill()
            theirs.stop()
    sys.exit(1 if differences else 0)


if __name__ == "__main__":
    main()
