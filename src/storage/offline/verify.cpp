// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/index.hpp>
#include <cairn/log/journal_format.hpp>
#include <cairn/log/missing_segments.hpp>
#include <cairn/log/names.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/storage/meta_properties.hpp>
#include <cairn/storage/removed_records.hpp>
#include <cairn/storage/verify.hpp>

#include "log/lost_segment.hpp"
#include "log/saved_start.hpp"
#include "log/segment_walk.hpp"
#include "log/transaction_index_sums.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/rebuild_marker.hpp"
#include "recovery/set_aside.hpp"
#include "verify_checkpoints.hpp"
#include "verify_segment.hpp"

namespace cairn::storage {

using log::FileKind;
using log::FileState;

namespace {

bool any_damage(const std::vector<Finding>& findings) {
  return std::ranges::any_of(
      findings, [](const Finding& finding) { return finding.severity == Severity::damage; });
}

/// One partition's files, in turn.
struct PartitionCheck {
  Environment& environment;
  PartitionFindings& report;
  Checkpointed checkpointed;
  std::set<std::string> names;
  std::vector<Offset> bases, snapshots;
  std::set<Offset> orphans, let_go;  // bases of indexes without a .log, and of .deleted segments
  std::vector<Loss> gaps;            // between segments
  log::SegmentList closed, listed;   // as found, and by the log's list if that is current
  VerifyState state;

  PartitionCheck(Environment& with, PartitionFindings& into, Checkpointed known)
      : environment(with), report(into), checkpointed(known) {}

  bool of_metadata() const { return report.directory.ends_with(log::metadata_log_directory); }
  std::string path(std::string_view name) const {
    return report.directory + "/" + std::string(name);
  }
  void say(std::string_view name, Severity severity, std::string what) {
    report.findings.push_back({path(name), severity, std::move(what)});
  }
  /// Records are gone; recovery has to look from the segment `base` on.
  void note_missing(Offset base) {
    report.incomplete = true;
    report.first_damaged = std::min(report.first_damaged.value_or(base), base);
  }

