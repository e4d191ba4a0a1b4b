#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What people have from the released version goes on working: directories that it stored open whole, after a clean stop
and after kill -9; three nodes of it are replaced by today's, one after the other, under load; its `cairn` is called as
before, and says at least the same in JSON; its examples are built with today's library. scripts/fetch-clients builds it."""
import collections
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

from cairn_process import CACHE, CAIRN, CAIRND, ROOT, Cairn, run
from clusters import temporary_cluster
from needs import skip
from waiting import wait_until
from left_open import Producer
from protection import cairn_as, write_properties

COMMIT = os.environ.get("CAIRN_RELEASED", "ac03813")
RELEASED = CACHE / f"cairn-{COMMIT}"
RECORDS = 3000
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
# Checks of the released command_test.py that today's command fails on purpose: it takes --partition for --partitions, and
# its completion scripts ask it for words instead of holding them.
CHANGED = ("a_mistyped_command_or_option_is_told", "shells_complete") if COMMIT == "ac03813" else ()


def lines(count, of="record"):
    return "".join(f"key-{number % 50}\t{of} {number}\n" for number in range(count))


def fill(node, cairn):
    """Topics of each kind, groups and settings, by the command of that time."""
    def call(*arguments, stdin=None):
        return run(cairn, "-b", node.bootstrap, *arguments, stdin=stdin)

    for codec in CODECS:
        call("topic", "create", f"plain-{codec}", "--partitions", 3, "-c", "retention.ms=-1")
        call("produce", f"plain-{codec}", "-K", "\\t", "-z", codec, stdin=lines(RECORDS))
    small = ("-c", "segment.index.bytes=80", "-c", "index.interval.bytes=100")  # segments of a few batches
    call("topic", "create", "compacted", "-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0.01", *small)
    for _ in range(20):
        call("produce", "compacted", "-K", "\\t", stdin=lines(RECORDS // 20))
    call("produce", "compacted", "-Z", "-k", "key-7", stdin="\n")
    call("topic", "create", "rolled", "-c", "retention.ms=-1", *small)
    for _ in range(20):
        call("produce", "rolled", "-K", "\\t", stdin=lines(RECORDS // 20))
    call("topic", "create", "never-written", "--partitions", 200)
    call("topic", "create", "deleted")
    call("topic", "delete", "deleted")
    for group, count in (("half", RECORDS // 2), ("whole", RECORDS)):
        call("consume", "plain-lz4", "-g", group, "-c", count)
    call("config", "set", "topic", "rolled", "max.message.bytes=5000")
    call("config", "set", "broker", "default", "log.cleaner.backoff.ms=1000")
    call("config", "set", "broker", 1, "num.replica.fetchers=2")


TOLD = (("topic", "list"), ("topic", "describe", "plain-none"), ("topic", "describe", "rolled"),
        ("topic", "describe", "never-written"), ("group", "list"), ("group", "describe", "half"),
        ("group", "describe", "whole"), ("config", "get", "topic", "rolled"), ("config", "get", "broker", 1),
        ("cluster", "info"), ("cluster", "quorum"), ("cluster", "health"))
MOVING = {"high_watermark", "log_end_offset", "epoch", "leader_epoch", "broker_epoch", "lag", "directory", "last_fetch_ms",
          "last_caught_up_ms"}


def tell(node, cairn):
    return {" ".join(map(str, words)): json.loads(run(cairn, "-b", node.bootstrap, *words, "--json")) for words in TOLD}


def read(node, cairn):
    """The records of each topic by partition, in their order; of the compacted one the newest of each key."""
    found = {}
    for topic in (*(f"plain-{codec}" for codec in CODECS), "rolled"):
        found[topic] = sorted(run(cairn, "-b", node.bootstrap, "consume", topic, "--exit", "-f", "%p %o %T %k %s\n").splitlines())
        assert len(found[topic]) == RECORDS, (topic, len(found[topic]))
    newest = {}
    for line in run(cairn, "-b", node.bootstrap, "consume", "compacted", "--exit", "--json").splitlines():
        record = json.loads(line)
        newest[record["key"]] = record["value"]
    found["compacted"] = {key: value for key, value in newest.items() if value is not None}
    assert len(found["compacted"]) == 49, found["compacted"]
    return found


def assert_told(before, now, where):
    """Whatever was said in JSON is said still; more may be."""
    if isinstance(before, dict):
        for key, value in before.items():
            assert key in now, f"{where}: {key} is missing"
            if key not in MOVING:
                assert_told(value, now[key], f"{where} {key}")
    elif isinstance(before, list) and before and isinstance(before[0], dict) and "key" in before[0]:
        assert_told({one["key"]: one for one in before}, {one["key"]: one for one in now}, where)
    elif isinstance(before, list):
        assert len(before) == len(now), f"{where}: {before} is now {now}"
        for old, new in zip(before, now):
            assert_told(old, new, where)
    else:
        assert before == now, f"{where}: {before!r} is now {now!r}"


@contextlib.contextmanager
def released_node(**overrides):
    directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-released-"))
    node = Cairn(directory, **overrides)
    node.program = RELEASED / "bin/cairnd"
    try:
        node.start()
        yield node
    finally:
        node.kill()
        shutil.rmtree(directory, ignore_errors=True)


def stored_directories_open(stop):
    with released_node() as node:
        fill(node, RELEASED / "bin/cairn")
        before, records = tell(node, RELEASED / "bin/cairn"), read(node, RELEASED / "bin/cairn")
        stop(node)
        node.program = CAIRND
        node.start()
        assert read(node, CAIRN) == records
        for cairn in (CAIRN, RELEASED / "bin/cairn"):
            now = tell(node, cairn)
            for words, said in before.items():
                assert_told(said, now[words], words)
        rest = run(CAIRN, "-b", node.bootstrap, "consume", "plain-lz4", "-g", "half", "--exit")
        assert len(rest.splitlines()) == RECORDS - RECORDS // 2
        run(CAIRN, "-b", node.bootstrap, "produce", "plain-none", stdin="from today\n")
        node.stop()
        said = subprocess.run([CAIRN, "log", "verify", *map(str, (node.directory / "data").glob("*-[0-9]*"))],
                              capture_output=True, text=True, check=False)
        assert said.returncode == 0, said.stdout + said.stderr


def after_a_clean_stop_directories_open_whole():
    stored_directories_open(lambda node: node.stop())


def after_kill_9_directories_open_whole():
    stored_directories_open(lambda node: node.kill())


def three_nodes_are_replaced_under_load():
    with rolling_cluster() as cluster:
        run(RELEASED / "bin/cairn", "-b", cluster.bootstrap, "topic", "create", "load", "--partitions", 6, "--replicas", 3)
        producer = subprocess.Popen([RELEASED / "bin/cairn", "-b", cluster.bootstrap, "produce", "load", "-K", "\\t", "--rate",
                                     "400", "--timeout", "60"], stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        reader = subprocess.Popen([RELEASED / "bin/cairn", "-b", cluster.bootstrap, "consume", "load", "-g", "load"],
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        count = 400 * 600
        with open(cluster.directory / "input", "w") as out:
            out.write(lines(count))
        feeder = subprocess.Popen(["cat", cluster.directory / "input"], stdout=producer.stdin, stderr=subprocess.DEVNULL)
        producer.stdin.close()
        for node in cluster.nodes:
            node.stop()
            node.program = CAIRND
            node.start(seconds=60)
            run(CAIRN, "-b", cluster.bootstrap, "cluster", "health", "--wait", 60)
        producer.send_signal(signal.SIGINT)  # it delivers what it has read
        feeder.wait(60)
        said = producer.stderr.read()
        producer.wait(60)
        reader.send_signal(signal.SIGINT)
        by_group = reader.communicate(timeout=60)[0].splitlines()
        stored = run(CAIRN, "-b", cluster.bootstrap, "consume", "load", "--exit", "-f", "%k\t%s\n").splitlines()
        numbers = [int(line.rsplit(" ", 1)[1]) for line in stored]
        assert len(numbers) > 400 and sorted(numbers) == list(range(len(numbers))), f"{len(numbers)} records; {said}"
        of_key = collections.defaultdict(list)
        for line in stored:
            key, value = line.split("\t")
            of_key[key].append(int(value.rsplit(" ", 1)[1]))
        assert all(numbers == sorted(numbers) for numbers in of_key.values()), "records of a key changed their order"
        assert set(by_group) <= {line.split("\t")[1] for line in stored}
        print(f"   {len(numbers)} records while three nodes were replaced, {len(by_group)} of them read by the group meanwhile")


@contextlib.contextmanager
def rolling_cluster():
    program, Cairn.program = Cairn.program, RELEASED / "bin/cairnd"
    try:
        with temporary_cluster() as cluster:
            Cairn.program = program
            for node in cluster.nodes:
                node.program = RELEASED / "bin/cairnd"
            yield cluster
    finally:
        Cairn.program = program


def transactions_open_whole():
    with released_node() as node:
        run(RELEASED / "bin/cairn", "-b", node.bootstrap, "topic", "create", "t")
        run(RELEASED / "bin/cairn", "-b", node.bootstrap, "produce", "t", "--transactional-id", "done", stdin="committed\n")
        Producer(node.bootstrap).leave_open("open", "t")
        node.kill()
        node.program = CAIRND
        node.start()
        run(CAIRN, "-b", node.bootstrap, "produce", "t", "--transactional-id", "open", stdin="after\n")  # aborts the open one
        wait_until(lambda: run(CAIRN, "-b", node.bootstrap, "consume", "t", "--exit", "--isolation", "committed").split() ==
                   ["committed", "after"], 20, "reading the committed records alone")


def end_node(pid):
    os.kill(pid, signal.SIGTERM)
    wait_until(lambda: not pathlib.Path(f"/proc/{pid}/exe").exists(), 30, "the end of a node")


def a_secured_cluster_is_upgraded_node_by_node():
    """Its users, ACLs, quotas and tokens go on working, and its nodes get their own login at the next full restart."""
    old = RELEASED / "bin/cairn"
    with tempfile.TemporaryDirectory(prefix="cairn-test-released-") as name:
        folder = pathlib.Path(name) / "local"
        where, admin = ("--directory", folder), folder / "client.properties"
        try:
            run(old, "local", "start", "--secure", "--port", 0, *where)
            run(old, "local", "stop", *where)
            for file in folder.glob("*/cairn.yaml"):
                file.write_text(file.read_text() + "delegation.token.secret.key: key\n")
            run(old, "local", "start", *where)
            settings = dict(line.split("=", 1) for line in admin.read_text().splitlines() if "=" in line)
            bootstrap = settings["bootstrap.servers"]

            def call(program, *words, stdin=None):
                return run(program, "--command-config", admin, "-b", bootstrap, *words, stdin=stdin)
            call(old, "topic", "create", "t")
            call(old, "user", "set", "alice", stdin="wonder\n")
            call(old, "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "t")
            call(old, "quota", "set", "--user", "alice", "producer_byte_rate=123456789")
            token = dict(line.split("=", 1) for line in call(old, "token", "create").splitlines() if line.startswith("sasl."))
            login = settings["sasl.jaas.config"].split("username")[0] + 'username="alice" password="wonder";'
            clients = [write_properties(folder / "alice", settings | {"sasl.jaas.config": login}),
                       write_properties(folder / "token", settings | token)]
            for stopped in ("1", "2", "3", None):
                if stopped:
                    end_node(int(next(folder.glob(f"*{stopped}/pid")).read_text()))
                else:
                    run(CAIRN, "local", "stop", *where)
                run(CAIRN, "local", "start", *where)
                for client in clients:
                    said = cairn_as(client, bootstrap, "produce", "t", stdin="one\n")
                    assert said[0] == 0, (stopped, client, said)
            assert len(call(CAIRN, "consume", "t", "--exit").split()) == 8
            assert "123456789" in call(CAIRN, "quota", "list", "--json") and "cairn-node" in call(CAIRN, "user", "list")
        finally:
            run(CAIRN, "local", "stop", *where, check=False)


def the_command_takes_what_it_took():
    """Its own test of that time, with today's programs."""
    left_out = "".join(f"test.{name} = None\n" for name in CHANGED)
    script = f"import command_test as test\n{left_out}test.main()\n"
    folder = RELEASED / "tests/integration"
    done = subprocess.run([sys.executable, "-c", script], cwd=folder, text=True, capture_output=True, check=False, timeout=600,
                          env={**os.environ, "CAIRN_BUILD": str(CAIRND.parents[1]), "PYTHONPATH": str(folder)})
    failed = [line for line in done.stdout.splitlines() if line.startswith("FAILED")]
    assert done.returncode == 0 and " checks, 0 failed" in done.stdout, "\n".join(failed) or done.stdout + done.stderr


def examples_are_built_with_the_library_of_today():
    """The same text is built by installed_client_test."""
    changed = [name for name in ("producer.cpp", "group_consumer.cpp")
               if (RELEASED / "examples" / name).read_bytes() != (ROOT / "examples" / name).read_bytes()]
    if not changed:
        return
    installed = CAIRND.parents[1] / "installed"
    compiler = ["-D", f"CMAKE_PREFIX_PATH={installed}"]  # CTest sets CXX
    if "dev" in installed.parts:  # sanitized libraries bring their runtime to whoever links them
        compiler += ["-D", "CMAKE_EXE_LINKER_FLAGS=-fsanitize=address,undefined"]
    with tempfile.TemporaryDirectory(prefix="cairn-test-") as build:
        run("cmake", "-G", "Ninja", "-S", RELEASED / "examples", "-B", build, *compiler)
        run("cmake", "--build", build, seconds=600)


def main():
    if not (RELEASED / "bin/cairnd").exists():
        skip("the released version is not built: scripts/fetch-clients")
    checks = [examples_are_built_with_the_library_of_today, the_command_takes_what_it_took,
              after_a_clean_stop_directories_open_whole, after_kill_9_directories_open_whole,
              three_nodes_are_replaced_under_load]
    if COMMIT != "ac03813":  # which had neither
        checks += [transactions_open_whole, a_secured_cluster_is_upgraded_node_by_node]
    wanted = set(sys.argv[1:])
    for check in checks:
        if wanted and check.__name__ not in wanted:
            continue
        check()
        print(f"ok {check.__name__}", flush=True)


if __name__ == "__main__":
    main()
