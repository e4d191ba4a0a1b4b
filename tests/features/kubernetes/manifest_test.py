# SPDX-License-Identifier: Apache-2.0
"""docker/kubernetes.yaml: the upgrade of a cluster that its released version has made, clients in another namespace, and scaling."""
import pytest

from cairn_process import CACHE, ROOT
from container_image import built_image
from kubernetes_cluster import Nodes, await_state, image_name
from needs import skip
from pod_clients import PARTITIONS, PROGRAMS, Load, start_client_pod

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(900)]
RELEASED = CACHE / "cairn-e091ead"


def manifest(source, image):
    text = (source / "docker/kubernetes.yaml").read_text()
    return text.replace("image: cairn\n", f"image: {image}\n").replace("cpu: 500m", "cpu: 50m").replace("cpu: 250m", "cpu: 50m")


def test_the_released_manifest_upgrades_in_place_and_scales(kubernetes, namespace, image, clients_image):
    if not (RELEASED / "bin").exists():
        skip("no earlier releases: run scripts/fetch-clients --releases")
    nodes = Nodes(namespace)
    with built_image(image_name("cairn-released"), RELEASED, RELEASED / "bin") as released:
        kubernetes.load_image(released)
    namespace.apply(manifest(RELEASED, released))
    nodes.await_ready()
    nodes.cairn("topic", "create", "old", *PROGRAMS, "--partitions", PARTITIONS)
    nodes.cairn("perf", "produce", "old", "--records", 5000, "--partitioner", "round-robin")
    namespace.apply(manifest(ROOT, image))
    nodes.await_ready()
    assert len(nodes.cairn("consume", "old", "--exit", "-f", "%o\\n").split()) == 5000
    with kubernetes.namespace() as other:
        start_client_pod(other, clients_image)
        with Load(other, nodes) as load:
            with load.during("evictions", longest_wait=3):
                nodes.evict_all()
            with load.during("scaling"):
                namespace("scale", "statefulset/cairn", "--replicas", 5)
                nodes.await_ready()
                assert list(nodes.brokers()) == [0, 1, 2, 3, 4] and nodes.voters() == [0, 1, 2]
                await_state(lambda: all(nodes.brokers()[id_]["leads"] for id_ in range(3)), "the return of the leaders")
            load.finish_and_check()
