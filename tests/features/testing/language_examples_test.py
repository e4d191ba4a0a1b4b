# SPDX-License-Identifier: Apache-2.0
"""The examples of docs/TESTING.md for Go, Java and Node."""
import os

import pytest

from cairn_process import CACHE, CAIRN, ROOT, run
from kafka_process import java
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS

EXAMPLES = ROOT / "examples/testing"
pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(15)]


@pytest.fixture(autouse=True)
def cairn_in_path(monkeypatch):
    monkeypatch.setenv("PATH", f"{CAIRN.parent}:{os.environ['PATH']}")


def test_go():
    need_clients("go", CACHE / "go-client-6")  # building that client has downloaded franz-go
    assert run("go", "test", "-count=1", "-vet=off", cwd=EXAMPLES / "go", seconds=2 * WAIT_SECONDS).splitlines()[-2] == "PASS"


def test_java():
    need_jars()
    run(*java(EXAMPLES / "FailoverTest.java"))


def test_node():
    modules = CACHE / "kafkajs/node_modules"
    need_clients("node", modules)
    printed = run("node", "--test", "--test-reporter=tap", cwd=EXAMPLES / "node", env=os.environ | {"NODE_PATH": str(modules)})
    assert "# pass 1" in printed, printed
