# SPDX-License-Identifier: Apache-2.0
"""What monitoring sees while a disk blocks the thread of a data shard."""
import contextlib
import http.client
import struct

import pytest

from fault_shim import SHIM, FaultyDisk, preloaded
from node_metrics import metrics
from waiting import WAIT_SECONDS, wait_until
from wire import FETCH, Client, array, string

pytestmark = [pytest.mark.staged, pytest.mark.cluster(start=False, cairn_data_shards=1)]
FOR_EVER_US = 4_000_000_000
DATA_METRIC = "kafka_server_replicamanager_partitionswithlatetransactionscount"


def readiness(node):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=WAIT_SECONDS)) as connection:
        connection.request("GET", "/health/ready")
        return connection.getresponse().read().decode()


def test_metrics_still_show_the_directories_and_the_quorum(node, cli, folder):
    disk = FaultyDisk(SHIM, folder / "disk")
    node.settings |= {"metadata.log.dir": node.settings["log.dirs"], "log.dirs": disk.root,
                      "cairn.http.listener": f"127.0.0.1:{node.http_port}"}
    node.start(environment=preloaded(disk))
    cli("topic", "create", "t")
    cli("produce", "t", stdin="value\n")
    node.stop()
    node.start(environment=preloaded(disk))  # the record is no longer in memory
    client = Client(node.bootstrap)
    assert client.read_all("t") == [(0, b"value")] and DATA_METRIC in metrics(node)
    disk.set(read_delay_us=FOR_EVER_US)
    wanted = array([string("t") + array([struct.pack(">iqqi", 0, 0, -1, 1 << 20)])])
    client.send(FETCH, 6, struct.pack(">iiiib", -1, 0, 1, 1 << 20, 0) + wanted)
    wait_until(lambda: "a data shard has not responded" in readiness(node), "the blocked shard")
    found = metrics(node)
    assert DATA_METRIC not in found
    assert any(str(disk.root) in labels for samples in found.values() for labels in samples)
    assert found["kafka_controller_kafkacontroller_activecontrollercount"] == {"": 1}
