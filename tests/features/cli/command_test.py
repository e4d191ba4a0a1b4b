# SPDX-License-Identifier: Apache-2.0
"""The `cairn` command as somebody new to it uses it: every command, on a running node, by the examples
that its help gives."""
import fcntl
import json
import os
import pty
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import termios
import threading
import time

import pytest

from cairn_process import CAIRN, Cairn, run
from clusters import temporary_node
from command_line import Cli
from failing_commands import closed_address
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.cluster(auto_create_topics_enable="false", offsets_topic_num_partitions=3), pytest.mark.seconds(45)]

# With this, a command that ends has not merely reached its timeout.
NO_TIMEOUT = ("--timeout", 10 * WAIT_SECONDS)
COMMANDS = ["topic create", "topic list", "topic describe", "topic alter", "topic trim", "topic delete", "produce", "consume",
            "profile set", "profile list", "profile describe", "profile use", "profile delete",
            "group list", "group describe", "group reset", "group delete", "transaction list",
            "transaction describe", "transaction find-hanging", "transaction abort", "config get", "config set", "cluster info",
            "cluster health", "cluster quorum", "cluster reassign", "cluster elect", "cluster unregister", "cluster add-controller",
            "cluster remove-controller", "feature list", "feature upgrade", "feature downgrade", "local start", "local stop",
            "local status", "log dump", "log verify", "log repair", "log rescue", "perf produce", "perf consume",
            "perf latency", "completion", "kafka-tools"]


class Command(Cli):
    def __init__(self, node, folder):
        super().__init__(node.bootstrap)
        self.node, self.folder, self.started = node, folder, []

    def refused(self, *arguments, stdin=""):
        """What it says when it fails, which it must."""
        done = self.attempt(*arguments, stdin=stdin)
        assert done.returncode > 0, f"{arguments} ended with {done.returncode}"
        return done.stderr

    def start(self, *arguments, stdin=subprocess.DEVNULL, bootstrap=None):
        self.started.append(subprocess.Popen(Cli(bootstrap or self.bootstrap, *NO_TIMEOUT).command(*arguments), text=True,
                                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, stdin=stdin))
        return self.started[-1]

    def kill_started(self):
        for process in self.started:
            process.kill()
            process.wait()

    def into(self, path, *arguments):
        """Its exit code and what it says, with its output going to a file."""
        with open(path, "w") as out:
            done = subprocess.run(self.command(*arguments), text=True, stdout=out, stderr=subprocess.PIPE, timeout=WAIT_SECONDS)
        return done.returncode, done.stderr


@pytest.fixture
def cairn(node, folder):
    command = Command(node, folder)
    watchdog = threading.Timer(2 * WAIT_SECONDS, command.kill_started)  # ends a readline() whose line never comes
    watchdog.start()
    yield command
    watchdog.cancel()
    command.kill_started()


def test_help_of_every_command_has_an_example():
    for command in COMMANDS:
        text = run(CAIRN, *command.split(), "--help")
        example = re.search(r"Example:\n  (.+)", text)
        assert example and f"cairn {command}" in example[1], f"{command}: {text[-300:]}"
    assert "Start with:" in run(CAIRN, "--help") and run(CAIRN, "--version").strip()


@pytest.mark.staged
def test_it_starts_at_once():
    wait_until(lambda: timed(lambda: run(CAIRN, "--version")) < 0.5, "a start within half a second")


def timed(call):
    began = time.monotonic()
    call()
    return time.monotonic() - began


def test_a_mistyped_command_or_option_is_told(cairn):
    assert "topik" in cairn.refused("topik", "list")
    assert "did you mean '--partitions'?" in cairn.refused("topic", "create", "x", "--partitons", 3)
    assert "--partition-count" in cairn.refused("topic", "create", "x", "--partition-count", 3)
    assert "offset" in cairn.refused("consume", "x", "--offset", "soon")
    assert "INVALID_PARTITIONS" in cairn.refused("topic", "create", "x", "-p", 0)
    with closed_address() as address:
        message = Cli(address, "--timeout", 0.5).attempt("topic", "list")
    assert message.returncode != 0 and address in message.stderr, message.stderr


