# SPDX-License-Identifier: Apache-2.0
"""Shows that the soak test has tested something: each feature has a counter that must rise, and each kind of fault must occur."""
from soak_topics import TOPICS, is_compacted
from soak_workload import COPIERS, GROUP_TOPICS


def committed_offsets(cli, group):
    described, = cli.json("group", "describe", group)
    field = "start" if described["type"] == "share" else "committed"
    return {(one["topic"], one["partition"]): one[field] for one in described["partitions"]}


def sum_of_partitions(cli, topic, field):
    described, = cli.json("topic", "describe", topic)
    return sum((partition | (partition.get("tiers") or {}))[field] for partition in described["partitions"])


def measure_progress(cluster, workload, faults):
    cli, logs = cluster.cli, "".join(node.log.read_text(errors="replace") for node in cluster.nodes)
    compacted = [*filter(is_compacted, TOPICS), "__consumer_offsets", "__transaction_state"]
    return {
        "the producer": workload.producer.acknowledged,
        "the aborting producer": workload.aborting.aborts,
        "the reader of old records": workload.history.records,
        **{f"group {group}": sum(offset or 0 for offset in committed_offsets(cli, group).values()) for group in (*COPIERS, *GROUP_TOPICS)},
        **{f"compaction of {topic}": logs.count(f"log cleaned: partition={topic}-") for topic in compacted},
        **{f"uploads of {topic}": sum_of_partitions(cli, topic, "remote_segments") for topic in ("orders", "payments-copy")},
        **{f"local retention of {topic}": sum_of_partitions(cli, topic, "local_start") for topic in ("orders", "payments-copy")},
        **{f"retention of {topic}": sum_of_partitions(cli, topic, "start") for topic in ("metrics", "clicks")},
        "the balancer": faults.moved_replicas,
        "the backup": workload.exact_points(),
    }


def find_stalls(before, after, period):
    return [f"{name} made no progress in {period}: it stays at {value}" for name, value in after.items() if value <= before.get(name, 0)]


def find_missing_faults(kinds, counts):
    return [f"no {kind} happened" for kind in sorted(kinds) if not counts.get(kind)]
