# SPDX-License-Identifier: Apache-2.0
"""The profile `backup` of docker/compose.yaml, used as docs/BACKUP.md describes."""
import json
import os
import time

import pytest
from backup_steps import KEYS, await_backup, bucket_url, check_orders, store_image, write_orders

from cairn_process import run
from compose_project import Composition, inspect
from container_image import built_image
from waiting import wait_until

pytestmark = [pytest.mark.long, pytest.mark.seconds(400)]
BROKERS = ("broker-1", "broker-2", "broker-3")


@pytest.fixture(scope="module")
def image(compose):
    with built_image(f"cairn-compose-backup-{os.getpid()}") as name:
        yield name


@pytest.fixture(scope="module")
def store(image):
    with store_image(f"{image}-store", image) as name:
        yield name


def cairn_in(composition, service):
    def cairn(*words, **options):
        return run(*composition.command, "exec", "-T", service, "cairn", *words, env=composition.environment, **options)
    return cairn


def await_cluster(cairn):
    wait_until(lambda: "brokers 3" in cairn("cluster", "health", check=False) or time.sleep(1), "a cluster")


def lose_the_cluster(composition):
    volumes = [mount["Name"] for broker in BROKERS for mount in inspect(composition.container(broker))["Mounts"]
               if mount["Destination"] == "/var/lib/cairn"]
    composition("rm", "--stop", "--force", "backup", *BROKERS)
    run("docker", "volume", "rm", *volumes)


@pytest.mark.parametrize("files, target", [("own_plain", "volume"), ("own_secure", "volume"), ("own_plain", "bucket")])
def test_a_lost_cluster_is_restored(request, compose, image, folder, files, target):
    composition, url = Composition(compose, files, image), "/var/lib/cairn/backup"
    composition.environment.pop("CAIRN_BACKUP_URL", None)
    if target == "bucket":
        url = bucket_url("store")
        composition.environment |= KEYS | {"CAIRN_BACKUP_URL": url}
        (folder / "store.yaml").write_text(json.dumps({"services": {"store": {"image": request.getfixturevalue("store")}}}))
        composition.command += ["--file", folder / "store.yaml"]
    composition.command += ["--profile", "backup"]
    broker = cairn_in(composition, "broker-1")
    with composition:
        if target == "bucket":
            composition("up", "--detach", "store")
        composition("up", "--detach", "--no-build")
        await_cluster(broker)
        write_orders(broker)
        await_backup(cairn_in(composition, "backup"), url)
        assert not composition.failed_containers()

        lose_the_cluster(composition)
        composition("up", "--detach", "--no-build", *BROKERS)
        await_cluster(broker)
        assert "orders" not in composition.topics("broker-1")
        composition("run", "--rm", "-T", "backup", "cairn", "restore", url)
        check_orders(broker)
