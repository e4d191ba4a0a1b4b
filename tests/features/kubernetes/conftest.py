# SPDX-License-Identifier: Apache-2.0
"""The cluster and the images of the tests in Kubernetes."""
import os
import shutil
import subprocess

import pytest

from cairn_process import run
from container_image import built_image, need_engine, succeeds
from kubernetes_cluster import KUBE, Kubernetes, image_name
from needs import need_jars, skip
from pod_clients import build_clients_image


@pytest.fixture(scope="session")
def kubernetes(tmp_path_factory):
    """The cluster of CAIRN_KUBE_CONTEXT, or else a temporary one. The user's current context is never used."""
    need_engine()
    if context := os.environ.get("CAIRN_KUBE_CONTEXT"):
        yield Kubernetes.of_context(context)
        return
    if os.geteuid() != 0 or not shutil.which("micromamba") or not os.path.isdir("/sys/fs/cgroup/memory"):
        skip("no Kubernetes: set CAIRN_KUBE_CONTEXT, or provide root, micromamba and cgroup v1")
    os.environ["KUBE_DIR"] = str(tmp_path_factory.mktemp("kube") / "node")
    try:
        run(KUBE, "start", seconds=1200)
        yield Kubernetes.of_own_node()
    finally:
        subprocess.run([KUBE, "stop"], check=False)


@pytest.fixture(scope="session")
def image(kubernetes):
    with built_image(image_name("cairn")) as name:
        kubernetes.load_image(name)
        yield name


@pytest.fixture(scope="session")
def clients_image(kubernetes, image):
    need_jars()
    build_clients_image(name := image_name("cairn-clients"), image)
    kubernetes.load_image(name)
    yield name
    succeeds("docker", "image", "rm", name)


@pytest.fixture
def namespace(kubernetes, request):
    failed_before = request.session.testsfailed
    with kubernetes.namespace() as created:
        yield created
        if request.session.testsfailed > failed_before:
            created.print_state()
