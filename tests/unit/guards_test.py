#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every guard of the production code (MUTANT("L31")) is removed (CAIRN_MUTANT, tests/support/chosen_mutant.cpp), and
the tests named beside it must fail: guards_test.py DIRECTORY-OF-TEST-PROGRAMS. The table of docs/SIMULATION.md says what
stands here: guards_test.py --write writes it."""
import os
import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/SIMULATION.md"


class Guard(NamedTuple):
    sees_to: str
    module: str
    tests: str  # that fail without it
    found_at: str = ""  # the first seed whose run breaks without it (scripts/simulate --mutants all)


GUARDS = {
    "I6-duplicate": Guard("a batch that was sent again is recognised", "log",
        "ProducerState.a_retried_batch_gets_the_offset_it_has", "2 (node)"),
    "I6-recall": Guard("a start looks for earlier batches in the log's tail", "log", "ProducerRecall.*", "34 (node)"),
    "I6-refused": Guard("what follows a refused batch is refused with it", "log", "RefusedBatches.*"),
    "J1": Guard("a corrupt journal record is not replayed", "storage",
        "JournalTest.a_corrupt_record*", "5 (storage)"),
    "J2": Guard("a journal write that failed makes nothing durable", "storage",
        "JournalTest.a_failed_write*", "109 (storage)"),
    "J3": Guard("segments are flushed before the journal releases their records", "storage",
        "JournalTest.reuses*", "15 (storage)"),
    "J4": Guard("segments are flushed before a replay removes the journal", "storage",
        "JournalTest.a_replay_flushes*", "74 (storage)"),
    "J5": Guard("released journal records are not replayed", "storage",
        "JournalTest.*undo_a_truncation", "15 (storage)"),
    "J6": Guard("an append that the journal did not take is flushed", "storage",
        "JournalTest.a_large*", "2 (storage)"),
    "J7": Guard("the journal does not vouch for names or earlier segments", "storage",
        "JournalTest.the_first_commit*", "2 (storage)"),
    "J8": Guard("a log's journal records are released before its removal", "storage",
        "JournalTest.a_replica_that*", "325 (storage)"),
    "J9": Guard("a log's journal records are released before a truncation", "storage",
        "JournalTest.*undo_a_truncation", "21 (storage)"),
    "J10": Guard("a segment's journal records are released before its cleaning", "storage",
        "JournalTest.*undo_a_compaction", "5 (storage)"),
    "J11": Guard("a log's journal records are released before it moves", "storage",
        "JournalOfTwoDirectories.*", "203 (storage)"),
    "L1": Guard("a follower truncates by epochs, not to its high watermark", "replication", "FollowerState.*_L1", "6 (replicas)"),
    "L2": Guard("truncation goes on to the largest common epoch", "replication", "Truncation.*", "53 (replicas)"),
    "L3": Guard("a follower whose log diverges makes no progress", "broker", "FetchTest.*_L3", "12 (replicas)"),
    "L4": Guard("a deposed leader truncates before it takes a high watermark", "partition", "ReplicasTest.*_L4", "4 (replicas)"),
    "L5": Guard("who may lack unflushed records is eligible no more", "metadata", "Losses.*_L5", "14 (cluster)"),
    "L6": Guard("an ISR names its members' broker epochs", "replication", "LeaderState.*_L6"),
    "L6-epoch": Guard("nobody joins an ISR by the epoch of an earlier life", "metadata",
        "AlterPartition.takes_no_one_in_who_has_begun_another_life_L6"),
    "L6-fenced": Guard("nobody joins an ISR who is fenced", "metadata",
        "AlterPartition.takes_no_one_in_who_is_fenced_L6", "18 (cluster)"),
    "L8": Guard("the high watermark counts the in-sync replicas that are proposed", "replication",
        "LeaderState.*_L8", "1 (replicas)"),
    "L9": Guard("the high watermark counts what is flushed only", "partition", "PartitionTest.*_L9", "1 (node)"),
    "L9-follower": Guard("a follower reports what is flushed only", "replication",
        "FollowerState.flushes_before_it_tells_an_end_that_may_count", "1 (replicas)"),
    "L9-quorum": Guard("a voter flushes metadata before it says that it has them", "raft", "SlowDisk.*_L9", "1 (quorum)"),
    "L10": Guard("a flush that began beside a truncation counts for nothing", "storage", "Truncation.*_L10", "7 (storage)"),
    "L10-answer": Guard("who leads no more confirms nothing of before", "quorum", "Quorum.*_L10", "47 (quorum)"),
    "L11": Guard("no latest offset until the epoch's start is committed", "partition", "PartitionTest.*_L11", "3 (replicas)"),
    "L11-fenced": Guard("no client is sent to a fenced broker", "broker", "NearReplicaTest.*_L11:TopicView.*_L11"),
    "L12": Guard("metadata that is not newer changes no leader", "replication", "LeaderState.*_L12", "106 (replicas)"),
    "L13": Guard("a leader that lost its majority resigns", "raft", "Quorum.a_leader_without_a_majority_resigns", "3 (quorum)"),
    "L13-change": Guard("one change of the voters at a time", "raft", "Membership.*_L13"),
    "L13-committed": Guard("committed metadata are not cut off", "raft", "Follow.nothing_below_the_high_watermark_is_given_up"),
    "L13-directory": Guard("a voter that lost its disk has no vote", "raft",
        "Vote.refuses_other_clusters_and_other_voters", "179 (quorum)"),
    "L14": Guard("a fetch reads the high watermark once", "broker", "FetchTest.*_L14", "1 (replicas)"),
    "L24": Guard("offsets of a group that has members do not expire", "group", "OffsetExpiry.*"),
    "L25": Guard("a coordinator answers once it has loaded", "coordinator",
        "ActorTest.refuses_requests_while_it_loads*", "33 (cluster)"),
    "L26": Guard("a claim of an older generation does not count", "group", "StickyAssignor.*_L26"),
    "L27": Guard("a log whose disk failed takes nothing more", "storage",
        "PartitionLog.takes_nothing_more_after_a_failed_write_L27", "1 (storage)"),
    "L27-end": Guard("what a refused append has written is cut off", "storage",
        "PartitionLog.cuts_off_what_a_refused_append_has_written_L27", "23 (storage)"),
    "L28": Guard("a new segment's name is flushed before it counts", "storage",
        "Roll.is_flushed_by_a_clean_stop*_L28", "2 (storage)"),
    "L28-rename": Guard("a file is flushed before it takes another's name", "runtime", "SimDisk.*_L28", "2 (storage)"),
    "L29": Guard("the clean marker goes before anything is loaded", "storage", "LogDirectories.*_L29", "2 (storage)"),
    "L30": Guard("an index that points behind its segment is not believed", "storage",
        "Recovery.believes_no_index_that_leads_behind_its_segment_L30", "26 (storage)"),
    "L30-entry": Guard("recovery begins at an entry only if a batch is there", "storage",
        "Recovery.scans_from_no_entry_that_leads_to_another_batch_L30"),
    "L31": Guard("a failed flush ends the log; it is not tried again", "storage", "FailedFlush.*_L31", "16 (storage)"),
    "L32": Guard("one change of a log at a time", "storage", "PartitionLog.*_L32", "1 (storage)"),
    "L32-cleaning": Guard("a cleaning ends where the log was cut meanwhile", "storage", "Cleaner.*_L32"),
    "L32-following": Guard("no leader is told the end of a log that is cut", "partition", "CutLogTest.*_L32"),
    "L33-aborted-keys": Guard("aborted records supersede nothing", "log",
        "Cleaning.does_not_let_aborted_data_supersede*_L33", "31 (cleaning)"),
    "L33-control-keys": Guard("control records supersede nothing", "log", "Cleaning.does_not_take_control_records_for_data_L33"),
    "L33-flushed": Guard("nothing that a crash may take is cleaned", "log",
        "Cleaning.stays_below_what_a_crash_may_take_L33", "32 (cleaning)"),
    "L33-high-watermark": Guard("nothing above the high watermark is cleaned", "log",
        "Cleaning.stays_below_the_high_watermark_L33"),
    "L33-lag": Guard("nothing younger than min.compaction.lag.ms is cleaned", "log", "Cleaning.leaves_young_segments_alone_I26"),
    "L33-last-batch": Guard("the last batch of what is cleaned stays", "log",
        "Cleaning.keeps_the_last_batch_so_that_the_log_end_stays_L33"),
    "L33-last-stable": Guard("nothing above the last stable offset is cleaned", "log",
        "Cleaning.stays_below_the_last_stable_offset_L33", "1 (cleaning)"),
    "L33-marker": Guard("a marker stays as long as its data", "log",
        "Cleaning.keeps_a_marker_longer_than_the_data_it_decides_L33", "155 (cleaning)"),
    "L33-marker-horizon": Guard("a marker stays delete.retention.ms", "log", "Cleaning.keeps_a_marker_until_its_horizon_L33"),
    "L33-roll": Guard("a compacted segment is flushed before the next begins", "storage",
        "Roll.of_a_compacted_log_lets_no_power_loss_make_a_hole_L33", "26 (cleaning)"),
    "L33-sequence": Guard("the last batch of each producer stays", "log",
        "Cleaning.keeps_the_last_batch_of_a_producer_as_an_empty_one_L33", "1 (storage)"),
    "L33-snapshot": Guard("a start keeps producers whose batches are gone", "storage",
        "OutlivedBatch.is_known_by_the_snapshot*_L33", "186 (cleaning)"),
    "L33-snapshot-sync": Guard("producers are flushed before their batches go", "storage",
        "Recovery.brings_no_retired_segment_back*", "162 (storage)"),
    "L33-swap-readers": Guard("a reader looks again after a swap", "storage",
        "Cleaner.hides_no_time_from_who_looks_while_it_swaps_L33", "40 (storage)"),
    "L33-swap-sync": Guard("a swap is flushed step by step", "storage",
        "Cleaner.loses_no_record_to_a_power_loss_in_the_midst_of_a_swap_L33"),
    "L33-tombstone": Guard("a tombstone stays delete.retention.ms", "log",
        "Cleaning.keeps_a_tombstone_until_its_horizon_L33", "1 (storage)"),
    "L34": Guard("retention stops at the high watermark", "log", "Retention.never_at_or_above_the_high_watermark", "2 (storage)"),
    "L35": Guard("clients leave a reserve of space to internal topics", "storage", "PartitionLog.*_L35", "8 (storage)"),
    "L35-offline": Guard("what lies in an offline directory is not begun anew", "storage", "LogDirectories.*_L35"),
    "L36": Guard("a metadata snapshot is applied at start", "controller", "Controller.*_L36", "22 (quorum)"),
    "L37": Guard("a partition's directory belongs to a topic id", "partition", "PartitionTable.*_L37", "71 (cluster)"),
    "L39": Guard("a batch whose CRC is wrong ends the log", "log", "SegmentScan.*", "3 (storage)"),
    "L39-hole": Guard("a segment behind a hole does not count", "storage",
        "MissingSegment.of_a_replica_ends_the_log*", "3 (storage)"),
    "L40-answer": Guard("nobody is lost whose process answers", "metadata",
        "FailureDetection.nobody_is_lost_whose_process_answers_L40"),
    "L40-late": Guard("a controller that stood still judges nobody yet", "metadata",
        "Brokers.a_controller_that_stood_still*_L40"),
    "L40-others": Guard("where all are slow nobody is lost", "metadata", "FailureDetection.where_all_are_slow*_L40"),
    "L40-pause": Guard("the time in which the controller stood still counts for nobody", "metadata",
        "FailureDetection.the_time_in_which_it_stood_still*_L40"),
    "L41": Guard("who was frozen learns who leads before it answers", "quorum", "Awakened.*_L41"),
    "L42": Guard("all of the ISR confirm a leader that answers from memory", "quorum", "Deposed.a_follower*_L42"),
    "L42-eligible": Guard("below the minimal ISR the controller confirms a leader", "quorum",
        "Deposed.a_leader_alone*_L42"),
    "S1": Guard("a checkpoint says what all data shards have", "storage", "SharedLogDirectories.have_one_checkpoint*",
        "51 (cluster)"),
    "S2": Guard("a request goes to the data shard that owns what it names", "broker", "Split.gives_each_shard*", "1 (cluster)"),
    "S3": Guard("a session keeps an unknown topic ID on every shard", "broker",
        "TwoShardsTest.serves_a_topic_that*"),
    "T1": Guard("markers wait for the commit of the decision", "transaction",
        "TransactionMachine.sends_no_marker_for_a_decision_above_the_high_watermark"),
    "T2": Guard("the end of a transaction is told once it is committed", "transaction",
        "TransactionMachine.commits_and_writes_markers_once_the_decision_is_committed", "5 (transactions)"),
    "T3": Guard("the next transaction waits for the markers of the last", "transaction",
        "TransactionMachine.lets_the_next_transaction_wait_for_the_markers"),
    "T4": Guard("a transaction belongs to one epoch of its producer", "transaction",
        "TransactionMachine.knows_nobody_by_another_producer_id_or_epoch_C7_C37", "3 (transactions)"),
    "T5": Guard("a marker takes the guard of the transaction that it ends", "log", "GuardedLog.*_V2"),
    "T6": Guard("a partition takes nothing from an earlier epoch", "log",
        "ProducerState.a_new_epoch_begins_at_0_and_fences_the_old"),
    "T7": Guard("a transaction can be read once its marker is committed", "log",
        "ProducerState.the_first_unstable_offset_waits_for_decision_and_replication"),
    "T8": Guard("a partition takes no batch of a transaction that its coordinator has not confirmed", "log",
        "GuardedLog.takes_the_first_batch_with_its_guard_and_the_next_without"),
    "T9": Guard("offsets of an aborted transaction do not count", "group",
        "TransactionalOffsets.are_gone_when_it_aborts", "1 (transactions)"),
    "T10": Guard("a coordinator that writes nothing makes sure that it leads", "quorum", "Deposed.*_T10"),
    "Z1": Guard("a truncation does not reach pages that a socket refers to", "storage",
        "ZeroCopyTest.*bytes_in_flight"),
    "Z2": Guard("a rolled segment that was modified is checksummed again", "storage",
        "ZeroCopyTest.a_rolled*"),
    "Z3": Guard("bytes that left the page cache are checksummed again", "storage",
        "ZeroCopyTest.bytes_that_left*"),
}


def guards_in_code() -> set[str]:
    """Where the production code asks for them."""
    found = set()
    for folder in ("src", "include"):
        for path in (ROOT / folder).rglob("*.[ch]pp"):
            if path.name != "mutant.hpp":
                found |= set(re.findall(r'MUTANT\("([^"]+)"\)', path.read_text(encoding="utf-8")))
    return found


def with_table(page: str) -> str:
    """The page, with the table of the guards that stand here."""
    table = "| guard | what it sees to | unit tests that fail without it | a run breaks at seed |\n|---|---|---|---|\n"
    for name, guard in GUARDS.items():
        suite = ", ".join(dict.fromkeys(re.findall(r"(?:^|:)(\w+)\.", guard.tests)))
        table += f"| {name} | {guard.sees_to} | {guard.module}, {suite} | {guard.found_at or '–'} |\n"
    return re.sub(r"\| guard \|.*?\n\n", lambda _: table + "\n", page, count=1, flags=re.S)


def run(program: pathlib.Path, tests: str, guard: str | None) -> subprocess.CompletedProcess:
    environment = {**os.environ, "CAIRN_MUTANT": guard} if guard else os.environ
    return subprocess.run([program, f"--gtest_filter={tests}", "--gtest_brief=1"], env=environment,
                          capture_output=True, text=True, timeout=120, check=False)


def main() -> int:
    page = PAGE.read_text(encoding="utf-8")
    if sys.argv[1] == "--write":
        PAGE.write_text(with_table(page), encoding="utf-8")
        return 0
    programs = {path.name: path for path in pathlib.Path(sys.argv[1]).rglob("cairn_*_tests")}
    missed = [f"{guard}: no test is named for it" for guard in sorted(guards_in_code() - GUARDS.keys())]
    if with_table(page) != page:
        missed.append(f"the table of {PAGE.name} says something else: tests/unit/guards_test.py --write")
    for guard, (_, module, tests, _) in GUARDS.items():
        program = programs[f"cairn_{module}_tests"]
        whole = run(program, tests, None)
        if whole.returncode != 0 or "] 0 tests" in whole.stdout:
            missed.append(f"{guard}: {module} {tests} does not pass with the guard")
        elif run(program, tests, guard).returncode == 0:
            missed.append(f"{guard}: {module} {tests} passes without the guard")
    print("\n".join(missed) or f"{len(GUARDS)} guards are missed when they are gone")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
