// SPDX-License-Identifier: Apache-2.0
#include "log_recovery.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/log/checkpoint.hpp>

#include "cleaner/cleaner_recovery.hpp"
#include "log/backlog_marker.hpp"
#include "log/log_truncation.hpp"
#include "log/segment_walk.hpp"
#include "missing_segments.hpp"
#include "rebuild_marker.hpp"
#include "recovery_checks.hpp"
#include "retired_segments.hpp"
#include "saved_epochs.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

void keep_aborts_of_placeholders(const LogFiles& files, std::vector<std::string>& orphans) {
  for (const auto& segment : files.segments()) {
    if (!segment->damage.is_placeholder) continue;
    std::erase(orphans, log::file_name(segment->base_offset, FileKind::transaction_index));
  }
}

void report_epoch_rebuild(const TopicPartition& partition,
                          const std::optional<log::EpochCache>& saved) {
  if (saved) {
    logging::info(
        "rebuilding the leader epochs below a log start offset that was not saved: partition={}",
        partition);
  } else {
    logging::warn(
        "the leader epoch checkpoint is lost, rebuilding it from the batches: partition={}",
        partition);
  }
}

}  // namespace

runtime::Task<Result<std::shared_ptr<PartitionLog>>> PartitionLog::open(Environment& environment,
                                                                        DirectoryHealth& health,
                                                                        OpenLog request) {
  TopicPartition partition = request.partition;
  LogRecovery recovery(environment, std::move(request));
  Aborts indexed;
  CO_TRY(LogState state, co_await recovery.run(indexed));
  std::shared_ptr<PartitionLog> log(
      new PartitionLog(environment, health, std::move(partition), std::move(state)));
  if (log->log_start_ > log->log_end_) {
    Truncation truncation(*log);
    CO_TRY(co_await truncation.restart_at(log->log_start_));
  }
  co_return co_await restore_abort_markers(std::move(log), std::move(indexed));
}

LogRecovery::LogRecovery(Environment& environment, OpenLog request)
    : environment_(environment),
      request_(std::move(request)),
      found_{.files = LogFiles(environment, request_.directory, request_.options),
             .topic_id = request_.topic_id,
             .producers = log::ProducerState(request_.options->producers),
             .recovery_point = RecoveryPoint(request_.recovery_point)} {}

runtime::Task<Result<LogState>> LogRecovery::run(Aborts& indexed) {
  CO_TRY(co_await read_directory());
  CO_TRY(co_await read_partition_metadata());
  CO_TRY(co_await finish_discard(environment_.disk, files_.directory(), names_));
  read_loss_marker(names_, files_.damage());
  if (names_.contains(log::backlog_marker)) co_await load_backlog(environment_.disk, files_);
  CO_TRY(const auto saved, co_await read_epoch_checkpoint(environment_.disk, files_, names_));
  if (saved) epochs_ = saved_epochs_ = *saved;
  CO_TRY(co_await read_segments());
  CO_TRY(co_await complete_epochs(saved));
  known_end_ = known_end();
  CleanEnd stopped{.end = found_.end};
  if (request_.clean_shutdown) {
    CO_TRY(stopped, co_await check_clean_end());
  }
  const bool clean = stopped.is_consistent;
  found_.end = stopped.end;
  if (clean) found_.recovery_point.set_flushed(found_.end);
  found_.start = std::max(request_.log_start, files_.first_base());
  if (clean && found_.start > found_.end) {  // no stop leaves it so
    logging::error(
        "ignoring a log start offset beyond the log end offset: partition={} start={} end={}",
        request_.partition, found_.start, found_.end);
    found_.start = files_.first_base();
  }
  if (!clean) {
    indexed = co_await read_indexed_aborts(environment_.disk, files_, request_);
    CO_TRY(co_await recover());
  }
  // Closing a log that was never written to syncs nothing.
  const bool durable = clean && found_.end > Offset(0) && !made_;
  found_.durable = {.directory = durable, .partition_metadata = durable};
  CO_TRY(check_end());
  const bool ends_early = known_end_ > std::max(found_.end, found_.start);
  if (request_.journal_corrupt || ends_early || stopped.has_wrong_epoch) {
    CO_TRY(co_await mark_loss(environment_.disk, request_, files_));
  }
  if (found_.start > found_.end) co_return std::move(found_);
  epochs_.truncate_from_end(found_.end + 1);
  const bool starts_remotely =
      request_.options->tiering.is_enabled && request_.log_start < found_.start && !MUTANT("U4");
  if (starts_remotely) files_.remote().start = request_.log_start;
  epochs_.truncate_from_start(starts_remotely ? request_.log_start : found_.start);
  found_.epochs = EpochCheckpoint(std::move(epochs_), saved_epochs_);
  CO_TRY(co_await drop_snapshots_beside_the_log());
  runtime::Task<Result<>> finish = clean ? finish_trusted() : finish_scanned();
  CO_TRY(co_await std::move(finish));
  co_return std::move(found_);
}

