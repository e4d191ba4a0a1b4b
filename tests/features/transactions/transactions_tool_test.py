#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""kafka-transactions: Kafka's own tool against cairnd, `cairn` under that name against cairnd, and each of them against a
real Kafka, on the same transactions. Exit status and standard output are those of Kafka's tool on Kafka."""
import pathlib
import re
import subprocess
import sys

from cairn_process import CAIRN
from clusters import temporary_node
from kafka_process import Toolbox
from clusters import temporary_kafka
from needs import need_jars
from left_open import Producer

FORGOTTEN = 4711  # a producer id that no coordinator has given out
SETTINGS = {"transaction.partition.verification.enable": "false", "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1}


class Side:
    """A broker, with both tools."""

    def __init__(self, name, broker):
        self.name, self.broker, self.producer = name, broker, Producer(broker.bootstrap)
        assert self.producer.client.create_topic("t") == 0
        self.toolbox = Toolbox(broker.directory / "tools.log")  # without their standard error

    def theirs(self, arguments):
        return self.toolbox.run("transactions", "--bootstrap-server", self.broker.bootstrap, *arguments)

    def ours(self, arguments):
        done = subprocess.run([CAIRN, "kafka-transactions", "--bootstrap-server", self.broker.bootstrap, *map(str, arguments)],
                              text=True, capture_output=True, timeout=60)
        return done.returncode, done.stdout


class Comparison:
    def __init__(self, sides):
        self.sides, self.steps, self.differences = sides, 0, []

    def normalise(self, text, known):
        """Ids differ, and times pass between one tool and the next. Tables are in no order."""
        for value, name in known:
            text = re.sub(rf"(?<![\w-]){value}(?![\w-])", name, text)
        text = re.sub(r"\b1[6-9]\d{11}\b", "TIME", text)
        text = re.sub(r"(?<=TIME)(\s+)\d+(?=\s+t-)", r"\1MS", text)  # how long one is open
        return sorted(re.sub(r" +", " ", line) for line in text.splitlines())

    def all(self, *arguments, needed="", known=()):
        """Each tool against each broker. `known` has the ids of a side, and what stands for each."""
        answers = {}
        for side in self.sides:
            mine = {name: value for value, name in known and known[side.name]}
            filled = [str(a).format(**mine) for a in arguments]
            for tool in (side.theirs, side.ours):
                status, text = tool(filled)
                answers[f"{tool.__name__} on {side.name}"] = status, self.normalise(text, known and known[side.name])
        self.judge(" ".join(map(str, arguments)), answers, needed)

    def judge(self, step, answers, needed):
        self.steps += 1
        expected = answers["theirs on kafka"]
        assert needed in "\n".join(expected[1]), f"{step}: no {needed!r} in {expected}"
        wrong = {who: answer for who, answer in answers.items() if answer != expected}
        print(f"{'DIFFERS' if wrong else 'same   '} {step}", flush=True)
        if wrong:
            self.differences.append(f"{step}\n  expected {expected}\n" + "".join(f"  {who}: {a}\n" for who, a in wrong.items()))


def compare(c):
    c.all("list", needed="TransactionalId")
    opened = {side.name: side.producer.leave_open("pay", "t") for side in c.sides}
    hanging = {side.name: side.producer.leave_hanging(FORGOTTEN, "t") for side in c.sides}
    ids = {name: [(producer, "PID")] for name, (producer, _, _) in opened.items()}
    c.all("list", needed="Ongoing", known=ids)
    c.all("list", "--duration-filter", 3600000, known=ids)
    c.all("list", "--transactional-id-pattern", "p.y", needed="pay", known=ids)
    c.all("list", "--transactional-id-pattern", "p", known=ids)
    c.all("describe", "--transactional-id", "pay", needed="t-0", known=ids)
    c.all("describe", "--transactional-id", "nobody")
    c.all("describe-producers", "--topic", "t", "--partition", 0, needed=str(FORGOTTEN), known=ids)
    c.all("describe-producers", "--topic", "t", "--partition", 0, "--broker-id", 1, needed=str(FORGOTTEN), known=ids)
    c.all("find-hanging", "--topic", "t", needed=str(FORGOTTEN), known=ids)
    c.all("find-hanging", "--broker-id", 1, needed=str(FORGOTTEN), known=ids)
    c.all("find-hanging", "--topic", "t", "--max-transaction-timeout", 90, known=ids)
    for wrong in (("find-hanging",), ("abort", "--topic", "t", "--partition", 0), ("describe",),
                  ("abort", "--topic", "t", "--partition", 0, "--start-offset", 77), ("bogus",)):
        c.all(*wrong)
    end_them(c, opened, hanging)


def end_them(c, opened, hanging):
    """Once by each tool: what one has ended is no longer there for the other."""
    for tool in ("theirs", "ours"):
        answers = {}
        for side in c.sides:
            run = getattr(side, tool)
            status = [run(["abort", "--topic", "t", "--partition", 0, "--start-offset", hanging[side.name]])[0],
                      run(["forceTerminateTransaction", "--transactionalId", "pay"])[0]]
            _, left = run(["find-hanging", "--topic", "t"])
            _, states = run(["list"])
            known = [(opened[side.name][0], "PID")]
            answers[f"{tool} on {side.name}"] = status, c.normalise(left + states, known)
            hanging[side.name] = side.producer.leave_hanging(FORGOTTEN + 1, "t")
            side.producer.leave_open("pay", "t")
        answers["theirs on kafka"] = answers[f"{tool} on kafka"]
        c.judge(f"abort and forceTerminateTransaction by {tool}", answers, "Empty")
        assert answers["theirs on kafka"][0] == [0, 0], answers


def main():
    need_jars()
    with temporary_node(**SETTINGS) as ours, temporary_kafka(**SETTINGS) as theirs:
        c = Comparison([Side("cairn", ours), Side("kafka", theirs)])
        try:
            compare(c)
        finally:
            for side in c.sides:
                side.toolbox.close()
    for difference in c.differences:
        print(f"\n=== {difference}")
    print(f"{c.steps} steps, {len(c.differences)} differ")
    sys.exit(1 if c.differences else 0)


if __name__ == "__main__":
    main()
