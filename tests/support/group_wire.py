# SPDX-License-Identifier: Apache-2.0
"""Requests about one group on the wire. Partitions are lists of indexes into one topic, whose ID is learned from the
first assignment."""
import struct

import wire
from wire import array, compact, compact_array, data, string

RANGE = "range"


def items(cursor, read):
    """A compact array of structures."""
    return [(read(), cursor.tags())[0] for _ in range(cursor.uvarint() - 1)]


def numbers(cursor):
    return sorted(cursor.number("i") for _ in range(cursor.uvarint() - 1))


def text(cursor):
    found = cursor.compact()
    return None if found is None else found.decode()


def indexes(partitions):
    return compact_array([struct.pack(">i", one) for one in partitions])


class Group:
    def __init__(self, client, name, topic="t"):
        self.client, self.name, self.topic, self.topic_id = client, name, topic, bytes(16)

    # ---- the consumer protocol ----

    def heartbeat(self, member, epoch, owned=None, topics=None, regex=None, instance=None, rack=None, assignor=None,
                  timeout=-1, version=1):
        """{"error"}, or {"error", "epoch", "interval", "assigned"}; "assigned" is None if unchanged."""
        body = compact(self.name) + compact(member) + struct.pack(">i", epoch) + compact(instance) + compact(rack)
        body += struct.pack(">i", timeout) + (b"\0" if topics is None else compact_array([compact(one) for one in topics]))
        body += (compact(regex) if version >= 1 else b"") + compact(assignor)
        body += b"\0" if owned is None else compact_array([self.topic_id + indexes(owned) + b"\0"] if owned else [])
        response = self.client.call(wire.CONSUMER_GROUP_HEARTBEAT, version, body + b"\0")
        response.take(4)
        error, _, _ = response.number("h"), text(response), text(response)
        if error:
            return {"error": error}
        found = {"error": 0, "epoch": response.number("i"), "interval": response.number("i"), "assigned": None}
        if response.number("b") >= 0:
            rows = items(response, lambda: (response.take(16), numbers(response)))
            self.topic_id = rows[0][0] if rows else self.topic_id
            found["assigned"] = [index for _, partitions in rows for index in partitions]
        return found

    def full(self, member, epoch, owned=(), **more):
        """A heartbeat with all fields, as in a join."""
        return self.heartbeat(member, epoch, **{"owned": owned, "topics": [self.topic], "timeout": 300_000} | more)

    def describe(self):
        """(error, state, group epoch, assignment epoch, assignor, members)"""
        response = self.client.call(wire.CONSUMER_GROUP_DESCRIBE, 1, compact_array([compact(self.name)]) + b"\0\0")
        response.take(4), response.uvarint()

        def assignment():
            rows = items(response, lambda: (response.take(16), text(response), numbers(response))[1:])
            return (sorted(rows), response.tags())[0]

        def member():
            member_id, instance, rack, epoch = text(response), text(response), text(response), response.number("i")
            client = text(response), text(response)
            topics = [text(response) for _ in range(response.uvarint() - 1)]
            # The coordinator generates random IDs for classic members.
            return (member_id if len(member_id) < 20 else "generated", instance or "", rack, epoch, client, topics, text(response),
                    assignment(), assignment(), response.number("b"))
        error, _, _ = response.number("h"), text(response), text(response)
        return error, text(response), response.number("i"), response.number("i"), text(response), sorted(items(response, member))

    # ---- offsets and administration ----

    def commit(self, member, epoch, partition, version=9):
        row = struct.pack(">iqi", partition, 1, -1) + compact("") + b"\0"
        body = compact(self.name) + struct.pack(">i", epoch) + compact(member) + compact(None)
        body += compact_array([compact(self.topic) + compact_array([row]) + b"\0"]) + b"\0"
        response = self.client.call(wire.OFFSET_COMMIT, version, body)
        response.take(5), text(response), response.take(5)
        return response.number("h")

    def fetch(self, member, epoch, partition):
        """(error of the group, offsets)"""
        topics = compact_array([compact(self.topic) + indexes([partition]) + b"\0"])
        group = compact(self.name) + compact(member) + struct.pack(">i", epoch) + topics + b"\0"
        response = self.client.call(wire.OFFSET_FETCH, 9, compact_array([group]) + b"\0\0")
        response.take(5), text(response)

        def offset():
            return (response.take(4), response.number("q"), response.take(4), text(response), response.take(2))[1]
        offsets = items(response, lambda: (text(response), items(response, offset))[1])
        return response.number("h"), offsets

    def delete(self):
        response = self.client.call(wire.DELETE_GROUPS, 1, array([string(self.name)]))
        response.take(8), response.string()
        return response.number("h")

    def delete_offset(self, partition):
        topics = array([string(self.topic) + array([struct.pack(">i", partition)])])
        response = self.client.call(wire.OFFSET_DELETE, 0, string(self.name) + topics)
        error = response.number("h")
        return error or struct.unpack(">h", response.data[-2:])[0]

    def listed(self):
        """(protocol type, state, type), or None."""
        response = self.client.call(wire.LIST_GROUPS, 5, b"\1\1\0")
        response.take(6)
        return dict(items(response, lambda: (text(response), (text(response), text(response), text(response))))).get(self.name)

    # ---- the classic protocol ----

    def join(self, member="", owned=(), instance=None, protocol=RANGE):
        """(error, generation, whether it leads, member ID)"""
        rows = [string(self.topic) + array([struct.pack(">i", one) for one in owned])] if owned else []
        subscription = struct.pack(">h", 1) + array([string(self.topic)]) + struct.pack(">i", -1) + array(rows)
        body = string(self.name) + struct.pack(">ii", 300_000, 300_000) + string(member) + string(instance) + string("consumer")
        response = self.client.call(wire.JOIN_GROUP, 5, body + array([string(protocol) + data(subscription)]))
        response.take(4)
        error, generation, _, leader, member = response.number("h"), response.number("i"), *(response.string() for _ in range(3))
        return error, generation, bool(leader) and leader == member, member

    def sync(self, member, generation, own=None):
        """(error, assignment as bytes). A leader passes its `own` partitions."""
        rows = array([string(self.topic) + array([struct.pack(">i", one) for one in own or ()])])
        given = [string(member) + data(struct.pack(">h", 1) + rows + struct.pack(">i", -1))] if own else []
        body = string(self.name) + struct.pack(">i", generation) + string(member) + array(given)
        response = self.client.call(wire.SYNC_GROUP, 2, body)
        response.take(4)
        return response.number("h"), response.take(response.number("i"))

    def classic_heartbeat(self, member, generation):
        response = self.client.call(wire.HEARTBEAT, 2, string(self.name) + struct.pack(">i", generation) + string(member))
        return (response.take(4), response.number("h"))[1]

    def leave(self, member, instance=None):
        response = self.client.call(wire.LEAVE_GROUP, 3, string(self.name) + array([string(member) + string(instance)]))
        response.take(4)
        return response.number("h") or struct.unpack(">h", response.data[-2:])[0]
