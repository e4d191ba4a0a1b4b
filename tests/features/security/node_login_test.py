# SPDX-License-Identifier: Apache-2.0
"""The nodes' login in a cluster that stays up: its rotation by the steps of docs/SECURITY.md, and the upgrade of clusters
that were set up by the examples in that page of release 5b542d8."""
import pytest

from cairn_process import CACHE, CAIRND
from needs import skip
from protection import ADMIN, MODULES, PASSWORD, cairn_as, client_settings, issue, jaas, secure_everywhere, write_properties
from waiting import WAIT_SECONDS, wait_until

RELEASED = CACHE / "cairn-5b542d8/bin/cairnd"
SCRAM = "SCRAM-SHA-512"
LISTENERS = ("sasl_ssl", "controller")
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

pytestmark = [pytest.mark.cluster(size=3, start=False, authorizer_class_name=AUTHORIZER), pytest.mark.seconds(20)]


def released_program():
    return RELEASED if RELEASED.exists() else skip("no released programs: scripts/fetch-clients --releases builds them")


class Operator:
    """Administers a cluster with TLS and ACLs. Topic t needs all three replicas, so each write shows that the nodes accept
    each other."""

    def __init__(self, cluster, program):
        self.nodes, self.directory, self.bootstrap = cluster.nodes, cluster.directory, cluster.bootstrap
        self.tls = issue(self.directory, "node", "127.0.0.1")
        self.trust = {key: self.tls[key] for key in ("ssl.truststore.type", "ssl.truststore.location")}
        self.written = []
        for node in self.nodes:
            node.program = program
            node.settings["cairn.audit.log"] = node.audit = node.directory / "audit"

    def login(self, user, password):
        settings = client_settings("SASL_SSL", SCRAM, self.trust, user, password)
        return write_properties(self.directory / f"{user}.properties", settings)

    def call(self, client, *words, stdin=None):
        code, out, errors = cairn_as(client, self.bootstrap, *words, stdin=stdin)
        assert code == 0, (words, out, errors)
        return out

    def is_rejected(self, client):
        code, _, errors = cairn_as(client, self.bootstrap, "topic", "list")
        return code != 0 and "Authentication failed" in errors

    def configure(self, settings):
        """A value of None removes its key. Nodes read the change when they restart."""
        for node in self.nodes:
            node.settings = {key: value for key, value in (node.settings | settings).items() if value is not None}

    def create_topic(self, admin):
        self.call(admin, "topic", "create", "t", "--partitions", 3, "-c", "min.insync.replicas=3")

    def restart_one_by_one(self, admin, writer=None):
        for node in self.nodes:
            node.stop()
            node.program = CAIRND
            node.start()
            self.call(admin, "cluster", "health", "--wait", WAIT_SECONDS)
            self.written.append(str(len(self.written)))
            self.call(writer or admin, "produce", "t", stdin=self.written[-1] + "\n")
        assert sorted(self.call(admin, "consume", "t", "--exit").split(), key=int) == self.written

    def rejected_logins(self):
        return [line for node in self.nodes for line in node.audit.read_text().splitlines() if "login_refused" in line]


def on_both_listeners(key, value):
    return {f"listener.name.{listener}.{key}": value for listener in LISTENERS}


def users_line(users):
    options = " ".join(f'user_{name}="{password}"' for name, password in users.items())
    return f"{MODULES[SCRAM]} required {options};"


def test_the_login_is_rotated_while_the_cluster_serves(cluster):
    old, new = ("cairn-node", "old-secret"), ("cairn-node-2", "new-secret")
    operator = Operator(cluster, CAIRND)
    for node in cluster.nodes:
        secure_everywhere(node, operator.tls, SCRAM, jaas(SCRAM, *old))
    operator.configure({"super.users": "User:admin;User:cairn-node", "cairn.scram.initial.users": users_line({ADMIN: PASSWORD})})
    steps = [{"super.users": "User:admin;User:cairn-node;User:cairn-node-2",
              **on_both_listeners("cairn.scram.node.logins", users_line(dict([old, new])))},
             on_both_listeners("scram-sha-512.sasl.jaas.config", jaas(SCRAM, *new)),
             {"super.users": "User:admin;User:cairn-node-2", **on_both_listeners("cairn.scram.node.logins", None)}]
    cluster.start()
    admin = operator.login(ADMIN, PASSWORD)
    operator.create_topic(admin)
    assert operator.is_rejected(operator.login(*new))
    before = operator.rejected_logins()
    for step in steps:
        operator.configure(step)
        operator.restart_one_by_one(admin)
    assert before and operator.rejected_logins() == before, operator.rejected_logins()
    assert operator.is_rejected(operator.login(*old))
    # The command warns about a broker that needs over 3 s, and omits its logins.
    wait_until(lambda: "cairn-node-2" in operator.call(admin, "user", "list"), "the new login in the list of users")
    # With all nodes stopped, the password changes in one step.
    cluster.kill()
    operator.configure(on_both_listeners("scram-sha-512.sasl.jaas.config", jaas(SCRAM, new[0], "third-secret")))
    cluster.start()
    operator.call(admin, "cluster", "health", "--wait", WAIT_SECONDS)
    assert operator.is_rejected(operator.login(*new))


@pytest.mark.long
def test_a_released_cluster_with_scram_is_upgraded(cluster):
    """The nodes log in as admin, a user that is not in the metadata."""
    operator = Operator(cluster, released_program())
    for node in cluster.nodes:
        secure_everywhere(node, operator.tls)
    operator.configure({"super.users": "User:admin"})
    cluster.start()
    admin = operator.login(ADMIN, PASSWORD)
    operator.create_topic(admin)
    operator.call(admin, "user", "set", "alice", stdin="wonder\n")
    operator.call(admin, "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "t")
    alice = operator.login("alice", "wonder")
    operator.restart_one_by_one(admin, alice)
    assert cairn_as(alice, cluster.bootstrap, "topic", "create", "other")[0] != 0
    assert operator.is_rejected(operator.login("alice", "wrong"))


@pytest.mark.long
def test_a_released_cluster_with_certificates_is_upgraded(cluster):
    operator = Operator(cluster, released_program())
    for node in cluster.nodes:
        node.settings["listeners"] = f"SSL://127.0.0.1:{node.port},CONTROLLER://127.0.0.1:{node.controller_port}"
    operator.configure(operator.tls | {
        "listener.security.protocol.map": "SSL:SSL,CONTROLLER:SSL", "inter.broker.listener.name": "SSL",
        "ssl.client.auth": "required", "ssl.principal.mapping.rules": "RULE:^CN=([^,]*).*$/$1/", "super.users": "User:node;User:admin"})
    cluster.start()
    admin = write_properties(cluster.directory / "admin", client_settings("SSL", ssl=issue(cluster.directory, ADMIN)))
    operator.create_topic(admin)
    operator.restart_one_by_one(admin)
