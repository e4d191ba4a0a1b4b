# SPDX-License-Identifier: Apache-2.0
"""Disables each guard of the production code (MUTANT("L31")) and requires the tests listed for it to fail.
CAIRN_MUTANT selects the guard (tests/support/chosen_mutant.cpp). CAIRN_WRITE_GUARDS=1 regenerates the table in docs/internals/GUARDS.md."""
import os
import pathlib
import re
import subprocess
import time
from typing import NamedTuple

import pytest

from cairn_process import BUILD, ROOT
from cmake_projects import cached
from waiting import WAIT_SECONDS

PAGE = ROOT / "docs/internals/GUARDS.md"
# The release programs cannot disable a guard. The stage `processes` of the release check runs these cases.
NEEDS_MUTANTS = pytest.mark.skipif(cached("CAIRN_MUTANTS") != "ON", reason="a build without mutants")


class Guard(NamedTuple):
    ensures: str
    module: str
    tests: str  # a gtest filter for the tests that fail without the guard; for the module "simulation", a kind of run


GUARDS = {
    "B1": Guard("a cut is exact only if no commit was under way", "backup", "Backup.*_B1"),
    "CPY1": Guard("a renewal replaces a copy only where a cut can be exact", "backup", "Renewal.*_CPY1"),
    "CPY2": Guard("a copy that outlasts the tombstones is not trusted", "backup", "Renewal.*_CPY2"),
    "CPY3": Guard("a renewal is discarded with its copy", "backup", "Renewal.*_CPY3"),
    "CPY4": Guard("a size that is reported too low causes no endless renewals", "backup", "Renewal.*_CPY4"),
    "CPY5": Guard("a partition that no longer continues its copy is recorded as a loss", "backup", "SourceLoss.*_CPY5"),
    "CPY6": Guard("a loss whose row is removed is still counted", "backup", "SourceLoss.*_CPY6"),
    "CPY7": Guard("a rebuilt cluster is recognized without groups", "backup", "SourceLoss.*_CPY7"),
    "CPY8": Guard("a renewal of another log replaces no copy", "backup", "Renewal.*_CPY8"),
    "CPY9": Guard("a gap in a topic that is not compacted is recorded as a loss", "backup", "SourceLoss.*_CPY9"),
    "CLM1": Guard("a repeated loss of objects delays the next copy", "backup", "BackupRetries.*_CLM1"),
    "CLM2": Guard("a writer reports a point only if the store has its chain", "backup", "BackupClaims.*_CLM2"),
    "CLM3": Guard("a point from before a loss of objects is not reported", "backup", "BackupClaims.*_CLM3"),
    "CLM4": Guard("a writer misses a needed pack in a listing", "backup", "BackupPackWatch.*_CLM4"),
    "CLM5": Guard("a writer's sweep finds a hole in a copy", "backup", "BackupPackWatch.*_CLM5"),
    "B2": Guard("a cut reads the groups' offsets before the records", "backup", "Backup.*_B2"),
    "B3": Guard("every broker confirms the leaders of a cut", "backup", "Backup.*_B3"),
    "B4": Guard("a restore drops aborted transactions", "backup", "Backup.*_B4"),
    "B5": Guard("a restore drops open transactions", "backup", "Backup.*_B5"),
    "RST1": Guard("retention waits until a backlog is compacted", "storage", "Backlog.*_RST1"),
    "RST2": Guard("a restored tombstone gets a new delete horizon", "backup", "RestoredLog.*_RST2"),
    "RST3": Guard("a restored log ends with a record or a marker", "backup", "RestoredLog.*_RST3"),
    "RST4": Guard("a restore that does not fit on the disks does not begin", "backup", "RestoreSpace.*_RST4"),
    "RST5": Guard("an import waits before a disk is full", "backup", "RestoreSpace.*_RST5"),
    "RST6": Guard("a restore names the partitions that its point lacks", "backup", "RestoreGaps.*_RST6"),
    "RST7": Guard("a restore does not begin if many of its records have expired", "backup", "RestoreRetention.*_RST7"),
    "RST8": Guard("a restore continues only an import from the same backup", "backup", "RestorePlan.*_RST8"),
    "RST9": Guard("an import gives expired records no segment of their own", "backup", "RestoredLog.*_RST9"),
    "RST10": Guard("an oversized backlog is compacted below the dirty ratio too", "storage", "Backlog.*_RST10"),
    "RST11": Guard("the first copy of a replica is a backlog", "storage", "Backlog.*_RST11"),
    "RST12": Guard("a restore does not apply a retention limit that was just lowered", "backup", "RestoreRetention.*_RST12"),
    "RST13": Guard("retention does not wait for a backlog that has wholly expired", "storage", "Backlog.*_RST13"),
    "RST14": Guard("an oversized backlog in the active segment is compacted too", "storage", "Backlog.*_RST14"),
    "RST15": Guard("the tombstones of a backlog do not count towards `retention.bytes`", "storage", "Backlog.*_RST15"),
    "B6": Guard("a transaction's offsets count only after its commit", "backup", "Backup.*_B6"),
    "B7": Guard("the packs of an interrupted writer are not used", "backup", "Backup.*_B7"),
    "B8": Guard("`prune` keeps the records of its oldest point", "backup", "Prune.*_B8"),
    "PRN1": Guard("`prune` keeps the records of a renewal", "backup", "Prune.*_PRN1"),
    "PRN2": Guard("`prune` keeps the packs of a point that the newest does not build on", "backup", "Prune.*_PRN2"),
    "PRN3": Guard("a stray point does not decide what later points need", "backup", "Prune.*_PRN3"),
    "PRN4": Guard("no pack changes that only some points of a line use", "backup", "Prune.*_PRN4"),
    "PRN5": Guard("no merged pack replaces one that the listing has missed", "backup", "Prune.*_PRN5"),
    "PRN6": Guard("no merged pack reaches beyond a kept point", "backup", "Prune.*_PRN6"),
    "PRN7": Guard("a corrupt pack stays while a kept point may need it", "backup", "Prune.*_PRN7"),
    "B10": Guard("a cut is exact only if all brokers know its topics", "backup", "Backup.*_B10"),
    "B9": Guard("a cut that compaction has passed is not exact", "backup", "Backup.*_B9"),
    "D1": Guard("a replica that cannot prove its log does not lead on its own report", "metadata", "LogElections.*"),
    "D2": Guard("the replica with the most complete log is elected", "metadata", "LogElections.*"),
    "D3": Guard("a replica that knows of a loss does not count as proven", "partition", "LogEvidenceTest.*"),
    "D4": Guard("an unhealthy disk loses leadership and ISR membership", "metadata", "UnhealthyDisks.*"),
    "D5": Guard("partitions leave a disk only for enough better replicas", "metadata", "UnhealthyDisks.*"),
    "D6": Guard("a replica leaves the ISR before it is rebuilt", "quorum", "DamagedReplica.*_D6"),
    "D7": Guard("a patch is written only if it holds the same batches", "storage", "CorruptionTest.*_D7"),
    "D8": Guard("recovery remembers that records were lost", "storage", "LossMarkerTest.*_D8"),
    "D9": Guard("a corrupt batch is not served or replicated", "storage", "CorruptionTest.*_D9"),
    "D10": Guard("a withdrawn broker closes its client connections", "server", "DiskMonitors.a_withdrawn_node*"),
    "D11": Guard("a controller that lost metadata does not vote until it recovers", "raft", "VoterRecovery.*"),
    "D12": Guard("corrupt metadata is not served or replayed", "quorum", "Quorum.*_the_snapshot_of_the_leader_is_corrupt"),
    "D13": Guard("the leader epochs confirm a checkpointed log start offset", "storage", "LossMarkerTest.*"),
    "D14": Guard("the only voter does not take an old zeroed sector for a torn write", "storage", "BadSectors.*_D14"),
    "FIX1": Guard("a repair records the offsets that it removes", "storage", "RepairedLog.*_FIX1"),
    "FIX2": Guard("a repaired replica stays out of the ISR until it is compared", "partition", "RepairedReplica.*_FIX2"),
    "FIX3": Guard("a replica that does not respond may have the removed records", "partition", "RemovalRules.*_FIX3"),
    "FIX4": Guard("a rebuild from a repaired leader saves the discarded records", "storage", "RepairedLog.*_FIX4"),
    "FIX5": Guard("a repair writes a removed transaction marker again", "storage", "RepairedLog.*_FIX5"),
    "FIX6": Guard("only a complete transaction index shows a commit", "storage", "RepairedLog.*_FIX6"),
    "FIX7": Guard("a rescue takes an unreachable voter for a possible leader", "cli", "VoterProbes.*_FIX7"),
    "FIX8": Guard("a repair does not hide lost metadata", "storage", "RepairedLog.*_FIX8"),
    "D15": Guard("a repair that lowers a checkpoint marks the loss", "storage", "BadSectors.*_D15"),
    "D16": Guard("a time index that points beyond its segment is not used", "storage", "Idle.*_D16"),
    "F1": Guard("a log reset accepts that a delayed deletion has removed a file", "storage", "FileRaces.*_F1"),
    "F2": Guard("a log is not flushed while it is reset", "storage", "FileRaces.*_F2"),
    "F3": Guard("all shards return preallocated space before a write is rejected", "storage", "SmallDisk.*_F3"),
    "F4": Guard("writes to `__remote_log_metadata` may use the disk's reserve", "storage", "SmallDisk.*_F4"),
    "G1": Guard("a partition moves to another consumer only after its owner has released it", "group",
        "ConsumerGroup.moves_a_partition_only_after*"),
    "G2": Guard("each heartbeat renews a consumer's session", "group", "ConsumerGroup.keeps_a_member_as_long*"),
    "G3": Guard("a new coordinator starts the session timeouts of a consumer group", "group",
        "ConsumerGroup.removes_a_dead_member*"),
    "G4": Guard("a consumer that was removed cannot commit offsets", "group", "ConsumerGroup.removes_a_dead_member*"),
    "G5": Guard("a streams task moves only after its owner has released it", "group",
        "NewerGroups.streams_task_moves_only*"),
    "G6": Guard("a streams member receives its tasks again after a lost response", "group",
        "NewerGroups.streams_member_gets_its_tasks_again*"),
    "G7": Guard("a new coordinator starts the session timeouts of a streams group", "group",
        "NewerGroups.streams_member_that_is_dead*"),
    "I6-duplicate": Guard("a retried batch is recognized as a duplicate", "log",
        "ProducerState.a_retried_batch_gets_the_offset_it_has"),
    "I6-recall": Guard("startup finds a producer's earlier batches at the end of the log", "log", "ProducerRecall.*"),
    "I6-refused": Guard("a producer's batches that follow a rejected batch are also rejected", "log",
        "RefusedBatches.*"),
    "J1": Guard("a corrupt journal record is not replayed", "storage", "JournalTest.a_corrupt_record*"),
    "J2": Guard("a failed journal write does not count as durable", "storage", "JournalTest.a_failed_write*"),
    "J3": Guard("segments are flushed before the journal releases their records", "storage", "JournalTest.reuses*"),
    "J4": Guard("segments are flushed before a replay deletes the journal", "storage", "JournalTest.a_replay_flushes*"),
    "J5": Guard("released journal records are not replayed", "storage", "JournalTest.*undo_a_truncation"),
    "J6": Guard("an append that is not in the journal is flushed directly", "storage", "JournalTest.a_large*"),
    "J7": Guard("a journal write does not replace flushing directory entries and earlier segments", "storage",
        "JournalTest.the_first_commit*"),
    "J8": Guard("a log's journal records are released before the log is deleted", "storage",
        "JournalTest.a_replica_that*"),
    "J9": Guard("a log's journal records are released before a truncation", "storage",
        "JournalTest.*undo_a_truncation"),
    "J10": Guard("a segment's journal records are released before compaction", "storage",
        "JournalTest.*undo_a_compaction"),
    "J11": Guard("a log's journal records are released before the log moves", "storage", "JournalOfTwoDirectories.*"),
    "J12": Guard("a failed write-back counts as a failed flush", "storage", "JournalCheckpoint.*_J12"),
    "J13": Guard("a log is flushed before it releases its journal entries", "storage", "JournalCheckpoint.*_J13"),
    "J14": Guard("a log flushes the appends that the journal has rejected", "storage", "JournalCheckpoint.*_J14"),
    "J15": Guard("a journal record counts only with all earlier ones", "storage", "JournalOverlap.*_J15"),
    "J16": Guard("an extent of the journal is reused only after its writes have ended", "storage", "JournalOverlap.*_J16"),
    "J17": Guard("a hole among overlapping journal writes is not taken for corruption", "storage", "JournalOverlap.*_J17"),
    "J18": Guard("a corrupt journal record hides no other record", "storage", "JournalSectors.*_J18"),
    "J19": Guard("an unreadable block of the journal counts as a loss", "storage", "JournalSectors.*_J19"),
    "J20": Guard("the journal's header reveals the loss of its last records", "storage", "JournalSectors.*_J20"),
    "J21": Guard("without the journal's header, records of an earlier lap are not replayed", "log", "JournalScan.*_J21"),
    "J22": Guard("without the journal's header, record data does not pass for a record", "log", "JournalScan.*_J22"),
    "J23": Guard("a loss is marked before a corrupt journal is renamed", "storage", "JournalSectors.*_J23"),
    "J24": Guard("without the journal's header, a replay does not undo a compaction", "storage", "JournalSectors.*_J24"),
    "J25": Guard("a replay also restores a log whose topic ID is unknown", "storage", "JournalSectors.*_J25"),
    "J26": Guard("without the journal's header, a replay does not undo a truncation", "storage", "JournalSectors.*_J26"),
    "L1": Guard("a follower truncates by leader epoch, not to its high watermark", "replication", "FollowerState.*_L1"),
    "L2": Guard("truncation continues to the largest common epoch", "replication", "Truncation.*"),
    "L3": Guard("the fetch offset of a diverged follower is not counted", "broker", "FetchTest.*_L3"),
    "L4": Guard("a former leader truncates before it accepts a high watermark", "partition", "ReplicasTest.*_L4"),
    "L5": Guard("a replica that may have lost unflushed records is not eligible to lead", "metadata", "Losses.*_L5"),
    "L6": Guard("an ISR proposal includes its members' broker epochs", "replication", "LeaderState.*_L6"),
    "L6-epoch": Guard("a broker with a stale broker epoch cannot join an ISR", "metadata",
        "AlterPartition.takes_no_one_in_who_has_begun_another_life_L6"),
    "L6-fenced": Guard("a fenced broker cannot join an ISR", "metadata",
        "AlterPartition.takes_no_one_in_who_is_fenced_L6"),
    "L8": Guard("the high watermark waits for proposed ISR members", "replication", "LeaderState.*_L8"),
    "L9": Guard("the high watermark covers only flushed records", "partition", "PartitionTest.*_L9"),
    "L9-early": Guard("a leader counts only the durable offset of an early fetch", "broker", "EarlyFetch.*"),
    "L9-follower": Guard("a follower reports only flushed records", "replication",
        "FollowerState.flushes_before_it_tells_an_end_that_may_count"),
    "L9-quorum": Guard("a voter flushes metadata before acknowledging it", "raft", "SlowDisk.*_L9"),
    "L10": Guard("a flush that overlaps a truncation is not counted", "storage", "Truncation.*_L10"),
    "L10-answer": Guard("a controller that lost leadership does not confirm its pending decisions", "quorum",
        "Quorum.*_L10"),
    "L11": Guard("a new leader reports no latest offset until the start of its epoch is committed", "partition",
        "PartitionTest.*_L11"),
    "L11-fenced": Guard("clients are not directed to a fenced broker", "broker",
        "NearReplicaTest.*_L11:TopicView.*_L11"),
    "L12": Guard("a leader ignores metadata with an older partition epoch", "replication", "LeaderState.*_L12"),
    "L13": Guard("a quorum leader that loses its majority resigns", "raft",
        "Quorum.a_leader_without_a_majority_resigns"),
    "L13-change": Guard("only one voter change runs at a time", "raft", "Membership.*_L13"),
    "L13-committed": Guard("committed metadata is never truncated", "raft",
        "Follow.nothing_below_the_high_watermark_is_given_up"),
    "L13-directory": Guard("a voter that lost its disk cannot vote", "raft",
        "Vote.refuses_other_clusters_and_other_voters"),
    "L14": Guard("a fetch reads the high watermark only once", "broker", "FetchTest.*_L14"),
    "L24": Guard("offsets of a group with members do not expire", "group", "OffsetExpiry.*"),
    "L25": Guard("a coordinator serves requests only after loading", "coordinator",
        "ActorTest.refuses_requests_while_it_loads*"),
    "L26": Guard("the assignor ignores partition ownership from an older generation", "group", "StickyAssignor.*_L26"),
    "L27": Guard("a log accepts no writes after a disk failure", "storage",
        "PartitionLog.takes_nothing_more_after_a_failed_write_L27"),
    "L27-end": Guard("data written by a rejected append is truncated", "storage",
        "PartitionLog.cuts_off_what_a_refused_append_has_written_L27"),
    "L28": Guard("a new segment's directory entry is flushed before the segment counts as durable", "storage",
        "Roll.is_flushed_by_a_clean_stop*_L28"),
    "L28-rename": Guard("a file is flushed before it replaces another", "runtime", "SimDisk.*_L28"),
    "L29": Guard("the clean shutdown marker is deleted before logs are loaded", "storage", "LogDirectories.*_L29"),
    "L30": Guard("an index that points beyond its segment is rebuilt", "storage", "Recovery.*_its_segment_L30"),
    "L30-age": Guard("a recently written segment is read whole before it expires", "storage", "WrongIndex.*_grown_again_*"),
    "L30-entry": Guard("recovery starts at an index entry only if it points to the right batch", "storage",
        "Recovery.scans_from_no_entry_that_leads_to_another_batch_L30"),
    "L30-position": Guard("a walk starts at an offset index entry only if its batch is there", "storage", "WrongIndex.*_retention_L30"),
    "L30-time": Guard("a search compares a time index entry with its batch", "storage", "WrongIndex.of_times_misleads*"),
    "L31": Guard("a failed flush takes the log offline and is not retried", "storage", "FailedFlush.*_L31"),
    "L32": Guard("only one operation modifies a log at a time", "storage", "PartitionLog.*_L32"),
    "L32-cleaning": Guard("compaction is abandoned if the log was truncated meanwhile", "storage", "Cleaner.*_L32"),
    "L32-following": Guard("a follower does not report its log end during a truncation", "partition",
        "CutLogTest.*_L32"),
    "L33-aborted-keys": Guard("aborted records do not supersede earlier records", "log",
        "Cleaning.does_not_let_aborted_data_supersede*_L33"),
    "L33-control-keys": Guard("control records do not supersede earlier records", "log",
        "Cleaning.does_not_take_control_records_for_data_L33"),
    "L33-flushed": Guard("unflushed records are not compacted", "log",
        "Cleaning.stays_below_what_a_crash_may_take_L33"),
    "L33-high-watermark": Guard("records above the high watermark are not compacted", "log",
        "Cleaning.stays_below_the_high_watermark_L33"),
    "L33-lag": Guard("records younger than min.compaction.lag.ms are not compacted", "log",
        "Cleaning.leaves_young_segments_alone_I26"),
    "L33-last-batch": Guard("the last batch of the compacted range is kept", "log",
        "Cleaning.keeps_the_last_batch_so_that_the_log_end_stays_L33"),
    "L33-last-stable": Guard("records above the last stable offset are not compacted", "log",
        "Cleaning.stays_below_the_last_stable_offset_L33"),
    "L33-marker": Guard("a transaction marker is kept as long as its records", "log",
        "Cleaning.keeps_a_marker_longer_than_the_data_it_decides_L33"),
    "L33-marker-horizon": Guard("a transaction marker is kept for delete.retention.ms", "log",
        "Cleaning.keeps_a_marker_until_its_horizon_L33"),
    "L33-roll": Guard("a segment of a compacted log is flushed before the next is created", "storage",
        "Roll.of_a_compacted_log_lets_no_power_loss_make_a_hole_L33"),
    "L33-sequence": Guard("the last batch of each producer is kept", "log",
        "Cleaning.keeps_the_last_batch_of_a_producer_as_an_empty_one_L33"),
    "L33-snapshot": Guard("startup keeps the state of producers whose batches were deleted", "storage",
        "OutlivedBatch.is_known_by_the_snapshot*_L33"),
    "L33-snapshot-sync": Guard("producer state is flushed before its batches are deleted", "storage",
        "OutlivedBatch.is_known_through_a_power_loss_I6"),
    "L33-swap-readers": Guard("a reader repeats its lookup after a segment swap", "storage",
        "Cleaner.hides_no_time_from_who_looks_while_it_swaps_L33"),
    "L33-swap-sync": Guard("each step of a segment swap is flushed", "storage",
        "Cleaner.loses_no_record_to_a_power_loss_in_the_midst_of_a_swap_L33"),
    "L33-tombstone": Guard("a tombstone is kept for delete.retention.ms", "log",
        "Cleaning.keeps_a_tombstone_until_its_horizon_L33"),
    "L34": Guard("retention stops at the high watermark", "log", "Retention.never_at_or_above_the_high_watermark"),
    "L35": Guard("client writes leave a reserve of disk space for internal topics", "storage", "PartitionLog.*_L35"),
    "L35-offline": Guard("a partition in an offline directory is not recreated elsewhere", "storage",
        "LogDirectories.*_L35"),
    "L36": Guard("a metadata snapshot is applied at startup", "controller", "Controller.*_L36"),
    "L37": Guard("a partition directory belongs to one topic ID", "partition", "PartitionTable.*_L37"),
    "L39": Guard("recovery truncates the log at a batch with a wrong CRC", "log", "SegmentScan.*"),
    "L39-hole": Guard("recovery truncates a replica at a gap between segments", "storage",
        "MissingSegment.of_a_replica_ends_the_log*"),
    "L40-answer": Guard("a broker that responds to a probe is not considered failed", "metadata",
        "FailureDetection.a_node_whose_process_responds_is_not_lost_L40"),
    "L40-late": Guard("a controller that was stalled does not expire sessions immediately", "metadata",
        "Brokers.a_controller_that_stood_still*_L40"),
    "L40-others": Guard("no broker is considered failed when all are slow", "metadata",
        "FailureDetection.*when_all_are_slow_L40"),
    "L40-pause": Guard("failure detection excludes time in which the controller was stalled", "metadata",
        "FailureDetection.the_time_in_which_it_stood_still*_L40"),
    "L41": Guard("a broker that was stalled refreshes its metadata before accepting records", "quorum",
        "Awakened.*_L41"),
    "L42": Guard("the whole ISR confirms a leader before it responds from memory", "quorum", "Deposed.a_follower*_L42"),
    "L42-eligible": Guard("below min.insync.replicas, the controller confirms the leader", "quorum",
        "Deposed.a_leader_alone*_L42"),
    "P1": Guard("__remote_log_metadata gets no partitions while it is in use", "metadata", "RemoteMetadataTopic.*_P1"),
    "P2": Guard("__remote_log_metadata is not deleted while it is in use", "metadata", "RemoteMetadataTopic.*_P2"),
    "P3": Guard("DeleteRecords does not truncate __remote_log_metadata", "metadata", "RemoteMetadataTopic.*_P3"),
    "P4": Guard("no change of settings lets __remote_log_metadata lose records", "metadata", "RemoteMetadataTopic.*_P4"),
    "P5": Guard("__remote_log_metadata is created only with safe settings", "metadata", "RemoteMetadataTopic.*_P5"),
    "P6": Guard("a topic is tiered only if __remote_log_metadata is safe", "metadata", "RemoteMetadataTopic.*_P6"),
    "P7": Guard("a reassignment leaves __remote_log_metadata enough replicas", "metadata", "RemoteMetadataTopic.*_P7"),
    "P8": Guard("the replicas of __remote_log_metadata grow with the cluster", "metadata", "RemoteMetadataTopic.*_P8"),
    "P9": Guard("__remote_log_metadata gets the safe overrides that it lacks", "metadata", "RemoteMetadataTopic.*_P9"),
    "P10": Guard("a broker without a store gets no tiered replica", "metadata", "TieredReplicas.*"),
    "P11": Guard("__remote_log_metadata takes no foreign records", "tiering", "ForeignRecords.*"),
    "P12": Guard("a protected topic is not deleted", "metadata", "ProtectedTopics.*_P12"),
    "P13": Guard("__remote_log_metadata is deleted only if it lists no segment", "metadata", "RemoteMetadataTopic.*_P13"),
    "P14": Guard("__remote_log_metadata keeps the records of deleted topics", "metadata", "RemoteMetadataTopic.*_P14"),
    "P15": Guard("a service keeps no data in its private /tmp", "setup", "PrivateTmp.*"),
    "Q1": Guard("a share group delivers no record beyond the delivery count limit", "share",
        "DeliveryWindow.makes_a_dead_letter*"),
    "Q2": Guard("a record at the delivery count limit goes to the dead-letter topic", "share",
        "DeliveryWindow.makes_a_dead_letter*"),
    "Q3": Guard("a new leader writes the dead letters that were pending", "share",
        "DeliveryWindow.keeps_a_dead_letter*"),
    "Q4": Guard("a new leader does not deliver acknowledged or archived records", "share",
        "DeliveryWindow.is_restored*"),
    "Q5": Guard("a replaced leader cannot store acknowledgements", "share", "ShareStateTest.only_initialize*"),
    "Q6": Guard("a new leader writes dead letters that are above its high watermark", "quorum", "DeadLetters.*"),
    "Q7": Guard("a replaced leader writes no dead letter for a record that it cannot read", "quorum", "DeadLetters.*"),
    "S1": Guard("a checkpoint file includes the logs of all data shards", "storage",
        "SharedLogDirectories.have_one_checkpoint*"),
    "S2": Guard("a request is routed to the data shard that owns its resources", "broker", "Split.gives_each_shard*"),
    "S3": Guard("a fetch session keeps an unknown topic ID on every shard", "broker",
        "TwoShardsTest.serves_a_topic_that*"),
    "STOP1": Guard("a node that `can-stop` cannot reach is still needed", "diagnosis", "StopCheck.*_STOP1"),
    "STOP2": Guard("a replica on a full or unknown disk replaces no other", "diagnosis", "StopCheck.*_STOP2"),
    "STOP3": Guard("without a controller, an unreachable broker may not stop", "diagnosis", "StopCheck.*_STOP3"),
    "STOP4": Guard("a quorum leader without a majority permits no stop", "diagnosis", "StopCheck.*_STOP4"),
    "STOP5": Guard("stale metadata permits no stop", "diagnosis", "StopCheck.*_STOP5"),
    "STOP6": Guard("only refused connections show that a cluster is down", "diagnosis", "StopCheck.*_STOP6"),
    "STOP7": Guard("a follower whose fetches fail replaces no other replica", "diagnosis", "StopCheck.*_STOP7"),
    "STOP8": Guard("a follower in the ISR whose fetches fail is reported", "diagnosis", "PartitionCauses.*_STOP8"),
    "STOP9": Guard("a log that the cleaner skips is reported", "diagnosis", "ClusterCauses.*_STOP9"),
    "T1": Guard("markers are sent only after the decision is committed", "transaction",
        "TransactionMachine.sends_no_marker_for_a_decision_above_the_high_watermark"),
    "T2": Guard("the EndTxn response is sent only after the decision is committed", "transaction",
        "TransactionMachine.commits_and_writes_markers_once_the_decision_is_committed"),
    "T3": Guard("a transaction waits for the previous transaction's markers", "transaction",
        "TransactionMachine.lets_the_next_transaction_wait_for_the_markers"),
    "T4": Guard("a transaction belongs to one producer epoch", "transaction",
        "TransactionMachine.rejects_another_producer_id_or_epoch_C7_C37"),
    "T5": Guard("a marker cancels the pending verification of its transaction", "log", "GuardedLog.*_V2"),
    "T6": Guard("a partition rejects batches from an earlier producer epoch", "log",
        "ProducerState.a_new_epoch_begins_at_0_and_fences_the_old"),
    "T7": Guard("a transaction is readable only after its marker is committed", "log",
        "ProducerState.the_first_unstable_offset_waits_for_decision_and_replication"),
    "T8": Guard("a partition rejects transactional batches that the coordinator has not verified", "log",
        "GuardedLog.takes_the_first_batch_with_its_guard_and_the_next_without"),
    "T9": Guard("offsets of an aborted transaction are discarded", "group",
        "TransactionalOffsets.are_gone_when_it_aborts"),
    "T10": Guard("a coordinator confirms its leadership before a response that writes no record", "quorum",
        "Deposed.*_T10"),
    "U1": Guard("local retention keeps what is not uploaded", "storage", "TieredLog.deletes_only*"),
    "U2": Guard("local retention keeps the log start", "storage", "TieredLog.deletes_only*"),
    "U3": Guard("a restarted follower's state is durable before its log", "storage", "TieredLog.never_restarts*"),
    "U4": Guard("recovery keeps a log start in the remote tier", "storage", "TieredLog.deletes_only*"),
    "U5": Guard("a remote segment of a discarded branch is not read", "tiering", "RemoteSegments.of_a_discarded*"),
    "U6": Guard("an unfinished upload stays until it is replaced", "tiering", "RemoteSegments.keep_an_unfinished*"),
    "U7": Guard("a replaced upload is deleted", "tiering", "RemoteSegments.keep_an_unfinished*"),
    "U8": Guard("a downloaded batch's checksum is verified", "tiering", "RemoteBatches.*"),
    "FLD3": Guard("an upload to a folder replaces no object", "remote", "FolderUploads.*_FLD3"),
    "FLD4": Guard("the partial files of killed processes do not pile up", "remote", "FolderUploads.*_FLD4"),
    "FLD5": Guard("an upload whose partial file was removed is repeated", "remote", "FolderUploads.*_FLD5"),
    "U9": Guard("a completion can fail with status 200", "quorum", "RemoteTierTest.repeats*"),
    "U10": Guard("an abandoned multipart upload is aborted", "quorum", "RemoteTierTest.aborts*"),
    "U11": Guard("skipped remote log metadata is read again", "quorum", "RemoteTierTest.reads_metadata*"),
    "U12": Guard("a topic counts as deleted only with proof", "quorum", "RemoteTierTest.deletes_nothing*"),
    "U13": Guard("a remote read includes the local aborts", "simulation", "tiering"),
    "U14": Guard("a deletion is finished only after it has succeeded", "quorum", "RemoteTierTest.deletes_the*"),
    "U15": Guard("the segments of a deleted topic are deleted", "quorum", "RemoteTierTest.deletes_the*"),
    "U16": Guard("a restarted follower takes the producer state", "simulation", "tiering"),
    "U17": Guard("an unfinished upload is deleted after its late objects", "quorum", "RemoteTierTest.waits_for_late*"),
    "U18": Guard("a deleted segment proves only the log start of its deleter", "tiering", "RemoteSegments.that_were_deleted*"),
    "U19": Guard("retention stops at records that the remote log metadata lacks", "tiering", "RemoteSegments.that_are_not_listed*"),
    "U20": Guard("missing remote log metadata moves no log start", "tiering", "RemoteSegments.that_are_not_listed*"),
    "U21": Guard("a topic that rescued metadata lacks keeps its remote segments", "tiering", "RemoteMetadata.takes_no_topic*"),
    "U22": Guard("a local segment is deleted only after its copy was found", "tiering", "RemoteSegments.justify*"),
    "U23": Guard("a copy of a cluster does not change the store", "tiering", "StoreOwnership.*"),
    "U24": Guard("all segments of a deletion become unreadable before an object goes", "quorum", "RemoteTierTest.makes_all*"),
    "U25": Guard("a follower verifies the copies of its records before it restarts", "simulation", "operator"),
    "U27": Guard("a deletion that was decided before tiered storage was enabled again is void", "tiering", "RemoteSegments.above*"),
    "U28": Guard("a rebuild lists no segment of a history that a restore has abandoned", "tiering", "RemoteSegments.are_restored*"),
    "U29": Guard("the empty folder beneath a missing mount is not used as the store", "tiering", "StoreOwnership.tells*"),
    "U30": Guard("only complete remote log metadata proves that nothing was uploaded", "remote", "UnknownStates.*_U30"),
    "U31": Guard("an object is blamed only after the store's probe has passed", "remote", "UnknownStates.*_U31"),
    "U32": Guard("a broker that cannot read its history takes no unmarked store", "tiering", "StoreOwnership.*_U32"),
    "U33": Guard("a store whose owner mark has vanished is not used", "remote", "UnknownStates.*_U33"),
    "REP1": Guard("a broker remembers across a restart that its store had an owner mark", "tiering", "StoreOwnership.*_REP1"),
    "REP2": Guard("the mark of a new broker does not replace one that has vanished", "tiering", "StoreOwnership.*_REP2"),
    "REP3": Guard("a remote deletion is done only if the store still has its owner mark", "remote", "UnknownStates.*_REP3"),
    "REP4": Guard("a missing metadata log does not prove that a replica was removed", "partition", "PartitionTable.*_REP4"),
    "REP5": Guard("a partition without offsets may have open transactions", "client", "AdminTransactions.*_REP5"),
    "REP6": Guard("a diagnosis that skips a late or rebalancing group is incomplete", "diagnosis", "Delays.*_REP6"),
    "REP7": Guard("a flood of one event does not displace the report of a loss", "base", "History.*_REP7"),
    "U26": Guard("retention deletes nothing if the settings have changed during its pass", "storage", "TieredLog.keeps_its*"),
    "W1": Guard("a step of the wall clock that undoes a backward step does not delay retention", "storage", "ClockStep.*_W1"),
    "W2": Guard("a cluster that cannot use its remote store is not healthy", "diagnosis", "Delays.*_W2"),
    "W3": Guard("a delay of retention that will fill a disk is not healthy", "diagnosis", "Delays.*_W3"),
    "W4": Guard("a health check that failed does not count as passed", "diagnosis", "Delays.*_W4"),
    "W5": Guard("a round waits for a receiver with an unhealthy disk", "balance", "PlanForDisks.*_W5"),
    "W6": Guard("a round waits for the report of a receiver", "metadata", "Balancing.*_W6"),
    "W7": Guard("a plan leaves room for the journal of each directory", "balance", "PlanForVolumes.*_W7"),
    "X1": Guard("an invalid retention or compaction setting deletes nothing", "config", "TopicConfig.*_X1"),
    "X2": Guard("a replica that only a metadata snapshot lacks is kept as a stray", "partition", "ReplicaRemoval.*_X2"),
    "X3": Guard("a future replica that the metadata lacks is kept as a stray", "storage", "InterruptedMove.*_X3"),
    "X4": Guard("the leader epochs confirm the log start offset of an only copy too", "storage", "LossMarkerTest.*_X4"),
    "X5": Guard("missing first segments do not advance a replica's log start offset", "storage", "MissingSegment.*_X5"),
    "SEG1": Guard("the leader epochs reveal missing first segments after a crash", "storage", "LostSegment.*_SEG1"),
    "SEG2": Guard("retention records the log start offset before it deletes segments", "storage", "NoLostSegment.*_SEG2"),
    "SEG3": Guard("index files reveal a lost segment of a compacted log", "storage", "LostSegment.*_SEG3"),
    "SEG4": Guard("the segment list reveals a lost segment of a compacted log", "storage", "LostSegment.*_SEG4"),
    "SEG5": Guard("a segment list that another cleaner has outdated is ignored", "log", "SegmentList.*_SEG5"),
    "SEG6": Guard("the cleaner removes the segment list before it replaces segments", "storage", "NoLostSegment.*_SEG6"),
    "SEG7": Guard("a log with a lost segment is not compacted", "storage", "LostSegment.*_SEG7"),
    "SEG8": Guard("lost leader epochs do not confirm a checkpointed log start offset", "storage", "LostSegment.*_SEG8"),
    "SEG9": Guard("the scrub reports a segment whose file was removed", "storage", "LostSegment.*_SEG9"),
    "SEG10": Guard("retention compares a segment's indexed timestamp with its batch", "storage", "TimeIndex.*_SEG10"),
    "SEG11": Guard("a lost segment is rebuilt if another replica has any of its records", "partition", "RepairsTest.*_SEG11"),
    "SEG12": Guard("retention checks the end of a loaded segment before it relies on it", "storage", "RetentionEvidence.*_SEG12"),
    "SEG13": Guard("a corrupt segment expires only with its successor", "storage", "RetentionEvidence.*_SEG13"),
    "X9": Guard("retention and compaction wait for current settings", "storage", "RetentionEvidence.*_X9"),
    "FLD1": Guard("retention stops waiting for a controller before the disk is full", "storage", "PostponedRetention.*_FLD1"),
    "FLD2": Guard("retention that has waited then frees the space at once", "storage", "PostponedRetention.*_FLD2"),
    "X10": Guard("without uploads, local segments expire only after the remote ones", "storage", "TieredLog.*_X10"),
    "X6": Guard("a withheld replica follows changes of its retention", "partition", "ReplicaRemoval.*_X6"),
    "X7": Guard("a forward step of the wall clock expires no records at once", "storage", "ClockStep.*_X7"),
    "CLK1": Guard("a broker that starts in a cluster expires nothing until another confirms the time", "storage", "ClockStep.*_CLK1"),
    "CLK2": Guard("a clock that is ahead of other brokers expires nothing early", "storage", "ClockStep.*_CLK2"),
    "CLK3": Guard("a clock that is behind other brokers does not age new data", "storage", "ClockStep.*_CLK3"),
    "CLK4": Guard("a backward step of the wall clock does not age new records and tombstones", "storage", "ClockStep.*_CLK4"),
    "CLK5": Guard("compaction writes no delete horizon by an unconfirmed clock", "storage", "Cleaner.*_CLK5"),
    "CLK6": Guard("committed offsets expire by the retention clock", "group", "OffsetExpiry.*_CLK6"),
    "CLK7": Guard("transactional IDs expire by the retention clock", "transaction", "TransactionExpiry.*_CLK7"),
    "CLK8": Guard("of two clocks that disagree, the later one stamps new data", "storage", "ClockStep.*_CLK8"),
    "CLK9": Guard("a clock that is in doubt does not shorten a loaded transaction", "transaction", "TransactionTimeout.*_CLK9"),
    "CLK10": Guard("a transaction times out by the monotonic clock", "transaction", "TransactionTimeout.*_CLK10"),
    "CLK11": Guard("delegation tokens are removed by the retention clock", "controller", "Controller.*_CLK11"),
    "X8": Guard("retention does not pass missing first segments before they expire", "storage", "MissingSegment.*_X8"),
    "Z1": Guard("truncation does not modify pages that a socket is still sending", "storage",
        "ZeroCopyTest.*bytes_in_flight"),
    "Z2": Guard("a rolled segment that was modified is checksummed again", "storage", "ZeroCopyTest.a_rolled*"),
    "Z3": Guard("data evicted from the page cache is checksummed again", "storage", "ZeroCopyTest.bytes_that_left*"),
    "M1": Guard("a replica that is being added does not raise min.insync.replicas", "simulation", "twins"),
    "M2": Guard("a planned change of leader is a handover", "simulation", "twins"),
    "M3": Guard("a tombstone stays while a replica is out of sync", "storage", "Tombstones.stay_*"),
    "M4": Guard("a new copy of a compacted log comes from one leader", "partition", "CompactedCopy*"),
    "M5": Guard("directories on one file system share its free space", "balance", "PlanForVolumes.*"),
    "M6": Guard("a rack that returns gets its replicas back", "balance", "PlanForRacks.*"),
    "M7": Guard("a stray is deleted only if the leader has its records", "log", "StrayProof.*"),
    "K1": Guard("a stray whose log end is unknown is kept", "log", "StrayProof.*_K1"),
    "K2": Guard("any in-sync replica can show that a stray has other records", "log", "StrayProof.*_K2"),
    "K3": Guard("a moved replica with saved records is kept as a stray", "partition", "ReplicaRemoval.*_K3"),
    "K4": Guard("a moved replica that may have missed an election is kept as a stray", "partition", "ReplicaRemoval.*_K4"),
    "STRAY1": Guard("a stray whose last offset the replicas have removed needs clean elections", "log", "StrayProof.*_STRAY1"),
    "STRAY2": Guard("a stray is kept while a replica is corrupt", "log", "StrayProof.*_STRAY2"),
    "STRAY3": Guard("a removed replica that no new copy replaces is kept as a stray", "partition", "ReplicaRemoval.*_STRAY3"),
    "STRAY4": Guard("truncated records are saved unless all elections were clean", "log", "TruncatedRecords.*_STRAY4"),
    "STRAY5": Guard("a move between log directories copies the saved files", "storage", "LogMove.*_STRAY5"),
    "STRAY6": Guard("a decommission does not finish while a stray remains", "diagnosis", "DrainedDisk.*_STRAY6"),
    "STRAY7": Guard("elections that the metadata log lacks are unknown", "metadata", "PastElections.*_STRAY7"),
    "STRAY8": Guard("a cancellation that drops all in-sync replicas is an unclean election", "metadata", "PastElections.*_STRAY8"),
    "K5": Guard("a replica that may have missed a tombstone is rebuilt", "partition", "CompactedReplica.*_K5"),
    "K6": Guard("a log that was opened may lack tombstones up to its end", "storage", "Tombstones.*_K6"),
    "K7": Guard("a leader without a removal bound may have removed any tombstone", "partition", "CompactedReplica.*_K7"),
    "K8": Guard("a copy inherits the removal bound of its leader", "partition", "CompactedCopy.*_K8"),
    "K9": Guard("a resumed move that may have missed a tombstone starts again", "storage", "Tombstones.*_K9"),
    "K10": Guard("an expired tombstone or marker raises the removal bound", "storage", "Tombstones.*_K10"),
    "K11": Guard("a tombstone stays if a replica falls behind during the cleaning", "storage", "Tombstones.*_K11"),
    "K12": Guard("the cleaner detects a clean point that skips a tombstone", "storage", "Tombstones.*_K12"),
    "K13": Guard("the cleaner detects a missing transaction index", "storage", "AbortedRecords.*_K13"),
    "K14": Guard("a follower does not truncate to an unknown offset", "replication", "Truncation.*_K14"),
    "K15": Guard("retention follows a cleaning that is due", "storage", "Cleaner.*_K15"),
    "K16": Guard("a segment that compaction has emptied does not expire before the next records", "storage", "Backlog.*_K16"),
}