  void sort_names();
  runtime::Task<> check_metadata();
  runtime::Task<> check_epochs();
  runtime::Task<> check_producers();
  runtime::Task<> check_segments();
  void check_orphans();
  void check_start();
  runtime::Task<> read_segment_list();
  void judge_gaps();
  void check_end();
};

void PartitionCheck::sort_names() {
  for (const std::string& name : names) {
    const auto file = log::parse_file_name(name);
    if (!file) {
      const auto snapshot = log::parse_snapshot_file_name(name);
      if (snapshot) report.snapshot_end = std::max(report.snapshot_end, snapshot->end_offset);
      const bool known =
          name == log::file_names::leader_epochs || name == log::file_names::partition_metadata ||
          name == "quorum-state" || name == log::segment_list_name || name == saved_start_name ||
          name == transaction_index_sums_name || name == log::backlog_marker || snapshot;
      if (name.ends_with(unfinished_suffix)) {
        say(name, Severity::note, "is left over from an interrupted run");
      } else if (parse_loss_marker(name)) {
        say(name, Severity::note,
            "records may be missing: the replica must catch up with a leader");
      } else if (parse_removal_marker(name)) {
        say(name, Severity::note,
            "a repair has removed these offsets: the broker fetches them from another replica");
      } else if (parse_rebuild_marker(name)) {
        say(name, Severity::note, "a rebuild was interrupted: the next start empties the log");
      } else if (is_discarded_file(name)) {
        say(name, Severity::note, "is kept until the replica has been rebuilt");
      } else if (parse_missing_marker(name)) {
        say(name, Severity::note, "a segment was lost: the replica must be rebuilt from a leader");
      } else if (!known) {
        say(name, Severity::note, "is not a known log file");
      }
    } else if (file->state != FileState::live) {
      say(name, Severity::note, "is left over from an interrupted deletion or compaction");
      if (file->state == FileState::deleted) let_go.insert(file->offset);
      // The checkpoint is written after the first swap, which may have left gaps already.
      if (file->state == FileState::swap) state.compacted = true;
    } else if (file->kind == FileKind::segment) {
      bases.push_back(file->offset);
    } else if (file->kind == FileKind::producer_snapshot) {
      snapshots.push_back(file->offset);
    } else if (!names.contains(log::file_name(file->offset, FileKind::segment))) {
      orphans.insert(file->offset);
    }
  }
  std::ranges::sort(bases);
  std::ranges::sort(snapshots);
}

runtime::Task<> PartitionCheck::check_metadata() {
  const std::string_view name = log::file_names::partition_metadata;
  if (!names.contains(std::string(name))) {
    say(name, Severity::damage, "is missing: the partition's topic ID is unknown");
    co_return;
  }
  const auto content = co_await runtime::read_file(environment.disk, path(name));
  const auto id = content ? log::decode_partition_metadata(*content)
                          : Result<TopicId>(std::unexpected(content.error()));
  if (!id) say(name, Severity::damage, id.error().why);
}

runtime::Task<> PartitionCheck::check_epochs() {
  const std::string_view name = log::file_names::leader_epochs;
  if (!names.contains(std::string(name))) {
    // A log that holds nothing yet may have none.
    state.epochs = log::EpochCache();
    co_return;
  }
  const auto content = co_await runtime::read_file(environment.disk, path(name));
  if (content && content->empty()) {  // as Kafka leaves it in a partition without records
    state.epochs = log::EpochCache();
    co_return;
  }
  const auto entries = content
                           ? log::decode_epoch_checkpoint(*content)
                           : Result<std::vector<log::EpochEntry>>(std::unexpected(content.error()));
  if (entries) {
    state.epochs = log::EpochCache(*entries);
    co_return;
  }
  say(name, Severity::damage, entries.error().why);
  if (!bases.empty()) report.first_damaged = bases.front();
}

runtime::Task<> PartitionCheck::check_producers() {
  state.producers_known = !bases.empty() && bases.front() == Offset(0);
  for (const Offset at : snapshots) {
    const std::string name = log::file_name(at, FileKind::producer_snapshot);
    const auto content = co_await runtime::read_file(environment.disk, path(name));
    const auto entries =
        content ? log::decode_producer_snapshot(*content)
                : Result<std::vector<log::ProducerEntry>>(std::unexpected(content.error()));
    if (!entries) {
      say(name, Severity::damage, entries.error().why);
      if (!bases.empty()) {
        // The batches behind the snapshot before it tell what it should have held.
        const auto above = std::ranges::upper_bound(bases, at);
        const Offset base = above == bases.begin() ? bases.front() : *(above - 1);
        report.first_damaged = std::min(report.first_damaged.value_or(base), base);
      }
    } else if (!bases.empty() && at == bases.front()) {
      state.producers.load(*entries, at, 0);
      state.producers_known = true;
    }
  }
}

runtime::Task<> PartitionCheck::check_segments() {
  state.compacted |= checkpointed.clean_point != no_offset;
  state.flushed = checkpointed.stopped_clean ? Offset(INT64_MAX) : checkpointed.flushed;
  state.known_end = std::max(checkpointed.end, snapshots.empty() ? Offset(0) : snapshots.back());
  for (std::size_t i = 0; i < bases.size(); ++i) {
    const Offset base = bases[i];
    if (i > 0 && base < state.next_offset) {
      say(log::file_name(base, FileKind::segment), Severity::damage,
          fmt::format("begins at offset {}, but the previous segment ends at {}", base,
                      state.next_offset - 1));
    } else if (i > 0 && base > state.next_offset) {
      Loss* open = report.losses.empty() ? nullptr : &report.losses.back();
      if (open && open->segment == bases[i - 1] && open->to == state.size) {
        open->next = base;
      } else {
        gaps.push_back({.segment = bases[i - 1],
                        .from = state.size,
                        .to = state.size,
                        .first = state.next_offset,
                        .next = base,
                        .epoch = state.epoch});
      }
    }
    const Offset next_base = i + 1 < bases.size() ? bases[i + 1] : no_offset;
    SegmentCheck segment(environment, report, state, base, next_base);
    co_await segment.run(names);
    report.log_end = state.next_offset;
    if (next_base != no_offset) closed.sizes[base] = state.size;
  }
}

/// Indexes without their .log. A crash leaves such only at the log's end, and where segments were
/// let go.
void PartitionCheck::check_orphans() {
  for (const Offset base : orphans) {
    const std::string name = log::file_name(base, FileKind::segment);
    if (let_go.contains(base) || (base > bases.back() && !checkpointed.stopped_clean)) {
      say(name, Severity::note, "is absent, but its indexes remain");
      continue;
    }
    say(name, Severity::damage, "is missing, but its indexes exist");
    const auto after = std::ranges::upper_bound(bases, base);
    const Offset before = after == bases.begin() ? *after : *(after - 1);
    note_missing(before);
  }
}

/// The first leader epoch begins where the log does, or behind, once all is on the disk.
void PartitionCheck::check_start() {
  const auto first = state.epochs ? state.epochs->earliest() : std::nullopt;
  if (!checkpointed.stopped_clean || !first || first->start_offset >= bases.front()) return;
  if (checkpointed.log_start.value_or(bases.front()) < bases.front()) return;  // in remote storage
  say(log::file_name(bases.front(), FileKind::segment), Severity::damage,
      fmt::format("is the first segment, but the leader epochs begin at offset {}: earlier "
                  "segments are missing",
                  first->start_offset));
  note_missing(bases.front());
}

runtime::Task<> PartitionCheck::read_segment_list() {
  const std::string_view name = log::segment_list_name;
  if (!names.contains(std::string(name))) co_return;
  const auto content = co_await runtime::read_file(environment.disk, path(name));
  if (!content) {
    say(name, Severity::damage, content.error().why);
    co_return;
  }
  const auto list = log::decode_segment_list(*content);
  if (!list) {  // the file is not flushed, so a power loss explains this
    say(name, Severity::note, "is invalid: a lost segment cannot be told from compaction");
    co_return;
  }
  closed.clean_point = checkpointed.clean_point;
  if (log::is_current(*list, closed)) listed = *list;
}

/// A gap is compaction's, unless the log was never compacted or its list had records there. So is
/// one that its segment could not have filled.
void PartitionCheck::judge_gaps() {
  for (const Loss& gap : gaps) {
    if (state.compacted && !log::lists_more(listed, closed, gap.segment, gap.next)) continue;
    if (!log::reaches(gap.segment, gap.next - 1)) continue;
    report.findings.push_back(
        {.file = path(log::file_name(gap.segment, FileKind::segment)),
         .what = fmt::format("offsets {} to {} are missing after this segment", gap.first,
                             gap.next - 1),
         .position = gap.from,
         .offset = gap.first});
    note_missing(gap.segment);
    report.losses.push_back(gap);
  }
  std::ranges::sort(report.losses, {},
                    [](const Loss& loss) { return std::pair(loss.segment, loss.from); });
}

void PartitionCheck::check_end() {
  // The metadata log has flushed what is below one, whatever ended its last life.
  const bool certain = checkpointed.stopped_clean || of_metadata();
  for (const Offset at : snapshots) {
    if (at <= report.log_end) continue;
    say(log::file_name(at, FileKind::producer_snapshot),
        certain ? Severity::damage : Severity::note,
        fmt::format("is beyond the log end offset {}", report.log_end));
    if (certain) note_missing(bases.back());
  }
  if (report.snapshot_end <= report.log_end) return;
  say(log::file_name(bases.back(), FileKind::segment), Severity::damage,
      fmt::format("ends the log at offset {}, but a snapshot covers offsets up to {}",
                  report.log_end, report.snapshot_end));
  note_missing(bases.back());
}

}  // namespace

bool PartitionFindings::damaged() const { return any_damage(findings); }

bool DirectoryFindings::damaged() const {
  return any_damage(findings) || std::ranges::any_of(partitions, &PartitionFindings::damaged);
}

namespace {

runtime::Task<Result<PartitionFindings>> check_partition(Environment& environment,
                                                         std::string directory,
                                                         Checkpointed checkpointed) {
  PartitionFindings report;
  report.directory = directory;
  CO_TRY(const auto entries, co_await environment.disk.list(directory));
  PartitionCheck check(environment, report, checkpointed);
  for (const runtime::DirectoryEntry& entry : entries) {
    if (entry.is_directory) {
      check.say(entry.name, Severity::note, "is an unexpected directory");
    } else {
      check.names.insert(entry.name);
    }
  }
  check.sort_names();
  if (check.bases.empty()) {
    report.findings.push_back({directory, Severity::damage, "contains no segment"});
    if (report.snapshot_end > Offset(0)) check.note_missing(report.snapshot_end);
    co_return report;
  }
  report.bases = check.bases;
  report.log_start = report.log_end = check.bases.front();
  co_await check.check_metadata();
  co_await check.check_epochs();
  co_await check.check_producers();
  check.check_orphans();
  check.check_start();
  co_await check.check_segments();
  co_await check.read_segment_list();
  check.judge_gaps();
  check.check_end();
  co_return report;
}

}  // namespace

runtime::Task<Result<PartitionFindings>> verify_partition(Environment& environment,
                                                          std::string directory) {
  Checkpoints checkpoints;
  co_await checkpoints.read(environment.disk, runtime::parent_directory(directory));
  const Checkpointed known = checkpoints.of(directory);
  CO_TRY(PartitionFindings report, co_await check_partition(environment, directory, known));
  if (report.log_end != no_offset && known.end > std::max(report.log_end, known.journal_end)) {
    report.findings.push_back(
        {.file = directory,
         .what = fmt::format("the log ends at offset {}, but the checkpoint files record offset {}",
                             report.log_end, known.end),
         .offset = report.log_end});
  }
  co_return report;
}

// ---- a log directory ----

namespace {

struct DirectoryCheck {
  Environment& environment;
  std::string directory;
  DirectoryFindings& report;
  const Checkpoints& checkpoints;

