// SPDX-License-Identifier: Apache-2.0
#include "cleaner_run.hpp"

#include <algorithm>

#include <cairn/base/display.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

#include "log/backlog_marker.hpp"
#include "log/lost_segment.hpp"
#include "log/segment_ages.hpp"
#include "log/segment_inspection.hpp"

namespace cairn::storage {

namespace {

constexpr const char damaged_reason[] = "a segment ends with an incomplete batch";

std::size_t map_bytes(const CleanerOptions& options) {
  const auto threads = static_cast<std::size_t>(std::max(options.threads, 1));
  constexpr std::size_t most = std::numeric_limits<std::int32_t>::max();  // as Kafka's
  return std::min(options.dedupe_buffer_size / threads, most);
}

// What follows computes beside the shard, on what only the cleaning run knows.

/// Takes the keys of what is buffered. False: the map is full.
Result<bool> take_keys(SegmentWalk& walk, log::KeyCollector& keys) {
  while (const auto batch = walk.next()) {
    TRY(const bool room, keys.take(*batch));
    if (!room) return false;
  }
  return true;
}

}  // namespace

bool is_cleaning_interrupted(const Error& error) { return error.cause == Cause::log_changed; }

runtime::Task<Result<log::CleaningRange>> cleaning_range_of(std::shared_ptr<PartitionLog> log) {
  auto range = co_await CleaningRun::range_of(*log, CleaningRun::Moment::now);
  if (range) co_return range;
  if (runtime::is_not_found(range.error())) {  // retention has renamed it
    co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  }
  co_return CleaningRun::failed(*log, range.error());
}

runtime::Task<Result<log::CleaningRange>> settled_cleaning_range(const PartitionLog& log) {
  return CleaningRun::range_of(log, CleaningRun::Moment::settled);
}

runtime::Task<Result<CleaningReport>> clean_log(Environment& environment,
                                                std::shared_ptr<PartitionLog> log,
                                                const CleanerOptions& options,
                                                IoThrottle& throttle) {
  CO_TRY(const log::CleaningRange range, co_await cleaning_range_of(log));
  CleaningRun run(environment, log, options, throttle);
  co_return co_await run.run(range);
}

CleaningRun::CleaningRun(Environment& environment, std::shared_ptr<PartitionLog> log,
                         const CleanerOptions& options, IoThrottle& throttle)
    : environment_(environment),
      log_(std::move(log)),
      options_(options),
      throttle_(throttle),
      directory_(log_->directory()),
      generation_(log_->generation()),
      patches_(log_->damage().patches()) {}

runtime::Task<Result<log::CleaningRange>> CleaningRun::range_of(const PartitionLog& log,
                                                                Moment moment) {
  const log::CleaningPolicy policy = log.options().cleaning;
  const Segments segments = log.files().segments();
  const std::string directory = log.files().directory();
  std::vector<log::CleanableSegment> all;
  for (const auto& segment : segments) {
    log::CleanableSegment each{.base_offset = segment->base_offset,
                               .size = static_cast<std::int64_t>(segment->size)};
    if (policy.needs_largest_timestamps() && segment->rolled && segment->size > 0) {
      CO_TRY(each.largest_timestamp, co_await segment->age_timestamp(directory));
    }
    if (policy.needs_first_timestamps() && segment->rolled) {
      CO_TRY(const auto first, co_await segment->first_batch_timestamp(directory));
      each.first_timestamp = first.value_or(no_timestamp);
    }
    all.push_back(each);
  }
  // What the files hold below the log start is cleaned like the rest, and open transactions there
  // bound it, too: a start that has lost the checkpoint of log starts shows it all again, and a
  // tombstone must not have gone before the older records of its key.
  const std::optional<Offset> unstable = log.producers().first_unstable_offset();
  const Offset committed = moment == Moment::now ? log.high_watermark() : log.log_end();
  const LogOptions& options = log.options();
  const log::CleaningInput input{
      .segments = all,
      .checkpoint = log.clean_point(),
      .log_start = segments.front()->base_offset,
      .log_end = log.log_end(),
      .high_watermark = committed,
      .flushed = moment == Moment::now ? log.flushed() : log.log_end(),
      .last_stable = unstable.value_or(committed),
      .backlog_end = log.files().backlog().end(),
      .retention_bytes = options.deletes_by_policy ? options.retention.retention_bytes : -1};
  co_return log::cleaning_range(input, policy, log.environment().retention_time_ms());
}

Result<> CleaningRun::check_unchanged() const {
  const bool cut = log_->generation() != generation_ && !MUTANT("L32-cleaning");
  const bool patched = log_->damage().patches() != patches_;
  const bool is_awaited =
      removes_expired_ && has_replica_behind() && !MUTANT("M3") && !MUTANT("K11");
  // Merging a lost segment's placeholder would hide the gap.
  const bool is_incomplete = log_->damage().has_lost_segment() && !MUTANT("SEG7");
  if (!log_->usable() || cut || patched || is_awaited || is_incomplete || log_->moving() ||
      !log_->options().cleaning.compact) {
    return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  }
  return {};
}

bool CleaningRun::has_replica_behind() const {
  return environment_.has_replica_behind && environment_.has_replica_behind(*log_);
}

runtime::Task<Result<>> CleaningRun::breathe(std::size_t bytes) {
  const bool going = co_await throttle_.take(bytes);
  if (!going) co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  co_return check_unchanged();
}

runtime::Task<Result<CleaningReport>> CleaningRun::run(log::CleaningRange range) {
  const Instant began = environment_.clock.now();
  for (const auto& segment : log_->files().segments()) {
    if (segment->base_offset < range.first_uncleanable) segments_.push_back(segment);
  }
  end_ = range.first_uncleanable;
  report_.from = report_.to = range.first_dirty;
  Result<> done = check_unchanged();
  if (done && range.first_dirty < range.first_uncleanable) {
    done = co_await check_min_lag();
    if (done) done = co_await collect_keys(range);
    if (done) done = co_await clean_groups(range);
    if (done) done = co_await note_tombstones();
    if (done) done = check_unchanged();  // a cut has lowered it
    if (done) log_->set_clean_point(report_.to);
    if (done) done = co_await update_segment_list(environment_.disk, log_->files());
  }
  report_.took = environment_.clock.now() - began;
  if (done) co_return report_;
  if (unreadable_) {
    const Result<> recorded = co_await record_corruption();
    if (!recorded) done = recorded;
  }
  // What fails after the log has changed or closed says nothing of it.
  if (const Result<> same = check_unchanged(); !same) co_return std::unexpected(same.error());
  co_return failed(*log_, done.error());
}

/// Ends the run if a wrong time index has let a segment with recent records into its range.
runtime::Task<Result<>> CleaningRun::check_min_lag() {
  const std::int64_t lag_ms = log_->options().cleaning.min_lag_ms;
  if (lag_ms <= 0) co_return Result<>();
  const std::int64_t kept_from = environment_.retention_time_ms() - lag_ms;
  for (const auto& segment : segments_) {
    if (!has_unchecked_expiry(*segment, kept_from)) continue;
    const Result<> checked = co_await check_expiry(*log_, segment, kept_from);
    if (code_of(checked) == ErrorCode::offset_not_available ||
        segment->max_timestamp.timestamp >= kept_from)
      co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
    CO_TRY(checked);
  }
  co_return Result<>();
}

/// Precedes the new clean point, which ends a backlog that has no tombstones.
runtime::Task<Result<>> CleaningRun::note_tombstones() {
  log_->files().compaction().overdue_tombstone_bytes =
      static_cast<std::int64_t>(report_.counts.overdue_tombstone_bytes);
  log::Backlog& backlog = log_->files().backlog();
  if (!backlog.exists() || MUTANT("RST15")) co_return Result<>();
  backlog.set_tombstone_bytes(static_cast<std::int64_t>(report_.counts.backlog_tombstone_bytes));
  PartitionLog::Step save = [this] { return save_backlog(environment_.disk, log_->files()); };
  co_return co_await log_->while_standing_still(std::move(save));
}

std::unexpected<Error> CleaningRun::failed(PartitionLog& log, const Error& error) {
  if (!log.usable() || error.code == ErrorCode::offset_not_available) {
    return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  }
  const bool broken = error.code == ErrorCode::kafka_storage_error && !runtime::is_no_space(error);
  return broken ? log.poison(error, "cleaning") : std::unexpected(error);
}

/// Says where, for the operator who has to mend the log.
std::unexpected<Error> CleaningRun::stopped(const Segment& segment, std::uint64_t position,
                                            Offset offset, const Error& error) {
  unreadable_ = segment.base_offset;
  if (check_unchanged()) {
    logging::error("log cleaner cannot read a segment: file={} position={} offset={} cause={}",
                   segment.path(directory_, log::FileKind::segment), position, offset, error.why);
  }
  return std::unexpected(error);
}

/// No checksum covers a base offset, and only the next segment contradicts a raised one in the last
/// batch. That batch's records would replace the later records of their keys.
Result<> CleaningRun::check_end(const Segment& segment, const SegmentWalk& walk) {
  if (walk.position() != segment.size) {
    return stopped(segment, walk.position(), walk.next_offset(),
                   {ErrorCode::corrupt_message, damaged_reason});
  }
  const auto next = std::ranges::upper_bound(segments_, segment.base_offset, {},
                                             [](const auto& one) { return one->base_offset; });
  if (walk.next_offset() <= (next == segments_.end() ? end_ : (*next)->base_offset)) return {};
  return stopped(segment, walk.batch_position(), walk.batch_offset(),
                 {ErrorCode::corrupt_message, "a batch overlaps the next segment"});
}

runtime::Task<Result<>> CleaningRun::record_corruption() {
  CO_TRY(check_unchanged());
  const LogFiles& files = log_->files();
  SegmentInspection check(*log_, files.segments()[files.index_of(*unreadable_)]);
  CO_TRY(co_await check.run_whole());
  co_return Result<>();
}

// ---- the keys of the dirty part ----

runtime::Task<Result<>> CleaningRun::collect_keys(log::CleaningRange range) {
  const log::OffsetMap::HashKey key{environment_.random(), environment_.random()};
  map_ = std::make_unique<log::OffsetMap>(map_bytes(options_), options_.load_factor, key);
  CO_TRY(const auto aborted,
         co_await log_->aborted_transactions(range.first_dirty, range.first_uncleanable));
  log::KeyCollector keys(*map_, range.first_dirty, aborted);
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    const std::shared_ptr<Segment> segment = segments_[i];
    const Offset end =
        i + 1 < segments_.size() ? segments_[i + 1]->base_offset : range.first_uncleanable;
    if (end <= range.first_dirty) continue;
    CO_TRY(const std::uint64_t position,
           co_await segment->position_for_offset(directory_, range.first_dirty));
    CO_TRY(const bool room, co_await collect_segment(segment, position, keys));
    if (!room) break;
    keys.reach(end);
  }
  report_.to = keys.end();
  report_.map_utilization = map_->utilization();
  // Records below the log start offset replace none that a consumer can read.
  if (keys.end() <= log_->log_start() || MUTANT("K13")) co_return Result<>();
  CO_TRY(co_await read_markers(keys));
  if (const auto marker = keys.unexpected_abort()) co_return co_await restore_aborted(*marker);
  co_return Result<>();
}

