// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/coverage.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/backup_client/upkeep.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using runtime::Task;

namespace {

class Verifier {
 public:
  Verifier(Repository& repository, VerifyDepth depth, PackRange read_whole, OnProgress on_progress)
      : repository_(repository),
        depth_(depth),
        read_whole_(read_whole),
        on_progress_(std::move(on_progress)) {}

  /// Nothing if `prune` has changed so much that the verification must begin again.
  Task<Result<std::optional<Verification>>> run() {
    CO_TRY(newest_, co_await repository_.load_newest_intact());
    for (const auto& [copy, loss] : newest_.state.losses)
      result_.notes.push_back(backup::describe(loss));
    CO_TRY(co_await read_packs());
    CO_TRY(std::vector<std::uint64_t> numbers, co_await points_to_check());
    for (const Verification of_packs = result_;;) {
      CO_TRY(co_await check_points(numbers));
      check_renewals();
      if (depth_ != VerifyDepth::newest_points) check_last_exact();
      if (result_.damaged_points == 0) co_return result_;
      CO_TRY(const bool has_missed, co_await has_missed_a_pack());
      if (has_missed) co_return std::nullopt;
      CO_TRY(const bool have_changed,
             co_await repository_.have_points_changed(repository_.points()));
      if (!have_changed) co_return result_;
      const auto is_gone = [this](std::uint64_t one) {
        return !repository_.points().contains(one);
      };
      if (is_gone(numbers.back()) || has_missed_a_point(numbers)) co_return std::nullopt;
      // The packs need no second reading, because `prune` deletes none that a listed point needs.
      if (std::erase_if(numbers, is_gone) == 0) co_return result_;
      result_ = of_packs;
      point_ = {};
      previous_ = 0;
      gaps_ = {};
      explained_.clear();
    }
  }

 private:
  using Contents = Result<std::vector<backup::Extent>>;