def test_topics(cairn):
    cairn("topic", "create", "orders", "--partitions", 3, "-c", "retention.ms=3600000")
    assert "TOPIC_ALREADY_EXISTS" in cairn.refused("topic", "create", "orders")
    cairn("topic", "create", "orders", "--if-not-exists")
    assert cairn("topic", "create", "not-really", "--validate-only") == "would create topic not-really\n"
    assert [t["topic"] for t in cairn.json("topic", "list")] == ["orders"]
    described = cairn.json("topic", "describe", "orders")[0]
    assert len(described["partitions"]) == 3 and "3600000" in json.dumps(described)
    assert "orders" in cairn("topic", "describe", "orders") and "orders" in cairn("topic", "list")
    cairn("topic", "alter", "orders", "-p", 4, "-c", "retention.ms=7200000")
    assert len(cairn.json("topic", "describe", "orders")[0]["partitions"]) == 4
    cairn("topic", "alter", "orders", "--unset", "retention.ms")
    assert "UNKNOWN_TOPIC" in cairn.refused("topic", "describe", "nowhere")
    cairn("topic", "create", "gone")
    cairn("topic", "delete", "gone")
    cairn("topic", "delete", "gone", "--if-exists")
    assert "UNKNOWN_TOPIC" in cairn.refused("topic", "delete", "gone")


def test_lines_go_in_and_come_out(cairn):
    lines = "".join(f"k{i % 10}:line {i}\n" for i in range(1000))
    (cairn.folder / "lines").write_text(lines)
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        topic = f"lines-{codec}"
        cairn("topic", "create", topic, "-p", 3)
        cairn("produce", topic, cairn.folder / "lines", "-K", ":", "-z", codec)
        assert sorted(cairn("consume", topic, "--exit", "-f", "%k:%s\n").splitlines()) == sorted(lines.splitlines()), codec
    for acks in ("0", "1", "all"):
        cairn("topic", "create", f"acks-{acks}")
        extra = () if acks == "all" else ("--no-idempotence",)
        cairn("produce", f"acks-{acks}", "-a", acks, *extra, stdin="one\ntwo\n")
        assert cairn("consume", f"acks-{acks}", "-c", 2) == "one\ntwo\n", acks


def test_a_file_may_be_a_pipe(cairn):
    cairn("topic", "create", "pipes")
    run("bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} produce pipes <(echo one; sleep 0.5; echo two)")
    os.mkfifo(cairn.folder / "fifo")
    producer = cairn.start("produce", "pipes", cairn.folder / "fifo")
    (cairn.folder / "fifo").write_text("three\n")
    assert exit_code(producer) == 0, producer.stderr.read()
    assert cairn("consume", "pipes", "--exit") == "one\ntwo\nthree\n"


