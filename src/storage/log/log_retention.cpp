// SPDX-License-Identifier: Apache-2.0
// The operations that shorten a log from its start: advancing the log start offset, and retention.
// Each holds the writer's turn from its first read to its last write (L32).
#include <algorithm>
#include <utility>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/cleaner.hpp>
#include <cairn/storage/log_tiers.hpp>
#include <cairn/storage/partition_log.hpp>

#include "backlog_marker.hpp"
#include "current_settings.hpp"
#include "segment.hpp"
#include "segment_ages.hpp"
#include "segment_ends.hpp"

namespace cairn::storage {

/// One pass of retention: finds the expired segments, preserves the producer state, and deletes
/// them. REQUIRES: the writer's turn.
class PartitionLog::Retention {
 public:
  /// A tiered log's records below `verified_end` have a copy in remote storage.
  Retention(PartitionLog& log, Offset verified_end)
      : log_(log),
        options_(log.files().options()),
        is_local_(options_->tiering.copies()),
        verified_end_(verified_end) {}

  /// Returns the number of deleted segments.
  runtime::Task<Result<std::size_t>> run();
  /// Takes the writer's turn itself, and releases it while it checks what a deletion rests on.
  static runtime::Task<Result<std::size_t>> run_checked(PartitionLog& log);

 private:
  runtime::Task<Result<log::Retention>> due_beside_cleaner();
  runtime::Task<Result<bool>> awaits_cleaning(log::Retention retention);
  bool defer_to_cleaner(log::RetentionReason reason);
  runtime::Task<Result<std::size_t>> retire_segments();
  std::size_t deletable(std::size_t expired) const;
  runtime::Task<Result<std::size_t>> delete_oldest(std::size_t count, log::RetentionReason reason);
  void move_start(Offset start);

