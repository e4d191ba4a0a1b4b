# SPDX-License-Identifier: Apache-2.0
"""A broker lists a limited number of connections."""
import contextlib
import resource

import pytest

from console_client import Console
from wire import API_VERSIONS, Client

MOST_LISTED = 2000


@pytest.mark.staged
@pytest.mark.cluster(start=False, cairn_data_shards=1)
def test_the_connections_with_the_latest_requests_are_listed(node):
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    with contextlib.ExitStack() as stack:
        resource.setrlimit(resource.RLIMIT_NOFILE, (limits[1], limits[1]))
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
        node.start()

        def connect(name):
            client = stack.enter_context(contextlib.closing(Client(node.bootstrap)))
            client.call(API_VERSIONS, 0, b"", name)
            return client
        busy, _ = connect("busy"), connect("idle")
        for _ in range(MOST_LISTED):
            connect("other")
        busy.call(API_VERSIONS, 0, b"", "busy")
        assert [len(Console(node.http_port).items("/connections", client_id=name)) for name in ("busy", "idle")] == [1, 0]
