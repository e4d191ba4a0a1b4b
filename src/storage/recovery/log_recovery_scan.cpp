// SPDX-License-Identifier: Apache-2.0
// After an unclean stop: every batch behind the recovery point is checked, and what cannot stay in
// the log is set aside.
#include <algorithm>
#include <bit>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

#include "log/lost_segment.hpp"
#include "log/segment_walk.hpp"
#include "log_recovery.hpp"
#include "recovery_checks.hpp"
#include "set_aside.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

bool has_transactions(const LogFiles& files, const log::ProducerState& producers) {
  const auto is_transactional = [](const log::ProducerEntry& entry) {
    return entry.coordinator_epoch >= 0 || entry.transaction_first_offset;
  };
  return std::ranges::any_of(files.segments(), &Segment::has_transaction_index) ||
         std::ranges::any_of(producers.entries(), is_transactional);
}

/// A placeholder keeps the aborts of the segment that it replaces.
runtime::Task<Result<>> index_empty_segment(Segment& segment, std::string directory) {
  if (!segment.damage.is_placeholder)
    segment.set_indexes(std::make_shared<SegmentIndexes>(segment.base_offset));
  CO_TRY(co_await segment.indexes(directory));
  co_return Result<>();
}

}  // namespace

runtime::Task<Result<>> LogRecovery::recover() {
  if (!made_) found_.settlement = Settlement::behind;
  const Offset point = request_.recovery_point;
  CO_TRY(ScanStart start, co_await prepare_scan());
  const std::size_t first = files_.index_of(start.offset);
  std::size_t index = first;
  next_offset_ = batches_end_ = start.offset;
  epoch_ = epochs_.epoch_of(start.offset).value_or(no_epoch);
  epochs_.truncate_from_end(start.offset);
  if (request_.progress) request_.progress->segments_left = files_.segments().size() - first;
  bool sound = true;
  for (; sound && index < files_.segments().size(); ++index) {
    const std::shared_ptr<Segment> segment = files_.segments()[index];
    if (index > first) {
      if (counts_missing() && segment->base_offset > next_offset_) {
        co_return refuse_missing(*files_.segments()[index - 1], next_offset_, segment->base_offset);
      }
      if (!follows(*segment) && !MUTANT("L39-hole")) break;
      CO_TRY(co_await pass_segment_start(segment->base_offset));
    }
    CO_TRY(sound, co_await scan(segment, start));
    const bool last = !sound || index + 1 == files_.segments().size();
    // Entries of what was cut off must not come back, and be taken for those of what follows.
    CO_TRY(
        co_await finish_recovered(segment, last, sound ? Durability::written : Durability::synced));
    if (request_.progress) --request_.progress->segments_left;
    if (!last) start = {0, files_.segments()[index + 1]->base_offset};
  }
  if (index < files_.segments().size()) files_.segments()[index - 1]->rolled = false;
  CO_TRY(co_await take_out_behind(index));
  found_.end = std::max(next_offset_, files_.segments().back()->base_offset);
  found_.producers.set_end_offset(found_.end);
  found_.recovery_point.set_flushed(std::min(std::max(point, files_.first_base()), found_.end));
  co_return Result<>();
}

/// Finds where the scan begins, and rebuilds the producer state there. If that state depends on
/// corrupt batches, a replica with transactions scans from their segment on, and so fetches them
/// again. A later patch would restore the batches, but not the transactions that they began.
runtime::Task<Result<LogRecovery::ScanStart>> LogRecovery::prepare_scan() {
  const LogFiles::Segments& segments = files_.segments();
  const std::shared_ptr<Segment> first = segments[files_.index_of(request_.recovery_point)];
  ScanStart start{0, first->base_offset};
  if (first->base_offset < request_.recovery_point) {
    CO_TRY(start, co_await scan_start(first));
  }
  for (;;) {
    CO_TRY(co_await files_.rebuild(found_.producers, start.offset));
    const auto corrupt = std::ranges::find_if(segments, [&start](const auto& segment) {
      return segment->damage.hides_producers && segment->base_offset < start.offset;
    });
    if (request_.only_copy || corrupt == segments.end()) co_return start;
    if (!has_transactions(files_, found_.producers)) co_return start;
    start = {0, (*corrupt)->base_offset};
  }
}

/// The scan of a recovery comes to the start of a segment, all below which was found sound. What
/// batches no longer tell a snapshot knows; where there is none, one is taken.
runtime::Task<Result<>> LogRecovery::pass_segment_start(Offset base) {
  found_.producers.set_end_offset(base);
  if (files_.snapshots().has(base) && !MUTANT("L33-snapshot")) {
    CO_TRY(const auto entries, co_await files_.snapshots().read(files_.directory(), base));
    if (entries) {
      found_.producers.load(*entries, base, environment_.retention_time_ms());
      // Decided, it says. Where the cleaner took a marker, the scan took the next one for it, and
      // would hold back the last stable offset from there on.
      found_.producers.on_high_watermark(base);
    }
  }
  const Result<> written = co_await files_.write_snapshot(found_.producers);
  // No room for it is no reason not to start.
  if (!written && !runtime::is_no_space(written.error())) co_return written;
  co_return Result<>();
}

