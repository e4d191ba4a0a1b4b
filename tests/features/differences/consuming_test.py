# SPDX-License-Identifier: Apache-2.0
"""The workloads that Cairn's differences in fetching, in groups and in quotas are most likely to harm."""
import collections
import contextlib
import signal
import threading
import time

import pytest
from confluent_kafka import Consumer

from both_servers import SERVERS, NumberProducer, assert_stored, assigned_consumer, client_settings, cluster_of, create, read_until
from command_line import Cli
from share_workers import ShareWorkers
from steady_clients import LIBRDKAFKA, SteadyClient
from waiting import wait_for_records, wait_until

pytestmark = [pytest.mark.long, pytest.mark.seconds(500)]
QUICK_GROUPS = {"group_consumer_heartbeat_interval_ms": 1000, "group_consumer_min_heartbeat_interval_ms": 1000}


@SERVERS
def test_whole_batches_satisfy_min_bytes_and_starve_no_partition(server):
    """Without a partial batch at its end, a response is smaller than its limit."""
    with cluster_of(server, 1) as cluster:
        create(cluster, "t", "1,1,1,1")
        numbers = NumberProducer(cluster, "t", partitions=4, size=70_000, batch_num_messages=1).send(200).flush()
        limits = {"max_partition_fetch_bytes": 100_000, "fetch_max_bytes": 100_000, "message_max_bytes": 100_000}
        with assigned_consumer(cluster, "t", 4, fetch_min_bytes=100_000, fetch_wait_max_ms=3000, **limits) as consumer:
            received = read_until(consumer, numbers)  # 200 fetches that waited would take 600 s
        assert sorted(received) == numbers
        assert {number % 4 for number in received[:40]} == {0, 1, 2, 3}


@SERVERS
def test_the_records_around_a_corrupt_batch_are_readable(server):
    with cluster_of(server, 1) as cluster:
        create(cluster, "t", "1")
        numbers = NumberProducer(cluster, "t", size=1000, batch_num_messages=1).send(21).flush()
        cluster.nodes[0].stop()
        with open(cluster.nodes[0].directory / "data/t-0/00000000000000000000.log", "r+b") as segment:
            segment.seek(segment.read().index(b"10    ") + 500)
            segment.write(b"\t")
        cluster.nodes[0].start()
        for first, last in ((0, 9), (11, 20)):
            with assigned_consumer(cluster, "t", offset=first) as consumer:
                assert read_until(consumer, [last])[:10] == numbers[first:last + 1]


@SERVERS
def test_a_consumer_that_pauses_while_memory_is_short_loses_nothing(server):
    """Cairn closes its connection after 30 s."""
    with cluster_of(server, 1, queued_max_request_bytes=2_000_000, socket_request_max_bytes=1_500_000) as cluster:
        Cli(cluster.bootstrap)("topic", "create", "t", "--partitions", 20)
        with SteadyClient(LIBRDKAFKA, "consume", cluster.bootstrap, "t", 20) as paused:
            producer = NumberProducer(cluster, "t", partitions=20, size=20_000).send(20)
            wait_for_records(lambda: len(paused.records) == 20, "the first records")
            producer.send(2000).flush()
            paused.process.send_signal(signal.SIGSTOP)
            numbers = producer.send(2000).flush()
            time.sleep(35)
            paused.process.send_signal(signal.SIGCONT)
            wait_for_records(lambda: len(paused.records) >= len(numbers), "the remaining records")
            assert sorted(int(record.value) for record in paused.records) == numbers


@SERVERS
def test_batches_larger_than_a_quota_window_reach_all_consumers_of_the_quota(server):
    with cluster_of(server, 1) as cluster:
        create(cluster, "t", "1")
        Cli(cluster.bootstrap)("quota", "set", "--client-id", "slow", "consumer_byte_rate=400000", "producer_byte_rate=400000")
        numbers = NumberProducer(cluster, "t", size=900_000, client_id="slow").send(8).flush()
        began = time.monotonic()
        with assigned_consumer(cluster, "t", client_id="slow") as first, assigned_consumer(cluster, "t", client_id="slow") as second:
            assert read_until(first, numbers) == read_until(second, numbers) == numbers
        print(f"{time.monotonic() - began:.1f} s, where the quota needs 36 s")


class Member(threading.Thread):
    """Counts the numbers that it processes, and commits each poll."""

    def __init__(self, cluster, processed, protocol, subscription="t", **settings):
        super().__init__(daemon=True)
        self.consumer = Consumer(client_settings(cluster, {
            "group_id": "g", "group_protocol": protocol, "auto_offset_reset": "earliest", "auto_commit_interval_ms": 200} | settings))
        self.consumer.subscribe([subscription])
        self.processed, self.partitions, self.is_leaving = processed, 0, False
        self.start()

    def run(self):
        with contextlib.closing(self.consumer):
            while not self.is_leaving:
                if (message := self.consumer.poll(0.05)) and not message.error():
                    self.processed.append(int(message.value()))
                self.partitions = len(self.consumer.assignment())

    def leave(self):
        self.is_leaving = True
        self.join()


