# SPDX-License-Identifier: Apache-2.0
"""A broker whose controller offers fewer API versions than it does, or fails its requests. A relay replaces those responses."""
import contextlib
import socket
import socketserver
import struct
import threading

import pytest

from cairn_process import free_port
from command_line import Cli
from protection import MODULES, add_authorizer, add_tokens
from resizing import new_node
from waiting import wait_until
from wire import API_VERSIONS, CREATE_TOPICS, ENVELOPE, Client

pytestmark = [pytest.mark.staged, pytest.mark.cluster(start=False, cairn_data_shards=3)]
UNKNOWN_SERVER_ERROR = -1


def read_frame(stream):
    return stream.read(int.from_bytes(stream.read(4)))


def framed(content):
    return len(content).to_bytes(4) + content


class RewritingRelay(socketserver.StreamRequestHandler):
    """The server's `rules` map an API key to a function of the request and of a function that passes it to the controller."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.controller) as node, node.makefile("rb") as responses:
            def forward(request):
                node.sendall(framed(request))
                return read_frame(responses)
            while request := read_frame(self.rfile):
                rule = self.server.rules.get(int.from_bytes(request[:2]))
                if not (response := rule(request, forward) if rule else forward(request)):
                    return
                self.wfile.write(framed(response))


@pytest.fixture
def rules(node):
    """Starts the controller behind the relay."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), RewritingRelay) as server:
        vars(server).update(daemon_threads=True, controller=("127.0.0.1", node.controller_port), rules={})
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        address = f"127.0.0.1:{server.server_address[1]}"
        node.settings |= {"controller.quorum.voters": f"1@{address}",
                          "advertised.listeners": f"PLAINTEXT://{node.bootstrap},CONTROLLER://{address}"}
        try:
            node.start()
            yield server.rules
        finally:
            server.shutdown()


def versions_of(node, key):
    with contextlib.closing(Client(node.bootstrap)) as client:
        response = client.call(API_VERSIONS, 0, b"")
    response.take(2)
    return next(one[1:] for one in (struct.unpack(">hhh", response.take(6)) for _ in range(response.number("i"))) if one[0] == key)


def test_a_broker_offers_only_the_versions_that_it_can_forward(cluster, node, rules):
    lowest, highest = versions_of(node, CREATE_TOPICS)
    usual, older = (struct.pack(">hhh", CREATE_TOPICS, lowest, one) for one in (highest, highest - 2))
    rules[API_VERSIONS] = lambda request, forward: forward(request).replace(usual, older)
    (broker := new_node(cluster)).start()
    wait_until(lambda: {versions_of(broker, CREATE_TOPICS) for _ in range(9)} == {(lowest, highest - 2)}, "the older range on each shard")
    Cli(broker.bootstrap)("topic", "create", "t")


def test_initial_users_are_created_once_the_controller_accepts_them(cluster, node, rules):
    rules[ENVELOPE] = lambda request, _: request[4:8] + b"\0\0" + struct.pack(">h", UNKNOWN_SERVER_ERROR) + b"\0"
    broker = new_node(cluster)
    add_authorizer(broker)
    add_tokens(broker)
    broker.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-512"]} required user_alice="wonder";'
    broker.start()
    assert "cannot create the users in cairn.scram.initial.users, will retry" in broker.log.read_text()
    assert "alice" not in Cli(node.bootstrap)("user", "list")
    rules.clear()
    wait_until(lambda: "alice" in Cli(node.bootstrap)("user", "list"), "the user")
