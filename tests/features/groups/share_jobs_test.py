# SPDX-License-Identifier: Apache-2.0
"""A share group as a job queue, with Java workers: slow jobs run once, a job that crashes its worker takes no other job of its
partition with it, and a batch is sent once.
The long form runs the slow jobs on Kafka too."""
import json
import time

import pytest

from cairn_process import Cairn
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import Kafka
from needs import need_jars
from node_metrics import metric
from share_streams_wire import NewerGroup
from share_workers import ShareWorkers
from waiting import WAIT_SECONDS, wait_for_records
from wire import Client, record_batch

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(120)]
SMALL = {"offsets_topic_num_partitions": 1, "share_coordinator_state_topic_num_partitions": 1}
QUICK_MEMBERS = {"group_share_heartbeat_interval_ms": 1000, "group_share_min_heartbeat_interval_ms": 1000,
                 "group_share_session_timeout_ms": 8000, "group_share_min_session_timeout_ms": 8000}
LASTING_LOCKS = {"group_share_record_lock_duration_ms": 3_600_000, "group_share_max_record_lock_duration_ms": 3_600_000}
DELIVERY_LIMIT = 5  # the default
CAIRN = pytest.param({}, id="cairn")
SERVERS = [CAIRN, pytest.param({"implementation": Kafka}, id="kafka", marks=pytest.mark.long)]
FAIR = pytest.param({"implementation": Cairn, "cairn_group_share_fair_enable": "true"}, id="fair")


@pytest.fixture(autouse=True)
def java():
    need_jars()


def create_queue(cluster, partitions):
    cli = Cli(cluster.bootstrap)
    cli("topic", "create", "jobs", "--partitions", partitions)
    cli("config", "set", "group", "g", "share.auto.offset.reset=earliest")
    return cli


def add_batch(cli, partition, jobs):
    cli("produce", "jobs", "-p", partition, "--linger", 1000, stdin="".join(f"{job}\n" for job in jobs))


def finished_partitions(cli):
    """Those whose records are all accepted or archived."""
    done = cli.attempt("group", "describe", "g", "--json")
    rows = json.loads(done.stdout)[0]["partitions"] if done.returncode == 0 else []
    return {row["partition"] for row in rows if row["lag"] == 0}


@pytest.mark.parametrize("server", SERVERS)
def test_slow_jobs_run_once(server):
    """A job takes more than half of its lock. One that waits in a worker's buffer behind another would be delivered again.
    So would one of a worker that has not yet given up the partitions that it had when it was alone."""
    locks = {"group_share_min_record_lock_duration_ms": 1000, "group_share_record_lock_duration_ms": 9500}
    with temporary_cluster(3, **SMALL, **locks, **QUICK_MEMBERS, **server) as cluster:
        cli = create_queue(cluster, 3)
        with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", threads=3, max_poll_records=1) as workers:
            for number in range(5):
                for partition in range(3):
                    add_batch(cli, partition, [f"quick-{partition}-{number} 0"])
                wait_for_records(lambda number=number: len(workers.done) == 3 * (number + 1), "the quick jobs")
                time.sleep(1)
            for number in range(3):
                for partition in range(3):
                    add_batch(cli, partition, [f"slow-{partition}-{number} 5000"])
            wait_for_records(lambda: len(workers.done) == 24, "the end of all jobs")
        assert {count for job, count in workers.started.items() if "slow" in job} == {1}, "\n".join(workers.timeline)


@pytest.mark.parametrize("server", [CAIRN, FAIR])
def test_a_job_that_crashes_its_worker_takes_no_other_job_with_it(server):
    """This holds within the partition. Kafka can make a good job's last delivery to the member that holds the crashing job.
    A job of another partition can reach the delivery limit on both, if a worker holds it at every crash."""
    size, jobs = 3, [[f"{partition}-{i} 20" for i in range(4)] for partition in range(3)]
    jobs[0][1] = "crash 300"
    good = [{job.split()[0] for job in batch} - {"crash"} for batch in jobs]
    with temporary_cluster(size, **SMALL, **QUICK_MEMBERS, **LASTING_LOCKS, **server) as cluster:
        cli = create_queue(cluster, size)
        for partition, batch in enumerate(jobs):
            add_batch(cli, partition, batch)
        with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", processes=size) as workers:
            def has_ended(partition):
                return good[partition] <= workers.done.keys() or partition in finished_partitions(cli)
            wait_for_records(lambda: workers.started["crash"] > 0 and all(map(has_ended, range(size))), "the end of all good jobs",
                             2 * WAIT_SECONDS)
        assert good[0] <= workers.done.keys(), workers.started
        assert workers.started["crash"] <= DELIVERY_LIMIT
        assert set().union(*good) <= workers.done.keys() or workers.started["crash"] == DELIVERY_LIMIT, workers.started


@pytest.mark.cluster(start=False, **SMALL, **LASTING_LOCKS)
def test_a_large_batch_is_sent_once(cluster, node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    create_queue(cluster.start(), 1)
    batches = [record_batch([f"{batch}-{i} 0 {'x' * 90}".encode() for i in range(9000)]) for batch in range(4)]
    for batch in batches:
        assert Client(node.bootstrap).produce("jobs", 0, batch)[0] == 0
    with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", threads=4, max_poll_records=20) as workers:
        wait_for_records(lambda: len(workers.done) == 36_000, "the end of all jobs")
        # A scrape reads the oldest unfinished batch, for the lag in seconds.
        group = NewerGroup(Client(node.bootstrap), "g", "jobs")
        wait_for_records(lambda: group.share_offsets()[0][0][1][0][1] == 36_000, "the last acknowledgement")
    assert workers.started.total() == 36_000
    assert metric(node, "kafka_server_brokertopicmetrics_bytesout_total") == sum(map(len, batches))
