// SPDX-License-Identifier: Apache-2.0
#include "store_check.hpp"

#include "gather.hpp"

namespace cairn::backup_client {

using backup::ListedPack;
using backup::PointSizes;
using runtime::Task;

namespace {

/// Four requests for each second of the interval. The first sweep is faster, because nothing is
/// known yet about the time in which no writer ran.
std::size_t sweep_requests(Duration interval, bool is_first) {
  constexpr std::size_t fewest = 16, most = 1'024, first_factor = 8;
  const auto requests = static_cast<std::size_t>(interval / std::chrono::milliseconds(250));
  return std::min(std::max(requests, fewest) * (is_first ? first_factor : 1), most);
}

/// Takes the points in turn.
PointSizes::value_type point_in_turn(const PointSizes& points, std::uint64_t& next) {
  auto row = points.lower_bound(next);
  if (row == points.end()) row = points.begin();
  next = row->first + 1;
  return *row;
}

}  // namespace

/// A listing can miss both the points that `prune` deletes and another writer's later ones.
Task<Result<PointSizes>> list_chain(Repository& repository, backup::Chain chain) {
  CO_TRY(PointSizes listed, co_await repository.list_points_from(chain.base));
  if (!backup::check_listed(chain, listed)) {
    CO_TRY(listed, co_await repository.list_points_from(chain.base));
    CO_TRY(backup::check_listed(chain, listed));
  }
  listed.erase(listed.upper_bound(chain.number), listed.end());
  co_return listed;
}

StoreCheck::StoreCheck(Repository& repository, const WriterOptions& options,
                       const backup::Point& last, std::set<backup::CopyId> replaced)
    : repository_(repository),
      options_(options),
      watch_(last.header.next_pack, std::move(replaced)) {}

Task<> StoreCheck::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

Task<Result<bool>> StoreCheck::check(const backup::Point& last, Depth depth) {
  const backup::Chain chain = backup::chain_of(last);
  CO_TRY(PointSizes points, co_await list_chain(repository_, chain));
  Result<> intact = co_await repository_.check_history();
  if (intact) intact = co_await read_next_point(points);
  if (intact && depth == Depth::packs) intact = co_await check_packs(last);
  if (!intact && is_damage(intact.error())) {
    // `prune` deletes a point before its packs, so they are lost only if the point is still there.
    CO_TRY(co_await list_chain(repository_, chain));
  }
  CO_TRY(intact);
  const std::uint64_t exact = last.header.last_exact.point;
  if (exact < chain.base) co_return co_await has_earlier_exact(exact);
  points.erase(points.upper_bound(exact), points.end());
  exact_chain_ = std::move(points);
  co_return true;
}

// ---- points ----

/// A large point uses the budget of several rounds.
Task<Result<>> StoreCheck::read_next_point(const PointSizes& chain) {
  constexpr std::uint64_t bytes_per_round = 64 << 10;
  if (rounds_until_point_ > 0) {
    --rounds_until_point_;
    co_return Result<>();
  }
  const PointSizes::value_type point = point_in_turn(chain, next_point_);
  CO_TRY(co_await repository_.read_point(point.first, point.second));
  rounds_until_point_ = point.second / bytes_per_round;
  co_return Result<>();
}

/// Any number of inexact points may follow, so a listing would have no bound.
Task<Result<bool>> StoreCheck::has_earlier_exact(std::uint64_t number) {
  if (number == 0) co_return false;
  if (exact_chain_.empty()) {
    CO_TRY(exact_chain_, co_await find_chain(number));
  }
  if (!exact_chain_.contains(number)) co_return false;
  const std::array probed{*exact_chain_.begin(), *exact_chain_.rbegin(),
                          point_in_turn(exact_chain_, next_exact_point_)};
  for (const PointSizes::value_type& point : probed) {
    const Result<> found = co_await repository_.probe_point(point.first, point.second);
    if (!found && !is_damage(found.error())) co_return std::unexpected(found.error());
    if (!found) co_return false;
  }
  co_return true;
}

/// Once in a session. A chain that is not intact is returned without the point.
Task<Result<PointSizes>> StoreCheck::find_chain(std::uint64_t number) {
  CO_TRY(co_await repository_.list_points());
  const Result<backup::Point> exact = co_await repository_.load(number);
  if (!exact && !is_damage(exact.error())) co_return std::unexpected(exact.error());
  PointSizes sizes;
  if (!exact) sizes[0] = 0;
  for (std::uint64_t one = exact ? exact->header.base : number + 1; one <= number; ++one)
    sizes[one] = repository_.points().at(one).size;
  co_return sizes;
}

// ---- packs ----

Task<Result<>> StoreCheck::check_packs(const backup::Point& last) {
  watch_.follow(last);
  const backup::PackWatch::Scope newest = watch_.scope_of_newest();
  CO_TRY(const auto listed, co_await repository_.list_packs_from(newest.first));
  if (!watch_.take_listing(newest, listed)) {
    CO_TRY(co_await list_again());
  }
  if (!options_.runs_once) {  // a single run has verified the older packs
    CO_TRY(co_await tend_listing());
  }
  CO_TRY(co_await read(watch_.take_new_packs(), Reading::new_packs));
  co_return co_await sweep(sweep_requests(options_.interval, !has_swept_));
}

Task<Result<>> StoreCheck::tend_listing() {
  if (!listing_ && rounds_until_listing_ > 1) {
    --rounds_until_listing_;
    co_return Result<>();
  }
  if (!listing_) {
    listing_ = std::make_unique<Listing>();
    listing_->scope = watch_.scope_of_all();
    tasks_.spawn(list_all(*listing_));
    runtime::Clock& clock = repository_.shard().clock();
    co_await listing_->ended.wait_until(clock, clock.now() + std::chrono::seconds(1));
  }
  if (!listing_->ended.is_set()) co_return Result<>();
  backup::PackWatch::Scope scope = std::move(listing_->scope);
  const Packs packs = std::move(listing_->packs);
  co_await tasks_.join();
  listing_.reset();
  if (!packs) co_return std::unexpected(packs.error());
  if (!watch_.take_listing(scope, *packs)) {
    CO_TRY(co_await list_again());
  }
  watch_.begin_sweep(std::move(scope));
  rounds_until_listing_ = watch_.rounds_between_listings();
  co_return Result<>();
}

Task<> StoreCheck::list_all(Listing& listing) {
  listing.packs = co_await repository_.list_packs();
  listing.ended.set();
}

/// `prune` may have replaced the pack that seems to be missing.
Task<Result<>> StoreCheck::list_again() {
  const backup::PackWatch::Scope scope = watch_.scope_of_all();
  CO_TRY(const std::vector<ListedPack> listed, co_await repository_.list_packs());
  co_return watch_.take_listing(scope, listed);
}

Task<Result<>> StoreCheck::sweep(std::size_t requests) {
  if (!watch_.is_sweeping()) co_return Result<>();
  CO_TRY(co_await read(watch_.next_packs(requests), Reading::sweep));
  if (!watch_.next_packs(1).empty()) co_return Result<>();
  has_swept_ = true;
  co_return watch_.end_sweep();
}

Task<Result<>> StoreCheck::read(std::vector<ListedPack> packs, Reading reading) {
  const auto read_one = [this](const ListedPack& pack) { return repository_.read_contents(pack); };
  for (std::span<const ListedPack> left = packs; !left.empty();) {
    const auto some = first_requests(left);
    left = left.subspan(some.size());
    const std::vector<Contents> contents =
        co_await gather_each<Contents>(repository_.shard().context(), some, read_one);
    for (std::size_t i = 0; i < some.size(); ++i) {
      const Contents& one = contents[i];
      if (!one && !is_damage(one.error())) co_return std::unexpected(one.error());
      if (!one && runtime::is_not_found(one.error()) && vanished_ != some[i].name) {
        vanished_ = some[i].name;
        co_return co_await list_again();
      }
      CO_TRY(watch_.take_contents(some[i], one));
      if (reading == Reading::sweep) watch_.advance_sweep(some[i], one);
    }
  }
  co_return Result<>();
}

}  // namespace cairn::backup_client
