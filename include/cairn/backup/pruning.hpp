// SPDX-License-Identifier: Apache-2.0
// Which points and packs `backup prune` deletes or rewrites. Invariant: a pack loses only bytes
// that no kept point needs. Time is the store's, so neither a wrong clock nor a number of forged
// points ages a point. Pure.
#pragma once

#include <cairn/backup/pack.hpp>
#include <cairn/backup/point.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

/// The newest point that is at least `window` older than the newest of all, so that any moment of
/// the window can be restored; else the oldest. REQUIRES: there is one.
std::uint64_t oldest_to_keep(const std::map<std::uint64_t, WallTime>& stored, Duration window);
/// Of the points with a higher number, the one that was stored first. A stray point is stored after
/// the points that follow its gap, so it is not that one.
std::optional<std::uint64_t> first_stored_after(const std::map<std::uint64_t, WallTime>& stored,
                                                std::uint64_t number);

/// Consecutive points that are kept.
struct KeptChain {
  Point base = {};
  std::uint64_t last_point = UINT64_MAX, next_pack = UINT64_MAX;  // no limit for the newest chain
};

enum class PackFate : std::uint8_t { keep, rewrite, remove };
enum class Erasure : std::uint8_t { when_half_unused, all };

class Pruning {
 public:
  /// REQUIRES: the first chain has no limit, and `newest` is in it.
  Pruning(std::vector<KeptChain> chains, const Point& newest, Erasure erasure);

  bool keeps(std::uint64_t point) const;
  /// In no kept point, now or later: from an interrupted writer, or of skipped points that go.
  bool is_orphan(const PackName& name) const;
  /// False: all of it is needed, whatever it holds.
  bool may_shrink(const PackName& name) const;
  PackFate fate_of(const ListedPack& pack, const std::vector<Extent>& extents) const;
  /// REQUIRES: `bytes` are those of all extents, and verified.
  BuiltPack rewrite(PackName name, const std::vector<Extent>& extents, BytesView bytes) const;

 private:
  std::optional<Offset> needed_from(std::uint64_t pack, const Extent& extent) const;

  std::vector<KeptChain> chains_;
  std::vector<std::map<CopyId, Offset>> starts_;  // at the base of each chain
  Rows<std::uint64_t, std::uint64_t> sessions_;
  std::uint64_t next_pack_;
  Erasure erasure_;
};

}  // namespace cairn::backup
