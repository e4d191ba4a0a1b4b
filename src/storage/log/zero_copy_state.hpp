// SPDX-License-Identifier: Apache-2.0
// What a segment remembers for reads that leave their records in its file (ADR 0013): which bytes
// are known to be valid, and which of them sockets may refer to. Owner: Segment.
#pragma once

#include <algorithm>
#include <cstdint>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn::storage {

/// The bytes that this process wrote or scanned, and one range that reads have checksummed.
class VerifiedBytes {
 public:
  /// Nothing is known of the bytes below `position`; later ones are valid.
  void forget_below(std::uint64_t position) {
    written_from_ = position;
    checked_from_ = checked_to_ = 0;
  }
  void note_checksummed(std::uint64_t from, std::uint64_t to) {
    const bool touches = from <= checked_to_ && to >= checked_from_;
    checked_from_ = touches ? std::min(from, checked_from_) : from;
    checked_to_ = touches ? std::max(to, checked_to_) : to;
  }

  bool was_written_here(std::uint64_t position) const { return position >= written_from_; }
  bool covers(std::uint64_t from, std::uint64_t to) const {
    return was_written_here(from) ||
           (from >= checked_from_ && std::min(to, written_from_) <= checked_to_);
  }

 private:
  std::uint64_t written_from_ = 0;
  std::uint64_t checked_from_ = 0;
  std::uint64_t checked_to_ = 0;
};

struct ZeroCopyState {
  VerifiedBytes verified;
  WallTime version;  // of a rolled segment: the modification time that `verified` is about
  Offset sent_to = no_offset;       // sockets may refer to the file's pages below this offset
  std::uint32_t replacements = 0;   // of the file by a copy
  bool is_being_truncated = false;  // no read may leave its records in the file
};

}  // namespace cairn::storage
