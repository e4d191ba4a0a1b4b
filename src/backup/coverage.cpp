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

std::map<std::uint64_t, ListedPack> without_replaced(std::vector<ListedPack> packs) {
  // Two runs of `prune` can write one generation twice. All readers must choose the same of them.
  std::ranges::sort(packs, std::greater(), [](const ListedPack& pack) {
    const PackName& name = pack.name;
    return std::tuple(UINT64_MAX - name.first(), name.number, name.generation, name.contents_bytes);
  });
  std::map<std::uint64_t, ListedPack> current;
  for (const ListedPack& pack : packs) {
    if (current.empty() || current.rbegin()->first < pack.name.number)
      current.emplace_hint(current.end(), pack.name.number, pack);
  }
  return current;
}

const ListedPack* holder_of(const std::map<std::uint64_t, ListedPack>& packs,
                            std::uint64_t number) {
  const auto row = packs.lower_bound(number);
  if (row == packs.end() || row->first - row->second.name.merged > number) return nullptr;
  return &row->second;
}

std::map<std::uint64_t, ListedPack> packs_of(const std::vector<ListedPack>& listed,
                                             const Rows<std::uint64_t, std::uint64_t>& sessions,
                                             std::uint64_t next_pack) {
  std::vector<ListedPack> own;
  for (const ListedPack& pack : listed) {
    if (pack.name.number < next_pack && (belongs_to(sessions, pack.name) || MUTANT("B7")))
      own.push_back(pack);
  }
  return without_replaced(std::move(own));
}

std::string explain(const TopicPartition& partition, const CopyCoverage::Hole& hole,
                    const std::map<std::uint64_t, ListedPack>& packs,
                    const std::map<std::uint64_t, std::string>& unreadable) {
  constexpr std::size_t most_named = 8;
  const std::string lack =
      fmt::format("the backup lacks the offsets {} to {} of {}", hole.from, hole.to - 1, partition);
  const auto failed = unreadable.lower_bound(hole.first_pack);
  if (failed != unreadable.end() && packs.at(failed->first).name.first() < hole.next_pack)
    return fmt::format("{}: {}", lack, failed->second);
  // `prune` deletes the oldest packs, so the newest missing ones are the likely cause.
  std::vector<std::string> missing;
  std::uint64_t newest = 0;
  for (std::uint64_t next = hole.next_pack;
       next > hole.first_pack && missing.size() < most_named;) {
    if (holder_of(packs, --next) != nullptr) continue;
    missing.insert(missing.begin(), fmt::format("packs/{:012}-*", next));
    newest = std::max(newest, next);
  }
  if (missing.empty()) return lack;
  // A merged pack has the last of its numbers as its name.
  const auto later = packs.upper_bound(newest);
  const std::uint64_t last =
      later == packs.end() ? newest : later->first - later->second.name.merged - 1;
  return fmt::format(
      "{}: {} {} missing{}", lack, some_of(missing), missing.size() == 1 ? "is" : "are",
      last > newest ? fmt::format(", or a merged pack up to packs/{:012}-*", last) : "");
}

}  // namespace cairn::backup
