// SPDX-License-Identifier: Apache-2.0
#include "reassign_plan.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/balance/state.hpp>
#include <cairn/base/text.hpp>

#include "core/text_file.hpp"
#include "directory_moves.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;
using Topics = std::vector<client::TopicMetadata>;

Task<std::expected<ReassignmentFile, int>> plan_from_file(Session& session, std::string file) {
  const auto text = co_await read_text_file(session, file);
  if (!text) co_return std::unexpected(refuse(text.error().message()));
  auto plan = read_reassignment(*text);
  if (!plan) co_return std::unexpected(refuse(fmt::format("{}: {}", file, plan.error())));
  co_return *std::move(plan);
}

std::expected<Plan, int> plan_by_hand(const ReassignArguments& arguments) {
  const auto replicas = read_broker_ids(arguments.replicas);
  if (!replicas) {
    return std::unexpected(refuse(fmt::format(
        "--replicas: expected broker IDs such as 1,2,3, found '{}'", arguments.replicas)));
  }
  Plan plan;
  for (const auto index : arguments.partitions) {
    plan[{arguments.topics.front(), PartitionIndex(index)}] = *replicas;
  }
  return plan;
}

/// The brokers of --brokers, or all that serve, with their racks.
std::expected<std::vector<SpreadTarget>, int> targets_of(const client::ClusterDescription& cluster,
                                                         const std::string& text) {
  if (text.empty()) {
    std::vector<SpreadTarget> all;
    for (const auto& broker : cluster.brokers) all.push_back({broker.id, broker.rack});
    return all;
  }
  const auto ids = read_broker_ids(text);
  if (!ids) {
    return std::unexpected(
        refuse(fmt::format("--brokers: expected broker IDs such as 1,2,3, found '{}'", text)));
  }
  std::vector<SpreadTarget> out;
  for (const auto id : *ids) {
    const auto found = std::ranges::find(cluster.brokers, id, &client::BrokerNode::id);
    if (found == cluster.brokers.end()) {
      std::vector<BrokerId> there;
      for (const auto& broker : cluster.brokers) there.push_back(broker.id);
      return std::unexpected(
          refuse(fmt::format("--brokers: broker {} is not available; the live brokers are {}", id,
                             fmt::join(there, ","))));
    }
    out.push_back({id, found->rack});
  }
  return out;
}

std::expected<Plan, int> plan_evenly(const client::ClusterDescription& cluster, const Plan& now,
                                     const ReassignArguments& arguments) {
  auto targets = targets_of(cluster, arguments.brokers);
  if (!targets) return std::unexpected(targets.error());
  std::optional<std::size_t> factor;
  if (arguments.replication_factor > 0) factor = arguments.replication_factor;
  auto plan = plan_spread(now, *std::move(targets), factor);
  if (plan) return *std::move(plan);
  return std::unexpected(refuse(fmt::format(
      "topic {} needs {} replicas, but {} fewer brokers", plan.error().topic, plan.error().replicas,
      arguments.brokers.empty() ? "the cluster has" : "--brokers lists")));
}

/// The controller rejects a new replica on them. Kafka has no such key, and removes none.
Task<> remove_drained_brokers(Admin& admin, std::vector<client::BrokerNode>& brokers) {
  std::vector<std::string> keys = {std::string(balance::drain_key)};
  const auto entries =
      co_await admin.describe_configs(client::ResourceKind::broker, "", std::move(keys));
  if (!entries || entries->empty()) co_return;
  const std::string list = entries->front().value.value_or("");
  for (const std::string_view drain : text::split(list, ',')) {
    std::erase_if(brokers, [drain](const client::BrokerNode& one) {
      return text::number<std::int32_t>(drain) == one.id.value();
    });
  }
}

Task<std::expected<Topics, int>> describe_all(const Globals& globals, Admin& admin,
                                              std::vector<std::string> names, bool all) {
  Result<Topics> topics;
  if (all) {
    topics = co_await admin.list_topics();
  } else {
    topics = co_await admin.describe_topics(std::move(names));
  }
  if (!topics) co_return std::unexpected(report(globals, "describe topics", topics.error()));
  for (const auto& topic : *topics) {
    if (topic.error != ErrorCode::none || topic.partitions.empty()) {
      co_return std::unexpected(report("describe topic " + topic.name, topic.error,
                                       "run `cairn topic list` to see the existing topics"));
    }
  }
  co_return *std::move(topics);
}

/// A partition that is being moved is asked for in any case.
Moves compare(Plan wanted, const Plan& now, const Reassignments& under_way) {
  Moves moves;
  for (auto& [id, replicas] : wanted) {
    const auto found = now.find(id);
    const bool same = found != now.end() && found->second == replicas;
    if (same && !under_way.contains(id)) continue;
    if (found != now.end()) moves.from.emplace(id, found->second);
    moves.to.emplace(id, std::move(replicas));
  }
  const std::vector<std::string> topics = topics_of(moves.to);
  for (const auto& [id, move] : under_way) {
    if (std::ranges::binary_search(topics, id.topic)) moves.others.emplace(id, move);
  }
  return moves;
}

}  // namespace

Task<std::expected<Moves, int>> plan_moves(Session& session, const Globals& globals, Admin& admin,
                                           const ReassignArguments& arguments) {
  const bool spreads = arguments.spreads();
  std::expected<Plan, int> plan = Plan{};
  PlannedDirectories directories;
  if (!spreads && arguments.file.empty()) {
    plan = plan_by_hand(arguments);
  } else if (!spreads) {
    auto file = co_await plan_from_file(session, arguments.file);
    if (!file) co_return std::unexpected(file.error());
    plan = std::move(file->plan);
    directories = std::move(file->directories);
  }
  if (!plan) co_return std::unexpected(plan.error());
  const auto under_way = co_await admin.list_reassignments();
  if (!under_way) {
    co_return std::unexpected(
        report(globals, "list the reassignments in progress", under_way.error()));
  }
  auto names = spreads ? arguments.topics : topics_of(*plan);
  auto topics = co_await describe_all(globals, admin, std::move(names), arguments.all);
  if (!topics) co_return std::unexpected(topics.error());
  const Plan current = without_adding(replicas_of(*topics), *under_way);
  if (spreads) {
    auto cluster = co_await admin.describe_cluster();
    if (!cluster) {
      co_return std::unexpected(report(globals, "describe the cluster", cluster.error()));
    }
    if (arguments.brokers.empty()) co_await remove_drained_brokers(admin, cluster->brokers);
    plan = plan_evenly(*cluster, current, arguments);
    if (!plan) co_return std::unexpected(plan.error());
  }
  const auto found = co_await find_directories(admin, directories);
  if (!found) co_return std::unexpected(report(globals, "describe log directories", found.error()));
  std::erase_if(directories, [&](const auto& wanted) {
    const ReplicaDirectory& now = found->at(wanted.first);
    return now.current == wanted.second && now.future.empty();
  });
  Moves moves = compare(*std::move(plan), current, *under_way);
  moves.directories = std::move(directories);
  co_return moves;
}

}  // namespace cairn::cli
