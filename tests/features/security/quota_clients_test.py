# SPDX-License-Identifier: Apache-2.0
"""librdkafka under byte-rate quotas with the default quota windows, for longer than a consumer's session timeout:
throttle times stay short, no member leaves the group or starves, and the clients get their quota and no more."""
import json

import pytest

from cairn_process import PYTHON, ROOT, run
from waiting import WAIT_SECONDS, TimedOut
from wire import Client, record_batch

RATE = 100_000
BURST_SECONDS = 10  # what the default quota windows allow at once
LONGEST_THROTTLE = 11  # the quota takes 10 s to cover librdkafka's largest batch

pytestmark = [pytest.mark.long, pytest.mark.seconds(150)]


def run_throttled(cli, role, quota, seconds):
    """Checks what both roles have in common, and returns what each client observed."""
    cli("quota", "set", "--client-id", "limited", f"{quota}={RATE}")
    program = ROOT / "tests/clients/python/throttled.py"
    clients = json.loads(run(PYTHON, program, role, cli.bootstrap, "t", "limited", seconds, seconds=seconds + WAIT_SECONDS))
    total = sum(client["bytes"] for client in clients)
    longest = max(max(client["throttles"], default=0) for client in clients)
    print(f"{role}: {total / seconds:.0f} bytes/s, longest throttle time {longest:.1f} s, bytes {[one['bytes'] for one in clients]}")
    assert not any(client["errors"] for client in clients), clients
    assert 0 < longest <= LONGEST_THROTTLE, longest
    assert total < RATE * (BURST_SECONDS + seconds + LONGEST_THROTTLE), total
    if total <= 0.8 * RATE * seconds:
        raise TimedOut(f"the clients transferred only {total} bytes within {seconds} s")
    return clients


@pytest.mark.cluster(group_initial_rebalance_delay_ms=3000)
def test_twelve_consumers_share_a_quota(node, cli):
    client = Client(node.bootstrap)
    assert client.create_topic("t", 12) == 0
    batch = record_batch([b"x" * 1000] * 16)
    for partition in list(range(12)) * 250:
        assert client.produce("t", partition, batch, acks=1)[0] == 0
    members = run_throttled(cli, "consume", "consumer_byte_rate", 90)
    assert all(member["partitions"] == 1 for member in members), members
    assert all(member["bytes"] > 0 for member in members), "a member received no records"


def test_one_producer_has_a_backlog(node, cli):
    assert Client(node.bootstrap).create_topic("t", 12) == 0
    # After socket.timeout.ms (60 s) librdkafka reconnects, and a new connection may add one more batch to the wait.
    run_throttled(cli, "produce", "producer_byte_rate", 50)
