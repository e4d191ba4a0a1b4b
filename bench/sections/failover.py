# SPDX-License-Identifier: Apache-2.0
"""Failover: the longest pause that a producer and a committing consumer see when one of three nodes stops."""

import contextlib
import itertools
import signal
import threading
import time
from collections.abc import Callable, Iterator

import driver
import protocol
from default_producers import have_written, longest_pauses, per_library, producing
from protocol import SMALL_BATCH, Client, until
from rows import README_PAIRS, Context, Metric, Row, Run, Sample, Section, Setup, Workload
from servers import Server

PRODUCE_PAUSE = Metric("produce_pause_ms", "longest produce pause, ms")
COMMIT_PAUSE = Metric("commit_pause_ms", "longest offset commit pause, ms")
SETTINGS = "defaults, acks=all, 3 replicas"
MANY, PER_TOPIC = 100_000, 1_000  # partitions


class Probe(threading.Thread):
    """Sends one request at a time, and tries the next node after an error. `request` returns the error code."""

    def __init__(self, server: Server, request: Callable[[Client], int]) -> None:
        super().__init__(daemon=True)
        self.addresses = itertools.cycle([server.address(node) for node in server.nodes])
        self.request = request
        self.acknowledged: list[float] = []
        self.ending = False

    def run(self) -> None:
        while not self.ending:
            with contextlib.suppress(OSError, AssertionError), contextlib.closing(Client(next(self.addresses), 0.5)) as client:
                while not self.ending and self.request(client) == 0:
                    self.acknowledged.append(time.monotonic())
                    time.sleep(0.002)
            time.sleep(0.002)

    def restrict_to(self, addresses: list[str]) -> None:
        """Applies from the next connection on. A request in flight still waits for its response or its timeout."""
        self.addresses = itertools.cycle(addresses)

    def count_after(self, moment: float) -> int:
        return sum(at > moment for at in list(self.acknowledged))

    def longest_pause_ms(self, since: float) -> float:
        return 1000 * max(after - before for before, after in itertools.pairwise(self.acknowledged) if after > since)


@contextlib.contextmanager
def probing(probes: list[Probe]) -> Iterator[None]:
    for probe in probes:
        probe.start()
    try:
        yield
    finally:
        for probe in probes:
            probe.ending = True
            probe.join()


def name_coordinated_by(server: Server, node: int, key_type: int, suffix: str = "") -> str:
    """An unused name such that `node` coordinates the key name + suffix. A restarted node first has to lead again."""
    def search() -> str | None:
        protocol.elect_preferred_leaders(server.address(node))
        names = itertools.islice(driver.TOPICS, 30)
        return next((name for name in names if protocol.coordinator(server.address(node), key_type, name + suffix) == node), None)
    return until(search, f"node {node} to become a coordinator")


def await_in_sync(server: Server, witness: int, topic: str) -> None:
    until(lambda: all(len(isr) == len(server.nodes) for _, isr in Client(server.address(witness), 60).partitions(topic).values()),
          f"all replicas of {topic} to be in sync")


@contextlib.contextmanager
def unavailable(server: Server, node: int, how: signal.Signals) -> Iterator[None]:
    if how is signal.SIGSTOP:
        with server.paused(node):
            yield
    else:
        server.stop(node, how=how)
        yield
        server.start(node)


def measure_pauses(server: Server, victim: int, how: signal.Signals) -> Sample:
    others = [node for node in server.nodes if node != victim]
    topic = next(driver.TOPICS)
    protocol.create_assigned_topic(server.address(others[0]), topic, [victim, *others])
    await_in_sync(server, others[0], topic)
    group = name_coordinated_by(server, victim, protocol.GROUP)
    member = until(lambda: protocol.join_group(server.address(victim), group), f"group {group}")
    producer = Probe(server, lambda client: client.produce(topic, 0, SMALL_BATCH)[0])
    committer = Probe(server, lambda client: protocol.commit_offset(client, group, member, topic))
    # The probes end before the node returns, so that its return causes no measured pause.
    with contextlib.ExitStack() as fault, probing([producer, committer]):
        until(lambda: min(producer.count_after(0), committer.count_after(0)) > 100, "acknowledgements")
        began = time.monotonic()
        fault.enter_context(unavailable(server, victim, how))
        stopped = time.monotonic()
        if how is signal.SIGSTOP:
            # Each return to the paused node would cost another timeout, and round the pause up to a multiple of it.
            for probe in (producer, committer):
                probe.restrict_to([server.address(node) for node in others])
        until(lambda: min(producer.count_after(stopped), committer.count_after(stopped)) > 100, "acknowledgements after the fault")
    await_in_sync(server, others[0], topic)
    return {PRODUCE_PAUSE.key: producer.longest_pause_ms(began), COMMIT_PAUSE.key: committer.longest_pause_ms(began)}


