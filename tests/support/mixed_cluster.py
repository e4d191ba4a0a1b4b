# SPDX-License-Identifier: Apache-2.0
"""A cluster that Kafka formats and starts, and whose nodes run Kafka or Cairn in turn on one server.properties."""
import json
import signal
import subprocess
import time

from cairn_process import CAIRN, CAIRND, free_port, run
from clusters import Cluster
from kafka_process import CONFIGURATION, VERSION, Kafka, java
from links import Links
from needs import need_jars
from protection import ADMIN, PASSWORD, client_settings, issue, jaas, secure_everywhere, write_properties
from waiting import WAIT_SECONDS, TimedOut, wait_until

SAFE, BLOCKED, COMPLETE = 0, 3, 4  # exit codes of `cairn migrate check`
COMBINED = ("broker,controller",) * 3
DEDICATED = ("controller",) * 3 + ("broker",) * 3


class MixedNode(Kafka):
    def __init__(self, cluster, id_, roles):
        (directory := cluster.directory / str(id_)).mkdir(exist_ok=True)
        super().__init__(directory, version=cluster.version)
        self.cluster, self.id, self.roles, self.kind = cluster, id_, roles, None
        self.quorum_port = self.controller_port  # the port that other nodes connect to

    def start(self, kind="kafka"):
        """Does not wait: a node is ready only when the quorum is."""
        self.kind = kind
        command = [CAIRND, "--config", self.properties(), "--override", "cairn.data.shards=3"]
        if kind == "kafka":
            command = [word.replace(str(CONFIGURATION), str(self.cluster.logging))
                       for word in java("kafka.Kafka", self.properties(), heap="768m", version=self.version)]
        with open(self.directory / f"{kind}.log", "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        if self.cluster.links:
            self.cluster.links.started(self.id, self.process.pid)

    def stop(self, seconds=WAIT_SECONDS):
        self.process.terminate()
        assert self.process.wait(seconds) in (0, 128 + signal.SIGTERM), self.log_tail()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def logged(self, kind):
        log = self.directory / f"{kind}.log"
        return log.read_text(errors="replace") if log.exists() else ""

    def log_tail(self):
        return self.logged(self.kind)[-3000:]


class MixedCluster(Cluster):
    def __init__(self, directory, version=VERSION, layout=COMBINED, dynamic=False, secure=False, gated=False, **settings):
        self.version, self.layout, self.dynamic, self.is_secure, self.links = version, layout, dynamic, secure, None
        super().__init__(directory, len(layout), Kafka)
        self.voters = [node for node in self.nodes if "controller" in node.roles]
        self.brokers = [node for node in self.nodes if "broker" in node.roles]
        self.logging = directory / "log4j2.properties"
        self.logging.write_text(CONFIGURATION.read_text() +
                                "logger.tls.name = org.apache.kafka.common.network.SslTransportLayer\nlogger.tls.level = debug\n")
        self.client = {"bootstrap.servers": self.bootstrap}
        self.shared = {"controller.listener.names": "CONTROLLER", "default.replication.factor": 3, "min.insync.replicas": 2, **settings}
        for node in self.nodes:
            self.configure(node)
        if secure:
            self.secure()
        if gated:
            self.add_gates()
        self.set_quorum()
        self.client_file = write_properties(directory / "client.properties", self.client)

    def create_node(self, directory, id_):
        return MixedNode(self, id_, self.layout[id_ - 1])

    @property
    def bootstrap(self):
        return ",".join(node.bootstrap for node in self.brokers)

    def configure(self, node):
        ports = {"broker": f"PLAINTEXT://{node.bootstrap}", "controller": f"CONTROLLER://127.0.0.1:{node.controller_port}"}
        node.settings = {**self.shared, "node.id": node.id, "process.roles": node.roles, "log.dirs": node.directory / "data",
                         "listeners": ",".join(ports[role] for role in node.roles.split(","))}

    def set_quorum(self):
        for node in self.nodes:
            key = "controller.quorum.bootstrap.servers" if self.dynamic else "controller.quorum.voters"
            node.settings[key] = ",".join(f"{'' if self.dynamic else f'{one.id}@'}127.0.0.1:{one.quorum_port}" for one in self.voters)

    def secure(self):
        """TLS everywhere, SCRAM for brokers and clients, PLAIN for controllers, and an authorizer."""
        tls = issue(self.directory, "node", "127.0.0.1", "localhost")
        for node in self.nodes:
            listeners = node.settings["listeners"].replace("PLAINTEXT", "SASL_SSL")
            secure_everywhere(node, tls)
            del node.settings["listener.name.controller.scram-sha-512.sasl.jaas.config"]
            node.settings |= {
                "listeners": listeners, "sasl.mechanism.controller.protocol": "PLAIN",
                "listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
                "listener.name.controller.plain.sasl.jaas.config": jaas("PLAIN", admin=PASSWORD),
                "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:{ADMIN}"}
        self.client |= client_settings("SASL_SSL", "SCRAM-SHA-512", {key: value for key, value in tls.items() if "truststore" in key})

    def add_gates(self):
        """Nodes reach each other through links that can be cut. Clients reach every node directly."""
        gates = []
        for node in self.nodes:
            port, gate, node.quorum_port = free_port(), free_port(), free_port()
            gates += [(gate, port, node.id), (node.quorum_port, node.controller_port, node.id)]
            node.settings["listeners"] += f",NODES://127.0.0.1:{port}"
            node.settings |= {
                "advertised.listeners": f"PLAINTEXT://{node.bootstrap},NODES://127.0.0.1:{gate},CONTROLLER://127.0.0.1:{node.quorum_port}",
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name": "NODES"}
        self.links = Links(gates)

    def start(self):
        need_jars()
        voters = ",".join(f"{one.id}@127.0.0.1:{one.quorum_port}:Y2Fpcm4tdGVzdC1kaXItM{'AQg'[one.id - 1]}" for one in self.voters)
        for node in self.nodes:
            quorum = ["--initial-controllers", voters] if self.dynamic and node in self.voters else []
            user = ["--add-scram", f"SCRAM-SHA-512=[name={ADMIN},password={PASSWORD}]"] if self.is_secure else []
            node.format(*quorum, *user)
        for node in self.nodes:
            node.start()
        self.await_health()
        return self

    def kill(self):
        super().kill()
        if self.links:
            self.links.close()

    def command(self, *words):
        return [CAIRN, "-b", self.bootstrap, "--command-config", self.client_file, *map(str, words)]

    def cairn(self, *words):
        return run(*self.command(*words))

    def check(self, *words, file=None):
        """The exit code and the JSON of `cairn migrate check`. Before Kafka 3.7, it needs the file of the next node."""
        if file is None and self.version.startswith("3.5"):
            next_id = self.check(*words[:2] if words[:1] == ("--to",) else (), file=self.brokers[0].properties())[1].get("next")
            file = next_id and self.nodes[next_id - 1].properties()
        command = self.command("migrate", "check", "--json", "--config", file or self.brokers[0].properties(), *words)
        done = subprocess.run(command, capture_output=True, timeout=2 * WAIT_SECONDS, check=False)
        return done.returncode, json.loads(done.stdout or "null") or {"error": done.stderr}

    def status(self):
        """The JSON of `cairn migrate status`. The command is repeated, because one slow response exceeds its timeout."""
        command = self.command("migrate", "status", "--json", "--config", self.brokers[0].properties())

        def report():
            done = subprocess.run(command, capture_output=True, text=True, timeout=2 * WAIT_SECONDS, check=False)
            if done.returncode == 0:
                return json.loads(done.stdout)
            print(f"cairn migrate status exited with {done.returncode}: {done.stderr}")
            return time.sleep(1)
        return wait_until(report, "a successful `cairn migrate status`")

    def await_health(self):
        """Waits until each node runs the program that was started, and all replicas are in sync."""
        last = []

        def is_healthy():
            for node in self.nodes:
                assert node.process.poll() is None, f"node {node.id} exited:\n{node.log_tail()}"
            code, report = last[:] = self.check("--wait", 5)
            seen = [(node["implementation"], node["roles"]) for node in report.get("nodes", [])]
            return code in (SAFE, COMPLETE) and seen == [(node.kind, node.roles) for node in self.nodes] or time.sleep(1)
        try:
            wait_until(is_healthy, "a healthy cluster", 2 * WAIT_SECONDS)
        except TimedOut as failure:
            raise TimedOut(f"{failure}: {last}") from None

    def active(self):
        return wait_until(lambda: [self.nodes[node["id"] - 1] for node in self.status()["nodes"] if node["active_controller"]],
                          "an active controller")[0]

    def replace(self, node, kind):
        node.stop()
        node.start(kind)
        self.await_health()

    def make_active(self, kind):
        """Restarts the active controller until one of this kind is elected."""
        for _ in range(12):
            if (active := self.active()).kind == kind:
                return active
            self.replace(active, active.kind)
        raise TimedOut(f"no {kind} controller was elected")
