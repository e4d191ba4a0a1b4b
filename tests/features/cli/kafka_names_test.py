#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`cairn`, called as one of Kafka's tools, beside that tool: each against a broker of its own kind. Exit status and
standard output must be the same, but for what differs by nature. The steps are those of kafka_tools_test, and more."""
import re
import subprocess
import sys
import tempfile

import kafka_tools_test as steps
from cairn_process import CAIRN
from clusters import temporary_node
from kafka_process import TOOLS, Toolbox, java
from clusters import temporary_kafka
from needs import need_jars


def in_order(separator):
    """Theirs has the order of a hash."""
    return lambda found: separator.join(sorted(found[0].split(separator)))


KNOWN = [
    # What the tools say of their own options, on standard output.
    (re.compile(r"(?m)^(Option|Warning:) --[\w.-]+ is deprecated.*$\n?"), ""),
    # A consumer without a group: theirs joins one all the same.
    (re.compile(r"(?m)^console-consumer-(N|\d+)\b.*$\n?"), ""),
    # A client's id in a member's.
    (re.compile(r"console-consumer(-UUID)?|temporary_node(-UUID)?(?= )"), "CLIENT"),
    # Theirs names the directory of each replica; ours makes no moves between directories.
    (re.compile(r'"log_dirs":\["PATH"\]'), '"log_dirs":["any"]'),
    (re.compile(r"(?<=Configs: )\S+"), in_order(",")),
    (re.compile(r'(?<="partitions":\[\{)"partition":[^]]+(?=\}\])'), in_order("},{")),
]


class Names(steps.Comparison):
    """Ours runs the command, theirs the tool. Tables have no order: theirs is that of a hash."""

    def __init__(self, ours, theirs):
        super().__init__(ours, theirs)
        self.tools = {theirs: Toolbox(theirs.directory / "tools.log")}  # without their standard error

    def run(self, broker, name, arguments, stdin):
        if broker is self.theirs and stdin is None:
            return self.tools[broker].run(name, *arguments)
        command = [CAIRN, f"kafka-{name}", *arguments] if broker is self.ours else java(TOOLS[name], *arguments)
        done = subprocess.run(command, input=stdin or "", text=True, timeout=120, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL)
        return done.returncode, done.stdout

    def both(self, name, *arguments, extra=(), order=True, **options):
        if name == "config-types":  # not of the tools
            return "retention.ms LONG"
        return super().both(name, *arguments, extra=[*KNOWN, *extra], order=order, **options)


def more_topics(c):
    c.both("topics", "--create", "--if-not-exists", "--topic", "t1")
    c.both("topics", "--create", "--topic", "by.hand", "--replica-assignment", "1,1,1")
    c.both("topics", "--describe", "--topic", "t1,by.hand")
    c.both("topics", "--describe", "--topics-with-overrides")
    c.both("topics", "--describe", "--under-replicated-partitions")
    c.both("topics", "--describe", "--topic", "missing", "--if-exists")
    c.both("topics", "--list", "--exclude-internal", "--topic", "t.*")
    c.both("topics", "--delete", "--topic", "missing")
    c.both("topics", "--delete", "--topic", "by.hand")
    c.both("topics", "--bogus")
    c.both("topics", "--list", flag=None)
    c.both("topics", "--version")


def more_groups(c):
    of_g2 = ("--group", "g2", "--topic", "t1")
    for to in (("--to-earliest",), ("--to-latest",), ("--to-offset", 1), ("--shift-by", -1), ("--to-current",),
               ("--by-duration", "PT1H"), ("--to-datetime", "2020-01-01T00:00:00.000")):
        c.both("consumer-groups", "--reset-offsets", *of_g2, *to, "--execute")
    c.both("consumer-groups", "--reset-offsets", "--group", "g2", "--topic", "t1:0,1", "--to-latest", "--dry-run", "--export")
    c.both("consumer-groups", "--reset-offsets", "--group", "g2", "--topic", "missing", "--to-latest", "--execute")
    with tempfile.NamedTemporaryFile("w", suffix=".csv") as plan:
        plan.write("t1,0,1\n")
        plan.flush()
        c.both("consumer-groups", "--reset-offsets", "--group", "g2", "--from-file", plan.name, "--execute")
    for view in ((), ("--members",), ("--state",), ("--offsets", "--verbose"), ("--members", "--verbose")):
        c.both("consumer-groups", "--describe", "--group", "g2", *view)
    c.both("consumer-groups", "--list", "--state")
    c.both("groups", "--list")
    c.both("consumer-groups", "--delete", "--group", "g2", "--group", "nobody")


def the_rest(c):
    # The tools' groups have random names: which partition of __consumer_offsets has their records is chance.
    c.both("get-offsets", "--topic-partitions", "t1:0,:1-2", "--exclude-internal-topics")
    c.both("get-offsets", "--topic", "missing")
    c.both("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    c.both("leader-election", "--election-type", "preferred", "--topic", "t1", "--partition", 0)
    port = [(re.compile(r"(?<=127.0.0.1 )\d+"), "PORT")]
    for command in ("cluster-id", "list-endpoints"):
        c.both("cluster", command, "--bootstrap-server", "{bootstrap}", flag=None, extra=port)
    with tempfile.TemporaryDirectory() as folder:
        plan, topics = f"{folder}/plan.json", f"{folder}/topics.json"
        with open(plan, "w") as out:
            out.write('{"version":1,"partitions":[{"topic":"t1","partition":0,"replicas":[1]}]}')
        with open(topics, "w") as out:
            out.write('{"version":1,"topics":[{"topic":"t1"}]}')
        c.both("reassign-partitions", "--list")
        c.both("reassign-partitions", "--generate", "--topics-to-move-json-file", topics, "--broker-list", "1")
        c.both("reassign-partitions", "--execute", "--reassignment-json-file", plan, "--throttle", 1000000)
        c.both("reassign-partitions", "--verify", "--reassignment-json-file", plan)


def main():
    need_jars()
    alike = {f"{topic}.{key}": 1 for topic in ("transaction.state.log", "share.coordinator.state.topic")
             for key in ("replication.factor", "min.isr")}
    parts = (steps.topics, more_topics, steps.configs, steps.quotas, steps.produce_and_consume, steps.groups, more_groups,
             steps.records_and_directories, the_rest, steps.quorum)
    with temporary_node(**alike) as ours, temporary_kafka() as theirs:
        comparison = Names(ours, theirs)
        for part in parts:
            if len(sys.argv) < 2 or part.__name__ in sys.argv[1:]:
                part(comparison)
        comparison.close()
    for difference in comparison.differences:
        print(f"\n=== {difference}")
    print(f"{comparison.steps} steps, {len(comparison.differences)} differ")
    sys.exit(1 if comparison.differences else 0)


if __name__ == "__main__":
    main()
