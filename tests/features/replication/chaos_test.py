# SPDX-License-Identifier: Apache-2.0
"""Three real cairnd under kill -9, SIGTERM, SIGSTOP, a full disk and cut links, one after another and at once,
while idempotent producers of librdkafka and the JVM write, two groups read, and others copy all in transactions.
In the end every record that was acknowledged stands where it was acknowledged, once and in order for each producer
and partition; the groups have read all; the copies are equal; so are the replicas, to the byte; the cluster is
healthy, and is again after a restart.

    CAIRN_SECONDS         how long faults come, 60
    CAIRN_SEED            which faults come, 4
    CAIRN_CHAOS_RATE      records a second of each producer, 100
    CAIRN_CHAOS_COPIERS   who copies, "example"; or "example,librdkafka,java_loop,jvm"

What fails leaves its directories behind, and says where, with the seed and the last faults.
"""
import contextlib
import os
import random
import signal
import time

import pytest

from cairn_process import CAIRN, run, start_all
from chaos_clients import JavaMember, JavaProducer, NativeMember, NativeProducer, group_is_at, judge_group, judge_producer
from chaos_cluster import PARTITIONS, SIZE, ChaosCluster, read_log
from chaos_copiers import KINDS as COPIERS
from chaos_copiers import Copies
from log_files import check_with_kafka, differences
from needs import need_jars
from node_metrics import active_of
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import Client

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(120)]

RATE = int(os.environ.get("CAIRN_CHAOS_RATE", 100))
SECONDS = float(os.environ.get("CAIRN_SECONDS", 60))
SEED = int(os.environ.get("CAIRN_SEED", 4))
KAFKA_READS_MOST = 16 << 20  # of bytes, in a minute or two; `cairn log verify` reads them all


class Faults:
    """Each strikes what it draws and returns (what it did, what undoes it). Nodes that must be started again
    are only noted: they are started together, when the links are whole, for none is ready alone."""

    def __init__(self, cluster, dice):
        self.cluster, self.dice = cluster, dice
        self.struck, self.down, self.is_disk_full = set(), [], False

    def victim(self):
        """Any node, or the active controller; one that no other fault has struck."""
        free = [node for node in self.cluster.nodes if node.id not in self.struck]
        active = active_of(self.cluster.nodes) if self.dice.random() < 0.4 else None
        node = active if active in free else self.dice.choice(free)
        self.struck.add(node.id)
        return node

    def kill(self, count=1):
        victims = [self.victim() for _ in range(count)]
        for node in victims:
            node.kill()
        self.down += victims
        return f"kill -9 {[node.id for node in victims]}", None

    def kill_two(self):
        return self.kill(min(2, SIZE - len(self.struck)))

    def kill_all(self):
        return self.kill(SIZE - len(self.struck))

    def kill_in_start(self):
        """Again and again, while it recovers."""
        node = self.victim()
        for _ in range(self.dice.randint(2, 4)):
            node.kill()
            node.spawn()
            if self.is_disk_full and node.id == SIZE:
                node.process.expect_exit()  # a start may fail on a full disk
            time.sleep(self.dice.uniform(0.05, 1.2))
        node.kill()
        self.down.append(node)
        return f"kill -9 [{node.id}], and while it starts", None

    def terminate(self):
        node = self.victim()
        node.stop()
        self.down.append(node)
        return f"SIGTERM [{node.id}]", None

    def pause(self):
        node = self.victim()
        node.signal(signal.SIGSTOP)
        return f"SIGSTOP [{node.id}]", lambda: node.signal(signal.SIGCONT)

    def full_disk(self):
        self.cluster.disk.fill()
        self.is_disk_full = True
        return f"disk full [{SIZE}]", self.cluster.disk.free

    def cut(self, how):
        node = self.victim()
        others = [other.id for other in self.cluster.nodes if other is not node]
        if self.dice.random() < 0.6:
            others = [self.dice.choice(others)]
        there, back = [(node.id, other) for other in others], [(other, node.id) for other in others]
        pairs = self.dice.choice([there, back, there + back, there + back]) if how == "hold" else there + back
        self.cluster.links.cut(pairs, how)
        return f"links {how}: {' '.join(f'{a}>{b}' for a, b in pairs)}", self.cluster.links.heal

    def cut_silently(self):
        return self.cut("hold")

    def cut_with_reset(self):
        return self.cut("reset")

    def slow_links(self):
        return self.cut("slow")


