# SPDX-License-Identifier: Apache-2.0
"""A node's log and audit log never stop it, and its crash leaves a trace that the packages' symbols resolve."""
import contextlib
import fcntl
import gzip
import json
import os
import re
import signal
import subprocess
import urllib.request

import pytest

import wire
from cairn_process import BUILD, CAIRND, run
from protection import add_authorizer
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.seconds(15), pytest.mark.cluster(start=False)]


def metrics(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        return response.read().decode()


def dropped(node, log):
    return int(float(re.search(rf'cairn_logging_dropped_lines_total\{{log="{log}"\}} (\S+)', metrics(node))[1]))


def delete_absent_topics(node, requests, topics):
    """Each request is one line in the log, and one entry in the audit log."""
    body = wire.array([wire.string(f"{number:0240}") for number in range(topics)]) + bytes(4)
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        for _ in range(requests):
            client.call(wire.DELETE_TOPICS, 1, body)


@contextlib.contextmanager
def without_a_reader(node):
    """Starts the node with a full pipe as its standard output and error, and yields the other end."""
    add_authorizer(node)
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    reader, writer = os.pipe()
    os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
    node.process = subprocess.Popen(node.command(), stdout=writer, stderr=writer)
    os.close(writer)
    with open(reader) as output:
        yield output


def test_a_node_serves_and_stops_while_nothing_reads_its_log(node, cli):
    with without_a_reader(node):
        cli("cluster", "health", "--wait", WAIT_SECONDS)
        delete_absent_topics(node, 1000, 10)
        cli("produce", "t", stdin="x\n")
        assert cli("consume", "t", "--exit") == "x\n" and dropped(node, "node") > 0
        node.stop()


def test_dropped_lines_are_counted_in_the_log_once_it_is_read(node, cli):
    with without_a_reader(node) as output:
        cli("cluster", "health", "--wait", WAIT_SECONDS)
        delete_absent_topics(node, 1000, 10)
        count, written = dropped(node, "node"), 0
        for line in output:
            written += "DeleteTopics by" in line
            if "dropped log lines" in line:
                break
        assert f"count={count} " in line
        node.process.terminate()
        assert 0 < 1000 - written - output.read().count("DeleteTopics by") <= count
        assert node.process.wait(WAIT_SECONDS) == 0


def test_the_audit_log_counts_the_entries_that_it_could_not_write(node, cli, folder):
    os.mkfifo(folder / "audit")
    add_authorizer(node)
    node.settings |= {"cairn.audit.log": folder / "audit", "cairn.http.listener": f"127.0.0.1:{node.http_port}"}
    with open(os.open(folder / "audit", os.O_RDONLY | os.O_NONBLOCK)) as audit:
        node.start()
        delete_absent_topics(node, 100, 1000)
        count = dropped(node, "audit")
        os.set_blocking(audit.fileno(), True)
        events = []
        while not events or events[-1]["event"] != "dropped":
            events.append(json.loads(audit.readline()))
        assert count > 0 and events[-1]["count"] == count and len(events) - 1 + count == 100
        wait_until(lambda: f"dropped audit log entries: count={count}" in node.log.read_text(), "the error")


def test_a_node_starts_and_stops_without_a_reader_of_its_audit_log_and_counts_the_loss(node, folder):
    os.mkfifo(folder / "audit")
    add_authorizer(node)
    node.settings["cairn.audit.log"] = folder / "audit"
    node.start()
    delete_absent_topics(node, 3, 1000)
    node.stop()
    assert "the audit log is blocked, and loses up to 3 entries" in node.log.read_text()


def test_the_audit_file_is_rotated_by_renaming(node, cli, folder):
    add_authorizer(node)
    node.settings["cairn.audit.log"] = audit = folder / "audit.jsonl"
    audit.write_text('{"torn by a full di')
    node.start()
    cli("topic", "create", "before")
    wait_until(lambda: "before" in audit.read_text(), "the first entry")
    assert json.loads(audit.read_text().splitlines()[1])["api"] == "CreateTopics"
    rotated = audit.rename(folder / "audit.jsonl.1")
    cli("topic", "create", "after")
    wait_until(lambda: audit.exists() and "after" in audit.read_text(), "an entry in a new file")
    assert "after" not in rotated.read_text() and audit.stat().st_mode & 0o007 == 0


@pytest.mark.staged
def test_an_audit_file_that_was_deleted_with_its_folder_is_reported_and_created_again(node, cli, folder):
    (folder / "audit").mkdir()
    node.settings["cairn.audit.log"] = audit = folder / "audit/audit.jsonl"
    node.start()
    audit.unlink()
    audit.parent.rmdir()
    cli("topic", "create", "lost")
    wait_until(lambda: "cannot write an audit log entry: the file was deleted" in node.log.read_text(), "the error")
    audit.parent.mkdir()
    cli("topic", "create", "kept")
    wait_until(lambda: audit.exists() and '"kept"' in audit.read_text(), "an entry in a new file")
    wait_until(lambda: '"event":"dropped","count":1' in audit.read_text(), "the count of lost entries")


@pytest.mark.staged
def test_the_audit_log_can_follow_the_ready_line_on_standard_output(node, cli):
    node.settings["cairn.audit.log"] = "-"
    node.start()
    cli("topic", "create", "t")
    node.stop()
    assert [json.loads(line)["acts"] for line in node.process.stdout] == [["t"]]


def test_a_metric_names_the_release(node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    version, commit = re.search(r"cairnd (\S+) .*commit ([\w-]+)", run(CAIRND, "--version")).groups()
    line, = (one for one in metrics(node).splitlines() if one.startswith("cairn_build_info"))
    assert f'version="{version}"' in line and f'commit="{commit}"' in line and line.endswith(" 1")


def test_the_installed_symbols_resolve_the_trace_of_the_stripped_program(node, folder):
    run("cmake", "--install", BUILD, "--component", "programs", "--strip", "--prefix", folder)
    node.program = folder / "bin/cairnd"
    assert ".symtab" not in run("readelf", "--sections", node.program)
    node.start()
    node.process.send_fatal_signal(signal.SIGSEGV)
    assert node.process.wait(WAIT_SECONDS) == -signal.SIGSEGV
    report = node.log.read_text().partition(" crashed: ")
    assert re.search(r"cairnd \d+\.\d+\.\d+ \(commit .*\)$", report[0]) and report[2].startswith("signal=SIGSEGV thread=cairnd")
    (folder / "cairnd.debug").write_bytes(gzip.decompress((folder / "lib/cairn/cairnd.debug.gz").read_bytes()))
    functions = run("addr2line", "-fCe", folder / "cairnd.debug", *re.findall(r"cairnd\(\+(0x\w+)", report[2])).splitlines()
    assert "main" in functions and any("cairn::runtime" in one for one in functions), functions


def test_a_crash_ends_the_process_while_nothing_reads_its_log(node, cli):
    with without_a_reader(node):
        cli("cluster", "health", "--wait", WAIT_SECONDS)
        node.process.send_fatal_signal(signal.SIGBUS)
        assert node.process.wait(WAIT_SECONDS) == -signal.SIGBUS
