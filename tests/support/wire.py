# SPDX-License-Identifier: Apache-2.0
"""Kafka's protocol by hand, in as few lines as the process tests need: frames as old or as odd as a test
wants them, which no client library would send."""
import contextlib
import gzip
import socket
import struct
import time

from waiting import WAIT_SECONDS, TimedOut

PRODUCE, FETCH, LIST_OFFSETS, METADATA = 0, 1, 2, 3
API_VERSIONS, CREATE_TOPICS, DELETE_TOPICS, INIT_PRODUCER_ID = 18, 19, 20, 22
OFFSET_COMMIT, OFFSET_FETCH, FIND_COORDINATOR, JOIN_GROUP, HEARTBEAT, SYNC_GROUP = 8, 9, 10, 11, 12, 14
DESCRIBE_GROUPS, DELETE_RECORDS, OFFSET_FOR_LEADER_EPOCH, DESCRIBE_CONFIGS, CREATE_PARTITIONS = 15, 21, 23, 32, 37
DESCRIBE_LOG_DIRS, INCREMENTAL_ALTER_CONFIGS, DESCRIBE_TOPIC_PARTITIONS, UNREGISTER_CONTROLLER = 35, 44, 75, 94
DESCRIBE_ACLS, DELETE_ACLS, DESCRIBE_CLIENT_QUOTAS, DESCRIBE_USER_SCRAM_CREDENTIALS, LIST_TRANSACTIONS = 29, 31, 48, 50, 66
CREATE_DELEGATION_TOKEN, ENVELOPE, DESCRIBE_CLUSTER = 38, 58, 60
SASL_HANDSHAKE, SASL_AUTHENTICATE, CREATE_ACLS, DESCRIBE_PRODUCERS, DESCRIBE_TRANSACTIONS = 17, 36, 30, 61, 65
ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, END_TXN, WRITE_TXN_MARKERS, TXN_OFFSET_COMMIT = 24, 25, 26, 27, 28
LEAVE_GROUP, LIST_GROUPS, DELETE_GROUPS, OFFSET_DELETE, CONSUMER_GROUP_HEARTBEAT, CONSUMER_GROUP_DESCRIBE = 13, 16, 42, 47, 68, 69
BROKER_REGISTRATION, BROKER_HEARTBEAT, REMOVE_RAFT_VOTER = 62, 63, 81
SHARE_AND_STREAMS = (76, 77, 78, 79, 88, 89, 90, 91, 92, 93)
NOT_LEADER_OR_FOLLOWER, STORAGE_ERROR = 6, 56
REQUEST_TIMEOUT_MS = WAIT_SECONDS * 1000 // 2  # the broker reports its timeout before that of the connection expires
GZIP = 1  # among a batch's attributes
FIRST_FLEXIBLE = {PRODUCE: 9, FETCH: 12, LIST_OFFSETS: 6, METADATA: 9, API_VERSIONS: 3, CREATE_TOPICS: 5,
                  DELETE_TOPICS: 4, INIT_PRODUCER_ID: 2, OFFSET_COMMIT: 8, OFFSET_FETCH: 6, FIND_COORDINATOR: 3,
                  JOIN_GROUP: 6, HEARTBEAT: 4, SYNC_GROUP: 4, DESCRIBE_GROUPS: 5, DELETE_RECORDS: 2,
                  OFFSET_FOR_LEADER_EPOCH: 4, DESCRIBE_CONFIGS: 4, CREATE_PARTITIONS: 2, INCREMENTAL_ALTER_CONFIGS: 1,
                  DESCRIBE_TOPIC_PARTITIONS: 0, DESCRIBE_LOG_DIRS: 2, UNREGISTER_CONTROLLER: 0, DESCRIBE_ACLS: 2, DELETE_ACLS: 2,
                  DESCRIBE_CLIENT_QUOTAS: 1, DESCRIBE_USER_SCRAM_CREDENTIALS: 0, LIST_TRANSACTIONS: 0, DESCRIBE_CLUSTER: 0, ENVELOPE: 0,
                  END_TXN: 3, WRITE_TXN_MARKERS: 1, TXN_OFFSET_COMMIT: 3, DESCRIBE_PRODUCERS: 0, DESCRIBE_TRANSACTIONS: 0,
                  CONSUMER_GROUP_HEARTBEAT: 0, CONSUMER_GROUP_DESCRIBE: 0, LIST_GROUPS: 3, CREATE_ACLS: 2,
                  BROKER_REGISTRATION: 0, BROKER_HEARTBEAT: 0, REMOVE_RAFT_VOTER: 0, **dict.fromkeys(SHARE_AND_STREAMS, 0)}


def crc_of_byte(crc):
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


CRC_TABLE = tuple(crc_of_byte(byte) for byte in range(256))  # built at import, because threads share it


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def uvarint(value):
    out = bytearray()
    while value >= 0x80:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes(out) + bytes([value])


def varint(value):
    return uvarint((value << 1 ^ value >> 63) & (1 << 64) - 1)


