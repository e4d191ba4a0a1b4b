# SPDX-License-Identifier: Apache-2.0
"""A client of the web console's API. It checks every response against src/console/openapi.json."""
import base64
import collections
import contextlib
import http.client
import json
import re
import urllib.parse

from cairn_process import ROOT
from waiting import WAIT_SECONDS, eventually

API = "/console/api/v1"
SPECIFICATION = json.loads((ROOT / "src/console/openapi.json").read_text(encoding="utf-8"))
OPERATIONS = {(method.upper(), path): operation for path, methods in SPECIFICATION["paths"].items()
              for method, operation in methods.items()}
# The operations that have responded with 200 in this process.
SUCCEEDED = set()
# Markup, shell syntax, JSON syntax, a line break and characters beyond ASCII.
HOSTILE = "<img src=x onerror=alert(1)>'; touch injected; '$(touch injected)`touch injected` \"\\n%s\n-- é😀"

TYPES = {"object": (dict,), "array": (list,), "string": (str,), "integer": (int,), "number": (int, float), "boolean": (bool,),
         "null": (type(None),)}
KEYWORDS = {"type", "enum", "pattern", "minimum", "maximum", "required", "properties", "additionalProperties", "items", "anyOf",
            "description", "default", "format"}

Response = collections.namedtuple("Response", "status headers body")
Rejection = collections.namedtuple("Rejection", "status code message")


def resolved(node):
    while "$ref" in node:
        steps, node = node["$ref"].split("/")[1:], SPECIFICATION
        for step in steps:
            node = node[step]
    return node


def violations(schema, value, where="$"):
    """Yields each way in which the value breaks the schema. A field that the schema does not declare is one."""
    schema = resolved(schema)
    assert schema.keys() <= KEYWORDS, f"the validator does not implement {schema.keys() - KEYWORDS}"
    if "anyOf" in schema:
        found = [list(violations(choice, value, where)) for choice in schema["anyOf"]]
        yield from found[0] if all(found) else ()
    elif type(value) not in TYPES[schema["type"]]:
        yield f"{where} is {value!r}, not of type {schema['type']}"
    elif value not in schema.get("enum", [value]):
        yield f"{where} is {value!r}, not one of {schema['enum']}"
    elif "pattern" in schema and not re.search(schema["pattern"], value):
        yield f"{where} is {value!r}, which does not match {schema['pattern']}"
    elif type(value) is int and not schema.get("minimum", -2**53) <= value <= schema.get("maximum", 2**53):
        yield f"{where} is {value}, which is out of range or too large for JavaScript"
    elif type(value) is list:
        for index, item in enumerate(value):
            yield from violations(schema["items"], item, f"{where}[{index}]")
    elif type(value) is dict and schema.keys() & {"properties", "additionalProperties"}:
        yield from (f"{where}.{name} is missing" for name in schema.get("required", ()) if name not in value)
        for name, item in value.items():
            declared = schema.get("properties", {}).get(name) or schema.get("additionalProperties")
            yield from violations(declared, item, f"{where}.{name}") if declared else [f"{where}.{name} is not declared"]


def parse(body):
    """Stricter than json.loads(): it rejects invalid UTF-8, repeated names, NaN and Infinity."""
    def unique(pairs):
        if len(dict(pairs)) != len(pairs):
            raise SchemaError(f"an object repeats a name: {pairs}")
        return dict(pairs)

    def reject(constant):
        raise ValueError(constant)
    try:
        return json.loads(body.decode(), object_pairs_hook=unique, parse_constant=reject)
    except ValueError as error:
        raise SchemaError(f"the body is not JSON ({error}): {body[:500]!r}") from None


def arguments_of(method, path):
    """{name: schema} of an operation's query parameters, or of the members of its body."""
    operation = OPERATIONS[method, path]
    if method == "POST":
        return operation["requestBody"]["content"]["application/json"]["schema"]["properties"]
    return {one["name"]: resolved(one["schema"]) for one in map(resolved, operation.get("parameters", ()))}


def content(field):
    """The bytes of a record's key, value or header value."""
    return None if field is None else base64.b64decode(field["base64"], validate=True)


class SchemaError(LookupError):
    """Not an AssertionError, so that eventually() does not retry it."""


class Console:
    """One browser at the console on a port of 127.0.0.1. `tls` is an ssl.SSLContext."""

    def __init__(self, port, tls=None):
        self.port, self.tls, self.cookie = port, tls, None

    def request(self, method, target, body=None, headers=None):
        """Any HTTP request, unchecked. A header whose value is None is not sent."""
        usual = {"Cookie": self.cookie, "Content-Type": None if body is None else "application/json"}
        connection = (http.client.HTTPSConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS, context=self.tls) if self.tls
                      else http.client.HTTPConnection("127.0.0.1", self.port, timeout=WAIT_SECONDS))
        with contextlib.closing(connection):
            connection.request(method, target, body, {name: value for name, value in (usual | (headers or {})).items() if value})
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read())

    def call(self, method, path, arguments=None, headers=None):
        """An operation of the API. A JSON body is returned parsed."""
        arguments = arguments or {}
        if method == "POST":
            response = self.request(method, API + path, json.dumps(arguments).encode(), headers)
        else:
            query = urllib.parse.urlencode({name: str(one).lower() if type(one) is bool else one for name, one in arguments.items()})
            response = self.request(method, f"{API}{path}?{query}", None, headers)
        declared = OPERATIONS[method, path]["responses"]
        types = resolved(declared.get(str(response.status), declared["default"]))["content"]
        kind = response.headers.get_content_type()
        problems = [] if kind in types else [f"the Content-Type {kind} is not declared"]
        if kind == "application/json" and not problems:
            response = response._replace(body=parse(response.body))
            problems += violations(types[kind]["schema"], response.body)
        if response.status == 200:
            SUCCEEDED.add((method, path))
            problems += [f"the argument {name} is not declared" for name in arguments if name not in arguments_of(method, path)]
        if problems:
            raise SchemaError(f"{method} {path} {arguments} responded with {response.status}: {problems[:5]}")
        return response

    def expect(self, method, path, arguments):
        response = self.call(method, path, arguments)
        assert response.status == 200, (method, path, arguments, response.status, response.body)
        return response.body

    def get(self, path, **arguments):
        """A trailing underscore is dropped, for the parameters `from` and `in`."""
        return self.expect("GET", path, {name.rstrip("_"): value for name, value in arguments.items()})

    def post(self, path, **arguments):
        return self.expect("POST", path, arguments)

    def items(self, path, **arguments):
        return self.get(path, **arguments)["items"]

    def rejection(self, method, path, arguments=None, headers=None):
        response = self.call(method, path, arguments, headers)
        assert response.status >= 400, (method, path, arguments, headers, response.status, response.body)
        return Rejection(response.status, response.body["error"]["code"], response.body["error"]["message"])

    def log_in(self, user, password):
        """Waits for the broker to know the user. Keeps the Set-Cookie header as `set_cookie`."""
        def attempt():
            response = self.call("POST", "/login", {"user": user, "password": password})
            assert response.status == 200 and response.body["user"] == user, response
            return response.headers["Set-Cookie"]
        self.set_cookie = eventually(attempt)
        self.cookie = self.set_cookie.split(";")[0]
        return self

    def browse(self, topic, **arguments):
        """Yields pages of records up to the end of the topic."""
        page = self.get("/records", topic=topic, **arguments)
        yield page
        while not page["at_end"]:
            before, page = page, self.get("/records", topic=topic, cursor=page["cursor"], **arguments)
            assert page["cursor"] != before["cursor"], f"the cursor does not advance: {page}"
            yield page
