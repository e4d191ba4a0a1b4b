// SPDX-License-Identifier: Apache-2.0
// Checks the batches of a segment on their way to and from remote storage. A batch's checksum
// covers neither its base offset nor its leader epoch, so these are compared with its neighbors and
// with the segment's metadata. Invariant: what the builder accepts, the selection accepts too.
// Pure.
#pragma once

#include <optional>

#include <cairn/log/index.hpp>
#include <cairn/tiering/manifest.hpp>

namespace cairn::tiering {

/// A batch, or a message of format 0 or 1, as it lies in a segment.
struct StoredBatch {
  std::size_t size = 0;
  Offset base, next;
  Epoch epoch = no_epoch;
  std::int64_t max_timestamp = no_timestamp;
  bool is_transactional = false;
};
/// The one at the front of `bytes`. The checksum of a batch of format 2 is not verified.
Result<StoredBatch> stored_batch(BytesView bytes);

/// Where a scan of a remote segment stands.
struct ScanPosition {
  std::uint64_t position = 0;
  Offset lowest{0};                    // no batch there begins below it
  std::optional<Offset> indexed = {};  // the index entry that led there; else it follows `lowest`
};

struct Selection {
  std::size_t skipped = 0, size = 0;  // bytes before the batches, and of them
  std::size_t needed = 0;             // if there are none: the bytes that the next attempt needs
  ScanPosition end = {};
  bool is_at_bound = false;
  bool has_transactions = false;
};

struct SelectionLimits {
  Offset from, bound;
  std::size_t max_bytes = 0;  // the first batch may exceed it
};

/// Selects verified batches from the bytes at `start`. Fails with corrupt_message if the first one
/// that counts is corrupt; a later one ends the selection.
Result<Selection> select_batches(BytesView bytes, ScanPosition start, const RemoteSegment& segment,
                                 const Manifest& manifest, const SelectionLimits& limits);

/// Follows the batches of an upload, and builds their indexes. The local index files have no
/// checksum, so they are not copied.
class IndexBuilder {
 public:
  IndexBuilder(RemoteSegment segment, std::uint32_t index_interval_bytes);

  /// Takes whole batches in order. Fails with corrupt_message if one does not fit the segment.
  Result<> add(BytesView batches);

  std::uint64_t size() const { return size_; }
  std::int64_t max_timestamp() const { return largest_.timestamp; }
  Offsets offsets() const;
  /// Sets the offset index and the time index.
  void finish(Indexes& indexes);

 private:
  RemoteSegment segment_;
  std::uint32_t interval_;
  log::OffsetIndex offset_index_;
  log::TimeIndex time_index_;
  log::TimestampOffset largest_;
  Offset next_;
  std::uint64_t size_ = 0, indexed_at_ = 0;
  bool has_gap_ = false;
};

}  // namespace cairn::tiering
