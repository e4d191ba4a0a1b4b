# SPDX-License-Identifier: Apache-2.0
"""`cairn cluster health` fails while the cluster cannot use its store."""
import json
import shutil

import pytest
from tiered_topics import LOCAL_START, TieredTopic, use_store

from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.cluster(start=False)


def store_problem(cli):
    """The text of the problem. Fails if the cluster is reported as healthy."""
    problems = json.loads(cli("cluster", "health", "--json", code=1))["problems"]
    return "".join(problem["what"] for problem in problems if problem["kind"] == "remote_storage")


def test_a_copied_directory_is_never_healthy_before_it_claims_the_store(cluster, node, cli, folder):
    use_store(cluster, f"file://{folder}")
    topic = TieredTopic(cluster, cli).fill(150)
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    node.stop()
    node.settings["log.dirs"] = shutil.copytree(node.directory / "data", node.directory / "new-disk")
    node.start()
    cli("doctor", "--sample", 0, code=1)
    wait_until(lambda: "cairn tiering claim" in store_problem(cli), "the remedy")
    cli("tiering", "claim")
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    topic.write(200)
    topic.await_offset(LOCAL_START, 200)


def test_a_failing_store_is_not_healthy(cluster, cli, folder):
    (store := folder / "store").mkdir()
    use_store(cluster, f"file://{store}")
    TieredTopic(cluster, cli).fill(150)
    away = store.rename(folder / "away")
    store.write_text("not a folder")
    wait_until(lambda: "cannot use remote storage" in cli.attempt("cluster", "health").stdout, "the failure")
    assert str(store) in store_problem(cli)
    store.unlink()
    away.rename(store)
    cli("cluster", "health", "--wait", WAIT_SECONDS)
