#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The guards of the web console: the advisories of other consoles (tests/known_bugs/advisories.txt), logins, TLS, limits
and settings. Nodes listen on loopback, or in a network namespace of this test. Other host names appear only in headers."""
import contextlib
import fcntl
import gzip
import json
import pathlib
import re
import select
import shutil
import socket
import ssl
import struct
import subprocess
import sys

import wire
from cairn_process import Cairn, free_port, run
from needs import go_without
from waiting import wait_until
from console_client import API, HOSTILE, OPERATIONS, Console, arguments_of, content
from waiting import eventually
from findings import AN_HOUR_MS, Cases, Member, NamedClient, Operator, now_ms
from clusters import temporary_folder
from left_open import Producer
from protection import ADMIN, MODULES, PASSWORD, add_authorizer, issue, running, secure_everywhere
from wire import record_batch

SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, "transaction.state.log.replication.factor": 1,
         "transaction.state.log.min.isr": 1, "cairn.data.shards": 2}
SECRET = b"a confidential record"
WITHOUT_LOGIN = {path for (_, path), operation in OPERATIONS.items() if operation["x-permission"] == "None"}
READS = [path for method, path in OPERATIONS if method == "GET" and path not in WITHOUT_LOGIN]
CHANGES = [path for method, path in OPERATIONS if method == "POST" and path not in WITHOUT_LOGIN]
# Valid arguments of the operations that need some. Each node of this test has the topic and the group "private".
ARGUMENTS = {
    "/findings": {"kind": "cluster"}, "/broker": {"id": 1}, "/configs": {"kind": "topic", "name": "private"}, "/topic": {"name": "private"},
    "/records": {"topic": "private"}, "/record": {"topic": "private", "partition": 0, "offset": 0}, "/group": {"id": "private"},
    "/group/members": {"id": "private"}, "/group/offsets": {"id": "private"},
    "/permission": {"principal": "bob", "operation": "Read", "resource_type": "Cluster"},
    "/topic/create": {"name": "intruded"}, "/topic/configure": {"name": "private", "configs": {"retention.ms": "86400001"}},
    "/topic/delete": {"name": "private"}, "/record/produce": {"topic": "private", "value": "intruded"},
    "/group/reset": {"id": "private", "to": "latest"}}
USERS = {"alice": "wonder", "bob": "bobs-password", "carol": "carols-password", "dave": "daves-password", "eve": "eves-password"}
IN_NAMESPACE = "--in-namespace"


def new_node(folder, **settings):
    node = Cairn(folder, **SMALL | settings)
    node.settings.setdefault("cairn.http.listener", f"127.0.0.1:{node.http_port}")
    node.cairn, node.console = Operator(node.bootstrap), Console(node.http_port)
    return node


def create(node, topic, *batches):
    client = NamedClient(node.bootstrap, "private-client")
    wait_until(lambda: client.create_topic(topic) == 0, 30, f"the creation of {topic}")
    for batch in batches:
        wait_until(lambda: client.produce(topic, 0, batch)[0] == 0, 30, f"a write to {topic}")
    return client


def add_private(node):
    """A topic with one old record, and a group that has not read it."""
    create(node, "private", record_batch([SECRET], now_ms() - AN_HOUR_MS))
    Member(node.bootstrap, "private-client", "private", "private").commit_at(0)


def assert_unchanged(node):
    topics = node.cairn("topic", "describe", "private") + node.cairn("topic", "list")
    assert "intruded" not in topics and "86400001" not in topics, topics
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        assert client.read_all("private") == [(0, SECRET)]
    assert Member(node.bootstrap, "private-client", "private", "private").fetch(None, -1, 0) == (0, [[0]])


@contextlib.contextmanager
def open_node():
    """Without authentication, and with the console's defaults except for the name of a reverse proxy."""
    with temporary_folder() as folder, running(new_node(folder, cairn_console_hosts="Proxy.example")) as node:
        add_private(node)
        yield node
        node.stop(60)


@contextlib.contextmanager
def secured_node():
    """With logins, ACLs and an audit log; changes are enabled. alice has no ACL, and each other user belongs to one case."""
    with temporary_folder() as folder:
        node = new_node(folder, cairn_console_changes_enable="true", cairn_audit_log=folder / "audit.jsonl")
        usual = node.command
        node.command = lambda: [*usual(), "--log-level", "debug"]
        add_authorizer(node, **USERS)
        node.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-512"]} required user_eve="{USERS["eve"]}";'
        with running(node):
            add_private(node)
            node.admin = Console(node.http_port).log_in(ADMIN, PASSWORD)
            yield node
            node.stop(60)