def measure_default_producers(server: Server, victim: int, how: signal.Signals) -> Sample:
    # The producers end before the node returns, so that its return causes no measured pause.
    with contextlib.ExitStack() as fault, producing(server) as (topic, producers):
        began = time.monotonic()
        fault.enter_context(unavailable(server, victim, how))
        stopped = time.monotonic()
        until(lambda: have_written(producers, stopped, 10), "acknowledgements after the fault")
        sample = longest_pauses(producers, began)
        if errors := [error for producer in producers.values() for error in producer.errors]:
            raise RuntimeError(f"a producer failed: {errors[0]}")
    await_in_sync(server, victim % 3 + 1, topic)
    return sample


def stop_leader(how: signal.Signals, choose_victim: Callable[[int], int],
                measure: Callable[[Server, int, signal.Signals], Sample] = measure_pauses) -> Workload:
    """`choose_victim` gets the active controller, and returns the node that is made the leader and then stopped."""
    def workload(_: Context, server: Server) -> contextlib.nullcontext[Run]:
        def run() -> Sample:
            controller = until(lambda: protocol.active_controller(server.address()), "an active controller")
            return measure(server, choose_victim(controller), how)
        return contextlib.nullcontext(run)
    return workload


@contextlib.contextmanager
def kill_with_many_partitions(context: Context, server: Server) -> Iterator[Run]:
    topics = [f"idle{index}" for index in range(context.size(MANY) // PER_TOPIC)]
    for topic in topics:
        protocol.create_topic(server.address(), topic, PER_TOPIC, len(server.nodes))
    victims = itertools.cycle(server.nodes)

    def run() -> Sample:
        victim = next(victims)
        others = [node for node in server.nodes if node != victim]
        for topic in topics:
            await_in_sync(server, victim, topic)
        protocol.elect_preferred_leaders(server.address(victim))
        server.settle()
        client = Client(server.address(victim), 60)
        led = {topic: [index for index, (leader, _) in client.partitions(topic).items() if leader == victim] for topic in topics}
        began = time.monotonic()
        server.stop(victim, how=signal.SIGKILL)
        count = sum(map(len, led.values()))
        until(lambda: sum(protocol.count_served(server.address(node), led) for node in others) == count, "new leaders")
        seconds = time.monotonic() - began
        server.start(victim)
        return {"seconds": seconds, "partitions": count}
    yield run


def plain_broker(controller: int) -> int:
    return controller % 3 + 1


def fault_row(key: str, title: str, how: signal.Signals, choose_victim: Callable[[int], int]) -> Row:
    return Row(key, title, SETTINGS, Setup.THREE_NODES, stop_leader(how, choose_victim), [PRODUCE_PAUSE, COMMIT_PAUSE], warm_up_runs=0,
               restarts=True)


def clients_row(key: str, title: str, how: signal.Signals, pairs: int | None = None) -> Row:
    return Row(key, title, SETTINGS, Setup.THREE_NODES, stop_leader(how, plain_broker, measure_default_producers),
               per_library("pause", "longest pause, s"), warm_up_runs=0, restarts=True, pairs=pairs)


CLIENTS = [clients_row("kill-clients", "kill -9 of a leader", signal.SIGKILL, README_PAIRS),
           clients_row("pause-clients", "SIGSTOP of a leader", signal.SIGSTOP)]
FAULTS = [fault_row("kill-leader", "kill -9 of the leader", signal.SIGKILL, plain_broker),
          fault_row("kill-controller", "kill -9 of leader and active controller", signal.SIGKILL, lambda controller: controller),
          fault_row("stop-leader", "SIGTERM of the leader", signal.SIGTERM, plain_broker),
          fault_row("pause-leader", "SIGSTOP of the leader", signal.SIGSTOP, plain_broker)]

SECTION = Section("failover", pairs=2, published=("kill-clients", "pause-clients", "pause-leader"), tables={
    "Default clients": CLIENTS,
    "Short timeouts": [
        *FAULTS,
        Row("kill-many-partitions", "kill -9 of a node in a cluster with 100,000 empty partitions", "defaults, 3 replicas",
            Setup.FRESH_THREE_NODES, kill_with_many_partitions,
            [Metric("seconds", "until other nodes serve all it led, s"), Metric("partitions", "partitions it led")],
            restarts=True, cairn_only=True)],
})
