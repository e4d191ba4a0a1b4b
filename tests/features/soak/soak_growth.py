# SPDX-License-Identifier: Apache-2.0
"""Measures the memory, descriptors and files of nodes, and finds those that still grow under a steady workload."""
import collections
import dataclasses
import os
import pathlib
import re
import statistics

# A resource has grown if it exceeds its earlier level by this share, and also by its own allowance.
TOLERANCE = 0.2
ALLOWANCES = {"memory_mib": 8, "descriptors": 20, "files": 50}
FEWEST_SAMPLES = 8


@dataclasses.dataclass
class Sample:
    seconds: float
    node: int
    start: int  # counts the node's processes
    brokers: int
    memory_mib: float
    descriptors: int
    files: int
    file_kinds: dict


def count_files(root):
    """By topic and suffix, so that a failure shows which files have grown."""
    kinds = collections.Counter()
    for folder, _, names in os.walk(root):
        topic = re.sub(r"-\d+(\.[0-9a-f]+)?", "", os.path.relpath(folder, root))
        kinds.update(f"{topic}/{re.sub(r'[0-9]+', 'N', name)}" for name in names)
    return kinds


def measure(node, seconds, brokers):
    """None if the node is not running."""
    start, process = node.starts, pathlib.Path(f"/proc/{node.process.pid}")
    try:
        memory = re.search(r"RssAnon:\s+(\d+) kB", (process / "status").read_text())
        descriptors = len(os.listdir(process / "fd"))
    except OSError:
        return None
    kinds = count_files(node.disk.root)
    return memory and Sample(seconds, node.id, start, brokers, int(memory[1]) / 1024, descriptors, kinds.total(), dict(kinds))


def growth_in(samples, resource):
    """Compares the medians of the second and the last quarter. In the first quarter, caches and retention windows fill."""
    quarter = len(samples) // 4
    earlier, later = samples[quarter:2 * quarter], samples[-quarter:]
    before, after = (statistics.median(getattr(one, resource) for one in part) for part in (earlier, later))
    if after <= before * (1 + TOLERANCE) + ALLOWANCES[resource]:
        return []
    kinds = collections.Counter(later[-1].file_kinds) - collections.Counter(earlier[-1].file_kinds)
    detail = f", most of all {dict(kinds.most_common(5))}" if resource == "files" else ""
    return [f"node {samples[0].node}: {resource} grew from {before:.0f} to {after:.0f}{detail}"]


def find_growth(samples, brokers):
    """Uses the samples from the times with so many brokers, because a node's share of the replicas depends on their number.
    Files outlast a restart. Memory and descriptors do not, so they count only in a process that ran for a third of the time."""
    samples = [one for one in samples if one.brokers == brokers]
    nodes, processes = collections.defaultdict(list), collections.defaultdict(list)
    for one in samples:
        nodes[one.node].append(one)
        processes[one.node, one.start].append(one)
    fewest = max(FEWEST_SAMPLES, max(map(len, nodes.values()), default=0) / 3)
    long_lived = [series for series in processes.values() if len(series) >= fewest]
    if not long_lived:
        return ["no process ran long enough to show growth"]
    return [*(text for series in nodes.values() if len(series) >= fewest for text in growth_in(series, "files")),
            *(text for series in long_lived for resource in ("memory_mib", "descriptors") for text in growth_in(series, resource))]
