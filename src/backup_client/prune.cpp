// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup_client/upkeep.hpp>
#include <cairn/base/required.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using backup::PackFate;
using runtime::Task;

namespace {

class Pruner {
 public:
  Pruner(Repository& repository, PruneOptions options)
      : repository_(repository), options_(std::move(options)) {}

  /// Points go first, so that no point is left without its packs.
  Task<Result<Pruned>> run() {
    // The plan cannot judge a pack that is written after it.
    CO_TRY(const std::vector<ListedPack> packs, co_await repository_.list_packs());
    CO_TRY(const backup::Pruning pruning, co_await plan_for_current_points());
    CO_TRY(co_await remove_points(pruning));
    std::vector<ListedPack> doomed, examined;
    for (const ListedPack& pack : packs) {
      if (pruning.is_orphan(pack.name)) {
        doomed.push_back(pack);
      } else if (pruning.may_shrink(pack.name)) {
        // The newest generation of a pack replaces the others, if it is intact.
        if (!examined.empty() && examined.back().name.number == pack.name.number &&
            examined.back().name.session == pack.name.session) {
          CO_TRY(const bool replaces,
                 co_await is_intact(pack, "delete it, and its earlier generation takes its place"));
          if (replaces) doomed.push_back(examined.back());
          examined.pop_back();
          if (!replaces) continue;
        }
        examined.push_back(pack);
      }
    }
    std::vector<ListedPack> shrinking;
    const auto judge = [&](const ListedPack& pack, const auto& extents) {
      if (!extents) note_problem(extents.error());
      const PackFate fate = extents ? pruning.fate_of(pack, *extents) : PackFate::keep;
      if (fate != PackFate::keep) (fate == PackFate::remove ? doomed : shrinking).push_back(pack);
    };
    CO_TRY(co_await repository_.visit_contents(examined, judge));
    CO_TRY(co_await remove_packs(doomed));
    for (const ListedPack& pack : shrinking) {
      if (options_.on_progress) options_.on_progress(result_.rewritten_packs, shrinking.size());
      const Result<> rewritten = co_await rewrite(pruning, pack);
      if (!rewritten && !is_damage(rewritten.error())) co_return std::unexpected(rewritten.error());
      if (!rewritten) note_problem(rewritten.error());
    }
    co_return result_;
  }

 private:
  /// A pack that was listed and is missing now was taken by another `prune`.
  void note_problem(const Error& error) {
    if (!runtime::is_not_found(error)) result_.problems.emplace_back(error.message());
  }

  Task<Result<bool>> is_intact(ListedPack pack, const char* remedy) {
    const auto extents = co_await repository_.read_contents(pack);
    Result<Bytes> bytes;
    if (!extents) bytes = std::unexpected(extents.error());
    if (extents && !extents->empty()) bytes = co_await repository_.read_extents(pack, *extents);
    if (bytes) co_return true;
    if (!is_damage(bytes.error())) co_return std::unexpected(bytes.error());
    if (!runtime::is_not_found(bytes.error()))
      result_.problems.push_back(fmt::format("{}; {}", bytes.error().message(), remedy));
    co_return false;
  }

  /// Another `prune` may delete the points that a plan reads.
  Task<Result<backup::Pruning>> plan_for_current_points() {
    constexpr int most_plans = 3;
    for (int attempt = 0; attempt < most_plans; ++attempt) {
      Repository::Points listed = repository_.points();
      Result<backup::Pruning> pruning = co_await plan();
      if (pruning) co_return pruning;
      CO_TRY(const bool have_changed, co_await repository_.have_points_changed(std::move(listed)));
      if (!have_changed) co_return pruning;
    }
    co_return invalid("another `cairn backup prune` is deleting points; wait until it has ended");
  }

