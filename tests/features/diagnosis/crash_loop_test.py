# SPDX-License-Identifier: Apache-2.0
"""The README's example of a diagnosis, on a node that has no other problem. applications_test.py has its variants."""
import pytest

from applications import Applications
from console_client import Console
from findings import ALONE, LONG_TIMEOUT, SOON, Operator
from waiting import wait_until


@pytest.mark.promise
@pytest.mark.cluster(start=False, **ALONE)
def test_why_and_the_console_name_the_offset_at_which_a_consumer_crashes(cluster, node):
    def in_console():
        findings = Console(node.http_port).get("/findings", kind="group", name="billing")["findings"]
        return next((finding for finding in findings if finding["code"] == "consumer_crash_loop"), None)
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    with Applications(cluster.start().bootstrap) as applications:
        applications.create("orders", records=10)
        applications.crash_on("billing", "orders", lambda message: message.offset() == 4)
        finding = Operator(node.bootstrap, *LONG_TIMEOUT).expect("group billing", "consumer_crash_loop", "billing-app", options=SOON)
        assert finding["record"] == {"topic": "orders", "partition": 0, "offset": "4"}
        assert wait_until(in_console, "the finding in the console")["record"] == finding["record"]