def browser_of(node, user):
    return Console(node.http_port).log_in(user, USERS[user])


def allow(node, user, *rule):
    node.cairn("acl", "allow", "--principal", user, *rule)


def audited(node, event, **fields):
    entries = map(json.loads, (node.directory / "audit.jsonl").read_text().split("\n")[:-1])
    return [one for one in entries if one["event"] == event and fields.items() <= one.items()]


def await_items(console, path, **arguments):
    def read():
        items = console.items(path, **arguments)
        assert items, f"{path} {arguments} is empty"
        return items
    return eventually(read)


def connect(node):
    return socket.create_connection(("127.0.0.1", node.http_port), 60)


def exchange(node, data):
    """Sends these bytes, which need not be a whole request, and returns what arrives until the node closes the connection."""
    with connect(node) as connection, connection.makefile("rb") as stream:
        connection.sendall(data)
        return stream.read()


# ---- a node without authentication ----

def a_search_runs_no_script_CVE_2023_52251(node):
    marker = node.directory / "marker"
    scripts = [f'"touch {marker}".execute()', f"require('fs').writeFileSync('{marker}', '')", f"$(touch {marker})", "true", "1 == 1"]
    create(node, "scripts", record_batch([script.encode() for script in scripts]))
    for script in scripts:
        found = [content(one["value"]) for page in node.console.browse("scripts", search=script) for one in page["items"]]
        assert found == [script.encode()], found
    # Code, back references and lookahead exist only in backtracking engines.
    for expression in (f"(?{{system('touch {marker}')}})", r"(a)\1", "(?=a)", "((a{100}){100}){100}", "a" * 1001):
        assert node.console.rejection("GET", "/records", {"topic": "scripts", "search": expression, "regex": True}).status == 400
    create(node, "backtracking", record_batch([b"a" * 10_000 + b"!"]))
    assert node.console.items("/records", topic="backtracking", search="^(a+)+$", regex=True) == []
    assert not marker.exists()


def changes_are_disabled_by_default_on_every_route(node):
    assert node.console.get("/session").items() >= {"changes_enabled": False, "login_required": False, "user": None}.items()
    for path in CHANGES:
        for preview in (False, True):
            rejection = node.console.rejection("POST", path, ARGUMENTS.get(path, {}) | {"preview": preview})
            assert rejection[:2] == (403, "CHANGES_DISABLED") and "cairn.console.changes.enable" in rejection.message, (path, rejection)
    assert content(node.console.items("/records", topic="private")[0]["value"]) == SECRET
    assert_unchanged(node)


def no_other_method_or_spelling_evades_read_only_mode(node):
    body = json.dumps(ARGUMENTS["/topic/delete"]).encode()
    for method in ("GET", "HEAD", "PUT", "PATCH", "DELETE", "OPTIONS", "post"):
        response = node.console.request(method, f"{API}/topic/delete?name=private", body, {"X-HTTP-Method-Override": "POST"})
        assert (response.status, response.headers["Allow"]) == (405, "POST"), (method, response)
    for path in ("/topic/delete/", "//topic/delete", "/Topic/Delete", "/topic%2Fdelete", "/topics/../topic/delete", "/topic/delete;a"):
        assert node.console.request("POST", API + path, body).status == 404, path
    for path in READS:
        assert node.console.request("POST", API + path, body).status == 405, path
    assert node.console.rejection("GET", "/records", {"topic": "intruded"}).status == 404, "reading must not create a topic"
    assert_unchanged(node)


def names_and_records_are_never_markup_CVE_2025_30219_CVE_2019_3826(node):
    create(node, "markup", record_batch([HOSTILE.encode()]))
    member = Member(node.bootstrap, HOSTILE, HOSTILE, "markup").enter()
    assert await_items(node.console, "/group/members", id=HOSTILE)[0]["client_id"] == HOSTILE
    member.client.close()
    page, download = node.console.request("GET", "/console/"), node.console.request(
        "GET", f"{API}/record?topic=markup&partition=0&offset=0")
    assert download.body == HOSTILE.encode() and download.headers["Content-Type"] == "application/octet-stream", download
    assert download.headers["Content-Disposition"].startswith("attachment;")
    reflecting = [node.console.call("GET", "/groups"), node.console.call("GET", "/topic", {"name": HOSTILE}),
                  node.console.request("GET", "/console/<script>"), node.console.request("GET", "/console/", headers={"Host": "<script>"})]
    assert {response.headers["Content-Type"] for response in reflecting} == {"application/json"}
    for response in (page, download, *reflecting):
        policy = dict(part.strip().split(" ", 1) for part in response.headers["Content-Security-Policy"].split(";"))
        assert policy.items() >= {"default-src": "'none'", "script-src": "'self'", "frame-ancestors": "'none'", "base-uri": "'none'",
                                  "require-trusted-types-for": "'script'"}.items(), policy
        assert set(" ".join(policy.values()).split()) <= {"'none'", "'self'", "'script'", "data:"}, policy
        assert [response.headers[name] for name in ("X-Content-Type-Options", "X-Frame-Options", "Cache-Control")] == [
            "nosniff", "DENY", "no-store"]
    assert page.status == 200 and not re.search(rb"<script(?![^>]* src=)|\son\w+=", page.body), page.body


