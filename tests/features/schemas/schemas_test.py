# SPDX-License-Identifier: Apache-2.0
"""`cairn consume`, `cairn produce` and the console with a schema registry: the wire formats, records that do not fit, and a
registry that fails. serializers_test.py compares the encodings with those of other implementations."""
import base64
import json
import socket
import ssl
import uuid

import pytest
from schema_site import ORDER, Site, site_with_mock

import wire
from findings import ALONE
from protection import issue
from schema_registry import framed, schema_registry

pytestmark = pytest.mark.seconds(15)

NESTED = """syntax = "proto3"; package shop; message First { int32 n = 1; }
            message Second { message Inner { int64 n = 1; repeated First items = 2; } }"""


@pytest.fixture(scope="module")
def site(request):
    with site_with_mock(request) as running:
        yield running


def test_every_format_is_printed_as_json_with_its_id_in_either_place(site):
    avro, raw = site.registry.register("formats-a", ORDER), site.registry.register("formats-b", '"bytes"')
    proto, schema = site.registry.register("formats-c", NESTED, "PROTOBUF"), site.registry.register("formats-d", "{}", "JSON")
    guid = b"\1" + uuid.UUID(site.registry.schemas[proto - 1]["guid"]).bytes
    cases = [(framed(avro, bytes.fromhex("0a020261")), '{"n":5,"s":"a"}'), (framed(raw, b"ab"), '"ab"'),
             (framed(proto, bytes.fromhex("000805")), '{"n":5}'), (framed(proto, bytes.fromhex("0402000805")), '{"n":"5"}'),
             (framed(schema, b'{ "a b": [1,\n 9007199254740993] }'), '{"a b":[1,9007199254740993]}'),
             ({"value": b"\x08\x05", "headers": [("__value_schema_id", guid + b"\0")]}, '{"n":5}'),
             ({"value": b"\x0a\0", "headers": [("__value_schema_id", framed(avro, b""))]}, '{"n":5,"s":null}'),
             (guid + b"\0\x08\x06", '{"n":6}'), (b"plain text", "plain text"), ({"value": None}, "")]
    site.write("formats", *(record for record, _ in cases))
    done = site.consume("formats")
    assert (done.returncode, done.stderr, done.stdout.splitlines()) == (0, "", [line for _, line in cases])
    first, *_, last = map(json.loads, site.consume("formats", "--json").stdout.splitlines())
    assert (first["value"], first["value_schema_id"], last["value"]) == ({"n": 5, "s": "a"}, avro, None)
    pages = site.console.browse("formats", from_="oldest")
    shown = [(one["value"] or {}).get("schema", {}).get("json") for page in pages for one in page["items"]]
    assert shown == [line for _, line in cases[:-2]] + [None, None]
    shared = site.cairn("consume", "formats", "--share", "formats", "--count", 1, "--schema-registry", site.registry.url)
    assert shared == cases[0][1] + "\n"


def test_a_record_that_cannot_be_decoded_is_shown_as_bytes_with_the_reason(site):
    avro = site.registry.register("faults-a", ORDER)
    nulls = site.registry.register("faults-b", {"type": "array", "items": "null"})
    endless = site.registry.register("faults-c", {"type": "record", "name": "R", "fields": [{"name": "r", "type": "R"}]})
    deep = site.registry.register("faults-d", "message M { " * 5000 + "}" * 5000, "PROTOBUF")
    cyclic = site.registry.register("faults-e", '"Missing"', references=[("Missing", "faults-e", 1)])
    cases = [(framed(avro, b"\x0a\x02\x08a"), "field s: the record ends"), (framed(avro, b"\x0a\0\0"), "1 bytes remain"),
             (framed(9999, b"x"), "schema 9999: the registry does not have it"), (bytes(7) + b"\x2a", "probably have no schema"),
             (b"\1" + bytes(20), "the registry does not have it"), (framed(nulls, wire.varint(2**62)), "would be larger"),
             (framed(endless, b""), "nested more than"),
             (framed(deep, b"\0"), "nested too deeply"), (framed(cyclic, b""), "Missing is not defined")]
    site.write("faults", *(record for record, _ in cases), *[framed(9999, b"x")] * 100)
    before = len(site.registry.requests)
    done = site.consume("faults")
    assert done.returncode == 0 and "offset 0 of faults-0" in done.stderr and len(site.registry.requests) - before < 10, done
    in_console = [one for page in site.console.browse("faults", from_="oldest") for one in page["items"]]
    for (record, reason), line, shown in zip(cases, map(json.loads, done.stdout.splitlines()), in_console, strict=False):
        assert line["hex"] == record.hex() and reason in line["undecodable"] and reason in shown["value"]["schema"]["error"], line
    first = json.loads(site.consume("faults", "--json", "--count", 1).stdout)
    assert cases[0][1] in first["value_error"] and "value_schema_id" not in first