  Task<Result<std::vector<std::uint64_t>>> points_to_check() {
    const backup::PointHeader& newest = newest_.header;
    const std::uint64_t first = depth_ == VerifyDepth::newest_points ? newest.base : 0;
    std::map<std::uint64_t, std::uint64_t> chains{{UINT64_MAX, first}};  // last point to base
    const std::array fallbacks{newest.last_whole.point, newest.last_exact.point};
    for (const std::uint64_t number : fallbacks) {
      if (number == 0 || number >= first) continue;
      const Result<backup::StoredPoint> last = co_await repository_.read_point(number);
      if (!last && !is_damage(last.error())) co_return std::unexpected(last.error());
      chains[number] = last ? last->header.base : number;
    }
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, object] : repository_.points()) {
      if (number >= chains.lower_bound(number)->second) numbers.push_back(number);
    }
    co_return numbers;
  }

  Task<Result<>> list_packs() {
    CO_TRY(const std::vector<ListedPack> listed, co_await repository_.list_packs());
    packs_ = backup::packs_of(listed, newest_.state.sessions, newest_.header.next_pack);
    co_return Result<>();
  }

  /// Both listings lack a pack if one `prune` replaces it during the first, and another during the
  /// second.
  Task<Result<bool>> has_missed_a_pack() {
    CO_TRY(co_await list_packs());
    const auto is_new = [this](const auto& row) {
      const auto read = read_.find(row.first);
      return read == read_.end() || read->second.name.merged < row.second.name.merged;
    };
    co_return std::ranges::any_of(packs_, is_new);
  }

  /// A folder's listing can have a new point, and lack the one before it.
  bool has_missed_a_point(const std::vector<std::uint64_t>& numbers) const {
    const auto is_missed = [&](const auto& row) {
      return row.first > numbers.front() && row.first < numbers.back() &&
             !std::ranges::binary_search(numbers, row.first);
    };
    return depth_ != VerifyDepth::newest_points &&
           std::ranges::any_of(repository_.points(), is_missed);
  }

  bool is_read_whole(const ListedPack& pack) const {
    return pack.name.number >= read_whole_.first && pack.name.first() < read_whole_.end;
  }

  Task<Contents> read_pack(ListedPack pack) {
    if (!is_read_whole(pack)) co_return co_await repository_.read_contents(pack);
    CO_TRY(backup::PackPart whole, co_await repository_.read_whole(pack));
    std::vector<backup::Extent> extents;
    for (auto& [extent, batches] : whole.extents) extents.push_back(std::move(extent));
    co_return extents;
  }

  std::vector<ListedPack> next_packs(std::uint64_t number) const {
    constexpr std::uint64_t bytes_at_once = std::uint64_t{128} << 20;
    std::vector<ListedPack> some;
    std::uint64_t bytes = 0;
    for (auto row = packs_.lower_bound(number);
         row != packs_.end() && some.size() < requests_at_once && bytes < bytes_at_once; ++row) {
      some.push_back(row->second);
      if (is_read_whole(row->second)) bytes += row->second.bytes;
    }
    return some;
  }

  /// A pack that has disappeared since the listing may have been replaced by `prune`.
  Task<Result<>> read_packs() {
    const auto read = [this](const ListedPack& pack) { return read_pack(pack); };
    CO_TRY(co_await list_packs());
    for (std::uint64_t next = 0; packs_.lower_bound(next) != packs_.end();) {
      const std::vector<ListedPack> some = next_packs(next);
      const auto contents =
          co_await gather_each<Contents>(repository_.shard().context(), std::span(some), read);
      for (std::size_t i = 0; i < some.size(); ++i) {
        const Contents& one = contents[i];
        if (!one && !is_damage(one.error())) co_return std::unexpected(one.error());
        if (!one && runtime::is_not_found(one.error())) {
          CO_TRY(co_await list_packs());
          const auto listed = packs_.find(some[i].name.number);
          if (listed == packs_.end() || listed->second.name != some[i].name) break;
        }
        add_pack(some[i], one);
        next = some[i].name.number + 1;
      }
    }
    co_return Result<>();
  }

  Task<Result<>> check_points(std::span<const std::uint64_t> left) {
    while (!left.empty()) {
      const auto some = first_requests(left);
      const auto points = co_await repository_.read_points(some);
      for (std::size_t i = 0; i < some.size(); ++i) {
        if (!points[i] && !is_damage(points[i].error()))
          co_return std::unexpected(points[i].error());
        check_point(some[i], points[i]);
      }
      left = left.subspan(some.size());
    }
    co_return Result<>();
  }

  void add_pack(const ListedPack& pack, const Contents& extents) {
    if (on_progress_) on_progress_(std::min(result_.packs, packs_.size()), packs_.size());
    read_[pack.name.number] = pack;
    ++result_.packs;
    result_.pack_bytes += pack.bytes;
    if (!extents) {
      unreadable_[pack.name.number] = extents.error().message();
      return;
    }
    for (backup::Extent extent : *extents) {
      extent.aborted.clear();
      coverage_[extent.copy].add(pack.name.number, extent);
    }
  }

  /// Only the copies that a point changes are examined again.
  void check_point(std::uint64_t number, const Result<backup::StoredPoint>& stored) {
    ++result_.points;
    const bool has_chain = stored && point_.advance(*stored);
    if (depth_ != VerifyDepth::newest_points) check_gap(number, stored);
    const bool follows_listed = std::exchange(previous_, number) == number - 1;
    if (!stored) {
      add_problem(stored.error().message());
    } else if (!has_chain && !follows_listed) {
      add_problem(fmt::format("the object points/{:012} is missing", number - 1));
    } else if (!has_chain && point_.header.number == number - 1) {
      add_problem(fmt::format("point {} does not follow the previous one", number));
    }
    const bool is_checked = has_chain && point_.shares_packs_with(newest_) && !is_inside_a_pack();
    if (is_checked) {
      if (stored->header.is_base()) result_.incomplete.clear();
      for (const auto& [partition, copy] : stored->changes.copies) check_copy(partition, copy);
    } else if (has_chain) {
      add_problem(fmt::format(
          "point {0} is not verified, because the newest points do not build on its packs; `cairn "
          "restore --dry-run --point {0}` checks it",
          number));
    }
    result_.is_newest_good = is_checked && result_.incomplete.empty();
    if (!result_.is_newest_good) {
      ++result_.damaged_points;
    } else if (point_.header.kind != backup::PointKind::partial) {
      result_.last_good = {number, point_.header.time};
      if (point_.header.kind == backup::PointKind::exact)
        result_.last_good_exact = result_.last_good;
    }
  }

  void check_gap(std::uint64_t number, const Result<backup::StoredPoint>& stored) {
    using Gap = backup::GapWatch::Gap;
    const Gap gap = gaps_.before(number, stored ? &*stored : nullptr);
    if (gap != Gap::lost && gap != Gap::unknown) return;
    const std::uint64_t count = number - previous_ - 1;
    const std::string missing =
        count == 1 ? fmt::format("the object points/{:012} is missing", number - 1)
                   : fmt::format("the objects points/{:012} to points/{:012} are missing",
                                 previous_ + 1, number - 1);
    if (gap == Gap::unknown) {
      result_.notes.push_back(missing + ", by a loss, or by a `prune` that has not finished");
      return;
    }
    add_problem(missing);
    result_.points += count;
    result_.damaged_points += count;
  }

  /// A stray point cannot use a merged pack that also has later records.
  bool is_inside_a_pack() const {
    const ListedPack* const pack = backup::holder_of(read_, point_.header.next_pack);
    return pack != nullptr && pack->name.first() < point_.header.next_pack;
  }

  /// `prune` keeps that point however old it is, and no gap shows its loss.
  void check_last_exact() {
    const std::uint64_t number = newest_.header.last_exact.point;
    if (number == 0 || repository_.points().contains(number)) return;
    add_problem(
        fmt::format("the object points/{:012}, the newest exact point, is missing", number));
    ++result_.points;
    ++result_.damaged_points;
  }

  /// No restore needs a renewal yet, but the writer must not build on it.
  void check_renewals() {
    for (const auto& [partition, copy] : newest_.state.renewals) {
      if (coverage_[copy.id].first_hole(copy)) result_.incomplete.insert(partition);
    }
  }

  void check_copy(const TopicPartition& partition, const std::optional<backup::Copy>& copy) {
    result_.incomplete.erase(partition);
    if (!copy || partition.topic == backup::offsets_topic) return;
    const auto hole = coverage_[copy->id].first_hole(*copy);
    if (!hole) return;
    result_.incomplete.insert(partition);
    if (explained_.insert(copy->id).second)
      add_problem(backup::explain(partition, *hole, read_, unreadable_));
  }

  void add_problem(std::string problem) {
    constexpr std::size_t most_problems = 20;
    if (result_.problems.size() < most_problems) result_.problems.push_back(std::move(problem));
  }

  Repository& repository_;
  VerifyDepth depth_;
  PackRange read_whole_;
  OnProgress on_progress_;
  Verification result_;
  std::map<std::uint64_t, ListedPack> packs_, read_;
  std::map<std::uint64_t, std::string> unreadable_;
  std::map<backup::CopyId, backup::CopyCoverage> coverage_;
  backup::Point newest_, point_;
  std::uint64_t previous_ = 0;
  backup::GapWatch gaps_;
  std::set<backup::CopyId> explained_;
};

Task<Result<Verification>> verify_in_passes(Repository& repository, VerifyDepth depth,
                                            PackRange read_whole, OnProgress on_progress) {
  constexpr int most_passes = 3;
  for (int pass = 0; pass < most_passes; ++pass) {
    Verifier verifier(repository, depth, read_whole, on_progress);
    CO_TRY(std::optional<Verification> found, co_await verifier.run());
    if (found) co_return *std::move(found);
  }
  co_return invalid(
      "`cairn backup prune` keeps deleting the points before they are verified; give it a longer "
      "--keep, or pause it");
}

}  // namespace

Task<Result<Verification>> verify(Repository& repository, VerifyDepth depth,
                                  OnProgress on_progress) {
  const PackRange read_whole{.end = depth == VerifyDepth::every_byte ? UINT64_MAX : 0};
  return verify_in_passes(repository, depth, read_whole, std::move(on_progress));
}

Task<Result<Verification>> verify_newest(Repository& repository, PackRange read_whole) {
  return verify_in_passes(repository, VerifyDepth::newest_points, read_whole, {});
}

}  // namespace cairn::backup_client
