// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/pruning.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::backup {

std::uint64_t oldest_to_keep(const std::map<std::uint64_t, WallTime>& stored, Duration window) {
  const WallTime newest = stored.rbegin()->second;
  std::uint64_t oldest = stored.begin()->first;
  for (const auto& [number, time] : stored) {
    if (time == WallTime() || newest - time < std::chrono::ceil<std::chrono::milliseconds>(window))
      break;
    oldest = number;
  }
  return oldest;
}

std::optional<std::uint64_t> first_stored_after(const std::map<std::uint64_t, WallTime>& stored,
                                                std::uint64_t number) {
  const auto time_of = [](const auto& row) { return row.second; };
  const auto first =
      std::ranges::min_element(stored.upper_bound(number), stored.end(), {}, time_of);
  if (first == stored.end()) return std::nullopt;
  return first->first;
}

Pruning::Pruning(std::vector<KeptChain> chains, const Point& newest, Erasure erasure)
    : chains_(std::move(chains)),
      sessions_(newest.state.sessions),
      next_pack_(newest.header.next_pack),
      erasure_(erasure) {
  for (const KeptChain& chain : chains_) {
    std::map<CopyId, Offset>& starts = starts_.emplace_back();
    const State& state = MUTANT("B8") ? newest.state : chain.base.state;
    for (const auto& [partition, copy] : state.copies) starts[copy.id] = copy.start;
  }
}

bool Pruning::keeps(std::uint64_t point) const {
  return std::ranges::any_of(chains_, [point](const KeptChain& chain) {
    return point >= chain.base.header.number && point <= chain.last_point;
  });
}

bool Pruning::is_orphan(const PackName& name) const {
  if (name.number >= next_pack_ || belongs_to(sessions_, name)) return false;
  if (session_at(sessions_, name.number) != skipped_session) return true;
  // The skipped points go once the oldest kept chain is one that skips them too.
  const Point& oldest = chains_.front().base;
  return name.number < oldest.header.next_pack &&
         session_at(oldest.state.sessions, name.number) == skipped_session;
}

bool Pruning::may_shrink(const PackName& name) const {
  return name.number < chains_.front().base.header.next_pack;
}

/// Log starts only rise, and a copy never returns, so the base of a chain decides for all of it.
std::optional<Offset> Pruning::needed_from(std::uint64_t pack, const Extent& extent) const {
  Offset from = extent.to;
  for (std::size_t i = 0; i < chains_.size(); ++i) {
    if (pack >= chains_[i].next_pack) continue;
    if (extent.copy >= chains_[i].base.header.next_copy) return extent.from;
    if (const auto start = starts_[i].find(extent.copy); start != starts_[i].end())
      from = std::min(from, start->second);
  }
  return from < extent.to ? std::optional(std::max(from, extent.from)) : std::nullopt;
}

PackFate Pruning::fate_of(const ListedPack& pack, const std::vector<Extent>& extents) const {
  std::uint64_t needed_bytes = pack.name.contents_bytes;
  bool needs_any = false, needs_all = true;
  for (const Extent& extent : extents) {
    const std::optional<Offset> from = needed_from(pack.name.number, extent);
    needs_any |= from.has_value();
    needs_all &= from == extent.from;
    if (from) needed_bytes += extent.bytes;
  }
  if (!needs_any) return PackFate::remove;
  const bool is_worth_it = erasure_ == Erasure::all ? !needs_all : needed_bytes < pack.bytes / 2;
  return is_worth_it ? PackFate::rewrite : PackFate::keep;
}

BuiltPack Pruning::rewrite(PackName name, const std::vector<Extent>& extents,
                           BytesView bytes) const {
  PackBuilder builder;
  for (Extent extent : extents) {
    const std::optional<Offset> from = needed_from(name.number, extent);
    if (!from) continue;
    const BytesView batches = bytes.subspan(extent.position - name.contents_bytes, extent.bytes);
    std::size_t unneeded = 0;
    record::BatchIterator all(batches);
    for (auto batch = all.next(); batch && batch->last_offset() < *from; batch = all.next())
      unneeded = all.position();
    extent.from = *from;
    builder.add(std::move(extent), batches.subspan(unneeded));
  }
  ++name.generation;
  return builder.finish(name);
}

}  // namespace cairn::backup