# name -> seconds that it lasts: the least, the most
KINDS = {"kill": (0.1, 6), "pause": (1, 12), "full_disk": (2, 6), "cut_silently": (1, 12), "terminate": (0.1, 3),
         "cut_with_reset": (0.3, 6), "kill_in_start": (0.1, 3), "kill_two": (0.1, 4), "kill_all": (0.1, 2),
         "slow_links": (2, 6)}
FIRST = ["kill", "pause", "full_disk", "cut_silently"]  # of these each comes in the shortest run


class Chaos:
    def __init__(self, cluster, copies, dice):
        self.cluster, self.copies, self.dice = cluster, copies, dice
        self.told, self.deck = [], []
        self.began = time.monotonic()

    def draw(self):
        """From a shuffled deck, so that every kind comes."""
        if not self.deck:
            rest = [kind for kind in KINDS if kind not in FIRST]
            first = [] if self.told else FIRST[:]
            for pile in (rest if first else [*KINDS], first):
                self.dice.shuffle(pile)
                self.deck += pile
        return self.deck.pop()

    def round(self):
        """Returns when it began."""
        faults = Faults(self.cluster, self.dice)
        undo, texts, began = [], [], time.monotonic()
        for kind in [self.draw()] + ([self.draw()] if self.dice.random() < 0.3 else []):
            if len(faults.struck) == SIZE:
                break
            text, back = getattr(faults, kind)()
            least, most = KINDS[kind]
            lasts = least * (most / least) ** self.dice.random()
            texts.append(f"{text} for {lasts:.1f} s")
            if self.dice.random() < 0.3:
                self.dice.choice(self.dice.choice(self.copies).programs).kill()
                texts[-1] += ", and kill -9 of a copier"
            print(f"{time.monotonic() - self.began:6.1f} s  {texts[-1]}", flush=True)
            undo.append(back)
            time.sleep(lasts)
        self.dice.shuffle(undo)
        for back in filter(None, undo):
            back()
        for node in self.cluster.nodes:
            assert not node.ended() or node in faults.down, \
                f"node {node.id} ended by itself with {node.process.returncode}:\n{node.log_tail()}"
        self.told.append(" and ".join(texts))
        start_all(faults.down)
        for copies in self.copies:
            copies.keep()
        return began

    def rest(self, began, producers):
        """A breath, or until all is well."""
        if self.dice.random() < 0.5:
            time.sleep(self.dice.uniform(0.2, 3))
            return
        took = self.cluster.wait_until_healthy()
        now = time.monotonic()
        wait_for_records(lambda: all(producer.since(now) > 0 for producer in producers), "acknowledgements for all")
        pauses = [longest_pause(producer.instants, began, time.monotonic()) for producer in producers]
        print(f"{now - self.began:6.1f} s  well {took:.1f} s later; longest pauses of acknowledgements "
              f"{', '.join(f'{pause:.2f}' for pause in pauses)} s", flush=True)


def longest_pause(instants, since, until):
    marks = [since, *(at for at in instants[-20000:] if since <= at <= until), until]
    return max(after - before for before, after in zip(marks, marks[1:]))


def tell_who_goes_on(producers, groups, copies):
    """Seconds from now until each has an acknowledgement, has read a record, has committed a transaction."""
    began = time.monotonic()
    positions = {f"producer {one.identity}": lambda one=one: len(one.instants) for one in producers}
    positions |= {f"group {name}": lambda members=members: sum(sum(map(len, one.assignments)) for one in members)
                  for name, members in groups.items()}
    positions |= {f"copier {one.kind}": one.position for one in copies}
    first, took = {}, {}

    def all_went_on():
        for one in copies:
            one.keep()
        for name in positions.keys() - took.keys():
            position = positions[name]()
            if position is not None and position > first.setdefault(name, position):
                took[name] = time.monotonic() - began
        return len(took) == len(positions) or time.sleep(0.1)

    wait_for_records(all_went_on, "all clients go on")
    print("after the last fault went on:", ", ".join(f"{name} in {took[name]:.1f} s" for name in positions), flush=True)