def test_how_records_are_made(cairn):
    cairn("topic", "create", "made", "-p", 4, "-c", "retention.ms=-1")  # its records are old
    cairn("produce", "made", "-k", "key", "-p", 2, "-H", "a=1", "-H", "b=", "--timestamp", 1700000000000,
          stdin="value\n\n")
    one, two = (json.loads(line) for line in cairn("consume", "made", "-p", 2, "--exit", "--json").splitlines())
    assert (one["key"], one["value"], one["partition"], one["timestamp"]) == ("key", "value", 2, 1700000000000), one
    assert "a" in json.dumps(one["headers"]) and two["value"] == "", (one, two)
    cairn("produce", "made", "-Z", "-k", "tombstone", "-p", 3, stdin="\n")
    assert json.loads(cairn("consume", "made", "-p", 3, "--exit", "--json"))["value"] is None
    cairn("produce", "made", "-p", 0, "-H", "x=1", "--header-separator", "\\t", "-K", ":", stdin="a=1,b=2\tk:own\n")
    assert cairn("consume", "made", "-p", 0, "--exit", "-f", "%h %k %s") == "x=1,a=1,b=2 k own"
    (cairn.folder / "bytes").write_bytes(b"\xff\x00\n")
    cairn("topic", "create", "bytes")
    cairn("produce", "bytes", cairn.folder / "bytes")
    shown = json.loads(cairn("consume", "bytes", "--exit", "--json"))
    assert shown["value_base64"] == "/wA=" and "value" not in shown, shown
    for partitioner in ("hash", "sticky", "round-robin"):
        cairn("topic", "create", f"by-{partitioner}", "-p", 4)
        cairn("produce", f"by-{partitioner}", "-K", ":", "--partitioner", partitioner,
              stdin="".join(f"k{i % 3}:{i}\n" for i in range(40)))
    places = cairn("consume", "by-round-robin", "--exit", "-f", "%p\n").split()
    assert {places.count(str(p)) for p in range(4)} == {10}, places
    hashed = {tuple(line.split()) for line in cairn("consume", "by-hash", "--exit", "-f", "%k %p\n").splitlines()}
    assert len(hashed) == 3, hashed

    def keeps_the_rate():
        took = timed(lambda: cairn("produce", "made", "--rate", 50, stdin="x\n" * 50))
        assert took > 0.8
        return took < 20
    wait_until(keeps_the_rate, "one run that the machine does not delay")
    cairn("produce", "made", "-p", 1, "-D", ";", stdin="a;b;c")
    assert cairn("consume", "made", "-p", 1, "-o", "-3", "--exit", "-f", "%s,") == "a,b,c,"
    assert "MESSAGE_TOO_LARGE" in cairn.refused("produce", "made", stdin="x" * 2_000_000 + "\n")


def fill_places(cairn):
    cairn("topic", "create", "places", "-c", "retention.ms=-1")  # its records are old
    for i in range(5):
        cairn("produce", "places", "--timestamp", 1700000000000 + i * 1000, stdin=f"{i}\n")


def test_a_value_in_brackets_is_taken_literally(cairn):
    cairn("topic", "create", "brackets", "-p", 1)
    keys = ["[]", "[[]]", "[a,b]", "[[11]]"]
    for key in keys:
        for words in (("-k", key), (f"-k{key}",), (f"--key={key}",)):
            cairn("produce", "--topic", "brackets", *words, "-H", "[a=b,c]", "-Hd=[e]", stdin="value\n")
    assert cairn("consume", "brackets", "--exit", "-f", "[%k %h]") == "".join(f"[{key} [a=b,c],d=[e]]" * 3 for key in keys)


def test_a_name_in_brackets_names_no_other_group(cairn):
    cairn("topic", "create", "names", "-p", 1)
    cairn("produce", "names", stdin="value\n")
    for group in ("x", "y", "[x]", "[x,y]"):
        cairn("consume", "names", "-g", group, "--exit")
    cairn("group", "delete", "[x]")
    cairn("group", "delete", "--group", "[x,y]")
    assert {"x", "y", "[x]", "[x,y]"} & {group["group"] for group in cairn.json("group", "list")} == {"x", "y"}
    assert "unexpected argument '[x]'" in cairn.refused("cluster", "info", "[x]")


def test_reading_begins_where_it_is_told(cairn):
    fill_places(cairn)
    read = lambda *where: cairn("consume", "places", "--exit", "-f", "%s", *where)  # noqa: E731
    assert read() == read("-o", "beginning") == "01234" and read("-o", "end") == ""
    assert read("-o", 3) == "34" and read("-o", "-2") == "34" and read("-c", 2) == "01"
    assert read("-o", "@1700000002500") == "34" and read("-o", "@2023-11-14T22:13:22Z") == "234"
    assert read("-o", "@2100-01-01T00:00:00Z") == ""
    assert "from 0 to 5" in cairn.refused("consume", "places", "-o", 99999)
    assert read("-o", 5) == ""
    assert cairn("consume", "places", "--exit", "-c", 1, "-f", "%t/%p@%o %K %S %T\\x21\n").startswith("places/0@0 ")


def test_following_ends_with_an_interrupt(cairn):
    cairn("topic", "create", "followed")
    process = cairn.start("consume", "followed", "-f", "%s\n")
    cairn("produce", "followed", stdin="one\n")
    assert process.stdout.readline() == "one\n"
    cairn("produce", "followed", stdin="two\n")
    assert process.stdout.readline() == "two\n"
    process.send_signal(signal.SIGINT)
    assert exit_code(process) == 0, process.stderr.read()


