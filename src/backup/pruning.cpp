// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/pruning.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::backup {
namespace {

std::uint64_t bytes_from(const Extent& extent, Offset from) {
  const double share =
      static_cast<double>(extent.to - from) / static_cast<double>(extent.to - extent.from);
  return static_cast<std::uint64_t>(share * extent.bytes);
}

/// Removes what lies below `from`, and returns the remaining batches.
BytesView trim_extent(Extent& extent, BytesView batches, Offset from) {
  if (from == extent.from) return batches;
  extent.from = from;
  extent.oldest = no_timestamp;
  std::erase_if(extent.aborted,
                [from](const AbortedTransaction& one) { return one.marker < from; });
  std::size_t unneeded = 0;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    const std::int64_t time = batch->max_timestamp();
    if (batch->last_offset() < from) {
      unneeded = all.position();
    } else if (time >= 0 && !batch->is_control() && batch->record_count() > 0) {
      extent.oldest = extent.oldest < 0 ? time : std::min(extent.oldest, time);
    }
  }
  return batches.subspan(unneeded);
}

}  // namespace

// ---- points ----

std::uint64_t oldest_to_keep(const std::map<std::uint64_t, WallTime>& stored, Duration window) {
  const WallTime newest = stored.rbegin()->second;
  const auto least_age = std::chrono::ceil<std::chrono::milliseconds>(window);
  std::uint64_t oldest = stored.begin()->first;
  bool follows_young = false;
  for (const auto& [number, time] : stored) {
    // A single young point before an old one is a stray.
    const bool is_young = newest - time < least_age;
    if (time == WallTime() || (is_young && follows_young)) break;
    if (!is_young) oldest = number;
    follows_young = is_young;
  }
  return oldest;
}

std::vector<std::uint64_t> deletion_order(const std::map<std::uint64_t, bool>& points) {
  std::vector<std::uint64_t> order;
  std::ptrdiff_t chain = 0;
  for (const auto& [number, is_base] : points) {
    if (is_base) {
      std::reverse(order.begin() + chain, order.end());
      chain = std::ssize(order);
    }
    order.push_back(number);
  }
  std::reverse(order.begin() + chain, order.end());
  return order;
}

GapWatch::Gap GapWatch::before(std::uint64_t number, const StoredPoint* point) {
  const std::uint64_t previous = std::exchange(previous_, number);
  if (previous == 0 || point == nullptr || !point->header.is_base()) return Gap::none;
  if (previous + 1 == number) {
    has_adjacent_chains_ = true;
    return Gap::none;
  }
  if (previous == point->header.last_exact.point || previous == point->header.last_whole.point) {
    has_adjacent_chains_ = false;
    return Gap::pruned;
  }
  // The `prune` of 0.4.0 deletes its newest point first.
  return has_adjacent_chains_ && point->format != Format::one ? Gap::lost : Gap::unknown;
}

// ---- packs ----

Pruning::Pruning(KeptPoints kept, const std::vector<ListedPack>& listed, Erasure erasure,
                 std::uint64_t merged_bytes)
    : kept_(std::move(kept)),
      erasure_(erasure),
      merged_bytes_(merged_bytes),
      coverage_(kept_.lines().size()) {
  std::map<Users, std::vector<ListedPack>> by_users;
  for (const ListedPack& pack : listed) {
    const auto is_early = [&](const PointLine& line) {
      return line.uses_from_its_start(pack.name);
    };
    if (kept_.is_orphan(pack.name)) {
      orphans_.push_back(pack);
    } else if (std::ranges::any_of(kept_.lines(), is_early) || kept_.is_settled(pack.name)) {
      by_users[users_of(pack.name)].push_back(pack);
    }
  }
  for (const auto& [users, packs] : by_users) {
    const std::map<std::uint64_t, ListedPack> current = without_replaced(packs);
    std::map<std::uint64_t, std::vector<ListedPack>> replaced;
    for (const ListedPack& pack : packs) {
      const ListedPack& holder = current.lower_bound(pack.name.number)->second;
      if (holder.name != pack.name) replaced[holder.name.number].push_back(pack);
    }
    for (auto& [number, sources] : replaced)
      replacements_.push_back({current.at(number), std::move(sources)});
    for (const auto& [number, pack] : current) examined_.push_back(pack);
  }
  std::ranges::sort(examined_, {}, [](const ListedPack& pack) {
    return std::pair(pack.name.number, pack.name.session);
  });
}

