# SPDX-License-Identifier: Apache-2.0
"""The native client, as the `cairn` command, against a real Apache Kafka: topics, a file produced
with keys and read back through a group, codecs, members that share and hand over partitions; and the same
data seen and written by Kafka's own tools. The library's examples, against Kafka and Cairn.
The cases with the fixture `events` change that topic and its group in their order in this file."""
import collections
import contextlib
import json
import signal
import subprocess

import pytest

from cairn_process import CAIRN, run
from clusters import temporary_kafka
from command_line import Cli
from kafka_process import TOOLS, Toolbox, java
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until

pytestmark = pytest.mark.seconds(60)

RECORDS, PARTITIONS = 20000, 4
LINES = [f"key-{i % 97}:line {i} of the file" for i in range(RECORDS)]
FORMAT = "%k:%s\n"


@pytest.fixture(scope="module")
def shared_kafka():
    with temporary_kafka(offsets_topic_num_partitions=2, transaction_state_log_num_partitions=2) as kafka:
        yield kafka


@pytest.fixture
def node(request, shared_kafka):
    yield shared_kafka
    if request.session.testsfailed:
        print(shared_kafka.log_tail())


@pytest.fixture(params=["cluster", pytest.param("shared_kafka", marks=[pytest.mark.with_clients, pytest.mark.staged])],
                ids=["cairn", "kafka"])
def broker(request):
    return request.getfixturevalue(request.param)


@pytest.fixture(scope="module")
def tool(shared_kafka):
    with contextlib.closing(Toolbox(shared_kafka.directory / "tools.log")) as toolbox:
        yield toolbox


@pytest.fixture(scope="module")
def file(shared_kafka):
    path = shared_kafka.directory / "in"
    path.write_text("".join(line + "\n" for line in LINES))
    return path


@pytest.fixture(scope="module")
def events(shared_kafka, file):
    """The topic of this name, with the file's lines."""
    cairn(shared_kafka, "topic", "create", "events", "--partitions", PARTITIONS, "-c", "retention.ms=3600000")
    cairn(shared_kafka, "produce", "events", file, "--key-separator", ":")


def cairn(node, *arguments, **options):
    return Cli(node.bootstrap)(*arguments, **options)


def cairn_json(node, *arguments):
    return Cli(node.bootstrap).json(*arguments)


def consumed(node, *arguments):
    return cairn(node, "consume", *arguments, "--exit", "-f", FORMAT).splitlines()


def same_lines(got, expected, what):
    missing, extra = collections.Counter(expected) - collections.Counter(got), collections.Counter(got) - collections.Counter(expected)
    assert not missing and not extra, f"{what}: {missing.total()} missing, {extra.total()} too many: {list(extra)[:3]}"


@pytest.mark.with_clients
@pytest.mark.staged
def test_topics_are_made_and_described(node, events):
    assert cairn_json(node, "cluster", "info")
    assert '"retention.ms": "3600000"' in json.dumps(cairn_json(node, "topic", "describe", "events"))


@pytest.mark.with_clients
@pytest.mark.staged
def test_a_file_goes_in_and_comes_out_through_a_group(node, events):
    got = consumed(node, "events", "--group", "readers")
    same_lines(got, LINES, "the file")
    for key in ("key-0:", "key-42:", "key-96:"):
        assert [line for line in got if line.startswith(key)] == [line for line in LINES if line.startswith(key)], key
    partitions = group_partitions(node, "readers")
    assert len(partitions) == PARTITIONS and all(p["lag"] == 0 for p in partitions), partitions
    assert consumed(node, "events", "--group", "readers") == [], "something was read twice"


@pytest.mark.with_clients
@pytest.mark.staged
def test_every_codec_goes_both_ways(node, file):
    for codec in ("gzip", "snappy", "lz4", "zstd"):
        cairn(node, "topic", "create", f"codec-{codec}", "-p", 2)
        cairn(node, "produce", f"codec-{codec}", file, "-K", ":", "-z", codec)
        same_lines(consumed(node, f"codec-{codec}"), LINES, codec)


