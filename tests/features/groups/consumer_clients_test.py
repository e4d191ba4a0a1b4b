# SPDX-License-Identifier: Apache-2.0
"""Java, confluent-kafka, franz-go and `cairn consume` share one group on three nodes. It is converted from the classic protocol
to the consumer protocol (KIP-848) and back, member by member. In between, each node is killed with SIGKILL once."""
import contextlib
import json
import subprocess

import pytest

from cairn_process import CAIRN, GO_CLIENT, PYTHON, ROOT
from kafka_process import TOOLS, java, tool
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]
CLIENTS = ROOT / "tests/clients"
PARTITIONS, GROUP = 12, "workers"


class Members:
    def __init__(self, cluster, cli, stack):
        self.cluster, self.cli, self.stack, self.running, self.produced = cluster, cli, stack, {}, set()

    def start(self, kind, protocol, *more):
        bootstrap = self.cluster.bootstrap
        heartbeats = ("--command-property", "heartbeat.interval.ms=500") if protocol == "classic" else ()
        command = {
            "java": java(TOOLS["console-consumer"], "--bootstrap-server", bootstrap, "--topic", "work", "--group", GROUP,
                         "--from-beginning", "--command-property", f"group.protocol={protocol}", *heartbeats),
            "python": [PYTHON, CLIENTS / "python/group_member.py", bootstrap, GROUP, protocol, *(more or ["work"])],
            "go": [GO_CLIENT, bootstrap, "member", protocol, GROUP, "work"],
            "cairn": [CAIRN, "-b", bootstrap, "consume", "work", "--group", GROUP, "--group-protocol", protocol]}[kind]
        output = self.stack.enter_context(open(self.cluster.directory / f"{kind}-{protocol}.out", "ab"))
        process = self.running[kind, protocol] = subprocess.Popen(command, stdout=output)
        self.stack.callback(lambda: (process.kill(), process.wait()))

    def stop(self, kind, protocol):
        process = self.running.pop((kind, protocol))
        process.terminate()
        assert process.wait(WAIT_SECONDS) in (0, 143), (kind, protocol, process.returncode)

    def described(self):
        ended = [member for member, process in self.running.items() if process.poll() is not None]
        assert not ended, f"{ended} exited"
        done = self.cli.attempt("group", "describe", GROUP, "--json")
        return json.loads(done.stdout)[0] if done.returncode == 0 else None

    def expect(self, group_type):
        """The group becomes stable with partitions for all members, and new records of every partition are consumed."""
        def is_stable():
            group = self.described()
            owners = [row["member"] for row in group["partitions"] if row["member"]] if group else []
            return (len(owners) == PARTITIONS and len(set(owners)) == len(self.running) and
                    (group["state"], group["type"]) == ("Stable", group_type) and group)
        group = wait_until(is_stable, f"a stable {group_type} group of {list(self.running)}")
        for partition in range(PARTITIONS):
            value = str(len(self.produced))
            self.cli("produce", "work", "--partition", partition, stdin=value + "\n")
            self.produced.add(value)

        def consumed():
            return {line for file in self.cluster.directory.glob("*.out") for line in file.read_text().split()}
        wait_for_records(lambda: self.described() and self.produced <= consumed(), "all records")
        return group


@pytest.fixture
def members(cluster, cli):
    with contextlib.ExitStack() as stack:
        yield Members(cluster, cli, stack)


@pytest.mark.cluster(size=3, start=False, offsets_topic_num_partitions=3)
def test_a_group_of_four_clients_is_converted_and_survives_failovers(cluster, cli, members):
    need_jars()
    need_clients(PYTHON, GO_CLIENT)
    cluster.start()
    cli("topic", "create", "work", "--partitions", PARTITIONS)
    for kind in ("java", "python", "cairn"):
        members.start(kind, "classic")
    members.expect("classic")
    for kind, *more in (("java",), ("python", "^wo.*"), ("cairn",)):
        members.stop(kind, "classic")
        members.start(kind, "consumer", *more)
        members.expect("consumer")
    members.start("go", "consumer")
    before = members.expect("consumer")
    coordinators = set()
    for node in cluster.nodes:
        node.kill()
        after = members.expect("consumer")
        assert after["epoch"] == before["epoch"], "a failover must not cause a rebalance"
        coordinators.add(after["coordinator"])
        node.start()
        cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert len(coordinators) > 1, coordinators
    state = tool("consumer-groups", "--bootstrap-server", cluster.bootstrap, "--describe", "--group", GROUP, "--state", "--verbose")
    assert state.split()[-5:] == ["uniform", "Stable", str(after["epoch"]), str(after["epoch"]), "4"], state
    members.stop("go", "consumer")
    for kind, group_type in (("python", "consumer"), ("cairn", "consumer"), ("java", "classic")):
        members.start(kind, "classic")
        members.expect("consumer")
        members.stop(kind, "consumer")
        members.expect(group_type)
