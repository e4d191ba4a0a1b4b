# SPDX-License-Identifier: Apache-2.0
"""Other layouts of the Helm chart, installation without Helm, and the procedures of docs/KUBERNETES.md."""
import json
import re

import pytest

from kubernetes_cluster import Nodes, Release, await_state
from pod_clients import PARTITIONS, PROGRAMS, Load, start_client_pod
from protection import tls_secret
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(600)]
QUICK = {"restartDelaySeconds": 2}
LINES = "".join(f"{number}\n" for number in range(100))


def fill(release, topic, *options):
    release.cairn("topic", "create", topic, "--partitions", 10, *options)
    release.cairn("produce", topic, "--partitioner", "round-robin", stdin=LINES)


def assert_whole(release, topic):
    assert sorted(release.cairn("consume", topic, "--exit").split()) == sorted(LINES.split())


def test_one_node_grows_to_three_and_five_controllers_beside_another_release(namespace, image):
    first, second = (Release(namespace, image, name, replicas=1, **QUICK).upgrade() for name in ("cairn", "cairn-second"))
    for release in (first, second):
        release.await_ready()
        release.must("test", release.name)
    assert first.json("cluster", "info")["cluster_id"] != second.json("cluster", "info")["cluster_id"]
    second.must("uninstall", second.name)
    fill(first, "early")
    before = first.incarnations()[0]
    first.upgrade(replicas=3).await_ready()
    await_state(lambda: all(broker["replicas"] for broker in first.brokers().values()), "the moves to the new brokers")
    assert first.voters() == [0, 1, 2] and first.incarnations()[0] == before
    first.cairn("cluster", "reassign", "--all", "--brokers", "0,1,2", "--replication-factor", 3, "--wait")
    first.upgrade(replicas=5).await_ready()
    first.upgrade(controllers={"count": 5}).await_ready()
    assert first.voters() == [0, 1, 2, 3, 4]
    assert "controllers.count cannot be lowered" in first.refusal_of(controllers={"count": 3})
    first.cairn("topic", "create", "wide", "--replicas", 4)
    assert "more than 3 replicas: wide" in first.refusal_of(replicas=3)
    first.cairn("topic", "delete", "wide")
    first.upgrade(replicas=3).await_ready()
    assert list(first.brokers()) == first.voters() == [0, 1, 2]
    assert_whole(first, "early")


def test_kubectl_apply_installs_provisions_and_scales(namespace, image):
    release = Release(namespace, image, replicas=5, topics=[{"name": "declared", "partitions": 2}], **QUICK).apply()
    release.await_ready()
    release.apply(topics=[{"name": "declared", "partitions": 4, "replicas": 2}])
    namespace("wait", "--for", "condition=Complete", "jobs", "--all", "--timeout", f"{2 * WAIT_SECONDS}s")
    assert [(topic["partitions"], topic["replicas"]) for topic in release.json("topic", "list")] == [(4, 2)]
    fill(release, "single", "--replicas", 1)
    release.apply(replicas=3).await_ready()
    assert list(release.brokers()) == [0, 1, 2]
    assert_whole(release, "single")
    namespace("scale", "statefulset/cairn", "--replicas", 1)
    await_state(lambda: all("fewer than three" in release.log(index) for index in (1, 2)), "the refusal to stop")
    assert_whole(release, "single")
    namespace("scale", "statefulset/cairn", "--replicas", 6)
    await_state(lambda: "do not scale the StatefulSet directly" in release.log(5), "the wait of a pod without a Service")
    namespace("scale", "statefulset/cairn", "--replicas", 3)
    release.await_ready()
    assert list(release.brokers()) == [0, 1, 2]


def test_dedicated_controllers_racks_and_late_load_balancers(namespace, image):
    release = Release(namespace, image, controllers={"dedicated": True}, rackFromNodeLabel="kubernetes.io/os", **QUICK,
                      external={"type": "LoadBalancer", "annotations": {"example.com/broker": "{id}"}}).upgrade()
    try:
        for index in range(3):
            await_state(lambda index=index: re.search("waiting for an address|ready node.id", release.log(index)), "a start")
            if not namespace.get("service", f"cairn-{index}-external")["status"]["loadBalancer"]:
                namespace("patch", "service", f"cairn-{index}-external", "--subresource", "status", "--patch",
                          json.dumps({"status": {"loadBalancer": {"ingress": [{"hostname": f"broker-{index}.example"}]}}}))
        release.await_ready()
        assert release.voters() == [1000, 1001, 1002]
        assert {broker["rack"] for broker in release.brokers().values()} == {"linux"}
        assigned = namespace.get("service", "cairn-1-external")["status"]["loadBalancer"]["ingress"][0]
        advertised = release.cairn("config", "get", "broker", 1, "advertised.listeners")
        assert f"EXTERNAL://{assigned.get('hostname') or assigned['ip']}:9094" in advertised
        fill(release, "t")
        assert "controllers.dedicated cannot be changed" in release.refusal_of(controllers={"dedicated": False})
        Nodes(namespace, "cairn-controller").evict_all()
        assert_whole(release, "t")
    finally:
        release.must("uninstall", release.name)  # the ClusterRole is outside the namespace