@pytest.mark.with_clients
@pytest.mark.staged
def test_every_partitioner_and_acks_write_all(node, file):
    cairn(node, "topic", "create", "in-turn", "-p", PARTITIONS)
    # Kafka names a new partition's leader before its log exists, and drops what arrives with acks=0 until then.
    assert consumed(node, "in-turn") == []
    cairn(node, "produce", "in-turn", file, "-K", ":", "--partitioner", "round-robin", "--acks", 0)
    cairn(node, "topic", "create", "by-batch", "-p", PARTITIONS)
    cairn(node, "produce", "by-batch", file, "-K", ":", "--partitioner", "sticky", "--acks", 1)
    read = lambda topic: cairn(node, "consume", topic, "--exit", "-f", "%p " + FORMAT).splitlines()  # noqa: E731
    in_turn = wait_for_records(lambda: len(lines := read("in-turn")) >= RECORDS and lines, "writing what nobody waits for")
    by_batch = read("by-batch")
    for lines in (in_turn, by_batch):
        same_lines([line.split(" ", 1)[1] for line in lines], LINES, "partitioned")
    assert set(collections.Counter(line.split()[0] for line in in_turn).values()) == {RECORDS // PARTITIONS}
    assert len({line.split()[0] for line in by_batch if " key-0:" in line}) > 1, "it went by the key"


@pytest.mark.with_clients
@pytest.mark.staged
def test_a_pattern_takes_in_the_topics_that_match(node, file):
    for topic in ("match-a", "match-b", "match-c"):
        cairn(node, "topic", "create", topic, "-p", 2)
        cairn(node, "produce", topic, file, "-K", ":")
    for group in ((), ("--group", "matchers")):
        same_lines(consumed(node, "--regex", "match-(a|c)", *group), LINES + LINES, f"a pattern {group}")


def group_partitions(node, group):
    """Of the group's description; none while there is no such group."""
    done = subprocess.run([CAIRN, "--bootstrap", node.bootstrap, "group", "describe", group, "--json"], text=True,
                          capture_output=True, timeout=WAIT_SECONDS)
    described = json.loads(done.stdout)
    assert described or "GROUP_ID_NOT_FOUND" in done.stderr, done.stderr
    return described[0]["partitions"] if described else []


def members_of(node, group):
    """Partitions of `events` by member; those that nobody has by None."""
    shares = collections.defaultdict(list)
    for partition in group_partitions(node, group):
        shares[partition.get("member") or None].append(partition["partition"])
    return shares


@contextlib.contextmanager
def member(node, folder, group, name, assignor):
    """A consumer that follows the topic in the group, with all it printed in a file."""
    out = open(folder / f"{group}-{name}", "w")
    process = subprocess.Popen([CAIRN, "--bootstrap", node.bootstrap, "consume", "events", "-g", group, "--assignor",
                                assignor, "-f", FORMAT], stdout=out, stderr=subprocess.PIPE, text=True)
    try:
        yield process
    finally:
        if process.poll() is None:
            process.send_signal(signal.SIGINT)
        try:
            process.wait(WAIT_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
        out.close()


def shared_by(node, group, count):
    """Whether exactly so many members have all partitions among them, no one two more than another."""
    shares = members_of(node, group)
    sizes = sorted(len(p) for m, p in shares.items() if m)
    return None not in shares and len(sizes) == count and sum(sizes) == PARTITIONS and sizes[-1] - sizes[0] <= 1


@pytest.mark.with_clients
@pytest.mark.staged
def test_commits_before_it_prints_when_told_to(node, events):
    """Nobody reads what it prints, so that it is stuck in the middle when it is killed."""
    member = ("events", "--group", "before", "--instance-id", "me", "--commit", "before")
    process = subprocess.Popen([CAIRN, "--bootstrap", node.bootstrap, "consume", *member, "-f", FORMAT],
                               stdout=subprocess.PIPE, text=True)
    try:
        wait_for_records(lambda: any(p["committed"] for p in group_partitions(node, "before")), "a commit")
    finally:
        process.kill()
        printed = process.communicate()[0]
    got = printed[:printed.rfind("\n") + 1].splitlines() + consumed(node, *member)
    assert not collections.Counter(got) - collections.Counter(LINES), "something was read twice"


@pytest.mark.with_clients
@pytest.mark.staged
@pytest.mark.parametrize("assignor", ["range", "roundrobin", "cooperative-sticky"])
def test_members_share_and_hand_over(node, folder, events, assignor):
    group = f"shared-{assignor}"
    with member(node, folder, group, "one", assignor) as one:
        wait_until(lambda: shared_by(node, group, 1), "all partitions with the first member")
        with member(node, folder, group, "two", assignor):
            wait_until(lambda: shared_by(node, group, 2), "two members with two partitions each")
            one.send_signal(signal.SIGINT)
            assert one.wait(WAIT_SECONDS) == 0, one.stderr.read()
            wait_until(lambda: shared_by(node, group, 1), "all partitions with the second member")
            read = lambda: set((folder / f"{group}-one").read_text().splitlines() +  # noqa: E731
                               (folder / f"{group}-two").read_text().splitlines())
            wait_for_records(lambda: read() >= set(LINES), "reading everything")
            assert read() == set(LINES), "something was invented"


@pytest.mark.with_clients
@pytest.mark.staged
def test_kafkas_consumer_reads_what_our_producer_wrote(node, tool, events):
    out = tool("console-consumer", "--bootstrap-server", node.bootstrap, "--topic", "events", "--from-beginning",
               "--max-messages", RECORDS, "--timeout-ms", WAIT_SECONDS * 1000, "--formatter-property", "print.key=true",
               "--formatter-property", "key.separator=:")
    same_lines([line for line in out.splitlines() if line.startswith("key-")], LINES, "Kafka's consumer")


@pytest.mark.with_clients
@pytest.mark.staged
def test_ours_and_kafkas_consumer_share_a_group(node, folder, events):
    """The assignment travels between two implementations; which of them leads does not matter."""
    for first in ("ours", "theirs"):
        group = f"mixed-{first}"
        theirs = java(TOOLS["console-consumer"], "--bootstrap-server", node.bootstrap, "--topic", "events", "--group",
                      group, "--consumer-property", "heartbeat.interval.ms=200", "--consumer-property", "partition.assignment.strategy=" +
                      "org.apache.kafka.clients.consumer.RangeAssignor")
        with contextlib.ExitStack() as stack:
            if first == "ours":
                stack.enter_context(member(node, folder, group, "ours", "range"))
                wait_until(lambda: shared_by(node, group, 1), "the first member's share")
            process = subprocess.Popen(theirs, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.callback(process.wait)
            stack.callback(process.terminate)
            if first == "theirs":
                wait_until(lambda: shared_by(node, group, 1), "the first member's share")
                stack.enter_context(member(node, folder, group, "ours", "range"))
            wait_until(lambda: shared_by(node, group, 2), f"a shared group that {first} began")


@pytest.mark.with_clients
@pytest.mark.staged
def test_keys_land_where_kafkas_producer_puts_them(node, tool):
    some = "".join(line + "\n" for line in LINES[:2000])
    places = {}
    for topic in ("from-java", "from-cairn"):
        cairn(node, "topic", "create", topic, "-p", 4)
        if topic == "from-java":
            tool("console-producer", "--bootstrap-server", node.bootstrap, "--topic", topic, "--reader-property",
                 "parse.key=true", "--reader-property", "key.separator=:", stdin=some)
        else:
            cairn(node, "produce", topic, "-K", ":", stdin=some)
        places[topic] = set(cairn(node, "consume", topic, "--exit", "-f", "%p %k\n").splitlines())
    assert len(places["from-java"]) == 97 and places["from-java"] == places["from-cairn"]


@pytest.mark.with_clients
@pytest.mark.staged
def test_a_group_of_the_newer_protocol_is_described(node, tool):
    cairn(node, "produce", "newer", stdin="one\ntwo\n")
    tool("console-consumer", "--bootstrap-server", node.bootstrap, "--topic", "newer", "--group", "newer", "--from-beginning",
         "--max-messages", 2, "--command-property", "group.protocol=consumer")
    assert {group["group"]: group["type"].lower() for group in cairn_json(node, "group", "list")}["newer"] == "consumer"
    assert [partition["lag"] for partition in group_partitions(node, "newer")] == [0]


@pytest.mark.with_clients
@pytest.mark.staged
def test_groups_and_topics_are_administered(node, events):
    """Kafka's controller acknowledges a change before the broker has applied it, so the reads are repeated."""
    def expect_new_retention():
        assert "7200000" in cairn(node, "config", "get", "topic", "events", "retention.ms")

    def expect_no_topic():
        assert "events" not in [topic["topic"] for topic in cairn_json(node, "topic", "list")]
    cairn(node, "group", "reset", "readers", "--topic", "events", "--to", "beginning")
    same_lines(consumed(node, "events", "--group", "readers"), LINES, "after a reset")
    cairn(node, "config", "set", "topic", "events", "retention.ms=7200000")
    eventually(expect_new_retention)
    cairn(node, "topic", "alter", "events", "--partitions", 6)
    cairn(node, "group", "delete", "readers")
    cairn(node, "topic", "delete", "events")
    eventually(expect_no_topic)


GUARANTEES = ("at-least-once", "at-most-once")


def produce_numbers(node, topic):
    assert f"{RECORDS} delivered, 0 failed" in run(CAIRN.with_name("example_producer"), node.bootstrap, topic, RECORDS)


def run_processors(node, folder, life, come_so_far, last_signal):
    """The example, once with each guarantee in a group of that name, until both groups have come so far."""
    with contextlib.ExitStack() as stack:
        processes = []
        for group in GUARANTEES:
            out = stack.enter_context(open(folder / f"{group}-{life}", "w"))
            chosen = [group] if group == "at-most-once" else []
            processes.append(subprocess.Popen([CAIRN.with_name("example_group_consumer"), node.bootstrap, "numbers",
                                               group, *chosen], stdout=out))
            stack.callback(processes[-1].wait)
            stack.callback(processes[-1].kill)
        wait_for_records(lambda: all(come_so_far(group_partitions(node, group)) for group in GUARANTEES), "their commits")
        for process in processes:
            process.send_signal(last_signal)
        return [process.wait(WAIT_SECONDS) for process in processes]


@pytest.mark.staged
def test_a_killed_processor_keeps_its_guarantee(broker, folder):
    cairn(broker, "topic", "create", "numbers", "-p", PARTITIONS)
    produce_numbers(broker, "numbers")
    everything = set(cairn(broker, "consume", "numbers", "--exit", "-f", "%t-%p %o %s\n").splitlines())
    assert len(everything) == RECORDS
    run_processors(broker, folder, "first", lambda partitions: any(p["committed"] for p in partitions), signal.SIGKILL)
    ended = run_processors(broker, folder, "second", lambda partitions: all(p["lag"] == 0 for p in partitions), signal.SIGINT)
    assert ended == [0, 0], ended
    for group in GUARANTEES:
        first, second = ((folder / f"{group}-{life}").read_text().splitlines() for life in ("first", "second"))
        assert len({line.split()[0] for line in first}) == PARTITIONS, "partitions waited for each other"
        assert len(first) < RECORDS and second, "it was not killed in the middle"
        processed = collections.Counter(first + second)
        print(f"   {group}: {len(everything - set(processed))} lost, {processed.total() - len(processed)} twice", flush=True)
        if group == "at-least-once":
            assert set(processed) == everything
        else:
            assert set(processed) <= everything and max(processed.values()) == 1


def test_an_asio_program_produces_and_is_cancelled(broker):
    def ticks():
        return cairn(broker, "consume", "ticks", "--exit", "-f", "%s\n").splitlines()
    cairn(broker, "topic", "create", "ticks", "-p", 1)
    command = [CAIRN.with_name("example_asio_program"), broker.bootstrap, "ticks"]
    assert "5 delivered, 0 failed" in run(*command, 5)
    assert ticks() == [f"tick {i}" for i in range(5)]
    with subprocess.Popen([*command, "1000000"], stdout=subprocess.PIPE, text=True) as process:
        try:
            wait_for_records(lambda: len(ticks()) > 5, "its first records")
            process.send_signal(signal.SIGINT)
            output, _ = process.communicate(timeout=WAIT_SECONDS)
        finally:
            process.kill()
    assert process.returncode == 0, output
    assert output == f"{len(ticks()) - 5} delivered, 0 failed\n", output


def test_a_killed_copier_copies_exactly_once(broker):
    """tests/features/transactions/exactly_once_test.py kills more, of a cluster of ours."""
    cairn(broker, "topic", "create", "original", "-p", PARTITIONS)
    cairn(broker, "topic", "create", "copy", "-p", PARTITIONS)

    def lines(topic):
        return sorted(cairn(broker, "consume", topic, "--isolation", "committed", "--exit", "-f", "%p %s\n").splitlines(),
                      key=lambda line: line.split()[0])
    command = [CAIRN.with_name("example_exactly_once"), broker.bootstrap, "original", "copy", "copiers"]
    for last_signal, come_so_far in ((signal.SIGKILL, any), (signal.SIGINT, all)):
        # The first copier may finish. Without new records, the second would get SIGINT before it handles signals.
        produce_numbers(broker, "original")
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
            try:
                wait_for_records(lambda: (parts := group_partitions(broker, "copiers")) and come_so_far(
                    p["committed"] and (come_so_far is any or p["lag"] == 0) for p in parts), "its commits")
                process.send_signal(last_signal)
                assert process.wait(WAIT_SECONDS) == (0 if last_signal == signal.SIGINT else -last_signal)
            finally:
                process.kill()
    expected = [line.upper() for line in lines("original")]
    assert len(expected) == 2 * RECORDS
    wait_for_records(lambda: len(lines("copy")) >= len(expected), "the last commit markers")
    assert lines("copy") == expected, "not the same, or not in order"
