# SPDX-License-Identifier: Apache-2.0
"""A Go program (tests/clients/go), then franz-go's own kgo tests as upstream runs them (topics of 7, 11 and 31 partitions,
500,000 records where CAIRN_KGO_RECORDS says so), against one cairnd with one data shard, and against three at replication
factor 3. The SCRAM tests are left out, and so are those that need no broker: they pass against nothing."""
import os
import re
import subprocess

import pytest

from cairn_process import CACHE, GO_CLIENT, run
from needs import need_clients
from waiting import WAIT_SECONDS

LEFT_OUT = ["TestScram"]
SOURCE = CACHE / "franz-go/pkg/kgo"
ONE_SHARD, THREE_NODES = pytest.mark.cluster(cairn_data_shards=1), pytest.mark.cluster(size=3)
ON_BOTH = pytest.mark.parametrize("replicas", [pytest.param(1, marks=ONE_SHARD), pytest.param(3, marks=THREE_NODES)])

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(90),
              pytest.mark.cluster(shared=True, auto_create_topics_enable="false", group_min_session_timeout_ms=1000,
                                  transaction_abort_timed_out_transaction_cleanup_interval_ms=1000)]


def kgo_tests_that_need_a_broker():
    """Those that reach, by whatever they call, what gets the broker's address."""
    functions = {}
    for file in SOURCE.glob("*_test.go"):
        text = file.read_text()
        for found in re.finditer(r"^func (?:\([^)]*\) )?(\w+)\(", text, re.M):
            functions[found[1]] = functions.get(found[1], "") + text[found.end():text.find("\n}\n", found.start())]
    words = {name: set(re.findall(r"\w+", body)) - {name} for name, body in functions.items()}
    need, before = {"getSeedBrokers"}, 0
    while len(need) > before:
        before = len(need)
        need |= {name for name in functions if words[name] & need}
    return {name for name in need if name.startswith("Test") and name != "TestMain"}


def failures_in(output):
    """What the failed tests printed. Tests run in parallel, so the end of the output rarely has it."""
    failed = set(re.findall(r"--- FAIL: (\S+)", output))
    sections = re.findall(r"^=== \w+ +(\S+)\n((?: .*\n)+)", output, re.M)
    return "".join(f"{name}:\n{text}" for name, text in sections if name in failed)[:8000]


@ON_BOTH
def test_a_go_program_works(cluster, replicas):
    need_clients(GO_CLIENT)
    print(run(GO_CLIENT, cluster.bootstrap))


@ON_BOTH
@pytest.mark.parametrize("fault", ["timeout", "lost-commit"])
def test_a_transactional_producer_recovers(cluster, replicas, fault):
    need_clients(GO_CLIENT)
    print(run(GO_CLIENT, cluster.bootstrap, "recover", fault))


@pytest.mark.parametrize("replicas", [pytest.param(1, marks=[ONE_SHARD, pytest.mark.long]), pytest.param(3, marks=THREE_NODES)])
def test_the_kgo_tests_pass(cluster, replicas):
    need_clients(CACHE / "kgo.test", SOURCE)
    need = kgo_tests_that_need_a_broker()
    environment = {"KGO_SEEDS": cluster.bootstrap, "KGO_TEST_RF": str(replicas),
                   "KGO_TEST_RECORDS": os.environ.get("CAIRN_KGO_RECORDS", "50000" if replicas == 1 else "10000"),
                   "KGO_LOG_LEVEL": "none", "PATH": "/usr/bin:/bin", "HOME": "/tmp"}
    done = subprocess.run([CACHE / "kgo.test", "-test.v", f"-test.timeout={6 * WAIT_SECONDS}s", f"-test.run=^({'|'.join(sorted(need))})$",
                           f"-test.skip={'|'.join(LEFT_OUT)}"], cwd=SOURCE, env=environment, text=True, capture_output=True,
                          timeout=7 * WAIT_SECONDS)
    results = re.findall(r"^--- (PASS|FAIL|SKIP): (\S+) \(([\d.]+)s\)", done.stdout, re.M)
    for word in ("PASS", "FAIL", "SKIP"):
        named = sorted(f"{name} ({seconds} s)" for result, name, seconds in results if result == word)
        print(f"{word} {len(named)}: {', '.join(named)}")
    ran = {name for _, name, _ in results}
    print(f"left out of {len(need)} that need a broker: {', '.join(sorted(need - ran))} (by {', '.join(LEFT_OUT)})")
    assert done.returncode == 0 and ran & need, failures_in(done.stdout) or done.stdout[-8000:] + done.stderr[:8000]