/// The transactions in the map began below the last stable offset, so their markers are committed.
runtime::Task<Result<>> CleaningRun::read_markers(log::KeyCollector& keys) {
  const Offset end = log_->high_watermark();
  for (Offset at = keys.end(); keys.awaits_markers() && at < end;) {
    const LogRead request{.offset = at};
    const Result<LogSlice> slice = co_await log_->read(request);
    if (code_of(slice) == ErrorCode::offset_out_of_range)  // the log start offset has advanced
      co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
    if (!slice) co_return std::unexpected(slice.error());
    if (slice->records.empty()) break;
    record::BatchIterator batches(slice->records.view());
    while (const auto batch = batches.next()) keys.take_marker(*batch);
    at = slice->next_offset;
    CO_TRY(co_await breathe(slice->records.size()));
  }
  co_return Result<>();
}

/// Aborted records in the map would replace committed ones. If the transaction index lacks the
/// marker, this rebuilds the index and ends the run. An intact index may omit the records of a
/// transaction that lie below the log start offset.
runtime::Task<Result<>> CleaningRun::restore_aborted(Offset marker) {
  const auto has_marker = [marker](const std::vector<log::AbortedTransaction>& aborted) {
    return std::ranges::count(aborted, marker, &log::AbortedTransaction::last_offset) > 0;
  };
  CO_TRY(const auto indexed, co_await log_->aborted_transactions(marker, marker + 1));
  if (has_marker(indexed)) co_return Result<>();
  log_->files().segments()[log_->files().index_of(marker)]->transactions_lost = true;
  CO_TRY(const auto rebuilt, co_await log_->aborted_transactions(marker, marker + 1));
  if (has_marker(rebuilt)) co_return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
  co_return Result<>();
}

