# SPDX-License-Identifier: Apache-2.0
"""The preStop hooks of the chart and of docker/kubernetes.yaml. They run in namespaces of their own, with a mock of the API server,
a hosts file for DNS, and a script for `cairn`."""
import contextlib
import http.server
import json
import os
import shutil
import ssl
import subprocess
import threading

import pytest
import yaml

from cairn_process import ROOT, run
from clusters import Cluster, temporary_folder
from links import listens
from namespaces import in_namespaces
from needs import skip
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(200)]
API, SERVICE = "kubernetes.default.svc", "cairn.shop.svc.cluster.local"
SETTINGS = {"name": "cairn", "namespace": "shop", "domain": "shop.svc.cluster.local", "pools": {"broker": {"count": 3, "firstId": 0}}}
UNAUTHORIZED, FORBIDDEN = (401, '{"kind": "Status", "reason": "Unauthorized"}'), (403, '{"kind": "Status", "reason": "Forbidden"}')
THREE_REPLICAS, NO_REPLICAS = (200, '{"kind": "Scale", "spec": {"replicas": 3}}'), (200, '{"kind": "Scale", "spec": {}}')
DELETED = 404, '{"kind": "Status", "reason": "NotFound", "details": {"group": "apps", "kind": "statefulsets"}}'
MOCK_CAIRN = """#!/bin/bash
cd "${0%/*}"
[[ $* != *--help* ]] || exec cat help
{ read -r code && cat; } <answer
echo "$*" >>calls
exit "$code"
"""


class Pod:
    """The files and services that a hook sees. Unless a test changes them, the release exists and `can-stop` says no."""

    def __init__(self, folder):
        self.folder, self.response, self.hook = folder, THREE_REPLICAS, None
        account = folder / "var/run/secrets/kubernetes.io/serviceaccount"
        for path in (account, folder / "var/lib/cairn", folder / "chart"):
            path.mkdir(parents=True)
        for name in ("common.sh", "stop.sh"):
            (folder / "chart" / name).write_text(self.relocate((ROOT / "packaging/helm/cairn/scripts" / name).read_text()))
        for name, text in {"chart/cluster.json": json.dumps(SETTINGS), "var/lib/cairn/meta.properties": "", account / "token": "token",
                           "cairn": MOCK_CAIRN, "help": "info can-stop", "calls": "", "hosts": "",
                           "nsswitch.conf": "hosts: files\n"}.items():
            (folder / name).write_text(text)
        (folder / "cairn").chmod(0o755)
        for name in ("hosts", "nsswitch.conf"):
            run("mount", "--bind", folder / name, f"/etc/{name}")
        run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", f"/CN={API}", "-addext", f"subjectAltName=DNS:{API}",
            "-keyout", folder / "key.pem", "-out", account / "ca.crt")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(account / "ca.crt", folder / "key.pem")
        self.resolve(API, SERVICE, "cairn-1.cairn")
        self.answer(1, "NO")

    def relocate(self, script):
        for old, new in (("/tmp/", "/"), ("/etc/cairn/", "/"), ("/var/", "/var/"), ("/proc/1/fd/2", "/log")):
            script = script.replace(old, f"{self.folder}{new}")
        return script

    def resolve(self, *names, address="127.0.0.2"):
        """One write of a fixed length, so that no lookup sees an empty file."""
        with open(self.folder / "hosts", "r+") as file:
            file.write("".join(f"{'127.0.0.1' if name == API else address} {name}\n" for name in names).ljust(500, "\n"))

    def answer(self, code, text):
        (self.folder / "next").write_text(f"{code}\n{text}\n")
        (self.folder / "next").rename(self.folder / "answer")

    def start(self, *arguments):
        environment = {"PATH": f"{self.folder}:{os.environ['PATH']}", "POD_NAME": "cairn-1", "POOL": "broker", "KAFKA_NODE_ID": "1"}
        self.hook = subprocess.Popen(["bash", *(arguments or [self.folder / "chart/stop.sh"])], env=environment)

    def start_manifest(self):
        *_, stateful_set = yaml.safe_load_all((ROOT / "docker/kubernetes.yaml").read_text())
        command = stateful_set["spec"]["template"]["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]
        self.start("-c", self.relocate(command[2]))

    def count(self, name, text):
        return (self.folder / name).read_text().count(text) if (self.folder / name).exists() else 0

    def assert_waits(self, name="calls", text="can-stop"):
        """The hook completes a whole round that began after this call, and goes on."""
        before = self.count(name, text)
        wait_until(lambda: self.hook.poll() is not None or self.count(name, text) >= before + 3, "more rounds of the hook")
        assert self.hook.poll() is None, (self.response, (self.folder / "log").read_text())

    def assert_ends(self):
        assert self.hook.wait(WAIT_SECONDS) == 0


@contextlib.contextmanager
def mock_pod(serves_clients=True):
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            assert self.path == "/apis/apps/v1/namespaces/shop/statefulsets/cairn/scale"
            status, body = pod.response
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body.encode())

    if not shutil.which("jq") or not shutil.which("curl"):
        skip("no jq or curl")
    with temporary_folder() as folder, contextlib.ExitStack() as stack:
        pod = Pod(folder)
        servers = [http.server.HTTPServer(("127.0.0.1", 443), Handler)]
        servers[0].socket = pod.tls.wrap_socket(servers[0].socket, server_side=True)
        if serves_clients:
            servers.append(http.server.HTTPServer(("127.0.0.1", 9092), http.server.BaseHTTPRequestHandler))
        for server in servers:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            stack.callback(server.server_close)
            stack.callback(server.shutdown)
        try:
            yield pod
        finally:
            if pod.hook:
                pod.hook.kill()
                pod.hook.wait()


