# SPDX-License-Identifier: Apache-2.0
"""When `cairn cluster balance --run` ends, and with which result."""
import json
import subprocess

import pytest

from resizing import CONTROLLED, await_copies, await_report, fill
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.staged, pytest.mark.seconds(10), pytest.mark.cluster(start=False, cairn_balancer_enable="false", **CONTROLLED)]
RATE = "replica.alter.log.dirs.io.max.bytes.per.second"


def test_a_run_waits_for_a_move_between_log_directories(cluster, node, cli, folder):
    directories = [node.directory / name for name in ("data", "second")]
    node.settings["log.dirs"] = ",".join(map(str, directories))
    cluster.start()
    fill(cli, "t", 1, 5)
    cli("config", "set", "broker", 1, f"{RATE}=1000")
    [target] = (path for path in directories if not (path / "t-0").exists())
    plan = folder / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": [str(target)]}]}))
    cli("cluster", "reassign", "--file", plan)
    await_copies(cli)
    with cli.in_background("cluster", "balance", "--run") as running:
        with pytest.raises(subprocess.TimeoutExpired):
            running.wait(1)
        cli("config", "set", "broker", 1, f"{RATE}=1000000000")
        assert running.wait(WAIT_SECONDS) == 0
    assert (target / "t-0").exists()


@pytest.mark.cluster(size=3)
def test_a_run_fails_if_a_drain_is_blocked(cluster, cli):
    cluster.start()
    cli("topic", "create", "everywhere", "--assign", "1,2,3")
    cli("config", "set", "broker", 3, "cordoned.log.dirs=*")
    cli("config", "set", "broker", "default", "cairn.balancer.drain=3")
    await_report(cli, lambda report: report["obstacles"], "the obstacle")
    assert cli.json("cluster", "balance", "--run", code=1)["result"] == "blocked"