def test_following_waits_for_a_topic(cairn):
    """It is told once, for the name may be mistyped; the end of nothing is a mistake."""
    for more in ((), ("-g", "early")):
        topic = f"still-to-come{len(more)}"
        process = cairn.start("consume", topic, *more)
        assert topic in process.stderr.readline()
        cairn("topic", "create", topic)
        cairn("produce", topic, stdin="at last\n")
        assert process.stdout.readline() == "at last\n"
        assert ends_soon(process) == (0, "")
    for command in ("consume", "--exit"), ("perf", "consume"), ("perf", "produce"), ("perf", "latency"):
        process = cairn.start(*command, "nowhere")
        assert exit_code(process) > 0, command
        said = process.stderr.read()
        assert "nowhere" in said and "UNKNOWN_TOPIC" in said, said


def exit_code(process):
    """Not by communicate(), which would end its input."""
    wait_until(lambda: process.poll() is not None, f"the end of {process.args}")
    return process.returncode


def ends_soon(process, signal_=signal.SIGINT):
    """Its exit code and what it says."""
    process.send_signal(signal_)
    return exit_code(process), process.stderr.read()


def has_signal(process, mask, signal_):
    """The mask SigCgt has the signals with a handler, and ShdPnd those that are pending."""
    with open(f"/proc/{process.pid}/status") as status:
        return int(re.search(rf"{mask}:\s*(\w+)", status.read())[1], 16) >> (signal_ - 1) & 1


def is_full(pipe):
    """Or nearly: the kernel counts a pipe's content in whole pages."""
    unread, = struct.unpack("i", fcntl.ioctl(pipe, termios.FIONREAD, bytes(4)))
    return unread > fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ) // 2


def test_a_signal_ends_whatever_waits(cairn):
    cairn("topic", "create", "interrupted")
    producer = cairn.start("produce", "interrupted", stdin=subprocess.PIPE)
    producer.stdin.write("whole\nhalf")
    producer.stdin.flush()
    wait_for_records(lambda: cairn("consume", "interrupted", "--exit") == "whole\n", "the first line")
    code, said = ends_soon(producer)
    assert code == 1 and "1 records delivered" in said, (code, said)
    assert cairn("consume", "interrupted", "--exit") == "whole\n"
    for signal_ in (signal.SIGINT, signal.SIGTERM):
        nowhere = cairn.start("consume", "nowhere")
        wait_until(lambda: has_signal(nowhere, "SigCgt", signal_), "a signal handler")
        code, said = ends_soon(nowhere, signal_)
        # It fails while it looks for the topic. On a slow machine it may already follow it, and then a signal is the usual end.
        assert code == (0 if "waiting for topic" in said else 1), (code, said)
    (cairn.folder / "lines").write_text("line\n" * 1000)
    for command in (("topic", "list"), ("produce", "interrupted", cairn.folder / "lines")):
        with socket.create_server(("127.0.0.1", 0)) as mute:
            process = cairn.start(*command, bootstrap=f"127.0.0.1:{mute.getsockname()[1]}")
            wait_until(lambda: select.select([mute], [], [], 0)[0], "a connection")
            assert ends_soon(process)[0] == 1
    cairn("perf", "produce", "interrupted", "-n", 5000, "-s", 1000)
    unread = cairn.start("consume", "interrupted")  # its pipe is full, and stays so
    wait_until(lambda: is_full(unread.stdout), "a full pipe")
    ends_soon(unread)


def test_a_signal_that_comes_twice_is_one(cairn):
    """`timeout` sends its own so: to the process, and to its group."""
    cairn("topic", "create", "signalled")
    (cairn.folder / "lines").write_text("line\n" * 100 * WAIT_SECONDS)
    command = cairn.command("produce", "signalled", cairn.folder / "lines", "--rate", 10)
    with subprocess.Popen(["timeout", "-s", "INT", str(10 * WAIT_SECONDS), *command], stderr=subprocess.PIPE, text=True) as timeout:
        try:
            wait_for_records(lambda: cairn("consume", "signalled", "--exit"), "the first record")
        finally:
            timeout.send_signal(signal.SIGALRM)  # its time is up
        assert "stopped before" in timeout.communicate(timeout=WAIT_SECONDS)[1]
    cairn.node.process.send_signal(signal.SIGTERM)
    wait_until(lambda: not has_signal(cairn.node.process, "ShdPnd", signal.SIGTERM), "the delivery of the first signal")
    cairn.node.stop()  # which wants it to end with 0