void Pruning::judge(const ListedPack& pack, const std::vector<Extent>* extents) {
  if (extents == nullptr) {
    sources_.emplace_back();
    return;
  }
  PackSource source{.pack = pack, .needed_bytes = pack.name.contents_bytes};
  const Users users = users_of(pack.name);
  bool needs_any = false, needs_all = true;
  for (const Extent& extent : *extents) {
    const std::optional<Offset> from = kept_.needed_from(pack.name, extent);
    needs_any |= from.has_value();
    needs_all &= from == extent.from;
    if (!from) continue;
    source.needed_bytes += bytes_from(extent, *from);
    for (std::size_t line = 0; line < users.size(); ++line) {
      if (users[line])
        coverage_[line][extent.copy].add(pack.name.number, {.from = extent.from, .to = extent.to});
    }
  }
  source.shrinks = erasure_ == Erasure::all ? !needs_all : source.needed_bytes < pack.bytes / 2;
  if (!kept_.is_settled(pack.name)) {
    sources_.emplace_back();
  } else if (needs_any) {
    sources_.emplace_back(source);
  } else {
    unneeded_.push_back(pack);
  }
}

bool Pruning::is_dispensable(const PackName& unreadable) const {
  const Users users = users_of(unreadable), incomplete = incomplete_lines();
  for (std::size_t line = 0; line < users.size(); ++line) {
    if (users[line] && incomplete[line] && !MUTANT("PRN7")) return false;
  }
  return kept_.is_settled(unreadable);
}

std::vector<Merge> Pruning::merges() const {
  ASSERT(sources_.size() + unneeded_.size() == examined_.size(), "each pack is judged once");
  const Users incomplete = incomplete_lines();
  std::vector<Merge> merges;
  Users open_for;  // the users of the last merge, while it may grow
  std::uint64_t bytes = 0;
  for (const std::optional<PackSource>& source : sources_) {
    Users users = source ? users_of(source->pack.name) : Users();
    for (std::size_t line = 0; line < users.size(); ++line) {
      if (users[line] && incomplete[line] && !MUTANT("PRN5")) users.clear();
    }
    const bool has_same_users = users == std::exchange(open_for, users) || MUTANT("PRN6");
    if (!source) continue;
    bytes += source->needed_bytes;
    if (merges.empty() || users.empty() || !has_same_users || bytes > merged_bytes_) {
      merges.emplace_back();
      bytes = source->needed_bytes;
    }
    merges.back().push_back(*source);
  }
  std::erase_if(merges, [](const Merge& one) { return one.size() == 1 && !one.front().shrinks; });
  return merges;
}

Pruning::Users Pruning::users_of(const PackName& name) const {
  Users users;
  for (const PointLine& line : kept_.lines()) users.push_back(line.uses(name));
  return users;
}

Pruning::Users Pruning::incomplete_lines() const {
  Users incomplete;
  for (std::size_t line = 0; line < coverage_.size(); ++line) {
    incomplete.push_back(std::ranges::any_of(kept_.lines()[line].copies, [&](const auto& row) {
      const auto found = coverage_[line].find(row.first);
      if (found == coverage_[line].end()) return row.second.start < row.second.end;
      return found->second.first_hole(row.second).has_value();
    }));
  }
  return incomplete;
}

Result<> PackMerger::add(const PackName& source, const PackPart& part) {
  ASSERT(!name_ || name_->number < source.number, "packs are merged in their order");
  for (const auto& [extent, batches] : part.extents) {
    const auto end = ends_.find(extent.copy);
    if (end != ends_.end() && end->second < extent.from) {
      return fail(ErrorCode::corrupt_message, "the packs have a gap",
                  fmt::format("records before packs/{} are missing", source.text()));
    }
  }
  for (auto [extent, batches] : part.extents) {
    const std::optional<Offset> from = kept_.needed_from(source, extent);
    if (!from) continue;
    // Packs that two runs of `prune` have merged at once can overlap.
    Offset& end = ends_.try_emplace(extent.copy, *from).first->second;
    if (end >= extent.to) continue;
    const BytesView needed = trim_extent(extent, batches, std::exchange(end, extent.to));
    builder_.add(std::move(extent), needed);
  }
  const PackName earlier = name_.value_or(source);
  name_ = {.number = source.number,
           .session = source.session,
           .generation = std::max(earlier.generation, source.generation),
           .merged = source.number - std::min(earlier.first(), source.first())};
  return {};
}

BuiltPack PackMerger::finish() {
  PackName name = required(std::exchange(name_, std::nullopt));
  ++name.generation;
  ends_.clear();
  return builder_.finish(name);
}

}  // namespace cairn::backup