def wait_for_balance(members, partitions=12):
    wait_until(lambda: {member.partitions for member in members} == {partitions // len(members)}, "an even assignment")


def assert_processed_once(processed, numbers):
    wait_for_records(lambda: set(processed) == set(numbers), "the last record")
    assert [number for number, times in collections.Counter(processed).items() if times > 1] == []


@SERVERS
def test_members_of_a_consumer_group_come_and_go_without_repeats(server):
    """Members join in quick succession, restart with an instance ID, and leave, while they commit."""
    with cluster_of(server, 1, **QUICK_GROUPS) as cluster:
        Cli(cluster.bootstrap)("topic", "create", "t", "--partitions", 12)
        processed, members = [], []
        with NumberProducer(cluster, "t", partitions=12).sending(0.002) as producer:
            for number in range(6):
                members.append(Member(cluster, processed, "consumer", **({"group_instance_id": "static"} if number == 0 else {})))
                time.sleep(0.3)
            wait_for_balance(members)
            members[0].leave()
            members[0] = Member(cluster, processed, "consumer", group_instance_id="static")
            for _ in range(3):
                members.pop().leave()
            wait_for_balance(members)
        assert_processed_once(processed, producer.flush())
        for member in members:
            member.leave()


@SERVERS
def test_a_group_changes_its_protocol_in_both_directions_and_skips_nothing(server):
    with cluster_of(server, 1, **QUICK_GROUPS) as cluster:
        Cli(cluster.bootstrap)("topic", "create", "t", "--partitions", 12)
        processed, classic = [], {"partition_assignment_strategy": "range", "heartbeat_interval_ms": 500}
        with NumberProducer(cluster, "t", partitions=12).sending(0.002) as producer:
            members = [Member(cluster, processed, "classic", **classic) for _ in range(2)]
            for protocol in ("consumer", "consumer", "classic", "classic", "consumer"):
                wait_for_balance(members)
                members.append(Member(cluster, processed, protocol, **(classic if protocol == "classic" else {})))
                members.pop(0).leave()
            for member in members:
                member.leave()
            last = Member(cluster, processed, "classic", **classic)
        numbers = producer.flush()
        wait_for_records(lambda: set(processed) == set(numbers), "the last record")
        last.leave()
        print(f"{len(processed) - len(numbers)} of {len(numbers)} records were repeated")
        assert len(processed) < 1.2 * len(numbers)  # a classic member cannot commit during a rebalance


@SERVERS
def test_a_pattern_finds_new_topics_after_the_group_protocol_is_enabled(server):
    with cluster_of(server, 1, **QUICK_GROUPS, group_consumer_regex_refresh_interval_ms=10_000) as cluster:
        cli, processed = Cli(cluster.bootstrap), []
        create(cluster, "t-first", "1")
        producer = NumberProducer(cluster, "t-first").send(5)
        cli("feature", "downgrade", "group.version=0")
        assert_stored(cluster, "t-first", producer.flush())
        cli("feature", "upgrade", "group.version=1")
        time.sleep(1)
        member = Member(cluster, processed, "consumer", "^t-.*")
        assert_processed_once(processed, producer.flush())
        create(cluster, "t-second", "1")
        producer.topic = "t-second"
        assert_processed_once(processed, producer.send(5).flush())
        member.leave()


@SERVERS
def test_share_workers_finish_every_job_while_their_state_and_their_leader_are_lost(server):
    """Acknowledgements cannot be stored for a while, and then reach a broker that has not loaded the share partition."""
    locks = {"group_share_min_record_lock_duration_ms": 1000, "group_share_record_lock_duration_ms": 15_000}
    with cluster_of(server, 3, share_coordinator_state_topic_num_partitions=1, share_coordinator_state_topic_min_isr=1, **locks) as cluster:
        cli = Cli(cluster.bootstrap)
        create(cluster, "__share_group_state", "3")
        create(cluster, "jobs", "1:2")
        cli("config", "set", "group", "g", "share.auto.offset.reset=earliest")
        cli("produce", "jobs", "--batch-size", 1, stdin="".join(f"{job} 100\n" for job in range(300)))
        with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", threads=2, max_poll_records=1) as workers:
            wait_for_records(lambda: len(workers.done) > 30, "the first jobs")
            cluster.nodes[2].stop()
            time.sleep(3)
            cluster.nodes[2].start()
            wait_for_records(lambda: len(workers.done) > 150, "half of the jobs")
            cluster.nodes[0].stop()
            wait_for_records(lambda: len(workers.done) == 300, "the end of all jobs")
        print(f"{workers.started.total()} executions")
        assert workers.started.total() <= 330
