// SPDX-License-Identifier: Apache-2.0
// What a segment remembers for reads that leave their records in its file (ADR 0013): which bytes
// are known to be valid, and which of them sockets may refer to. Owner: Segment.
#pragma once

#include <algorithm>
#include <cstdint>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn::storage {

/// The bytes that this process has just written, and one range that reads have checksummed. Both
/// expire, because another program may bring corrupt pages into the cache.
class VerifiedBytes {
 public:
  static constexpr Duration lifetime = std::chrono::seconds(1);
  /// Longer, because the range is also forgotten when the file changes or leaves the cache.
  static constexpr Duration checksummed_lifetime = std::chrono::minutes(1);

  void forget() { *this = {}; }
  void forget_checksummed() { checked_ = {}; }
  /// Batches were appended at `position`.
  void note_written(std::uint64_t position, Instant now) {
    if (now + lifetime / 2 < newer_.expiry) return;
    older_ = newer_;
    newer_ = {.from = position, .expiry = now + lifetime};
  }
  void note_checksummed(std::uint64_t from, std::uint64_t to, Instant now) {
    if (now < checked_.expiry && from <= checked_to_ && to >= checked_.from) {
      checked_.from = std::min(from, checked_.from);
      checked_to_ = std::max(to, checked_to_);
    } else {
      checked_ = {.from = from, .expiry = now + checksummed_lifetime};
      checked_to_ = to;
    }
  }

  bool was_just_written(std::uint64_t position, Instant now) const {
    return position >= written_from(now);
  }
  bool covers(std::uint64_t from, std::uint64_t to, Instant now) const {
    if (was_just_written(from, now)) return true;
    return now < checked_.expiry && from >= checked_.from &&
           std::min(to, written_from(now)) <= checked_to_;
  }

 private:
  struct Trusted {
    std::uint64_t from = 0;
    Instant expiry = Instant::min();
  };

  std::uint64_t written_from(Instant now) const {
    if (now < older_.expiry) return older_.from;
    return now < newer_.expiry ? newer_.from : UINT64_MAX;
  }

  Trusted older_, newer_;  // two generations, so that the tail never expires as a whole
  Trusted checked_;
  std::uint64_t checked_to_ = 0;
};

struct ZeroCopyState {
  VerifiedBytes verified;
  WallTime version;                 // the modification time that `verified` is about
  Offset sent_to = no_offset;       // sockets may refer to the file's pages below this offset
  std::uint32_t replacements = 0;   // of the file by a copy
  bool is_being_truncated = false;  // no read may leave its records in the file
};

}  // namespace cairn::storage