/// False: the map is full.
runtime::Task<Result<bool>> CleaningRun::collect_segment(std::shared_ptr<Segment> segment,
                                                         std::uint64_t position,
                                                         log::KeyCollector& keys) {
  CO_TRY(auto file, co_await segment->file(directory_));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, position, segment->size);
  walk.read_behind();
  for (bool more = true; more;) {
    const std::uint64_t from = walk.position();
    Result<bool> room = true;
    co_await environment_.disk.compute_for(runtime::Work::background,
                                           [&] { room = take_keys(walk, keys); });
    if (!room) {
      co_return stopped(*segment, walk.batch_position(), walk.batch_offset(), room.error());
    }
    if (!*room) co_return false;
    report_.bytes_mapped += walk.position() - from;
    CO_TRY(co_await breathe(walk.position() - from));
    CO_TRY(more, co_await walk.fill());
  }
  CO_TRY(check_end(*segment, walk));
  co_return true;
}

// ---- the copies ----

runtime::Task<Result<>> CleaningRun::clean_groups(log::CleaningRange range) {
  std::vector<log::CleanableSegment> sizes;
  for (const auto& segment : segments_) {
    if (segment->base_offset >= report_.to) break;
    sizes.push_back({segment->base_offset, static_cast<std::int64_t>(segment->size)});
  }
  const Offset end = sizes.size() < segments_.size() ? segments_[sizes.size()]->base_offset
                                                     : range.first_uncleanable;
  const LogOptions& log_options = log_->options();
  const auto groups =
      log::group_segments(sizes, end,
                          {.segment_bytes = log_options.roll.segment_bytes,
                           .segment_index_bytes = log_options.roll.segment_index_bytes,
                           .index_interval_bytes = log_options.index_interval_bytes});
  // Delete horizons expire by the earliest possible time, and new ones count from the latest.
  const log::RetentionClock::Reading time = environment_.read_retention_clock();
  const std::int64_t now_ms = to_timestamp(time.expiry);
  const std::int64_t step = (time.stamp - time.expiry).count();
  const std::int64_t delay = std::min(log_options.cleaning.delete_retention_ms, INT64_MAX - step);
  log::BatchFilter filter(*map_,
                          {.clean_end = report_.to,
                           .first_uncleanable = range.first_uncleanable,
                           .now_ms = now_ms,
                           .delete_retention_ms = delay + step,
                           .keeps_expired = has_replica_behind() && !MUTANT("M3"),
                           .backlog_end = log_->files().backlog().end()},
                          transactions_);
  CO_TRY(auto producers, co_await last_of_producers(range.first_uncleanable));
  filter.set_producers(std::move(producers));
  report_.segments_before = sizes.size();
  report_.segments_after = groups.size();
  std::size_t first = 0;
  for (const std::size_t count : groups) {
    const auto from = segments_.begin() + static_cast<std::ptrdiff_t>(first);
    Segments group(from, from + static_cast<std::ptrdiff_t>(count));
    first += count;
    const Offset group_end = first < sizes.size() ? sizes[first].base_offset : end;
    CO_TRY(co_await clean_group(std::move(group), group_end, filter));
  }
  report_.counts = filter.counts();
  co_return Result<>();
}

