// SPDX-License-Identifier: Apache-2.0
// What the points that `prune` keeps need of the packs. Invariant: every point that was added has
// a line that uses its packs, and needs at least its records. Pure. Owner: a run of `prune`.
#pragma once

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>

namespace cairn::backup {

/// Points that build on each other. Log starts only rise and a copy never returns, so the first
/// point decides for all, also for unreadable ones between them. A backup has several lines after
/// a writer has continued from an earlier point than the newest.
struct PointLine {
  std::map<CopyId, Copy> copies = {};  // of the first point, with its renewals
  CopyId next_copy = 0;                // of the first point
  std::uint64_t first_next_pack = 0;
  Rows<std::uint64_t, std::uint64_t> sessions = {};  // of the last point
  std::uint64_t next_pack = 0;                       // of the last point
  bool is_closed = false;

  bool uses(const PackName& name) const {
    return name.number < next_pack && belongs_to(sessions, name);
  }
  bool uses_from_its_start(const PackName& name) const {
    return name.number < first_next_pack && uses(name);
  }
};

class KeptPoints {
 public:
  /// In the order of their numbers. `changes` led to `point`, and the newest point is the last.
  void add(const Point& point, const Changes& changes);
  /// The points between the last one and the next are deleted.
  void close_lines();

  const std::vector<PointLine>& lines() const { return lines_; }
  /// In no kept point, now or later: from an interrupted writer, or of skipped points that go.
  bool is_orphan(const PackName& name) const;
  /// Whether each kept point uses either all of the pack or none. Only such a pack may change.
  bool is_settled(const PackName& name) const;
  /// The lowest offset of the extent that a kept point needs.
  std::optional<Offset> needed_from(const PackName& name, const Extent& extent) const;

 private:
  std::vector<PointLine> lines_;
  std::size_t current_ = 0;  // the line of the last point
};

}  // namespace cairn::backup
