# SPDX-License-Identifier: Apache-2.0
"""`cairn tiering rebuild` omits a topic only if every broker confirms that it is deleted."""
import contextlib
import itertools
import json
import socket
import socketserver
import struct
import threading

import pytest
from tiered_topics import TieredTopic, use_store

from cairn_process import free_port
from command_line import Cli
from wire import METADATA

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(20)]
TOPIC = "lagging"


class ForgettingRelay(socketserver.StreamRequestHandler):
    """Makes the broker look as if it lacked the topic, each time that the server's `lacks` yields true."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.node) as broker, broker.makefile("rb") as responses:
            while request := self.frame(self.rfile):
                is_hidden = request[4:6] == struct.pack(">h", METADATA) and TOPIC.encode() in request and next(self.server.lacks, False)
                name, other = TOPIC.encode(), TOPIC.upper().encode()
                broker.sendall(request.replace(name, other) if is_hidden else request)
                self.wfile.write(self.frame(responses).replace(other, name))

    @staticmethod
    def frame(stream):
        return (size := stream.read(4)) + stream.read(int.from_bytes(size))


@pytest.fixture
def relay(cluster, node, folder):
    with socketserver.ThreadingTCPServer(("127.0.0.1", port := free_port()), ForgettingRelay) as server:
        vars(server).update(daemon_threads=True, node=("127.0.0.1", node.port), lacks=iter(()), cli=Cli(f"127.0.0.1:{port}"))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            use_store(cluster, f"file://{folder}", **{"advertised.listeners": f"PLAINTEXT://127.0.0.1:{port}"})
            TieredTopic(cluster, server.cli, name=TOPIC)
            yield server
        finally:
            server.shutdown()


def test_a_topic_that_one_response_lacks_is_rebuilt(relay):
    relay.lacks = iter([True])
    assert relay.cli.json("tiering", "rebuild") == {
        "result": "done", "partitions": [{"topic": TOPIC, "partition": 0, "restored_segments": 0, "problem": ""}]}
    assert not list(relay.lacks)


def test_a_topic_that_every_broker_lacks_is_omitted(relay):
    relay.lacks = itertools.repeat(True)
    assert relay.cli.json("tiering", "rebuild") == {"result": "done", "partitions": []}


def test_a_topic_that_stays_in_doubt_fails_the_rebuild(relay):
    relay.lacks = itertools.cycle([True, False])
    done = relay.cli.attempt("--timeout", 2, "tiering", "rebuild", "--json")
    result = json.loads(done.stdout)
    assert (done.returncode, result["result"]) == (1, "incomplete")
    assert "UNKNOWN_TOPIC_OR_PARTITION" in result["partitions"][0]["problem"]
