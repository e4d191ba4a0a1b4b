// SPDX-License-Identifier: Apache-2.0
#include "log_move.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/compaction_gaps.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/storage/log_tiers.hpp>

#include "journal/shard_journal.hpp"
#include "log/segment.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/set_aside.hpp"

namespace cairn::storage {

namespace {

constexpr std::size_t copied_at_once = std::size_t{1} << 20;
constexpr std::size_t most_unflushed = std::size_t{32} << 20;

/// In the copy, missing offsets would look like compaction, and would never be repaired. Corrupt
/// bytes need no such check: a read does not pass them.
Result<> check_nothing_missing(const PartitionLog& log) {
  for (const CorruptRange& range : log.damage().ranges()) {
    const Segment& segment = *log.files().segments()[log.files().index_of(range.segment)];
    if (!range.is_missing() || segment.damage.was_only_copy) continue;
    return fail(ErrorCode::corrupt_message,
                "records are missing from the log; move it again after its repair");
  }
  return {};
}

bool is_saved_file(std::string_view name) { return name.contains(saved_suffix); }
bool is_kept_file(std::string_view name) { return is_saved_file(name) || is_discarded_file(name); }

/// Without this, clients of the copy's device would wait for the whole of the copy's next flush.
runtime::Task<> write_back_in_background(PartitionLog& copy) {
  ShardJournal* const journal = copy.health().journal;
  if (journal == nullptr) co_return;
  const DeviceBudget::Step step = [&copy] { return copy.journal().write_back(copied_at_once); };
  co_await journal->in_background(step);
}

/// The copy of a tiered log needs the producers of the remote records. Without them, its
/// transaction index would omit the remote part of an aborted transaction.
runtime::Task<Result<>> restart_copy(PartitionLog& copy, PartitionLog& original, Offset at) {
  if (original.earliest() >= at) co_return co_await copy.truncate_fully_and_start_at(at);
  EarlierRecords earlier{.start = original.earliest(), .epochs = original.epochs()};
  earlier.epochs.truncate_from_end(at);
  PartitionLog::Tiers from(original), to(copy);
  CO_TRY(earlier.producers, co_await from.producers_at(at));
  co_return co_await to.restart_at(at, std::move(earlier));
}

}  // namespace

// ---- the copy ----

runtime::Task<Result<bool>> LogMove::catch_up(IoThrottle& throttle) {
  CO_TRY(co_await copy_->make_names_durable());     // so that the next start finds it
  CO_TRY(co_await copy_kept_files(is_saved_file));  // now, so that appends do not wait for them
  if (copy_->log_start() > log_->log_start()) {
    // A crash took back a deletion that the copy had followed.
    CO_TRY(co_await restart_copy(*copy_, *log_, log_->log_start()));
  }
  auto lag = log_->log_end() - copy_->log_end();
  bool is_gaining = true;  // a copy that is not would never finish within the device's budget
  for (std::size_t unflushed = 0;;) {
    const Offset end = log_->log_end();
    CO_TRY(co_await copy_some());
    unflushed += copied_;
    // A log that is written to without a pause is never quite caught up with.
    const bool close = copy_->log_end() >= end;
    if (close || unflushed >= most_unflushed) {  // what is left appends wait for, in take_over()
      CO_TRY(co_await copy_->flush());
      unflushed = 0;
      const auto earlier_lag = std::exchange(lag, log_->log_end() - copy_->log_end());
      is_gaining = is_gaining && lag < earlier_lag;
    } else if (is_gaining) {
      co_await write_back_in_background(*copy_);
    }
    if (close) co_return true;
    if (!co_await throttle.take(copied_)) co_return false;
  }
}

/// One read of the log, appended to the copy as a follower would.
runtime::Task<Result<>> LogMove::copy_some() {
  copied_ = 0;
  CO_TRY(co_await follow_truncation());
  const std::uint64_t generation = log_->generation();
  const Offset from = std::max(copy_->log_end(), log_->log_start());
  auto slice = co_await log_->read(
      {.offset = from, .max_bytes = copied_at_once, .bound = ReadBound::log_end});
  if (generation != log_->generation()) co_return Result<>();  // what was read may be gone
  if (!slice) {
    // The log start moved on while we read.
    if (slice.error().code == ErrorCode::offset_out_of_range) co_return Result<>();
    co_return std::unexpected(slice.error());
  }
  CO_TRY(check_nothing_missing(*log_));
  if (slice->records.empty()) {
    if (from < log_->log_end()) {
      co_return fail(ErrorCode::corrupt_message, "a batch is missing from the log");
    }
    if (copy_->log_end() == from) co_return Result<>();
    co_return co_await restart_copy(*copy_, *log_, from);  // all before it was deleted
  }
  BytesView records = slice->records.view();
  Bytes converted;
  if (record::holds_legacy(records)) {
    converted = co_await log_->converted(records);
    records = converted;
  }
  const auto first = record::BatchView::parse(records);
  if (!first) co_return fail(ErrorCode::corrupt_message, "a batch in the log cannot be read");
  if (may_miss_tombstones_ && log_->files().is_compacted() && !MUTANT("K9") &&
      log::end_of_gaps(records, from, log_->files().removal_bound())) {
    logging::info("removing records: directory={} reason=the copy may have missed tombstones",
                  copy_->directory());
    may_miss_tombstones_ = false;
    co_return co_await restart_copy(*copy_, *log_, log_->log_start());
  }
  CO_TRY(co_await copy_->health().check_room(log_->environment().disk, records.size()));
  // The cleaner may have left nothing where the log starts: the start stays where it is (I27).
  // If the log starts inside a batch, the copy takes that batch whole.
  const Offset start = std::min(first->base_offset(), from);
  if (copy_->log_end() <= log_->log_start() && copy_->log_end() != start) {
    CO_TRY(co_await restart_copy(*copy_, *log_, start));
  }
  const auto appended = co_await copy_->append_as_follower(records);
  if (!appended) co_return std::unexpected(appended.error());
  copied_ = slice->records.size();
  co_return Result<>();
}

/// What was cut off the log goes from the copy too: as a follower does with its leader (KIP-101,
/// KIP-279), back to where the last epoch that both have ends in either.
runtime::Task<Result<>> LogMove::follow_truncation() {
  while (generation_ != log_->generation()) {
    const std::uint64_t generation = log_->generation();
    Offset agreed = std::min(copy_->log_end(), log_->log_end());
    bool shared = true;
    if (const auto latest = copy_->epochs().latest()) {
      const log::EpochEnd end = log_->epoch_end(latest->epoch);
      shared = end.epoch == latest->epoch;
      // Of an epoch that the log has lost nothing is right. The one before it is looked at next.
      agreed = std::min(agreed, shared ? end.end_offset : latest->start_offset);
    }
    if (shared && agreed >= copy_->log_end()) {
      generation_ = generation;
      may_miss_tombstones_ = copy_->size() > 0;
    } else {
      CO_TRY(co_await copy_->truncate_to(agreed));
    }
  }
  co_return Result<>();
}

/// A file of the same name in the copy is replaced: it has nothing that the original lacks.
runtime::Task<Result<>> LogMove::copy_kept_files(bool (*is_wanted)(std::string_view name)) {
  if (!log_->on_disk() || MUTANT("STRAY5")) co_return Result<>();
  runtime::Disk& disk = log_->environment().disk;
  const auto entries = co_await disk.list(log_->directory());
  if (!entries && runtime::is_no_descriptor(entries.error()))
    co_return std::unexpected(entries.error());
  if (!entries) co_return log_->poison(entries.error(), "listing a partition's files");
  for (const runtime::DirectoryEntry& entry : *entries) {
    const std::string& name = entry.name;
    if (!is_wanted(name) || name.ends_with(unfinished_suffix) || kept_files_.contains(name))
      continue;
    std::string from = log_->files().path(name), to = copy_->files().path(name);
    CO_TRY(const runtime::FileStatus status, co_await disk.stat(from));
    if (!status.exists) continue;
    CO_TRY(co_await copy_->health().check_room(disk, status.size));
    CO_TRY(co_await keep_tail(disk, std::move(from), 0, std::move(to)));
    kept_files_.insert(name);
  }
  co_return Result<>();
}

// ---- the swap ----

runtime::Task<Result<>> LogMove::take_over(Names names,
                                           std::function<runtime::Task<Result<>>()> before_names) {
  PartitionLog::Step step = [&] { return swap(std::move(names), std::move(before_names)); };
  co_return co_await log_->while_standing_still(std::move(step));
}

/// REQUIRES: the writer's turn, so that the log's end stands still.
runtime::Task<Result<>> LogMove::make_whole() {
  do {
    CO_TRY(co_await copy_some());  // at least once: it looks for what was cut off
  } while (!caught_up());
  CO_TRY(co_await copy_->become_copy_of(*log_));
  CO_TRY(co_await copy_kept_files(is_kept_file));  // discarded ones need the loss marker first
  CO_TRY(
      co_await copy_kept_files([](std::string_view name) { return name == log::backlog_marker; }));
  PartitionLog::Tiers(*copy_).set_extent(log_->files().remote());
  co_return Result<>();
}

/// REQUIRES: the writer's turn of both logs.
runtime::Task<Result<>> LogMove::adopt_copy(std::string live) {
  runtime::Disk& disk = log_->environment().disk;
  Result<> named = co_await disk.rename(copy_->directory(), live);
  if (named) named = co_await disk.sync_directory(runtime::parent_directory(live));
  // Whether the name holds is not known. The log stays where it is, and goes on being the longer.
  if (!named) co_return copy_->poison(named.error(), "renaming a moved replica");
  log_->adopt(*copy_, std::move(live));
  co_return Result<>();
}

runtime::Task<Result<>> LogMove::swap(Names names,
                                      std::function<runtime::Task<Result<>>()> before_names) {
  runtime::Disk& disk = log_->environment().disk;
  CO_TRY(co_await make_whole());
  CO_TRY(co_await before_names());
  const std::string old_directory = log_->directory();
  DirectoryHealth& old_health = log_->health();
  // The copy writes its indexes in the background, which would fail once its directory is renamed.
  PartitionLog::Step step = [&] { return adopt_copy(std::move(names.live)); };
  CO_TRY(co_await copy_->while_standing_still(std::move(step)));
  Result<> gone = co_await disk.rename(old_directory, names.deleted);
  if (gone) gone = co_await disk.sync_directory(runtime::parent_directory(names.deleted));
  if (!gone) old_health.fail(gone.error(), "removing the source of a moved replica");
  co_return Result<>();
}

}  // namespace cairn::storage
