# SPDX-License-Identifier: Apache-2.0
"""The guards of the web console on a node without authentication: the advisories of other consoles
(tests/known_bugs/advisories.txt), read-only mode and limits. The node listens on loopback. Other host names appear only in headers."""
import contextlib
import gzip
import json
import pathlib
import re
import select
import socket

import pytest

import wire
from console_client import API, HOSTILE, content
from console_guards import (
    ARGUMENTS,
    CHANGES,
    READS,
    SECRET,
    SMALL,
    add_private,
    assert_healthy,
    assert_unchanged,
    await_items,
    connect,
    create,
    exchange,
    prepare,
)
from findings import Member
from module_cluster import module_cluster
from waiting import WAIT_SECONDS, eventually, wait_until
from wire import record_batch



@pytest.fixture(scope="module")
def node(request):
    """With the console's defaults, except for the name of a reverse proxy."""
    with module_cluster(request, 1, stops=1, **SMALL, cairn_console_hosts="Proxy.example") as cluster:
        node = prepare(cluster.nodes[0])
        cluster.start()
        add_private(node)
        yield node


def test_a_search_runs_no_script_CVE_2023_52251(node):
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


def test_changes_are_disabled_by_default_on_every_route(node):
    assert node.console.get("/session").items() >= {"changes_enabled": False, "login_required": False, "user": None}.items()
    for path in CHANGES:
        for preview in (False, True):
            rejection = node.console.rejection("POST", path, ARGUMENTS.get(path, {}) | {"preview": preview})
            assert rejection[:2] == (403, "CHANGES_DISABLED") and "cairn.console.changes.enable" in rejection.message, (path, rejection)
    assert content(node.console.items("/records", topic="private")[0]["value"]) == SECRET
    assert_unchanged(node)


def test_no_other_method_or_spelling_evades_read_only_mode(node):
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


def test_names_and_records_are_never_markup_CVE_2025_30219_CVE_2019_3826(node):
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


def test_the_host_header_is_checked_on_loopback_too_CVE_2018_1099(node):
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


def test_redirects_lead_only_to_own_paths_CVE_2021_29622(node):
    forwarded = {"X-Forwarded-Host": "other.example", "X-Forwarded-Prefix": "//other.example", "Referer": "http://other.example/"}
    for target in ("/", "/console", "/?next=//other.example", "/console?next=//other.example"):
        response = node.console.request("GET", target, headers=forwarded)
        assert (response.status, response.headers["Location"]) == (302, "console/"), (target, response)
    for target in ("//other.example", "//other.example/console", "/console//other.example", "/console/%2F%2Fother.example",
                   "/console/\\other.example", "/console/new/http://other.example", "/console/%0d%0aLocation:%20//other.example"):
        response = node.console.request("GET", target)
        assert response.status == 404 and "Location" not in response.headers, (target, response)


def test_oversized_requests_are_rejected_before_they_are_read_CVE_2023_46118(node):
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


def test_scans_and_decompression_are_bounded_CVE_2023_46118(node):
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


def test_idle_and_slow_senders_do_not_starve_health_probes(node):
    unfinished = f"POST {API}/login HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\n{{".encode()

    def probe_beside_senders(sent):
        """Whether their connections outlasted the probes. The node closes them after 30 s, which would end any starvation."""
        with contextlib.ExitStack() as stack:
            for _ in range(100):
                (newest := stack.enter_context(connect(node))).sendall(sent)
            assert_healthy(node)
            assert node.console.get("/session")
            return not select.select([newest], [], [], 0)[0]
    for sent in (b"", unfinished[:30], unfinished):
        wait_until(lambda: probe_beside_senders(sent), "responses before the idle connections expire")


def test_clients_that_do_not_read_do_not_starve_health_probes(node):
    requests = f"GET {API}/openapi.json HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\n\r\n".encode() * 600

    def queues():
        """The sizes of the send and receive queues of the node's connections, by peer."""
        rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
        return {row[2]: row[4] for row in rows if row[1].endswith(f":{node.http_port:04X}") and row[3] == "01"}

    def probe_beside_stalled_connections():
        """Whether those connections outlasted the probes. The node closes them after a minute, which would end any starvation."""
        with contextlib.ExitStack() as stack:
            for _ in range(70):
                connection = stack.enter_context(socket.socket())
                # Small segments keep the node's send buffer small, so that few responses fill it.
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
                connection.connect(("127.0.0.1", node.http_port))
                with contextlib.suppress(ConnectionError, BlockingIOError):
                    connection.send(requests, socket.MSG_DONTWAIT)
            history = [{}]  # the table can omit or repeat rows while other programs open sockets
            wait_until(lambda: history.append(history[-1] | queues()) or history[-10:] == history[-1:] * 10, "a stall of all connections")
            assert_healthy(node)
            eventually(lambda: node.console.get("/session"))
            return len(queues()) > 10
    wait_until(probe_beside_stalled_connections, "responses before the stalled connections expire")


def test_long_requests_do_not_starve_health_probes(node):
    with contextlib.ExitStack() as stack:
        tails = [stack.enter_context(connect(node)) for _ in range(60)]
        for tail in tails:
            tail.sendall(f"GET {API}/records?topic=private&from=end&wait=true HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        busy = select.select(tails, [], [], WAIT_SECONDS)[0][0].recv(4096)
        assert busy.startswith(b"HTTP/1.1 429") and b"Retry-After" in busy, busy
        assert_healthy(node)
    eventually(lambda: node.console.get("/session"))