runtime::Task<Result<>> CleaningRun::clean_group(Segments group, Offset end,
                                                 log::BatchFilter& filter) {
  std::uint64_t bytes = 0;
  for (const auto& segment : group) bytes += segment->size;
  // The copy may be much smaller than the group. Clients keep half of the space during the attempt.
  const std::uint64_t room = co_await log_->health().room(environment_.disk);
  copy_budget_ = room >= bytes ? UINT64_MAX : room / 2;
  const auto no_space = [bytes] {
    auto failure = fail(ErrorCode::kafka_storage_error, Cause::no_space);
    failure.error().detail = ErrorDetail(fmt::format("no space for a copy of {} of segments",
                                                     human_bytes(static_cast<double>(bytes))));
    return failure;
  };
  if (copy_budget_ < options_.io_buffer_size) co_return no_space();
  CleanedSegment cleaned(environment_, log_->health(), directory_, group.front()->base_offset);
  changed_ = group.size() > 1;
  Result<> done = co_await copy_group(group, end, filter, cleaned);
  if (done) done = check_clean_point(filter);
  if (done && changed_) {
    const std::optional<Offset> removal_end = filter.removal_end();
    removes_expired_ = removal_end.has_value();
    if (removal_end && !MUTANT("K10")) log_->raise_removal_bound(*removal_end);
    done = co_await swap_in(group, cleaned);
    if (done) co_return done;
  }
  // A .cleaned file that stayed would void the swaps of others behind it at a restart.
  if (log_->usable()) co_await cleaned.discard();
  if (!done && has_cause(done.error(), Cause::no_space)) co_return no_space();
  co_return done;
}

