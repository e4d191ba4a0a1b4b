# SPDX-License-Identifier: Apache-2.0
"""The web console in headless Chromium, against three real nodes and one node with SASL. Every case also fails on a
script error, a violation of the Content-Security-Policy, and a request that leaves the console's address. The cases share
the browser and the cluster, and the last one kills nodes."""
import contextlib
import http.client
import http.server
import json
import threading
import time
import urllib.parse

import pytest
from console_window import ConsoleWindow

from browser import ENTER, ESCAPE, TAB, chromium, need_browser
from cairn_process import free_port
from command_line import Cli
from findings import NamedClient
from left_open import Producer
from module_cluster import module_cluster
from protection import ADMIN, PASSWORD, jaas
from share_streams_wire import NewerGroup
from transaction_wire import coordinator_of
from waiting import WAIT_SECONDS, eventually, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]

MARKUP = "<img src=x onerror=alert(1)><b>&amp;"
HOSTILE_GROUP = f"group/?#%{MARKUP}"
HOSTILE_CLIENT = f"client{MARKUP}"
LARGE_NUMBER = "9223372036854775807"
PREFIX = "/tools/kafka"


@pytest.fixture(scope="module")
def shared_console(request):
    need_browser()
    settings = {"cairn.console.changes.enable": "true", "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
                "share.coordinator.state.topic.num.partitions": 1, "group.streams.session.timeout.ms": 900_000,
                "group.streams.max.session.timeout.ms": 900_000, "broker.session.timeout.ms": 90_000}
    with chromium() as browser, module_cluster(request, 3, **settings) as cluster:
        console = ConsoleWindow(browser, cluster.start())
        console.needle_time = int(time.time() * 1000) - 60_000
        with workload(console):
            yield console


@pytest.fixture
def console(shared_console):
    with shared_console.checked():
        yield shared_console


def quoted(name):
    return urllib.parse.quote(name, safe="")


def test_every_page_shows_the_cluster(console):
    for route, selector, text in [
            ("overview", ".stat", "3 of 3"),
            ("brokers", "tr", f"127.0.0.1:{console.cluster.nodes[2].port}"),
            ("brokers", "tr", "Node 3"),
            ("brokers?tab=balance", "tr:has(progress)", "Broker 3"),
            ("brokers/2", "td", str(console.cluster.nodes[1].directory)),
            ("brokers/2?tab=configuration&q=log.dirs", "tr", "File"),
            ("topics", "tr", "orders"),
            ("topics/orders", "tr:has(.replica[data-state=leader])", "Partition 2"),
            ("topics/orders?tab=records", ".record-row", "order-299"),
            ("topics/orders?tab=groups", "tr", "billing"),
            ("topics/orders?tab=configuration", "tr", "retention.ms"),
            ("groups", "tr", "billing"),
            ("groups/billing", "tr", "orders-1"),
            ("groups/billing?tab=rebalances", "td.wide", "billing"),
            ("clients", "tr", "127.0.0.1"),
            ("clients?tab=transactions", "tr", "unfinished"),
            ("security?tab=quotas", "tr", "limited"),
            ("events", "tr", "Rebalance"),
            ("nowhere", "h1", "Page not found")]:
        console.visit(route)
        (console.find_data if "tab=records" in route else console.find)(selector, text)
        assert not console.texts(".error, .notice[role=alert]"), route
    console.visit("overview")
    console.wait(lambda: console.evaluate("document.querySelector('canvas')?.style.width"), "the drawing of a chart")


def test_groups_of_every_type_show_their_members(console):
    for kind, group, client in [("classic", HOSTILE_GROUP, HOSTILE_CLIENT), ("consumer", "analytics", "analyzer"),
                                ("share", "workers", "worker"), ("streams", "counting", "counter")]:
        console.visit(f"groups?type={kind}")
        console.click("td a", group)
        console.find(".stat", f"Type{kind.capitalize()}")
        console.click(".tabs a", "Members")
        console.find("td a", client)