def test_a_standard_stream_that_is_closed_is_no_other(cairn):
    """Its number would go to whatever the command opens first."""
    cairn("topic", "create", "closed")
    cairn("produce", "closed", stdin="a\n")
    for command, why in (("produce closed <&-", "cannot read standard input"),
                         ("topic list >&-", "Bad file descriptor"), ("consume closed --exit >&-", "Bad file descriptor")):
        done = subprocess.run(["bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} {command}"], text=True,
                              stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=WAIT_SECONDS)
        assert done.returncode == 1 and why in done.stderr, (command, done)


@pytest.mark.parametrize("redirection", ["2>&-", "2>/dev/full"])
def test_a_message_that_cannot_be_written_changes_no_result(cairn, redirection):
    def code_of(command):
        return subprocess.run(["bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} {command} {redirection}"],
                              timeout=WAIT_SECONDS).returncode
    assert code_of("topic describe absent") == 1
    assert code_of("topic list -X no.such.property=1") == 0  # with a warning


def test_what_cannot_be_written_is_a_failure(cairn):
    cairn("topic", "create", "unwritten")
    cairn("produce", "unwritten", stdin="a\nb\n")
    code, said = cairn.into("/dev/full", "consume", "unwritten", "-g", "unwritten", "--exit")
    assert code == 1 and "No space left" in said, (code, said)
    assert cairn("consume", "unwritten", "-g", "unwritten", "--exit") == "a\nb\n"
    for command in (("topic", "list"), ("topic", "list", "--json"), ("topic", "alter", "unwritten", "-p", 2), ("--help",),
                    ("completion", "bash")):
        code, said = cairn.into("/dev/full", *command)
        assert code == 1 and "No space left" in said, (command, code, said)
    out = cairn.folder / "appended"
    out.write_text("before\n")
    run("bash", "-c", f"'{CAIRN}' -b {cairn.node.bootstrap} consume unwritten --exit >> '{out}'")
    assert out.read_text() == "before\na\nb\n"


@pytest.mark.staged
def test_a_reader_may_be_slow_or_go(cairn):
    """A member whose output nobody reads for longer than its session keeps it; one that lost its reader leaves."""
    cairn("topic", "create", "piped")
    (cairn.folder / "piped").write_text("".join(f"{i} {'x' * 100}\n" for i in range(5000)))
    cairn("produce", "piped", cairn.folder / "piped")
    member = f"'{CAIRN}' -b {cairn.node.bootstrap} consume piped --session-timeout 6 -g"
    read = run("bash", "-c", f"{member} slow --exit | (sleep 9; cat)")
    assert read == (cairn.folder / "piped").read_text(), f"{len(read.splitlines())} lines instead of 5000"
    assert run("bash", "-c", f"set -o pipefail; {member} gone | head -1").startswith("0 x")
    assert cairn.json("group", "describe", "gone")[0]["state"] == "Empty"


def test_what_appears_later_is_read_too(cairn):
    """Without a group: partitions that are added, topics that begin to match."""
    cairn("topic", "create", "later")
    by_name = cairn.start("consume", "later", "-o", "end")
    by_pattern = cairn.start("consume", "--regex", "later.*")

    def both_follow():
        cairn("produce", "later", stdin="probe\n")
        return len(select.select([by_name.stdout, by_pattern.stdout], [], [], 0.1)[0]) == 2
    wait_for_records(both_follow, "a record at both consumers")
    cairn("produce", "later", stdin="last probe\n")
    for process in (by_name, by_pattern):
        assert next((line for line in process.stdout if line != "probe\n"), None) == "last probe\n"
    cairn("topic", "alter", "later", "-p", 2)
    cairn("produce", "later", "-p", 1, stdin="added\n")
    cairn("topic", "create", "later-still")
    cairn("produce", "later-still", stdin="matches\n")
    assert by_name.stdout.readline() == "added\n"
    assert {by_pattern.stdout.readline(), by_pattern.stdout.readline()} == {"added\n", "matches\n"}
    for process in (by_name, by_pattern):
        assert ends_soon(process)[0] == 0


