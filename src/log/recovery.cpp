// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstring>
#include <limits>

#include <cairn/base/mutant.hpp>
#include <cairn/log/recovery.hpp>
#include <cairn/record/legacy.hpp>

namespace cairn::log {
namespace {

using record::BatchView;

bool all_zeros(BytesView bytes) {
  return std::ranges::all_of(bytes, [](std::byte byte) { return byte == std::byte{0}; });
}

bool starts_with_zeros(BytesView bytes) {
  return all_zeros(bytes.first(std::min(bytes.size(), record::batch_header_size)));
}

}  // namespace

ScanFault check_offsets(const BatchView& batch, Offset segment_base, Offset next) {
  if (batch.base_offset() < next || batch.last_offset_delta() < 0) return ScanFault::offset_gap;
  const std::uint64_t relative = static_cast<std::uint64_t>(batch.base_offset().value()) -
                                 static_cast<std::uint64_t>(segment_base.value());
  const auto delta = static_cast<std::uint64_t>(batch.last_offset_delta());
  if (relative > std::numeric_limits<std::int32_t>::max() ||
      relative + delta > std::numeric_limits<std::int32_t>::max()) {
    return ScanFault::outside;
  }
  if (batch.base_offset().value() > std::numeric_limits<std::int64_t>::max() -
                                        std::numeric_limits<std::int32_t>::max() -
                                        std::int64_t{1}) {
    return ScanFault::outside;
  }
  return ScanFault::none;
}

const char* to_string(ScanFault fault) {
  switch (fault) {
    case ScanFault::none:
      return "none";
    case ScanFault::torn:
      return "the file ends in the middle of a batch";
    case ScanFault::no_batch:
      return "no valid batch header";
    case ScanFault::checksum:
      return "batch checksum mismatch";
    case ScanFault::zeros:
      return "zero bytes instead of a batch";
    case ScanFault::offset_gap:
      return "offsets are not consecutive";
    case ScanFault::outside:
      return "offset outside the segment's range";
    case ScanFault::epoch_regress:
      return "the leader epoch decreases";
    case ScanFault::misplaced:
      return "corrupt base offset or leader epoch";
  }
  return "unknown fault";
}

std::optional<std::size_t> find_batch_front(BytesView bytes, Offset segment_base, Offset next) {
  constexpr std::size_t magic = record::layout::magic;
  for (std::size_t at = 0; at + record::batch_front_size <= bytes.size(); ++at) {
    const void* next_magic =
        std::memchr(bytes.data() + at + magic, record::magic_v2, bytes.size() - at - magic);
    if (next_magic == nullptr) break;
    at = static_cast<std::size_t>(static_cast<const std::byte*>(next_magic) - bytes.data()) - magic;
    const BytesView front = bytes.subspan(at, record::batch_front_size);
    const Offset base(load_big_endian<std::int64_t>(front.data()));
    const bool fits = base >= next && base.value() - segment_base.value() <=
                                          std::numeric_limits<std::int32_t>::max();
    if (fits && record::batch_size_from_front(front)) return at;
  }
  return std::nullopt;
}

bool lacks_sector(BytesView bytes, std::uint64_t position) {
  while (!bytes.empty()) {
    const std::size_t piece =
        std::min<std::size_t>(bytes.size(), smallest_sector - position % smallest_sector);
    if (all_zeros(bytes.first(piece))) return true;
    bytes = bytes.subspan(piece);
    position += piece;
  }
  return false;
}

SegmentScan::SegmentScan(Offset base_offset, Offset next_offset, Epoch epoch)
    : base_offset_(base_offset),
      next_offset_(std::max(base_offset, next_offset)),
      epoch_(epoch),
      needed_(record::batch_front_size) {}

std::optional<BatchView> SegmentScan::next(BytesView bytes, bool at_end) {
  if (done_) return std::nullopt;
  if (bytes.empty() && at_end) return stop(ScanFault::none);
  if (bytes.size() < record::batch_front_size) {
    if (at_end) return stop(starts_with_zeros(bytes) ? ScanFault::zeros : ScanFault::torn);
    needed_ = record::batch_front_size;
    return std::nullopt;
  }
  const auto batch_size = record::batch_size_from_front(bytes);
  const auto size = batch_size ? batch_size : record::legacy_size_from_front(bytes);
  if (!size) return stop(starts_with_zeros(bytes) ? ScanFault::zeros : ScanFault::no_batch);
  if (*size > bytes.size()) {
    if (at_end) return stop(ScanFault::torn);
    needed_ = *size;
    return std::nullopt;
  }
  if (!batch_size) {
    auto converted = record::up_convert(bytes.first(*size));  // checks its CRC
    if (!converted) return stop(ScanFault::checksum);
    converted_ = *std::move(converted);
  }
  const BatchView batch = BatchView::trusted(batch_size ? bytes.first(*size) : converted_);
  if (batch_size && !batch.crc_matches() && !MUTANT("L39")) return stop(ScanFault::checksum);
  if (const auto fault = check_offsets(batch, base_offset_, next_offset_);
      fault != ScanFault::none) {
    return stop(fault);
  }
  if (!gaps_ && batch.base_offset() > next_offset_) return stop(ScanFault::offset_gap);
  // Batches older than leader epochs carry -1 and prove nothing.
  if (batch.leader_epoch() != no_epoch && batch.leader_epoch() < epoch_) {
    return stop(ScanFault::epoch_regress);
  }
  epoch_ = std::max(epoch_, batch.leader_epoch());
  next_offset_ = batch.next_offset();
  position_ += *size;
  stored_size_ = *size;
  needed_ = record::batch_front_size;
  return batch;
}

std::optional<BatchView> SegmentScan::stop(ScanFault fault) {
  fault_ = fault;
  done_ = true;
  return std::nullopt;
}

}  // namespace cairn::log
