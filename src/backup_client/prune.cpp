// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup_client/upkeep.hpp>

#include "gather.hpp"
#include "pack_pruner.hpp"

namespace cairn::backup_client {

using backup::StoredPoint;
using runtime::Task;

namespace {

struct PointPlan {
  backup::KeptPoints kept = {};
  std::size_t kept_count = 0;
  std::map<std::uint64_t, bool> doomed = {};  // true for a base
  backup::LastSeen oldest = {};
  backup::Format newest_format = backup::Format::one;
};

/// The last and the first point of each run of kept points.
using KeptRuns = std::map<std::uint64_t, std::uint64_t>;

/// The packs that the oldest point to keep may need, and the oldest one to delete does not. If one
/// of them is corrupt, the points to delete may be the only ones that can be restored. Successive
/// runs have successive ranges, so each pack is read about once.
Task<Result<PackRange>> packs_to_read(Repository& repository, KeptRuns runs, std::uint64_t end) {
  std::vector<std::uint64_t> doomed;
  for (const auto& [number, object] : repository.points()) {
    if (number < runs.lower_bound(number)->second) doomed.push_back(number);
  }
  for (const std::uint64_t number : doomed) {
    const Result<StoredPoint> point = co_await repository.read_point(number);
    if (point) co_return PackRange{point->header.next_pack, end};
    if (runtime::is_not_found(point.error())) continue;  // another `prune` has read its packs
    if (!is_damage(point.error())) co_return std::unexpected(point.error());
    co_return PackRange{0, end};  // a corrupt point does not tell where the last run has ended
  }
  co_return PackRange();
}

/// While the newest points lack records, old ones are all that can be restored.
Task<Result<>> check_complete(Repository& repository, backup::PointHeader newest, PackRange packs) {
  CO_TRY(const Verification found, co_await verify_newest(repository, packs));
  if (found.last_good.point >= newest.last_whole.point &&
      found.last_good_exact.point >= newest.last_exact.point)
    co_return Result<>();
  co_return invalid(fmt::format(
      "nothing is deleted, because the newest points cannot be restored ({}); `cairn backup run` "
      "replaces missing objects, and with --recopy also corrupt ones, at once",
      found.problems.empty() ? "an object is missing" : found.problems.back()));
}

Task<Result<KeptRuns>> find_kept_runs(Repository& repository, Duration window) {
  std::map<std::uint64_t, WallTime> times;
  for (const auto& [number, object] : repository.points()) times[number] = object.modified;
  CO_TRY(const backup::Point newest, co_await repository.load(times.rbegin()->first));
  CO_TRY(const auto oldest, co_await repository.read_point(backup::oldest_to_keep(times, window)));
  KeptRuns runs{{UINT64_MAX, oldest.header.base}};
  const std::array fallbacks{newest.header.last_whole.point, newest.header.last_exact.point};
  for (const std::uint64_t number : fallbacks) {
    if (number == 0 || number >= runs.begin()->second) continue;
    CO_TRY(const auto last, co_await repository.read_point(number));
    runs[number] = last.header.base;
  }
  CO_TRY(const PackRange packs, co_await packs_to_read(repository, runs, oldest.header.next_pack));
  CO_TRY(co_await check_complete(repository, newest.header, packs));
  co_return runs;
}

/// The first point of a run and the newest point decide for the others, so they must be readable.
Task<Result<PointPlan>> plan_points(Repository& repository, Duration window) {
  CO_TRY(const KeptRuns runs, co_await find_kept_runs(repository, window));
  std::set<std::uint64_t> listed;
  for (const auto& [number, object] : repository.points()) listed.insert(number);
  for (const auto& [last, first] : runs) listed.insert(first);
  const std::vector<std::uint64_t> numbers(listed.begin(), listed.end());
  PointPlan plan;
  backup::Point point;
  for (std::span<const std::uint64_t> left = numbers; !left.empty();) {
    const auto some = co_await repository.read_points(first_requests(left));
    for (const Result<StoredPoint>& stored : some) {
      const std::uint64_t number = std::exchange(left, left.subspan(1)).front();
      const std::uint64_t first = runs.lower_bound(number)->second;
      if (!stored && (!is_damage(stored.error()) || number == first || left.empty()))
        co_return std::unexpected(stored.error());
      if (number < first) {
        plan.doomed[number] = stored && stored->header.is_base();
        continue;
      }
      ++plan.kept_count;
      if (number == first) plan.kept.close_lines();
      const bool has_chain = stored && point.advance(*stored);
      if (!has_chain && (number == first || left.empty()))
        co_return fail(ErrorCode::corrupt_message, "a kept point lacks its chain");
      if (!has_chain) continue;
      if (plan.oldest.point == 0) plan.oldest = {number, point.header.time};
      plan.kept.add(point, stored->changes);
      plan.newest_format = stored->format;
    }
  }
  co_return plan;
}

/// Another `prune` may delete the points that a plan reads.
Task<Result<PointPlan>> plan_current_points(Repository& repository, Duration window) {
  constexpr int most_plans = 3;
  for (int attempt = 0; attempt < most_plans; ++attempt) {
    Repository::Points listed = repository.points();
    Result<PointPlan> plan = co_await plan_points(repository, window);
    if (plan) co_return plan;
    CO_TRY(const bool have_changed, co_await repository.have_points_changed(std::move(listed)));
    if (!have_changed) co_return plan;
  }
  co_return invalid("another `cairn backup prune` is deleting points; wait until it has ended");
}

}  // namespace

/// Points go first, so that no point is left without its packs.
Task<Result<Pruned>> prune(Repository& repository, PruneOptions options) {
  // The plan cannot judge a pack that is written after it.
  CO_TRY(const std::vector<backup::ListedPack> packs, co_await repository.list_packs());
  CO_TRY(PointPlan plan, co_await plan_current_points(repository, options.window));
  Pruned result{.kept_points = plan.kept_count, .oldest = plan.oldest};
  const std::vector<std::uint64_t> doomed = backup::deletion_order(plan.doomed);
  for (const std::uint64_t number : doomed) {
    result.bytes += repository.points().at(number).size;
    if (options.on_progress) options.on_progress(result.points, doomed.size());
    ++result.points;
    if (options.is_dry_run) continue;
    CO_TRY(co_await repository.remove_point(number));
  }
  if (!options.is_dry_run) {
    CO_TRY(co_await repository.remove_unfinished());
  }
  // The version that writes points of format 1 would not find a merged pack.
  const bool merges = plan.newest_format != backup::Format::one;
  backup::Pruning pruning(std::move(plan.kept), packs, options.erasure,
                          merges ? options.pack_bytes : 0);
  CO_TRY(co_await prune_packs(repository, pruning, options, result));
  co_return result;
}

}  // namespace cairn::backup_client