  PartitionLog& log_;
  const SharedLogOptions options_;  // when the pass began
  const bool is_local_;             // the limits are local.retention.*
  const Offset verified_end_;
  bool may_move_start_ = true;
  /// Set if the pass would have moved the log start: the segments whose ends need a check first.
  std::optional<LogFiles::Segments> postponed_;
};

namespace {

/// A segment with corrupt, missing or removed batches awaits its repair until its successor expires
/// too.
runtime::Task<Result<std::int64_t>> age_of_segment(const PartitionLog& log, std::size_t index,
                                                   std::int64_t kept_from) {
  const LogFiles::Segments& segments = log.files().segments();
  Segment& segment = *segments[index];
  std::int64_t own = no_timestamp;
  // The cleaner has emptied it. Its offsets stay valid for groups until the next records expire.
  if (segment.size == 0 && !log.damage().range_at(segment.base_offset)) {
    const auto later =
        std::ranges::find_if(segments.begin() + static_cast<std::ptrdiff_t>(index), segments.end(),
                             [](const auto& one) { return one->size > 0; });
    Segment& dated = later == segments.end() ? segment : **later;
    co_return co_await dated.age_timestamp(log.files().directory(), kept_from);
  }
  if (segment.size > 0) {
    CO_TRY(own, co_await segment.age_timestamp(log.files().directory(), kept_from));
    if (own >= kept_from || !has_unknown_age(log, segment) || MUTANT("SEG13")) co_return own;
  }
  if (index + 1 == segments.size()) co_return std::max(own, segment.created_ms);
  CO_TRY(const std::int64_t later,
         co_await segments[index + 1]->age_timestamp(log.files().directory(), kept_from));
  co_return std::max(own, later);
}

/// Records with an earlier timestamp have expired.
std::int64_t retained_from(const PartitionLog& log) {
  const std::int64_t retention_ms = log.options().retention.retention_ms;
  return retention_ms < 0 ? INT64_MIN : log.environment().retention_time_ms() - retention_ms;
}

/// The segments with unchecked ends or ages on whose ages or sizes a deletion would rest.
LogFiles::Segments unchecked_segments(const PartitionLog& log, const log::Retention& retention) {
  const LogFiles::Segments& segments = log.files().segments();
  if (MUTANT("SEG12")) return {};
  const bool counts_sizes = log.options().retention.retention_bytes >= 0;
  const std::size_t closed = segments.size() - 1;
  const std::size_t end = counts_sizes ? closed : std::min(retention.segments, closed);
  LogFiles::Segments unchecked;
  for (std::size_t i = log.files().index_of(log.log_start()); i < std::max(end, retention.segments);
       ++i) {
    if ((i < end && segments[i]->damage.has_unchecked_end) ||
        has_unchecked_expiry(*segments[i], retained_from(log)))
      unchecked.push_back(segments[i]);
  }
  return unchecked;
}

LogFiles::Segments dated_in_future(const PartitionLog& log) {
  LogFiles::Segments found;
  std::ranges::copy_if(log.files().segments(), std::back_inserter(found),
                       [&](const auto& segment) { return has_unchecked_future(log, *segment); });
  return found;
}

runtime::Task<Result<>> check_segment(PartitionLog& log, std::shared_ptr<Segment> segment) {
  if (segment->damage.has_unchecked_end && segment != log.files().segments().back()) {
    CO_TRY(co_await check_segment_end(log, segment));
  }
  if (!has_unchecked_expiry(*segment, retained_from(log))) co_return Result<>();
  co_return co_await check_expiry(log, std::move(segment), retained_from(log));
}

/// An import may be larger than the disk, so it keeps no uploaded segment.
log::RetentionLimits retention_limits_of(const LogOptions& options) {
  const config::TopicTiering& tiering = options.tiering;
  if (!tiering.copies()) return options.retention;
  if (options.is_importing) return {.retention_ms = -1, .retention_bytes = 1};
  return {tiering.local_retention_ms, tiering.local_retention_bytes};
}

/// What lies below the log start expires in either case.
enum class Limits : std::uint8_t { applied, suspended };

runtime::Task<Result<log::Retention>> due_for_retention(const PartitionLog& log,
                                                        Limits use = Limits::applied) {
  constexpr std::int64_t unread = INT64_MAX;
  const bool waits = use == Limits::suspended;
  const config::TopicTiering tiering = log.options().tiering;
  log::RetentionLimits limits = retention_limits_of(log.options());
  if (std::int64_t& bytes = limits.retention_bytes; bytes >= 0)
    bytes += std::min(log.files().compaction().uncounted_bytes(), INT64_MAX - bytes);
  const std::int64_t now_ms = log.environment().retention_time_ms();
  // Without uploads, a deletion moves the partition's start, so older remote records expire first.
  const bool has_older_remote = tiering.is_enabled && tiering.is_copy_disabled &&
                                log.earliest() < log.log_start() && !MUTANT("X10");
  const bool unloads_import = log.options().is_importing && tiering.copies();
  const bool by_policy =
      unloads_import || (log.options().deletes_by_policy && !has_older_remote && !waits);
  std::vector<log::SegmentAge> ages;
  for (const auto& segment : log.files().segments()) {
    const std::uint64_t doubtful = std::min(segment->damage.doubtful_bytes, segment->size);
    const bool is_emptied =
        log.files().is_compacted() && segment != log.files().segments().back() && !MUTANT("K16");
    const bool has_age = segment->size > 0 || is_emptied ||
                         (log.damage().range_at(segment->base_offset) && !MUTANT("X8"));
    ages.push_back({.base_offset = segment->base_offset,
                    .size = static_cast<std::int64_t>(segment->size - doubtful),
                    .largest_timestamp = has_age ? unread : no_timestamp});
  }
  const auto judge = [&] {
    return log::segments_to_delete(ages, log.log_start(), log.log_end(), log.high_watermark(),
                                   limits, now_ms, by_policy);
  };
  log::Retention retention = judge();
  // After startup the segments' ages must be read from disk, which delays appends. So, as in Kafka,
  // none is read beyond the first segment that is retained.
  const bool by_age = limits.retention_ms >= 0 && by_policy;
  for (std::size_t next = retention.segments;
       by_age && next < ages.size() && ages[next].largest_timestamp == unread;
       next = retention.segments) {
    const std::int64_t kept_from = now_ms - limits.retention_ms;
    CO_TRY(const std::int64_t timestamp, co_await age_of_segment(log, next, kept_from));
    ages[next].largest_timestamp = std::min(timestamp, unread - 1);
    if (tiering.copies() && timestamp > log.environment().now_ms()) {
      // A future timestamp would keep an uploaded segment on the disk. It ages from its roll.
      ages[next].largest_timestamp =
          log.files().segments()[std::min(next + 1, ages.size() - 1)]->created_ms;
    }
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
  if (offset <= earliest()) co_return Result<>();
  set_log_start(offset);
  if (!on_disk_) co_return Result<>();
  // The log start checkpoint has no checksum, so recovery lets the leader epochs confirm it.
  const Result<> saved = co_await make_durable(false);
  co_return saved || runtime::is_no_space(saved.error()) ? Result<>() : saved;
}

runtime::Task<Result<std::size_t>> PartitionLog::delete_old_segments() {
  return Retention::run_checked(*this);
}

runtime::Task<Result<Offset>> PartitionLog::Tiers::expired_end() {
  const auto turn = co_await log_.writer_.begin();
  CO_TRY(log_.usable());
  CO_TRY(const log::Retention retention, co_await due_for_retention(log_));
  co_return std::min(retention.log_start, log_.active().base_offset);
}

runtime::Task<Result<std::size_t>> PartitionLog::Tiers::delete_verified(Offset verified_end,
                                                                        std::uint64_t generation) {
  const auto turn = co_await log_.writer_.begin();
  if (generation != log_.generation() || !log_.options().tiering.copies()) co_return std::size_t{0};
  Retention retention(log_, verified_end);
  co_return co_await retention.run();
}

runtime::Task<Result<std::size_t>> PartitionLog::Retention::run() {
  CO_TRY(log_.usable());
  const Result<std::size_t> count = co_await retire_segments();
  if (count || !log_.healthy() || runtime::is_no_space(count.error())) co_return count;
  co_return log_.poison(count.error(), "retention");
}

runtime::Task<Result<std::size_t>> PartitionLog::Retention::run_checked(PartitionLog& log) {
  const auto check_failed = [&log](const Error& error) -> Result<std::size_t> {
    if (error.code == ErrorCode::offset_not_available) return std::size_t{0};
    TRY(log.usable());
    if (runtime::is_no_space(error)) return std::unexpected(error);
    return log.poison(error, "retention");
  };
  for (const auto& segment : dated_in_future(log)) {
    const Result<> checked = co_await check_future_age(log, segment);
    if (!checked) co_return check_failed(checked.error());
  }
  for (bool is_confirmed = false;; is_confirmed = true) {
    LogFiles::Segments unchecked;
    {
      const auto turn = co_await log.writer_.begin();
      Retention pass(log, Offset(0));
      pass.may_move_start_ = is_confirmed;
      const Result<std::size_t> count = co_await pass.run();
      if (!pass.postponed_) co_return count;
      unchecked = *std::move(pass.postponed_);
    }
    for (const auto& segment : unchecked) {
      const Result<> checked = co_await check_segment(log, segment);
      if (!checked) co_return check_failed(checked.error());
    }
    if (!co_await may_delete_by_settings(log)) co_return std::size_t{0};
  }
}

runtime::Task<Result<log::Retention>> PartitionLog::Retention::due_beside_cleaner() {
  if (log_.on_disk_) {
    CO_TRY(co_await settle_backlog(log_.environment_.disk, log_.files_));
  }
  CO_TRY(const log::Retention retention, co_await due_for_retention(log_));
  if (retention.log_start <= log_.log_start_ || !options_->cleaning.compact) co_return retention;
  CO_TRY(const bool waits, co_await awaits_cleaning(retention));
  if (!waits) co_return retention;
  co_return co_await due_for_retention(log_, Limits::suspended);
}

runtime::Task<Result<bool>> PartitionLog::Retention::awaits_cleaning(log::Retention retention) {
  log::Backlog& backlog = log_.files_.backlog();
  const std::int64_t limit = options_->retention.retention_bytes;
  const bool is_oversized = limit >= 0 && std::cmp_greater(log_.size(), limit);
  // The cleaner never takes the active segment, whose overwritten records would cost live ones.
  const bool has_active_backlog =
      std::min(backlog.end(), log_.log_end_) > log_.active().base_offset;
  const bool blocks_producers = log_.health_->refuses_clients() && log_.log_end_ > backlog.end();
  const bool may_wait = !blocks_producers && !retention.roll_active;
  if (has_active_backlog && is_oversized && may_wait && !MUTANT("RST14")) {
    CO_TRY(co_await log_.roll_active(log_.log_end_));
  }
  CO_TRY(const log::CleaningRange range, co_await settled_cleaning_range(log_));
  if (!may_wait || !range.precedes_retention(options_->cleaning, retention.log_start)) {
    const bool is_due =
        range.is_due(options_->cleaning) || log_.files_.compaction().is_being_cleaned;
    co_return is_due&& defer_to_cleaner(retention.reason);
  }
  if (!std::exchange(backlog.is_announced, true)) {
    logging::info("retention waits for the compaction of restored or copied records: partition={}",
                  log_.partition_);
  }
  co_return true;
}

/// Kafka's cleaner applies the retention of compacted logs after a cleaning, so a burst of
/// overwrites does not cost live keys. Returns whether the cleaner will apply this one.
bool PartitionLog::Retention::defer_to_cleaner(log::RetentionReason reason) {
  Environment& environment = log_.environment_;
  CompactionState::Turn& turn = log_.files_.compaction().retention_turn;
  const CleanerState state =
      environment.cleaner_state ? environment.cleaner_state(log_) : CleanerState::absent;
  // A failure of the cleaner must not keep records beyond retention.ms.
  const bool has_cleaner = state == CleanerState::ready ||
                           (state == CleanerState::blocked && reason == log::RetentionReason::size);
  if (turn == CompactionState::Turn::granted || !has_cleaner || log_.health_->refuses_clients() ||
      MUTANT("K15"))
    return false;
  if (std::exchange(turn, CompactionState::Turn::deferred) == CompactionState::Turn::own)
    environment.deferred_retention.push_back(log_.weak_from_this());
  return true;
}

runtime::Task<Result<std::size_t>> PartitionLog::Retention::retire_segments() {
  CO_TRY(log::Retention retention, co_await due_beside_cleaner());
  // A local limit deletes only segments whose remote copies are verified.
  if (!is_local_ && retention.log_start > log_.log_start()) {
    LogFiles::Segments unchecked = unchecked_segments(log_, retention);
    if (!unchecked.empty() || !may_move_start_) postponed_ = std::move(unchecked);
    if (postponed_) co_return std::size_t{0};
  }
  if (retention.roll_active) {
    const Result<> rolled = co_await log_.roll_active(log_.log_end_);
    if (!rolled) {
      const bool frees_room = retention.segments > 1 && runtime::is_no_space(rolled.error());
      if (!frees_room) co_return std::unexpected(rolled.error());
      --retention.segments;  // deleting the older ones frees space for the roll
    }
  }
  co_return co_await delete_oldest(deletable(retention.segments), retention.reason);
}

/// A tiered log keeps what has no verified copy, unless it lies below the log start.
std::size_t PartitionLog::Retention::deletable(std::size_t expired) const {
  if (!is_local_ || MUTANT("U1")) return expired;
  const Offset kept_from = std::max(verified_end_, log_.log_start_);
  return std::min(expired, log_.files_.index_of(kept_from));
}

/// Local retention of a tiered log keeps the partition's log start and its leader epochs.
void PartitionLog::Retention::move_start(Offset start) {
  if (start <= log_.log_start_) return;
  if (!is_local_ || !log_.options().tiering.is_enabled || MUTANT("U2"))
    return log_.set_log_start(start);
  log_.files_.remote().start = log_.earliest();
  log_.log_start_ = start;
  log_.damage().forget(no_offset, start);
}

runtime::Task<Result<std::size_t>> PartitionLog::Retention::delete_oldest(
    std::size_t count, log::RetentionReason reason) {
  if (count == 0) co_return count;
  const Offset start = log_.files_.segments()[count]->base_offset;
  // A crash may bring a segment back, and a torn one would end the log before its successors.
  if (log_.flushed() < start && log_.durable() > log_.flushed()) {
    CO_TRY(co_await log_.journal_.flush_batches_to(start));
  }
  // Producer state outlives its batches (KIP-360), and needs a new snapshot: an older one may show
  // a transaction as open whose marker is deleted now. On a full disk the state is lost instead.
  CO_TRY(auto producers, co_await log_.files_.producers_at(start));
  const Result<> settled = co_await log_.files_.settle_producers(std::move(producers), start);
  if (!settled && !runtime::is_no_space(settled.error()))
    co_return std::unexpected(settled.error());
  // Recovery cannot rebuild the leader epochs of records that only remote storage has.
  if (is_local_ && log_.epochs_.is_due()) {
    const Result<> saved = co_await log_.make_durable(false);
    if (!saved && !runtime::is_no_space(saved.error())) co_return std::unexpected(saved.error());
  }
  // The user may have raised a limit during the waits. The next pass decides again.
  if (&*options_ != &log_.options() && !MUTANT("U26")) co_return std::size_t{0};
  // The segments are removed and the log start advances without a suspension in between, so readers
  // get an out-of-range error. The files are removed afterwards.
  LogFiles::Segments gone = log_.files_.take_first(count);
  move_start(start);
  static constexpr const char* names[] = {"none", "time", "size", "log start"};
  logging::info("retention deleted segments: partition={} segments={} reason={} log_start={}{}",
                log_.partition_, count, names[static_cast<std::size_t>(reason)], log_.log_start_,
                start <= verified_end_ ? " (local copies; the remote ones are verified)" : "");
  status::LastCleanups& last = log_.files_.last_cleanups();
  last.deleted_at = log_.environment().now_ms();
  last.deleted_for = names[static_cast<std::size_t>(reason)];
  last.deleted_segments = std::ssize(gone);
  last.deleted_bytes = 0;
  for (const auto& segment : gone) last.deleted_bytes += static_cast<std::int64_t>(segment->size);
  // The leader epochs record the new log start. Without that, recovery reports missing segments.
  if (!is_local_ && log_.epochs_.is_due() && !MUTANT("SEG2")) {
    const Result<> saved = co_await log_.make_durable(false);
    if (!saved && !runtime::is_no_space(saved.error())) co_return std::unexpected(saved.error());
  }
  CO_TRY(co_await log_.files_.retire(std::move(gone)));
  co_await log_.files_.drop_snapshots(Offset(0), start);
  co_return count;
}

}  // namespace cairn::storage
