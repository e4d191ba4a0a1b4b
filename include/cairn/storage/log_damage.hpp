// SPDX-License-Identifier: Apache-2.0
// What is known to be wrong with a log: records that may be missing at its end, records that
// `cairn log repair` has removed, and corrupt or missing ranges. Only the first two survive a
// restart; reads and the scrub find the ranges again. Invariant: the ranges are sorted and do not
// overlap. Owner: LogFiles.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::storage {

/// The bytes [from, to) of a segment, which should hold the offsets [first, next).
struct CorruptRange {
  Offset segment;  // its base offset
  std::uint64_t from = 0, to = 0;
  Offset first, next;
  bool is_lost_segment = false;  // it is known to have had records; recovery finds it again

  /// The bytes do not exist: the segment was shortened, or its successor was removed.
  bool is_missing() const { return from == to; }
  bool operator==(const CorruptRange&) const = default;
};

/// `cairn log repair` has removed the records of the offsets [first, next).
struct RemovedRange {
  Offset first, next;

  auto operator<=>(const RemovedRange&) const = default;
};

/// The removed ranges that another replica may still have (removed_records.hpp).
struct RemovedRecords {
  std::set<RemovedRange> ranges;
  /// The leader epoch in which no in-sync replica could serve them.
  std::optional<Epoch> unavailable_in;
};

class LogDamage {
 public:
  /// Set if records that had been flushed are or may be missing at the log's end: the high
  /// watermark that was known.
  std::optional<Offset> loss() const { return loss_; }
  void set_loss(std::optional<Offset> high_watermark) { loss_ = high_watermark; }

  RemovedRecords& removed() { return removed_; }
  const RemovedRecords& removed() const { return removed_; }
  /// The lowest offset that is corrupt, missing or removed.
  std::optional<Offset> first_to_repair() const;

  /// The first offset of the lowest corrupt or missing range that is not repaired yet.
  std::optional<Offset> first_corrupt() const;
  std::span<const CorruptRange> ranges() const { return ranges_; }
  std::optional<CorruptRange> range_at(Offset offset) const;
  bool has_corrupt_bytes(Offset segment) const;
  bool has_lost_segment() const;
  /// Replaces the ranges that overlap it. False if there were any: the corruption is not new.
  bool add(const CorruptRange& range);
  /// Forgets the ranges that lie within [first, next).
  void forget(Offset first, Offset next);
  void forget_from(Offset first) { forget(first, Offset(INT64_MAX)); }
  /// The number of new ranges since the previous call.
  std::uint32_t take_new_count() { return std::exchange(new_count_, 0); }

  /// Changes with every patch: bytes that were read before it may be outdated.
  std::uint32_t patches() const { return patches_; }
  void note_patch() { ++patches_; }

  /// While the log is truncated, its files and its state in memory disagree: nothing is judged.
  bool is_paused() const { return is_paused_; }
  void pause() { is_paused_ = true; }
  void resume() { is_paused_ = false; }

  /// The log has gaps that only compaction explains, whatever its cleanup policy is now.
  bool was_compacted() const { return was_compacted_; }
  void note_compacted();
  /// Several batches contradict the leader epoch cache, so it cannot prove that one is corrupt.
  bool distrusts_epochs() const { return distrusts_epochs_; }
  void distrust_epochs() { distrusts_epochs_ = true; }

 private:
  std::optional<Offset> loss_;
  RemovedRecords removed_;
  std::vector<CorruptRange> ranges_;
  std::uint32_t new_count_ = 0;
  std::uint32_t patches_ = 0;
  bool is_paused_ = false;
  bool was_compacted_ = false;
  bool distrusts_epochs_ = false;
};

}  // namespace cairn::storage
