# SPDX-License-Identifier: Apache-2.0
"""`cairn tiering rebuild` while a broker's metadata lags, a topic changes, or a status report is large."""
import contextlib
import itertools
import json
import signal
import socket
import socketserver
import struct
import subprocess
import threading

import pytest
from tiered_topics import TieredTopic, use_store

from cairn_process import free_port
from command_line import Cli
from resizing import new_node
from waiting import WAIT_SECONDS, wait_until
from wire import DESCRIBE_CONFIGS, METADATA

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(60)]
TOPIC = "lagging"
REMOTE_METADATA = "__remote_log_metadata"
ORDER = "cairn.remote.storage.rebuild"


class ForgettingRelay(socketserver.StreamRequestHandler):
    """Makes the broker look as if it lacked the server's `name`, each time that `lacks` yields true. That concerns the requests
    with the API key `request`: those that contain the name, or without `is_asked` those that list everything."""

    def handle(self):
        server = self.server
        with contextlib.suppress(OSError), socket.create_connection(server.node) as broker, broker.makefile("rb") as responses:
            while request := self.frame(self.rfile):
                is_asked = server.name in request
                matches = request[4:6] == struct.pack(">h", server.request) and is_asked == server.is_asked
                other = server.name.upper()
                hides = matches and is_asked and next(server.lacks, False)
                broker.sendall(request.replace(server.name, other) if hides else request)
                response = self.frame(responses).replace(other, server.name) if hides else self.frame(responses)
                if matches and not is_asked and server.name in response and next(server.lacks, False):
                    response = response.replace(server.name, other)
                self.wfile.write(server.stale(request, response))

    @staticmethod
    def frame(stream):
        return (size := stream.read(4)) + stream.read(int.from_bytes(size))


@pytest.fixture
def idle_relay(node):
    with socketserver.ThreadingTCPServer(("127.0.0.1", port := free_port()), ForgettingRelay) as server:
        vars(server).update(daemon_threads=True, node=("127.0.0.1", node.port), lacks=iter(()), cli=Cli(f"127.0.0.1:{port}"),
                            name=TOPIC.encode(), request=METADATA, is_asked=True, stale=lambda _, response: response)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture
def relay(s3, cluster, idle_relay):
    use_store(cluster, s3.url, **{"advertised.listeners": f"PLAINTEXT://127.0.0.1:{idle_relay.server_address[1]}"})
    TieredTopic(cluster, idle_relay.cli, name=TOPIC)
    return idle_relay


def planned_problems(cli):
    return [one["problem"] for one in cli.json("tiering", "rebuild", "--dry-run")["partitions"]]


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


def test_a_topic_that_one_listing_lacks_is_rebuilt(relay):
    relay.is_asked, relay.lacks = False, iter([True])
    assert [one["topic"] for one in relay.cli.json("tiering", "rebuild")["partitions"]] == [TOPIC]
    assert not list(relay.lacks)


def test_a_partition_that_one_response_lacks_is_not_omitted(relay):
    saved = []

    def describes(request):
        return request[4:6] == struct.pack(">h", METADATA) and TOPIC.encode() in request

    def save(request, response):
        saved[:] = [response] if describes(request) else saved
        return response

    def replay_once(request, response):
        """With the size of the saved response, and the correlation ID of this one."""
        return (old := saved.pop())[:4] + response[4:8] + old[8:] if saved and describes(request) else response

    relay.stale = save
    wait_until(lambda: planned_problems(relay.cli) == [""], "the leader's first round")
    relay.stale = lambda _, response: response
    relay.cli("topic", "alter", TOPIC, "--partitions", 2)
    assert saved
    relay.stale = replay_once
    assert planned_problems(relay.cli) == ["", "a broker's metadata lacks the partition"]


def test_a_leader_that_one_listing_lacks_causes_no_replacement(relay):
    name, hidden = REMOTE_METADATA.encode(), []

    def hide_leader(request, response):
        if request[4:6] != struct.pack(">h", METADATA) or name in request or name not in response:
            return response
        # The topic's ID, its flag, the array's length, and the first partition's error code and index precede the leader.
        hidden.append(at := response.index(name) + len(name) + 16 + 1 + 1 + 2 + 4)
        return response[:at] + struct.pack(">i", -1) + response[at + 4:]

    relay.cli("tiering", "rebuild")
    relay.stale = hide_leader
    assert "replacing" not in relay.cli("tiering", "rebuild", "--replace")
    assert hidden


