# SPDX-License-Identifier: Apache-2.0
"""The life of a secured release of the Helm chart, under Java and librdkafka producers in another namespace."""
import pytest

from cairn_process import CAIRN, run
from kubernetes_cluster import Release, await_state
from pod_clients import PARTITIONS, PROGRAMS, Load, start_client_pod
from protection import MODULES, client_settings, tls_secret, write_properties
from resizing import loads
from steady_clients import JAVA, LIBRDKAFKA

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(1200)]
SCRAM, USER, PASSWORD = "SCRAM-SHA-512", "writer", "a&b c"
LONGEST_WAIT = 3
DECLARED = {"topics": [*({"name": name, "partitions": PARTITIONS, "config": {"retention.ms": 86_400_000}} for name in PROGRAMS),
                       {"name": "outside", "partitions": 3}, {"name": "single", "partitions": 10, "replicas": 1}],
            "users": [{"name": USER, "secret": "writer"}],
            "acls": [{"principal": USER, "operations": ["Write", "Read"], "topic": name} for name in (*PROGRAMS, "outside")]}


class Certificates:
    def __init__(self, release, folder):
        self.release, self.folder = release, folder
        namespace = release.namespace
        self.node_address = namespace.get("nodes")["items"][0]["status"]["addresses"][0]["address"]
        self.hosts = [f"*.{namespace.name}.svc.cluster.local", f"cairn.{namespace.name}", self.node_address]
        self.old, self.new = (self.issue(name) for name in ("old", "new"))
        self.both_cas = self.old["ca.crt"] + self.new["ca.crt"]

    def issue(self, authority):
        return tls_secret(self.folder / authority, *self.hosts)

    def renew(self, files):
        """Returns when every pod has loaded them."""
        def loaded():
            return [self.release.log(index).count("new certificates for listener CLIENT") for index in range(3)]
        before = loaded()
        self.release.namespace.set_secret("tls", files)
        await_state(lambda: self.release.refresh_volumes() or all(map(int.__gt__, loaded(), before)), "the renewal")


def client_properties(namespace, authorities):
    namespace("exec", "--stdin", "clients", "--", "tee", "/tmp/ca.crt", stdin=authorities)
    common = {"security.protocol": "SASL_SSL", "sasl.mechanism": SCRAM}
    return {LIBRDKAFKA: common | {"ssl.ca.location": "/tmp/ca.crt", "sasl.username": USER, "sasl.password": PASSWORD},
            JAVA: common | {"ssl.truststore.type": "PEM", "ssl.truststore.location": "/tmp/ca.crt",
                            "sasl.jaas.config": f'{MODULES[SCRAM]} required username="{USER}" password="{PASSWORD}";'}}


def from_outside(release, certificates, authority, *words, user=USER, password=PASSWORD, stdin="", check=True):
    (certificates.folder / "ca.crt").write_text(authority["ca.crt"])
    settings = client_settings("SASL_SSL", SCRAM, {"ssl.truststore.location": certificates.folder / "ca.crt"}, user, password)
    port = release.namespace.get("service", "cairn-external")["spec"]["ports"][0]["nodePort"]
    return run(*release.namespace.cluster.outside, CAIRN, "-b", f"{certificates.node_address}:{port}", "--command-config",
               write_properties(certificates.folder / "client.properties", settings), *words, stdin=stdin, check=check)


def check_outside_access(release, certificates, authority):
    """The three partitions have different leaders."""
    for partition in range(3):
        from_outside(release, certificates, authority, "produce", "outside", "-p", partition, stdin=f"{partition}\n")
    assert set(from_outside(release, certificates, authority, "consume", "outside", "--exit").split()) == {"0", "1", "2"}
    assert "single" not in from_outside(release, certificates, authority, "topic", "list")


def renew_the_certificate_and_the_ca(release, certificates):
    before = release.incarnations()
    certificates.renew(certificates.issue("old"))
    certificates.renew(certificates.old | {"ca.crt": certificates.both_cas})
    certificates.renew(certificates.new | {"ca.crt": certificates.both_cas})
    certificates.renew(certificates.new)
    check_outside_access(release, certificates, certificates.new)
    assert release.incarnations() == before


def upgrade_and_change_the_password(release, certificates):
    before = release.incarnations()
    release.upgrade(config={"log.retention.bytes": 10_737_418_240})
    release.namespace.set_secret("passwords", {"admin-password": "second&", "node-password": "of nodes"})
    release.await_ready()
    assert not before.items() & release.incarnations().items()
    assert "10737418240" in release.cairn("config", "get", "broker", 0, "log.retention.bytes")
    for password, is_accepted in (("second&", True), ("first&", False)):
        listed = from_outside(release, certificates, certificates.new, "topic", "list", user="admin", password=password, check=False)
        assert ("single" in listed) == is_accepted


def grow_and_shrink(release):
    before = release.incarnations()
    release.upgrade(replicas=5).await_ready()

    def is_even():
        report = release.json("cluster", "balance")
        return not report["balancing"] and len(loads(report)) == 5 and min(loads(report).values()) > 5
    await_state(is_even, "the moves to the new brokers")
    assert {leader["leader"] for leader in release.json("topic", "describe", "single")[0]["partitions"]} >= {3, 4}
    release.upgrade(replicas=3).await_ready()
    assert list(release.brokers()) == release.voters() == [0, 1, 2]
    assert "fewer than three" in release.refusal_of(replicas=1)
    assert len(release.cairn("consume", "single", "--exit", "-f", "%o\\n").split()) == 1000
    assert release.incarnations() == before


def test_a_secured_release_serves_through_its_whole_life(kubernetes, namespace, image, clients_image, folder):
    release = Release(namespace, image, **DECLARED, tls={"enabled": True, "existingSecret": "tls"},
                      auth={"enabled": True, "existingSecret": "passwords"})
    certificates = Certificates(release, folder)
    namespace.set_secret("tls", certificates.old)
    namespace.set_secret("passwords", {"admin-password": "first&", "node-password": "of nodes"})
    namespace.set_secret("writer", {"password": PASSWORD})
    release.upgrade(external={"type": "NodePort", "host": certificates.node_address}).await_ready()
    release.must("test", release.name)
    check_outside_access(release, certificates, certificates.old)
    release.cairn("perf", "produce", "single", "--records", 1000, "--partitioner", "round-robin")
    with kubernetes.namespace() as other:
        start_client_pod(other, clients_image)
        with Load(other, release, client_properties(other, certificates.both_cas)) as load:
            with load.during("the renewals", LONGEST_WAIT):
                renew_the_certificate_and_the_ca(release, certificates)
            with load.during("a rollout", LONGEST_WAIT):
                upgrade_and_change_the_password(release, certificates)
            with load.during("evictions", LONGEST_WAIT):
                release.evict_all()
            with load.during("scaling"):
                grow_and_shrink(release)
            with load.during("the loss of a volume"):
                release.cairn("topic", "delete", "single")
                release.lose_volume(1)
                release.await_ready()
                assert release.voters() == [0, 1, 2]
            load.finish_and_check()