def the_host_header_is_checked_on_loopback_too_CVE_2018_1099(node):
    port = node.http_port
    for target in ("/console/", f"{API}/records?topic=private"):
        for host in (f"rebound.example:{port}", "localhost.rebound.example", "127.0.0.1.rebound.example", "proxy.example.rebound.example",
                     "localhost@rebound.example", "[::1].rebound.example"):
            response = node.console.request("GET", target, headers={"Host": host, "Origin": f"http://{host}"})
            assert response.status == 403 and b"cairn.console.hosts" in response.body, (host, response)
        for host in (f"localhost:{port}", "LOCALHOST", f"[::1]:{port}", "proxy.example:8443"):
            assert node.console.request("GET", target, headers={"Host": host}).status == 200, host
        assert exchange(node, f"GET {target} HTTP/1.0\r\n\r\n".encode()).startswith(b"HTTP/1.1 403")
    # Probes and scrapers use any name.
    assert node.console.request("GET", "/health/ready", headers={"Host": "pod.example"}).status == 200


def redirects_lead_only_to_own_paths_CVE_2021_29622(node):
    forwarded = {"X-Forwarded-Host": "other.example", "X-Forwarded-Prefix": "//other.example", "Referer": "http://other.example/"}
    for target in ("/", "/console", "/?next=//other.example", "/console?next=//other.example"):
        response = node.console.request("GET", target, headers=forwarded)
        assert (response.status, response.headers["Location"]) == (302, "console/"), (target, response)
    for target in ("//other.example", "//other.example/console", "/console//other.example", "/console/%2F%2Fother.example",
                   "/console/\\other.example", "/console/new/http://other.example", "/console/%0d%0aLocation:%20//other.example"):
        response = node.console.request("GET", target)
        assert response.status == 404 and "Location" not in response.headers, (target, response)