def test_groups(cairn):
    cairn("topic", "create", "grouped", "-p", 2)
    cairn("produce", "grouped", "-K", ":", stdin="".join(f"{i}:{i}\n" for i in range(100)))
    read = lambda *more: cairn("consume", "grouped", "-g", "billing", "--exit", "-f", "%s\n", *more).split()  # noqa: E731
    assert sorted(map(int, read())) == list(range(100)) and read() == []
    assert "billing" in [g["group"] for g in cairn.json("group", "list")]
    described = cairn.json("group", "describe", "billing")[0]
    assert sum(p["lag"] for p in described["partitions"]) == 0 and described["state"] == "Empty"
    cairn("produce", "grouped", stdin="more\n" * 7)
    described = cairn.json("group", "describe", "billing")[0]
    assert sum(p["lag"] for p in described["partitions"]) == 7 and "LAG" in cairn("group", "describe", "billing")
    committed = lambda: sorted(p["committed"] for p in cairn.json("group", "describe", "billing")[0]["partitions"])  # noqa: E731
    ends = sorted(p["end"] for p in described["partitions"])
    before = committed()
    cairn("group", "reset", "billing", "--topic", "grouped", "--to", "beginning", "--dry-run")
    assert committed() == before
    for to, expected in (("beginning", [0, 0]), ("end", ends), ("5", [5, 5]), ("-3", [e - 3 for e in ends]),
                         ("@2000-01-01T00:00:00Z", [0, 0]), ("@2100-01-01T00:00:00Z", ends)):
        cairn("group", "reset", "billing", "--topic", "grouped", "--to", to)
        assert committed() == expected, (to, committed(), expected)
    cairn("group", "reset", "billing", "--by", "-10")
    assert committed() == [e - 10 for e in ends]
    cairn("group", "reset", "billing", "--topic", "grouped:0", "--to", "1", "--json")
    assert 1 in committed()
    member = cairn.start("consume", "grouped", "-g", "billing", "-f", "%s\n")
    member.stdout.readline()
    assert "NON_EMPTY_GROUP" in cairn.refused("group", "delete", "billing")
    assert "members" in cairn.refused("group", "reset", "billing", "--topic", "grouped", "--to", "end")
    member.send_signal(signal.SIGINT)
    assert exit_code(member) == 0
    cairn("group", "delete", "billing")
    assert "GROUP_ID_NOT_FOUND" in cairn.refused("group", "describe", "billing")


def test_committing_before_after_or_never(cairn):
    cairn("topic", "create", "committed")
    cairn("produce", "committed", stdin="a\nb\nc\n")
    read = lambda group, *more: cairn("consume", "committed", "-g", group, "--exit", "-f", "%s", *more)  # noqa: E731
    assert read("never", "--commit", "never") == read("never", "--commit", "never") == "abc"
    assert read("before", "--commit", "before") == "abc" and read("before") == ""
    assert read("after", "-c", 2) == "ab" and read("after") == "c"
    assert read("static", "--instance-id", "me") == "abc" and read("static", "--instance-id", "me") == ""


def test_patterns_take_in_topics_that_match(cairn):
    for topic in ("metrics-a", "metrics-b", "not-metrics"):
        cairn("topic", "create", topic)
        cairn("produce", topic, stdin=f"{topic}\n")
    assert sorted(cairn("consume", "--regex", "metrics-.*", "--exit").split()) == ["metrics-a", "metrics-b"]
    assert sorted(cairn("consume", "--regex", "metrics-.*", "-g", "patterns", "--exit").split()) == ["metrics-a", "metrics-b"]
    assert cairn.refused("consume", "--regex", "metrics-(", "--exit")


