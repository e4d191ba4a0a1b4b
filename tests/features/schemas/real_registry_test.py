# SPDX-License-Identifier: Apache-2.0
"""Schemas as a real registry stores and returns them. The other tests use a mock, which can also fail on purpose."""
import json
import struct

import pytest
from confluent_kafka.serialization import MessageField, SerializationContext
from schema_site import site_beside

from apicurio import apicurio
from schema_registry import framed

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(25)]

ROW = '{"type": "record", "name": "Row", "fields": [{"name": "id", "type": "long"%s}]}'
ORDER = 'syntax = "proto3"; package shop; message Order { %s message Line { string article = 1; string note = 2; } }'
MAP = "map<string, string> labels = 1;"
ENTRY = """repeated .shop.Order.LabelsEntry labels = 1;
           message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }"""


@pytest.fixture(scope="module")
def site(request, tmp_path_factory):
    with apicurio(tmp_path_factory.mktemp("apicurio")) as registry, site_beside(request, registry) as running:
        yield running


@pytest.mark.parametrize(("topic", "kind", "schema", "message", "line", "payload"), [
    ("nested", "PROTOBUF", ORDER % MAP, "shop.Order.Line", '{"article":"a","note":"b"}', b"\4\0\0\x0a\1a\x12\1b"),
    ("entry", "PROTOBUF", ORDER % ENTRY, "", '{"labels":{"a":"b"}}', b"\0\x0a\6\x0a\1a\x12\1b"),
    ("columns", "PROTOBUF", 'syntax = "proto3"; message Row { int32 ID = 1; int32 id = 2; }', "", '{"ID":1,"id":2}', b"\0\x08\1\x10\2"),
    ("comments", "AVRO", "/* licence */\n" + ROW % " // the key\n", "", '{"id":1}', b"\2"),
    ("repeated", "AVRO", ROW % ', "doc": "a", "doc": "b"', "", '{"id":1}', b"\2")], ids=lambda value: value if str(value).isalpha() else "")
def test_a_registered_schema_writes_and_shows_its_records(site, topic, kind, schema, message, line, payload):
    id_ = site.registry.register(f"{topic}-value", schema, kind)
    site.plain("topic", "create", topic)
    done = site.produce(topic, line, *(("--message", message) if message else ()))
    assert site.stored(topic) == [framed(id_, payload)], done
    assert (site.consume(topic).stdout, site.in_console(topic)[0].get("json")) == (line + "\n", line)


def test_a_descriptor_with_an_edition_has_the_encoding_of_googles_library(site):
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
    from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, text_format
    pool = descriptor_pool.DescriptorPool()
    pool.Add(text_format.Parse("""
        name: "row.proto" syntax: "editions" edition: EDITION_2023 options { features { field_presence: IMPLICIT } }
        message_type { name: "Row"
          field { name: "name" number: 1 type: TYPE_STRING label: LABEL_OPTIONAL }
          field { name: "kept" number: 2 type: TYPE_INT32 label: LABEL_OPTIONAL options { features { field_presence: EXPLICIT } } }
          field { name: "dropped" number: 3 type: TYPE_INT32 label: LABEL_OPTIONAL }
          field { name: "packed" number: 4 type: TYPE_INT32 label: LABEL_REPEATED }
          field { name: "list" number: 5 type: TYPE_INT32 label: LABEL_REPEATED
                  options { features { repeated_field_encoding: EXPANDED } } } }""", descriptor_pb2.FileDescriptorProto()))
    row_class = message_factory.GetMessageClass(pool.FindMessageTypeByName("Row"))
    given = {"name": "x", "kept": 0, "dropped": 0, "packed": [1, 2], "list": [3, 4]}
    row = json_format.ParseDict(given, row_class())
    serialize = ProtobufSerializer(row_class, SchemaRegistryClient({"url": site.registry.url}))
    site.write("editions", serialize(row, SerializationContext("editions", MessageField.VALUE)))
    assert json.loads(site.consume("editions").stdout) == json_format.MessageToDict(row)
    assert site.produce("editions", json.dumps(given)).returncode == 0
    by_google, by_cairn = site.stored("editions")
    assert by_cairn == by_google


def test_eight_bytes_are_decoded_only_with_a_schema_of_their_own_subject(site):
    id_ = site.registry.register("keyed-value", ROW % ', "doc": "keyed"')
    content = framed(id_, b"\x80\xa2\x3d")
    site.write("keyed", {"key": content, "value": content})
    shown = json.loads(site.consume("keyed", "--json").stdout)
    assert shown["value"] == {"id": 501888} and "may be a number" in shown["key_error"]
    assert site.consume("keyed", "-f", "%k", "--key-form", "long").stdout == str(struct.unpack(">q", content)[0])
