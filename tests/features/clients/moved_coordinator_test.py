# SPDX-License-Identifier: Apache-2.0
"""The workaround for librdkafka's stall after an OffsetFetch that fails with NOT_COORDINATOR (docs/COMPATIBILITY.md)."""
import contextlib
import socket
import socketserver
import struct
import threading

import confluent_kafka
import pytest

from cairn_process import free_port
from command_line import Cli
from committed_offsets import assign_at_committed
from waiting import wait_for_records
from wire import compact, compact_array

OFFSET_FETCH, NOT_COORDINATOR = 9, 16
NO_TAGS = b"\0"
# The rest of a response's header, and the body of OffsetFetch 8 and later for the group "g".
REFUSAL = NO_TAGS + struct.pack(">i", 0) + compact_array(
    [compact(b"g") + compact_array([]) + struct.pack(">h", NOT_COORDINATOR) + NO_TAGS]) + NO_TAGS


class Relay(socketserver.StreamRequestHandler):
    """Passes requests to the node, one at a time, and refuses the server's first OffsetFetch."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.node) as node, node.makefile("rb") as responses:
            while request := self.frame(self.rfile):
                if int.from_bytes(request[:2]) == OFFSET_FETCH and not self.server.has_refused:
                    self.server.has_refused, response = True, request[4:8] + REFUSAL
                else:
                    node.sendall(struct.pack(">i", len(request)) + request)
                    response = self.frame(responses)
                self.wfile.write(struct.pack(">i", len(response)) + response)

    @staticmethod
    def frame(stream):
        return stream.read(int.from_bytes(stream.read(4)))


@pytest.fixture
def relay(node):
    with socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), Relay) as server:
        server.daemon_threads, server.has_refused, server.node = True, False, ("127.0.0.1", node.port)
        node.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{server.server_address[1]}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        node.start()
        yield server
        server.shutdown()


@pytest.mark.cluster(start=False)
def test_a_consumer_that_fetches_its_offsets_itself_survives_a_moved_coordinator(node, relay):
    Cli(node.bootstrap)("produce", "t", stdin="apples\n")
    consumer = confluent_kafka.Consumer({"bootstrap.servers": node.bootstrap, "group.id": "g", "auto.offset.reset": "earliest"})
    with contextlib.closing(consumer):
        consumer.subscribe(["t"], on_assign=assign_at_committed)
        wait_for_records(lambda: (record := consumer.poll(0.2)) is not None and record.value() == b"apples", "the record")
    assert relay.has_refused
