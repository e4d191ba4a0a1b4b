# SPDX-License-Identifier: Apache-2.0
"""The Deployment of `backup.url` in a secured release, used as docs/KUBERNETES.md describes."""
import pytest
from backup_steps import KEYS, await_backup, bucket_url, check_orders, store_image, write_orders

from kubernetes_cluster import Release, await_state, image_name
from protection import tls_secret
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(900)]
URL = bucket_url("store")
WRITER = "app.kubernetes.io/name=cairn-backup"


def start_store(namespace, base):
    with store_image(image_name("cairn-store"), base) as image:
        namespace.cluster.load_image(image)
    container = {"name": "store", "image": image, "readinessProbe": {"httpGet": {"path": "/minio/health/cluster", "port": 9000}},
                 "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
    namespace.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "store", "labels": {"app": "store"}}, "spec": {
        "containers": [container], "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}}})
    namespace("expose", "pod", "store", "--port", 9000)
    namespace("wait", "--for", "condition=Ready", "pod/store", "--timeout", f"{2 * WAIT_SECONDS}s")


def test_a_lost_release_is_restored(namespace, image, folder):
    def in_writer(*words, **options):
        return namespace("exec", "--stdin", "deployment/cairn-backup", "--", "cairn", *words, **options)

    def install(url):
        release.upgrade(backup={"url": url, "secret": "aws"}).await_ready()
        await_state(lambda: "(exact)" in namespace.attempt("logs", "deployment/cairn-backup").stdout, "the first point")

    start_store(namespace, image)
    namespace.set_secret("aws", KEYS)
    namespace.set_secret("tls", tls_secret(folder, f"*.{namespace.name}.svc.cluster.local"))
    namespace.set_secret("passwords", {"admin-password": "first&", "node-password": "of nodes"})
    release = Release(namespace, image, tls={"enabled": True, "existingSecret": "tls"},
                      auth={"enabled": True, "existingSecret": "passwords"})
    install(URL)
    write_orders(release.cairn)
    await_backup(in_writer, URL)
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in namespace.get("pods", "--selector", WRITER)["items"]] == [0]

    release.must("uninstall", release.name, "--cascade", "foreground", "--wait")
    namespace("delete", "pvc", "--all")
    install(URL.replace("/backup?", "/second?"))
    assert "orders" not in release.cairn("topic", "list")
    in_writer("restore", URL)
    check_orders(release.cairn)
