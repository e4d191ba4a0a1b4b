// SPDX-License-Identifier: Apache-2.0
// Which points and packs `backup prune` deletes, rewrites or merges. Invariants: a pack loses only
// bytes that no kept point needs, and a merged pack has all needed bytes of the numbers that it
// replaces. Time is the store's, so neither a wrong clock nor a number of forged points ages a
// point. Pure.
#pragma once

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/kept_points.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

/// The newest point that is at least `window` older than the newest of all, so that any moment of
/// the window can be restored; else the oldest. REQUIRES: there is one.
std::uint64_t oldest_to_keep(const std::map<std::uint64_t, WallTime>& stored, Duration window);

/// The oldest chain first, and its newest point first. After an interruption, each remaining point
/// then has its chain, and only the oldest chain is followed by a gap. A row is true for a base.
std::vector<std::uint64_t> deletion_order(const std::map<std::uint64_t, bool>& points);

/// Tells the gaps that `prune` leaves between the listed points from lost points.
class GapWatch {
 public:
  enum class Gap : std::uint8_t { none, pruned, unknown, lost };

  /// The gap before a listed point. In the order of their numbers; `point` is null if unreadable.
  Gap before(std::uint64_t number, const StoredPoint* point);

 private:
  std::uint64_t previous_ = 0;
  bool has_adjacent_chains_ = false;
};

enum class Erasure : std::uint8_t { when_half_unused, all };

struct PackSource {
  ListedPack pack = {};
  std::uint64_t needed_bytes = 0;  // an estimate
  bool shrinks = false;            // it is rewritten even if it is merged with no other
};
/// Consecutive packs that become one.
using Merge = std::vector<PackSource>;

/// An earlier run has stored `pack`, but not deleted its sources.
struct Replacement {
  ListedPack pack = {};
  std::vector<ListedPack> sources = {};
};

class Pruning {
 public:
  /// Nothing is merged if `merged_bytes`, the limit of a merged pack, is 0.
  Pruning(KeptPoints kept, const std::vector<ListedPack>& listed, Erasure erasure,
          std::uint64_t merged_bytes);

  const KeptPoints& kept() const { return kept_; }
  const std::vector<ListedPack>& orphans() const { return orphans_; }
  /// The sources may be deleted once the pack has been read whole.
  const std::vector<Replacement>& replacements() const { return replacements_; }
  /// The packs whose tables of contents judge() needs, in its order.
  const std::vector<ListedPack>& examined() const { return examined_; }

  /// For each examined pack in turn. `extents` is null if the pack is missing or corrupt.
  void judge(const ListedPack& pack, const std::vector<Extent>* extents);
  const std::vector<ListedPack>& unneeded() const { return unneeded_; }
  /// Whether the readable packs have all that the points which use this one need. REQUIRES here and
  /// below: all examined packs are judged.
  bool is_dispensable(const PackName& unreadable) const;
  std::vector<Merge> merges() const;

 private:
  using Users = std::vector<bool>;  // by line

  Users users_of(const PackName& name) const;
  /// The lines whose first point lacks records. A listing may have missed their pack.
  Users incomplete_lines() const;

  KeptPoints kept_;
  Erasure erasure_;
  std::uint64_t merged_bytes_;
  std::vector<ListedPack> orphans_, examined_, unneeded_;
  std::vector<Replacement> replacements_;
  std::vector<std::map<CopyId, CopyCoverage>> coverage_;  // by line
  /// The packs that stay, in order; nothing for one that must stay as it is.
  std::vector<std::optional<PackSource>> sources_;
};

/// Builds one pack from the needed records of consecutive ones.
class PackMerger {
 public:
  explicit PackMerger(const KeptPoints& kept) : kept_(kept) {}

  /// REQUIRES: `part` has all needed extents of the pack. Adds nothing if one leaves a gap.
  Result<> add(const PackName& source, const PackPart& part);
  /// Leaves the merger empty. REQUIRES: a pack was added.
  BuiltPack finish();

 private:
  const KeptPoints& kept_;
  PackBuilder builder_;
  std::optional<PackName> name_;
  std::map<CopyId, Offset> ends_;
};

}  // namespace cairn::backup
