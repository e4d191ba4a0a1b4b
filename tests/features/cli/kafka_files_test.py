# SPDX-License-Identifier: Apache-2.0
"""The files that Kafka's tools write or accept work in `cairn`. Kafka's tools write them here, against a Cairn node."""
import json

import pytest

from cairn_process import CAIRN, run
from kafka_process import Toolbox
from needs import need_jars
from waiting import wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(30)]
LONG_NAME, ODD_GROUP = "payments.transactions.settled.v1", 'billing, "east"'


@pytest.fixture(scope="module")
def toolbox(tmp_path_factory):
    need_jars()
    tools = Toolbox(tmp_path_factory.mktemp("tools") / "tools.log")
    yield tools
    tools.close()


def own_tool(name, *words):
    return run(CAIRN, f"kafka-{name}", *words)


@pytest.mark.cluster(offsets_topic_num_partitions=1)
@pytest.mark.parametrize("groups", [["g"], ["g", ODD_GROUP]])
def test_exported_offsets_are_restored(node, cli, folder, toolbox, groups):
    for topic in (LONG_NAME, "t"):
        cli("topic", "create", topic, "--partitions", 1)
        cli("produce", topic, stdin="v\n" * 9)
    reset = ("--bootstrap-server", node.bootstrap, "--reset-offsets", *(word for group in groups for word in ("--group", group)))
    export = (*reset, "--topic", LONG_NAME, "--topic", "t", "--to-offset", 5, "--dry-run", "--export")
    exported = toolbox("consumer-groups", *export)
    assert f'"{LONG_NAME}",0,5' in exported
    assert sorted(own_tool("consumer-groups", *export).split("\n")) == sorted(exported.split("\n"))
    (folder / "offsets.csv").write_text(exported)
    own_tool("consumer-groups", *reset, "--from-file", folder / "offsets.csv", "--execute")
    for group in groups:
        assert cli("consume", LONG_NAME, "t", "--group", group, "--exit", "--format", "%o") == "56785678"


def test_a_saved_assignment_restores_the_log_directories(folder, toolbox, cluster, node, cli):
    node.stop()
    directories = [str(node.directory / name) for name in ("data", "second")]
    node.settings["log.dirs"] = ",".join(directories)
    node.start()
    cli("topic", "create", "t", "--partitions", 1)
    cli("produce", "t", stdin="v\n")
    servers, plan = ("--bootstrap-server", cluster.bootstrap), folder / "plan.json"
    plan.write_text('{"version":1,"topics":[{"topic":"t"}]}')

    def current():
        return toolbox("reassign-partitions", *servers, "--generate", "--topics-to-move-json-file", plan.with_name("topics.json"),
                       "--broker-list", 1).splitlines()[1]
    plan.rename(plan.with_name("topics.json"))
    saved = current()
    [first] = json.loads(saved)["partitions"][0]["log_dirs"]
    moved = saved.replace(first, next(path for path in directories if path != first))
    plan.write_text(moved)
    tool = (*servers, "--reassignment-json-file", plan)
    assert "Successfully started moving log directory" in own_tool("reassign-partitions", *tool, "--execute")
    wait_until(lambda: "completed successfully" in own_tool("reassign-partitions", *tool, "--verify"), "the move")
    assert own_tool("reassign-partitions", *tool, "--verify") == toolbox("reassign-partitions", *tool, "--verify")
    assert current() == moved
    plan.write_text(saved)
    assert f"to {first}" in cli("cluster", "reassign", "--file", plan)
    wait_until(lambda: current() == saved, "the move back")


def test_a_payload_file_provides_the_values(node, cli, folder):
    cli("topic", "create", "t", "--partitions", 1)
    (folder / "payloads").write_text("one;two")
    own_tool("producer-perf-test", "--bootstrap-server", node.bootstrap, "--topic", "t", "--num-records", 100, "--throughput", -1,
             "--payload-file", folder / "payloads", "--payload-delimiter", ";")
    assert set(cli("consume", "t", "--exit").split()) == {"one", "two"}
