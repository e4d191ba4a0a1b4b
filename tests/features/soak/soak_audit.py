# SPDX-License-Identifier: Apache-2.0
"""The audit at the end of the soak test: every record, the groups, the replicas, a restore of the backup, and the files."""
import bisect
import time

import soak_records
from soak_progress import committed_offsets
from soak_replicas import check_equal_batches, check_equal_tables
from soak_topics import PRODUCED, RETENTION_SECONDS, TOPICS, is_compacted, keeps_local_segments, read_topic
from soak_violations import report
from soak_workload import COPIERS, GROUP_TOPICS

import copiers
from backup_steps import await_backup
from cairn_process import CAIRN, run
from clusters import Cluster
from command_line import Cli
from waiting import eventually


class Audit:
    def __init__(self, cluster, workload):
        self.cluster, self.workload, self.noting = cluster, workload, cluster.violations.noting
        self.sent = workload.producer.sent

    def run(self):
        with self.noting("the producer"):
            self.workload.stop_producing()
        for group in (*COPIERS, *GROUP_TOPICS):
            with self.noting(f"group {group}"):
                eventually(lambda: self.check_offsets(self.cluster.cli, group))
        self.workload.stop_consuming()
        for group, topic in GROUP_TOPICS.items():
            with self.noting(f"group {group}"):
                soak_records.check_deliveries(self.workload.read_by(group), self.sent[topic])
        logs = self.check_topics(self.cluster.cli, "the cluster")
        with self.noting("the replicas"):
            report(f"{eventually(self.check_replicas)} batches are equal on their replicas")
        with self.noting("the restore"):
            self.check_restore(logs)
        for node in self.cluster.members:
            with self.noting(f"the files of node {node.id}"):
                node.stop()
                run(CAIRN, "log", "verify", "--quiet", node.disk.root)

    def check_offsets(self, cli, group):
        topic = GROUP_TOPICS.get(group) or COPIERS[group][1]
        found, ends = committed_offsets(cli, group), {(topic, index): len(sent) for index, sent in enumerate(self.sent[topic])}
        assert found == ends, f"it has committed {found}, but the partitions end at {ends}"

    def check_topics(self, cli, place):
        logs = {}
        for topic in TOPICS:
            with self.noting(f"{topic} in {place}"):
                logs[topic] = read_topic(cli, topic)
            for index, found in enumerate(logs.get(topic, ())):
                with self.noting(f"{topic}-{index} in {place}"):
                    (self.check_produced if topic in PRODUCED else self.check_copied)(topic, index, found)
        report(f"audited {sum(len(found) for partitions in logs.values() for found in partitions)} records in {place}")
        return logs

    def check_produced(self, topic, index, found):
        sent = self.sent[topic][index]
        if is_compacted(topic):
            soak_records.check_compacted_log(found, sent)
            return
        oldest_kept = time.time() - RETENTION_SECONDS[topic] if topic in RETENTION_SECONDS else 0
        soak_records.check_log(found, sent, expired=bisect.bisect(self.workload.producer.times[topic][index], oldest_kept))

    def check_copied(self, topic, index, found):
        program, source, _ = COPIERS[topic]
        expected = [(key, value.upper() if program is copiers.example else value) for key, value in self.sent[source][index]]
        if is_compacted(topic):
            soak_records.check_compacted_copy(found, expected)
        else:
            soak_records.check_sequence(list(found.values()), expected)

    def check_replicas(self):
        cli, batches = self.cluster.cli, 0
        names = [*TOPICS, "__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata"]
        for topic in cli.json("topic", "describe", *names):
            for partition in topic["partitions"]:
                name = f"{topic['topic']}-{partition['partition']}"
                directories = [self.cluster.nodes[id_ - 1].disk.root / name for id_ in partition["replicas"]]
                assert len(directories) == 3, f"{name} has the replicas {partition['replicas']}"
                try:
                    batches += check_equal_tables(directories) if is_compacted(topic["topic"]) else \
                        check_equal_batches(directories, 0 if keeps_local_segments(topic["topic"]) else None)
                except FileNotFoundError as error:
                    raise AssertionError(f"a segment was deleted during the comparison: {error}") from None
        return batches

    def check_restore(self, logs):
        url, folder = self.workload.backup_url, self.cluster.directory / "restored"
        self.workload.check_backup()
        await_backup(lambda *words, **options: run(*self.cluster.cli.command(*words), **options), url)
        self.workload.backup.kill()
        self.cluster.cli("backup", "verify", url, "--read")
        (folder / "store").mkdir(parents=True)
        with Cluster(folder, 1, cairn_remote_storage_url=f"file://{folder}/store") as target:
            cli = Cli(target.start().bootstrap)
            cli("restore", url, "--allow-expired", "--config", "min.insync.replicas=1")
            restored = self.check_topics(cli, "the restored cluster")
            for topic in (name for name in COPIERS if not is_compacted(name)):
                is_equal = restored[topic] == logs[topic]
                assert is_equal, f"the records of {topic} have other offsets than in the cluster"
            for group in (*COPIERS, *GROUP_TOPICS):
                with self.noting(f"group {group} in the restored cluster"):
                    self.check_offsets(cli, group)