def guards_in_code() -> set[str]:
    """Returns the IDs of the guards in the production code."""
    found = set()
    for folder in ("src", "include"):
        for path in (ROOT / folder).rglob("*.[ch]pp"):
            if path.name != "mutant.hpp":
                found |= set(re.findall(r'MUTANT\("([^"]+)"\)', path.read_text(encoding="utf-8")))
    return found


def with_table(page: str) -> str:
    """Returns the page with its table regenerated from GUARDS."""
    table = "| Guard | What it ensures | Module and test suites |\n|---|---|---|\n"
    for name, guard in GUARDS.items():
        suite = ", ".join(dict.fromkeys(re.findall(r"(?:^|:)(\w+)\.", guard.tests)))
        table += f"| {name} | {guard.ensures} | {guard.module}, {suite or guard.tests} |\n"
    return re.sub(r"\| Guard \|.*?\n\n", lambda _: table + "\n", page, count=1, flags=re.S)


def run(program: pathlib.Path, tests: str, guard: str | None, seconds: float = WAIT_SECONDS) -> subprocess.CompletedProcess:
    environment = {**os.environ, "CAIRN_MUTANT": guard} if guard else os.environ
    return subprocess.run([program, f"--gtest_filter={tests}", "--gtest_brief=1"], env=environment,
                          capture_output=True, text=True, timeout=seconds, check=False)


