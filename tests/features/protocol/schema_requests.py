# SPDX-License-Identifier: Apache-2.0
"""Builds a request of each API from its schema, with one array filled to a given size. The other fields name what exists
in the cluster, so that the request does as much work as it can."""
import struct
from typing import NamedTuple

import yaml

from cairn_process import ROOT
from wire import record_batch, uvarint

NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I", "int64": "q", "float64": "d"}
# The field that tells the elements of an enlarged array apart has this value until it is replaced.
MARKS = {"string": "@#@#@#", "uuid": b"@#@#" * 4, "int32": 0x40234023, "int64": 0x4023402340234023}


def covers(versions, version):
    first, _, last = str(versions).partition("-")
    return first != "none" and (version >= int(first[:-1]) if first.endswith("+") else int(first) <= version <= int(last or first))


def structs_in(fields):
    for entry in fields:
        if "name" not in entry:
            [(name, members)] = entry.items()
            yield name, members
            yield from structs_in(members)


class Variant(NamedTuple):
    """`values` are by field name. `path` leads to the array that is filled."""
    path: tuple
    is_distinct: bool
    values: dict
    prefers_null: bool


class Api:
    """The newest version of one request."""

    def __init__(self, file):
        schema = yaml.safe_load(file.read_text())
        self.name, self.key, self.listeners, request = schema["api"], schema["key"], schema["listeners"], schema["request"]
        self.version = int(str(request["versions"]).rpartition("-")[2])
        self.is_flexible = covers(request.get("flexible", "none"), self.version)
        self.structs = {"": request.get("fields") or [], **dict(structs_in(request.get("fields") or []))}

    def fields(self, name):
        return [one for one in self.structs[name] if "name" in one and covers(one["versions"], self.version)]

    def arrays(self, name="", path=()):
        for field in self.fields(name):
            here, kind = (*path, field["name"]), field["type"].removeprefix("[]")
            if field["type"].startswith("[]"):
                yield here
            if kind in self.structs:
                yield from self.arrays(kind, here)

    def request(self, variant, size):
        return self.encode_struct("", (), variant, size, False)

    def length(self, count, fixed):
        return uvarint(count + 1) if self.is_flexible else struct.pack(">" + fixed, count)

    def encode_struct(self, name, path, variant, size, is_marked):
        plain, tagged = b"", []
        fields = self.fields(name)
        marked = next((one for one in fields if one["type"] in MARKS), None) if is_marked else None
        for field in fields:
            here = (*path, field["name"])
            if "tag" not in field:
                plain += self.encode_field(field, here, variant, size, field is marked)
            elif variant.path[:len(here)] == here:
                data = self.encode_field(field, here, variant, size, False)
                tagged.append(uvarint(field["tag"]) + uvarint(len(data)) + data)
        return plain + (uvarint(len(tagged)) + b"".join(tagged) if self.is_flexible else b"")

    def encode_field(self, field, path, variant, size, is_marked):
        kind, is_array = field["type"].removeprefix("[]"), field["type"].startswith("[]")
        is_nullable, is_on_path = covers(field.get("nullable", "none"), self.version), variant.path[:len(path)] == path
        if is_nullable and not is_on_path and not is_marked and (variant.prefers_null if is_array else field["name"] not in variant.values):
            return b"\xff" if kind in self.structs and not is_array else self.length(-1, "h" if kind == "string" and not is_array else "i")
        if not is_array:
            return (b"\1" if is_nullable and kind in self.structs else b"") + self.encode_value(kind, field, path, variant, size, is_marked)
        if path != variant.path:
            return self.length(1, "i") + self.encode_value(kind, field, path, variant, size, False)
        element = self.encode_value(kind, field, path, variant, size, variant.is_distinct)
        count = size // len(element)
        return self.length(count, "i") + (numbered(element, count) if variant.is_distinct else element * count)

    def encode_value(self, kind, field, path, variant, size, is_marked):
        if kind in self.structs:
            return self.encode_struct(kind, path, variant, size, is_marked)
        value = MARKS[kind] if is_marked and kind in MARKS else variant.values.get(field["name"])
        if kind in NUMBERS:
            default = field.get("default") if isinstance(field.get("default"), int) else 0
            return struct.pack(">" + NUMBERS[kind], value if isinstance(value, int) else default)
        if kind == "uuid":
            return value if isinstance(value, bytes) else variant.values["TopicId"]
        data = record_batch([b"v"]) if kind == "records" else (value if isinstance(value, str) else "t").encode()
        return self.length(len(data), "h" if kind == "string" else "i") + data


def numbered(element, count):
    """Copies of the element, each with its number in place of the mark."""
    for width in (16, 8, 6, 4):
        before, mark, after = element.partition(b"@#" * (width // 2))
        if mark:
            number = (lambda i: b"%06x" % i) if width == 6 else (lambda i, width=width: i.to_bytes(width, "big"))
            return b"".join(before + number(i) + after for i in range(count))
    return element * count


def all_apis():
    return [Api(file) for file in sorted((ROOT / "src/protocol/schema/api").glob("*.yaml"))]
