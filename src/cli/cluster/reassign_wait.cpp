// SPDX-License-Identifier: Apache-2.0
#include "reassign_wait.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/display.hpp>

#include "directory_moves.hpp"
#include "records/copying.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;

/// The plan's partitions that are still being reassigned, with their source and target brokers.
std::vector<Copying> still_moving(const Plan& plan, const Reassignments& moves) {
  std::vector<Copying> out;
  for (const auto& [id, move] : moves) {
    if (!plan.contains(id)) continue;
    Copying copying{id, move.replicas, move.adding};
    std::erase_if(copying.from,
                  [&](BrokerId broker) { return std::ranges::count(move.adding, broker) > 0; });
    out.push_back(std::move(copying));
  }
  return out;
}

/// Fails if each copy lacks a target, or all of its sources.
Task<Result<>> check_copying_brokers(Admin& admin, const std::vector<Copying>& moving) {
  CO_TRY(const client::ClusterDescription cluster, co_await admin.describe_cluster());
  const auto is_down = [&cluster](BrokerId id) {
    return std::ranges::count(cluster.brokers, id, &client::BrokerNode::id) == 0;
  };
  std::optional<BrokerId> down;
  for (const Copying& one : moving) {
    const auto target = std::ranges::find_if(one.to, is_down);
    const bool has_source = one.from.empty() || !std::ranges::all_of(one.from, is_down);
    if (target == one.to.end() && has_source) co_return Result<>();  // the wait is still useful
    down = target == one.to.end() ? one.from.front() : *target;
  }
  if (!down) co_return Result<>();
  co_return fail(ErrorCode::broker_not_available, "a broker is down",
                 fmt::format("broker {} is down; the reassignments continue when it returns, or "
                             "end with `cairn cluster reassign --cancel`",
                             *down));
}

/// Changes whenever a copy grows, shrinks or ends. Nothing if the sizes are unknown.
Task<std::optional<client::ReplicaSizes>> sizes_of_copies(Admin& admin,
                                                          const std::vector<Copying>& moving) {
  std::set<BrokerId> brokers;
  client::Partitions partitions;
  for (const Copying& one : moving) {
    partitions.push_back(one.partition);
    brokers.insert(one.to.begin(), one.to.end());
  }
  auto sizes = co_await admin.replica_sizes(std::move(brokers), std::move(partitions));
  co_return sizes ? std::optional(*std::move(sizes)) : std::nullopt;
}

/// Returns the number of reassignments still in progress when the wait ends.
Task<Result<std::size_t>> await_moves(Session& session, const Globals& globals, Admin& admin,
                                      const Plan& plan) {
  auto& clock = session.shard.clock();
  CopyProgress progress(globals.errors_go_to_terminal, admin, clock);
  // By default, long enough for the restart of a broker.
  const Duration limit =
      globals.has_timeout ? admin.cluster().options().api_timeout : std::chrono::seconds(60);
  const Duration longest_pause = std::max<Duration>(limit, longest_stall);
  Instant last_possible = clock.now(), next_comparison = clock.now() + std::chrono::seconds(5);
  std::optional<client::ReplicaSizes> sizes;
  while (true) {
    CO_TRY(const auto under_way, co_await admin.list_reassignments());
    auto moving = still_moving(plan, under_way);
    const std::size_t left = moving.size();
    if (left == 0 || session.stop.is_set()) co_return left;
    if (clock.now() - last_possible >= std::chrono::seconds(1)) {
      const Result<> possible = co_await check_copying_brokers(admin, moving);
      if (possible) last_possible = clock.now();
      if (clock.now() - last_possible >= limit) {
        CO_TRY(possible);
      }
    }
    if (clock.now() >= next_comparison) {
      auto now = co_await sizes_of_copies(admin, moving);
      if (now && now == sizes) co_return stalled_moves(longest_pause);
      sizes = std::move(now);
      next_comparison = clock.now() + longest_pause;
    }
    co_await progress.show(fmt::format("{} of {} reassignments in progress", left, plan.size()),
                           std::move(moving));
    if (!co_await clock.sleep_for(std::chrono::milliseconds(200))) co_return left;
  }
}