  std::string path(std::string_view name) const { return directory + "/" + std::string(name); }
  void say(std::string_view name, Severity severity, std::string what) {
    report.findings.push_back({path(name), severity, std::move(what)});
  }

  runtime::Task<> check_identity();
  runtime::Task<> check_snapshot(std::string file);
  runtime::Task<> check_metadata_log();
  runtime::Task<> check_checkpoint(std::string_view name);
};

runtime::Task<> DirectoryCheck::check_identity() {
  const std::string_view name = log::file_names::meta_properties;
  const auto content = co_await runtime::read_file(environment.disk, path(name));
  if (!content) {
    say(name, Severity::damage, content.error().why);
    co_return;
  }
  const auto meta = decode_meta_properties(*content);
  if (!meta) say(name, Severity::damage, meta.error().why);
}

/// Entries must be of partitions that are there, and not beyond their logs.
runtime::Task<> DirectoryCheck::check_checkpoint(std::string_view name) {
  const auto content = co_await runtime::read_file(environment.disk, path(name));
  if (!content) {
    if (!runtime::is_not_found(content.error())) say(name, Severity::damage, content.error().why);
    co_return;
  }
  const auto entries = log::decode_offset_checkpoint(*content);
  if (!entries) {
    say(name, Severity::damage, entries.error().why);
    co_return;
  }
  std::map<std::string, const PartitionFindings*, std::less<>> known;
  for (const PartitionFindings& partition : report.partitions) {
    known[partition.directory.substr(directory.size() + 1)] = &partition;
  }
  for (const log::PartitionOffset& entry : *entries) {
    const auto at = known.find(log::directory_name(entry.partition));
    if (at == known.end()) {
      say(name, Severity::note,
          fmt::format("lists {}, which is not in this directory", entry.partition));
    } else if (at->second->log_end != no_offset && entry.offset > at->second->log_end) {
      const bool may_grow = entry.offset <= checkpoints.of(at->first).journal_end;
      say(name, may_grow ? Severity::note : Severity::damage,
          fmt::format("records offset {} for {}, whose log ends at {}{}", entry.offset,
                      entry.partition, at->second->log_end,
                      may_grow ? " until the journal is replayed" : ""));
    }
  }
}

/// Framing and checksums; what the records say is the controller's.
runtime::Task<> DirectoryCheck::check_snapshot(std::string file) {
  auto opened = co_await environment.disk.open(file, runtime::OpenMode::read);
  const auto size =
      opened ? co_await (*opened)->size() : Result<std::uint64_t>(std::unexpected(opened.error()));
  if (!size) {
    report.findings.push_back({file, Severity::damage, size.error().why});
    co_return;
  }
  SegmentWalk walk(environment, *std::move(opened), Offset(0), 0, *size);
  bool sound = true, closed = false;
  Offset next{0};
  Result<bool> more = true;
  while (sound && more && *more) {
    while (const auto batch = walk.next()) {
      sound = batch->crc_matches() && batch->base_offset() >= next;
      next = batch->next_offset();
      closed = batch->is_control();  // header first, footer last
      if (!sound) break;
    }
    if (sound) more = co_await walk.fill();
  }
  if (!sound || walk.position() != *size) {
    report.findings.push_back({file, Severity::damage, "the snapshot has a corrupt batch",
                               sound ? walk.position() : walk.batch_position()});
  } else if (!closed) {
    report.findings.push_back({file, Severity::damage, "the snapshot has no footer", *size});
  }
}

runtime::Task<> DirectoryCheck::check_metadata_log() {
  const auto first = co_await environment.disk.stat(path(log::file_names::bootstrap));
  if (first && first->exists) co_await check_snapshot(path(log::file_names::bootstrap));
  const auto entries = co_await environment.disk.list(path(log::metadata_log_directory));
  if (!entries) co_return;
  for (const runtime::DirectoryEntry& entry : *entries) {
    if (log::parse_snapshot_file_name(entry.name)) {
      co_await check_snapshot(path(log::metadata_log_directory) + "/" + entry.name);
    }
  }
}

}  // namespace

runtime::Task<Result<DirectoryFindings>> verify_log_directory(Environment& environment,
                                                              std::string directory) {
  DirectoryFindings report;
  CO_TRY(const auto entries, co_await environment.disk.list(directory));
  Checkpoints checkpoints;
  co_await checkpoints.read(environment.disk, directory);
  DirectoryCheck check{environment, directory, report, checkpoints};
  co_await check.check_identity();
  for (const runtime::DirectoryEntry& entry : entries) {
    if (!entry.is_directory || entry.name == "remote-log-index-cache" ||
        entry.name == "lost+found" || entry.name == log::journal_marker) {
      continue;
    }
    const auto name = log::parse_directory_name(entry.name);
    if (!name) {
      check.say(entry.name, Severity::damage,
                "is not a partition directory: the node will not start");
    } else if (name->state != log::DirectoryState::live) {
      check.say(entry.name, Severity::note, "is a deleted, stray or future replica: not checked");
    } else {
      CO_TRY(PartitionFindings partition,
             co_await check_partition(environment, check.path(entry.name),
                                      checkpoints.of(entry.name)));
      report.partitions.push_back(std::move(partition));
    }
  }
  co_await check.check_metadata_log();
  for (const log::Checkpoint kind : log::checkpoints) {
    co_await check.check_checkpoint(log::file_name(kind));
  }
  co_return report;
}

}  // namespace cairn::storage