/// Whether the log goes on with `segment`, behind a hole too. The cleaner leaves holes on purpose,
/// also where the policy is another by now; copies of such logs have holes that the segment before
/// could not have filled. Another one is of a power loss, which took what nobody was told of, or of
/// a file that is gone: a leader fills that, and where there is none, what lies behind goes on to
/// be served, as by Kafka.
bool LogRecovery::follows(const Segment& segment) const {
  if (segment.base_offset <= next_offset_) return segment.base_offset == next_offset_;
  const Segment& before = *files_.segments()[files_.index_of(segment.base_offset - 1)];
  if (request_.options->cleaning.compact ||
      names_.contains(missing_marker_name(before.base_offset)) ||
      segment.base_offset <= request_.clean_point.value_or(no_offset) ||
      !log::reaches(before.base_offset, segment.base_offset - 1)) {
    return true;
  }
  const bool file_gone = segment.base_offset <= request_.high_watermark ||
                         has_file(next_offset_, FileKind::offset_index) ||
                         has_file(next_offset_, FileKind::time_index);
  const bool served = request_.only_copy && file_gone;
  logging::error("offsets {} to {} are missing, later segments are {}: file={}", next_offset_,
                 segment.base_offset - 1, served ? "served" : "moved aside",
                 segment.path(files_.directory(), FileKind::segment));
  return served;
}

/// All segments from `index` on, the last first. For good, before anything in front of them is cut:
/// were the start itself cut short, the next one might take the hole for the cleaner's.
runtime::Task<Result<>> LogRecovery::take_out_behind(std::size_t index) {
  if (files_.segments().size() <= index) co_return Result<>();
  cut_ = true;
  while (files_.segments().size() > index) {
    CO_TRY(co_await take_out(files_.take_last()));
  }
  co_return co_await environment_.disk.sync_directory(files_.directory());
}

/// A whole segment behind the log's end.
runtime::Task<Result<>> LogRecovery::take_out(std::shared_ptr<Segment> segment) {
  runtime::Disk& disk = environment_.disk;
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  const ScanFrom before{segment->base_offset, segment->base_offset};
  CO_TRY(const std::uint64_t sound,
         co_await find_sound_batch(environment_, std::move(file), 0, segment->size, before));
  if (sound < segment->size) {
    const std::string name = segment->path(files_.directory(), FileKind::segment);
    CO_TRY(const std::string kept, co_await name_for_whole(disk, name));
    CO_TRY(co_await disk.rename(name, kept));
    logging::error("moved aside a segment beyond the log end offset: file={} log_end={}", kept,
                   next_offset_);
  }
  co_return co_await files_.discard(segment);
}

/// In a large segment whose index was synced with the recovery point, the scan begins in the
/// middle; the entry is believed only if a batch with that last offset lies there.
runtime::Task<Result<LogRecovery::ScanStart>> LogRecovery::scan_start(
    std::shared_ptr<Segment> segment) {
  const ScanStart whole{0, segment->base_offset};
  if (segment->size < environment_.limits.scanned_whole) co_return whole;
  const auto indexes = co_await segment->indexes(files_.directory());
  if (!indexes) co_return whole;
  const log::OffsetPosition entry = (*indexes)->offsets.lookup(request_.recovery_point);
  // What was made anew from the batches knows nothing of the transactions in them.
  if (entry.position == 0 || (*indexes)->offsets_written == 0) co_return whole;
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, entry.position,
                   segment->size);
  CO_TRY(const auto batch, co_await walk.next_whole());
  if (!batch || (batch->last_offset() != entry.offset && !MUTANT("L30-entry"))) co_return whole;
  co_return ScanStart{entry.position, batch->base_offset()};
}

/// Between two pieces of a scan: other tasks run, and a recovery that is no longer wanted ends.
runtime::Task<Result<>> LogRecovery::yield_or_give_up() {
  if (!request_.progress) co_return Result<>();
  co_await runtime::let_others();
  if (!request_.progress->abandoned && !co_await runtime::cancelled()) co_return Result<>();
  co_return fail(ErrorCode::request_timed_out, "the recovery was cancelled");
}