def test_unknown_ids_do_not_displace_a_cached_schema(site):
    known = site.registry.register("displaced-value", '"int"')
    site.write("displaced", framed(known, b"\x02"), *(framed(100_000 + id_, b"x") for id_ in range(1001)), framed(known, b"\x04"))
    before = len(site.registry.requests)
    lines = site.consume("displaced").stdout.splitlines()
    assert (lines[0], lines[-1]) == ("1", "2")
    requests = site.registry.requests[before:]
    assert requests.count(f"/schemas/ids/{known}") == 1 and "/schemas/ids/101000" in requests


def test_keys_with_a_schema_are_filtered_as_text_and_not_written_plain_silently(site):
    site.registry.register("keyed-value", ORDER)
    site.registry.register("keyed-key", '"string"')
    produce = ("produce", "keyed", "--schema-registry", site.registry.url, "--key", '"ab"')
    cli = site.cairn
    cli(*produce, "--key-subject", "keyed-key", stdin='{"n":1,"s":null}\n')
    assert "add --key-subject keyed-key" in cli.attempt(*produce, stdin='{"n":2,"s":null}\n').stderr
    assert site.consume("keyed", "--filter-key", "^ab$", "--filter-regex", "-f", r"%o %S\n").stdout == "0 7\n"
    assert "--schema-registry" in cli.attempt("consume", "keyed", "-e", "--filter-field", "n=1").stderr


def test_json_is_encoded_and_a_line_that_does_not_fit_stops_the_command(site):
    avro, key = site.registry.register("encoded-value", ORDER), site.registry.register("a key/subject", '"long"')
    site.plain("topic", "create", "encoded")
    lines = '1|{"n":5,"s":"a"}\r\n2|{"n":5,"s":{"string":"a"}}\n3|{"n":1}\n4|\n5|{"n":"five"}\n6|{"n":6}\n'
    done = site.produce("encoded", "\ufeff" + lines, "-K", "|", "--key-subject", "a key/subject", "--null")
    assert done.returncode == 1 and "line 5 of standard input" in done.stderr and 'field n: expected an integer' in done.stderr, done
    assert site.stored("encoded") == [framed(avro, bytes.fromhex(one)) for one in ("0a020261", "0a020261", "0200")] + [None]
    assert site.consume("encoded", "-f", "%k ").stdout == "1 2 3 4 "
    assert json.loads(site.consume("encoded", "--json", "--count", 1).stdout)["key_schema_id"] == key


def test_a_protobuf_message_is_chosen_by_name(site):
    proto = site.registry.register("messages-value", NESTED, "PROTOBUF")
    site.plain("topic", "create", "messages")
    assert site.produce("messages", '{"n":5}').returncode == 0
    assert site.produce("messages", '{"n":9223372036854775807}', "--message", "Second.Inner").returncode == 0
    assert site.stored("messages") == [framed(proto, bytes.fromhex(one)) for one in ("000805", "04020008" + "ff" * 8 + "7f")]
    for line, reason in (('{"items":[{"n":1},{"n":"x"}]}', "field items[1].n"), ('{"nn":1}', "field nn"), ("{n:1}", "not JSON")):
        done = site.produce("messages", line, "--message", "shop.Second.Inner")
        assert done.returncode == 1 and "line 1" in done.stderr and reason in done.stderr, done
    assert len(site.stored("messages")) == 2


def test_a_schema_that_cannot_encode_is_refused_before_a_record_is_read(site):
    site.registry.register("refused-json", "{}", "JSON")
    site.registry.register("refused-proto", NESTED, "PROTOBUF")
    for options, reason in (((), "subject refused-value: the registry does not have it"), (("--subject", "refused-json"), "JSON Schema"),
                            (("--subject", "refused-proto", "--schema-version", 2), "version 2"),
                            (("--subject", "refused-proto", "--message", "Third"), "no message Third")):
        done = site.produce("refused", "{}", *options)
        assert done.returncode == 1 and reason in done.stderr, done
    assert "refused" not in site.plain("topic", "list")


def test_the_console_searches_decoded_records_and_their_fields(site):
    avro = site.registry.register("searched-value", ORDER)
    site.plain("topic", "create", "searched")
    assert site.produce("searched", "".join(f'{{"n":{n},"s":"{n + 1}"}}\n' for n in range(3000))).returncode == 0

    def found(**arguments):
        return [int(one["offset"]) for page in site.console.browse("searched", **arguments) for one in page["items"]]
    assert found(from_="oldest", search='"n":2345,') == [2345]
    assert found(direction="backward", search="2345") == [2345, 2344]
    assert found(direction="backward", search="^7$", regex=True, field="s") == [6]
    whole = site.console.get("/record", topic="searched", partition=0, offset=7, part="record")
    assert whole["value"]["schema"] == {"id": str(avro), "format": "AVRO", "json": '{"n":7,"s":"8"}', "truncated": False}
    assert "p@ss" not in json.dumps(site.console.get("/configs", kind="broker", name=1, limit=500)) + site.node.log_tail(10_000)