def test_settings(cairn):
    cairn("topic", "create", "set")
    cairn("config", "set", "topic", "set", "retention.ms=86400000", "max.message.bytes=5000")
    assert {e["key"]: e["value"] for e in cairn.json("config", "get", "topic", "set") if e["source"] == "topic"} == {
        "retention.ms": "86400000", "max.message.bytes": "5000"}
    cairn("config", "set", "topic", "set", "--unset", "retention.ms")
    assert "86400000" not in cairn("config", "get", "topic", "set")
    assert len(cairn.json("config", "get", "topic", "set", "--all")) > 30
    assert "retention" in cairn("config", "get", "topic", "set", "retention.ms", "--explain")
    cairn("config", "set", "broker", "1", "log.retention.ms=1000000")
    cairn("config", "set", "broker", "default", "log.retention.ms=2000000")
    assert "1000000" in cairn("config", "get", "broker", "1", "log.retention.ms")
    assert "INVALID_CONFIG" in cairn.refused("config", "set", "topic", "set", "retention.ms=soon")
    assert cairn.refused("config", "get", "topic", "set", "no.such.key")


def test_the_cluster(cairn):
    shown = cairn.json("cluster", "info")
    assert shown["brokers"][0]["id"] == 1 and shown["cluster_id"], shown
    assert cairn.node.bootstrap in cairn("cluster", "info")
    assert cairn.json("cluster", "health") == {**cairn.json("cluster", "health"), "healthy": True, "problems": []}
    assert cairn("cluster", "health").startswith("healthy")
    quorum = cairn.json("cluster", "quorum")
    assert quorum["leader"] == 1 and [v["lag"] for v in quorum["voters"]] == [0], quorum
    assert "no such partition" in cairn("topic", "describe", "--under-replicated", "--unavailable", "--under-min-isr")
    assert "TOPIC" in cairn.refused("topic", "describe")
    assert "--topic" in cairn.refused("cluster", "elect", "preferred")
    (cairn.folder / "plan.json").write_text('{"version":1,"partitions":[{"topic":"x","partition":0,"replicas":[]}]}')
    assert "x-0" in cairn.refused("cluster", "reassign", "--file", cairn.folder / "plan.json")


def test_a_broker_that_is_gone_is_forgotten(cairn):
    second = Cairn(cairn.folder / "second", node_id=2, process_roles="broker",
                   controller_quorum_voters=cairn.node.settings["controller.quorum.voters"])
    second.settings["listeners"] = f"PLAINTEXT://{second.bootstrap}"
    try:
        second.start()
        assert "broker 2 serves" in cairn.refused("cluster", "unregister", 2)
        second.stop()
        wait_until(lambda: [b["id"] for b in cairn.json("cluster", "info")["brokers"] if b["fenced"]], "fencing")
        assert "unregistered broker 2" in cairn("cluster", "unregister", 2)
        assert cairn("cluster", "health", "--wait", WAIT_SECONDS).startswith("healthy")
        assert "BROKER_ID_NOT_REGISTERED" in cairn.refused("cluster", "unregister", 2)
        assert "cairn cluster info" in cairn.refused("config", "get", "broker", 2)
    finally:
        second.kill()


def test_files_are_dumped(cairn):
    fill_places(cairn)
    cairn("consume", "places", "-g", "dumped", "--exit")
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
    with temporary_node() as stopped:  # a stop leaves the indexes in their files
        Cli(stopped.bootstrap)("topic", "create", "indexed")
        Cli(stopped.bootstrap)("perf", "produce", "indexed", "-n", "500", "-s", "1000")
        stopped.stop()
        for suffix, word in (("index", "position"), ("timeindex", "timestamp")):
            assert word in run(CAIRN, "log", "dump", next((stopped.directory / "data").glob(f"indexed-0/*.{suffix}"))).lower()
    small = [data / "meta.properties", data / "places-0/partition.metadata"]
    heading, meta, other, partition = map(json.loads, run(CAIRN, "log", "dump", "--json", *small).splitlines())
    assert heading["file"] == str(small[0]) and other["file"] == str(small[1]), (heading, other)
    assert meta["node.id"] == "1" and "topic_id" in partition, (meta, partition)
    assert "nowhere" in cairn.refused("log", "dump", cairn.folder / "nowhere.log")
    assert "neither meta.properties nor" in cairn.refused("log", "verify", cairn.folder)


