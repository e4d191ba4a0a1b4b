// SPDX-License-Identifier: Apache-2.0
#include "segment_inspection.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/storage/log_verification.hpp>

#include "log_reader.hpp"
#include "lost_segment.hpp"

namespace cairn::storage {

namespace {

Offset end_offset_of(const PartitionLog& log, const Segment& segment) {
  const LogFiles::Segments& segments = log.files().segments();
  const std::size_t next = log.files().index_of(segment.base_offset) + 1;
  return next < segments.size() ? segments[next]->base_offset : log.log_end();
}

/// A file that is still open can be read after its removal, so its name is checked first.
runtime::Task<Result<SegmentInspection::Outcome>> inspect_at(PartitionLog& log, Offset from,
                                                             std::size_t max_bytes) {
  const std::shared_ptr<Segment> segment = log.files().segments()[log.files().index_of(from)];
  SegmentInspection check(log, segment);
  if (!MUTANT("SEG9")) {
    CO_TRY(co_await replace_if_vanished(log, segment));
  }
  co_return co_await check.run(from, max_bytes);
}

}  // namespace

runtime::Task<Result<Verified>> verify_batches(PartitionLog& log, Offset from,
                                               std::size_t max_bytes) {
  Verified verified{.next = from};
  LogReader reader(log);
  for (;;) {
    CO_TRY(log.usable());
    verified.next = clamp_value(verified.next, log.log_start(), log.log_end());
    const bool has_enough = verified.bytes > 0 && verified.bytes >= max_bytes;
    if (has_enough || verified.next == log.log_end()) co_return verified;
    const auto checked = co_await inspect_at(log, verified.next, max_bytes - verified.bytes);
    if (checked) {
      verified = {.next = checked->next, .bytes = verified.bytes + checked->bytes};
    } else if (LogReader::look_again(checked.error())) {
      co_await reader.await_change();
    } else {
      co_return reader.failed(checked.error());
    }
  }
}

bool contradicts_epochs(const PartitionLog& log, Offset last, Epoch epoch) {
  if (epoch == no_epoch || log.damage().distrusts_epochs()) return false;
  return log.epochs().epoch_of(last).value_or(epoch) != epoch;
}

SegmentInspection::SegmentInspection(PartitionLog& log, std::shared_ptr<Segment> segment)
    : log_(log),
      segment_(std::move(segment)),
      generation_(log.generation()),
      patches_(log.damage().patches()),
      size_(segment_->size),
      is_active_(segment_ == log.files().segments().back()),
      end_(end_offset_of(log, *segment_)),
      from_(segment_->base_offset),
      valid_from_(from_),
      valid_to_(from_),
      outcome_{.next = end_, .first_valid = {end_, from_, size_}} {}

runtime::Task<Result<SegmentInspection::Outcome>> SegmentInspection::run(Offset from,
                                                                         std::uint64_t max_bytes) {
  from_ = from;
  max_bytes_ = max_bytes;
  CO_TRY(check_unchanged());
  if (size_ > 0) {
    CO_TRY(file_, co_await segment_->file(log_.files().directory()));
    CO_TRY(co_await find_start());
  }
  valid_from_ = valid_to_;
  const std::uint64_t begin = position_;
  bool is_done = false;
  while (!is_done && position_ < size_) {
    CO_TRY(is_done, co_await check_run());
  }
  CO_TRY(check_unchanged());
  log_.damage().forget(valid_from_, valid_to_);
  outcome_.bytes = position_ - begin;
  if (position_ < size_) {
    outcome_.next = valid_to_;
    log_.files().positions().verified = {valid_to_, segment_->base_offset, position_};
  } else {
    finish_segment();
  }
  co_return outcome_;
}

SegmentWalk SegmentInspection::walk_from(std::uint64_t position) const {
  SegmentWalk walk(log_.environment(), file_, segment_->base_offset, position, size_);
  walk.read_behind();
  walk.allow_overlaps();
  return walk;
}

runtime::Task<Result<SegmentInspection::MaybeStored>> SegmentInspection::next_of(
    SegmentWalk& walk) {
  CO_TRY(const auto batch, co_await walk.next_whole());
  if (!batch || !batch->crc_matches()) co_return std::nullopt;
  co_return Stored{.position = walk.batch_position(),
                   .end = walk.position(),
                   .base = batch->base_offset(),
                   .next = batch->next_offset(),
                   .epoch = batch->leader_epoch()};
}

/// Begins behind a batch that is known to end at or below `from_`.
runtime::Task<Result<>> SegmentInspection::find_start() {
  const Offset base = segment_->base_offset;
  if (from_ <= base) co_return Result<>();
  Position known = log_.files().positions().verified;
  const auto range = log_.damage().range_at(from_);
  if (range) known = {range->first, range->segment, range->from};
  if ((range || known.offset == from_) && known.segment == base) {
    position_ = known.at;
    valid_to_ = known.offset;
    co_return Result<>();
  }
  CO_TRY(const auto indexes, co_await segment_->indexes(log_.files().directory()));
  log::OffsetPosition entry = indexes->offsets.lookup(from_ - 1);
  // The steps double, because each attempt reads a buffer, and every entry may be wrong.
  for (std::int64_t step = 1; entry.position > 0; step *= 2) {
    const bool is_nearest = step == 1;
    SegmentWalk walk = walk_from(entry.position);
    CO_TRY(const MaybeStored batch, co_await next_of(walk));
    // Kafka's entry may name the last offset of several batches, which proves less.
    const bool matches =
        batch && (is_nearest ? batch->next == entry.offset + 1 : batch->next <= entry.offset + 1);
    if (matches) {
      position_ = batch->end;
      valid_to_ = batch->next;
      previous_ = batch;
      break;
    }
    entry = indexes->offsets.lookup(entry.offset - step);
  }
  co_return Result<>();
}

/// Checks the batches up to the next unreadable one, and skips that. True: enough was checked.
runtime::Task<Result<bool>> SegmentInspection::check_run() {
  SegmentWalk walk = walk_from(position_);
  CO_TRY(MaybeStored batch, co_await next_of(walk));
  while (batch) {
    MaybeStored successor;
    const bool looks_ahead = needs_successor(*batch);
    if (looks_ahead) {
      CO_TRY(successor, co_await next_of(walk));
    }
    CO_TRY(check_unchanged());
    const bool is_valid = is_in_place(*batch, successor);
    if (is_valid) {
      accept(*batch);
    } else {
      begin_range();
    }
    position_ = batch->end;
    previous_ = batch;
    if (is_valid && has_enough()) co_return true;
    if (!looks_ahead) {
      CO_TRY(successor, co_await next_of(walk));
    }
    batch = successor;
  }
  if (position_ == size_) co_return false;
  begin_range();
  const ScanFrom before{segment_->base_offset, valid_to_};
  CO_TRY(const std::uint64_t sound,
         co_await find_sound_batch(log_.environment(), file_, position_, size_, before));
  position_ = std::max(sound, position_ + 1);
  co_return false;
}

bool SegmentInspection::needs_successor(const Stored& batch) const {
  return batch.base > valid_to_ || contradicts_epochs(log_, batch.next - 1, batch.epoch);
}

bool SegmentInspection::is_in_place(const Stored& batch, const MaybeStored& successor) {
  if (batch.base < valid_to_ || batch.next > end_) return false;
  if (batch.base > valid_to_ && successor && successor->base < batch.next) return false;
  if (!contradicts_epochs(log_, batch.next - 1, batch.epoch)) return true;
  const auto agrees = [&](const MaybeStored& other) {
    return other && other->epoch == batch.epoch &&
           contradicts_epochs(log_, other->next - 1, other->epoch);
  };
  if (!segment_->damage.was_only_copy && !agrees(previous_) && !agrees(successor)) return false;
  logging::warn("the leader epoch checkpoint contradicts the batches: partition={} offset={}",
                log_.partition(), batch.base);
  log_.damage().distrust_epochs();
  return true;
}

void SegmentInspection::begin_range() {
  outcome_.found_corruption = true;
  if (open_) return;
  open_ = {.segment = segment_->base_offset, .from = position_, .first = valid_to_, .next = end_};
}

void SegmentInspection::accept(const Stored& batch) {
  if (open_) {
    open_->to = batch.position;
    open_->next = batch.base;
    log_.damage().forget(valid_from_, valid_to_);
    record(required(std::exchange(open_, std::nullopt)));
    valid_from_ = batch.base;
  } else if (batch.base > valid_to_ && !log_.damage().was_compacted()) {
    log_.damage().note_compacted();
  }
  valid_to_ = batch.next;
  if (batch.next > from_ && outcome_.first_valid.at == size_) {
    outcome_.first_valid = {batch.base, segment_->base_offset, batch.position};
  }
}

bool SegmentInspection::has_enough() const {
  if (valid_to_ <= from_ || position_ - outcome_.first_valid.at < max_bytes_) return false;
  // A recorded range is checked to its end, so that it can be forgotten.
  const auto range = log_.damage().range_at(valid_to_);
  return !range || range->first == valid_to_;
}

void SegmentInspection::finish_segment() {
  const Offset base = segment_->base_offset;
  const auto known = log_.damage().range_at(base);
  if (known && known->is_lost_segment) return;
  if (open_) {
    open_->to = size_;
    record(*open_);
  } else if (valid_to_ < end_ && !is_active_ && !log_.files().may_have_gaps() &&
             log::reaches(base, end_ - 1)) {
    record({.segment = base, .from = size_, .to = size_, .first = valid_to_, .next = end_});
  } else {
    log_.damage().forget(valid_from_, end_);
  }
}

void SegmentInspection::record(const CorruptRange& range) {
  segment_->zero_copy.verified.forget();
  if (range.next <= std::max(range.first, log_.log_start())) return;  // no record is affected
  if (!log_.damage().add(range)) return;
  const std::string file = segment_->path(log_.files().directory(), log::FileKind::segment);
  if (range.is_missing()) {
    logging::error("offsets {} to {} are missing: file={}", range.first, range.next - 1, file);
  } else {
    logging::error("corrupt batch, not served: file={} position={} bytes={} offsets {} to {}", file,
                   range.from, range.to - range.from, range.first, range.next - 1);
  }
  if (log_.environment().on_corruption) log_.environment().on_corruption(log_);
}

Result<> SegmentInspection::check_unchanged() const {
  TRY(log_.usable());
  const LogFiles::Segments& segments = log_.files().segments();
  const bool is_in_log = segments[log_.files().index_of(segment_->base_offset)] == segment_;
  if (is_in_log && !segment_->deleted && !log_.damage().is_paused() &&
      generation_ == log_.generation() && patches_ == log_.damage().patches()) {
    return {};
  }
  return fail(ErrorCode::offset_not_available, "the segment changed during its verification");
}

}  // namespace cairn::storage
