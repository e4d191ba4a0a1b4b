# SPDX-License-Identifier: Apache-2.0
"""JoinGroup and SyncGroup in their old versions, with any protocol type and any bytes."""
import struct

from wire import JOIN_GROUP, SYNC_GROUP, array, data, string


def join(client, version, group, member="", kind="consumer", protocols=(("range", b"\0\0"),), instance=None, timeout_ms=10000):
    """(code, generation, protocol, leader, member id, {member id: metadata})"""
    timeout = struct.pack(">i", timeout_ms)
    body = string(group) + timeout + (timeout if version >= 1 else b"") + string(member)
    body += string(instance) if version >= 5 else b""
    body += string(kind) + array([string(name) + data(metadata) for name, metadata in protocols])
    answer = client.call(JOIN_GROUP, version, body)
    if version >= 2:
        answer.take(4)
    code, generation, protocol, leader, me = (answer.number("h"), answer.number("i"), answer.string(), answer.string(),
                                              answer.string())
    members = {}
    for _ in range(answer.number("i")):
        name = answer.string()
        if version >= 5:
            answer.string()
        members[name] = answer.take(answer.number("i"))
    return code, generation, protocol, leader, me, members


def sync(client, group, generation, member, assignments=()):
    body = string(group) + struct.pack(">i", generation) + string(member)
    answer = client.call(SYNC_GROUP, 0, body + array([string(m) + data(a) for m, a in assignments]))
    return answer.number("h"), answer.take(answer.number("i"))