/// Every tombstone below the clean point has a delete horizon. Otherwise the checkpoint is newer
/// than the segments, and the tombstone would expire before the records that it deletes are gone.
Result<> CleaningRun::check_clean_point(const log::BatchFilter& filter) {
  const std::optional<Offset> end = filter.first_new_tombstone_end();
  if (!end || *end > report_.from || MUTANT("K12")) return {};
  logging::warn("the cleaner's checkpoint skips a tombstone, cleaning the whole log: partition={}",
                log_->partition());
  log_->set_clean_point(log_->files().first_base());
  return fail(ErrorCode::operation_not_attempted, Cause::log_changed);
}

runtime::Task<Result<>> CleaningRun::copy_group(const Segments& group, Offset end,
                                                log::BatchFilter& filter, CleanedSegment& cleaned) {
  CO_TRY(co_await cleaned.create());
  for (std::size_t i = 0; i < group.size(); ++i) {
    const Offset next = i + 1 < group.size() ? group[i + 1]->base_offset : end;
    CO_TRY(const auto aborted, co_await log_->aborted_transactions(group[i]->base_offset, next));
    transactions_.add_aborted(aborted);
    CO_TRY(co_await copy_segment(group[i], filter, cleaned));
  }
  std::vector<log::AbortedTransaction> kept = transactions_.take_kept();
  if (!changed_) co_return Result<>();
  std::string name = group.back()->path(directory_, log::FileKind::segment);
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(std::move(name)));
  CO_TRY(co_await cleaned.finish(std::move(kept), status.modified));
  co_return check_unchanged();
}

/// Copies of what is buffered what stays. True: so much that it is to be written first.
Result<bool> CleaningRun::copy_batches(SegmentWalk& walk, log::BatchFilter& filter,
                                       CleanedSegment& cleaned, std::uint32_t index_interval,
                                       std::size_t write_bytes) {
  while (const auto batch = walk.next()) {
    const std::size_t from = cleaned.buffer().size();
    TRY(const auto fate, filter.clean(*batch, cleaned.buffer()));
    changed_ = changed_ || fate != log::BatchFilter::Fate::copied;
    TRY(cleaned.note_added(from, index_interval));
    if (cleaned.buffer().size() >= write_bytes) return true;
  }
  return false;
}

runtime::Task<Result<>> CleaningRun::copy_segment(std::shared_ptr<Segment> segment,
                                                  log::BatchFilter& filter,
                                                  CleanedSegment& cleaned) {
  const std::size_t write_bytes = std::max<std::size_t>(
      options_.io_buffer_size / 2 / static_cast<std::size_t>(std::max(options_.threads, 1)), 4'096);
  CO_TRY(auto file, co_await segment->file(directory_));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, 0, segment->size);
  walk.read_behind();
  walk.read_to_store();
  const std::uint32_t interval = log_->options().index_interval_bytes;
  for (bool more = true; more;) {
    const std::uint64_t from = walk.position();
    Result<bool> full = false;
    co_await environment_.disk.compute_for(runtime::Work::background, [&] {
      full = copy_batches(walk, filter, cleaned, interval, write_bytes);
    });
    if (!full) {
      co_return stopped(*segment, walk.batch_position(), walk.batch_offset(), full.error());
    }
    std::size_t worked = walk.position() - from;
    if (*full) {
      worked += cleaned.buffer().size();
      if (cleaned.buffer().size() > copy_budget_)
        co_return fail(ErrorCode::kafka_storage_error, Cause::no_space);
      copy_budget_ -= cleaned.buffer().size();
      CO_TRY(co_await cleaned.write_out());
    }
    CO_TRY(co_await breathe(worked));
    if (!*full) {
      CO_TRY(more, co_await walk.fill());
    }
  }
  co_return check_end(*segment, walk);
}

/// As of where the cleaning ends, and not later: what comes behind may yet be cut off.
runtime::Task<Result<log::LastOfProducers>> CleaningRun::last_of_producers(Offset end) {
  PartitionLog::Condition unchanged = [this] { return check_unchanged(); };
  CO_TRY(const auto entries, co_await log_->keep_producers_at(end, unchanged));
  log::LastOfProducers last;
  for (const log::ProducerEntry& entry : entries) {
    if (!log_->producers().entry(entry.id)) continue;  // expired since
    last[entry.id] = {.last_data_offset = entry.last_offset(), .epoch = entry.epoch};
  }
  co_return last;
}

}  // namespace cairn::storage