def test_a_page_has_loading_empty_and_error_states(console):
    with console.holding_requests("*/api/v1/topics?*"):
        console.visit("topics?q=missing")
        console.find(".skeleton")
    console.find(".empty", "No topics match")
    console.expects_failed_requests = True
    console.visit("topics/missing")
    console.find(".error", "Not found")
    console.visit(f"topics/orders?tab=records&regex=true&q={quoted('(')}")
    console.find(".error", "RE2")


def test_records_are_read_from_an_offset_or_a_time(console):
    console.visit("topics/many?tab=records&from=offset&at=7&limit=20")
    console.find_data(".reader-status", "20 records")
    console.click(".reader-status button", "Load more")
    console.find_data(".reader-status", "40 records")
    assert console.texts(".record-row td:nth-child(4)") == [str(offset) for offset in range(7, 47)]
    console.visit(f"topics/many?tab=records&from=time&at={console.needle_time}")
    console.find_data(".reader-status", "Reached the end: 1 record")
    console.click("button", "Read")  # the form must return the time that the address gave it
    assert console.evaluate("location.hash").endswith(f"at={console.needle_time}")
    console.find_data(".preview.value", "the needle")


def test_names_and_records_stay_text(console):
    def shows_as_text(selector, text):
        console.find_data(selector, text)
        assert not console.texts("main img, main b"), console.evaluate("location.hash")

    console.visit("groups")
    shows_as_text("td a", HOSTILE_GROUP)
    console.click("td a", HOSTILE_GROUP)
    shows_as_text("h1", HOSTILE_GROUP)
    console.click(".tabs a", "Members")
    shows_as_text("td a", HOSTILE_CLIENT)
    console.click("td a", HOSTILE_CLIENT)
    shows_as_text("h1", HOSTILE_CLIENT)
    shows_as_text("td a", HOSTILE_CLIENT)
    console.visit(f"groups/{quoted(HOSTILE_GROUP)}?tab=rebalances")
    shows_as_text("td", MARKUP)
    console.visit("clients?tab=transactions")
    shows_as_text("td", f"unfinished{MARKUP}")
    console.visit("topics/hostile?tab=records&open=0-0")
    for selector in (".preview.key", ".preview.value", ".json-string", ".headers dd"):
        shows_as_text(selector, MARKUP)
    shows_as_text(".headers dt", "<b>")


def test_a_record_stays_exact_on_screen_and_in_downloads(console):
    console.visit("topics/hostile?tab=records")
    console.click(".record-row")
    console.find_data("pre[data-format=JSON]", f'{{\n  "id": {LARGE_NUMBER},\n  "price": 1.10,\n')
    console.click(".segments button", "Text")
    console.find_data("pre[data-format=Text]", hostile_value())
    console.click(".segments button", "Hex")
    console.find_data("pre[data-format=Hex]", "00000000  7b 22 69 64")
    console.click("a[title='Download the value']")
    value = console.downloaded("hostile-0-0.value")
    assert value == hostile_value(), value
    console.click("button", "Download")
    record = json.loads(console.downloaded("hostile.jsonl"))
    assert (record["offset"], record["key"], record["value"]) == ("0", MARKUP, value), record


def test_a_search_finds_a_record_and_can_be_cancelled(console):
    console.visit("topics/many?tab=records")
    console.fill("[name=search]", "needle")
    with console.holding_requests("*search=needle*"):
        console.press(ENTER)
        console.find(".reader-status progress")
        console.click(".reader-status button", "Cancel")
        console.find(".reader-status", "Cancelled: 0 found")
    console.click(".reader-status button", "Continue")
    console.find_data(".reader-status", "Reached the oldest record: 1 found in 20,001 records")
    assert console.texts(".preview.value") == ["the needle"]
    shared = console.evaluate("location.href")
    console.open("about:blank")
    console.open(shared)
    console.find_data(".preview.value", "the needle")