def string(text):
    if text is None:
        return struct.pack(">h", -1)
    encoded = text.encode()
    return struct.pack(">h", len(encoded)) + encoded


def data(value):
    """Bytes with a length of four bytes, as old versions have them."""
    return struct.pack(">i", len(value)) + value


def array(items):
    return struct.pack(">i", len(items)) + b"".join(items)


def compact_array(items):
    return uvarint(len(items) + 1) + b"".join(items)


def compact(data):
    data = data.encode() if isinstance(data, str) else data
    return b"\0" if data is None else uvarint(len(data) + 1) + data


def record_batch(values, first_timestamp=None, producer=(-1, -1, -1), attributes=0, keys=None, payload=None):
    """A batch v2 of the values, without a codec or with gzip; `payload` replaces the records section as it is."""
    now = int(time.time() * 1000) if first_timestamp is None else first_timestamp
    records = b""
    for delta, value in enumerate(values):
        key = keys[delta] if keys else None
        body = b"\0" + varint(0) + varint(delta)
        body += varint(-1) if key is None else varint(len(key)) + key
        body += varint(-1) if value is None else varint(len(value)) + value
        body += varint(0)
        records += varint(len(body)) + body
    if payload is None:
        payload = gzip.compress(records) if attributes & 7 == GZIP else records
    tail = struct.pack(">hiqqqhii", attributes, len(values) - 1, now, now, *producer, len(values)) + payload
    return struct.pack(">qiibI", 0, len(tail) + 9, -1, 2, crc32c(tail)) + tail


def opened_batches(data):
    """(base offset, [(offset, key, value)]) of batches without a codec or with gzip; what is cut short at the end is
    left out."""
    at = 0
    while at + 61 <= len(data):
        base, length = struct.unpack_from(">qi", data, at)
        if at + 12 + length > len(data):
            break
        attributes, count = struct.unpack_from(">h", data, at + 21)[0], struct.unpack_from(">i", data, at + 57)[0]
        payload, found = data[at + 61:at + 12 + length], []
        cursor = Cursor(gzip.decompress(payload) if attributes & 7 == GZIP else payload)
        for _ in range(count):
            cursor.varint(), cursor.take(1), cursor.varint()
            found.append((base + cursor.varint(), cursor.sized(), cursor.sized()))
            for _ in range(cursor.varint()):
                cursor.sized(), cursor.sized()
        yield base, found
        at += 12 + length


def batches(data):
    """The same as (base offset, [values])."""
    for base, found in opened_batches(data):
        yield base, [value for _, _, value in found]


def records(data):
    """The same as (offset, key, value), whatever batch they are in."""
    for _, found in opened_batches(data):
        yield from found


