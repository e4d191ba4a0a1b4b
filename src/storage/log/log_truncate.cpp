// SPDX-License-Identifier: Apache-2.0
// The operations that shorten a log: truncation, a restart at another offset, advancing the log
// start, and retention. Each holds the writer's turn from its first read to its last write (L32).
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/partition_log.hpp>

#include "segment.hpp"

namespace cairn::storage {

// ---- from the end ----

namespace {

struct Truncating {
  explicit Truncating(std::shared_ptr<Segment> which) : segment(std::move(which)) {
    segment->zero_copy.is_being_truncated = true;
  }
  ~Truncating() { segment->zero_copy.is_being_truncated = false; }
  Truncating(const Truncating&) = delete;
  Truncating& operator=(const Truncating&) = delete;

  const std::shared_ptr<Segment> segment;
};

}  // namespace

runtime::Task<Result<>> PartitionLog::truncate_to(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (offset >= log_end_) {
    // A leader epoch that began here and has no records must not remain in a follower's log.
    if (epochs_.drop_unused(log_end_)) settlement_ = Settlement::behind;
    co_return Result<>();
  }
  CO_TRY(co_await release_journal(MUTANT("J9") ? 0 : journal().last_record));
  const Truncating truncating(files_.segments()[files_.index_of(offset)]);
  const auto detached =
      co_await truncating.segment->detach_from_sockets(files_.directory(), offset);
  if (!detached && runtime::is_no_space(detached.error())) co_return detached;
  if (!detached) co_return poison(detached.error(), "truncate");
  ++generation_;
  const Offset start = log_start_;
  const std::optional<Offset> clean_point = files_.clean_point();
  const Offset base = truncating.segment->base_offset;
  RecoveryPoint::Cut while_cut(recovery_point_, std::min(base, offset));
  CO_TRY(co_await lower_recovery_point(offset, while_cut));
  // Truncating to the first offset keeps the first segment, empty. Without a segment, a crash would
  // lose the log start offset.
  const bool anew = offset < files_.first_base();
  Result<> done = anew ? co_await restart_at(offset) : co_await truncate_segments(offset);
  if (done) done = co_await save_lowered(start, clean_point);
  if (!done) done = poison(done.error(), "truncate");
  co_return done;
}

runtime::Task<Result<>> PartitionLog::truncate_fully_and_start_at(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  CO_TRY(co_await release_journal(MUTANT("J9") ? 0 : journal().last_record));
  ++generation_;
  const Offset start = log_start_;
  const std::optional<Offset> clean_point = files_.clean_point();
  const Offset base = files_.first_base();
  RecoveryPoint::Cut while_cut(recovery_point_, std::min(base, offset));
  CO_TRY(co_await lower_recovery_point(base, while_cut));
  if (!on_disk_) {
    const Result<> made = co_await make_files();
    // Nothing has changed yet: a full disk may have room later.
    if (!made && runtime::is_no_space(made.error())) co_return made;
    if (!made) co_return poison(made.error(), "restart");
  }
  Result<> done = co_await restart_at(offset);
  if (done) done = co_await save_lowered(start, clean_point);
  if (!done) done = poison(done.error(), "restart");
  co_return done;
}

/// Lowers the checkpointed recovery point before anything above `cut` is removed. Otherwise, after
/// a crash, recovery would not verify the records that are appended there next. Followers mostly
/// truncate above the checkpoint, which needs no write.
runtime::Task<Result<>> PartitionLog::lower_recovery_point(Offset cut,
                                                           RecoveryPoint::Cut& while_cut) {
  if (recovery_point_.checkpointed() <= cut || !health_->save_recovery_points) {
    co_return Result<>();
  }
  CO_TRY(co_await health_->save_recovery_points());
  while_cut.note_checkpointed();
  co_return Result<>();
}

/// Saves the checkpoints after a truncation below the log start or the clean point. A stale log
/// start would hide new records after a restart, and a stale clean point would hide their
/// tombstones from the cleaner. On a full disk this is left to the next checkpoint.
runtime::Task<Result<>> PartitionLog::save_lowered(Offset start,
                                                   std::optional<Offset> clean_point) {
  Result<> saved;
  if (log_start_ < start && health_->save_log_starts) saved = co_await health_->save_log_starts();
  if (saved && files_.clean_point() != clean_point && health_->save_clean_points) {
    saved = co_await health_->save_clean_points();
  }
  if (!saved && !runtime::is_no_space(saved.error())) co_return saved;
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::truncate_segments(Offset offset) {
  logging::info("truncating: partition={} from={} to={}", partition_, log_end_, offset);
  settlement_ = Settlement::behind;
  CO_TRY(const Offset end, co_await files_.cut_from(offset));
  log_end_ = end;
  if (!MUTANT("L10")) ++generation_;  // a flush that began meanwhile saw the old end
  recovery_point_.cut_to(end);
  high_watermark_ = std::min(high_watermark_, end);
  if (log_start_ > end) log_start_ = end;
  epochs_.cut_from(end);
  co_await files_.drop_snapshots(end + 1, Offset(INT64_MAX));
  CO_TRY(co_await rebuild_producers(end));
  co_return co_await make_cut_durable();
}

runtime::Task<Result<>> PartitionLog::rebuild_producers(Offset end) {
  CO_TRY(co_await files_.rebuild(producers_, end));
  producers_.on_high_watermark(high_watermark_);
  co_return Result<>();
}

/// On a full disk the leader epochs are left to the next flush, which must write them. After a
/// crash before that, recovery drops the epochs beyond the log end.
runtime::Task<Result<>> PartitionLog::make_cut_durable() {
  const Result<> made = co_await make_durable(true);
  if (made || !runtime::is_no_space(made.error())) co_return made;
  co_return co_await environment_.disk.sync_directory(files_.directory());
}

runtime::Task<Result<>> PartitionLog::restart_at(Offset offset) {
  logging::info("resetting the log: partition={} end={} at={}", partition_, log_end_, offset);
  settlement_ = Settlement::behind;
  // Readers that run while the files are removed see the new log, which always has a segment.
  const std::shared_ptr<Segment> fresh = files_.fresh_segment(offset);
  LogFiles::Segments gone = files_.begin_with(fresh);
  epochs_.replace({});
  producers_.clear(offset);
  producers_.on_log_start(offset);
  log_start_ = log_end_ = high_watermark_ = offset;
  recovery_point_.restart_at(offset);
  if (!MUTANT("L10")) ++generation_;
  CO_TRY(co_await files_.clear(std::move(gone)));
  CO_TRY(co_await make_cut_durable());
  fresh->entry_synced = true;
  co_return Result<>();
}

// ---- from the start ----

namespace {

runtime::Task<Result<log::Retention>> due_for_retention(const PartitionLog& log) {
  constexpr std::int64_t unread = INT64_MAX;
  std::vector<log::SegmentAge> ages;
  for (const auto& segment : log.files().segments()) {
    ages.push_back({.base_offset = segment->base_offset,
                    .size = static_cast<std::int64_t>(segment->size),
                    .largest_timestamp = segment->size > 0 ? unread : no_timestamp});
  }
  const auto judge = [&] {
    return log::segments_to_delete(ages, log.log_start(), log.log_end(), log.high_watermark(),
                                   log.options().retention, log.environment().now_ms(),
                                   log.options().deletes_by_policy);
  };
  log::Retention retention = judge();
  // After startup the segments' ages must be read from disk, which delays appends. So, as in Kafka,
  // none is read beyond the first segment that is retained.
  const bool by_age = log.options().retention.retention_ms >= 0 && log.options().deletes_by_policy;
  for (std::size_t next = retention.segments;
       by_age && next < ages.size() && ages[next].largest_timestamp == unread;
       next = retention.segments) {
    const std::int64_t kept_from =
        log.environment().now_ms() - log.options().retention.retention_ms;
    CO_TRY(const std::int64_t timestamp, co_await log.files().segments()[next]->age_timestamp(
                                             log.files().directory(), kept_from));
    ages[next].largest_timestamp = std::min(timestamp, unread - 1);
    retention = judge();
  }
  co_return retention;
}

}  // namespace

runtime::Task<Result<>> PartitionLog::advance_log_start(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  if (offset > high_watermark_) {
    co_return fail(ErrorCode::offset_out_of_range, "the offset is above the high watermark");
  }
  if (offset > log_start_) set_log_start(offset);
  co_return Result<>();
}

runtime::Task<Result<std::size_t>> PartitionLog::delete_old_segments() {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  const Result<std::size_t> count = co_await retire_segments();
  if (count || !healthy() || runtime::is_no_space(count.error())) co_return count;
  co_return poison(count.error(), "retention");
}

/// REQUIRES: the writer's turn.
runtime::Task<Result<std::size_t>> PartitionLog::retire_segments() {
  CO_TRY(log::Retention retention, co_await due_for_retention(*this));
  if (retention.roll_active) {
    const Result<> rolled = co_await roll_active(log_end_);
    if (!rolled) {
      const bool frees_room = retention.segments > 1 && runtime::is_no_space(rolled.error());
      if (!frees_room) co_return std::unexpected(rolled.error());
      --retention.segments;  // deleting the older ones frees space for the roll
    }
  }
  CO_TRY(co_await delete_oldest(retention.segments, retention.reason));
  co_return retention.segments;
}

runtime::Task<Result<>> PartitionLog::delete_oldest(std::size_t count,
                                                    log::RetentionReason reason) {
  if (count == 0) co_return Result<>();
  const Offset start = files_.segments()[count]->base_offset;
  // A crash may bring a segment back, and a torn one would end the log before its successors.
  if (flushed() < start && durable() > flushed()) {
    CO_TRY(co_await flush_batches_to(start));
  }
  // Producer state outlives its batches (KIP-360), and needs a new snapshot: an older one may show
  // a transaction as open whose marker is deleted now. On a full disk the state is lost instead.
  CO_TRY(auto producers, co_await files_.producers_at(start));
  const Result<> settled = co_await files_.settle_producers(std::move(producers), start);
  if (!settled && !runtime::is_no_space(settled.error())) co_return settled;
  // The segments are removed and the log start advances without a suspension in between, so readers
  // get an out-of-range error. The files are removed afterwards.
  LogFiles::Segments gone = files_.take_first(count);
  if (start > log_start_) set_log_start(start);
  static constexpr const char* names[] = {"none", "time", "size", "log start"};
  logging::info("retention deleted segments: partition={} segments={} reason={} log_start={}",
                partition_, count, names[static_cast<std::size_t>(reason)], log_start_);
  CO_TRY(co_await files_.retire(std::move(gone)));
  co_await files_.drop_snapshots(Offset(0), start);
  co_return Result<>();
}

}  // namespace cairn::storage
