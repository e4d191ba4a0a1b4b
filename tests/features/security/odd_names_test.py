# SPDX-License-Identifier: Apache-2.0
"""A repeated or overlong name in a request gives no access, and stops no node."""
import contextlib
import struct

import pytest

import wire
from command_line import Cli
from protection import add_authorizer, add_tokens, cairn_as, client_settings, write_properties
from waiting import wait_until
from wire import compact, compact_array

pytestmark = [pytest.mark.seconds(5), pytest.mark.cluster(start=False, offsets_topic_num_partitions=1)]


def test_a_group_that_is_named_twice_shows_no_offsets_of_a_denied_topic(cluster, node):
    secured = add_authorizer(node, alice="secret")
    cli = Cli(cluster.start().bootstrap)
    cli("topic", "create", "hidden", "visible")
    cli("group", "reset", "g", "--topic", "hidden", "--topic", "visible", "--to", 0)
    for resource in (("--group", "g"), ("--topic", "visible")):
        cli("acl", "allow", "--principal", "alice", "--operation", "Describe", *resource)
    all_topics = compact("g") + b"\0\0"
    denied_topic = compact("g") + compact_array([compact("other") + compact_array([struct.pack(">i", 0)]) + b"\0"]) + b"\0"
    with contextlib.closing(wire.Client(secured).log_in("alice", "secret")) as client:
        def fetch():
            response = client.call(wire.OFFSET_FETCH, 8, compact_array([all_topics, denied_topic]) + b"\0\0").data
            return b"visible" in response and response
        assert b"hidden" not in wait_until(fetch, "the ACLs")


def test_a_name_that_is_too_long_for_the_metadata_log_is_rejected(cluster, node, folder):
    secured = add_authorizer(node, alice="secret")
    add_tokens(node)
    cluster.start()
    properties = folder / "alice.properties"
    write_properties(properties, client_settings("SASL_PLAINTEXT", "PLAIN", user="alice", password="secret"))
    code, _, errors = cairn_as(properties, secured, "token", "create", "--renewer", "x" * 32_767)
    assert code == 1 and "INVALID_REQUEST" in errors, errors[:500]
    assert cairn_as(properties, secured, "token", "create")[0] == 0