runtime::Task<Result<>> LogRecovery::drop_snapshots_beside_the_log() {
  cut_ = cut_ || (files_.snapshots().last() > found_.end);
  co_await files_.drop_snapshots(found_.end + 1, Offset(INT64_MAX));
  // What was cut must not come back with a power loss, once other batches stand in its place.
  if (cut_) {
    CO_TRY(co_await environment_.disk.sync_directory(files_.directory()));
  }
  co_await files_.drop_stray_snapshots();
  co_return Result<>();
}

runtime::Task<Result<>> LogRecovery::finish_trusted() {
  CO_TRY(co_await files_.rebuild(found_.producers, found_.end));
  found_.producers.on_high_watermark(found_.start);
  co_return co_await rebuild_missing_indexes();
}

runtime::Task<Result<>> LogRecovery::finish_scanned() {
  // Those up to the last segment's start were read or written by the scan.
  const Offset last = files_.snapshots().last();
  if (last > files_.active().base_offset) {
    CO_TRY(co_await files_.snapshots().read(files_.directory(), last));
  }
  if (as_settled_ && files_.snapshots().has(found_.end)) {
    found_.settlement = Settlement::written;
    files_.active().drop_written_indexes();
    files_.active().close_file();
  }
  co_return Result<>();
}

// ---- the directory ----

runtime::Task<Result<>> LogRecovery::read_directory() {
  runtime::Disk& disk = environment_.disk;
  auto entries = co_await disk.list(files_.directory());
  if (!entries) {
    if (!runtime::is_not_found(entries.error())) co_return std::unexpected(entries.error());
    made_ = true;
    co_return co_await disk.create_directory(files_.directory());
  }
  std::vector<std::string> names;
  bool leftovers = false;
  for (auto& entry : *entries) {
    if (entry.is_directory) continue;
    const auto file = log::parse_file_name(entry.name);
    leftovers |= file && file->state != log::FileState::live;
    const bool segment = file && file->kind == FileKind::segment;
    if (segment && file->state == log::FileState::deleted) let_go_.insert(file->offset);
    names.push_back(std::move(entry.name));
  }
  names_.insert(names.begin(), names.end());
  if (!leftovers) co_return Result<>();
  CO_TRY(co_await finish_retention());
  CO_TRY(co_await keep_transactions());
  CO_TRY(co_await settle_retired_segments(environment_.disk, request_, files_, let_go_, names_));
  co_return co_await finish_swaps(environment_, files_.directory(), names_);
}

/// The last segment that retention was letting go when a crash came, which keeps any of its
/// renames: one that ends where a .deleted one begins, with a hole before the next. Kafka's
/// truncation leaves .deleted segments too, and no such hole; its cleaner may leave both, below the
/// clean point.
runtime::Task<Result<Offset>> LogRecovery::last_retired() {
  std::set<Offset> live;
  for (const std::string& name : names_) {
    const auto file = log::parse_file_name(name);
    const bool segment = file && file->kind == FileKind::segment;
    if (segment && file->state == log::FileState::live) live.insert(file->offset);
  }
  if (live.empty() || request_.options->cleaning.compact) co_return no_offset;
  for (auto above = std::prev(live.end()); above != live.begin(); --above) {
    const Offset base = *std::prev(above);
    const auto gone = let_go_.upper_bound(base);
    if (gone == let_go_.end() || *gone >= *above) continue;
    if (base < request_.clean_point.value_or(no_offset)) break;
    std::string name = files_.path(log::file_name(base, FileKind::segment));
    CO_TRY(const Offset end, co_await end_of_segment(environment_, std::move(name), base));
    if (end == *gone) co_return base;
  }
  co_return no_offset;
}

/// All up to there get the name that they were to have, for good before any .deleted file goes: a
/// second crash must not leave some of them in front of a hole that nothing tells of.
runtime::Task<Result<>> LogRecovery::finish_retention() {
  CO_TRY(const Offset last, co_await last_retired());
  if (last == no_offset) co_return Result<>();
  logging::warn("resuming a segment deletion interrupted by a crash: file={}",
                files_.path(log::file_name(last, FileKind::segment)));
  const std::set<std::string, std::less<>> names = names_;
  for (const std::string& name : names) {
    const auto file = log::parse_file_name(name);
    if (!file || file->state != log::FileState::live || file->offset > last ||
        file->kind == FileKind::producer_snapshot) {
      continue;
    }
    const std::string gone = log::file_name(file->offset, file->kind, log::FileState::deleted);
    CO_TRY(co_await environment_.disk.rename(files_.path(name), files_.path(gone)));
    names_.erase(name);
    names_.insert(gone);
    let_go_.insert(file->offset);
  }
  co_return co_await environment_.disk.sync_directory(files_.directory());
}