@pytest.fixture
def lost_metadata(s3, cluster, idle_relay):
    """Broker 1 is behind the relay, broker 2 is not, and broker 3 had the only replica of the remote log metadata."""
    use_store(cluster, s3.url, **{"advertised.listeners": f"PLAINTEXT://127.0.0.1:{idle_relay.server_address[1]}",
                                  "rlmm.config.remote.log.metadata.topic.replication.factor": 1})
    new_node(cluster).start()
    (third := new_node(cluster)).start()
    idle_relay.cli("topic", "create", REMOTE_METADATA, "--assign", "3", "-c", "retention.ms=-1")
    third.kill()
    wait_until(lambda: "would replace" in idle_relay.cli.attempt("--timeout", 2, "tiering", "rebuild", "--replace", "--dry-run").stdout,
               "the offline partition")
    return idle_relay


def refusal_to_replace(cli):
    done = cli.attempt("tiering", "rebuild", "--replace")
    assert done.returncode == 1 and "replacing" not in done.stdout, done
    return done.stderr


def test_a_broker_that_lacks_the_metadata_topic_prevents_its_replacement(lost_metadata):
    lost_metadata.name, lost_metadata.lacks = REMOTE_METADATA.encode(), itertools.repeat(True)
    assert f"a broker does not describe {REMOTE_METADATA}" in refusal_to_replace(lost_metadata.cli)


def test_a_broker_without_a_status_report_prevents_the_replacement(lost_metadata):
    def reject_report(request, response):
        """The error code follows the header, the throttle time and the array's length."""
        return response[:14] + struct.pack(">h", -1) + response[16:] if b"cairn.status.node" in request else response

    lost_metadata.stale = reject_report
    assert "broker 1 does not report on its store" in refusal_to_replace(lost_metadata.cli)


def test_a_dry_run_reports_a_failing_store(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    s3.failure = (403, "AccessDenied")
    topic.write(200)
    wait_until(lambda: "the store fails on broker 1" in planned_problems(cli)[0], "the store's failure")


@contextlib.contextmanager
def waiting_rebuild(s3, relay):
    """The store responds after the block, and the command must then succeed."""
    command = relay.cli.command("--timeout", WAIT_SECONDS, "tiering", "rebuild")
    with contextlib.ExitStack() as stack:
        with s3.gate:
            process = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
            stack.callback(process.kill)
            wait_until(lambda: ORDER in relay.cli("config", "get", "broker", "default"), "the order")
            yield process
        output = process.communicate(timeout=WAIT_SECONDS)[0]
        assert process.returncode == 0, output


def test_an_order_that_one_response_lacks_was_not_taken_over(s3, relay):
    with waiting_rebuild(s3, relay):
        lacks = [True]
        relay.name, relay.request, relay.lacks = ORDER.encode(), DESCRIBE_CONFIGS, (lacks.pop() for _ in range(1))
        wait_until(lambda: not lacks, "the check of the order")


def test_a_rebuild_ends_if_a_topic_returns_with_fewer_partitions(s3, relay):
    relay.cli("topic", "alter", TOPIC, "--partitions", 3)
    with waiting_rebuild(s3, relay) as process:
        described = []
        relay.lacks = (described.append(True) for _ in itertools.count())
        wait_until(lambda: len(described) > 2, "the reports of the partitions")
        process.send_signal(signal.SIGSTOP)
        relay.cli("topic", "delete", TOPIC)
        relay.cli("topic", "create", TOPIC, "-c", "remote.storage.enable=true")
        process.send_signal(signal.SIGCONT)


@pytest.mark.cluster(start=False, cairn_data_shards=1)
def test_many_readers_hide_no_partition(cluster, cli, folder):
    """A status report lists 5,000 readers."""
    use_store(cluster, f"file://{folder}")
    cli("topic", "create", TOPIC, "--partitions", 400, "-c", "remote.storage.enable=true")
    for number in range(15):
        cli("-X", f"client.id=reader-{number}", "consume", TOPIC, "--idle", 0.2)
    cli("tiering", "rebuild")
    assert planned_problems(cli) == [""] * 400
