// SPDX-License-Identifier: Apache-2.0
#include "segment_walk.hpp"

#include <algorithm>
#include <cstring>

namespace cairn::storage {

std::optional<record::BatchView> SegmentWalk::next() {
  if (ended_) return std::nullopt;
  const BytesView bytes = rest();
  std::optional<record::BatchView> batch;
  std::size_t stored = 0;
  if (scan_ != nullptr) {
    const bool at_end = position_ + bytes.size() >= end_;
    batch = scan_->next(bytes, at_end);
    stored = scan_->stored_size();
    if (!batch) {
      ended_ = scan_->done();
      wanted_ = scan_->needed();
    }
  } else {
    const auto batch_size = record::batch_size_from_front(bytes);
    const auto size = batch_size ? batch_size : record::legacy_size_from_front(bytes);
    stored = size.value_or(0);
    if (!size) {
      // Too few bytes to know, or impossible ones: more bytes tell which.
      ended_ = bytes.size() >= record::batch_front_size;
      wanted_ = record::batch_header_size;
    } else if (*size > bytes.size()) {
      wanted_ = *size;
    } else if (batch_size) {
      batch = record::BatchView::trusted(bytes.first(*size));
    } else if (auto converted = record::up_convert(bytes.first(*size), converted_to_)) {
      converted_ = *std::move(converted);
      batch = record::BatchView::trusted(converted_);
    } else {
      ended_ = true;
    }
    const Offset lowest = allows_overlaps_ ? base_ : next_offset_;
    if (batch && log::check_offsets(*batch, base_, lowest) != log::ScanFault::none) {
      ended_ = true;
      return std::nullopt;
    }
  }
  if (!batch) return std::nullopt;
  batch_offset_ = batch->base_offset();
  next_offset_ = batch->next_offset();
  batch_position_ = position_;
  position_ += stored;
  consumed_ += stored;
  return batch;
}

runtime::Task<Result<bool>> SegmentWalk::fill() {
  const BytesView left = rest();
  if (ended_ || position_ + left.size() >= end_) co_return false;
  const std::size_t size =
      static_cast<std::size_t>(std::min<std::uint64_t>(std::max(wanted_, chunk), end_ - position_));
  if (size <= left.size()) co_return false;
  BufferPool::Lent larger = environment_.buffers->lend(size);
  if (!left.empty()) std::memcpy(larger.bytes.data(), left.data(), left.size());
  const std::size_t kept = left.size();
  const MutableBytes into = larger.bytes.subspan(kept);
  auto read =
      behind_ ? file_->read_once(position_ + kept, into) : file_->read_at(position_ + kept, into);
  CO_TRY(const std::size_t got, co_await std::move(read));
  buffer_ = std::move(larger);
  consumed_ = 0;
  filled_ = kept + got;
  co_return got > 0;
}

runtime::Task<Result<std::optional<record::BatchView>>> SegmentWalk::next_whole() {
  auto batch = next();
  for (bool more = true; !batch && more;) {
    CO_TRY(more, co_await fill());
    batch = next();
  }
  co_return batch;
}

runtime::Task<Result<Offset>> end_of_segment(Environment& environment, std::string file,
                                             Offset base) {
  CO_TRY(std::shared_ptr<runtime::File> opened,
         co_await environment.disk.open(std::move(file), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await opened->size());
  SegmentWalk walk(environment, std::move(opened), base, 0, size);
  bool more = true;
  while (more) {
    while (walk.next()) continue;
    CO_TRY(more, co_await walk.fill());
  }
  co_return walk.next_offset();
}

// ---- behind damage ----

namespace {

constexpr std::size_t searched_at_once = std::size_t{1} << 20;

runtime::Task<Result<bool>> is_sound_at(Environment& environment,
                                        std::shared_ptr<runtime::File> file, std::uint64_t position,
                                        std::uint64_t end, ScanFrom before) {
  if (position >= end) co_return false;
  log::SegmentScan scan(before.segment_base, before.next_offset, before.epoch);
  SegmentWalk walk(environment, std::move(file), before.segment_base, position, end);
  walk.check_with(scan);
  CO_TRY(const auto batch, co_await walk.next_whole());
  co_return batch.has_value();
}

}  // namespace

runtime::Task<Result<std::uint64_t>> find_sound_batch(Environment& environment,
                                                      std::shared_ptr<runtime::File> file,
                                                      std::uint64_t position, std::uint64_t end,
                                                      ScanFrom before) {
  // The damaged batch mostly still says where it ends. What only looks like one may lie inside it.
  Bytes front(record::batch_front_size);
  CO_TRY(const std::size_t got, co_await file->read_at(position, front));
  const auto declared = record::batch_size_from_front(BytesView(front).first(got));
  if (declared) {
    CO_TRY(const bool sound,
           co_await is_sound_at(environment, file, position + *declared, end, before));
    if (sound) co_return position + *declared;
  }
  const BufferPool::Lent buffer = environment.buffers->lend(searched_at_once);
  while (position + record::batch_header_size <= end) {
    const MutableBytes into =
        buffer.bytes.first(std::min<std::uint64_t>(buffer.bytes.size(), end - position));
    CO_TRY(const std::size_t filled, co_await file->read_at(position, into));
    if (filled < record::batch_front_size) break;
    std::size_t at = 0;
    while (const auto found = log::find_batch_front(BytesView(into).subspan(at, filled - at),
                                                    before.segment_base, before.next_offset)) {
      at += *found;
      CO_TRY(const bool sound, co_await is_sound_at(environment, file, position + at, end, before));
      if (sound) co_return position + at;
      ++at;
    }
    position += filled - (record::batch_front_size - 1);
  }
  co_return end;
}

runtime::Task<Result<bool>> lacks_write(Environment& environment,
                                        std::shared_ptr<runtime::File> file, std::uint64_t position,
                                        std::uint64_t end) {
  const BufferPool::Lent buffer = environment.buffers->lend(searched_at_once);
  while (position < end) {
    const std::uint64_t whole = searched_at_once - position % log::smallest_sector;
    const MutableBytes into = buffer.bytes.first(std::min(whole, end - position));
    CO_TRY(const std::size_t got, co_await file->read_at(position, into));
    if (got == 0 || log::lacks_sector(BytesView(into).first(got), position)) co_return true;
    position += got;
  }
  co_return false;
}

}  // namespace cairn::storage
