// SPDX-License-Identifier: Apache-2.0
// Finds lost packs beside a running writer and `prune`, with few requests at a time. Listings show
// the loss of a pack that is known to be needed. A sweep through the tables of contents learns
// which packs those are, and finds holes in the copies. An error is only a suspicion, because a
// listing is no snapshot. Pure. Owner: a session of the writer, or `backup list`.
#pragma once

#include <set>

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/point.hpp>

namespace cairn::backup {

class PackWatch {
 public:
  /// The numbers for which a listing is valid. A pack that is stored during it may be absent.
  struct Scope {
    std::uint64_t first = 0, next_pack = 0;
    std::map<CopyId, Offset> ends = {};  // of the copies; only if `first` is 0
  };

  /// Packs from `first_new` on are read when they appear. `ignored` copies are being replaced.
  PackWatch(std::uint64_t first_new, std::set<CopyId> ignored)
      : next_new_(first_new), ignored_(std::move(ignored)) {}

  /// The newest stored point.
  void follow(const Point& point);

  /// To be taken before the listing begins.
  Scope scope_of_all() const;
  /// Few packs, unless many were written since the last listing.
  Scope scope_of_newest() const;
  /// Fails if a needed pack is absent, or has changed its size.
  Result<> take_listing(const Scope& scope, const std::vector<ListedPack>& listed);
  /// How many rounds pass between two listings of all packs, so that their cost does not grow.
  std::size_t rounds_between_listings() const;

  /// Begins a sweep through the last listing, unless one is running. REQUIRES: it had this scope.
  void begin_sweep(Scope scope);
  bool is_sweeping() const { return sweep_.has_value(); }
  /// The packs that were written since the last call, or else the newest needed one.
  std::vector<ListedPack> take_new_packs();
  /// The sweep's next packs. A large table of contents counts as several requests.
  std::vector<ListedPack> next_packs(std::size_t requests) const;
  /// Fails if the pack is needed and unreadable.
  Result<> take_contents(const ListedPack& pack, const Result<std::vector<Extent>>& extents);
  /// REQUIRES: it is the first of next_packs().
  void advance_sweep(const ListedPack& pack, const Result<std::vector<Extent>>& extents);
  /// Fails if a copy has a hole. REQUIRES: a sweep is running, and has no next packs.
  Result<> end_sweep();

 private:
  /// A pack is needed as long as the copy begins below `to`.
  struct Need {
    CopyId copy = 0;
    Offset to = {};
    std::optional<ListedPack> read_as = {};
  };
  struct Sweep {
    Scope scope;
    std::uint64_t next = 0;
    std::map<CopyId, CopyCoverage> coverage = {};
    std::map<std::uint64_t, std::string> unreadable = {};
  };
  struct Watched {
    TopicPartition partition;
    Copy copy;
  };

  bool is_needed(CopyId copy, Offset to) const;

  std::uint64_t next_new_, next_pack_ = 0;
  std::set<CopyId> ignored_;
  Rows<std::uint64_t, std::uint64_t> sessions_;
  std::map<CopyId, Watched> copies_;  // those that have records
  std::map<std::uint64_t, Need> needs_;
  std::map<std::uint64_t, ListedPack> packs_;
  std::size_t listed_objects_ = 0;
  std::optional<Sweep> sweep_;
};

}  // namespace cairn::backup