def test_a_live_tail_adds_records_and_keeps_the_view(console):
    console.visit("topics/tailed?tab=records")
    console.click("button", "Live tail")
    console.find(".empty", "No new records yet")
    console.cairn("produce", "tailed", stdin="first\n")
    console.find_data(".record-row", "first")
    console.click(".record-row button")
    console.cairn("produce", "tailed", stdin="second\n")
    console.find_data(".record-row:first-child", "second")
    assert console.texts("pre") == ["first"] and console.has_focus("[aria-expanded=true]")
    console.click("button", "Pause")
    console.cairn("produce", "tailed", stdin="".join(f"later-{number}\n" for number in range(600)))
    console.click("button", "Continue")
    console.find_data(".record-row:first-child", "later-599")
    assert len(console.texts(".record-row")) == 501, "the newest 500 and the expanded one"


def test_changes_need_a_confirmation(console):
    console.visit("topics")
    console.click("button", "Create topic")
    console.press(f"created{TAB}2{ENTER}")
    console.find("dialog .command", "cairn topic create --partitions=2 created")
    assert "created" not in console.cairn("topic", "list")
    console.confirm("Create topic", "cairn topic create")
    console.find("tr:has(.replica[data-state=leader])", "Partition 1")

    console.click("button", "Produce record")
    console.fill("dialog [name=value]", "from the console")
    console.click("dialog button", "Preview")
    console.confirm("Produce record", "'from the console' | cairn produce")
    assert console.cairn("consume", "created", "--exit") == "from the console\n"

    console.visit("topics/created?tab=configuration&q=max.message.bytes")
    console.click("tr button", "Edit")
    console.fill("dialog [name=value]", f"4096{ENTER}")
    console.confirm("Change setting", "max.message.bytes=4096")
    console.find("code.setting", "4096")

    console.click("button", "Protect")
    console.click("dialog button", "Preview")
    console.confirm("Protect topic", "cairn topic protect created")
    console.find(".notice", "Protected against deletion")
    console.click("button", "Unprotect")
    console.confirm("Unprotect topic", "cairn topic unprotect created")
    console.find("button", "Protect")

    console.click("button", "Delete topic")
    console.find("dialog .command", "cairn topic delete created")
    console.press(ENTER)  # Cancel has the focus
    console.wait_for_none("dialog")
    assert "created" in console.cairn("topic", "list")
    console.click("button", "Delete topic")
    console.confirm("Delete topic", "cairn topic delete created")
    console.find("h1", "Topics")
    console.wait(lambda: "created" not in console.cairn("topic", "list"), "the deletion")

    console.visit("groups/billing")
    console.click("button", "Reset offsets")
    console.click("dialog button", "Preview")
    console.find("dialog tr", "orders-2")
    console.confirm("Reset offsets", "cairn group reset")
    console.find_data(".stat", "Lag300")

    console.visit("brokers")
    console.click("button", "Elect preferred leaders")
    console.confirm("Elect preferred leaders", "cairn cluster elect preferred --all")


def test_the_keyboard_suffices(console):
    console.visit("overview")
    console.find(".stat")
    console.press("gt")
    console.find("td a", "hostile")
    console.press("/ord")
    console.wait(lambda: console.texts("td a") == ["orders"], "the search")
    assert console.has_focus("[type=search]") and console.evaluate("location.hash") == "#/topics?q=ord"
    console.wait(lambda: console.has_focus("td a") or console.press(TAB), "the focus on the topic")
    console.press(ENTER)
    console.find("h1:focus", "orders")
    console.press("?")
    console.find("dialog", "Keyboard shortcuts")
    console.press(ESCAPE)
    console.wait_for_none("dialog")