def begin(cluster, ended_with_it):
    client = Client(cluster.nodes[0].bootstrap)
    rolls = {"segment.bytes": 1 << 20, "segment.ms": 20000}
    assert client.create_topic(cluster.topic, PARTITIONS, replicas=SIZE, **rolls) == 0
    client.close()
    wait_until(lambda: len(cluster.leaders()) == PARTITIONS, "the partitions")
    producers = [NativeProducer(1, cluster, RATE), NativeProducer(2, cluster, RATE), JavaProducer(3, cluster, RATE)]
    groups = {"natives": [NativeMember("natives", cluster) for _ in range(2)],
              "javas": [JavaMember("javas", cluster, number) for number in (1, 2)]}
    for client in (*producers, *groups["natives"], *groups["javas"]):
        client.start()
        ended_with_it.callback(client.kill)
    wait_for_records(lambda: all(client.instants for client in producers), "the first acknowledgements")
    wait_for_records(lambda: all(any(m.assignments[-1] for m in members) for members in groups.values()),
                     "the first records read")
    copies = [Copies(cluster, kind, WAIT_SECONDS) for kind in COPIERS]
    for one in copies:
        ended_with_it.callback(one.kill)
        one.keep()
    return producers, groups, copies


def compare_replicas(roots):
    unequal, counts = differences(roots)
    assert not unequal, unequal
    return counts


def judge(cluster, producers, groups, copies):
    log = read_log(cluster)
    ends = {index: len(records) for index, records in log.items()}
    for producer in producers:
        judge_producer(producer, log)
    for members in groups.values():
        wait_for_records(lambda: group_is_at(members, ends), f"{members[0].group} at the end")
        for member in members:
            member.check_alive()
            member.end()
    for one in copies:
        print(f"{one.kind}: copied once and in order, {one.judge(log):.1f} s after the end", flush=True)
    again = {name: judge_group(name, members, log) for name, members in groups.items()}
    roots = [node.directory / "data" for node in cluster.nodes]
    partitions, batches = eventually(lambda: compare_replicas(roots))
    acknowledged = ", ".join(str(len(producer.acknowledged)) for producer in producers)
    print(f"{sum(ends.values())} records, {acknowledged} acknowledged: all there, once and in order; read again after "
          f"rebalances: {again}; {batches} batches of {partitions} partitions are the same on {SIZE} nodes", flush=True)
    return log


def restart(cluster, log):
    for node in cluster.nodes:
        node.stop()
    for node in cluster.nodes:
        run(CAIRN, "log", "verify", "--quiet", node.directory / "data")
    check_with_kafka(*(node.directory / "data" for node in cluster.nodes), most=KAFKA_READS_MOST)
    cluster.start()
    cluster.wait_until_healthy()
    assert read_log(cluster) == log, "a restart changed what is read"
    print("stopped in order, every file sound, and the same after a restart")


def chaos(cluster, ended_with_it):
    cluster.start()
    producers, groups, copies = begin(cluster, ended_with_it)
    play = Chaos(cluster, copies, random.Random(SEED))
    try:
        began = play.round()
        while time.monotonic() - play.began < SECONDS:
            play.rest(began, producers)
            began = play.round()
            for client in [producers[-1], *groups["natives"], *groups["javas"]]:
                client.check_alive()
        tell_who_goes_on(producers, groups, copies)
        cluster.wait_until_healthy()
        for producer in producers:
            producer.end()
        restart(cluster, judge(cluster, producers, groups, copies))
    except BaseException:
        print(f"FAILED with seed {SEED}; the last faults:", *play.told[-5:], sep="\n  ", flush=True)
        raise
    print(f"{len(play.told)} rounds of faults in {SECONDS:.0f} s")


def test_no_record_is_lost_under_random_faults(folder):
    need_jars()
    print(f"seed {SEED}", flush=True)
    try:
        with ChaosCluster(folder) as cluster, contextlib.ExitStack() as ended_with_it:
            chaos(cluster, ended_with_it)
    except Exception:
        print(f"kept: {folder.rename(f'{folder}-kept')}", flush=True)
        raise