/// Takes the segment's valid batches; false if it had to be cut.
runtime::Task<Result<bool>> LogRecovery::scan(std::shared_ptr<Segment> segment, ScanStart start) {
  segment->stale_index_files = true;
  if (segment->size == 0) {
    CO_TRY(co_await index_empty_segment(*segment, files_.directory()));
    next_offset_ = std::max(next_offset_, segment->base_offset);
    co_return true;
  }
  if (start.position == 0) {
    segment->set_indexes(std::make_shared<SegmentIndexes>(segment->base_offset));
    segment->transactions_lost = false;
    segment->aborted_sum.expected = {};
    segment->max_timestamp = {no_timestamp, segment->base_offset};
  } else {
    CO_TRY(const auto indexes, co_await segment->indexes(files_.directory()));
    indexes->offsets.truncate_to_position(static_cast<std::uint32_t>(start.position + 1));
    indexes->times.truncate_to(required(indexes->offsets.last()).offset + 1);
    log::truncate_transaction_index(indexes->aborted, start.offset);
    indexes->offsets_written = std::min(indexes->offsets_written, indexes->offsets.entries());
    indexes->times_written = std::min(indexes->times_written, indexes->times.entries());
    indexes->aborted_written = std::min(indexes->aborted_written, indexes->aborted.size());
    segment->max_timestamp = indexes->times.last();
    CO_TRY(co_await restore_times(segment, start.position));
  }
  segment->indexes_synced = false;
  segment->max_timestamp_known = true;
  log::SegmentScan scan(segment->base_offset, next_offset_, epoch_);
  if (request_.loss != nullptr) scan.allow_no_gaps();
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  SegmentWalk walk(environment_, file, segment->base_offset, start.position, segment->size);
  walk.check_with(scan);
  const std::size_t next_index = files_.index_of(segment->base_offset) + 1;
  const Offset next_segment = next_index < files_.segments().size()
                                  ? files_.segments()[next_index]->base_offset
                                  : no_offset;
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      const ScannedBatch scanned{*batch, walk.position(),
                                 std::max(next_offset_, segment->base_offset), epoch_,
                                 next_segment};
      if (needs_placement_check(request_, scanned)) {
        CO_TRY(const bool bad, co_await is_misplaced(request_, saved_epochs_, *file, scanned));
        if (bad) {
          CO_TRY(co_await cut(segment, walk.batch_position(), log::ScanFault::misplaced));
          co_return false;
        }
      }
      next_offset_ = scan.next_offset();
      epoch_ = scan.epoch();
      segment->note_batch(*batch, walk.batch_position(), request_.options->index_interval_bytes);
      note_epoch(*batch);
      if (const auto aborted = found_.producers.apply(*batch)) segment->note_aborted(*aborted);
    }
    CO_TRY(co_await yield_or_give_up());
    CO_TRY(more, co_await walk.fill());
  }
  next_offset_ = std::max(scan.next_offset(), next_offset_);
  if (walk.position() == segment->size) co_return true;
  CO_TRY(co_await cut(segment, walk.position(), scan.fault()));
  co_return false;
}

/// The cleaner may have taken the batches that an epoch began with: where it began in the gap
/// behind the batch before, the checkpoint alone knows. A later start would pass off as this log's
/// what a follower has there of an epoch that lost it.
void LogRecovery::note_epoch(const record::BatchView& batch) {
  const Offset before = std::exchange(batches_end_, batch.next_offset());
  const Epoch epoch = batch.leader_epoch();
  const auto latest = epochs_.latest();
  if (epoch == no_epoch || (latest && latest->epoch == epoch)) return;
  for (const log::EpochEntry& saved : saved_epochs_.entries()) {
    const bool in_gap = saved.start_offset >= before && saved.start_offset <= batch.base_offset();
    const bool newer = !latest || saved.epoch > latest->epoch;
    if (in_gap && newer && saved.epoch <= epoch) {
      epochs_.assign(saved.epoch, saved.start_offset);
    }
  }
  epochs_.assign(epoch, batch.base_offset());
}

/// The two indexes are files of their own: the offset index may have kept entries that the time
/// index lost. In front of a scan that begins in the middle they would stay missing.
runtime::Task<Result<>> LogRecovery::restore_times(std::shared_ptr<Segment> segment,
                                                   std::uint64_t end) {
  CO_TRY(const auto indexes, co_await segment->indexes(files_.directory()));
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  log::TimestampOffset& largest = segment->max_timestamp;
  CO_TRY(const std::uint64_t from,
         co_await segment->position_for_offset(files_.directory(), largest.offset));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, from, end);
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      const Offset last = batch->last_offset();
      if (batch->max_timestamp() > largest.timestamp) largest = {batch->max_timestamp(), last};
      if (indexes->offsets.lookup(last).offset != last) continue;
      indexes->times.maybe_append(largest.timestamp, largest.offset);
    }
    CO_TRY(co_await yield_or_give_up());
    CO_TRY(more, co_await walk.fill());
  }
  co_return Result<>();
}

