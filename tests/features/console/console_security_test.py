# SPDX-License-Identifier: Apache-2.0
"""The guards of the web console: the advisories of other consoles (tests/known_bugs/advisories.txt), logins, TLS and settings.
Nodes listen on loopback, or in a network namespace of this test. Other host names appear only in headers."""
import contextlib
import json
import re
import select
import shutil
import socket
import ssl

import pytest

from cairn_process import free_port
from clusters import temporary_node
from console_client import API, OPERATIONS, Console, arguments_of, content
from console_guards import (
    ARGUMENTS,
    CHANGES,
    READS,
    SECRET,
    SMALL,
    WITHOUT_LOGIN,
    add_private,
    assert_healthy,
    assert_unchanged,
    await_items,
    create,
    exchange,
    prepare,
)
from findings import AN_HOUR_MS, Member, now_ms
from left_open import Producer
from module_cluster import module_cluster
from namespaces import in_namespaces
from protection import ADMIN, MODULES, PASSWORD, add_authorizer, issue, secure_everywhere
from waiting import WAIT_SECONDS, eventually, wait_until
from wire import record_batch

pytestmark = pytest.mark.seconds(15)

USERS = {"alice": "wonder", "bob": "bobs-password", "carol": "carols-password", "dave": "daves-password", "eve": "eves-password"}


@pytest.fixture(scope="module")
def node(request):
    """With logins, ACLs and an audit log; changes are enabled. alice has no ACL, and each other user belongs to one case."""
    with module_cluster(request, 1, stops=1, **SMALL, cairn_console_changes_enable="true") as cluster:
        node = prepare(cluster.nodes[0])
        usual = node.command
        node.command = lambda: [*usual(), "--log-level", "debug"]
        add_authorizer(node, **USERS)
        node.settings["cairn.audit.log"] = node.directory / "audit.jsonl"
        node.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-512"]} required user_eve="{USERS["eve"]}";'
        cluster.start()
        add_private(node)
        node.admin = Console(node.http_port).log_in(ADMIN, PASSWORD)
        yield node


def browser_of(node, user):
    return Console(node.http_port).log_in(user, USERS[user])


def allow(node, user, *rule):
    node.cairn("acl", "allow", "--principal", user, *rule)


def audited(node, event, **fields):
    entries = map(json.loads, (node.directory / "audit.jsonl").read_text().split("\n")[:-1])
    return [one for one in entries if one["event"] == event and fields.items() <= one.items()]


# ---- a secured node ----

def test_every_route_requires_a_login(node):
    assert WITHOUT_LOGIN == {"/openapi.json", "/session", "/login", "/logout"}
    for method, path in OPERATIONS:
        if path not in WITHOUT_LOGIN:
            assert node.console.rejection(method, path, ARGUMENTS.get(path))[:2] == (401, "LOGIN_REQUIRED"), path
    wrong, unknown = (node.console.call("POST", "/login", {"user": user, "password": "guessed-password"}) for user in (ADMIN, "unknown"))
    assert wrong.status == 401 and wrong.body == unknown.body and "Set-Cookie" not in wrong.headers, (wrong, unknown)
    for user, password in ((ADMIN, ""), ("ANONYMOUS", "x"), (f"alice\0{ADMIN}", "wonder"), ("alice", f"wonder\0{ADMIN}")):
        assert node.console.rejection("POST", "/login", {"user": user, "password": password}).status in (400, 401), user


def test_every_route_checks_its_declared_permission_CVE_2024_51988(node):
    alice = browser_of(node, "alice")
    create(node, "private-open", record_batch([SECRET]))
    Producer(node.bootstrap).leave_open("private-writer", "private-open", timeout_ms=900_000)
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


def test_the_console_acts_as_the_user_and_never_as_the_broker(node):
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
    overview = bob.get("/overview")
    assert overview["diagnosis"]["unavailable"] and not overview["may_see_quorum"] and not overview["may_see_history"], overview

    # Describe is enough to find each of these, but not to perform it.
    reading = [("GET", "/records", {"topic": "public"}), ("GET", "/record", {"topic": "public", "partition": 0, "offset": 0})]
    for request in (*reading, ("POST", "/record/produce", {"topic": "public", "value": "v"}), ("POST", "/topic/delete", {"name": "public"}),
                    ("POST", "/topic/configure", {"name": "public", "configs": {"retention.ms": "1"}}),
                    ("POST", "/group/reset", {"id": "public", "to": "latest"}), ("POST", "/group/delete", {"id": "public"}),
                    ("POST", "/topic/protect", {"name": "public"}), ("POST", "/topic/unprotect", {"name": "public"}),
                    ("POST", "/topic/partitions", {"name": "public", "partitions": 2})):
        assert bob.rejection(*request).status == 403, request
        if request[0] == "POST":
            assert bob.rejection(*request[:2], request[2] | {"preview": True}).status == 403, request
    assert any("Read Topic:public" in one["reason"] for one in audited(node, "denied", principal="User:bob"))
    allow(node, "bob", "--operation", "Read", "--operation", "AlterConfigs", "--topic", "public")
    assert content(eventually(lambda: bob.items("/records", topic="public"))[0]["value"]) == b"readable"
    bob.post("/topic/configure", name="public", configs={"retention.ms": "86400002"})
    assert audited(node, "administration", principal="User:bob", acts=["topic public: retention.ms"], errors=[])
    assert audited(node, "console_login", user="bob", host="127.0.0.1", error="NONE")
    node.cairn("acl", "deny", "--principal", "bob", "--operation", "Read", "--topic", "public")
    for request in reading:
        assert eventually(lambda: bob.rejection(*request)).status == 403