class Cursor:
    """Reads an answer from its front."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, size):
        assert self.at + size <= len(self.data), f"{size} bytes wanted, {len(self.data) - self.at} left"
        self.at += size
        return self.data[self.at - size:self.at]

    def number(self, code):
        return struct.unpack(">" + code, self.take(struct.calcsize(">" + code)))[0]

    def uvarint(self):
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
            shift += 7

    def varint(self):
        value = self.uvarint()
        return (value >> 1) ^ -(value & 1)

    def sized(self):
        """Bytes with their length before them, as records have them."""
        size = self.varint()
        return None if size < 0 else self.take(size)

    def string(self):
        size = self.number("h")
        return None if size < 0 else self.take(size).decode()

    def compact(self):
        size = self.uvarint() - 1
        return None if size < 0 else self.take(size)

    def tags(self):
        found = {}
        for _ in range(self.uvarint()):
            tag, size = self.uvarint(), self.uvarint()
            found[tag] = self.take(size)
        return found


@contextlib.contextmanager
def in_time(what):
    """Turns the timeout of a connection into TimedOut. Not for a response whose absence means that a record is lost."""
    try:
        yield
    except TimeoutError:
        raise TimedOut(f"{what} did not happen within the timeout of the connection") from None


class Client:
    """One connection."""

    def __init__(self, bootstrap, seconds=WAIT_SECONDS, source=None):
        host, port = bootstrap.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), seconds, source and (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.correlation = 0

    def close(self):
        self.socket.close()

    def send(self, key, version, body, client_id="wire"):
        self.correlation += 1
        flexible = version >= FIRST_FLEXIBLE.get(key, 99)
        header = struct.pack(">hhi", key, version, self.correlation) + string(client_id) + (b"\0" if flexible else b"")
        self.socket.sendall(struct.pack(">i", len(header) + len(body)) + header + body)
        return self.correlation

    def read(self, size):
        data = bytearray()
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            if not part:
                raise ConnectionError("the broker closed the connection")
            data += part
        return bytes(data)

    def receive(self, key=None, version=0):
        """The next answer as (correlation id, cursor); the tags of its header are skipped if it has any."""
        cursor = Cursor(self.read(struct.unpack(">i", self.read(4))[0]))
        correlation = cursor.number("i")
        if key is not None and key != API_VERSIONS and version >= FIRST_FLEXIBLE.get(key, 99):
            cursor.tags()
        return correlation, cursor

    def call(self, key, version, body, client_id="wire"):
        sent = self.send(key, version, body, client_id)
        correlation, cursor = self.receive(key, version)
        assert correlation == sent, f"answer {correlation} to request {sent}"
        return cursor

    def choose_mechanism(self, name):
        assert self.call(SASL_HANDSHAKE, 1, string(name)).number("h") == 0

    def authenticate(self, token):
        """(error code, its text, the server's token, ms that the session lasts)"""
        answer = self.call(SASL_AUTHENTICATE, 1, data(token))
        return answer.number("h"), answer.string(), answer.take(answer.number("i")), answer.number("q")

    def log_in(self, user, password):
        self.choose_mechanism("PLAIN")
        assert self.authenticate(f"\0{user}\0{password}".encode())[0] == 0
        return self

    def create_topic(self, name, partitions=1, replicas=1, **configs):
        body = struct.pack(">i", 1) + string(name) + struct.pack(">ih", partitions, replicas) + struct.pack(">i", 0)
        body += struct.pack(">i", len(configs))
        for key, value in configs.items():
            body += string(key.replace("_", ".")) + string(str(value))
        answer = self.call(CREATE_TOPICS, 2, body + struct.pack(">ib", REQUEST_TIMEOUT_MS, 0))
        answer.take(8), answer.string()
        return answer.number("h")

    def partitions(self, topic):
        """{partition: (leader, ISR)} by Metadata 5."""
        answer = self.call(METADATA, 5, array([string(topic)]) + b"\0")
        answer.take(4)
        for _ in range(answer.number("i")):
            answer.take(4), answer.string(), answer.take(4), answer.string()
        answer.string(), answer.take(8)
        assert answer.number("h") == 0
        answer.string(), answer.take(1)
        found = {}
        for _ in range(answer.number("i")):
            answer.take(2)
            index, leader = answer.number("i"), answer.number("i")
            replicas, isr, offline = ([answer.number("i") for _ in range(answer.number("i"))] for _ in range(3))
            found[index] = (leader, isr)
        return found

    def produce_body(self, topic, partition, batch, acks=-1, timeout=REQUEST_TIMEOUT_MS):
        return (string(None) + struct.pack(">hii", acks, timeout, 1) + string(topic) +
                struct.pack(">iii", 1, partition, len(batch)) + batch)

    def produce(self, topic, partition, batch, acks=-1, version=3):
        """(error code, base offset)"""
        answer = self.call(PRODUCE, version, self.produce_body(topic, partition, batch, acks))
        return self.produce_answer(answer)

    @staticmethod
    def produce_answer(answer):
        answer.take(4), answer.string(), answer.take(8)
        return answer.number("h"), answer.number("q")

    def fetch(self, topic, partition, offset, max_bytes=1 << 20, wait_ms=100, min_bytes=1, replica=-1):
        """(error code, high watermark, record bytes) by Fetch 6. Replica -2 reads whichever replica it asks."""
        body = struct.pack(">iiiibi", replica, wait_ms, min_bytes, max_bytes, 0, 1) + string(topic)
        answer = self.call(FETCH, 6, body + struct.pack(">iiqqi", 1, partition, offset, -1, max_bytes))
        answer.take(8), answer.string(), answer.take(8)
        code, high_watermark = answer.number("h"), answer.number("q")
        answer.take(16)
        for _ in range(max(answer.number("i"), 0)):
            answer.take(16)
        return code, high_watermark, answer.take(max(answer.number("i"), 0))

    def latest_offset(self, topic, partition=0):
        """By ListOffsets 1; nothing while the leader cannot say: a new one does not know all that was committed."""
        wanted = array([string(topic) + array([struct.pack(">iq", partition, -1)])])
        answer = self.call(LIST_OFFSETS, 1, struct.pack(">i", -1) + wanted)
        answer.take(4), answer.string(), answer.take(8)
        code, _, offset = answer.number("h"), answer.number("q"), answer.number("q")
        return offset if code == 0 else None

    def read_all(self, topic, partition=0, offset=0, patience=WAIT_SECONDS):
        """Every (offset, value) from `offset` to the high watermark. After a crash the partition may still recover."""
        records = []
        deadline = time.monotonic() + patience
        while True:
            code, high_watermark, data = self.fetch(topic, partition, offset)
            if code == NOT_LEADER_OR_FOLLOWER and time.monotonic() < deadline:
                time.sleep(0.05)
                continue
            assert code == 0, code
            if offset >= high_watermark:
                return records
            for base, values in batches(data):
                for delta, value in enumerate(values):
                    if base + delta >= offset:
                        records.append((base + delta, value))
            assert records and records[-1][0] >= offset, f"nothing at {offset} below {high_watermark}"
            offset = records[-1][0] + 1