/// A torn tail is what a crash leaves. Damage with sound batches behind it is not: they go too, for
/// what follows damage may be of any age (L39), but not for good, and that is worth an error.
runtime::Task<Result<>> LogRecovery::cut(std::shared_ptr<Segment> segment, std::uint64_t position,
                                         log::ScanFault fault) {
  const std::string name = segment->path(files_.directory(), FileKind::segment);
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  const ScanFrom before{segment->base_offset, next_offset_};
  CO_TRY(const std::uint64_t sound,
         co_await find_sound_batch(environment_, file, position, segment->size, before));
  CO_TRY(const bool flushed, co_await was_flushed(file, *segment, position, sound));
  if (flushed && request_.loss != nullptr) {
    *request_.loss = fmt::format("{} is corrupt at byte {} (offset {}): {}", name, position,
                                 next_offset_, log::to_string(fault));
    co_return fail(ErrorCode::corrupt_message, "records are corrupt");
  }
  if (flushed || fault == log::ScanFault::misplaced) {  // before the evidence is removed
    CO_TRY(co_await mark_loss(environment_.disk, request_, files_));
  }
  if (sound < segment->size) {
    logging::error(
        "truncating a segment that is corrupt in the middle: file={} position={} offset={} "
        "bytes={} cause={}",
        name, position, next_offset_, segment->size - position, log::to_string(fault));
    CO_TRY(co_await keep_cut_off(name, position));
  } else {
    logging::warn(
        "truncating after an unclean shutdown: file={} position={} offset={} bytes={} cause={}",
        name, position, next_offset_, segment->size - position, log::to_string(fault));
  }
  CO_TRY(co_await take_out_behind(files_.index_of(segment->base_offset) + 1));
  CO_TRY(co_await file->truncate(position));
  CO_TRY(co_await file->sync());
  segment->size = segment->allocated = position;
  co_return Result<>();
}

/// Whether a crash cannot explain the damage in [from, sound): it lies below what is known, or
/// sound batches follow, and no write is missing there.
runtime::Task<Result<bool>> LogRecovery::was_flushed(std::shared_ptr<runtime::File> file,
                                                     const Segment& segment, std::uint64_t from,
                                                     std::uint64_t sound) {
  if (next_offset_ < known_end_) co_return true;
  if (sound == segment.size) co_return false;
  // A zeroed sector looks like a missing write, and no checkpoint covers the metadata log.
  if (counts_missing() && !MUTANT("D14")) {
    CO_TRY(const bool is_old, co_await spans_several_flushes(environment_, file, segment, sound));
    if (is_old) co_return true;
  }
  // Some zeros belong there: the first bytes of an offset, and a batch's last one, which counts the
  // headers of a record.
  const int zeros = std::countl_zero(static_cast<std::uint64_t>(next_offset_.value())) / 8;
  CO_TRY(const bool lacks,
         co_await lacks_write(environment_, std::move(file),
                              from + static_cast<std::uint64_t>(zeros), sound - 1));
  co_return !lacks;
}

runtime::Task<Result<>> LogRecovery::keep_cut_off(std::string file, std::uint64_t position) {
  runtime::Disk& disk = environment_.disk;
  CO_TRY(const std::string kept, co_await name_for_tail(disk, file, position));
  const Result<> copied = co_await keep_tail(disk, std::move(file), position, kept);
  if (copied) {
    logging::error("saved the truncated data: file={}", kept);
  } else if (runtime::is_no_space(copied.error())) {
    // The other logs of the directory are not to be offline for the want of a copy.
    logging::error("cannot save the truncated data: file={} cause={}", kept, copied.error().why);
  } else {
    co_return copied;
  }
  co_return Result<>();
}

runtime::Task<Result<>> LogRecovery::finish_recovered(std::shared_ptr<Segment> segment, bool last,
                                                      Durability indexes) {
  segment->finish_time_index();
  segment->rolled = !last;
  if (last && request_.loss == nullptr) {  // what was allocated ahead is taken still
    CO_TRY(auto file, co_await segment->file(files_.directory()));
    CO_TRY(co_await file->truncate(segment->size));
  }
  as_settled_ = false;
  if (last && indexes == Durability::written) {
    as_settled_ = co_await segment->files_have_indexes(files_.directory());
  }
  if (as_settled_) co_return Result<>();
  // No room for an index is no reason not to start: it stays in memory.
  const Result<> spilled = co_await segment->spill(files_.directory(), indexes);
  if (!spilled && !runtime::is_no_space(spilled.error())) co_return spilled;
  if (!last) segment->drop_written_indexes();
  co_return Result<>();
}

}  // namespace cairn::storage
