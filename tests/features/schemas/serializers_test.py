# SPDX-License-Identifier: Apache-2.0
"""Both directions between `cairn` and other implementations: fastavro on generated schemas, and the serializers of confluent-kafka.
Their modules are imported in the cases, because only scripts/test --with-clients installs them."""
import contextlib
import datetime
import decimal
import importlib.util
import io
import json
import os
import random

import pytest
from avro_samples import Samples
from confluent_kafka import Producer
from confluent_kafka.serialization import MessageField, SerializationContext

import wire
from cairn_process import run
from findings import ALONE
from needs import lacks_client, need_clients, skip
from schema_registry import framed, schema_registry
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(20), pytest.mark.cluster(shared=True, **ALONE)]

SCHEMAS = 2000 if os.environ.get("CAIRN_LONG_TESTS") else 150
LARGEST = 2**63 - 1


@pytest.fixture
def registry():
    if importlib.util.find_spec("fastavro") is None:
        skip(lacks_client("fastavro"))
    with schema_registry() as running:
        yield running


def write(cli, topic, *records):
    """Each record is (value, headers)."""
    cli("topic", "create", topic)
    producer = Producer({"bootstrap.servers": cli.bootstrap})
    for value, headers in records:
        producer.produce(topic, value, headers=headers)
    assert producer.flush(WAIT_SECONDS) == 0


def decoded(cli, registry, topic):
    return [json.loads(line) for line in cli("consume", topic, "--exit", "--schema-registry", registry.url).split("\n")[:-1]]


def stored(cli, topic):
    with contextlib.closing(wire.Client(cli.bootstrap)) as client:
        return [value for _, value in client.read_all(topic)]


def client_of(registry):
    from confluent_kafka.schema_registry import SchemaRegistryClient
    return SchemaRegistryClient({"url": registry.url})


def round_trip(cli, registry, topic, serialize, value, *options):
    """Cairn prints what the serializer wrote, in both forms of the ID, and encodes that text again. Returns the text and the bytes."""
    from confluent_kafka.schema_registry import header_schema_id_serializer
    in_header = SerializationContext(topic, MessageField.VALUE, [])
    write(cli, topic, (serialize({})(value, SerializationContext(topic, MessageField.VALUE)), None),
          (serialize({"schema.id.serializer": header_schema_id_serializer})(value, in_header), in_header.headers))
    first, second = decoded(cli, registry, topic)
    assert first == second and in_header.headers
    cli("produce", topic, "--schema-registry", registry.url, *options, stdin=json.dumps(first))
    return first, stored(cli, topic)[2]


def test_generated_schemas_have_the_encoding_of_fastavro(cli, registry):
    import fastavro
    cli("topic", "create", "by-cairn")
    expected_bytes, expected_json = [], []
    for seed in range(SCHEMAS):
        samples = Samples(random.Random(seed))
        schema = samples.record(3)
        subject = f"by-fastavro-generated{seed}"  # as TOPIC-RECORD, or a record of 8 bytes would be taken for a number
        id_, parsed = registry.register(subject, schema), fastavro.parse_schema(schema)
        values = [samples.value(schema) for _ in range(8)]
        for native, plain in values:
            fastavro.schemaless_writer(buffer := io.BytesIO(), parsed, native)
            expected_bytes.append(framed(id_, buffer.getvalue()))
            expected_json.append((seed, plain))
        cli("produce", "by-cairn", "--schema-registry", registry.url, "--subject", subject,
            stdin="".join(json.dumps(plain) + "\n" for _, plain in values))
    write(cli, "by-fastavro", *((value, None) for value in expected_bytes))
    for (seed, expected), found in zip(expected_json, decoded(cli, registry, "by-fastavro"), strict=True):
        assert found == expected, f"seed {seed}"
    for (seed, _), expected, found in zip(expected_json, expected_bytes, stored(cli, "by-cairn"), strict=True):
        # fastavro writes some negative decimals with a byte more than they need, so different bytes must read the same.
        schema = fastavro.parse_schema(json.loads(registry.schemas[seed]["schema"]))
        read = [fastavro.schemaless_reader(io.BytesIO(one[5:]), schema, return_named_type=True) for one in (found, expected)]
        assert found == expected or (found[:5] == expected[:5] and len(found) < len(expected) and read[0] == read[1]), f"seed {seed}"


