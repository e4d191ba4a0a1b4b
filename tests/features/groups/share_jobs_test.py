# SPDX-License-Identifier: Apache-2.0
"""A share group as a job queue, with Java workers: slow jobs run once, a job that crashes its worker takes no other job with
it, and a batch is sent once. The long form runs the same on Kafka."""
import pytest

from cairn_process import Cairn
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import Kafka
from needs import need_jars
from node_metrics import metric
from share_workers import ShareWorkers
from waiting import wait_for_records
from wire import Client, record_batch

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(120)]
SMALL = {"offsets_topic_num_partitions": 1, "share_coordinator_state_topic_num_partitions": 1}
SERVERS = [pytest.param({}, id="cairn"), pytest.param({"implementation": Kafka}, id="kafka", marks=pytest.mark.long)]
FAIR = pytest.param({"implementation": Cairn, "cairn_group_share_fair_enable": "true"}, id="fair")


@pytest.fixture(autouse=True)
def java():
    need_jars()


def create_queue(cluster, jobs_by_partition):
    """Each list of jobs is one batch."""
    cli = Cli(cluster.bootstrap)
    cli("topic", "create", "jobs", "--partitions", len(jobs_by_partition))
    cli("config", "set", "group", "g", "share.auto.offset.reset=earliest")
    for partition, batches in enumerate(jobs_by_partition):
        for batch in batches:
            cli("produce", "jobs", "-p", partition, "--linger", 1000, stdin="".join(f"{job}\n" for job in batch))


@pytest.mark.parametrize("server", SERVERS)
def test_slow_jobs_run_once(server):
    """A job takes two thirds of its lock. One that waits in a worker's buffer behind another would be delivered again."""
    locks = {"group_share_min_record_lock_duration_ms": 1000, "group_share_record_lock_duration_ms": 4500}
    with temporary_cluster(3, **SMALL, **locks, **server) as cluster:
        create_queue(cluster, [[[f"{partition}-{i} 3000"] for i in range(4)] for partition in range(3)])
        with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", threads=3, max_poll_records=1) as workers:
            wait_for_records(lambda: len(workers.done) == 12, 120, "the end of all jobs")
        assert workers.started.total() == 12, workers.started


@pytest.mark.parametrize("server", [*SERVERS, FAIR])
def test_a_job_that_crashes_its_worker_takes_no_other_job_with_it(server):
    size, jobs = 3, [[f"{partition}-{i} 20" for i in range(4)] for partition in range(3)]
    jobs[0][1] = "crash 300"
    good = {job.split()[0] for batch in jobs for job in batch} - {"crash"}
    with temporary_cluster(size, **SMALL, **server) as cluster:
        create_queue(cluster, [[batch] for batch in jobs])
        with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", processes=size) as workers:
            wait_for_records(lambda: good <= workers.done.keys() and workers.started["crash"] > 0, 240, "the end of all good jobs")
        assert workers.started["crash"] <= 5


@pytest.mark.cluster(**SMALL)
def test_a_large_batch_is_sent_once(cluster, node, cli):
    cli("topic", "create", "jobs", "--partitions", 1)
    cli("config", "set", "group", "g", "share.auto.offset.reset=earliest")
    batches = [record_batch([f"{batch}-{i} 0 {'x' * 90}".encode() for i in range(9000)]) for batch in range(4)]
    for batch in batches:
        assert Client(node.bootstrap, 60).produce("jobs", 0, batch)[0] == 0
    with ShareWorkers(cluster.directory, cluster.bootstrap, "g", "jobs", threads=4, max_poll_records=20) as workers:
        wait_for_records(lambda: len(workers.done) == 36_000, 120, "the end of all jobs")
    assert metric(node, "kafka_server_brokertopicmetrics_bytesout_total") == sum(map(len, batches))