/// The plan's partitions whose replicas differ from the plan, with their actual replicas.
Task<Result<Plan>> not_arrived(Admin& admin, const Plan& plan) {
  CO_TRY(const auto topics, co_await admin.describe_topics(topics_of(plan)));
  Plan others = replicas_of(topics);
  std::erase_if(others, [&plan](const auto& actual) {
    const auto wanted = plan.find(actual.first);
    return wanted == plan.end() || wanted->second == actual.second;
  });
  co_return others;
}

/// Verifies the replicas after the reassignments end. Retries, because broker metadata may lag.
Task<int> check_arrival(Session& session, Admin& admin, const Globals& globals, const Plan& plan) {
  auto& clock = session.shard.clock();
  const Instant deadline = clock.now() + std::chrono::seconds(10);
  while (true) {
    const auto others = co_await not_arrived(admin, plan);
    if (!others) co_return report(globals, "describe topics", others.error());
    if (others->empty()) co_return 0;
    if (clock.now() < deadline && co_await clock.sleep_for(std::chrono::milliseconds(50))) continue;
    for (const auto& [id, replicas] : *others) {
      fmt::print(stderr,
                 "cairn: {} was not reassigned to {}: its replicas are {} (was the reassignment "
                 "cancelled?)\n",
                 id, with_commas(plan.at(id)), with_commas(replicas));
    }
    co_return 1;
  }
}

}  // namespace

std::string with_commas(const std::vector<BrokerId>& brokers) {
  return brokers.empty() ? "-" : fmt::format("{}", fmt::join(brokers, ","));
}

std::unexpected<Error> stalled_moves(Duration pause) {
  return fail(ErrorCode::request_timed_out, "the moves have stalled",
              fmt::format("no byte has moved for {}", human_duration(pause)));
}

Task<Result<>> await_directories(Session& session, Admin& admin, PlannedDirectories wanted) {
  auto& clock = session.shard.clock();
  std::int64_t copied = -1;
  Instant changed = clock.now();
  while (!session.stop.is_set()) {
    CO_TRY(const auto found, co_await find_directories(admin, wanted));
    const auto is_moving = [](const auto& one) { return !one.second.future.empty(); };
    if (std::ranges::any_of(found, is_moving)) {
      std::int64_t bytes = 0;
      for (const auto& [replica, directory] : found) bytes += directory.future_bytes;
      if (std::exchange(copied, bytes) != bytes) changed = clock.now();
      if (clock.now() - changed >= longest_stall) co_return stalled_moves(longest_stall);
      co_await session.stop.wait_until(clock, clock.now() + std::chrono::milliseconds(500));
      continue;
    }
    for (const auto& [replica, path] : wanted) {
      if (found.at(replica).current == path) continue;
      co_return fail(ErrorCode::replica_not_available, "a log directory move has failed",
                     fmt::format("{} is not in {} on broker {}; see that broker's log", replica.of,
                                 path, replica.broker));
    }
    co_return Result<>();
  }
  co_return fail(ErrorCode::operation_not_attempted,
                 "the wait was interrupted; the moves continue");
}

Task<int> await_arrival(Session& session, const Globals& globals, Admin& admin, const Plan& plan) {
  const auto left = co_await await_moves(session, globals, admin, plan);
  if (!left) co_return report(globals, "wait for the reassignments", left.error());
  if (*left > 0) {
    fmt::print(
        stderr,
        "cairn: {} reassignments are still in progress; see `cairn cluster reassign --list`\n",
        *left);
    co_return 1;
  }
  co_return co_await check_arrival(session, admin, globals, plan);
}

}  // namespace cairn::cli