@in_namespaces
def test_a_response_that_gives_no_number_of_replicas_does_not_skip_the_check():
    with mock_pod() as pod:
        pod.start()
        pod.assert_waits()
        for response in (UNAUTHORIZED, FORBIDDEN, (404, "404 page not found"), (200, "{}"), (200, '{"kind": "Sca'), (503, "")):
            pod.response = response
            pod.assert_waits()
        pod.resolve()
        pod.assert_waits()
        pod.answer(0, "yes")
        pod.assert_ends()


@in_namespaces
def test_a_token_that_is_rejected_from_the_start_is_no_removal():
    with mock_pod() as pod:
        pod.response = UNAUTHORIZED
        pod.start()
        pod.assert_waits("log", "status is 401")
        pod.resolve(API)
        pod.assert_ends()


@pytest.mark.parametrize("response, names, address", [
    (NO_REPLICAS, [API, SERVICE], "127.0.0.2"), (DELETED, [API, SERVICE], "127.0.0.2"), (FORBIDDEN, [API], ""),
    (UNAUTHORIZED, [API, SERVICE], "127.0.0.3")], ids=["scaled_to_zero", "deleted", "uninstalled", "installed_again"])
@in_namespaces
def test_the_end_of_the_whole_cluster_ends_the_wait(response, names, address):
    with mock_pod() as pod:
        pod.start()
        pod.assert_waits()
        pod.response = response
        pod.resolve(*names, address=address)
        pod.assert_ends()


@pytest.mark.parametrize("start", [Pod.start, Pod.start_manifest], ids=["chart", "manifest"])
@in_namespaces
def test_a_command_that_fails_permits_no_stop(start):
    with mock_pod() as pod:
        start(pod)
        for code, text in ((2, "cairn: cannot read client.properties"), (137, "")):
            pod.answer(code, text)
            pod.assert_waits()
        pod.answer(2, "cairn: there is no node 1; the nodes are 0, 2")
        pod.assert_ends()
        pod.answer(2, "cairn: unknown command")
        (pod.folder / "help").write_text("info health")
        start(pod)
        pod.assert_ends()


@in_namespaces
def test_the_manifest_tells_a_deleted_service_from_a_failure_of_dns():
    with mock_pod() as pod:
        pod.resolve()
        pod.start_manifest()
        pod.assert_waits()
        pod.resolve(API)
        pod.assert_ends()


@in_namespaces
def test_a_node_without_clients_and_without_a_quorum_may_stop():
    with mock_pod(serves_clients=False) as pod, Cluster(pod.folder / "nodes", 3) as cluster:
        own = cluster.nodes[0]
        own.port, own.http_port = 9092, 9404
        own.settings |= {"listeners": f"PLAINTEXT://{own.bootstrap},CONTROLLER://127.0.0.1:{own.controller_port}",
                         "cairn.http.listener": "127.0.0.1:9404"}
        cluster.start()
        while cluster.active() is own:  # a former follower remembers its leader after a restart
            own.stop()
            own.start()
        for other in cluster.nodes[1:]:
            other.kill()
        pod.start()
        for _ in range(5):  # longer than the hook observes an idle node
            pod.assert_waits()
        own.kill()
        own.spawn()
        wait_until(lambda: listens(9404), "the HTTP server")
        pod.assert_ends()
        assert pod.count("log", "has no quorum leader") == 1 and own.process.poll() is None