def test_the_quotas_of_the_user_apply(node):
    create(node, "limited", record_batch([bytes(12_000)]))
    allow(node, "carol", "--operation", "Read", "--topic", "limited")
    node.cairn("quota", "set", "--user", "carol", "consumer_byte_rate=1000")
    carol = browser_of(node, "carol")

    def check():
        carol.call("GET", "/records", {"topic": "limited"})
        assert [one for one in node.admin.items("/events", kinds="throttling") if one["principal"] == "User:carol"]
    eventually(check)


def test_a_user_with_acls_for_certain_hosts_is_rejected(node):
    """The brokers see the console's address, so the browser's would escape such an ACL."""
    allow(node, "dave", "--operation", "Read", "--topic", "private")
    dave = browser_of(node, "dave")
    eventually(lambda: dave.get("/records", topic="private"))
    node.cairn("acl", "deny", "--principal", "dave", "--operation", "Read", "--topic", "private", "--host", "127.0.0.7")
    eventually(lambda: dave.rejection("GET", "/records", {"topic": "private"}))
    for path in READS:
        rejection = dave.rejection("GET", path, ARGUMENTS.get(path))
        assert rejection.status == 403 and "hosts" in rejection.message, (path, rejection)


def test_sessions_are_random_and_end_on_the_server(node):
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


@pytest.mark.staged
def test_the_idlest_of_a_thousand_sessions_ends_first():
    with temporary_node(start=False, **SMALL) as node:
        add_authorizer(prepare(node), **USERS)
        node.start()
        active, idle = browser_of(node, "alice"), browser_of(node, "alice")
        for _ in range(998):
            browser_of(node, "bob")
        active.get("/topics")
        browser_of(node, "bob").get("/topics")
        assert idle.rejection("GET", "/topics").status == 401
        active.get("/topics")


def test_a_session_ends_when_its_user_is_removed(node):
    eve = browser_of(node, "eve")
    eve.get("/topics")
    node.cairn("user", "remove", "eve")
    eventually(lambda: node.console.rejection("POST", "/login", {"user": "eve", "password": USERS["eve"]}))
    assert eve.rejection("GET", "/topics").status == 401


def test_requests_from_other_sites_are_rejected(node):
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


def test_forwarded_headers_are_ignored_CVE_2023_51982(node):
    forwarded = {"X-Forwarded-For": "127.0.0.77", "X-Real-IP": "127.0.0.77", "Forwarded": "for=127.0.0.77;host=localhost;proto=https",
                 "X-Forwarded-Host": "localhost", "X-Forwarded-User": ADMIN, "Remote-User": ADMIN}
    assert node.console.rejection("GET", "/topics", headers=forwarded).status == 401
    assert node.admin.rejection("GET", "/topics", headers=forwarded | {"Host": "other.example"}).status == 403
    assert node.console.rejection("POST", "/login", {"user": "forwarded", "password": "guessed-password"}, forwarded).status == 401
    assert [one["host"] for one in audited(node, "console_login", user="forwarded")] == ["127.0.0.1"]
    assert "127.0.0.77" not in node.log.read_text(errors="replace")


def test_nothing_that_a_request_names_is_dialed_or_opened_CVE_2024_32030_CVE_2025_49127(node):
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


def test_credentials_are_not_logged_or_shown_CVE_2025_50200(node):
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

@contextlib.contextmanager
def new_node(**settings):
    """A node that is not started yet."""
    with temporary_node(start=False, **SMALL | settings) as node:
        yield prepare(node)


def add_tls(node):
    """TLS and SCRAM at every Kafka listener. Returns what a browser needs to trust the node."""
    certificate = issue(node.directory, "node", "127.0.0.1", "localhost")
    secure_everywhere(node, certificate)
    node.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-512"]} required user_{ADMIN}="{PASSWORD}";'
    return ssl.create_default_context(cafile=certificate["ssl.truststore.location"])


def assert_requires_tls(port, trust):
    for method, path in (("GET", "/session"), ("POST", "/login")):
        rejection = Console(port).rejection(method, path, headers={"X-Forwarded-Proto": "https"})
        assert rejection.status == 403 and "HTTPS" in rejection.message, rejection
    browser = Console(port, trust)
    assert browser.rejection("GET", "/brokers").status == 401
    assert "Secure" in browser.log_in(ADMIN, PASSWORD).set_cookie.split("; ")
    assert [one["state"] for one in browser.items("/brokers")] == ["running"]
    return browser


