// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/pack_watch.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

namespace cairn::backup {
namespace {

std::unexpected<Error> suspicion(std::string_view what) {
  return fail(ErrorCode::corrupt_message, "a pack is lost", what);
}

}  // namespace

void PackWatch::follow(const Point& point) {
  next_pack_ = point.header.next_pack;
  sessions_ = point.state.sessions;
  copies_.clear();
  for (const auto* table : {&point.state.copies, &point.state.renewals}) {
    for (const auto& [partition, copy] : *table) {
      if (copy.start == copy.end || copy.next_pack == 0 || ignored_.contains(copy.id)) continue;
      copies_[copy.id] = {partition, copy};
    }
  }
  std::erase_if(needs_,
                [this](const auto& row) { return !is_needed(row.second.copy, row.second.to); });
  for (const auto& [id, watched] : copies_)
    needs_.try_emplace(watched.copy.next_pack - 1, Need{id, watched.copy.end});
}

bool PackWatch::is_needed(CopyId copy, Offset to) const {
  const auto found = copies_.find(copy);
  return found != copies_.end() && found->second.copy.start < to;
}

// ---- listings ----

PackWatch::Scope PackWatch::scope_of_all() const {
  Scope scope{.next_pack = next_pack_};
  for (const auto& [id, watched] : copies_) scope.ends[id] = watched.copy.end;
  return scope;
}

PackWatch::Scope PackWatch::scope_of_newest() const {
  constexpr std::uint64_t newest_packs = 100;
  const std::uint64_t first = std::min(next_new_, next_pack_ - std::min(next_pack_, newest_packs));
  return {std::max<std::uint64_t>(first, 1), next_pack_};
}

Result<> PackWatch::take_listing(const Scope& scope, const std::vector<ListedPack>& listed) {
  ASSERT(scope.next_pack <= next_pack_, "the scope is that of an earlier point");
  std::map<std::uint64_t, ListedPack> packs = packs_of(listed, sessions_, next_pack_);
  if (scope.first == 0) listed_objects_ = listed.size();
  // A merged pack has the last of its numbers, so the search runs from the newest.
  std::string lack;
  std::uint64_t covered_from = UINT64_MAX;
  auto later = packs.rbegin();
  for (auto need = needs_.rbegin(); need != needs_.rend() && lack.empty(); ++need) {
    const std::uint64_t number = need->first;
    if (number < scope.first) break;
    if (number >= scope.next_pack) continue;
    for (; later != packs.rend() && later->first >= number; ++later)
      covered_from = std::min(covered_from, later->second.name.first());
    const auto same = packs.find(number);
    const std::optional<ListedPack>& read = need->second.read_as;
    if (covered_from > number) {
      lack = fmt::format("the object packs/{:012}-* is missing", number);
    } else if (read && same != packs.end() && same->second.name == read->name &&
               same->second.bytes != read->bytes) {
      lack = fmt::format("the object packs/{} has the wrong size", read->name.text());
    }
  }
  // A single listing of the newest may miss a pack, which the sweep would then skip.
  if (scope.first == 0) packs_.erase(packs_.begin(), packs_.lower_bound(scope.next_pack));
  for (const auto& [number, pack] : packs) packs_[number] = pack;
  if (lack.empty() || MUTANT("CLM4")) return {};
  return suspicion(lack);
}

std::size_t PackWatch::rounds_between_listings() const {
  // A request lists 1,000 objects, and all are listed twice: at most four requests for each round.
  constexpr std::size_t fewest_rounds = 6, objects_per_round = 2'000;
  return fewest_rounds + (listed_objects_ / objects_per_round);
}

// ---- tables of contents ----

void PackWatch::begin_sweep(Scope scope) {
  ASSERT(scope.first == 0, "a sweep needs a listing of all packs");
  if (sweep_) return;
  std::uint64_t first = scope.next_pack;
  for (const auto& [id, watched] : copies_) first = std::min(first, watched.copy.first_pack);
  sweep_ = Sweep{std::move(scope), first};
}

std::vector<ListedPack> PackWatch::take_new_packs() {
  std::vector<ListedPack> packs;
  for (auto row = packs_.lower_bound(next_new_); row != packs_.end(); ++row)
    packs.push_back(row->second);
  next_new_ = std::max(next_new_, next_pack_);
  if (!packs.empty() || needs_.empty()) return packs;
  const auto newest = packs_.lower_bound(needs_.rbegin()->first);
  if (newest != packs_.end()) packs.push_back(newest->second);
  return packs;
}

std::vector<ListedPack> PackWatch::next_packs(std::size_t requests) const {
  constexpr std::size_t bytes_per_request = 32 << 10;
  std::vector<ListedPack> packs;
  if (!sweep_) return packs;
  std::size_t cost = 0;
  for (auto row = packs_.lower_bound(sweep_->next); row != packs_.end() && cost < requests; ++row) {
    if (row->second.name.first() >= sweep_->scope.next_pack) continue;
    packs.push_back(row->second);
    cost += 1 + (row->second.name.contents_bytes / bytes_per_request);
  }
  return packs;
}

Result<> PackWatch::take_contents(const ListedPack& pack,
                                  const Result<std::vector<Extent>>& extents) {
  const auto begin = needs_.lower_bound(pack.name.first());
  const auto end = needs_.upper_bound(pack.name.number);
  if (!extents) return begin == end ? Result<>() : suspicion(extents.error().message());
  // The extent that is furthest from its log start is probably needed longest.
  std::optional<Need> need;
  std::int64_t furthest = 0;
  for (const Extent& extent : *extents) {
    if (!is_needed(extent.copy, extent.to)) continue;
    const std::int64_t distance = extent.to - copies_.at(extent.copy).copy.start;
    if (distance <= furthest) continue;
    furthest = distance;
    need = Need{extent.copy, extent.to, pack};
  }
  if (!need) return {};
  needs_.erase(begin, end);
  needs_[pack.name.number] = *need;
  return {};
}

void PackWatch::advance_sweep(const ListedPack& pack, const Result<std::vector<Extent>>& extents) {
  ASSERT(sweep_ && pack.name.number >= sweep_->next, "a sweep reads the packs in order");
  if (!sweep_) return;
  sweep_->next = pack.name.number + 1;
  if (!extents) {
    sweep_->unreadable[pack.name.number] = extents.error().message();
    return;
  }
  for (Extent extent : *extents) {
    if (!sweep_->scope.ends.contains(extent.copy)) continue;
    extent.aborted.clear();
    sweep_->coverage[extent.copy].add(pack.name.number, extent);
  }
}

/// The sweep may have missed what `prune` has deleted meanwhile, so the current log starts count.
Result<> PackWatch::end_sweep() {
  ASSERT(next_packs(1).empty(), "the sweep has read all its packs");
  Sweep sweep = required(std::exchange(sweep_, std::nullopt));
  std::erase_if(sweep.unreadable, [this](const auto& row) { return !packs_.contains(row.first); });
  for (const auto& [id, end] : sweep.scope.ends) {
    if (!is_needed(id, end)) continue;
    Watched watched = copies_.at(id);
    watched.copy.end = end;
    const auto hole = sweep.coverage[id].first_hole(watched.copy);
    if (hole && !MUTANT("CLM5"))
      return suspicion(explain(watched.partition, *hole, packs_, sweep.unreadable));
  }
  return {};
}

}  // namespace cairn::backup
