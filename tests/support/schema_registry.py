# SPDX-License-Identifier: Apache-2.0
"""A Confluent-compatible schema registry on loopback, with the requests that Cairn and Confluent's serializers send."""
import contextlib
import http.server
import json
import re
import struct
import threading
import urllib.parse
import uuid


def framed(id_, payload):
    return b"\0" + struct.pack(">i", id_) + payload


def context_of(subject):
    return re.match(r"(:\.[^:]*:)?", subject)[0]


class Registry:
    def __init__(self, url):
        self.url, self.schemas, self.subjects, self.requests = url, [], {}, []
        self.authorization = None  # the value that the header must have
        self.token_authorization = None  # the same for /token, which returns a token for `authorization`
        self.faults = []  # (path prefix, status, headers); each replaces one response
        self.lock = threading.Lock()

    def register(self, subject, schema, kind="AVRO", references=()):
        """Returns the ID. `references` are (name, subject, version)."""
        body = {"schema": schema if isinstance(schema, str) else json.dumps(schema),
                "references": [dict(zip(("name", "subject", "version"), one, strict=True)) for one in references]}
        return self.add(subject, body | ({} if kind == "AVRO" else {"schemaType": kind}))["id"]

    def add(self, subject, body):
        with self.lock:
            versions = self.subjects.setdefault(subject, [])
            if found := [one for one in versions if one["schema"] == body["schema"]]:
                return found[0]
            id_ = 1 + sum(context_of(one["subject"]) == context_of(subject) for one in self.schemas)
            entry = body | {"id": id_, "guid": str(uuid.uuid4()), "subject": subject, "version": len(versions) + 1}
            self.schemas.append(entry)
            versions.append(entry)
            return entry

    def with_id(self, id_, subject):
        """An ID is unique in a context. As Confluent's registry does, this prefers a context that has the subject."""
        found = [one for one in self.schemas if str(one["id"]) == id_]
        return ([one for one in found if one["subject"].removeprefix(context_of(one["subject"])) == subject]
                or [one for one in found if not context_of(one["subject"])])

    def take_fault(self, path):
        with self.lock:
            fault = next((one for one in self.faults if path.startswith(one[0])), None)
            if fault:
                self.faults.remove(fault)
            return fault

    def respond(self, method, target, headers, body):
        path, _, query = target.partition("?")
        self.requests.append(path)
        if path == "/token" and headers["Authorization"] == self.token_authorization and b"client_credentials" in body:
            return 200, {"access_token": self.authorization.removeprefix("Bearer "), "expires_in": 60}
        if self.authorization and headers["Authorization"] != self.authorization:
            return 401, {"error_code": 401, "message": "Unauthorized"}
        if match := re.fullmatch(r"/schemas/guids/([^/]+)", path):
            found = [one for one in self.schemas if one["guid"] == match[1]]
            return (200, found[0]) if found else (404, {"error_code": 404, "message": "Not Found"})  # as without GUIDs
        if match := re.fullmatch(r"/schemas/ids/([^/]+)(/versions)?", path):
            if not (found := self.with_id(match[1], dict(urllib.parse.parse_qsl(query)).get("subject"))):
                return 404, {"error_code": 40403, "message": "Schema not found"}
            return 200, [{"subject": one["subject"], "version": one["version"]} for one in found] if match[2] else found[0]
        if not (match := re.fullmatch(r"/subjects/([^/]+)(/versions)?(?:/([^/]+))?", path)):
            return 404, {"error_code": 404, "message": "Not Found"}
        subject = urllib.parse.unquote(match[1])
        if method == "POST" and match[2]:
            return 200, self.add(subject, json.loads(body))
        versions = self.subjects.get(subject, [])
        if method == "POST":
            found = [one for one in versions if one["schema"] == json.loads(body)["schema"]]
        else:
            found = [one for one in versions if match[3] in ("latest", str(one["version"]))]
        return (200, found[-1]) if found else (404, {"error_code": 40402 if versions else 40401, "message": "Not found"})


@contextlib.contextmanager
def schema_registry(tls=None):
    """`tls` is the ssl.SSLContext of a server."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def serve(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            fault = registry.take_fault(self.path)
            status, document = (fault[1], {}) if fault else registry.respond(self.command, self.path, self.headers, body)
            content = json.dumps(document).encode()
            self.send_response_only(status)
            for name, value in (fault[2] if fault else {}).items():
                self.send_header(name, value)
            self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_POST = serve

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.handle_error = lambda *_: None  # a client that closes its connection
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        registry = Registry(f"http{'s' if tls else ''}://127.0.0.1:{server.server_port}")
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield registry
        finally:
            server.shutdown()