def test_the_theme_is_remembered_and_a_narrow_window_fits(console):
    console.visit("topics/orders?tab=records")
    console.click("[title='Use the dark theme']")
    console.devtools("Emulation.setDeviceMetricsOverride", width=400, height=800, deviceScaleFactor=1, mobile=False)
    console.call("/refresh")
    console.find("[data-theme=dark] .record-row")
    overflows = console.evaluate("document.documentElement.scrollWidth > innerWidth")
    first_record = console.evaluate("document.querySelector('.record-row').getBoundingClientRect().bottom")
    console.click(".record-controls button", "More options")
    console.fill("[name=partition]", "0")
    console.devtools("Emulation.clearDeviceMetricsOverride")
    assert not overflows
    assert first_record < 800, "the first record is not on the first screen"


@contextlib.contextmanager
def reverse_proxy(upstream_port):
    """Serves the node below PREFIX, and passes the Host header through."""

    class Forwarder(http.server.BaseHTTPRequestHandler):
        def forward(self):
            if not self.path.startswith(f"{PREFIX}/"):
                self.send_error(404)
                return
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", upstream_port, timeout=WAIT_SECONDS)) as upstream:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                upstream.request(self.command, self.path.removeprefix(PREFIX), body or None, dict(self.headers))
                response = upstream.getresponse()
                content = response.read()
            with contextlib.suppress(ConnectionError):  # the page cancels requests
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    if name.lower() not in ("connection", "transfer-encoding"):
                        self.send_header(name, value)
                self.end_headers()
                self.wfile.write(content)

        do_GET = do_POST = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Forwarder) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}{PREFIX}"
        finally:
            server.shutdown()