def test_performance_is_measured(cairn):
    cairn("topic", "create", "load", "-p", 3)
    produced = cairn.json("perf", "produce", "load", "-n", 50000, "-s", 100)
    consumed = cairn.json("perf", "consume", "load", "-n", 50000)
    assert produced["records"] == consumed["records"] == 50000, (produced, consumed)
    latency = cairn.json("perf", "latency", "load", "--rate", 200, "--seconds", 1)
    assert latency["records"] >= 150, latency
    assert "records" in cairn("perf", "consume", "load", "-n", 50000, "-g", "measured")


def test_shells_complete(cairn):
    for shell in ("bash", "zsh", "fish"):
        script = run(CAIRN, "completion", shell)
        (cairn.folder / shell).write_text(script)
        if shutil.which(shell):
            run(shell, "-n", cairn.folder / shell)
    cairn("topic", "create", "completed-1", "completed-2")
    probe = 'source "$0"; COMP_LINE=$1; COMP_POINT=${#1}; COMP_WORDS=($1); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); ' \
            '$(complete -p cairn | sed "s/.*-F \\([^ ]*\\).*/\\1/") cairn 2>/dev/null; echo "${COMPREPLY[@]}"'
    environment = {**os.environ, "PATH": f"{CAIRN.parent}:{os.environ['PATH']}", "CAIRN_BOOTSTRAP": cairn.node.bootstrap}
    for line, expected in (("cairn topic cr", "create"), ("cairn consume compl", "completed-1 completed-2"),
                           ("cairn config set topic completed-1 retention.m", "retention.ms="),
                           ("cairn config set topic completed-1 cleanup.policy=d", "delete")):
        # A lookup that takes more than 0.8 s offers nothing.
        offered = wait_until(lambda: run("bash", "-c", probe, cairn.folder / "bash", line, env=environment).strip(), f"words for {line}")
        assert offered == expected, line
    with closed_address() as address:
        def complete():
            assert run(CAIRN, "complete-line", f"cairn -b {address} consume ") == ""
        wait_until(lambda: timed(complete) < 10, "one completion that ends before the usual timeout of 15 s")


def test_progress_is_shown_on_a_terminal_only(cairn):
    cairn("topic", "create", "progress")
    assert run(CAIRN, "-b", cairn.node.bootstrap, "produce", "progress", stdin="x\n") is not None
    (cairn.folder / "many").write_text("line of some length\n" * 300_000)
    main, side = pty.openpty()
    termios.tcsetwinsize(side, (24, 20))
    process = subprocess.Popen([CAIRN, "-b", cairn.node.bootstrap, "produce", "progress", cairn.folder / "many"],
                               stderr=side, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL)
    os.close(side)
    seen = b""
    try:
        while part := os.read(main, 4096):
            seen += part
    except OSError:
        pass
    assert process.wait(WAIT_SECONDS) == 0 and b"record" in seen, seen
    assert all(len(shown) < 20 for shown in seen.split(b"\r\x1b[K") if b"\n" not in shown), seen  # a line that wraps cannot be erased


def test_produce_reports_the_longest_waits(cairn):
    cairn("topic", "create", "timed")
    began = time.monotonic()
    done = Cli(cairn.node.bootstrap).attempt("produce", "timed", "--report", stdin="x\n")
    gap, latency = map(int, re.search(r"between acknowledgements: (\d+) ms; highest latency of a record: (\d+) ms", done.stderr).groups())
    assert gap == 0 and latency <= (time.monotonic() - began) * 1000 + 1, done


def test_the_quickest_way_in_works(cairn):
    """What the help says to start with."""
    start = re.search(r"Start with:\n((?:  .+\n?)+)", run(CAIRN, "--help"))[1]
    environment = {**os.environ, "PATH": f"{CAIRN.parent}:{os.environ['PATH']}", "CAIRN_BOOTSTRAP": cairn.node.bootstrap}
    out = run("bash", "-ec", start, env=environment)
    assert out.splitlines()[-1] == "first", out
