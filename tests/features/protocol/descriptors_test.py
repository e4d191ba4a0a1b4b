#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node that may open few files, with more partitions written to and more clients than fit: it turns
clients away and says so, goes on serving the others, and no directory of it goes offline."""
import pathlib
import re
import sys

from clusters import temporary_node
from waiting import wait_until
from wire import API_VERSIONS, Client, record_batch

FILES, PARTITIONS, CLIENTS = 200, 120, 300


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


def main():
    often = {f"{what}_checkpoint_interval_ms": 50 for what in  # each takes a file of its own for a moment
             ("log_flush_offset", "log_flush_start_offset", "replica_high_watermark")}
    with temporary_node(**often) as node:
        node.stop()
        node.start(prefix=("sh", "-c", f'ulimit -n {FILES} && exec "$@"', "sh"))
        first = Client(node.bootstrap)
        assert first.create_topic("t", PARTITIONS) == 0
        write_to_all(first, b"one")
        served = [client for client in (Client(node.bootstrap) for _ in range(CLIENTS)) if is_served(client)]
        print(f"   {len(served)} of {CLIENTS} clients are served with {FILES} descriptors")
        assert FILES / 4 < len(served) < FILES
        write_to_all(first, b"two")
        for client in served:
            client.close()
        wait_until(lambda: is_served(Client(node.bootstrap)), 30, "a client is served again")
        assert [value for _, value in first.read_all("t", PARTITIONS - 1)] == [b"one", b"two"]
        log = node.log.read_text()
        assert 0 < len(re.findall("refused connections", log)) < 10, log
        assert "offline" not in log, log


if __name__ == "__main__":
    main()