def test_avro_with_references_and_logical_types(cli, registry):
    from confluent_kafka.schema_registry import Schema, SchemaReference
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
    registry.register("money", {"type": "record", "name": "Money", "namespace": "shop", "fields": [
        {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}}]})
    schema = Schema(json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": [
        {"name": "id", "type": "long"}, {"name": "price", "type": "shop.Money"}, {"name": "refund", "type": ["null", "shop.Money"]},
        {"name": "at", "type": {"type": "long", "logicalType": "timestamp-micros"}}]}), "AVRO", [SchemaReference("shop.Money", "money", 1)])
    order = {"id": LARGEST, "price": {"amount": decimal.Decimal("-12345678901234567890.12")}, "refund": {"amount": decimal.Decimal("0.10")},
             "at": datetime.datetime(2026, 1, 31, 12, 0, 0, 1, datetime.UTC)}
    client = client_of(registry)
    text, encoded = round_trip(cli, registry, "avro", lambda conf: AvroSerializer(client, schema, conf=conf), order)
    assert text == {"id": LARGEST, "price": {"amount": "-12345678901234567890.12"}, "refund": {"amount": "0.10"},
                    "at": "2026-01-31T12:00:00.000001Z"}
    assert AvroDeserializer(client)(encoded, SerializationContext("avro", MessageField.VALUE)) == order


PROTO_FILES = {
    "item.proto": 'syntax = "proto3"; package shop; message Item { string name = 1; uint64 count = 2; }',
    "order.proto": """syntax = "proto3"; package shop;
        import "item.proto"; import "google/protobuf/timestamp.proto"; import "google/protobuf/any.proto"; import "google/type/money.proto";
        message Unused {}
        message Outer { message Order {
          int64 order_id = 1; repeated Item items = 2; google.protobuf.Timestamp at = 3; google.type.Money price = 4;
          map<string, sint64> totals = 5; oneof payment { bytes card = 6; bool cash = 7; } optional int32 rank = 8;
          enum State { NEW = 0; PAID = 1; } State state = 9; google.protobuf.Any extra = 10; } }"""}


def compiled_order(folder):
    from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
    from google.type import money_pb2
    for name, text in PROTO_FILES.items():
        (folder / name).write_text(text)
    packages = os.path.dirname(os.path.dirname(os.path.dirname(money_pb2.__file__)))
    run("protoc", f"-I{folder}", f"-I{packages}", "--include_imports", f"--descriptor_set_out={folder / 'set'}", "order.proto")
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString((folder / "set").read_bytes()).file:
        pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Outer.Order")), pool


@pytest.mark.parametrize("form", ["serialized", "text"])
def test_protobuf_with_references_and_well_known_types(cli, registry, folder, form):
    need_clients("protoc")
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
    from google.protobuf import json_format
    order_class, pool = compiled_order(folder)
    plain = {"order_id": str(-LARGEST), "items": [{"name": "é<", "count": str(2**64 - 1)}], "at": "2026-01-31T12:00:00.000000001Z",
             "price": {"currency_code": "EUR", "units": "12"}, "totals": {"a": "-1"}, "card": "AP8=", "rank": 0, "state": "PAID",
             "extra": {"@type": "type.googleapis.com/shop.Item", "name": "inner"}}
    order, topic, client = json_format.ParseDict(plain, order_class(), descriptor_pool=pool), f"proto-{form}", client_of(registry)

    def serializer(conf):
        def serialize(value, context):
            data = ProtobufSerializer(order_class, client, conf)(value, context)
            if form == "text":  # as Confluent's registry returns it
                registry.subjects["item.proto"][0]["schema"] = PROTO_FILES["item.proto"]
                registry.subjects[f"{topic}-value"][0]["schema"] = PROTO_FILES["order.proto"]
            return data
        return serialize
    text, encoded = round_trip(cli, registry, topic, serializer, order, "--message", "Outer.Order")
    assert text == plain
    assert encoded[:8] == stored(cli, topic)[0][:8] and order_class.FromString(encoded[8:]) == order
    if form == "serialized":
        assert ProtobufDeserializer(order_class)(encoded, SerializationContext(topic, MessageField.VALUE)) == order


def test_json_schema_is_printed(cli, registry):
    from confluent_kafka.schema_registry.json_schema import JSONSerializer
    serialize = JSONSerializer(json.dumps({"title": "Order", "type": "object"}), client_of(registry))
    write(cli, "json", (serialize({"id": LARGEST, "note": "é"}, SerializationContext("json", MessageField.VALUE)), None))
    assert decoded(cli, registry, "json") == [{"id": LARGEST, "note": "é"}]
