// SPDX-License-Identifier: Apache-2.0
// Proves from the packs' tables of contents that a point's records are all there, and collects what
// a restore must know before it reads them. Pure. Owner: a restore, or `backup verify`.
#pragma once

#include <cairn/backup/pack.hpp>

namespace cairn::backup {

/// What the packs hold of one copy.
struct CopyCoverage {
  struct Run {
    Offset from, to;
    std::uint64_t first_pack = 0, last_pack = 0;
  };
  /// Offsets that no readable pack has. Their packs had numbers in [first_pack, next_pack).
  struct Hole {
    Offset from, to;
    std::uint64_t first_pack = 0, next_pack = 0;
  };

  std::vector<Run> runs = {};
  std::vector<AbortedTransaction> aborted = {};
  std::uint64_t bytes = 0;
  std::int64_t oldest = no_timestamp;

  /// In the order of the packs.
  void add(std::uint64_t pack, const Extent& extent);
  std::optional<Hole> first_hole(const Copy& copy) const;
};

/// Whether a restore of the copy needs the extent.
inline bool overlaps(const Copy& copy, const Extent& extent) {
  return extent.to > copy.start && extent.from < copy.end && copy.start < copy.end;
}

/// By their numbers, the packs that no other one replaces. They may overlap.
std::map<std::uint64_t, ListedPack> without_replaced(std::vector<ListedPack> packs);
/// The one of those that stands for the number; null if there is none.
const ListedPack* holder_of(const std::map<std::uint64_t, ListedPack>& packs, std::uint64_t number);
/// The packs below `next_pack` that a point with these sessions uses.
std::map<std::uint64_t, ListedPack> packs_of(const std::vector<ListedPack>& listed,
                                             const Rows<std::uint64_t, std::uint64_t>& sessions,
                                             std::uint64_t next_pack);

/// Names the offsets and the object. `unreadable` has a message for each pack that failed.
std::string explain(const TopicPartition& partition, const CopyCoverage::Hole& hole,
                    const std::map<std::uint64_t, ListedPack>& packs,
                    const std::map<std::uint64_t, std::string>& unreadable);

}  // namespace cairn::backup
