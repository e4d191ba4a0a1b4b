# SPDX-License-Identifier: Apache-2.0
"""kafka-storage formats the nodes of a dynamic quorum, and two commands change its voters."""
import re

import pytest

from command_line import Cli, KafkaTool
from waiting import wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(10), pytest.mark.cluster(start=False)]
CLUSTER_ID, OTHER_ID = "Y2Fpcm4tdGVzdC1rYWZrYQ", "b3RoZXItdGVzdC1rYWZrYQ"
DIRECTORIES = [f"Y2Fpcm4tdGVzdC1kaXItM{letter}" for letter in "AQg"]
storage = KafkaTool("storage")


def properties_of(node):
    return node.command()[-1]


def format_node(node, *options, cluster_id=CLUSTER_ID, code=0):
    return storage("format", "--config", properties_of(node), "--cluster-id", cluster_id, *options, code=code)


def use_dynamic_quorum(cluster):
    for node in cluster.nodes:
        del node.settings["controller.quorum.voters"]
        node.settings["controller.quorum.bootstrap.servers"] = cluster.bootstrap_controller


def directory_id(node):
    return re.search(r"directory\.id=(\S+)", (node.directory / "data/meta.properties").read_text())[1]


def await_voters(quorum, nodes):
    wanted = ", ".join(f'{{"id": {node.settings["node.id"]}, "directoryId": "{directory_id(node)}", '
                       f'"endpoints": ["CONTROLLER://127.0.0.1:{node.controller_port}"]}}' for node in nodes)
    wait_until(lambda: f"CurrentVoters:          [{wanted}]" in quorum.attempt("describe", "--status").stdout, f"the voters {wanted}")


def change_voters(command, *words):
    """The leader rejects a change until the previous one is committed and the new voter has caught up."""
    def attempt():
        done = command.attempt(*words)
        print(done.stdout, done.stderr)
        return done.returncode == 0 and done.stdout
    return wait_until(attempt, f"the success of {words}")


def test_info_names_unformatted_directories_and_those_of_another_cluster(node):
    first, second = node.directory / "data", node.directory / "second"
    assert f"Found problem:\n  {first} is not formatted." in storage("info", "--config", properties_of(node), code=1)
    format_node(node)
    assert storage("info", "--config", properties_of(node)) == (
        f"Found log directory:\n  {first}\n\n"
        f"Found metadata: {{cluster.id={CLUSTER_ID}, directory.id={directory_id(node)}, node.id=1, version=1}}\n\n")
    node.settings["log.dirs"] = second
    format_node(node, cluster_id=OTHER_ID)
    node.settings["log.dirs"] = f"{first},{second}"
    assert "Mismatched cluster IDs between storage directories." in storage("info", "--config", properties_of(node), code=1)
    meta = second / "meta.properties"
    meta.write_text(meta.read_text().replace(OTHER_ID, CLUSTER_ID).replace("node.id=1", "node.id=2"))
    assert "Mismatched node IDs between storage directories." in storage("info", "--config", properties_of(node), code=1)


@pytest.mark.parametrize("voters, reason", [
    ("1@localhost:70000:{0}", "expected id@host:port:directory"),
    ("4294967297@localhost:9093:{0}", "expected id@host:port:directory"),
    ("-1@localhost:9093:{0}", "expected id@host:port:directory"),
    ("1@:9093:{0}", "expected id@host:port:directory"),
    ("1@localhost:9093:{0},1@localhost:9094:{1}", "Node id 1 was specified more than once"),
    ("", "No voters given")])
def test_invalid_initial_controllers_format_nothing(cluster, node, voters, reason):
    use_dynamic_quorum(cluster)
    assert reason in format_node(node, f"--initial-controllers={voters.format(*DIRECTORIES)}", code=1)
    assert not (node.directory / "data").exists()


def test_a_voter_is_stored_with_the_address_that_others_connect_to(cluster, node):
    def stores(host, *options):
        node.settings["log.dirs"] = node.directory / options[0]
        format_node(node, *options)
        [snapshot] = node.settings["log.dirs"].glob("*/*.checkpoint")
        return b"CONTROLLER" + bytes([len(host) + 1]) + host in snapshot.read_bytes()  # a compact string
    use_dynamic_quorum(cluster)
    assert stores(b"::1", "--initial-controllers", f"1@[::1]:9093:{DIRECTORIES[0]}")
    node.settings["advertised.listeners"] = f"PLAINTEXT://{node.bootstrap},CONTROLLER://localhost:{node.controller_port}"
    assert stores(b"localhost", "--standalone")


@pytest.mark.cluster(size=3)
def test_initial_controllers_form_a_quorum(cluster, cli):
    use_dynamic_quorum(cluster)
    voters = ",".join(f"{cluster.id_of(node)}@127.0.0.1:{node.controller_port}:{directory}"
                      for node, directory in zip(cluster.nodes, DIRECTORIES, strict=True))
    for node in cluster.nodes:
        format_node(node, "--initial-controllers", voters)
    cluster.start()
    assert [directory_id(node) for node in cluster.nodes] == DIRECTORIES
    await_voters(KafkaTool("metadata-quorum", cluster.bootstrap), cluster.nodes)
    assert CLUSTER_ID in cli("cluster", "info")


@pytest.mark.cluster(size=3)
def test_a_standalone_controller_grows_to_three_voters_and_shrinks(cluster):
    use_dynamic_quorum(cluster)
    first, second, third = cluster.nodes
    cli, quorum = Cli(first.bootstrap), KafkaTool("metadata-quorum", first.bootstrap)
    format_node(first, "--standalone")
    add_second = ("--command-config", properties_of(second), "add-controller")
    first.start()
    assert "No directory id found" in quorum(*add_second, code=1)
    for node in (second, third):
        format_node(node, "--no-initial-controllers")
        node.start()

    added = f"controller 2 with directory id {directory_id(second)} and endpoints: CONTROLLER://127.0.0.1:{second.controller_port}\n"
    assert quorum(*add_second, "--dry-run") == f"DRY RUN of adding {added}"
    await_voters(quorum, [first])
    assert change_voters(quorum, *add_second) == f"Added {added}"
    await_voters(quorum, [first, second])
    assert "DuplicateVoterException" in quorum(*add_second, code=1)

    assert "expected HOST:PORT" in cli.attempt("cluster", "add-controller", 3, "--address", "a:1,b:2").stderr
    assert change_voters(cli, "cluster", "add-controller", 3) == "added controller 3 to the voters\n"
    await_voters(quorum, cluster.nodes)

    third.stop()
    assert change_voters(cli, "cluster", "remove-controller", 3) == "removed controller 3 from the voters\n"
    remove_second = ("remove-controller", "--controller-id", 2, "--controller-directory-id")
    assert "VoterNotFoundException" in quorum(*remove_second, directory_id(third), code=1)
    assert change_voters(quorum, *remove_second, directory_id(second)).startswith("Removed KRaft controller 2 ")
    await_voters(quorum, [first])
    third.start()
    change_voters(cli, "cluster", "add-controller", 3, "--address", f"127.0.0.1:{third.controller_port}")
    await_voters(quorum, [first, third])