@pytest.mark.cluster(start=False, **ALONE)
def test_a_search_says_that_the_registry_cannot_be_used(node):
    with schema_registry() as registry:
        registry.authorization = "Bearer required"
        node.settings |= {"cairn.http.listener": f"127.0.0.1:{node.http_port}", "cairn.console.schema.registry.url": registry.url}
        node.start()
        denied = Site(node, registry)
        denied.write("denied", framed(registry.register("denied-value", ORDER), b"\x0a\0"))
        for _ in range(2):
            # A page can use up its time while it waits for the registry. The record is then on the next page.
            pages = list(denied.console.browse("denied", search="5", field="n"))
            assert not any(page["items"] for page in pages), pages
            assert any("searched only as bytes" in problem for page in pages for problem in page.get("problems", [])), pages


def test_a_registry_that_cannot_be_used_stops_the_consumer_before_it_commits(site):
    site.write("unusable", framed(site.registry.register("unusable-value", ORDER), b"\x0a\0"))
    address = site.registry.url.removeprefix("http://")
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        down = f"http://127.0.0.1:{closed.getsockname()[1]}"

        def consume(url):
            return site.plain.attempt("consume", "unusable", "--exit", "--group", "unusable", "--schema-registry", url)
        for url, reason in ((down, down), (f"http://reader:secret@{address}", "HTTP status 401"),
                            (f"http://reader:p%40ss%2Fword@{address}/wrong", "check the URL")):
            done = consume(url)
            assert (done.returncode, done.stdout) == (1, "") and reason in done.stderr and "secret" not in done.stderr, done
        assert consume(f"{down},http://reader:p%40ss%2Fword@{address}/").stdout == '{"n":5,"s":null}\n'


def test_settings_that_cannot_be_applied_are_refused(site):
    for url, setting, reason in (("registry:8081", "client.id=a", "must have the form"),
                                 (site.registry.url, "schema.registry.ssl.ca.location=ca.pem", "does not use https"),
                                 (site.registry.url, "schema.registry.ssl.truststore.location=ca.jks", "is not supported"),
                                 (site.registry.url, "bearer.auth.token=t", "more than one kind")):
        done = site.cairn.attempt("-X", setting, "consume", "any", "--exit", "--schema-registry", url)
        assert done.returncode == 2 and reason in done.stderr, done


def test_tokens_and_client_certificates_authenticate(site, folder):
    stores = issue(folder, "registry", "127.0.0.1")
    keystore, ca = stores["ssl.keystore.location"], stores["ssl.truststore.location"]
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=ca)
    tls.load_cert_chain(keystore)
    tls.verify_mode = ssl.CERT_REQUIRED
    with schema_registry(tls) as registry, schema_registry() as issuer:
        registry.authorization = issuer.authorization = "Bearer t0ken"
        issuer.token_authorization = "Basic " + base64.b64encode(b"app:s3cret").decode()
        site.write("secured", framed(registry.register("secured-value", ORDER), b"\x0a\0"))

        def consume(*settings):
            options = [word for setting in settings for word in ("-X", f"schema.registry.{setting}")]
            return site.plain.attempt(*options, "consume", "secured", "--exit", "--schema-registry", registry.url)
        trust, identity = f"ssl.ca.location={ca}", f"ssl.certificate.location={keystore}"
        client = (f"bearer.auth.issuer.endpoint.url={issuer.url}/token", "bearer.auth.client.id=app")
        for credentials in (("bearer.auth.token=t0ken",), (*client, "bearer.auth.client.secret=s3cret")):
            assert consume(trust, identity, *credentials).stdout == '{"n":5,"s":null}\n'
        assert "not trusted" in consume(identity, "bearer.auth.token=t0ken").stderr
        assert consume(trust, "bearer.auth.token=t0ken").returncode == 1
        assert "returns no token" in consume(trust, identity, *client, "bearer.auth.client.secret=wrong").stderr


def test_the_identity_provider_may_have_the_private_ca(site, folder):
    stores = issue(folder, "issuer", "127.0.0.1")
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(stores["ssl.keystore.location"])
    with schema_registry() as registry, schema_registry(tls) as issuer:
        registry.authorization = issuer.authorization = "Bearer t0ken"
        issuer.token_authorization = "Basic " + base64.b64encode(b"app:s3cret").decode()
        site.write("private-ca", framed(registry.register("private-ca-value", ORDER), b"\x0a\0"))
        settings = (f"ssl.ca.location={stores['ssl.truststore.location']}", f"bearer.auth.issuer.endpoint.url={issuer.url}/token",
                    "bearer.auth.client.id=app", "bearer.auth.client.secret=s3cret")
        options = [word for setting in settings for word in ("-X", f"schema.registry.{setting}")]
        assert site.plain(*options, "consume", "private-ca", "--exit", "--schema-registry", registry.url) == '{"n":5,"s":null}\n'
