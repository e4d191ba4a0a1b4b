# SPDX-License-Identifier: Apache-2.0
"""Requests about one share group or streams group on the wire. A layout is a format character of `struct`, "s" for a string,
"u" for a UUID, "r" for bytes, [layout] for an array, a tuple for a structure, or Nullable(structure)."""
import struct

from group_wire import Group, text
from wire import compact, uvarint


class Nullable:
    def __init__(self, *fields):
        self.fields = fields


def encode(layout, value):
    if isinstance(layout, Nullable):
        return b"\xff" if value is None else b"\1" + encode(layout.fields, value)
    if isinstance(layout, tuple):
        return b"".join(encode(*pair) for pair in zip(layout, value, strict=True)) + b"\0"
    if isinstance(layout, list):
        return b"\0" if value is None else uvarint(len(value) + 1) + b"".join(encode(layout[0], one) for one in value)
    return compact(value) if layout == "s" else value if layout == "u" else struct.pack(">" + layout, value)


def decode(layout, cursor):
    """Arrays are sorted. "m" is an error message, which is dropped."""
    if isinstance(layout, Nullable):
        return decode(layout.fields, cursor) if cursor.number("b") >= 0 else None
    if isinstance(layout, tuple):
        fields = [(field, decode(field, cursor)) for field in layout]
        cursor.tags()
        return tuple(value for field, value in fields if field not in ("m", "n", "U", "r"))
    if isinstance(layout, list):
        size = cursor.uvarint() - 1
        return None if size < 0 else sorted((decode(layout[0], cursor) for _ in range(size)), key=repr)
    if layout == "n":  # a number that is dropped
        return cursor.take(4)
    if layout in "uU":  # "U" is dropped, because it differs between clusters
        return cursor.take(16)
    return cursor.compact() if layout == "r" else text(cursor) if layout in "sm" else cursor.number(layout)


ACKNOWLEDGED = [("u", [("i", [("q", "q", ["b"])])])]
NODES, TASKS, PAIRS, ENDPOINT = [("i", "s", "i", "s")], [("s", ["i"])], [("s", "s")], Nullable("s", "H")
TOPICS, OFFSETS = [("s", "i", "h", PAIRS)], [("s", "i", "q")]
ACCEPT, RELEASE, REJECT, RENEW = 1, 2, 3, 4


class NewerGroup(Group):
    def call(self, key, version, request, values, response):
        """The response without its throttle time."""
        return decode(("i", *response), self.client.call(key, version, encode(request, values)))[1:]

    def learn_topic_id(self):
        layout = ([("i", "s", "i", "s")], "s", "i", [("h", "s", "u", "b", [("h", "i", "i", "i", ["i"], ["i"], ["i"])], "i")])
        self.topic_id = self.call(3, 12, ([("u", "s")], "b", "b"), ([(bytes(16), self.topic)], 0, 0), layout)[3][0][2]

    def share_heartbeat(self, member, epoch, topics=None, rack=None):
        """(error, member, epoch, interval, assignment)"""
        return self.call(76, 1, ("s", "s", "i", "s", ["s"]), (self.name, member, epoch, rack, topics),
                         ("h", "m", "s", "i", "i", Nullable([("U", ["i"])])))

    def share_describe(self):
        member = ("s", "s", "i", "s", "s", ["s"], ([("U", "s", ["i"])],))
        return self.call(77, 1, (["s"], "b"), ([self.name], 0), ([("h", "m", "s", "s", "i", "i", "s", [member], "i")],))[0][0]

    def share_fetch(self, member, epoch, acknowledged=(), records=500, strict=0, wait=200, partition=0):
        """(error, partitions with an error or records), each (index, error, error of the acknowledgement, acquired ranges)"""
        request = ("s", "s", "i", "i", "i", "i", "i", "i", "b", "b", ACKNOWLEDGED, [("u", ["i"])])
        values = (self.name, member, epoch, wait, 1, 1 << 20, records, 500, strict, 0, [(self.topic_id, [(partition, acknowledged)])], [])
        row = ("i", "h", "m", "h", "m", ("i", "i"), "r", [("q", "q", "h")])
        error, _, topics, _ = self.call(78, 2, request, values, ("h", "m", "i", [("U", [row])], NODES))
        return error, [(*row[:3], row[4]) for rows, in topics for row in rows if row[1] or row[2] or row[4]]

    def share_acknowledge(self, member, epoch, acknowledged, renews=0):
        """(error, errors of the partitions)"""
        values = (self.name, member, epoch, renews, [(self.topic_id, [(0, acknowledged)])])
        error, _, topics, _ = self.call(79, 2, ("s", "s", "i", "b", ACKNOWLEDGED), values,
                                        ("h", "m", "i", [("U", [("i", "h", "m", ("i", "i"))])], NODES))
        return error, [row[1] for rows, in topics for row in rows]

    def share_offsets(self, topics=None):
        """(topics, error); a partition is (index, start offset, leader epoch, lag, error)"""
        group = ("m", [("s", "U", [("i", "q", "i", "q", "h", "m")])], "h", "m")
        return self.call(90, 1, ([("s", [("s", ["i"])])],), ([(self.name, topics)],), ([group],))[0][0]

    def alter_share_offset(self, start, topic=None, partition=0):
        return self.call(91, 0, ("s", [("s", [("i", "q")])]), (self.name, [(topic or self.topic, [(partition, start)])]),
                         ("h", "m", [("s", "U", [("i", "h", "m")])]))

    def delete_share_offsets(self, topic=None):
        return self.call(92, 0, ("s", [("s",)]), (self.name, [(topic or self.topic,)]), ("h", "m", [("s", "U", "h", "m")]))

    def streams_heartbeat(self, member, epoch, active=None, parts=None, topology_epoch=0, instance=None, process=None,
                          endpoint=None, shutdown=0, version=1):
        """(error, epoch, status codes, active tasks, standby tasks, endpoints). `parts` are the subtopologies."""
        part = ("s", ["s"], ["s"], TOPICS, ["s"], TOPICS, [(["h"], ["h"], ["h"])])
        request = ("s", "s", "i", "i", "s", "s", "i", Nullable("i", [part]), TASKS, TASKS, TASKS,
                   "s", ENDPOINT, PAIRS, OFFSETS, OFFSETS, "b")
        none = None if active is None else []
        values = (self.name, member, epoch, 0, instance, None, 300_000 if epoch == 0 else -1,
                  None if parts is None else (topology_epoch, parts),
                  [("0", active)] if active else none, none, none, process, endpoint, None, None, None, shutdown)
        numbers = ("i", "q") if version else ("i", "i")
        response = ("h", "m", "s", "i", "i", *numbers, [("b", "m")], TASKS, TASKS, TASKS, *("b" * version),
                    "i", [(("s", "H"), TASKS, TASKS)])
        found = self.call(88, version, request, values, response)
        return (found[0], found[2], *found[6:9], found[-1] or None) if found[0] == 0 else found[:1]

    def streams_describe(self):
        tasks = (TASKS, TASKS, TASKS)
        member = ("s", "i", "s", "s", "s", "s", "i", "s", ENDPOINT, PAIRS, OFFSETS, OFFSETS, tasks, tasks, "b")
        topics = [("s", "n", "h", PAIRS)]  # Kafka shows the partition count only after the second heartbeat
        group = ("h", "m", "s", "s", "i", "i", Nullable("i", [("s", ["s"], ["s"], topics, topics)]), [member], "i", Nullable(), "b", "s")
        return self.call(89, 1, (["s"], "b", "b"), ([self.name], 0, 1), ([group],))[0][0]
