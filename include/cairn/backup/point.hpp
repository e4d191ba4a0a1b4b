// SPDX-License-Identifier: Apache-2.0
// A restore point as it is stored: a header, and the changes since the previous point. A base point
// has the whole state instead, and begins a chain. Pure.
#pragma once

#include <cairn/backup/state.hpp>
#include <cairn/base/result.hpp>

namespace cairn::backup {

enum class PointKind : std::uint8_t {
  partial,  // a copy was still under way; it only saves the writer's progress
  inexact,  // transactions may be torn, or a partition may be behind
  exact,    // proven to be a state that the cluster had
};
const char* to_string(PointKind kind);

struct PointHeader {
  std::string cluster_id = {};
  std::uint64_t number = 0;  // from 1
  std::uint64_t base = 0;    // the first point of its chain
  std::uint32_t previous_checksum = 0;
  std::int64_t time = 0;  // by the writer's clock; nothing in the point is later
  PointKind kind = PointKind::partial;
  /// The newest points up to this one that are exact, and not partial. 0: there is none.
  LastSeen last_exact = {}, last_whole = {};
  CopyId next_copy = 1;
  std::uint64_t next_pack = 1;
  TopicId offsets_topic_id = {};
  std::string selection = {};               // in words; empty for all topics
  std::vector<std::string> flaws = {};      // why it is not exact
  std::vector<std::string> omissions = {};  // what could not be read, apart from records
  /// Of an inexact point: those that were not copied up to the cut. Unknown in format 1.
  std::optional<std::vector<TopicPartition>> lagging = {};
  /// The writer's. Two writers can make the same cut, and only one may take the point for its own.
  std::uint64_t session = 0;

  auto fields(this auto& self) {
    return std::tie(self.cluster_id, self.number, self.base, self.previous_checksum, self.time,
                    self.kind, self.last_exact, self.last_whole, self.next_copy, self.next_pack,
                    self.offsets_topic_id, self.selection, self.flaws, self.omissions, self.lagging,
                    self.session);
  }
  bool is_base() const { return base == number; }
};

struct StoredPoint {
  PointHeader header = {};
  Changes changes = {};
  std::uint32_t checksum = 0;
  std::size_t bytes = 0;
  Format format = Format::two;
};

/// So many points at most are read for one restore.
inline constexpr std::uint64_t longest_chain = 360;

/// A point's time, rounded up to a second, so that --at with this text finds the point.
std::string time_text(std::int64_t time);
/// The cluster ID, which may be any text, as a part of an object's key.
std::string history_name(std::string cluster_id);

Bytes encode_point(const PointHeader& header, const Changes& changes);
/// Accepts any bytes. corrupt_message, or unsupported_version for a later format.
Result<StoredPoint> decode_point(BytesView bytes);

/// A point with its whole state.
struct Point {
  PointHeader header = {};
  State state = {};
  std::uint32_t checksum = 0;
  std::size_t base_bytes = 0, bytes_since_base = 0;
  std::int64_t base_time = 0;
  bool has_skipped = false;  // after skip_damaged(): no stored point has this header

  /// Becomes the next point. Fails if that is neither a base nor the successor of this one.
  Result<> advance(const StoredPoint& next);
  /// Whether the next point should be a base: the chain is long, larger than its base, or old.
  /// `prune` deletes only whole chains.
  bool ends_chain(std::int64_t next_time) const;
  /// Makes a writer continue after the unreadable points up to `newest`, with a new chain. Their
  /// packs keep their numbers, because those points count again if a missing object returns.
  void skip_damaged(std::uint64_t newest, std::uint64_t next_free_pack);
  /// Whether `later` counts the same packs as this point does. A stray or skipped point has others.
  bool shares_packs_with(const Point& later) const;
};

}  // namespace cairn::backup
