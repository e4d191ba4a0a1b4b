// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/storage/position_cache.hpp>

namespace cairn::storage {

namespace {

constexpr std::size_t kept_reads = 4;

}  // namespace

const Position* PositionCache::of_read(Offset offset) const {
  const auto found = std::ranges::find(reads, offset, &Position::offset);
  return found == reads.end() ? nullptr : &*found;
}

void PositionCache::note_read(const Position& end) {
  if (of_read(end.offset) != nullptr) return;
  if (reads.size() < kept_reads) {
    reads.reserve(kept_reads);
    reads.push_back(end);
    return;
  }
  reads[next_read] = end;
  next_read = (next_read + 1) % kept_reads;
}

}  // namespace cairn::storage