@pytest.mark.cluster(start=False)
def test_a_secured_node_needs_a_login_behind_a_proxy(console, node):
    console.expects_failed_requests = True
    node.settings.update({
        "listeners": f"SASL_PLAINTEXT://127.0.0.1:{node.port},CONTROLLER://127.0.0.1:{node.controller_port}",
        "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": jaas("PLAIN", admin=PASSWORD, alice="wonder"),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": f"User:{ADMIN};User:ANONYMOUS", "cairn.http.listener": f"127.0.0.1:{node.http_port}"})
    as_admin = Cli(node.bootstrap, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=PLAIN",
                   "-X", f"sasl.jaas.config={jaas('PLAIN')}")

    def log_in(user, password):
        console.fill("[name=user]", user)
        console.fill("[name=password]", password + ENTER)

    node.start()
    with reverse_proxy(node.http_port) as proxy:
        as_admin("topic", "create", "visible", "secret")
        as_admin("acl", "allow", "--principal", "alice", "--operation", "Describe", "--topic", "visible")
        console.address = f"{proxy}/console/"
        console.visit("topics")
        log_in("alice", "wrong")
        console.find(".login [role=alert]")
        log_in("alice", "wonder")
        console.find("td a", "visible")
        assert console.texts("td a") == ["visible"] and console.evaluate("document.cookie") == ""
        console.click("button[aria-disabled=true]", "Create topic")
        console.find(".toast", "cairn.console.changes.enable")
        console.visit("topics/visible?tab=records")
        console.find(".error", "Not authorized")
        console.visit("topics/visible")
        console.find(".stat", "Partitions1")

        console.visit("topics")
        console.click("button[aria-disabled=true]", "Create topic")
        console.click("[title='Log out']")
        console.find(".login")
        assert console.texts(".toast") == []
        log_in(ADMIN, PASSWORD)
        console.find(".session", ADMIN)
        console.visit("security")
        console.click("td a", "alice")
        console.find("tr", "visible")
        console.click(".tabs a", "Check a permission")
        console.fill("[name=principal]", "alice")
        console.fill("[name=name]", f"secret{ENTER}")
        console.find(".decision", "Denied")
        console.visit("security?tab=permission&principal=alice&operation=Describe&resource_type=Topic&name=visible")
        console.find(".decision", "Allowed")

        console.devtools("Network.clearBrowserCookies")
        console.click(".sidebar a", "Groups")
        console.find(".login")


def test_a_path_prefix_serves_pages_and_changes(console):
    with reverse_proxy(console.cluster.nodes[1].http_port) as proxy:
        console.address = f"{proxy}/console/"
        console.open(f"{proxy}/console/#/topics/tailed?tab=records")
        console.click("button", "Produce record")
        console.fill("dialog [name=key]", f"proxied{ENTER}")
        console.confirm("Produce record", "cairn produce", "--key=proxied")
        console.find_data(".preview.key", "proxied")
        console.open("about:blank")


def test_an_open_page_follows_a_failover(console):
    console.expects_failed_requests = True
    serving, _, other = console.cluster.nodes
    console.visit("overview")
    console.find(".stat", "3 of 3")
    console.evaluate("window.loadedOnce = true")
    other.kill()
    console.find(".finding:has(a[href='#/brokers/3'])")
    console.find(".stat", "2 of 3")
    serving.kill()
    console.find(".banner", "Node 1 is unreachable")
    console.find(".stale .stat", "2 of 3")
    serving.spawn()
    other.spawn()
    serving.await_ready()
    other.await_ready()
    console.find(".live:not(.stale) > .stats", "3 of 3")
    console.wait_for_none(".banner .notice")
    assert console.evaluate("window.loadedOnce")


def hostile_value():
    return f'{{"id":{LARGE_NUMBER},"price":1.10,"note":"{MARKUP}"}}'


@contextlib.contextmanager
def workload(console):
    """Topics with records, a stopped group, a running group of each type, and an open transaction."""
    console.cairn("topic", "create", "orders", "--partitions", 3)
    console.cairn("topic", "create", "hostile", "many", "tailed")
    console.cairn("topic", "create", "pending", "--assign", "1,2,3")
    console.cairn("produce", "orders", "-K", ":", stdin="".join(f"{number}:order-{number}\n" for number in range(300)))
    console.cairn("produce", "many", "--timestamp", console.needle_time - 1, stdin="hay\n" * 20_000)
    console.cairn("produce", "many", "--timestamp", console.needle_time, stdin="the needle\n")
    console.cairn("produce", "hostile", "--key", MARKUP, "--header", f"<b>={MARKUP}", stdin=hostile_value())
    console.cairn("consume", "orders", "--group", "billing", "--exit")
    console.cairn("quota", "set", "--client-id", "limited", "producer_byte_rate=1024")
    join_streams_group(console.cluster, "counting", "counter")
    leave_transaction_open(console.cluster, f"unfinished{MARKUP}", "pending")
    with (background(console, HOSTILE_CLIENT, "consume", "hostile", "--group", HOSTILE_GROUP),
          background(console, "analyzer", "consume", "orders", "--group", "analytics", "--group-protocol", "consumer"),
          background(console, "worker", "consume", "orders", "--share", "workers")):
        yield


def leave_transaction_open(cluster, name, topic):
    """Node 1 leads the topic."""
    leader = Producer(cluster.nodes[0].bootstrap)
    _, id_ = wait_until(lambda: (found := coordinator_of(leader.client, name, 1))[0] == 0 and found, "a coordinator")
    coordinator = Producer(cluster.nodes[id_ - 1].bootstrap)
    owner = coordinator.own(name, 900_000)
    eventually(lambda: coordinator.add(name, owner, topic, 0))
    leader.write(name, owner, topic, 0, [b"undecided"])


def join_streams_group(cluster, name, client_id):
    """The member sends no further heartbeat, so it stays until its session expires."""
    with contextlib.closing(NamedClient(cluster.nodes[0].bootstrap, client_id)) as client:
        _, coordinator = wait_until(lambda: (found := coordinator_of(client, name, 0))[0] == 0 and found, "a coordinator")
    with contextlib.closing(NamedClient(cluster.nodes[coordinator - 1].bootstrap, client_id)) as client:
        error = NewerGroup(client, name).streams_heartbeat("a", 0, [], [("0", ["orders"], [], [], [], [], [])], process="p")[0]
    assert error == 0, error


def background(console, client_id, *words):
    return Cli(console.cluster.bootstrap, "-X", f"client.id={client_id}").in_background(*words)
