# SPDX-License-Identifier: Apache-2.0
"""`cairn cluster decommission` when some of its requests get no response."""
import contextlib
import socket
import socketserver
import threading
import types

import pytest

from cairn_process import free_port
from resizing import CONTROLLED, await_report, new_node
from wire import API_VERSIONS, INCREMENTAL_ALTER_CONFIGS

pytestmark = [pytest.mark.seconds(20), pytest.mark.cluster(start=False, **CONTROLLED)]
UNREGISTER_BROKER = 64


class DroppingRelay(socketserver.StreamRequestHandler):
    """Passes requests to the node, and closes the connection instead if drops(API key, number of earlier requests) says so."""

    def handle(self):
        rules, earlier = self.server.rules, 0
        with contextlib.suppress(OSError), socket.create_connection(self.server.node) as node, node.makefile("rb") as responses:
            while request := self.frame(self.rfile):
                rules.seen.append(api := int.from_bytes(request[4:6]))
                if rules.drops(api, earlier):
                    return
                earlier += 1
                node.sendall(request)
                self.wfile.write(self.frame(responses))

    @staticmethod
    def frame(stream):
        return (size := stream.read(4)) + stream.read(int.from_bytes(size))


@pytest.fixture
def relay(cluster, cli):
    rules = types.SimpleNamespace(seen=[], drops=lambda api, earlier: False)
    with contextlib.ExitStack() as servers:
        for node in cluster.nodes:
            server = servers.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), DroppingRelay))
            vars(server).update(daemon_threads=True, node=("127.0.0.1", node.port), rules=rules)
            cli.bootstrap = f"127.0.0.1:{server.server_address[1]}"
            node.settings["advertised.listeners"] = f"PLAINTEXT://{cli.bootstrap}"
            threading.Thread(target=server.serve_forever, daemon=True).start()
            servers.callback(server.shutdown)
        cluster.start()
        yield rules


@pytest.fixture
def stopped_broker(cluster, cli, relay):
    (second := new_node(cluster)).start()
    second.stop()
    await_report(cli, lambda report: len(report["brokers"]) == 2, "the second broker")
    return 2


def changes_after_unregistration(relay):
    seen = relay.seen
    return seen[seen.index(UNREGISTER_BROKER):].count(INCREMENTAL_ALTER_CONFIGS) if UNREGISTER_BROKER in seen else 0


def test_the_last_request_is_repeated(cli, relay, stopped_broker):
    relay.drops = lambda api, _: api == INCREMENTAL_ALTER_CONFIGS and changes_after_unregistration(relay) in (1, 2)
    assert "unregistered broker 2" in cli("cluster", "decommission", stopped_broker)
    assert changes_after_unregistration(relay) >= 3
    await_report(cli, lambda report: not report["drains"], "the end of the cordon")


@pytest.mark.staged
def test_a_failure_after_the_unregistration_says_what_is_left(cli, relay, stopped_broker):
    relay.drops = lambda api, _: api == INCREMENTAL_ALTER_CONFIGS and UNREGISTER_BROKER in relay.seen
    done = cli.attempt("cluster", "decommission", stopped_broker)
    assert done.returncode == 1 and "broker 2 is unregistered; run the command again" in done.stderr, done
    relay.drops = lambda api, _: False
    cli("cluster", "decommission", stopped_broker)
    await_report(cli, lambda report: not report["drains"], "the end of the cordon")


@pytest.mark.staged
@pytest.mark.cluster(size=3, start=False, **CONTROLLED)
def test_a_voter_is_not_drained_while_the_kind_of_quorum_is_unknown(cli, relay):
    """The features are in the response to a second ApiVersions."""
    relay.drops = lambda api, earlier: api == API_VERSIONS and earlier > 0
    done = cli.attempt("cluster", "decommission", 3, "--dry-run")
    assert done.returncode == 1 and "kraft.version cannot be read" in done.stderr, done
