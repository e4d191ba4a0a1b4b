# SPDX-License-Identifier: Apache-2.0
"""Whole tasks of an operator in headless Chromium, on a node with logins and a schema registry."""
import contextlib
import json
import struct

import pytest
from console_window import ConsoleWindow

from applications import Applications
from browser import ENTER, chromium, need_browser
from findings import ALONE
from module_cluster import module_cluster
from protection import ADMIN, PASSWORD, add_authorizer
from schema_registry import schema_registry
from waiting import WAIT_SECONDS, wait_for_records
from wire import Client

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(50)]

ORDER = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "currency", "type": "string"}]}


@pytest.fixture(scope="module")
def shared_console(request):
    need_browser()
    with (schema_registry() as registry, chromium() as browser,
          module_cluster(request, 1, **ALONE, cairn_console_changes_enable="true",
                         cairn_console_schema_registry_url=registry.url) as cluster):
        node = cluster.nodes[0]
        add_authorizer(node, alice="wonder")
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
        console = ConsoleWindow(browser, cluster.start())
        console.registry = registry
        yield console


@pytest.fixture
def console(shared_console):
    with shared_console.checked():
        yield shared_console


def log_in(console, user=ADMIN, password=PASSWORD):
    console.devtools("Network.clearBrowserCookies")
    console.visit("overview")
    console.fill("[name=user]", user)
    console.fill("[name=password]", password + ENTER)
    console.find(".session", user)


def test_a_stuck_group_is_explained_and_its_record_is_read_and_skipped(console):
    def consume(apps):
        apps.crash_on("billing", "orders", lambda message: message.value().endswith(b"???"))
    console.registry.register("orders-value", ORDER)
    console.cairn("topic", "create", "orders", "--partitions", 2)
    for partition, bad in ((0, None), (1, 24)):
        lines = "".join(json.dumps({"id": 2**62 + n, "currency": "???" if n == bad else "EUR"}) + "\n" for n in range(100))
        console.cairn("produce", "orders", "--partition", partition, "--schema-registry", console.registry.url, stdin=lines)
    console.cairn("group", "reset", "billing", "--topic", "orders:0", "--to", "end")
    log_in(console)
    with Applications(console.cluster.bootstrap) as apps:
        consume(apps)
        console.find_data(".finding h3", "is stuck at offset 24 of orders-1")
        console.click(".finding a", "billing")
        console.find_data(".stat", "Lag76")
        console.click(".finding a", "Show the record")
        console.find_data("pre[data-format=Schema]", f'{{\n  "id": {2**62 + 24},\n  "currency": "???"\n}}')
    console.call("/back")
    console.click(".finding button", "Skip the record")
    console.find("dialog tr", "orders-12425")
    console.confirm("Skip the record", "--topic=orders:1")
    console.find_data(".stat", "Lag75")
    with Applications(console.cluster.bootstrap) as apps:
        consume(apps)
        console.find_data(".stat", "Lag0")
    console.wait(lambda: "consumer_crash_loop" not in str(console.texts("main")), "the end of the finding")


def test_records_are_shown_in_a_chosen_format_and_downloaded_whole(console):
    console.cairn("topic", "create", "mixed")
    with Applications(console.cluster.bootstrap) as apps:
        producer = apps.producer("mixer", transactional_id="mixer")
        producer.init_transactions(WAIT_SECONDS)
        for value, end in (("x" * 100_000, producer.commit_transaction), ("\x1b[31mred", producer.abort_transaction)):
            producer.begin_transaction()
            producer.produce("mixed", value, key=struct.pack(">q", -2**62 - 1))
            assert producer.flush(WAIT_SECONDS) == 0
            end(WAIT_SECONDS)
    with contextlib.closing(Client(console.cluster.bootstrap)) as client:
        wait_for_records(lambda: client.latest_offset("mixed") == 4, "the abort marker")
    log_in(console)
    console.visit("topics")
    console.find("td a", "mixed")
    console.visit("topics/mixed?tab=records&key_as=Integer")
    console.find_data(".preview.key", str(-2**62 - 1))
    console.find_data(".record-row:first-child", "Aborted\u241b[31mred")
    console.click("button", "Download")
    saved = [json.loads(line) for line in console.downloaded("mixed.jsonl").splitlines()]
    assert [(len(one["value"]), one["transaction"]) for one in saved] == [(8, "aborted"), (100_000, "committed")]


def test_an_administrator_grants_access_and_the_user_sees_no_false_alarm(console):
    console.cairn("topic", "create", "granted")
    log_in(console)
    console.visit("security?tab=acls")
    console.click("button", "Add ACL")
    console.fill("dialog [name=principal]", "alice")
    console.fill("dialog [name=name]", f"granted{ENTER}")
    console.confirm("Add ACL", "cairn acl allow")
    console.find("tr", "granted")
    console.visit("security")
    console.click("button", "Create user")
    console.fill("dialog [name=name]", "service")
    console.fill("dialog [name=password]", f"secret{ENTER}")
    console.confirm("Create user", "cairn user set service")
    console.find("tr", "service")
    console.click("[title='Log out']")

    log_in(console, "alice", "wonder")
    console.find(".stat", "1 of 1")
    page = console.evaluate("document.body.innerText")
    assert not console.texts("[data-tone=critical]") and not any(text in page for text in ("No active", "No samples", "No events")), page
    console.visit("brokers")
    console.find(".empty", "Not permitted")
    console.visit("topics")
    console.click("td a", "granted")
    console.expects_failed_requests = True
    console.click("button", "Delete topic")
    console.find("dialog", "needs the Delete permission")
