# SPDX-License-Identifier: Apache-2.0
"""`cairn topic trim` does not take a failed request for a topic's settings as permission to delete records."""
import contextlib
import socket
import socketserver
import struct
import threading

import pytest

from cairn_process import free_port
from command_line import Cli
from wire import DESCRIBE_CLUSTER, DESCRIBE_CONFIGS

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(20)]


def read_frame(stream):
    size = stream.read(4)
    return size and size + stream.read(struct.unpack(">i", size)[0])


@contextlib.contextmanager
def behind_relay(node):
    """Starts the node. Its clients lose the connection with each request that has an API key and a text of the yielded list."""
    dropped = []

    class Relay(socketserver.StreamRequestHandler):
        def handle(self):
            with (contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", node.port)) as broker,
                  broker.makefile("rb") as responses):
                while request := read_frame(self.rfile):
                    if any(request[4:6] == struct.pack(">h", key) and text in request for key, text in dropped):
                        return
                    broker.sendall(request)
                    self.wfile.write(read_frame(responses))

    with socketserver.ThreadingTCPServer(("127.0.0.1", port := free_port()), Relay) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            node.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{port}"
            node.start()
            yield Cli(f"127.0.0.1:{port}"), dropped
        finally:
            server.shutdown()


@pytest.mark.parametrize(("topic", "request_"), [("protected", (DESCRIBE_CONFIGS, b"protected")), ("protected", (DESCRIBE_CLUSTER, b"")),
                                                 ("compacted", (DESCRIBE_CONFIGS, b"cleanup.policy"))],
                         ids=["protection", "permissions", "policy"])
def test_a_failed_request_deletes_no_records(node, topic, request_):
    with behind_relay(node) as (cli, dropped):
        cli("topic", "create", topic, "-c", f"cleanup.policy={'compact' if topic == 'compacted' else 'delete'}")
        cli("produce", topic, "--key", "key", stdin="first\nsecond\n")
        if topic == "protected":
            cli("topic", "protect", topic)
        dropped.append(request_)
        done = cli.attempt("--timeout", 2, "topic", "trim", topic, "--before", 1)
        dropped.clear()
        assert done.returncode == 1 and "may be protected" not in done.stderr, done
        assert cli.json("topic", "describe", topic)[0]["partitions"][0]["start"] == 0