def oversized_requests_are_rejected_before_they_are_read_CVE_2023_46118(node):
    head = f"POST {API}/login HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n".encode()
    # The rest of each request is never sent, so a response proves that the node did not wait for it.
    for data, status in ((head + b"Content-Length: 1048577\r\n\r\n", 413), (head + b"Content-Length: 9000000000000\r\n\r\n", 413),
                         (head + b"Transfer-Encoding: chunked\r\n\r\n200000\r\n", 413), (head + b"Cookie: " + b"a" * 20_000, 431),
                         (b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n", 413)):
        with connect(node) as connection:
            connection.sendall(data)
            connection.shutdown(socket.SHUT_WR)
            response = connection.makefile("rb").read()
        assert response.startswith(b"HTTP/1.1 %d" % status) and b"too large" in response and b"1048576" in response, (data[:150], response)
    assert node.console.request("POST", f"{API}/login", bytes(2 << 20)).status == 413
    for body, headers in ((b"[" * 200_000, {}), (b'{"user":' + b"[" * 50_000 + b"]" * 50_000 + b"}", {}),
                          (gzip.compress(b"{}"), {"Content-Encoding": "gzip"})):
        assert node.console.request("POST", f"{API}/logout", body, headers).status == 400


def scans_and_decompression_are_bounded_CVE_2023_46118(node):
    inflating = record_batch([bytes(6 << 20)], attributes=wire.GZIP)
    create(node, "inflating", *[inflating] * 6, record_batch([b"needle"]))
    pages = list(node.console.browse("inflating", from_="oldest", search="needle"))
    assert all(page["scanned"] <= 4 for page in pages) and sum(page["scanned"] for page in pages) == 7, pages
    assert [one["offset"] for page in pages for one in page["items"]] == ["6"], pages
    assert len(node.console.request("GET", f"{API}/records?topic=inflating&from=oldest").body) < 100_000

    create(node, "bomb", record_batch([bytes(20 << 20)], attributes=wire.GZIP), record_batch([b"after"]))
    pages = list(node.console.browse("bomb", from_="oldest"))
    assert "skipped offsets 0 to 0" in pages[0]["problems"][0], pages
    assert [content(one["value"]) for page in pages for one in page["items"]] == [b"after"]
    assert node.console.rejection("GET", "/record", {"topic": "bomb", "partition": 0, "offset": 0}).status == 400


def assert_healthy(node):
    for path in ("/health/live", "/health/ready", "/metrics"):
        assert node.console.request("GET", path).status == 200, path


def idle_and_slow_senders_do_not_starve_health_probes(node):
    unfinished = f"POST {API}/login HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{{".encode()
    for sent in (b"", unfinished[:30], unfinished):
        with contextlib.ExitStack() as stack:
            for _ in range(100):
                stack.enter_context(connect(node)).sendall(sent)
            assert_healthy(node)
            assert node.console.get("/session")


def long_requests_do_not_starve_health_probes(node):
    with contextlib.ExitStack() as stack:
        tails = [stack.enter_context(connect(node)) for _ in range(60)]
        for tail in tails:
            tail.sendall(f"GET {API}/records?topic=private&from=end&wait=true HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        busy = select.select(tails, [], [], 60)[0][0].recv(4096)
        assert busy.startswith(b"HTTP/1.1 429") and b"Retry-After" in busy, busy
        assert_healthy(node)
    eventually(lambda: node.console.get("/session"))


def clients_that_do_not_read_do_not_starve_health_probes(node):
    requests = f"GET {API}/openapi.json HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n".encode() * 600

    def queues():
        """The sizes of the send and receive queues of the node's connections."""
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
        return sorted(row[4] for row in rows if row[1].endswith(f":{node.http_port:04X}") and row[3] == "01")
    with contextlib.ExitStack() as stack:
        for _ in range(70):
            connection = stack.enter_context(socket.socket())
            # Small segments keep the node's send buffer small, so that few responses fill it.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
            connection.connect(("127.0.0.1", node.http_port))
            with contextlib.suppress(ConnectionError, BlockingIOError):
                connection.send(requests, socket.MSG_DONTWAIT)
        history = []
        wait_until(lambda: history.append(queues()) or history[-10:] == history[-1:] * 10, 30, "a stall of all connections")
        assert_healthy(node)
        eventually(lambda: node.console.get("/session"), 20)


# ---- a secured node ----

def every_route_requires_a_login(node):
    assert WITHOUT_LOGIN == {"/openapi.json", "/session", "/login", "/logout"}
    for method, path in OPERATIONS:
        if path not in WITHOUT_LOGIN:
            assert node.console.rejection(method, path, ARGUMENTS.get(path))[:2] == (401, "LOGIN_REQUIRED"), path
    wrong, unknown = (node.console.call("POST", "/login", {"user": user, "password": "guessed-password"}) for user in (ADMIN, "unknown"))
    assert wrong.status == 401 and wrong.body == unknown.body and "Set-Cookie" not in wrong.headers, (wrong, unknown)
    for user, password in ((ADMIN, ""), ("ANONYMOUS", "x"), (f"alice\0{ADMIN}", "wonder"), ("alice", f"wonder\0{ADMIN}")):
        assert node.console.rejection("POST", "/login", {"user": user, "password": password}).status in (400, 401), user


def every_route_checks_its_declared_permission_CVE_2024_51988(node):
    alice = browser_of(node, "alice")
    create(node, "private-open", record_batch([SECRET]))
    Producer(node.bootstrap).leave_open("private-writer", "private-open")
    await_items(node.admin, "/transactions")
    for (method, path), operation in OPERATIONS.items():
        if path in WITHOUT_LOGIN:
            continue
        # Lists omit what the user may not describe. So does an election, which then has nothing to do.
        if operation["x-permission"].startswith("Login") or path in ("/transactions", "/leaders/elect"):
            response = alice.call(method, path, ARGUMENTS.get(path))
            assert response.status == 200 or method == "POST", (path, response)
            assert "private" not in str(response.body) and str(node.directory) not in str(response.body), (path, response.body)
        else:
            assert alice.rejection(method, path, ARGUMENTS.get(path)).status in (403, 404), path
        if method == "GET":
            node.admin.expect(method, path, ARGUMENTS.get(path))
    assert alice.rejection("GET", "/configs", {"kind": "broker", "name": 1}).status == 403
    assert_unchanged(node)


def the_console_acts_as_the_user_and_never_as_the_broker(node):
    create(node, "public", record_batch([b"readable"], now_ms() - AN_HOUR_MS))
    Member(node.bootstrap, "worker", "public", "public").commit_at(0)
    Member(node.bootstrap, "worker", "public", "private").commit_at(0)
    # A commit from outside the group that moves its offset is a finding.
    Member(node.bootstrap, "private-client", "private-reset", "private").enter().commit_at(1).exit()
    node.cairn("group", "reset", "private-reset", "--to", 0)
    allow(node, "bob", "--operation", "Describe", "--topic", "public")
    allow(node, "bob", "--operation", "Describe", "--group", "public")
    bob = browser_of(node, "bob")

    def check_views():
        assert node.admin.get("/findings", kind="group", name="private-reset")["findings"]
        assert [one["name"] for one in bob.items("/topics", internal=True)] == ["public"]
        assert [(one["id"], one["topics"], one["lag"]) for one in bob.items("/groups")] == [("public", ["public"], "1")]
    eventually(check_views)
    for shown in (bob.get("/overview"), bob.get("/group/offsets", id="public"), bob.get("/findings", kind="group", name="public")):
        assert "private" not in str(shown), shown
    for kind, private in (("group", "private-reset"), ("topic", "private")):
        hidden, missing = (bob.get("/findings", kind=kind, name=name)["findings"] for name in (private, "missing"))
        assert [(one["code"], one["evidence"]) for one in hidden] == [(one["code"], one["evidence"]) for one in missing], hidden
    assert bob.get("/overview")["diagnosis"]["unavailable"]

    # Describe is enough to find each of these, but not to perform it.
    reading = [("GET", "/records", {"topic": "public"}), ("GET", "/record", {"topic": "public", "partition": 0, "offset": 0})]
    for request in (*reading, ("POST", "/record/produce", {"topic": "public", "value": "v"}), ("POST", "/topic/delete", {"name": "public"}),
                    ("POST", "/topic/configure", {"name": "public", "configs": {"retention.ms": "1"}}),
                    ("POST", "/group/reset", {"id": "public", "to": "latest"})):
        assert bob.rejection(*request).status == 403, request
    assert any("Read Topic:public" in one["reason"] for one in audited(node, "denied", principal="User:bob"))
    allow(node, "bob", "--operation", "Read", "--operation", "AlterConfigs", "--topic", "public")
    assert content(eventually(lambda: bob.items("/records", topic="public"))[0]["value"]) == b"readable"
    bob.post("/topic/configure", name="public", configs={"retention.ms": "86400002"})
    assert audited(node, "administration", principal="User:bob", acts=["topic public: retention.ms"], errors=[])
    assert audited(node, "console_login", user="bob", host="127.0.0.1", error="NONE")
    node.cairn("acl", "deny", "--principal", "bob", "--operation", "Read", "--topic", "public")
    for request in reading:
        assert eventually(lambda: bob.rejection(*request)).status == 403


def the_quotas_of_the_user_apply(node):
    create(node, "limited", record_batch([bytes(12_000)]))
    allow(node, "carol", "--operation", "Read", "--topic", "limited")
    node.cairn("quota", "set", "--user", "carol", "consumer_byte_rate=1000")
    carol = browser_of(node, "carol")

    def check():
        carol.call("GET", "/records", {"topic": "limited"})
        assert [one for one in node.admin.items("/events", kinds="throttling") if one["principal"] == "User:carol"]
    eventually(check)


def a_user_with_acls_for_certain_hosts_is_rejected(node):
    """The brokers see the console's address, so the browser's would escape such an ACL."""
    allow(node, "dave", "--operation", "Read", "--topic", "private")
    dave = browser_of(node, "dave")
    eventually(lambda: dave.get("/records", topic="private"))
    node.cairn("acl", "deny", "--principal", "dave", "--operation", "Read", "--topic", "private", "--host", "127.0.0.7")
    eventually(lambda: dave.rejection("GET", "/records", {"topic": "private"}))
    for path in READS:
        rejection = dave.rejection("GET", path, ARGUMENTS.get(path))
        assert rejection.status == 403 and "hosts" in rejection.message, (path, rejection)


def sessions_are_random_and_end_on_the_server(node):
    first, second = browser_of(node, "alice"), browser_of(node, "alice")
    name, token = first.cookie.split("=")
    assert re.fullmatch("[0-9a-f]{64}", token) and sum(a != b for a, b in zip(first.cookie, second.cookie)) > 32
    for forged in ("", ADMIN, "0" * 64, token[:-1], token + "0", token[:-1] + ("1" if token[-1] == "0" else "0")):
        assert node.console.rejection("GET", "/topics", headers={"Cookie": f"{name}={forged}"}).status == 401, forged
    assert first.call("GET", "/users", headers={"Cookie": f"user={ADMIN}; role=admin; {first.cookie}"}).status == 403
    chosen = node.console.call("POST", "/login", {"user": "alice", "password": "wonder"}, {"Cookie": f"{name}={'0' * 64}"})
    assert "0" * 64 not in chosen.headers["Set-Cookie"]
    assert "Max-Age=0" in first.call("POST", "/logout").headers["Set-Cookie"]
    assert first.rejection("GET", "/topics").status == 401 and second.get("/topics")


def a_session_ends_when_its_user_is_removed(node):
    eve = browser_of(node, "eve")
    eve.get("/topics")
    node.cairn("user", "remove", "eve")
    eventually(lambda: node.console.rejection("POST", "/login", {"user": "eve", "password": USERS["eve"]}))
    assert eve.rejection("GET", "/topics").status == 401


def requests_from_other_sites_are_rejected(node):
    port = node.http_port
    foreign = [{"Origin": origin} for origin in ("http://other.example", "null", f"http://127.0.0.1:{port + 1}", "http://127.0.0.1",
                                                 f"http://127.0.0.1:{port}.other.example")]
    for headers in (*foreign, {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}):
        for method, path in (("POST", "/topic/delete"), ("POST", "/logout"), ("POST", "/login"), ("GET", "/records")):
            assert node.admin.rejection(method, path, ARGUMENTS.get(path), headers)[:2] == (403, "FORBIDDEN"), (path, headers)
    for path in CHANGES:
        # What a form or a link can send without a preflight request.
        for kind in ("text/plain", "application/x-www-form-urlencoded", "text/plain; application/json"):
            assert node.admin.rejection("POST", path, ARGUMENTS.get(path), {"Content-Type": kind}).status == 415, (path, kind)
        assert node.admin.request("GET", f"{API}{path}?name=private&topic=private").status == 405, path
    own = node.admin.call("GET", "/topics", headers={"Origin": f"http://127.0.0.1:{port}"})
    preflight = node.admin.request("OPTIONS", f"{API}/topic/delete", headers=foreign[0] | {"Access-Control-Request-Method": "POST"})
    assert (own.status, preflight.status) == (200, 403)
    assert not [name for name in (*own.headers, *preflight.headers) if name.lower().startswith("access-control-")]
    assert set(node.admin.set_cookie.split("; ")[1:]) == {"HttpOnly", "SameSite=Strict"}, node.admin.set_cookie
    assert_unchanged(node)


def forwarded_headers_are_ignored_CVE_2023_51982(node):
    forwarded = {"X-Forwarded-For": "127.0.0.77", "X-Real-IP": "127.0.0.77", "Forwarded": "for=127.0.0.77;host=localhost;proto=https",
                 "X-Forwarded-Host": "localhost", "X-Forwarded-User": ADMIN, "Remote-User": ADMIN}
    assert node.console.rejection("GET", "/topics", headers=forwarded).status == 401
    assert node.admin.rejection("GET", "/topics", headers=forwarded | {"Host": "other.example"}).status == 403
    assert node.console.rejection("POST", "/login", {"user": "forwarded", "password": "guessed-password"}, forwarded).status == 401
    assert [one["host"] for one in audited(node, "console_login", user="forwarded")] == ["127.0.0.1"]
    assert "127.0.0.77" not in node.log.read_text(errors="replace")


def nothing_that_a_request_names_is_dialed_or_opened_CVE_2024_32030_CVE_2025_49127(node):
    file = node.directory / "named"
    file.write_bytes(b"the content of a file")
    with socket.create_server(("127.0.0.1", free_port())) as bait:
        address = f"127.0.0.1:{bait.getsockname()[1]}"
        for text in (address, f"http://{address}/", f"${{file:{file}:key}}"):
            for method, path in OPERATIONS:
                for name in arguments_of(method, path).keys() - {"preview"}:
                    arguments = ARGUMENTS.get(path, {}) | {name: text} | ({"preview": True} if path in CHANGES else {})
                    if path not in ("/group/reset", "/leaders/elect") or text == address:
                        assert "content of a file" not in str(node.admin.call(method, path, arguments).body), (path, arguments)
        assert node.admin.rejection("GET", "/brokers", {"bootstrap": address}).status == 400
        assert node.admin.call("GET", "/brokers", headers={"Host": address}).status == 200
        node.admin.request("GET", f"http://{address}{API}/brokers")
        assert node.admin.request("CONNECT", address).status in (400, 405)
        assert not select.select([bait], [], [], 0)[0], "the node has connected"
    for target in (f"/console/{file}", f"/console/{'../' * 12}{file}", f"/console/{'..%2F' * 12}{file}", f"{API}/{'../' * 12}{file}"):
        assert node.admin.request("GET", target).status == 404, target


def credentials_are_not_logged_or_shown_CVE_2025_50200(node):
    alice = browser_of(node, "alice")
    sent = {"Authorization": "Basic c2VudC1pbi1hLWhlYWRlcg=="}
    responses = [alice.request("GET", f"{API}/nothing", headers=sent), alice.call("GET", "/users", headers=sent),
                 alice.call("POST", "/login", {"user": 'a\n{"event":"forged"}', "password": "guessed-password"}, sent),
                 alice.request("POST", f"{API}/login", b'{"user":"alice","password":"guessed-password'),
                 alice.request("POST", f"{API}/login?password=guessed-password", b"{}")]
    rows = []
    while page := node.admin.items("/configs", kind="broker", name=1, offset=len(rows), limit=500):
        rows += page
    # Masked by type: no pattern such as "password" or "secret" matches these names.
    masked = {one["name"]: one["value"] for one in rows if one["sensitive"]}
    assert {"listener.name.sasl_plaintext.plain.sasl.jaas.config", "ssl.keystore.key"} <= masked.keys(), masked
    assert set(masked.values()) == {None}, masked
    await_items(node.admin, "/events", kinds="failed_login")
    shown = [node.admin.get(path, limit=500) for path in ("/events", "/users", "/connections")]
    log = node.log.read_text(errors="replace")
    text = log + (node.directory / "audit.jsonl").read_text() + str([rows, shown, [response.body for response in responses]])
    for secret in (PASSWORD, *USERS.values(), "guessed-password", "c2VudC1pbi1h", *(one.cookie[-64:] for one in (alice, node.admin))):
        assert secret not in text, text[max(text.find(secret) - 200, 0):text.find(secret) + 100]
    assert '\n{"event"' not in log and not audited(node, "forged")


# ---- nodes with their own settings ----

def with_tls(folder, **settings):
    """TLS and SCRAM at every Kafka listener. Returns the node and what a browser needs to trust it."""
    folder.mkdir(exist_ok=True)
    node, certificate = new_node(folder, **settings), issue(folder, "node", "127.0.0.1", "localhost")
    secure_everywhere(node, certificate)
    node.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-512"]} required user_{ADMIN}="{PASSWORD}";'
    return node, ssl.create_default_context(cafile=certificate["ssl.truststore.location"])


def assert_requires_tls(port, trust):
    for method, path in (("GET", "/session"), ("POST", "/login")):
        rejection = Console(port).rejection(method, path, headers={"X-Forwarded-Proto": "https"})
        assert rejection.status == 403 and "HTTPS" in rejection.message, rejection
    browser = Console(port, trust)
    assert browser.rejection("GET", "/brokers").status == 401
    assert "Secure" in browser.log_in(ADMIN, PASSWORD).set_cookie.split("; ")
    assert [one["state"] for one in browser.items("/brokers")] == ["running"]
    return browser


def the_console_uses_the_certificate_of_its_listener(folder):
    node, trust = with_tls(folder / "tls", cairn_console_tls_enable="true", cairn_console_changes_enable="true")
    with running(node):
        browser = assert_requires_tls(node.http_port, trust)
        assert_healthy(node)
        assert exchange(node, b"\x16\x03\x01\x00\x05hello")[:4] != b"HTTP"
        browser.post("/topic/create", name="encrypted")
        eventually(lambda: browser.post("/record/produce", topic="encrypted", value="v"))
        assert [content(one["value"]) for one in browser.items("/records", topic="encrypted")] == [b"v"]
        node.stop(60)


def assert_reveals_nothing(console):
    for method, path in OPERATIONS:
        response = console.request(method, f"{API}{path}?topic=private&partition=0&offset=0", b"{}" if method == "POST" else None)
        assert response.status in (404, 413) and b"private" not in response.body, (path, response)
    metrics = console.request("GET", "/metrics")
    assert metrics.status == 200 and SECRET not in metrics.body and console.request("GET", "/console/").status == 404


def a_console_on_its_own_port_is_not_on_the_metrics_port(folder):
    port = free_port()
    with running(new_node(folder / "separate", cairn_console_http_listener=f"127.0.0.1:{port}")) as node:
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert content(Console(port).items("/records", topic="private")[0]["value"]) == SECRET
        assert Console(port).rejection("POST", "/login", {"user": ADMIN, "password": PASSWORD}).status == 400
        assert Console(port).rejection("GET", "/acls")[:2] == (409, "SECURITY_DISABLED")


def a_secured_cluster_without_passwords_has_no_console(folder):
    node = new_node(folder / "no-passwords", authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    super_users="User:ANONYMOUS")
    with running(node):
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert b"PLAIN or SCRAM" in node.console.request("GET", "/console/").body


def an_open_metrics_port_reveals_no_records_until_the_console_is_enabled(folder):
    namespace = ["unshare", "--map-root-user", "--net"]
    if not shutil.which("unshare") or subprocess.run([*namespace, "true"], capture_output=True).returncode != 0:
        return go_without("a listener beyond loopback", "this user may not create a network namespace")
    run(*namespace, sys.executable, __file__, IN_NAMESPACE, folder, seconds=300)


def listen_beyond_loopback(folder):
    """Runs in a new network namespace, where a wildcard address reaches no network."""
    assert not pathlib.Path("/proc/net/route").read_text().splitlines()[1:], "this is not a new network namespace"
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sH22x", b"lo", up))
    node = new_node(folder / "exposed")
    node.settings["cairn.http.listener"] = f"0.0.0.0:{node.http_port}"
    with running(node):
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert b"cairn.console.enable=true" in node.console.request("GET", "/console/").body
    node, trust = with_tls(folder / "enabled", cairn_console_enable="true")
    node.settings["cairn.http.listener"] = f"0.0.0.0:{node.http_port}"
    with running(node):
        browser = assert_requires_tls(node.http_port, trust)
        assert browser.rejection("POST", "/topic/create", {"name": "intruded"}).code == "CHANGES_DISABLED"


def invalid_settings_stop_the_node(folder):
    enabled = {"cairn.console.enable": "true"}
    with socket.create_server(("127.0.0.1", free_port())) as taken:
        for key, value, others, reason in (
                ("enable", "yes", {}, "auto"), ("changes.enable", "yes", {}, "yes"), ("tls.enable", "true", {}, "certificate"),
                ("hosts", "https://proxy.example", {}, "without scheme"), ("hosts", "*", {}, "wildcard"),
                ("http.listener", "127.0.0.1", {}, "host:port"), ("http.listener", "127.0.0.1:70000", {}, "host:port"),
                ("http.listener", f"127.0.0.1:{taken.getsockname()[1]}", {}, "cannot listen"),
                ("listener.name", "MISSING", {}, "broker listener"), ("listener.name", "CONTROLLER", enabled, "broker listener"),
                ("enable", "true", {"cairn.http.listener": ""}, "cairn.http.listener"),
                ("enable", "true", {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                    "super.users": "User:ANONYMOUS"}, "PLAIN or SCRAM")):
            node = new_node(folder / f"invalid-{free_port()}", **others | {f"cairn.console.{key}": value})
            with running(node, start=node.spawn):
                assert select.select([node.process.stdout], [], [], 60)[0] and not node.process.stdout.readline(), (key, value)
                assert node.process.wait(60) > 0, (key, value)
                assert any(f"cairn.console.{key}" in line and reason in line for line in node.log.read_text().splitlines()), (key, value)


def main():
    cases = Cases()
    cases.run(open_node, names_and_records_are_never_markup_CVE_2025_30219_CVE_2019_3826, a_search_runs_no_script_CVE_2023_52251,
              changes_are_disabled_by_default_on_every_route, no_other_method_or_spelling_evades_read_only_mode,
              the_host_header_is_checked_on_loopback_too_CVE_2018_1099, redirects_lead_only_to_own_paths_CVE_2021_29622,
              oversized_requests_are_rejected_before_they_are_read_CVE_2023_46118, scans_and_decompression_are_bounded_CVE_2023_46118,
              idle_and_slow_senders_do_not_starve_health_probes, clients_that_do_not_read_do_not_starve_health_probes,
              long_requests_do_not_starve_health_probes)
    cases.run(secured_node, the_console_acts_as_the_user_and_never_as_the_broker, the_quotas_of_the_user_apply,
              every_route_requires_a_login, every_route_checks_its_declared_permission_CVE_2024_51988,
              a_user_with_acls_for_certain_hosts_is_rejected, sessions_are_random_and_end_on_the_server,
              a_session_ends_when_its_user_is_removed, requests_from_other_sites_are_rejected, forwarded_headers_are_ignored_CVE_2023_51982,
              nothing_that_a_request_names_is_dialed_or_opened_CVE_2024_32030_CVE_2025_49127,
              credentials_are_not_logged_or_shown_CVE_2025_50200, at_once=3)
    cases.run(temporary_folder, an_open_metrics_port_reveals_no_records_until_the_console_is_enabled, invalid_settings_stop_the_node,
              the_console_uses_the_certificate_of_its_listener, a_console_on_its_own_port_is_not_on_the_metrics_port,
              a_secured_cluster_without_passwords_has_no_console, at_once=2)
    cases.finish()


if __name__ == "__main__":
    listen_beyond_loopback(pathlib.Path(sys.argv[2])) if sys.argv[1:2] == [IN_NAMESPACE] else main()
