# SPDX-License-Identifier: Apache-2.0
"""What console_security_test.py and console_without_login_test.py share."""
import contextlib
import socket

import wire
from command_line import Cli
from console_client import OPERATIONS, Console
from findings import AN_HOUR_MS, Member, NamedClient, now_ms
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import record_batch

SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, "transaction.state.log.replication.factor": 1,
         "transaction.state.log.min.isr": 1}
SECRET = b"a confidential record"
WITHOUT_LOGIN = {path for (_, path), operation in OPERATIONS.items() if operation["x-permission"] == "None"}
READS = [path for method, path in OPERATIONS if method == "GET" and path not in WITHOUT_LOGIN]
CHANGES = [path for method, path in OPERATIONS if method == "POST" and path not in WITHOUT_LOGIN]
# Valid arguments of the operations that need some. add_private() creates the topic and the group "private".
ARGUMENTS = {
    "/findings": {"kind": "cluster"}, "/broker": {"id": 1}, "/configs": {"kind": "topic", "name": "private"}, "/topic": {"name": "private"},
    "/records": {"topic": "private"}, "/record": {"topic": "private", "partition": 0, "offset": 0}, "/group": {"id": "private"},
    "/group/members": {"id": "private"}, "/group/offsets": {"id": "private"},
    "/permission": {"principal": "bob", "operation": "Read", "resource_type": "Cluster"},
    "/topic/create": {"name": "intruded"}, "/topic/configure": {"name": "private", "configs": {"retention.ms": "86400001"}},
    "/topic/delete": {"name": "private"}, "/record/produce": {"topic": "private", "value": "intruded"},
    "/group/reset": {"id": "private", "to": "latest"}, "/group/delete": {"id": "private"},
    "/topic/partitions": {"name": "private", "partitions": 2}, "/user/set": {"name": "intruded", "password": "intruded"},
    "/user/remove": {"name": "eve"}, "/topic/protect": {"name": "private"}, "/topic/unprotect": {"name": "private"},
    **dict.fromkeys(("/acl/add", "/acl/remove"), {"principal": "intruded", "operation": "All", "resource_type": "Cluster"})}


def prepare(node):
    """Gives a node that is not started yet an HTTP listener, and the attributes `cairn` and `console`."""
    node.settings.setdefault("cairn.http.listener", f"127.0.0.1:{node.http_port}")
    node.cairn, node.console = Cli(node.bootstrap), Console(node.http_port)
    return node


def create(node, topic, *batches):
    client = NamedClient(node.bootstrap, "private-client")
    wait_until(lambda: client.create_topic(topic) == 0, f"the creation of {topic}")
    for batch in batches:
        wait_for_records(lambda: client.produce(topic, 0, batch)[0] == 0, f"a write to {topic}")
    return client


def add_private(node):
    """A topic with one old record, and a group that has not read it."""
    create(node, "private", record_batch([SECRET], now_ms() - AN_HOUR_MS))
    Member(node.bootstrap, "private-client", "private", "private").commit_at(0)


def assert_unchanged(node):
    topics = node.cairn("topic", "describe", "private") + node.cairn("topic", "list") + node.cairn("user", "list")
    assert "intruded" not in topics and "86400001" not in topics and "protected by" not in topics, topics
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        assert client.read_all("private") == [(0, SECRET)] and len(client.partitions("private")) == 1
    assert Member(node.bootstrap, "private-client", "private", "private").fetch(None, -1, 0) == (0, [[0]])


def await_items(console, path, **arguments):
    def read():
        items = console.items(path, **arguments)
        assert items, f"{path} {arguments} is empty"
        return items
    return eventually(read)


def connect(node):
    return socket.create_connection(("127.0.0.1", node.http_port), WAIT_SECONDS)


def exchange(node, data):
    """Sends these bytes, which need not be a whole request, and returns what arrives until the node closes the connection."""
    with connect(node) as connection, connection.makefile("rb") as stream:
        connection.sendall(data)
        return stream.read()


def assert_healthy(node):
    for path in ("/health/live", "/health/ready", "/metrics"):
        assert node.console.request("GET", path).status == 200, path