def test_the_console_uses_the_certificate_of_its_listener():
    with new_node(cairn_console_tls_enable="true", cairn_console_changes_enable="true") as node:
        trust = add_tls(node)
        node.start()
        browser = assert_requires_tls(node.http_port, trust)
        assert_healthy(node)
        assert exchange(node, b"\x16\x03\x01\x00\x05hello")[:4] != b"HTTP"
        browser.post("/topic/create", name="encrypted")
        eventually(lambda: browser.post("/record/produce", topic="encrypted", value="v"))
        assert [content(one["value"]) for one in browser.items("/records", topic="encrypted")] == [b"v"]
        node.stop()


def is_trusted(port, trust):
    with contextlib.suppress(ssl.SSLCertVerificationError):
        return Console(port, trust).rejection("GET", "/brokers").status == 401
    return False


def test_the_console_takes_the_renewed_certificate_of_its_listener(folder):
    with new_node(cairn_console_tls_enable="true") as node:
        first = add_tls(node)
        node.start()
        assert is_trusted(node.http_port, first)
        renewed = issue(folder, "node", "127.0.0.1", "localhost")
        for key in ("ssl.truststore.location", "ssl.keystore.location"):
            shutil.copyfile(renewed[key], node.settings[key])
        second = ssl.create_default_context(cafile=renewed["ssl.truststore.location"])
        wait_until(lambda: is_trusted(node.http_port, second), "the renewed certificate")
        assert not is_trusted(node.http_port, first)


def assert_reveals_nothing(console):
    for method, path in OPERATIONS:
        response = console.request(method, f"{API}{path}?topic=private&partition=0&offset=0", b"{}" if method == "POST" else None)
        assert response.status in (404, 413) and b"private" not in response.body, (path, response)
    metrics = console.request("GET", "/metrics")
    assert metrics.status == 200 and SECRET not in metrics.body and console.request("GET", "/console/").status == 404


def test_a_console_on_its_own_port_is_not_on_the_metrics_port():
    port = free_port()
    with new_node(cairn_console_http_listener=f"127.0.0.1:{port}") as node:
        node.start()
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert content(Console(port).items("/records", topic="private")[0]["value"]) == SECRET
        assert Console(port).rejection("POST", "/login", {"user": ADMIN, "password": PASSWORD}).status == 400
        assert Console(port).rejection("GET", "/acls")[:2] == (409, "SECURITY_DISABLED")


@pytest.mark.staged
def test_a_console_on_its_own_port_uses_the_certificate_of_its_listener():
    port = free_port()
    with new_node(cairn_console_http_listener=f"127.0.0.1:{port}", cairn_console_tls_enable="true") as node:
        trust = add_tls(node)
        node.start()
        assert_requires_tls(port, trust)


def test_metrics_can_require_a_token():
    with new_node(cairn_http_metrics_token="s3cret") as node:
        node.start()
        for value, status in ((None, 401), ("Bearer s3cre", 401), ("Bearer s3cret2", 401), ("s3cret", 401), ("Bearer s3cret", 200)):
            response = node.console.request("GET", "/metrics", headers={"Authorization": value})
            assert response.status == status and (b"kafka_" in response.body) == (status == 200), value
        assert node.console.request("GET", "/health/live").status == 200
        assert "s3cret" not in node.cairn("config", "get", "broker", 1) + node.log.read_text()


def test_a_secured_cluster_without_passwords_has_no_console():
    with new_node(authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer", super_users="User:ANONYMOUS") as node:
        node.start()
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert b"PLAIN or SCRAM" in node.console.request("GET", "/console/").body


@in_namespaces
def test_an_open_metrics_port_reveals_no_records_until_the_console_is_enabled():
    """In the test's network namespace, a wildcard address reaches no network."""
    with new_node() as node:
        node.settings["cairn.http.listener"] = f"0.0.0.0:{node.http_port}"
        node.start()
        create(node, "private", record_batch([SECRET]))
        assert_reveals_nothing(node.console)
        assert b"cairn.console.enable=true" in node.console.request("GET", "/console/").body
    with new_node(cairn_console_enable="true") as node:
        trust = add_tls(node)
        node.settings["cairn.http.listener"] = f"0.0.0.0:{node.http_port}"
        node.start()
        browser = assert_requires_tls(node.http_port, trust)
        assert browser.rejection("POST", "/topic/create", {"name": "intruded"}).code == "CHANGES_DISABLED"


def test_invalid_settings_stop_the_node():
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
            with new_node(**others | {f"cairn.console.{key}": value}) as node:
                node.spawn()
                wait_until(lambda: select.select([node.process.stdout], [], [], 0)[0], f"the exit for {key}={value}")
                assert not node.process.stdout.readline(), (key, value)
                assert node.process.wait(WAIT_SECONDS) > 0, (key, value)
                assert any(f"cairn.console.{key}" in line and reason in line for line in node.log.read_text().splitlines()), (key, value)
