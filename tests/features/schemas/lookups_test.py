# SPDX-License-Identifier: Apache-2.0
"""Which schema a record is shown with: contexts, numbers that look like an ID, stated forms, and a registry that limits or redirects."""
import base64
import json
import random
import struct

import pytest
from schema_site import ORDER, site_with_mock

from schema_registry import framed, schema_registry

pytestmark = pytest.mark.seconds(15)

SHOWN = '{"n":5,"s":null}'


@pytest.fixture(scope="module")
def site(request):
    with site_with_mock(request) as running:
        running.registry.register("other-value", record("Other", id="long"))
        yield running


def record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": type_} for field, type_ in fields.items()]}


def lines(done):
    assert done.returncode == 0, done
    return [json.loads(line) for line in done.stdout.splitlines()]


def test_an_id_and_its_references_are_looked_up_in_the_context_of_the_topic(site):
    assert site.registry.register(":.eu:cents-value", record("Price", cents="long")) == 1
    site.registry.register(":.eu:money", record("Money", amount="int"))
    site.registry.register(":.eu:bills-value", record("Bill", total="Money"), references=[("Money", "money", 1)])
    for topic in ("other", "cents"):
        site.write(topic, framed(1, b"\x0e"))
    assert sorted(site.consume("other", "cents").stdout.split()) == ['{"cents":7}', '{"id":7}']
    assert [site.in_console(topic)[0]["json"] for topic in ("other", "cents")] == ['{"id":7}', '{"cents":7}']
    site.plain("topic", "create", "bills")
    assert site.produce("bills", '{"total":{"amount":3}}', "--subject", ":.eu:bills-value").returncode == 0
    assert lines(site.consume("bills")) == [{"total": {"amount": 3}}]


def test_a_number_is_not_decoded_with_the_schema_of_another_topic_or_part(site):
    own = site.registry.register("numbers-value", record("Own", id="long"))
    choice = random.Random(1)
    keys = [25_207_357, own << 24 | 0x80A23D, *(choice.getrandbits(53) for _ in range(400))]
    site.write("numbers", *({"key": struct.pack(">q", key), "value": framed(own, b"\x80\xa2\x3d")} for key in keys))
    before = len(site.registry.requests)
    done = site.consume("numbers", "--json")
    assert len(site.registry.requests) - before < 10 and done.stderr.count("--key-form long") == 1, done.stderr
    for key, shown in zip(keys, lines(done), strict=True):
        content = base64.b64decode(shown["key_base64"]) if "key_base64" in shown else shown["key"].encode()
        assert (content, shown["value"]) == (struct.pack(">q", key), {"id": 501888})
    assert [one["key"] for one in lines(site.consume("numbers", "--json", "--key-form", "long"))] == keys
    in_console = site.in_console("numbers", "key")
    assert len(in_console) == len(keys) and all("may be a number" in one["error"] for one in in_console)


def test_eight_bytes_with_a_foreign_schema_are_decoded_on_request_or_beside_a_longer_record(site):
    site.write("short", framed(1, b"\x80\xa2\x3d"))
    assert "--value-form schema" in lines(site.consume("short"))[0]["undecodable"]
    assert lines(site.consume("short", "--value-form", "schema")) == [{"id": 501888}]
    site.write("mixed", framed(1, b"\x80\xa2\x3d"), framed(1, b"\x02"), b"text")
    assert site.consume("mixed").stdout.split() == ['{"id":501888}', '{"id":1}', "text"]
    assert lines(site.consume("mixed", "--value-form", "schema"))[2] == {"undecodable": "it names no schema", "hex": b"text".hex()}


@pytest.mark.parametrize(("form", "text", "content"), [
    ("short", "-2", struct.pack(">h", -2)), ("int", "7", struct.pack(">i", 7)), ("long", str(2**63 - 1), struct.pack(">q", 2**63 - 1)),
    ("float", "0.1", struct.pack(">f", 0.1)), ("double", "-inf", struct.pack(">d", float("-inf"))), ("hex", "00ff", b"\0\xff"),
    ("base64", "AP8=", b"\0\xff"), ("uuid", "00010203-0405-0607-0809-0a0b0c0d0e0f", bytes(range(16)))])
def test_a_stated_form_is_written_and_printed(site, form, text, content):
    topic, forms = f"form-{form}", ("--key-form", form, "--value-form", form)
    site.plain("topic", "create", topic)
    done = site.plain.attempt("produce", topic, "-K", "|", *forms, stdin=f"{text}|{text}\n{text}|?\n")
    assert done.returncode == 1 and "line 2" in done.stderr and f"the value '?' does not have the form {form}" in done.stderr, done
    assert site.stored(topic) == [content]
    assert site.plain("consume", topic, "--exit", "-f", "%k|%s", *forms) == f"{text}|{text}"
    shown = json.loads(site.plain("consume", topic, "--exit", "--json", *forms))
    assert (str(shown["value"]), shown["key_form"]) == (text, form)


def test_bytes_of_another_size_are_not_shown_as_a_number(site):
    site.write("sizes", b"abcd")
    assert lines(site.consume("sizes", "--value-form", "long")) == [{"undecodable": "the form long has 8 bytes, not 4", "hex": "61626364"}]


def test_transient_failures_are_retried(site):
    site.write("limited", framed(site.registry.register("limited-value", ORDER), b"\x0a\0"))
    site.registry.faults = [("/schemas", 429, {"Retry-After": "1"}), ("/schemas", 503, {})]
    assert site.consume("limited").stdout == SHOWN + "\n" and not site.registry.faults


def test_an_internal_error_for_one_schema_does_not_hide_the_others(site):
    broken, whole = (site.registry.register(f"partly-{name}", ORDER | {"name": name}) for name in ("Broken", "Whole"))
    site.write("partly", framed(broken, b"\x0a\0"), framed(whole, b"\x0a\0"))
    site.registry.faults = [(f"/schemas/ids/{broken}?", 500, {})] * 20
    first, second = site.in_console("partly")
    site.registry.faults = []
    assert "HTTP status 500" in first["error"] and second["json"] == SHOWN


def test_a_redirect_is_followed_without_passing_the_credentials_on(site):
    id_ = site.registry.register("moved-value", ORDER)
    site.write("moved", framed(id_, b"\x0a\0"))
    path = f"/schemas/ids/{id_}"
    site.registry.faults = [(path, 307, {"Location": path})]
    assert site.consume("moved").stdout == SHOWN + "\n"
    with schema_registry() as other:
        other.schemas = site.registry.schemas
        site.registry.faults = [(path, 308, {"Location": other.url + path})] * 3
        assert site.consume("moved").stdout == SHOWN + "\n"
        other.authorization = site.registry.authorization
        assert f"redirects to {other.url}, which needs credentials" in site.consume("moved").stderr
    site.registry.faults = [(path, 307, {"Location": "ftp://127.0.0.1/"})] * 2
    assert "does not use https" in site.consume("moved").stderr


def test_a_large_expression_says_that_it_searches_only_the_start_of_a_large_record(site):
    site.write("large", b"0123456789abcdef" * 60_000 + b"z")
    page = site.console.get("/records", topic="large", from_="oldest", search="[0-7][0-9a-f]{300}z", regex=True)
    assert not page["items"] and "searches only the first" in page["problems"][0], page
    page = site.console.get("/records", topic="large", from_="oldest", search="[a-f]z$", regex=True)
    assert len(page["items"]) == 1 and not page["problems"]