def passes_without(program: pathlib.Path, tests: str, guard: str, seconds: float) -> bool:
    """Code without a guard may also loop forever, which fails its tests."""
    try:
        return run(program, tests, guard, seconds).returncode == 0
    except subprocess.TimeoutExpired:
        return False


def test_every_guard_is_listed():
    assert guards_in_code() - GUARDS.keys() == set()


def test_the_page_lists_the_guards():
    page = PAGE.read_text(encoding="utf-8")
    if os.environ.get("CAIRN_WRITE_GUARDS"):
        PAGE.write_text(page := with_table(page), encoding="utf-8")
    assert with_table(page) == page, f"the table of {PAGE.name} is out of date: run this test with CAIRN_WRITE_GUARDS=1"


@pytest.fixture(scope="module")
def programs():
    return {path.name: path for path in (BUILD / "tests").rglob("cairn_*_tests")}


SIMULATED = [name for name, guard in GUARDS.items() if guard.module == "simulation"]
FIRST_SEEDS = {"U16": 64}  # few seeds find this guard, and a search from seed 1 takes minutes


@NEEDS_MUTANTS
@pytest.mark.staged
@pytest.mark.seconds(200)
@pytest.mark.parametrize("guard", SIMULATED)
def test_a_simulated_run_fails_without_the_guard(guard):
    command = [BUILD / "tests/simulation/cairn_simulate", "--kind", GUARDS[guard].tests, "--seeds", "40", "--seconds", "15",
               "--first", str(FIRST_SEEDS.get(guard, 1)), "--twice", "0", "--until-found", "--mutant", guard]
    done = subprocess.run(command, capture_output=True, text=True, timeout=4 * WAIT_SECONDS, check=False)
    assert done.returncode == 1 and " broke (" in done.stdout + done.stderr, done.stdout + done.stderr


@NEEDS_MUTANTS
@pytest.mark.staged
@pytest.mark.seconds(200)
@pytest.mark.parametrize("guard", [name for name in GUARDS if name not in SIMULATED])
def test_the_listed_tests_fail_without_the_guard(programs, guard):
    _, module, tests = GUARDS[guard]
    program = programs[f"cairn_{module}_tests"]
    began = time.monotonic()
    whole = run(program, tests, None)
    assert whole.returncode == 0 and "] 0 tests" not in whole.stdout, f"{module} {tests} does not pass with the guard"
    assert not passes_without(program, tests, guard, seconds=10 + 10 * (time.monotonic() - began))
