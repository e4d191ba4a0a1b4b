# SPDX-License-Identifier: Apache-2.0
"""A survey examines a limited number of groups and topics in detail. It names the rest, and a question about one of them works."""
import contextlib

import pytest

from console_client import Console
from findings import ALONE, AN_HOUR_MS, LONG_TIMEOUT, SOON, Member, NamedClient, Operator, now_ms
from waiting import wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(10), pytest.mark.cluster(start=False, **ALONE)]


def create(client, topic):
    wait_until(lambda: client.create_topic(topic) == 0, f"the creation of {topic}")


def test_a_diagnosis_names_the_groups_and_topics_that_it_left_out(cluster, node):
    names = [f"late-{number:03}" for number in range(203)]
    with contextlib.ExitStack() as stack:
        client = stack.enter_context(contextlib.closing(NamedClient(cluster.start().bootstrap, "writer")))
        for name in names:
            create(client, name)
        for name in names:
            client.write(name, values=(b"read", b"unread"), timestamp=now_ms() - AN_HOUR_MS)
            stack.callback(Member(node.bootstrap, "worker", name, name).enter().commit_at(1).client.close)

        def limited():
            result = Operator(node.bootstrap, "--timeout", 9).diagnose("", *SOON)
            return all(f"the details of 3 {noun}: one survey examines 200" in str(result) for noun in ("groups", "topics")) and result
        assert not wait_until(limited, "a diagnosis at both limits")["complete"]
        Operator(node.bootstrap, *LONG_TIMEOUT).expect(f"group {names[-1]}", "owner_not_fetching", options=SOON)


def test_the_console_examines_the_latest_of_many_viewed_topics(cluster, node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    names, console = [f"viewed-{number:02}" for number in range(18, 0, -1)], Console(node.http_port)
    with contextlib.closing(NamedClient(cluster.start().bootstrap, "writer")) as client:
        for name in names:
            create(client, name)

    def view(name):
        return str(console.call("GET", "/findings", {"kind": "topic", "name": name}).body)
    for name in names:
        view(name)
    wait_until(lambda: "retention deletes" in view(names[-1]), "the topic's details")
