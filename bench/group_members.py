# SPDX-License-Identifier: Apache-2.0
"""Members of one consumer group (KIP-848) that only send heartbeats. Like Java's consumer, a member follows the interval of
each response and acknowledges a new assignment at once. Members share connections, so that thousands fit into one process."""

import asyncio
import collections
import contextlib
import random
import struct
import time
import uuid
from collections.abc import Callable

from protocol import wire

CONNECTIONS = 50
RETRIABLE = (14, 15, 16)  # the coordinator is loading, unavailable or elsewhere
REMOVED = (25, 110)  # UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH
HEADER = struct.pack(">hhi", wire.CONSUMER_GROUP_HEARTBEAT, 1, 0) + wire.string("bench") + b"\0"


class Connection(asyncio.Protocol):
    def __init__(self) -> None:
        self.buffer = b""
        self.waiting: collections.deque[asyncio.Future[bytes]] = collections.deque()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.buffer += data
        while len(self.buffer) >= 4 and len(self.buffer) >= (end := 4 + int.from_bytes(self.buffer[:4])):
            if not (future := self.waiting.popleft()).cancelled():
                future.set_result(self.buffer[4:end])
            self.buffer = self.buffer[end:]

    async def call(self, body: bytes) -> wire.Cursor:
        future: asyncio.Future[bytes] = asyncio.get_running_loop().create_future()
        self.waiting.append(future)
        self.transport.write(wire.data(HEADER + body))
        response = wire.Cursor(await future)
        response.take(4), response.tags(), response.take(4)
        return response


class Member:
    def __init__(self, group: "Group", connection: Connection, delay: float) -> None:
        self.group, self.connection = group, connection
        self.id, self.epoch, self.topic_id = str(uuid.uuid4()), 0, b""
        self.owned: list[int] = []
        self.task = asyncio.create_task(self.live(delay))

    def request(self, is_full: bool) -> bytes:
        head = wire.compact(self.group.name) + wire.compact(self.id) + struct.pack(">i", self.epoch) + b"\0\0"
        if not is_full:
            return head + struct.pack(">i", -1) + bytes(5)
        rows = [self.topic_id + wire.compact_array([struct.pack(">i", one) for one in self.owned]) + b"\0"] if self.owned else []
        topics = wire.compact_array([wire.compact(self.group.topic)])
        return head + struct.pack(">i", 300_000) + topics + b"\0\0" + wire.compact_array(rows) + b"\0"

    def adopt(self, partitions: list[int]) -> None:
        self.group.owned += len(partitions) - len(self.owned)
        self.group.revoked += len(set(self.owned) - set(partitions))
        self.group.changed_at = time.monotonic()
        self.owned = partitions

    async def live(self, delay: float) -> None:
        await asyncio.sleep(delay)
        is_full = True
        while True:
            response = await self.connection.call(self.request(is_full))
            if error := response.number("h"):
                if error in REMOVED:
                    self.group.sessions_lost += 1
                    self.epoch = 0
                    self.adopt([])
                elif error not in RETRIABLE:
                    raise RuntimeError(f"a heartbeat failed with error {error}")
                is_full = True
                await asyncio.sleep(0.1)
                continue
            response.compact(), response.compact()
            self.epoch, interval, assigned = response.number("i"), response.number("i"), self.owned
            if response.number("b") >= 0:
                assigned = []
                if response.uvarint() > 1:
                    self.topic_id = response.take(16)
                    assigned = sorted(response.number("i") for _ in range(response.uvarint() - 1))
            if is_full := assigned != self.owned:
                self.adopt(assigned)
            else:
                await asyncio.sleep(interval / 1000)

    async def leave(self) -> None:
        self.task.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await self.task
        self.epoch = -1
        self.adopt([])
        await self.connection.call(self.request(False))


class Group:
    def __init__(self, topic: str, partitions: int) -> None:
        self.name, self.topic, self.partitions = f"bench-{uuid.uuid4()}", topic, partitions
        self.connections: list[Connection] = []
        self.members: list[Member] = []
        self.owned = self.revoked = self.sessions_lost = 0
        self.changed_at = 0.0

    async def start(self, address: str, members: int, over_seconds: float) -> None:
        """The members join at random times, so that their heartbeats are spread evenly."""
        host, port = address.rsplit(":", 1)
        for _ in range(CONNECTIONS):
            self.connections.append((await asyncio.get_running_loop().create_connection(Connection, host, int(port)))[1])
        self.members = [self.add(random.uniform(0, over_seconds)) for _ in range(members)]
        await self.settle()

    def add(self, delay: float = 0) -> Member:
        return Member(self, random.choice(self.connections), delay)

    async def until(self, condition: Callable[[], object], pause: float = 0.002) -> None:
        async with asyncio.timeout(180):
            while not condition():
                await asyncio.sleep(pause)

    async def settle(self) -> None:
        """Until all members have the same epoch, every partition has an owner, and nothing has moved for 1.5 s."""
        def is_stable() -> bool:
            for member in self.members:
                if member.task.done():
                    member.task.result()
            epochs = {member.epoch for member in self.members}
            return len(epochs) == 1 and 0 not in epochs and self.owned == self.partitions and time.monotonic() > self.changed_at + 1.5
        await self.until(is_stable, 0.25)

    async def stop(self) -> None:
        await asyncio.gather(*(member.leave() for member in self.members))
        for connection in self.connections:
            connection.transport.close()
