# SPDX-License-Identifier: Apache-2.0
"""A Kubernetes cluster through kubectl and helm, and releases of the chart in it. See CONTRIBUTING.md for the variables."""
import contextlib
import json
import os
import pathlib
import shlex
import subprocess
import time
import uuid

from cairn_process import ROOT, run
from waiting import WAIT_SECONDS, wait_until

CHART = ROOT / "packaging/helm/cairn"
KUBE = pathlib.Path(__file__).with_name("kube")
SECONDS = 4 * WAIT_SECONDS


def image_name(name):
    return f"{os.environ.get('CAIRN_KUBE_IMAGE_PREFIX', '')}{name}:t{uuid.uuid4().hex[:8]}"


def await_state(condition, what):
    """Each look is a request to the API server, so they are a second apart."""
    return wait_until(lambda: condition() or time.sleep(1), what, SECONDS)


class Kubernetes:
    """`outside` is the prefix of a command that runs outside the pods, but reaches node ports."""

    def __init__(self, kubectl, helm, outside, load):
        self.kubectl, self.helm, self.outside, self.load = kubectl, helm, outside, load

    @classmethod
    def of_context(cls, context):
        return cls(["kubectl", "--context", context], ["helm", "--kube-context", context], [], os.environ["CAIRN_KUBE_LOAD"])

    @classmethod
    def of_own_node(cls):
        return cls([KUBE, "kubectl"], [KUBE, "helm"], [KUBE, "run"], f'docker save "$1" | {shlex.quote(str(KUBE))} load-image -')

    def load_image(self, image):
        run("bash", "-o", "pipefail", "-c", self.load, "load", image, seconds=SECONDS)

    @contextlib.contextmanager
    def namespace(self):
        """A new namespace that enforces the Pod Security level "restricted"."""
        namespace = Namespace(self, f"cairn-test-{uuid.uuid4().hex[:8]}")
        namespace.apply({"apiVersion": "v1", "kind": "Namespace",
                         "metadata": {"name": namespace.name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        try:
            yield namespace
        finally:
            run(*self.kubectl, "delete", "namespace", namespace.name, "--wait=false")


class Namespace:
    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name

    def command(self, *words):
        return [str(word) for word in (*self.cluster.kubectl, "--namespace", self.name, *words)]

    def __call__(self, *words, **options):
        return run(*self.command(*words), seconds=SECONDS + 60, **options)

    def attempt(self, *words, stdin=""):
        return subprocess.run(self.command(*words), input=stdin, capture_output=True, text=True, timeout=SECONDS)

    def get(self, *words):
        return json.loads(self("get", *words, "--output", "json"))

    def apply(self, manifest):
        self("apply", "--filename", "-", stdin=manifest if isinstance(manifest, str) else json.dumps(manifest))

    def set_secret(self, name, files):
        self.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": files})

    def print_state(self):
        print(self.attempt("get", "pods,jobs", "--output", "wide").stdout)
        print(*self.attempt("get", "events", "--field-selector", "type=Warning").stdout.splitlines()[-15:], sep="\n")
        for pod in self.attempt("get", "pods", "--output", "name").stdout.split():
            print(f"--- the end of the log of {pod}\n{self.attempt('logs', pod, '--tail', 25).stdout}")


class Nodes:
    """The pods of a StatefulSet of Cairn."""

    def __init__(self, namespace, name="cairn"):
        self.namespace, self.name = namespace, name
        self.bootstrap = f"{name}.{namespace.name}:9092"

    def cairn(self, *words, pod=0, stdin=""):
        return self.namespace("exec", "--stdin", f"{self.name}-{pod}", "--", "cairn", *words, stdin=stdin)

    def json(self, *words):
        return json.loads(self.cairn(*words, "--json"))

    def pods(self):
        """{index: pod}"""
        pods = self.namespace.get("pods", "--selector", "apps.kubernetes.io/pod-index")["items"]
        return {int(parts[2]): pod for pod in pods if (parts := pod["metadata"]["name"].rpartition("-"))[0] == self.name}

    def incarnations(self):
        """Changes whenever a pod is replaced or its container restarts."""
        return {index: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"])
                for index, pod in self.pods().items()}

    def brokers(self):
        return {broker["id"]: broker for broker in self.json("cluster", "info")["brokers"]}

    def voters(self):
        return sorted(voter["node"] for voter in self.json("cluster", "quorum")["voters"])

    def log(self, index):
        return self.namespace.attempt("logs", f"{self.name}-{index}").stdout

    def await_ready(self):
        def is_ready():
            found = self.namespace.get("statefulset", self.name)
            status, pods = found["status"], self.pods().values()
            return (status.get("observedGeneration") == found["metadata"]["generation"] and len(pods) == found["spec"]["replicas"] and
                    all(pod["metadata"]["labels"]["controller-revision-hash"] == status["updateRevision"] and
                        "deletionTimestamp" not in pod["metadata"] and
                        any(one["ready"] for one in pod["status"].get("containerStatuses", [])) for pod in pods))
        await_state(is_ready, f"the readiness of {self.name}")
        self.cairn("cluster", "health", "--wait", WAIT_SECONDS)

    def refresh_volumes(self):
        """A change of a pod makes the kubelet update its Secrets and ConfigMaps at once."""
        self.namespace("annotate", "pods", *(f"{self.name}-{index}" for index in self.pods()), "--overwrite", f"refresh={uuid.uuid4()}")

    def try_to_evict(self, index):
        pod = f"{self.name}-{index}"
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
        done = self.namespace.attempt("create", "--raw", f"/api/v1/namespaces/{self.namespace.name}/pods/{pod}/eviction", "--filename", "-",
                                      stdin=json.dumps(eviction))
        assert done.returncode == 0 or "disruption budget" in done.stderr, done.stderr
        return done.returncode == 0

    def evict_all(self):
        """Each as soon as the disruption budget allows it, like a drain of their machines."""
        for index in sorted(self.pods()):
            await_state(lambda index=index: self.try_to_evict(index), f"the eviction of pod {index}")
        self.await_ready()

    def lose_volume(self, index):
        pod = f"{self.name}-{index}"

        def claim():
            return self.namespace.attempt("get", "pvc", f"data-{pod}", "--output", "jsonpath={.metadata.uid}").stdout
        before = claim()
        self.namespace("delete", "pvc", f"data-{pod}", "--wait=false")
        self.namespace("delete", "pod", pod)
        await_state(lambda: claim() not in ("", before), "a new volume")


class Release(Nodes):
    def __init__(self, namespace, image, name="cairn", **values):
        super().__init__(namespace, name)
        repository, _, tag = image.rpartition(":")
        self.values = {"image": {"repository": repository, "tag": tag},
                       "resources": {"requests": {"cpu": "50m", "memory": "128Mi"}}} | values

    def helm(self, *words, values=None):
        command = [*self.namespace.cluster.helm, "--namespace", self.namespace.name, *words, *(["--values", "-"] if values else [])]
        return subprocess.run(list(map(str, command)), input=json.dumps(values), capture_output=True, text=True, timeout=SECONDS + 60)

    def must(self, *words, **options):
        done = self.helm(*words, **options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def upgrade(self, **changes):
        """Also installs."""
        self.values |= changes
        self.must("upgrade", "--install", self.name, CHART, "--timeout", f"{SECONDS}s", values=self.values)
        return self

    def refusal_of(self, **changes):
        """The log of the job that fails this upgrade."""
        assert self.helm("upgrade", self.name, CHART, values=self.values | changes).returncode != 0
        selector = f"app.kubernetes.io/name=cairn-job,app.kubernetes.io/instance={self.name}"
        log = self.namespace("logs", "--selector", selector, "--tail", 20)
        self.namespace("delete", "jobs", "--selector", selector, "--cascade=foreground")
        return log

    def apply(self, **changes):
        """Without Helm's hooks and release record."""
        self.values |= changes
        self.namespace.apply(self.must("template", self.name, CHART, "--skip-tests", values=self.values))
        return self
