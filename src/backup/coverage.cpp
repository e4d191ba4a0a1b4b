// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/coverage.hpp>
#include <cairn/backup/selection.hpp>
#include <cairn/base/mutant.hpp>

namespace cairn::backup {

void CopyCoverage::add(std::uint64_t pack, const Extent& extent) {
  if (runs.empty() || runs.back().to != extent.from) runs.push_back({extent.from, {}, pack});
  runs.back().to = extent.to;
  runs.back().last_pack = pack;
  aborted.insert(aborted.end(), extent.aborted.begin(), extent.aborted.end());
  bytes += extent.bytes;
  if (oldest < 0 || (extent.oldest >= 0 && extent.oldest < oldest)) oldest = extent.oldest;
}

std::optional<CopyCoverage::Hole> CopyCoverage::first_hole(const Copy& copy) const {
  Hole hole{copy.start, copy.end, copy.first_pack, copy.next_pack};
  for (const Run& run : runs) {
    if (run.from > hole.from) {
      hole.to = std::min(run.from, copy.end);
      hole.next_pack = std::min(run.first_pack, copy.next_pack);
      break;
    }
    hole.from = std::max(hole.from, run.to);
    hole.first_pack = run.last_pack + 1;
  }
  return hole.from < copy.end ? std::optional(hole) : std::nullopt;
}

std::map<std::uint64_t, ListedPack> packs_of(const std::vector<ListedPack>& listed,
                                             const Rows<std::uint64_t, std::uint64_t>& sessions,
                                             std::uint64_t next_pack) {
  std::map<std::uint64_t, ListedPack> packs;
  for (const ListedPack& pack : listed) {
    if (pack.name.number >= next_pack || !(belongs_to(sessions, pack.name) || MUTANT("B7")))
      continue;
    ListedPack& chosen = packs.try_emplace(pack.name.number, pack).first->second;
    if (pack.name.generation > chosen.name.generation) chosen = pack;
  }
  return packs;
}

std::string explain(const TopicPartition& partition, const CopyCoverage::Hole& hole,
                    const std::map<std::uint64_t, ListedPack>& packs,
                    const std::map<std::uint64_t, std::string>& unreadable) {
  constexpr std::size_t most_named = 8;
  const std::string lack =
      fmt::format("the backup lacks the offsets {} to {} of {}", hole.from, hole.to - 1, partition);
  const auto failed = unreadable.lower_bound(hole.first_pack);
  if (failed != unreadable.end() && failed->first < hole.next_pack)
    return fmt::format("{}: {}", lack, failed->second);
  std::vector<std::string> missing;
  // `prune` deletes the oldest packs, so the newest missing ones are the likely cause.
  for (std::uint64_t next = hole.next_pack;
       next > hole.first_pack && missing.size() < most_named;) {
    if (!packs.contains(--next))
      missing.insert(missing.begin(), fmt::format("packs/{:012}-*", next));
  }
  if (missing.empty()) return lack;
  return fmt::format("{}: {} {} missing", lack, some_of(missing),
                     missing.size() == 1 ? "is" : "are");
}

}  // namespace cairn::backup
