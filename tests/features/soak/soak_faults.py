# SPDX-License-Identifier: Apache-2.0
"""The faults and operations of the soak test. Each ends with all nodes running, but the next may begin before they have caught up."""
import collections
import json
import random
import shutil
import signal
import time

from soak_cluster import SIZE
from soak_topics import PARTITIONS, SCRATCH, config_options
from soak_violations import report

from node_metrics import active_of
from resizing import fill, loads
from waiting import WAIT_SECONDS, poll

NODE_FAULTS = ("kill", "pause", "power_loss")
DECK = (*NODE_FAULTS, *NODE_FAULTS, "kill_during_start", "total_power_loss", "rolling_restart", "kill_consumer", "kill_backup",
        "prune", "replace_topic")
KINDS = {*DECK, "join", "decommission"}
BURST_MEGABYTES = 8
LONGEST_SETTLE_SECONDS = 300  # for which the balancer waits after a broker's repeated restarts


class Faults:
    """The node `spared` is paused but never restarted, so that a leak in its process can accumulate."""

    def __init__(self, cluster, workload, seed):
        self.cluster, self.workload, self.dice = cluster, workload, random.Random(seed)
        self.deck, self.counts, self.spared = [], collections.Counter(), None
        self.moved_replicas = 0

    def inject_next(self):
        if not self.deck:
            self.deck = self.dice.sample(DECK, len(DECK))
            join = self.dice.randrange(len(DECK) - 3)
            self.deck[join:join + 3] = ["join", *self.deck[join:join + 3], "decommission"]
        self.inject(self.deck.pop(0))

    def inject(self, kind):
        with self.cluster.violations.noting(kind):
            getattr(self, kind)()
            self.counts[kind] += 1
        self.cluster.start_stopped()

    def rest(self):
        if self.dice.random() < 0.6:
            self.cluster.await_health()
            time.sleep(self.dice.uniform(5, 30))
        else:
            time.sleep(self.dice.uniform(0, 3))

    def restartable(self):
        return [node for node in self.cluster.members if node is not self.spared]

    def choose(self, nodes):
        """Prefers the active controller."""
        node, prefers_active = self.dice.choice(nodes), self.dice.random() < 0.3
        return (prefers_active and active_of(nodes)) or node

    def outage(self, what, nodes, longest=20):
        """Short outages are as likely as those that exceed a broker's session."""
        seconds = 0.2 * (longest / 0.2) ** self.dice.random()
        report(f"{what} of {[node.id for node in nodes]} for {seconds:.1f} s")
        time.sleep(seconds)

    def kill(self):
        (node := self.choose(self.restartable())).kill()
        self.outage("kill", [node])

    def kill_during_start(self):
        (node := self.choose(self.restartable())).kill()
        for _ in range(self.dice.randint(1, 3)):
            node.spawn()
            time.sleep(self.dice.uniform(0.05, 2))
            node.kill()
        self.outage("kill during the start", [node])

    def pause(self):
        (node := self.choose(self.cluster.members)).process.send_signal(signal.SIGSTOP)
        self.outage("pause", [node], longest=30)
        node.process.send_signal(signal.SIGCONT)

    def power_loss(self):
        self.cut_power([self.choose(self.restartable())])

    def total_power_loss(self):
        self.cut_power(self.restartable())

    def cut_power(self, nodes):
        self.cluster.cut_power(nodes, keep=self.dice.choice((0, 0.5)))
        self.outage("power loss", nodes)

    def rolling_restart(self):
        for node in self.restartable():
            self.cluster.await_health()
            report(f"restart of {node.id}")
            node.stop()
            self.cluster.start_stopped()

    def kill_consumer(self):
        (program := self.dice.choice(self.workload.consumers)).kill()
        report(f"kill of {program.log.stem}")

    def kill_backup(self):
        self.workload.check_backup()
        self.workload.backup.kill()
        self.workload.backup.start()
        report("kill of the backup's writer")

    def prune(self):
        report("prune of the backup")
        self.cluster.cli("backup", "prune", self.workload.backup_url, "--keep", "10m")

    def replace_topic(self):
        """A deleted topic must leave nothing behind. The new one gets a burst, which the other topics never have."""
        report("replacement of a topic")
        cli, number = self.cluster.cli, self.counts["replace_topic"]
        self.cluster.await_health()
        if number:
            cli("topic", "delete", f"scratch-{number - 1}")
        fill(cli, f"scratch-{number}", PARTITIONS, BURST_MEGABYTES, *config_options(SCRATCH))

    def balance(self):
        done = self.cluster.cli.attempt("cluster", "balance", "--json")
        return json.loads(done.stdout) if done.returncode == 0 else {"brokers": []}

    def join(self):
        """Returns once the first replicas have moved, so that the next fault can interrupt the other moves."""
        node = self.cluster.add_broker()
        report(f"join of {node.id}")
        self.cluster.await_health()

        def replicas():
            self.cluster.start_stopped()
            return loads(self.balance()).get(node.id) or time.sleep(1)
        moved = poll(replicas, LONGEST_SETTLE_SECONDS + WAIT_SECONDS)
        assert moved, f"the balancer moved no replica to broker {node.id}: {self.balance()}"
        self.moved_replicas += moved

    def decommission(self):
        """A fault interrupts the first attempt."""
        node = self.cluster.members[SIZE]
        report(f"decommission of {node.id}")
        with self.cluster.cli.in_background("cluster", "decommission", node.id):
            time.sleep(self.dice.uniform(0.5, 4))
            self.inject(self.dice.choice(NODE_FAULTS))
        error = self.resume_decommission(node)
        if error and "keeps a stray" in error:
            # After a crash, a stray can have uncommitted records. docs/BALANCING.md tells the operator to delete it.
            report(f"deleting the strays of {node.id}")
            node.stop()
            for stray in node.disk.root.glob("*-stray"):
                shutil.rmtree(stray)
            error = self.resume_decommission(node)
        assert not error, error
        self.cluster.members.remove(node)
        node.stop()

    def resume_decommission(self, node):
        """Returns the error, if any. The first attempt may have finished."""
        self.cluster.await_health()
        done = self.cluster.cli.attempt("cluster", "decommission", node.id, seconds=2 * WAIT_SECONDS)
        return None if done.returncode == 0 or "is not registered" in done.stderr else f"exit code {done.returncode}: {done.stderr}"