/// A power loss in the middle of retention may bring a segment back, and not the name of its
/// transaction index, without which aborted records would pass for committed (I8).
runtime::Task<Result<>> LogRecovery::keep_transactions() {
  const std::set<std::string, std::less<>> names = names_;
  for (const std::string& name : names) {
    const auto file = log::parse_file_name(name);
    if (!file || file->state != log::FileState::deleted ||
        file->kind != FileKind::transaction_index || !has_file(file->offset, FileKind::segment) ||
        has_file(file->offset, FileKind::transaction_index)) {
      continue;
    }
    const std::string live = log::file_name(file->offset, FileKind::transaction_index);
    CO_TRY(co_await environment_.disk.rename(files_.path(name), files_.path(live)));
    names_.erase(name);
    names_.insert(live);
  }
  co_return Result<>();
}

runtime::Task<Result<>> LogRecovery::read_partition_metadata() {
  if (request_.identified) co_return Result<>();
  if (names_.contains(log::file_names::partition_metadata)) {
    std::string name = files_.path(log::file_names::partition_metadata);
    CO_TRY(const Bytes content, co_await runtime::read_file(environment_.disk, std::move(name)));
    if (const auto id = log::decode_partition_metadata(content)) {
      if (request_.topic_id && *request_.topic_id != *id) {
        co_return fail(ErrorCode::inconsistent_topic_id,
                       "partition.metadata has a different topic ID");
      }
      found_.topic_id = *id;
      co_return Result<>();
    }
  }
  if (found_.topic_id) co_return co_await write_partition_metadata();
  co_return Result<>();
}

runtime::Task<Result<>> LogRecovery::write_partition_metadata() {
  std::string name = files_.path(log::file_names::partition_metadata);
  Bytes content = log::encode_partition_metadata(required(found_.topic_id));
  made_ = true;  // it is synced with the first flush
  co_return co_await runtime::write_file(environment_.disk, std::move(name), std::move(content),
                                         Durability::written);
}

/// A roll does not flush its snapshot, so a power loss can leave the file empty, also where no scan
/// reads it. `cairn log verify` would report that file as corrupt until its segment is deleted.
runtime::Task<Result<bool>> LogRecovery::is_unwritten_snapshot(std::string name, Offset offset) {
  if (request_.clean_shutdown || !has_file(offset, FileKind::segment)) co_return false;
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(files_.path(name)));
  co_return status.size == 0;
}

runtime::Task<Result<>> LogRecovery::read_segments() {
  std::vector<std::string> orphans;
  for (const std::string& name : names_) {
    const auto file = log::parse_file_name(name);
    if (!file || file->state != log::FileState::live) continue;
    if (file->kind == FileKind::producer_snapshot) {
      CO_TRY(const bool is_lost, co_await is_unwritten_snapshot(name, file->offset));
      is_lost ? orphans.push_back(name) : files_.snapshots().note(file->offset);
    } else if (file->kind != FileKind::segment) {
      if (!has_file(file->offset, FileKind::segment)) orphans.push_back(name);
    } else {
      CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(files_.path(name)));
      auto segment = std::make_shared<Segment>(environment_, file->offset, status.size);
      segment->created_ms = to_timestamp(status.modified);
      segment->jitter_ms = log::roll_jitter(request_.options->roll, environment_.random());
      segment->entry_synced = request_.clean_shutdown;
      segment->rolled = segment->damage.has_unchecked_end = true;
      segment->damage.has_unchecked_age = true;
      segment->damage.was_only_copy =
          request_.only_copy && request_.partition.topic != log::metadata_topic_name;
      segment->has_transaction_index = has_file(file->offset, FileKind::transaction_index);
      files_.add(std::move(segment));
    }
  }
  MissingSegments missing(environment_, request_, files_, names_);
  CO_TRY(co_await missing.find(saved_epochs_, let_go_));
  keep_aborts_of_placeholders(files_, orphans);
  if (names_.contains(unfinished_copy)) orphans.emplace_back(unfinished_copy);
  for (const std::string& name : orphans) {
    CO_TRY(co_await environment_.disk.remove(files_.path(name)));
  }
  if (files_.segments().empty()) {
    CO_TRY(co_await add_first_segment(request_.log_start));
  }
  // What lay between such a snapshot and the log's first batch is no longer known.
  co_await files_.drop_snapshots(Offset(0), files_.first_base());
  files_.segments().back()->rolled = false;
  if (!request_.clean_shutdown)
    files_.segments().back()->cuts.made = 1;  // perhaps, before the crash
  co_return Result<>();
}

