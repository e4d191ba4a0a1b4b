// SPDX-License-Identifier: Apache-2.0
// Selects the batches that a read returns from the bytes of a segment. It stops before the first
// batch that may be corrupt; a SegmentInspection decides whether it is. Owner: the read, in its
// frame.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// Whole batches of a buffer that a read may return.
struct Cut {
  std::size_t skip = 0;    // bytes of batches that end below the offset asked for
  std::size_t length = 0;  // of what follows
  Offset next_offset = no_offset;
  std::size_t needed = 0;  // size of the first batch, if more bytes must be read for it
  bool at_bound = false;
  bool is_misplaced = false;  // the next batch has a valid checksum, but a suspect offset or epoch
};

/// Bytes that were validated a moment ago need only their framing checked.
enum class Scrutiny : std::uint8_t { framing, everything };

class BatchSelection {
 public:
  /// A batch behind a gap is returned only with the base offset of its successor in view.
  static constexpr std::size_t lookahead = sizeof(std::int64_t);

  /// What is known about the first batch.
  struct Start {
    Offset lowest;            // it does not begin below this
    bool is_exact = false;    // its predecessor ends at `lowest`
    bool is_checked = false;  // a SegmentInspection has accepted its offsets and its epoch
    std::optional<Offset> indexed = {};  // the index entry that led to it
  };
  struct Limits {
    Offset from, bound;  // of the read
    Offset end;          // of the segment
  };

  BatchSelection(const PartitionLog& log, Start start, Limits limits)
      : log_(log), start_(start), limits_(limits) {}

  /// `bytes` begin behind what earlier calls have skipped, and the file has `left` from there on.
  Cut cut(BytesView bytes, std::uint64_t left, Scrutiny scrutiny);

 private:
  enum class Place : std::uint8_t { right, suspect, unknown };

  std::optional<Offset> next_offset_of(BytesView stored, Scrutiny scrutiny) const;
  Place place_of(BytesView rest, std::size_t size, std::uint64_t left) const;

  const PartitionLog& log_;
  Start start_;  // of the next batch
  Limits limits_;
};

}  // namespace cairn::storage
