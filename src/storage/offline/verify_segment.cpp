// SPDX-License-Identifier: Apache-2.0
#include "verify_segment.hpp"

#include <algorithm>

#include <cairn/record/record.hpp>

#include "log/segment_walk.hpp"
#include "recovery/recovery_checks.hpp"

namespace cairn::storage {

using log::FileKind;

runtime::Task<> SegmentCheck::run(std::set<std::string> names) {
  largest_ = {no_timestamp, base_};
  co_await read_indexes(names);
  const Result<> walked = co_await walk();
  if (walked) co_return;
  damage(FileKind::segment, std::string("cannot be read: ") + walked.error().why);
  report_.unreadable = true;
}

// ---- the files beside the batches ----

runtime::Task<std::optional<Bytes>> SegmentCheck::read(FileKind kind,
                                                       const std::set<std::string>& names) {
  if (!names.contains(log::file_name(base_, kind))) co_return std::nullopt;
  std::string name = path(kind);
  auto content = co_await runtime::read_file(environment_.disk, std::move(name));
  if (content) co_return *std::move(content);
  damage(kind, std::string("cannot be read: ") + content.error().why);
  co_return std::nullopt;
}

runtime::Task<> SegmentCheck::read_indexes(const std::set<std::string>& names) {
  for (const FileKind kind : {FileKind::offset_index, FileKind::time_index}) {
    if (names.contains(log::file_name(base_, kind))) continue;
    if (last_) {
      note(kind, "is missing");
    } else {
      damage(kind, "is missing");
    }
  }
  if (const auto bytes = co_await read(FileKind::offset_index, names)) {
    auto index = log::OffsetIndex::decode(base_, *bytes);
    if (!index) damage(FileKind::offset_index, index.error().why);
    if (index) offsets_ = *std::move(index);
  }
  if (const auto bytes = co_await read(FileKind::time_index, names)) {
    auto index = log::TimeIndex::decode(base_, *bytes);
    if (!index) damage(FileKind::time_index, index.error().why);
    if (index) times_ = *std::move(index);
  }
  recorded_.emplace();
  if (const auto bytes = co_await read(FileKind::transaction_index, names)) {
    auto index = log::decode_transaction_index(*bytes, base_);
    if (!index) {
      damage(FileKind::transaction_index, index.error().why);
      recorded_.reset();
    } else {
      recorded_ = *std::move(index);
    }
  }
}

// ---- the batches ----

runtime::Task<Result<>> SegmentCheck::walk() {
  std::string name = path(FileKind::segment);
  CO_TRY(const std::shared_ptr<runtime::File> file,
         co_await environment_.disk.open(std::move(name), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  ++report_.segments;
  report_.bytes += size;
  state_.next_offset = std::max(state_.next_offset, base_);
  state_.size = size;
  std::uint64_t position = 0;
  do {
    CO_TRY(position, co_await walk_from(file, position, size));
  } while (position < size);
  check_end(size);
  co_return Result<>();
}

/// To the end, or to the sound batch behind the next damage.
runtime::Task<Result<std::uint64_t>> SegmentCheck::walk_from(std::shared_ptr<runtime::File> file,
                                                             std::uint64_t position,
                                                             std::uint64_t size) {
  log::SegmentScan scan(base_, state_.next_offset, state_.epoch);
  SegmentWalk walk(environment_, file, base_, position, size);
  walk.check_with(scan);
  const auto find_next = [&](std::uint64_t from) {
    const ScanFrom before{base_, state_.next_offset, state_.epoch};
    return find_sound_batch(environment_, file, from, size, before);
  };
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      const bool follows_gap = batch->base_offset() > state_.next_offset;
      if (follows_gap || batch->leader_epoch() > state_.epoch) {
        std::uint64_t next = walk.position();
        CO_TRY(const bool is_corrupt, co_await is_out_of_place(file, *batch, next));
        // After compaction, the gap may be real and the successor's offset too low.
        if (is_corrupt && follows_gap && state_.compacted && next < size) {
          CO_TRY(next, co_await find_next(next + 1));
        }
        if (is_corrupt) {
          note_loss(walk.batch_position(), next, size, log::ScanFault::misplaced);
          co_return next;
        }
      }
      check_batch(*batch, walk.batch_position());
      state_.next_offset = batch->next_offset();
      state_.epoch = scan.epoch();
    }
    CO_TRY(more, co_await walk.fill());
  }
  if (walk.position() == size) co_return size;
  CO_TRY(const std::uint64_t next, co_await find_next(walk.position()));
  note_loss(walk.position(), next, size, scan.fault());
  co_return next;
}

/// No checksum covers the base offset and the leader epoch. If a raised one were accepted, the
/// valid batches after it would count as corrupt. `end`: the batch's end position.
runtime::Task<Result<bool>> SegmentCheck::is_out_of_place(std::shared_ptr<runtime::File> file,
                                                          record::BatchView batch,
                                                          std::uint64_t end) {
  ScannedBatch scanned{batch, end, state_.next_offset, state_.epoch, next_base_};
  // The log's last batch is contradicted only by a log end offset that leaves no room for a gap.
  const Offset end_without_gap = state_.next_offset + batch.last_offset_delta() + 1;
  if (last_ && !state_.compacted && !behind_loss_ && state_.known_end == end_without_gap)
    scanned.next_segment = end_without_gap;
  if (!last_ && end == state_.size) {
    std::string name = report_.directory + "/" + log::file_name(next_base_, FileKind::segment);
    CO_TRY(file, co_await environment_.disk.open(std::move(name), runtime::OpenMode::read));
    scanned.end = 0;
  }
  OpenLog request;
  request.recovery_point = state_.flushed;
  request.clean_point = Offset(0);  // the topic may be compacted, so a gap alone proves nothing
  const log::EpochCache epochs = state_.epochs.value_or(log::EpochCache());
  co_return co_await is_misplaced(request, epochs, *file, scanned);
}

void SegmentCheck::note_loss(std::uint64_t from, std::uint64_t to, std::uint64_t size,
                             log::ScanFault fault) {
  const std::string what = fmt::format("{}; {} bytes are not valid{}", log::to_string(fault),
                                       to - from, to < size ? ", later bytes are valid" : "");
  if (last_ && to == size && fault == log::ScanFault::zeros) {
    return note(FileKind::segment, what, from);
  }
  damage(FileKind::segment, what, from, state_.next_offset);
  if (behind_loss_) {
    report_.losses.back().to = to;
    return;
  }
  report_.losses.push_back({.segment = base_,
                            .from = from,
                            .to = to,
                            .first = state_.next_offset,
                            .next = state_.next_offset,
                            .epoch = state_.epoch});
  behind_loss_ = true;
  report_.incomplete = true;
  // What the lost batches had to do with times and transactions is not known any more.
  times_.reset();
  recorded_.reset();
  state_.producers_known = false;
}

void SegmentCheck::check_batch(const record::BatchView& batch, std::uint64_t position) {
  if (behind_loss_) {
    report_.losses.back().next = batch.base_offset();
  } else if (batch.base_offset() > state_.next_offset ||
             (batch.record_count() > 0 && batch.record_count() <= batch.last_offset_delta())) {
    state_.compacted = true;
  }
  behind_loss_ = false;
  if (batch.record_count() == 0) state_.last_empty = batch.last_offset();
  ++report_.batches;
  report_.records += static_cast<std::uint64_t>(std::max(batch.record_count(), 0));
  const record::DecompressionLimit no_limit{.max_output = SIZE_MAX};
  Offset last = batch.base_offset() - 1;
  bool in_order = true;
  const auto read = record::for_each_record(batch, no_limit, [&](const record::RecordView& one) {
    in_order = in_order && one.offset > last && one.offset <= batch.last_offset();
    last = one.offset;
  });
  // The checksum holds, so it was written like this: recovery keeps it, readers will stumble.
  if (!read) {
    damage(FileKind::segment, std::string("a batch cannot be decoded: ") + read.error().why,
           position, batch.base_offset());
  } else if (!in_order) {
    damage(FileKind::segment, "the offsets inside a batch are out of order", position,
           batch.base_offset());
  }
  check_offset_index(batch, position);
  if (batch.max_timestamp() > largest_.timestamp) {
    largest_ = {batch.max_timestamp(), batch.last_offset()};
  }
  check_time_index(batch);
  check_epoch(batch, position);
  if (const auto aborted = state_.producers.apply(batch)) aborted_.push_back(*aborted);
}

/// An entry is the last offset of a batch and where that batch begins.
void SegmentCheck::check_offset_index(const record::BatchView& batch, std::uint64_t position) {
  if (!offsets_ || offsets_wrong_) return;
  while (next_position_ < offsets_->entries() && !offsets_wrong_) {
    const log::OffsetPosition entry = offsets_->entry(next_position_);
    if (entry.position > position) return;
    if (lost(entry.position)) {
      ++next_position_;
      continue;
    }
    if (entry.position < position || entry.offset != batch.last_offset()) {
      offsets_wrong_ = true;
      damage(FileKind::offset_index,
             fmt::format("entry {} says that the batch at {} ends with offset {}: {}",
                         next_position_, entry.position, entry.offset,
                         entry.position < position
                             ? std::string("no batch begins there")
                             : fmt::format("it ends with {}", batch.last_offset())),
             next_position_ * log::OffsetIndex::entry_size, entry.offset);
    }
    ++next_position_;
  }
}

/// An entry is the largest timestamp so far and the last offset of the batch that has it.
void SegmentCheck::check_time_index(const record::BatchView& batch) {
  if (!times_ || times_wrong_) return;
  while (next_time_ < times_->entries()) {
    const log::TimestampOffset entry = times_->entry(next_time_);
    if (entry.offset > batch.last_offset()) return;
    const bool holds = entry.offset >= batch.base_offset() && entry.timestamp == largest_.timestamp;
    if (!holds) {
      times_wrong_ = true;
      damage(FileKind::time_index,
             fmt::format("entry {} says that the largest timestamp up to offset {} is {}: it is {}",
                         next_time_, entry.offset, entry.timestamp, largest_.timestamp),
             next_time_ * log::TimeIndex::entry_size, entry.offset);
      return;
    }
    ++next_time_;
  }
}

void SegmentCheck::check_epoch(const record::BatchView& batch, std::uint64_t position) {
  if (!state_.epochs || state_.epochs_wrong || batch.leader_epoch() == no_epoch) return;
  const auto known = state_.epochs->epoch_of(batch.base_offset());
  if (known == batch.leader_epoch()) return;
  if (!known && !state_.epochs->empty()) return;  // below a log start that is no segment's
  state_.epochs_wrong = true;
  report_.first_damaged = std::min(report_.first_damaged.value_or(base_), base_);
  report_.findings.push_back(
      {.file = report_.directory + "/leader-epoch-checkpoint",
       .what = fmt::format(
           "assigns offset {} to leader epoch {}, but its batch (at {} of {}) has epoch {}",
           batch.base_offset(), known.value_or(no_epoch), position,
           log::file_name(base_, FileKind::segment), batch.leader_epoch()),
       .offset = batch.base_offset()});
}

/// Whether it lies in damage that was named already.
bool SegmentCheck::lost(std::uint64_t position) const {
  return std::ranges::any_of(report_.losses, [&](const Loss& loss) {
    return loss.segment == base_ && position >= loss.from && position < loss.to;
  });
}

/// `end`: of the file.
void SegmentCheck::check_end(std::uint64_t end) {
  while (offsets_ && next_position_ < offsets_->entries() &&
         lost(offsets_->entry(next_position_).position)) {
    ++next_position_;
  }
  if (offsets_ && !offsets_wrong_ && next_position_ < offsets_->entries()) {
    const log::OffsetPosition entry = offsets_->entry(next_position_);
    damage(FileKind::offset_index,
           fmt::format("entry {} points to {}, beyond the last batch, which ends at {}",
                       next_position_, entry.position, end),
           next_position_ * log::OffsetIndex::entry_size, entry.offset);
  }
  if (times_ && !times_wrong_) {
    if (next_time_ < times_->entries()) {
      const log::TimestampOffset entry = times_->entry(next_time_);
      damage(FileKind::time_index,
             fmt::format("entry {} has offset {}, beyond the segment's last offset", next_time_,
                         entry.offset),
             next_time_ * log::TimeIndex::entry_size, entry.offset);
    } else if (!last_ && largest_.timestamp > times_->last().timestamp) {
      damage(FileKind::time_index, fmt::format("lacks the largest timestamp, {} at offset {}",
                                               largest_.timestamp, largest_.offset));
    }
  }
  if (!recorded_) return;
  for (const auto& entry : *recorded_) {
    if (entry.last_offset < base_ || entry.last_offset >= state_.next_offset) {
      damage(FileKind::transaction_index,
             fmt::format("an aborted transaction ends at offset {}, outside the segment",
                         entry.last_offset),
             std::nullopt, entry.last_offset);
    }
  }
  if (!state_.producers_known) return;
  for (const auto& transaction : aborted_) {
    const bool there = std::ranges::any_of(*recorded_, [&](const auto& entry) {
      const bool has_start =
          entry.first_offset == transaction.first_offset ||
          entry.first_offset <= std::min(transaction.first_offset, state_.last_empty);
      return entry.producer_id == transaction.producer_id && has_start &&
             entry.last_offset == transaction.last_offset;
    });
    // The latest aborts are only in memory, and the recovery after a crash finds them again.
    if (there || (last_ && transaction.last_offset >= state_.flushed)) continue;
    damage(
        FileKind::transaction_index,
        fmt::format("lacks the aborted transaction of producer {}, offsets {} to {}: its records "
                    "would be read as committed",
                    transaction.producer_id, transaction.first_offset, transaction.last_offset),
        std::nullopt, transaction.last_offset);
  }
}

// ---- what is said ----

std::string SegmentCheck::path(FileKind kind) const {
  return report_.directory + "/" + log::file_name(base_, kind);
}

void SegmentCheck::damage(FileKind kind, std::string what, std::optional<std::uint64_t> position,
                          std::optional<Offset> offset) {
  report_.first_damaged = std::min(report_.first_damaged.value_or(base_), base_);
  report_.findings.push_back({path(kind), Severity::damage, std::move(what), position, offset});
}

void SegmentCheck::note(FileKind kind, std::string what, std::optional<std::uint64_t> position) {
  report_.findings.push_back({path(kind), Severity::note, std::move(what), position, {}});
}

}  // namespace cairn::storage
