#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The `cairn` command as somebody new to it uses it: every command, on a running node, by the examples
that its help gives."""
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from cairn_process import CAIRN, Cairn, run
from clusters import temporary_node
from waiting import wait_until

COMMANDS = ["topic create", "topic list", "topic describe", "topic alter", "topic delete", "produce", "consume",
            "group list", "group describe", "group reset", "group delete", "transaction list",
            "transaction describe", "transaction find-hanging", "transaction abort", "config get", "config set", "cluster info",
            "cluster health", "cluster quorum", "cluster reassign", "cluster elect", "cluster unregister", "cluster add-controller",
            "cluster remove-controller", "feature list", "feature upgrade", "feature downgrade", "local start", "local stop",
            "local status", "log dump", "log verify", "log repair", "log rescue", "perf produce", "perf consume",
            "perf latency", "completion", "kafka-tools"]


class Command:
    def __init__(self, node, folder):
        self.node, self.folder = node, folder

    def __call__(self, *arguments, stdin=None, seconds=60):
        return run(CAIRN, "-b", self.node.bootstrap, *arguments, stdin=stdin, seconds=seconds)

    def json(self, *arguments):
        return json.loads(self(*arguments, "--json"))

    def refused(self, *arguments, stdin=None):
        """What it says when it fails, which it must."""
        done = subprocess.run([CAIRN, "-b", self.node.bootstrap, *map(str, arguments)], input=stdin, text=True,
                              capture_output=True, timeout=60)
        assert done.returncode not in (0, -6, -11), f"{arguments} ended with {done.returncode}"
        return done.stderr

    def start(self, *arguments, stdin=subprocess.DEVNULL, bootstrap=None):
        return subprocess.Popen([CAIRN, "-b", bootstrap or self.node.bootstrap, *map(str, arguments)], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, stdin=stdin)

    def into(self, path, *arguments):
        """Its exit code and what it says, with its output going to a file."""
        with open(path, "w") as out:
            done = subprocess.run([CAIRN, "-b", self.node.bootstrap, *map(str, arguments)], text=True, stdout=out,
                                  stderr=subprocess.PIPE, timeout=60)
        return done.returncode, done.stderr


def help_of_every_command_has_an_example(cairn):
    for command in COMMANDS:
        text = run(CAIRN, *command.split(), "--help")
        example = re.search(r"Example:\n  (.+)", text)
        assert example and f"cairn {command}" in example[1], f"{command}: {text[-300:]}"
    assert "Start with:" in run(CAIRN, "--help") and run(CAIRN, "--version").strip()


def it_starts_within_10_ms(cairn):
    best = min(timed(lambda: run(CAIRN, "--version")) for _ in range(20))
    print(f"   a command starts and ends in {best * 1000:.1f} ms")
    assert best < (0.01 if "release" in str(CAIRN) else 0.5)


def timed(call):
    began = time.monotonic()
    call()
    return time.monotonic() - began


def a_mistyped_command_or_option_is_told(cairn):
    assert "topik" in cairn.refused("topik", "list")
    assert "did you mean '--partitions'?" in cairn.refused("topic", "create", "x", "--partitons", 3)
    assert "--partition-count" in cairn.refused("topic", "create", "x", "--partition-count", 3)
    assert "offset" in cairn.refused("consume", "x", "--offset", "soon")
    assert "INVALID_PARTITIONS" in cairn.refused("topic", "create", "x", "-p", 0)
    message = subprocess.run([CAIRN, "-b", "127.0.0.1:1", "--timeout", "0.5", "topic", "list"], text=True,
                             capture_output=True)
    assert message.returncode != 0 and "127.0.0.1:1" in message.stderr, message.stderr


def topics(cairn):
    temporary_node("topic", "create", "orders", "--partitions", 3, "-c", "retention.ms=3600000")
    assert "TOPIC_ALREADY_EXISTS" in cairn.refused("topic", "create", "orders")
    temporary_node("topic", "create", "orders", "--if-not-exists")
    assert temporary_node("topic", "create", "not-really", "--validate-only") == "would create topic not-really\n"
    assert [t["topic"] for t in cairn.json("topic", "list")] == ["orders"]
    described = cairn.json("topic", "describe", "orders")[0]
    assert len(described["partitions"]) == 3 and "3600000" in json.dumps(described)
    assert "orders" in temporary_node("topic", "describe", "orders") and "orders" in temporary_node("topic", "list")
    temporary_node("topic", "alter", "orders", "-p", 4, "-c", "retention.ms=7200000")
    assert len(cairn.json("topic", "describe", "orders")[0]["partitions"]) == 4
    temporary_node("topic", "alter", "orders", "--unset", "retention.ms")
    assert "UNKNOWN_TOPIC" in cairn.refused("topic", "describe", "nowhere")
    temporary_node("topic", "create", "gone")
    temporary_node("topic", "delete", "gone")
    temporary_node("topic", "delete", "gone", "--if-exists")
    assert "UNKNOWN_TOPIC" in cairn.refused("topic", "delete", "gone")


def lines_go_in_and_come_out(cairn):
    lines = "".join(f"k{i % 10}:line {i}\n" for i in range(1000))
    (cairn.folder / "lines").write_text(lines)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        topic = f"lines-{codec}"
        temporary_node("topic", "create", topic, "-p", 3)
        temporary_node("produce", topic, cairn.folder / "lines", "-K", ":", "-z", codec)
        assert sorted(temporary_node("consume", topic, "--exit", "-f", "%k:%s\n").splitlines()) == sorted(lines.splitlines()), codec
    for acks in ("0", "1", "all"):
        temporary_node("topic", "create", f"acks-{acks}")
        extra = () if acks == "all" else ("--no-idempotence",)
        temporary_node("produce", f"acks-{acks}", "-a", acks, *extra, stdin="one\ntwo\n")
        assert temporary_node("consume", f"acks-{acks}", "-c", 2) == "one\ntwo\n", acks


def a_file_may_be_a_pipe(cairn):
    temporary_node("topic", "create", "pipes")
    run("bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} produce pipes <(echo one; sleep 0.5; echo two)")
    os.mkfifo(cairn.folder / "fifo")
    producer = cairn.start("produce", "pipes", cairn.folder / "fifo")
    (cairn.folder / "fifo").write_text("three\n")
    assert producer.wait(10) == 0, producer.stderr.read()
    assert temporary_node("consume", "pipes", "--exit") == "one\ntwo\nthree\n"


def how_records_are_made(cairn):
    temporary_node("topic", "create", "made", "-p", 4)
    temporary_node("produce", "made", "-k", "key", "-p", 2, "-H", "a=1", "-H", "b=", "--timestamp", 1700000000000,
          stdin="value\n\n")
    one, two = (json.loads(line) for line in temporary_node("consume", "made", "-p", 2, "--exit", "--json").splitlines())
    assert (one["key"], one["value"], one["partition"], one["timestamp"]) == ("key", "value", 2, 1700000000000), one
    assert "a" in json.dumps(one["headers"]) and two["value"] == "", (one, two)
    temporary_node("produce", "made", "-Z", "-k", "tombstone", "-p", 3, stdin="\n")
    assert json.loads(temporary_node("consume", "made", "-p", 3, "--exit", "--json"))["value"] is None
    temporary_node("produce", "made", "-p", 0, "-H", "x=1", "--header-separator", "\\t", "-K", ":", stdin="a=1,b=2\tk:own\n")
    assert temporary_node("consume", "made", "-p", 0, "--exit", "-f", "%h %k %s") == "x=1,a=1,b=2 k own"
    (cairn.folder / "bytes").write_bytes(b"\xff\x00\n")
    temporary_node("topic", "create", "bytes")
    temporary_node("produce", "bytes", cairn.folder / "bytes")
    shown = json.loads(temporary_node("consume", "bytes", "--exit", "--json"))
    assert shown["value_base64"] == "/wA=" and "value" not in shown, shown
    for partitioner in ("hash", "sticky", "round-robin"):
        temporary_node("topic", "create", f"by-{partitioner}", "-p", 4)
        temporary_node("produce", f"by-{partitioner}", "-K", ":", "--partitioner", partitioner,
              stdin="".join(f"k{i % 3}:{i}\n" for i in range(40)))
    places = temporary_node("consume", "by-round-robin", "--exit", "-f", "%p\n").split()
    assert {places.count(str(p)) for p in range(4)} == {10}, places
    hashed = {tuple(line.split()) for line in temporary_node("consume", "by-hash", "--exit", "-f", "%k %p\n").splitlines()}
    assert len(hashed) == 3, hashed
    began = time.monotonic()
    temporary_node("produce", "made", "--rate", 50, stdin="x\n" * 50)
    assert 0.8 < time.monotonic() - began < 10
    temporary_node("produce", "made", "-p", 1, "-D", ";", stdin="a;b;c")
    assert temporary_node("consume", "made", "-p", 1, "-o", "-3", "--exit", "-f", "%s,") == "a,b,c,"
    assert "MESSAGE_TOO_LARGE" in cairn.refused("produce", "made", stdin="x" * 2_000_000 + "\n")


def reading_begins_where_it_is_told(cairn):
    temporary_node("topic", "create", "places", "-c", "retention.ms=-1")  # its records are old
    for i in range(5):
        temporary_node("produce", "places", "--timestamp", 1700000000000 + i * 1000, stdin=f"{i}\n")
    read = lambda *where: temporary_node("consume", "places", "--exit", "-f", "%s", *where)  # noqa: E731
    assert read() == read("-o", "beginning") == "01234" and read("-o", "end") == ""
    assert read("-o", 3) == "34" and read("-o", "-2") == "34" and read("-c", 2) == "01"
    assert read("-o", "@1700000002500") == "34" and read("-o", "@2023-11-14T22:13:22Z") == "234"
    assert read("-o", "@2100-01-01T00:00:00Z") == ""
    assert "from 0 to 5" in cairn.refused("consume", "places", "-o", 99999)
    assert read("-o", 5) == ""
    assert temporary_node("consume", "places", "--exit", "-c", 1, "-f", "%t/%p@%o %K %S %T\\x21\n").startswith("places/0@0 ")


def following_ends_with_an_interrupt(cairn):
    temporary_node("topic", "create", "followed")
    process = cairn.start("consume", "followed", "-f", "%s\n")
    temporary_node("produce", "followed", stdin="one\n")
    assert process.stdout.readline() == "one\n"
    temporary_node("produce", "followed", stdin="two\n")
    assert process.stdout.readline() == "two\n"
    process.send_signal(signal.SIGINT)
    assert process.wait(10) == 0, process.stderr.read()


def following_waits_for_a_topic(cairn):
    """It is told once, for the name may be mistyped; the end of nothing is a mistake."""
    for more in ((), ("-g", "early")):
        topic = f"still-to-come{len(more)}"
        process = cairn.start("consume", topic, *more)
        assert topic in process.stderr.readline()
        temporary_node("topic", "create", topic)
        temporary_node("produce", topic, stdin="at last\n")
        assert process.stdout.readline() == "at last\n"
        assert ends_soon(process) == (0, "")
    for command in ("consume", "--exit"), ("perf", "consume"), ("perf", "produce"), ("perf", "latency"):
        took = timed(lambda: check_names_missing_topic(cairn, command))
        assert took < 10, f"{command} took {took:.1f} s"


def check_names_missing_topic(cairn, command):
    said = cairn.refused(*command, "nowhere")
    assert "nowhere" in said and "UNKNOWN_TOPIC" in said, said


def ends_soon(process, signal_=signal.SIGINT):
    """Its exit code and what it says; it has a second, and the machine may be busy."""
    began = time.monotonic()
    process.send_signal(signal_)
    process.wait(10)  # communicate() would end its input
    said = process.stderr.read()
    assert time.monotonic() - began < 2, f"{process.args} ended after {time.monotonic() - began:.1f} s"
    return process.returncode, said


def a_signal_ends_whatever_waits(cairn):
    temporary_node("topic", "create", "interrupted")
    producer = cairn.start("produce", "interrupted", stdin=subprocess.PIPE)
    producer.stdin.write("whole\nhalf")
    producer.stdin.flush()
    wait_until(lambda: temporary_node("consume", "interrupted", "--exit") == "whole\n", 10, "the first line")
    code, said = ends_soon(producer)
    assert code == 1 and "1 records delivered" in said, (code, said)
    assert temporary_node("consume", "interrupted", "--exit") == "whole\n"
    for signal_ in (signal.SIGINT, signal.SIGTERM):
        nowhere = cairn.start("consume", "nowhere")
        time.sleep(0.5)
        assert ends_soon(nowhere, signal_)[0] == 1
    with socket.create_server(("127.0.0.1", 0)) as mute:
        address = f"127.0.0.1:{mute.getsockname()[1]}"
        for command in (("topic", "list"), ("produce", "interrupted", cairn.folder / "lines")):
            process = cairn.start(*command, bootstrap=address)
            time.sleep(0.5)
            assert ends_soon(process)[0] == 1
    temporary_node("perf", "produce", "interrupted", "-n", 5000, "-s", 1000)
    unread = cairn.start("consume", "interrupted")  # its pipe is full, and stays so
    time.sleep(1)
    unread.send_signal(signal.SIGINT)
    unread.wait(5)


def a_signal_that_comes_twice_is_one(cairn):
    """`timeout` sends its own so: to the process, and to its group."""
    temporary_node("topic", "create", "signalled")
    done = subprocess.run(["timeout", "-s", "INT", "3", CAIRN, "-b", cairn.node.bootstrap, "produce", "signalled", "--rate",
                           "10"], input="line\n" * 1000, capture_output=True, text=True, timeout=60)
    assert "stopped before" in done.stderr, done
    node = Cairn(cairn.folder / "signalled")
    try:
        node.start()
        node.process.send_signal(signal.SIGTERM)
        time.sleep(0.01)
        node.stop()  # which wants it to end with 0
    finally:
        node.kill()


def a_standard_stream_that_is_closed_is_no_other(cairn):
    """Its number would go to whatever the command opens first."""
    temporary_node("topic", "create", "closed")
    temporary_node("produce", "closed", stdin="a\n")
    for command, why in (("produce closed <&-", "cannot read standard input"),
                         ("topic list >&-", "Bad file descriptor"), ("consume closed --exit >&-", "Bad file descriptor")):
        done = subprocess.run(["bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} {command}"], text=True,
                              stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=30)
        assert done.returncode == 1 and why in done.stderr, (command, done)


def what_cannot_be_written_is_a_failure(cairn):
    temporary_node("topic", "create", "unwritten")
    temporary_node("produce", "unwritten", stdin="a\nb\n")
    code, said = cairn.into("/dev/full", "consume", "unwritten", "-g", "unwritten", "--exit")
    assert code == 1 and "No space left" in said, (code, said)
    assert temporary_node("consume", "unwritten", "-g", "unwritten", "--exit") == "a\nb\n"
    for command in (("topic", "list"), ("topic", "list", "--json"), ("topic", "alter", "unwritten", "-p", 2), ("--help",),
                    ("completion", "bash")):
        code, said = cairn.into("/dev/full", *command)
        assert code == 1 and "No space left" in said, (command, code, said)
    out = cairn.folder / "appended"
    out.write_text("before\n")
    run("bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} consume unwritten --exit >> '{out}'")
    assert out.read_text() == "before\na\nb\n"


def a_reader_may_be_slow_or_go(cairn):
    """A member whose output nobody reads for longer than its session keeps it; one that lost its reader leaves."""
    temporary_node("topic", "create", "piped")
    (cairn.folder / "piped").write_text("".join(f"{i} {'x' * 100}\n" for i in range(5000)))
    temporary_node("produce", "piped", cairn.folder / "piped")
    member = f"'{CAIRN}' -b {cairn.node.bootstrap} consume piped --session-timeout 6 -g"
    read = run("bash", "-c", f"{member} slow --exit | (sleep 9; cat)")
    assert read == (cairn.folder / "piped").read_text(), f"{len(read.splitlines())} lines instead of 5000"
    assert run("bash", "-c", f"set -o pipefail; {member} gone | head -1").startswith("0 x")
    assert cairn.json("group", "describe", "gone")[0]["state"] == "Empty"


def what_appears_later_is_read_too(cairn):
    """Without a group: partitions that are added, topics that begin to match."""
    temporary_node("topic", "create", "later")
    by_name = cairn.start("consume", "later", "-o", "end")
    by_pattern = cairn.start("consume", "--regex", "later.*")
    time.sleep(1)
    temporary_node("topic", "alter", "later", "-p", 2)
    temporary_node("produce", "later", "-p", 1, stdin="added\n")
    assert by_name.stdout.readline() == by_pattern.stdout.readline() == "added\n"
    temporary_node("topic", "create", "later-still")
    temporary_node("produce", "later-still", stdin="matches\n")
    assert by_pattern.stdout.readline() == "matches\n"
    for process in (by_name, by_pattern):
        assert ends_soon(process)[0] == 0


def groups(cairn):
    temporary_node("topic", "create", "grouped", "-p", 2)
    temporary_node("produce", "grouped", "-K", ":", stdin="".join(f"{i}:{i}\n" for i in range(100)))
    read = lambda *more: temporary_node("consume", "grouped", "-g", "billing", "--exit", "-f", "%s\n", *more).split()  # noqa: E731
    assert sorted(map(int, read())) == list(range(100)) and read() == []
    assert "billing" in [g["group"] for g in cairn.json("group", "list")]
    described = cairn.json("group", "describe", "billing")[0]
    assert sum(p["lag"] for p in described["partitions"]) == 0 and described["state"] == "Empty"
    temporary_node("produce", "grouped", stdin="more\n" * 7)
    described = cairn.json("group", "describe", "billing")[0]
    assert sum(p["lag"] for p in described["partitions"]) == 7 and "LAG" in temporary_node("group", "describe", "billing")
    committed = lambda: sorted(p["committed"] for p in cairn.json("group", "describe", "billing")[0]["partitions"])  # noqa: E731
    ends = sorted(p["end"] for p in described["partitions"])
    before = committed()
    temporary_node("group", "reset", "billing", "--topic", "grouped", "--to", "beginning", "--dry-run")
    assert committed() == before
    for to, expected in (("beginning", [0, 0]), ("end", ends), ("5", [5, 5]), ("-3", [e - 3 for e in ends]),
                         ("@2000-01-01T00:00:00Z", [0, 0]), ("@2100-01-01T00:00:00Z", ends)):
        temporary_node("group", "reset", "billing", "--topic", "grouped", "--to", to)
        assert committed() == expected, (to, committed(), expected)
    temporary_node("group", "reset", "billing", "--by", "-10")
    assert committed() == [e - 10 for e in ends]
    temporary_node("group", "reset", "billing", "--topic", "grouped:0", "--to", "1", "--json")
    assert 1 in committed()
    member = cairn.start("consume", "grouped", "-g", "billing", "-f", "%s\n")
    member.stdout.readline()
    assert "NON_EMPTY_GROUP" in cairn.refused("group", "delete", "billing")
    assert "members" in cairn.refused("group", "reset", "billing", "--topic", "grouped", "--to", "end")
    member.send_signal(signal.SIGINT)
    assert member.wait(10) == 0
    temporary_node("group", "delete", "billing")
    assert "GROUP_ID_NOT_FOUND" in cairn.refused("group", "describe", "billing")


def committing_before_after_or_never(cairn):
    temporary_node("topic", "create", "committed")
    temporary_node("produce", "committed", stdin="a\nb\nc\n")
    read = lambda group, *more: temporary_node("consume", "committed", "-g", group, "--exit", "-f", "%s", *more)  # noqa: E731
    assert read("never", "--commit", "never") == read("never", "--commit", "never") == "abc"
    assert read("before", "--commit", "before") == "abc" and read("before") == ""
    assert read("after", "-c", 2) == "ab" and read("after") == "c"
    assert read("static", "--instance-id", "me") == "abc" and read("static", "--instance-id", "me") == ""


def patterns_take_in_topics_that_match(cairn):
    for topic in ("metrics-a", "metrics-b", "not-metrics"):
        temporary_node("topic", "create", topic)
        temporary_node("produce", topic, stdin=f"{topic}\n")
    assert sorted(temporary_node("consume", "--regex", "metrics-.*", "--exit").split()) == ["metrics-a", "metrics-b"]
    assert sorted(temporary_node("consume", "--regex", "metrics-.*", "-g", "patterns", "--exit").split()) == ["metrics-a", "metrics-b"]
    assert cairn.refused("consume", "--regex", "metrics-(", "--exit")


def settings(cairn):
    temporary_node("topic", "create", "set")
    temporary_node("config", "set", "topic", "set", "retention.ms=86400000", "max.message.bytes=5000")
    assert {e["key"]: e["value"] for e in cairn.json("config", "get", "topic", "set") if e["source"] == "topic"} == {
        "retention.ms": "86400000", "max.message.bytes": "5000"}
    temporary_node("config", "set", "topic", "set", "--unset", "retention.ms")
    assert "86400000" not in temporary_node("config", "get", "topic", "set")
    assert len(cairn.json("config", "get", "topic", "set", "--all")) > 30
    assert "retention" in temporary_node("config", "get", "topic", "set", "retention.ms", "--explain")
    temporary_node("config", "set", "broker", "1", "log.retention.ms=1000000")
    temporary_node("config", "set", "broker", "default", "log.retention.ms=2000000")
    assert "1000000" in temporary_node("config", "get", "broker", "1", "log.retention.ms")
    assert "INVALID_CONFIG" in cairn.refused("config", "set", "topic", "set", "retention.ms=soon")
    assert cairn.refused("config", "get", "topic", "set", "no.such.key")


def the_cluster(cairn):
    shown = cairn.json("cluster", "info")
    assert shown["brokers"][0]["id"] == 1 and shown["cluster_id"], shown
    assert cairn.node.bootstrap in temporary_node("cluster", "info")
    assert cairn.json("cluster", "health") == {**cairn.json("cluster", "health"), "healthy": True, "problems": []}
    assert temporary_node("cluster", "health").startswith("healthy")
    quorum = cairn.json("cluster", "quorum")
    assert quorum["leader"] == 1 and [v["lag"] for v in quorum["voters"]] == [0], quorum
    assert "no such partition" in temporary_node("topic", "describe", "--under-replicated", "--unavailable", "--under-min-isr")
    assert "TOPIC" in cairn.refused("topic", "describe")
    assert "--topic" in cairn.refused("cluster", "elect", "preferred")
    (cairn.folder / "plan.json").write_text('{"version":1,"partitions":[{"topic":"x","partition":0,"replicas":[]}]}')
    assert "x-0" in cairn.refused("cluster", "reassign", "--file", cairn.folder / "plan.json")


def a_broker_that_is_gone_is_forgotten(cairn):
    second = Cairn(cairn.folder / "second", node_id=2, process_roles="broker",
                   controller_quorum_voters=cairn.node.settings["controller.quorum.voters"])
    second.settings["listeners"] = f"PLAINTEXT://{second.bootstrap}"
    try:
        second.start()
        assert "broker 2 serves" in cairn.refused("cluster", "unregister", 2)
        second.stop()
        wait_until(lambda: [b["id"] for b in cairn.json("cluster", "info")["brokers"] if b["fenced"]], 30, "fencing")
        assert "unregistered broker 2" in temporary_node("cluster", "unregister", 2)
        assert temporary_node("cluster", "health", "--wait", 30).startswith("healthy")
        assert "BROKER_ID_NOT_REGISTERED" in cairn.refused("cluster", "unregister", 2)
        assert "cairn cluster info" in cairn.refused("config", "get", "broker", 2)
    finally:
        second.kill()


def files_are_dumped(cairn):
    data = cairn.node.directory / "data"
    log = next(data.glob("places-0/*.log"))
    batches = [json.loads(line) for line in run(CAIRN, "log", "dump", log, "--json").splitlines()]
    assert len(batches) == 5 and [b["base_offset"] for b in batches] == list(range(5)), batches
    assert "value" in run(CAIRN, "log", "dump", "--records", log)
    assert run(CAIRN, "log", "dump", log.parent) == run(CAIRN, "log", "dump", log)
    for pattern, word in (("__cluster_metadata-0/*.log", "TopicRecord"), ("__consumer_offsets-*/*.log", ""),
                          ("recovery-point-offset-checkpoint", ""), ("replication-offset-checkpoint", "")):
        found = [f for f in sorted(data.glob(pattern)) if f.stat().st_size] or sorted(data.glob(pattern))
        if found:
            assert word.lower() in run(CAIRN, "log", "dump", *(["--records"] if pattern.endswith(".log") else []),
                                       found[0]).lower(), pattern
    stopped = Cairn(cairn.folder / "stopped")  # a stop leaves the indexes in their files
    try:
        stopped.start()
        run(CAIRN, "-b", stopped.bootstrap, "topic", "create", "indexed")
        run(CAIRN, "-b", stopped.bootstrap, "perf", "produce", "indexed", "-n", "500", "-s", "1000")
        stopped.stop()
    finally:
        stopped.kill()
    for suffix, word in (("index", "position"), ("timeindex", "timestamp")):
        assert word in run(CAIRN, "log", "dump", next((stopped.directory / "data").glob(f"indexed-0/*.{suffix}"))).lower()
    small = [data / "meta.properties", data / "places-0/partition.metadata"]
    heading, meta, other, partition = map(json.loads, run(CAIRN, "log", "dump", "--json", *small).splitlines())
    assert heading["file"] == str(small[0]) and other["file"] == str(small[1]), (heading, other)
    assert meta["node.id"] == "1" and "topic_id" in partition, (meta, partition)
    assert "nowhere" in cairn.refused("log", "dump", cairn.folder / "nowhere.log")
    assert "neither meta.properties nor" in cairn.refused("log", "verify", cairn.folder)


def performance_is_measured(cairn):
    temporary_node("topic", "create", "load", "-p", 3)
    produced = cairn.json("perf", "produce", "load", "-n", 50000, "-s", 100)
    consumed = cairn.json("perf", "consume", "load", "-n", 50000)
    assert produced["records"] == consumed["records"] == 50000, (produced, consumed)
    latency = cairn.json("perf", "latency", "load", "--rate", 200, "--seconds", 1)
    assert latency["records"] >= 150, latency
    assert "records" in temporary_node("perf", "consume", "load", "-n", 50000, "-g", "measured")


def shells_complete(cairn):
    for shell in ("bash", "zsh", "fish"):
        script = run(CAIRN, "completion", shell)
        (cairn.folder / shell).write_text(script)
        if shutil.which(shell):
            run(shell, "-n", cairn.folder / shell)
    temporary_node("topic", "create", "completed-1", "completed-2")
    probe = 'source "$0"; COMP_LINE=$1; COMP_POINT=${#1}; COMP_WORDS=($1); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); ' \
            '$(complete -p cairn | sed "s/.*-F \\([^ ]*\\).*/\\1/") cairn 2>/dev/null; echo "${COMPREPLY[@]}"'
    environment = {**os.environ, "PATH": f"{CAIRN.parent}:{os.environ['PATH']}", "CAIRN_BOOTSTRAP": cairn.node.bootstrap}
    for line, expected in (("cairn topic cr", "create"), ("cairn consume compl", "completed-1 completed-2"),
                           ("cairn config set topic completed-1 retention.m", "retention.ms="),
                           ("cairn config set topic completed-1 cleanup.policy=d", "delete")):
        assert run("bash", "-c", probe, cairn.folder / "bash", line, env=environment).strip() == expected, line
    began = time.monotonic()
    nobody = run(CAIRN, "complete-line", "cairn -b 127.0.0.1:1 consume ")
    assert nobody == "" and time.monotonic() - began < 5, nobody


def progress_is_shown_on_a_terminal_only(cairn):
    temporary_node("topic", "create", "progress")
    assert run(CAIRN, "-b", cairn.node.bootstrap, "produce", "progress", stdin="x\n") is not None
    (cairn.folder / "many").write_text("line of some length\n" * 300_000)
    main, side = pty.openpty()
    process = subprocess.Popen([CAIRN, "-b", cairn.node.bootstrap, "produce", "progress", cairn.folder / "many"],
                               stderr=side, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL)
    os.close(side)
    seen = b""
    try:
        while part := os.read(main, 4096):
            seen += part
    except OSError:
        pass
    assert process.wait(60) == 0 and b"record" in seen, seen


def the_quickest_way_in_works(cairn):
    """What the help says to start with."""
    start = re.search(r"Start with:\n((?:  .+\n?)+)", run(CAIRN, "--help"))[1]
    environment = {**os.environ, "PATH": f"{CAIRN.parent}:{os.environ['PATH']}", "CAIRN_BOOTSTRAP": cairn.node.bootstrap}
    temporary_node("topic", "delete", "orders")
    wait_until(lambda: "orders" not in [t["topic"] for t in cairn.json("topic", "list")], 5, "the deletion")
    out = run("bash", "-ec", start, env=environment)
    assert out.splitlines()[-1] == "first", out


def main():
    checks = [f for f in globals().values() if getattr(f, "__code__", None) and f.__code__.co_varnames[:1] == ("cairn",)
              and f.__code__.co_argcount == 1]
    failed = 0
    with temporary_node(auto_create_topics_enable="false") as node, tempfile.TemporaryDirectory(prefix="cairn-test-") as folder:
        command = Command(node, pathlib.Path(folder))
        for check in checks:
            try:
                check(command)
                print(f"ok {check.__name__}", flush=True)
            except (AssertionError, OSError, KeyError, IndexError, TypeError, ValueError, subprocess.TimeoutExpired) as error:
                failed += 1
                print(f"FAILED {check.__name__}: {type(error).__name__} {error}", flush=True)
    print(f"{len(checks)} checks, {failed} failed")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
