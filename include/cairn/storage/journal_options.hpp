// SPDX-License-Identifier: Apache-2.0
// The sizes of a write-ahead journal (ADR 0011). The defaults are production's; the simulator uses
// small ones. A value.
#pragma once

#include <cstddef>
#include <cstdint>

#include <cairn/log/write_overlap.hpp>

namespace cairn::storage {

struct JournalOptions {
  std::uint64_t max_bytes = 0;  // of the journal of one log directory; 0: no journal
  std::uint32_t extent_bytes = std::uint32_t{4} << 20;  // the file grows and is reused in these
  std::uint32_t block_bytes = 4096;  // a record never shares a block with an earlier one
  /// A larger append flushes its segment: writing it twice would cost more than it saves.
  std::size_t largest_append = std::size_t{256} << 10;
  /// From this size on, an append also does so while that gives more throughput (log::WritePath).
  /// For a smaller one, the file system's own writes cost about as much as the second copy.
  std::size_t large_append = std::size_t{48} << 10;
  /// A node that writes hardly anything does without a journal.
  int appends_before_creation = 32;
  /// A checkpoint starts once the journal holds both of these, so that its flushes are large.
  std::uint64_t checkpoint_bytes = std::uint64_t{32} << 20;
  std::uint64_t checkpoint_bytes_per_log = std::uint64_t{512} << 10;
  /// A checkpoint writes this much at a time. Rented volumes count a larger write as several.
  std::uint64_t piece_bytes = std::uint64_t{256} << 10;
  /// At shutdown, more of a shard's logs than this are flushed with one syncfs.
  std::size_t logs_flushed_singly = 64;
  log::OverlapLimits overlap = {};
};

}  // namespace cairn::storage
