#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A real cairnd on a small disk that another program fills: records and new topics are refused, with the
reason; all else goes on, and so does everything once there is room."""
import contextlib
import pathlib
import shutil
import struct
import subprocess
import sys
import tempfile
import time

from cairn_process import CAIRN, Cairn, run
from needs import skip
from waiting import wait_until
from chaos_cluster import SmallDisk, private_mounts
from log_files import check_with_kafka
from protocol_traps_test import join, sync
from wire import DELETE_TOPICS, FIND_COORDINATOR, Client, array, record_batch, string

STORAGE_ERROR = 56
COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, REBALANCE_IN_PROGRESS = 15, 16, 27


def delete_topic(client, name):
    answer = client.call(DELETE_TOPICS, 1, array([string(name)]) + struct.pack(">i", 10000))
    answer.take(8), answer.string()
    return answer.number("h")


def find_coordinator(client, group):
    answer = client.call(FIND_COORDINATOR, 0, string(group))
    return answer.number("h")


def records_are_refused_and_the_log_says_so_once(node, client):
    for _ in range(20):
        assert client.produce("fresh", 0, record_batch([b"x"]))[0] == STORAGE_ERROR
    assert node.log_text().count("is full: rejecting produce requests") == 1
    assert client.read_all("old") == [(0, b"value")]


def a_producer_is_told_why(node, _):
    producer = subprocess.Popen([CAIRN, "-b", node.bootstrap, "produce", "fresh"], stdin=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True)
    producer.stdin.write("x\n")
    producer.stdin.flush()
    for _ in range(2):  # the first lets it deliver what it has, the second ends it
        time.sleep(1.5)
        producer.terminate()
    _, said = producer.communicate(timeout=20)
    assert producer.returncode == 1 and "disk is full" in said, said


def topics_are_refused_before_the_headroom_is_gone(node, client):
    created = 0
    while (code := client.create_topic(f"t{created}", 500)) == 0:
        created += 1
        assert created < 200, "a full disk takes topic after topic"
    assert code == STORAGE_ERROR, code
    print(f"   {created} topics of 500 partitions fitted into what was set aside")
    assert node.log_text().count("the metadata log disk is full") == 1
    assert delete_topic(client, "t0") == 0
    run(CAIRN, "-b", node.bootstrap, "config", "set", "topic", "old", "retention.ms=1000000")


def a_group_gets_an_answer(node, client):
    """Its partition has no directory, and there is no room for one."""
    began = time.monotonic()
    code, generation, _, _, me, _ = join(client, 1, "group")
    if code == 0:
        code, _ = sync(client, "group", generation, me, [(me, b"mine")])
    assert code in (COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, REBALANCE_IN_PROGRESS), code
    print(f"   a member is told {code} after {time.monotonic() - began:.2f} s")
    assert time.monotonic() - began < 5


def all_goes_on_once_there_is_room(node, client):
    wait_until(lambda: client.produce("fresh", 0, record_batch([b"x"]))[0] == 0, 5, "a record taken")
    assert client.create_topic("new") == 0
    wait_until(lambda: "has free space again: accepting produce requests" in node.log_text(), 30, "the line about the room")
    code, generation, _, _, me, _ = join(client, 1, "later")
    assert code == 0 and sync(client, "later", generation, me, [(me, b"mine")]) == (0, b"mine"), code


def a_node_restarts_on_a_full_disk(node, disk):
    node.kill()
    disk.fill()
    node.start()
    assert Client(node.bootstrap).read_all("old") == [(0, b"value")]
    node.stop()
    check_with_kafka(disk.root)


def a_small_disk_takes_records(folder):
    node = Cairn(folder / "small")
    disk = SmallDisk(node, 24 << 20)
    try:
        node.start()
        client = Client(node.bootstrap)
        assert client.create_topic("first") == 0
        assert client.produce("first", 0, record_batch([b"x"]))[0] == 0
        node.stop()
        check_with_kafka(disk.root)
    finally:
        node.kill()
        disk.close()


def main():
    if not private_mounts():
        skip("this process may not mount a file system")
    folder = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
    with contextlib.ExitStack() as last:
        last.callback(shutil.rmtree, folder, ignore_errors=True)
        a_small_disk_takes_records(folder)
        node = Cairn(folder / "node", offsets_topic_num_partitions=4, log_initial_task_delay_ms=200)
        node.log_text = lambda: node.log.read_text(errors="replace")
        disk = SmallDisk(node, 100 << 20)
        last.callback(disk.close)
        last.callback(node.kill)
        try:
            node.start()
            client = Client(node.bootstrap, 30)
            assert client.create_topic("old") == 0 and client.create_topic("fresh") == 0
            assert client.produce("old", 0, record_batch([b"value"]))[0] == 0
            wait_until(lambda: find_coordinator(client, "group") == 0, 10, "__consumer_offsets")
            disk.fill()
            for check in (records_are_refused_and_the_log_says_so_once, a_producer_is_told_why,
                          topics_are_refused_before_the_headroom_is_gone, a_group_gets_an_answer):
                check(node, client)
                print(f"ok {check.__name__}")
            disk.free()
            all_goes_on_once_there_is_room(node, client)
            print("ok all_goes_on_once_there_is_room")
            a_node_restarts_on_a_full_disk(node, disk)
            print("ok a_node_restarts_on_a_full_disk")
        except BaseException:
            sys.stderr.write(f"--- the end of cairnd's log\n{node.log_tail()}\n")
            raise


if __name__ == "__main__":
    main()