/// The log reached at least so far: the recovery point says what was flushed, the high watermark
/// what was committed, the snapshot of a clean stop where it ended.
Offset LogRecovery::known_end() const {
  const Offset known = std::max(request_.recovery_point, request_.high_watermark);
  const bool told = request_.clean_shutdown || counts_missing();
  return told ? std::max(known, files_.snapshots().last()) : known;
}

Result<> LogRecovery::check_end() const {
  if (known_end_ <= std::max(found_.end, found_.start)) return {};
  const Segment& last = *files_.segments().back();
  if (counts_missing()) return refuse_missing(last, found_.end, known_end_);
  logging::error("the log ends early: file={} offsets {} to {} are missing",
                 last.path(files_.directory(), FileKind::segment), found_.end, known_end_ - 1);
  return {};
}

std::unexpected<Error> LogRecovery::refuse_missing(const Segment& before, Offset from,
                                                   Offset end) const {
  *request_.loss = fmt::format("{}: offsets {} to {} are missing after this segment",
                               before.path(files_.directory(), FileKind::segment), from, end - 1);
  return fail(ErrorCode::corrupt_message, "records are missing");
}

runtime::Task<Result<>> LogRecovery::add_first_segment(Offset base) {
  const std::shared_ptr<Segment> fresh = files_.fresh_segment(base);
  files_.add(fresh);
  std::string name = fresh->path(files_.directory(), FileKind::segment);
  CO_TRY(auto file, co_await environment_.disk.open(std::move(name), runtime::OpenMode::create));
  co_return co_await file->truncate(0);
}

runtime::Task<Result<>> LogRecovery::complete_epochs(std::optional<log::EpochCache> saved) {
  CO_TRY(request_.log_start, co_await confirmed_start(environment_, request_, files_, saved));
  bool known = saved.has_value();
  const bool empty = files_.segments().size() == 1 && files_.segments().front()->size == 0;
  if (known && !request_.clean_shutdown) {
    CO_TRY(known, co_await epochs_cover_start(environment_, files_, epochs_, request_.log_start));
  }
  // They are written with the first flush; what was never flushed is scanned.
  const bool all_scanned =
      !request_.clean_shutdown && request_.recovery_point <= files_.first_base();
  if (known || empty || all_scanned) co_return Result<>();
  report_epoch_rebuild(request_.partition, saved);
  co_return co_await rebuild_epochs();
}

/// Reads, and cuts nothing: what is flushed is not to be judged here.
runtime::Task<Result<>> LogRecovery::rebuild_epochs() {
  epochs_.clear();
  for (const auto& segment : files_.segments()) {
    if (!request_.clean_shutdown && segment->base_offset > request_.recovery_point) break;
    CO_TRY(auto file, co_await segment->file(files_.directory()));
    SegmentWalk walk(environment_, std::move(file), segment->base_offset, 0, segment->size);
    bool more = true;
    while (more) {
      while (const auto batch = walk.next()) {
        if (batch->leader_epoch() == no_epoch) continue;
        epochs_.assign(batch->leader_epoch(), batch->base_offset());
      }
      CO_TRY(co_await yield_or_give_up());
      CO_TRY(more, co_await walk.fill());
    }
    if (segment != files_.segments().back()) {
      segment->damage.needs_check = !walk.is_complete();
      segment->close_file();
    }
  }
  co_return Result<>();
}

// ---- after a clean stop ----

/// A follower that reports too high a last epoch would keep the records that its leader lacks.
runtime::Task<Result<CleanEnd>> LogRecovery::check_clean_end() {
  CO_TRY(const CleanEnd found,
         co_await read_clean_end(environment_, request_, files_, epochs_, known_end_));
  if (!found.has_wrong_epoch || request_.only_copy) co_return found;
  CO_TRY(const bool is_raised,
         co_await has_raised_entry(environment_, files_, epochs_, found.end - 1, found.epoch));
  if (!is_raised) co_return found;
  logging::warn("rebuilding the leader epochs from the batches: partition={}", request_.partition);
  CO_TRY(co_await rebuild_epochs());
  co_return found;
}

runtime::Task<Result<>> LogRecovery::rebuild_missing_indexes() {
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  for (const auto& segment : segments) {
    if (segment->size == 0 || (has_file(segment->base_offset, FileKind::offset_index) &&
                               has_file(segment->base_offset, FileKind::time_index))) {
      continue;
    }
    CO_TRY(co_await segment->indexes(files_.directory()));
    const Result<> spilled = co_await segment->spill(files_.directory(), Durability::synced);
    if (!spilled && !runtime::is_no_space(spilled.error())) co_return spilled;
    segment->drop_written_indexes();
  }
  co_return Result<>();
}

}  // namespace cairn::storage
