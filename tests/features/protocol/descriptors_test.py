# SPDX-License-Identifier: Apache-2.0
"""A node that may open few files, with more partitions written to and more clients than fit: it turns
clients away and says so, goes on serving the others, and no directory of it goes offline."""
import re

import pytest

from waiting import wait_until
from wire import API_VERSIONS, Client, record_batch

FILES, PARTITIONS, CLIENTS = 200, 120, 300
# Each checkpoint takes a file of its own for a moment.
OFTEN = {f"{what}_checkpoint_interval_ms": 50 for what in ("log_flush_offset", "log_flush_start_offset", "replica_high_watermark")}


def is_served(client):
    try:
        client.call(API_VERSIONS, 0, b"")
        return True
    except OSError:
        client.close()
        return False


def write_to_all(client, value):
    for partition in range(PARTITIONS):
        code, _ = client.produce("t", partition, record_batch([value]))
        assert code == 0, f"partition {partition}: error {code}"


@pytest.mark.cluster(**OFTEN)
def test_a_node_with_few_descriptors_turns_clients_away_and_serves_the_others(node):
    node.stop()
    node.start(prefix=("sh", "-c", f'ulimit -n {FILES} && exec "$@"', "sh"))
    first = Client(node.bootstrap)
    assert first.create_topic("t", PARTITIONS) == 0
    write_to_all(first, b"one")
    served = [client for client in (Client(node.bootstrap) for _ in range(CLIENTS)) if is_served(client)]
    assert FILES / 4 < len(served) < FILES
    write_to_all(first, b"two")
    for client in served:
        client.close()
    wait_until(lambda: is_served(Client(node.bootstrap)), "a client is served again")
    assert [value for _, value in first.read_all("t", PARTITIONS - 1)] == [b"one", b"two"]
    log = node.log.read_text()
    assert 0 < len(re.findall("refused connections", log)) < 10, log
    assert "offline" not in log, log