  /// A damaged point that it needs stops it, because missing information never allows a deletion.
  Task<Result<backup::Pruning>> plan() {
    std::map<std::uint64_t, WallTime> times;
    for (const auto& [number, object] : repository_.points()) times[number] = object.modified;
    CO_TRY(const backup::Point newest, co_await repository_.load(times.rbegin()->first));
    CO_TRY(co_await check_complete(newest.header));
    std::vector<backup::KeptChain> chains(1);
    CO_TRY(const auto oldest,
           co_await repository_.read_point(backup::oldest_to_keep(times, options_.window)));
    CO_TRY(chains.front().base, co_await repository_.load(oldest.header.base));
    result_.oldest = {oldest.header.base, chains.front().base.header.time};
    // A writer that had stalled can put a single point into the gap that an earlier run has left.
    // Its state says nothing about the later points, so the oldest base never decides alone.
    const auto next = backup::first_stored_after(times, oldest.header.number);
    if (oldest.header.is_base() && next) {
      CO_TRY(const auto second, co_await repository_.read_point(required(next)));
      if (second.header.base > oldest.header.base) {
        CO_TRY(chains.emplace_back().base, co_await repository_.load(second.header.base));
      }
    }
    chains.push_back({newest});
    const std::array fallbacks{newest.header.last_whole.point, newest.header.last_exact.point};
    for (const std::uint64_t number : fallbacks) {
      if (number == 0 || number >= oldest.header.base) continue;
      CO_TRY(const auto last, co_await repository_.read_point(number));
      CO_TRY(backup::Point base, co_await repository_.load(last.header.base));
      result_.oldest = {base.header.number, base.header.time};
      chains.push_back({std::move(base), number, last.header.next_pack});
    }
    co_return backup::Pruning(std::move(chains), newest, options_.erasure);
  }

  /// While the newest points lack records, old ones are all that can be restored.
  Task<Result<>> check_complete(backup::PointHeader newest) {
    CO_TRY(const Verification found, co_await verify(repository_, VerifyDepth::newest_points));
    if (found.last_good.point >= newest.last_whole.point &&
        found.last_good_exact.point >= newest.last_exact.point)
      co_return Result<>();
    co_return invalid(fmt::format(
        "nothing is deleted, because the newest points cannot be restored ({}); restart `cairn "
        "backup run` once with --recopy",
        found.problems.empty() ? "an object is missing" : found.problems.back()));
  }

  /// The newest first, so that each remaining point still has its chain.
  Task<Result<>> remove_points(const backup::Pruning& pruning) {
    const Repository::Points& points = repository_.points();
    for (auto point = points.rbegin(); point != points.rend(); ++point) {
      const bool is_kept = pruning.keeps(point->first);
      ++(is_kept ? result_.kept_points : result_.points);
      if (is_kept) continue;
      result_.bytes += point->second.size;
      if (options_.is_dry_run) continue;
      if (options_.on_progress) options_.on_progress(result_.points, points.size());
      CO_TRY(co_await repository_.remove_point(point->first));
    }
    co_return Result<>();
  }

  Task<Result<>> remove_packs(const std::vector<ListedPack>& packs) {
    result_.packs = packs.size();
    for (const ListedPack& pack : packs) result_.bytes += pack.bytes;
    if (options_.is_dry_run) co_return Result<>();
    const auto remove = [this](const ListedPack& pack) {
      return repository_.remove_pack(pack.name);
    };
    const auto results =
        co_await gather_each<Result<>>(repository_.shard().context(), std::span(packs), remove);
    for (const Result<>& removed : results) {
      CO_TRY(removed);
    }
    co_return Result<>();
  }

  Task<Result<>> rewrite(const backup::Pruning& pruning, ListedPack pack) {
    if (!options_.is_dry_run) {
      CO_TRY(const auto extents, co_await repository_.read_contents(pack));
      CO_TRY(const Bytes bytes, co_await repository_.read_extents(pack, extents));
      const backup::BuiltPack smaller = pruning.rewrite(pack.name, extents, bytes);
      CO_TRY(co_await repository_.create_pack(smaller));
      // Another `prune` may have stored an object with that name first.
      const ListedPack stored{smaller.name, smaller.bytes.size()};
      CO_TRY(const bool replaces, co_await is_intact(stored, "run `cairn backup prune` again"));
      if (!replaces) co_return Result<>();
      CO_TRY(co_await repository_.remove_pack(pack.name));
      result_.bytes += pack.bytes - std::min<std::uint64_t>(smaller.bytes.size(), pack.bytes);
    }
    ++result_.rewritten_packs;
    co_return Result<>();
  }

  Repository& repository_;
  PruneOptions options_;
  Pruned result_;
};

}  // namespace

Task<Result<Pruned>> prune(Repository& repository, PruneOptions options) {
  Pruner pruner(repository, std::move(options));
  co_return co_await pruner.run();
}

}  // namespace cairn::backup_client
