# SPDX-License-Identifier: Apache-2.0
"""Commands that describe the same thing agree with each other."""
import contextlib
import struct

import pytest

from command_line import Cli
from node_metrics import metrics
from protection import PASSWORD, add_authorizer, client_settings, write_properties
from waiting import WAIT_SECONDS, wait_until
from wire import DELETE_RECORDS, Client, array, string

pytestmark = pytest.mark.seconds(10)


@pytest.mark.cluster(start=False)
def test_the_lag_counts_no_deleted_records(node, cli):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    cli("topic", "create", "t")
    cli("produce", "t", stdin="record\n" * 1000)
    cli("group", "reset", "g", "--topic", "t", "--to", 10)
    with contextlib.closing(Client(node.bootstrap)) as client:
        client.call(DELETE_RECORDS, 0, array([string("t") + array([struct.pack(">iq", 0, 900)])]) + struct.pack(">i", WAIT_SECONDS * 1000))
    assert cli.json("group", "describe", "g")[0]["partitions"][0]["lag"] == 100
    assert list(wait_until(lambda: metrics(node).get("cairn_group_lag_records"), "the metric").values()) == [100]


@pytest.mark.cluster(start=False)
def test_health_names_a_missing_permission(node):
    address = add_authorizer(node, limited=PASSWORD)
    node.start()
    file = write_properties(node.directory / "client.properties", client_settings("SASL_PLAINTEXT", "PLAIN", user="limited"))
    done = Cli(address, "--command-config", file).attempt("cluster", "health")
    assert done.returncode == 1 and "Describe permission on the cluster" in done.stderr and "quorum" not in done.stdout, done