def test_volumes_outlast_the_release_and_one_of_them_restores_the_cluster(namespace, image):
    release = Release(namespace, image, **QUICK).upgrade()
    release.await_ready()
    fill(release, "t")
    namespace("delete", "statefulset", "cairn", "--cascade=orphan")
    before = release.incarnations()
    release.upgrade(storage={"size": "30Gi"}).await_ready()
    assert release.incarnations() == before
    release.must("uninstall", release.name)
    await_state(lambda: not release.pods(), "the end of the pods")
    namespace("delete", "pvc", "data-cairn-1", "data-cairn-2")
    release.upgrade(stopped=["cairn-0"])
    await_state(lambda: "the Helm value stopped" in release.log(0), "the wait of the stopped pod")
    release.cairn("log", "rescue", "--yes", "/var/lib/cairn")
    release.upgrade(stopped=[])
    await_state(lambda: release.refresh_volumes() or all("ready node.id" in release.log(index) for index in range(3)), "the start")
    release.cairn("cluster", "elect", "unclean", "--all")
    release.await_ready()
    assert release.voters() == [0, 1, 2]
    assert_whole(release, "t")


def test_security_is_enabled_by_installing_again(namespace, image, folder):
    release = Release(namespace, image, **QUICK).upgrade()
    release.await_ready()
    fill(release, "t")
    namespace.set_secret("tls", tls_secret(folder, f"*.{namespace.name}.svc.cluster.local"))
    namespace.set_secret("passwords", {"admin-password": '"\\ &', "node-password": "of nodes"})
    for change in ({"tls": {"enabled": True, "existingSecret": "tls"}}, {"auth": {"enabled": True, "existingSecret": "passwords"}}):
        assert "uninstall the release" in release.refusal_of(**change)
        release.must("uninstall", release.name)
        await_state(lambda: not release.pods(), "the end of the pods")
        release.upgrade(**change).await_ready()
        assert_whole(release, "t")
        assert namespace.attempt("exec", "cairn-0", "--", "env", "CAIRN_COMMAND_CONFIG=", "cairn", "topic", "list").returncode != 0


def test_the_metrics_require_the_token_of_a_secret(namespace, image):
    def status(token):
        return namespace("exec", "cairn-0", "--", "curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}",
                         "--noproxy", "*", "--oauth2-bearer", token, "http://127.0.0.1:9404/metrics")
    namespace.set_secret("scrape", {"token": "\n"})
    release = Release(namespace, image, replicas=1, monitoring={"tokenSecret": "scrape"}, **QUICK).apply()
    await_state(lambda: "monitoring.tokenSecret is empty" in release.log(0), "the refusal to start")
    namespace.set_secret("scrape", {"token": "s3cret\n"})
    namespace("delete", "pod", "cairn-0")
    release.await_ready()
    assert (status("wrong"), status("s3cret")) == ("401", "200")


def test_a_rollout_waits_while_another_pod_is_down(namespace, image, clients_image):
    release = Release(namespace, image, **QUICK).upgrade()
    release.await_ready()
    fill(release, "t")
    for library in PROGRAMS:
        release.cairn("topic", "create", library, "--partitions", PARTITIONS)
    start_client_pod(namespace, clients_image)
    with Load(namespace, release) as load:
        release.upgrade(stopped=["cairn-0"])
        release.refresh_volumes()
        namespace("delete", "pod", "cairn-0")
        before = release.incarnations()[2]
        with load.during("the refused rollout"):
            release.upgrade(podAnnotations={"changed": "yes"})
            await_state(lambda: "the controller quorum would stop" in release.log(2), "the refusal of the stop")
        assert release.incarnations()[2] == before
        release.cairn("produce", "t", pod=1, stdin="during\n")
        with load.during("the rollout"):
            release.upgrade(stopped=[])
            release.refresh_volumes()
            release.await_ready()
        load.finish_and_check()
    assert release.incarnations()[2] != before
    assert len(release.cairn("consume", "t", "--exit").split()) == 101
