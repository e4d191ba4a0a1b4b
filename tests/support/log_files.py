# SPDX-License-Identifier: Apache-2.0
"""What nodes left on disk: whether replicas are equal to the byte, and whether Kafka's own reader finds every file
sound."""
import itertools
import struct
import subprocess
import tempfile
import time

import kafka_process
from needs import go_without, has_jars, lacks_client

KAFKA_READS = {".log", ".index", ".timeindex", ".txnindex", ".snapshot"}
# Of its complaints; the offsets that compaction took are none.
COMPLAINTS = ("mismatch", "found", "invalid", "isvalid: false", "out of order", "not sane", "corrupt", "exception")


def batches_of(directory):
    """{base offset: bytes of the batch} of all segments of a partition, up to the first hole."""
    found = {}
    for segment in sorted(directory.glob("*.log")):
        data, at = segment.read_bytes(), 0
        while at + 61 <= len(data):
            base, length = struct.unpack_from(">qi", data, at)
            if length < 49 or at + 12 + length > len(data):
                break  # space that is taken and not written yet
            found[base] = data[at:at + 12 + length]
            at += 12 + length
    return found


def differences(data_directories):
    """Where the replicas of the partitions below the directories of several nodes are not equal. Of the metadata
    log every node drops what its own snapshots hold: there only what all have is compared."""
    names = sorted({path.parent.name for root in data_directories for path in root.glob("*-*/*.log")})
    found, compared = [], 0
    for name in names:
        replicas = [batches_of(root / name) for root in data_directories]
        if name.startswith("__cluster_metadata"):
            first, last = max(min(r) for r in replicas), min(max(r) for r in replicas)
            replicas = [{base: batch for base, batch in r.items() if first <= base <= last} for r in replicas]
        bases = sorted(set().union(*replicas))
        unequal = [base for base in bases if len({r.get(base) for r in replicas}) > 1]
        compared += len(bases)
        if unequal:
            found.append(f"{name}: {len(unequal)} of {len(bases)} batches differ, the first at {unequal[0]}: "
                         f"{[len(r.get(unequal[0], b'')) for r in replicas]} bytes")
    return found, (len(names), compared)


def outermost(files, most):
    """The newest and the oldest segment of each partition with all that belongs to them, then the next ones inwards,
    up to that many bytes. Larger segments are left out."""
    partitions = {}
    for path in files:
        partitions.setdefault(path.parent, {}).setdefault(path.name.split(".")[0], []).append(path)
    piles = [[segments[base] for base in sorted(segments)] for segments in partitions.values()]
    chosen, left = [], most
    for place in itertools.cycle((-1, 0)):
        piles = [pile for pile in piles if pile]
        if not piles or left <= 0:
            return sorted(chosen)
        for pile in piles:
            segment = pile.pop(place)
            size = sum(path.stat().st_size for path in segment)
            if size <= left:
                chosen += segment
                left -= size


def check_with_kafka(*roots, most=None):
    """Kafka's dump-log goes through every record and every index entry of all partitions' directories below, in one
    process; of about `most` bytes, where that would take too long. Their nodes are stopped: what a kill cuts short,
    the next start mends."""
    if not has_jars():
        return go_without("Kafka's dump-log of every file", lacks_client("Java or Kafka"))
    began = time.monotonic()
    files = sorted(path for root in roots for path in root.rglob("*") if path.suffix in KAFKA_READS and path.is_file()
                   and "-delete" not in path.parent.name)
    assert files, f"no log below {roots}"
    everything = len(files)
    files = outermost(files, most) if most else files
    dump = kafka_process.java(kafka_process.TOOLS["dump-log"], "--deep-iteration", "--verify-index-only", "--files",
                              ",".join(map(str, files)), heap="512m")
    with tempfile.NamedTemporaryFile("w", suffix=".arguments") as arguments:  # too long for a command line
        arguments.write("\n".join(f'"{word}"' for word in dump[1:]))
        arguments.flush()
        # What it finds wrong it says on standard error.
        process = subprocess.Popen([dump[0], f"@{arguments.name}"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   text=True, errors="replace")
        dumped, wrong = 0, []
        for line in process.stdout:
            dumped += line.startswith("Dumping ")
            if wrong or not line.startswith("Dumping ") and any(word in line.lower() for word in COMPLAINTS):
                wrong.append(line)
        assert process.wait() == 0 and not wrong and dumped == len(files), \
            f"{dumped} of {len(files)} files, ended with {process.returncode}:\n{''.join(wrong[:20])}"
    print(f"kafka dump-log: {len(files)} of {everything} files, all sound ({time.monotonic() - began:.1f} s)")
