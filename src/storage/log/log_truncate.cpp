// SPDX-License-Identifier: Apache-2.0
// The operations that shorten a log from its end: truncation, and a restart at another offset. Each
// holds the writer's turn from its first read to its last write (L32).
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/partition_log.hpp>

#include "directories/ballast.hpp"
#include "log_truncation.hpp"
#include "segment.hpp"

namespace cairn::storage {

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
  Truncation truncation(*this);
  co_return co_await truncation.to(offset);
}

runtime::Task<Result<>> PartitionLog::truncate_fully_and_start_at(Offset offset) {
  const auto turn = co_await writer_.begin();
  CO_TRY(usable());
  Truncation truncation(*this);
  co_return co_await truncation.fully(offset);
}

runtime::Task<Result<>> PartitionLog::rebuild_producers(Offset end) {
  CO_TRY(co_await files_.rebuild(producers_, end));
  producers_.on_high_watermark(high_watermark_);
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::Truncation::to(Offset offset) {
  if (offset >= log_.log_end_) {
    // A leader epoch that began here and has no records must not remain in a follower's log.
    if (log_.epochs_.drop_unused(log_.log_end_)) log_.settlement_ = Settlement::behind;
    co_return Result<>();
  }
  // Without the producer state at that offset, a tiered log restores it from remote storage.
  if (offset < log_.files_.first_base()) offset = std::min(offset, log_.earliest());
  if (!MUTANT("J9")) {
    CO_TRY(co_await log_.journal_.release());
  }
  const Truncating truncating(log_.files_.segments()[log_.files_.index_of(offset)]);
  const auto detached =
      co_await truncating.segment->detach_from_sockets(log_.files_.directory(), offset);
  if (!detached && runtime::is_no_space(detached.error())) co_return detached;
  if (!detached) co_return log_.poison(detached.error(), "truncate");
  ++log_.generation_;
  const Offset start = log_.earliest();
  const std::optional<Offset> clean_point = log_.files_.clean_point();
  const Offset base = truncating.segment->base_offset;
  RecoveryPoint::Cut while_cut(log_.recovery_point_, std::min(base, offset));
  CO_TRY(co_await lower_recovery_point(offset, while_cut));
  // Truncating to the first offset keeps the first segment, empty. Without a segment, a crash would
  // lose the log start offset.
  const bool anew = offset < log_.files_.first_base();
  Result<> done = anew ? co_await restart_at(offset) : co_await truncate_segments(offset);
  if (done) done = co_await save_lowered(start, clean_point);
  if (!done) done = log_.poison(done.error(), "truncate");
  co_return done;
}

runtime::Task<Result<>> PartitionLog::Truncation::fully(Offset offset) {
  if (!MUTANT("J9")) {
    CO_TRY(co_await log_.journal_.release());
  }
  ++log_.generation_;
  const Offset start = log_.earliest();
  const std::optional<Offset> clean_point = log_.files_.clean_point();
  RecoveryPoint::Cut while_cut(log_.recovery_point_, Offset(0));
  CO_TRY(co_await reset_checkpoints(while_cut));
  if (!log_.on_disk_) {
    const Result<> made = co_await log_.make_files();
    // Nothing has changed yet: a full disk may have room later.
    if (!made && runtime::is_no_space(made.error())) co_return made;
    if (!made) co_return log_.poison(made.error(), "restart");
  }
  Result<> done = co_await restart_at(offset);
  if (done) done = co_await save_lowered(start, clean_point);
  if (!done) done = log_.poison(done.error(), "restart");
  co_return done;
}

/// Lowers the checkpointed recovery point before anything above `cut` is removed. Otherwise, after
/// a crash, recovery would not verify the records that are appended there next. Followers mostly
/// truncate above the checkpoint, which needs no write.
runtime::Task<Result<>> PartitionLog::Truncation::lower_recovery_point(
    Offset cut, RecoveryPoint::Cut& while_cut) {
  if (log_.recovery_point_.checkpointed() <= cut || !log_.health_->save_recovery_points) {
    co_return Result<>();
  }
  CO_TRY(co_await log_.health_->save_recovery_points());
  while_cut.note_checkpointed();
  co_return Result<>();
}

/// A crash can leave a restarting log without any segment. Its recovery point and high watermark
/// are therefore checkpointed as 0, so that recovery reports no loss. A full disk prevents the
/// restart only if recovery would trust records that are appended next.
runtime::Task<Result<>> PartitionLog::Truncation::reset_checkpoints(RecoveryPoint::Cut& while_cut) {
  const Offset checkpointed = log_.recovery_point_.checkpointed();
  const bool is_required = checkpointed > log_.files_.first_base();
  const bool is_listed = log_.partition_.topic != log::metadata_topic_name &&
                         std::max(checkpointed, log_.high_watermark_) > Offset(0);
  if ((!is_required && !is_listed) || !log_.health_->save_recovery_points) co_return Result<>();
  const Result<> saved = co_await log_.health_->save_recovery_points();
  if (saved) while_cut.note_checkpointed();
  co_return saved || is_required || !runtime::is_no_space(saved.error()) ? saved : Result<>();
}

/// Saves the checkpoints after a truncation below the log start or the clean point. A stale log
/// start would hide new records after a restart, and a stale clean point would hide their
/// tombstones from the cleaner. On a full disk this is left to the next checkpoint.
runtime::Task<Result<>> PartitionLog::Truncation::save_lowered(Offset start,
                                                               std::optional<Offset> clean_point) {
  Result<> saved;
  if (log_.earliest() < start && log_.health_->save_log_starts)
    saved = co_await log_.health_->save_log_starts();
  if (saved && log_.files_.clean_point() != clean_point && log_.health_->save_clean_points) {
    saved = co_await log_.health_->save_clean_points();
  }
  if (!saved && !runtime::is_no_space(saved.error())) co_return saved;
  co_return Result<>();
}

runtime::Task<Result<>> PartitionLog::Truncation::truncate_segments(Offset offset) {
  logging::info("truncating: partition={} from={} to={}", log_.partition_, log_.log_end_, offset);
  log_.settlement_ = Settlement::behind;
  CO_TRY(const Offset end, co_await log_.files_.cut_from(offset));
  log_.log_end_ = end;
  if (!MUTANT("L10")) ++log_.generation_;  // a flush that began meanwhile saw the old end
  log_.recovery_point_.cut_to(end);
  log_.journal_.cut_to(end);
  log_.high_watermark_ = std::min(log_.high_watermark_, end);
  if (log_.log_start_ > end) log_.log_start_ = end;
  log_.epochs_.cut_from(end);
  co_await log_.files_.drop_snapshots(end + 1, Offset(INT64_MAX));
  CO_TRY(co_await log_.rebuild_producers(end));
  co_return co_await make_cut_durable();
}

/// On a full disk the leader epochs are left to the next flush, which must write them. After a
/// crash before that, recovery drops the epochs beyond the log end.
runtime::Task<Result<>> PartitionLog::Truncation::make_cut_durable() {
  const Result<> made = co_await log_.make_durable(true);
  if (made || !runtime::is_no_space(made.error())) co_return made;
  co_return co_await log_.environment_.disk.sync_directory(log_.files_.directory());
}

runtime::Task<Result<>> PartitionLog::Truncation::restart_at(Offset offset) {
  // The new segment gets its file last, and a flush would take the missing file for a disk error.
  std::optional<runtime::Turn::Held> no_flush;
  if (!MUTANT("F2")) no_flush.emplace(co_await log_.flush_turn_.begin());
  logging::info("resetting the log: partition={} end={} at={}", log_.partition_, log_.log_end_,
                offset);
  log_.settlement_ = Settlement::behind;
  // Readers that run while the files are removed see the new log, which always has a segment.
  const std::shared_ptr<Segment> fresh = log_.files_.fresh_segment(offset);
  const LogFiles::Segments gone = log_.files_.begin_with(fresh);
  log_.epochs_.replace(earlier_.epochs);
  log_.files_.remote() = {.start = earlier_.start < offset ? earlier_.start : no_offset};
  log_.producers_.clear(offset);
  if (!earlier_.producers.empty())
    log_.producers_.load(earlier_.producers, offset, log_.environment_.retention_time_ms());
  log_.producers_.on_log_start(offset);
  log_.log_start_ = log_.log_end_ = log_.high_watermark_ = offset;
  log_.recovery_point_.set_flushed(offset);
  log_.journal_.restart();
  if (!MUTANT("L10")) ++log_.generation_;
  Result<> cleared = co_await replace_files(gone);
  // The new segment needs a file, which a full XFS refuses.
  if (!cleared && has_cause(cleared.error(), Cause::no_space)) {
    const bool released = co_await release_ballast(log_.environment_, *log_.health_);
    if (released) cleared = co_await replace_files(gone);
  }
  CO_TRY(std::move(cleared));
  CO_TRY(co_await make_cut_durable());
  fresh->entry_synced = true;
  co_return Result<>();
}

/// The first segment comes last: once it exists, recovery trusts the state beside it.
runtime::Task<Result<>> PartitionLog::Truncation::replace_files(LogFiles::Segments gone) {
  CO_TRY(co_await log_.files_.clear(std::move(gone)));
  if (earlier_.start != no_offset && !MUTANT("U3")) {
    CO_TRY(co_await log_.files_.settle_producers(earlier_.producers, log_.log_start_));
    CO_TRY(co_await log_.make_durable(true));
  } else if (earlier_.start == no_offset) {
    // Beside the old leader epochs, the new segment would look like the rest of a longer log.
    const Result<> saved = co_await log_.make_durable(false);
    if (!saved && !runtime::is_no_space(saved.error())) co_return saved;
  }
  co_return co_await log_.files_.create_first();
}

}  // namespace cairn::storage
