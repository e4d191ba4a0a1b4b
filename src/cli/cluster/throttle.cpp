// SPDX-License-Identifier: Apache-2.0
#include "throttle.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace cairn::cli {

using client::Admin;
using client::ResourceKind;
using runtime::Task;

namespace {

/// The source and target replicas of a topic's partitions, as "partition:broker".
struct MovedReplicas {
  std::set<std::string> senders;
  std::set<std::string> receivers;
};

void add_moved(MovedReplicas& moved, PartitionIndex partition, const std::vector<BrokerId>& senders,
               const std::vector<BrokerId>& receivers) {
  for (const auto id : senders) moved.senders.insert(fmt::format("{}:{}", partition, id));
  for (const auto id : receivers) moved.receivers.insert(fmt::format("{}:{}", partition, id));
}

std::vector<BrokerId> without(std::vector<BrokerId> ids, const std::vector<BrokerId>& others) {
  std::erase_if(ids, [&](BrokerId id) { return std::ranges::count(others, id) > 0; });
  return ids;
}

Task<Result<>> configure(Admin& admin, ResourceKind kind, std::string name,
                         client::Configs changes) {
  CO_TRY(const auto result, co_await admin.alter_configs(kind, name, std::move(changes)));
  if (result.error != ErrorCode::none) {
    co_return fail(result.error, "the throttle configuration was rejected");
  }
  co_return Result<>{};
}

constexpr const char* directory_rate = "replica.alter.log.dirs.io.max.bytes.per.second";
constexpr const char* throttled_leaders = "leader.replication.throttled.replicas";
constexpr const char* throttled_followers = "follower.replication.throttled.replicas";

client::Configs rates(std::optional<std::string> rate) {
  return {{"leader.replication.throttled.rate", rate},
          {"follower.replication.throttled.rate", rate}};
}

Task<Result<>> configure_brokers(Admin& admin, client::Configs changes) {
  CO_TRY(const auto cluster, co_await admin.describe_cluster());
  for (const auto& broker : cluster.brokers) {
    CO_TRY(co_await configure(admin, ResourceKind::broker, fmt::to_string(broker.id.value()),
                              changes));
  }
  co_return Result<>{};
}

Task<Result<>> clear_throttled_replicas(Admin& admin, std::vector<std::string> topics) {
  const client::Configs none = {{throttled_leaders, std::nullopt},
                                {throttled_followers, std::nullopt}};
  for (const auto& topic : topics) {
    const Result<> cleared = co_await configure(admin, ResourceKind::topic, topic, none);
    if (!cleared && cleared.error().code != ErrorCode::unknown_topic_or_partition)
      co_return cleared;
  }
  co_return Result<>{};
}

/// The topics that have a reassignment in progress, and throttled replicas.
Task<Result<std::set<std::string>>> throttled_topics_in_progress(Admin& admin) {
  CO_TRY(const auto in_progress, co_await admin.list_reassignments());
  std::set<std::string> topics;
  for (const auto& [id, move] : in_progress) topics.insert(id.topic);
  if (topics.empty()) co_return topics;
  std::vector<std::string> names(topics.begin(), topics.end());
  std::vector<std::string> keys = {throttled_leaders, throttled_followers};
  const auto settings = co_await admin.describe_topic_configs(std::move(names), std::move(keys));
  if (!settings) co_return topics;  // any of them may be throttled
  const auto is_empty = [](const client::ConfigEntry& entry) {
    return entry.value.value_or("").empty();
  };
  for (const auto& [topic, entries] : *settings) {
    if (std::ranges::all_of(entries, is_empty)) topics.erase(topic);
  }
  co_return topics;
}

}  // namespace

Task<Result<>> throttle_moves(Admin& admin, Plan from, Plan to, Reassignments others,
                              std::int64_t bytes_per_second) {
  std::map<std::string, MovedReplicas> topics;
  std::set<BrokerId> brokers;
  for (const auto& [id, move] : others) {
    brokers.insert(move.replicas.begin(), move.replicas.end());
    if (to.contains(id)) continue;
    add_moved(topics[id.topic], id.partition, without(move.replicas, move.adding), move.adding);
  }
  for (const auto& [id, replicas] : to) {
    const auto& now = from[id];
    brokers.insert(now.begin(), now.end());
    brokers.insert(replicas.begin(), replicas.end());
    add_moved(topics[id.topic], id.partition, now, without(replicas, now));
  }
  for (const auto& [topic, moved] : topics) {
    CO_TRY(co_await configure(
        admin, ResourceKind::topic, topic,
        {{throttled_leaders, fmt::format("{}", fmt::join(moved.senders, ","))},
         {throttled_followers, fmt::format("{}", fmt::join(moved.receivers, ","))}}));
  }
  const std::string rate = fmt::to_string(bytes_per_second);
  // A broker that is down cannot be configured, and a move away from it needs no rate there.
  CO_TRY(const auto cluster, co_await admin.describe_cluster());
  for (const client::BrokerNode& broker : cluster.brokers) {
    if (!brokers.contains(broker.id)) continue;
    CO_TRY(co_await configure(admin, ResourceKind::broker, fmt::to_string(broker.id.value()),
                              rates(rate)));
  }
  co_return Result<>{};
}

Task<Result<>> throttle_directory_moves(Admin& admin, PlannedDirectories moves,
                                        std::int64_t bytes_per_second) {
  std::set<BrokerId> brokers;
  for (const auto& [replica, path] : moves) brokers.insert(replica.broker);
  const client::Configs rate = {{directory_rate, fmt::to_string(bytes_per_second)}};
  for (const auto broker : brokers) {
    CO_TRY(co_await configure(admin, ResourceKind::broker, fmt::to_string(broker.value()), rate));
  }
  co_return Result<>{};
}

Task<Result<>> release_directory_throttle(Admin& admin) {
  return configure_brokers(admin, {{directory_rate, std::nullopt}});
}

Task<Result<>> clear_throttles(Admin& admin, std::vector<std::string> topics) {
  client::Configs no_rates = rates(std::nullopt);
  no_rates[directory_rate] = std::nullopt;
  CO_TRY(co_await configure_brokers(admin, std::move(no_rates)));
  co_return co_await clear_throttled_replicas(admin, std::move(topics));
}

Task<Result<bool>> release_throttles(Admin& admin, std::vector<std::string> topics) {
  CO_TRY(const auto in_use, co_await throttled_topics_in_progress(admin));
  std::erase_if(topics, [&in_use](const std::string& topic) { return in_use.contains(topic); });
  CO_TRY(co_await clear_throttled_replicas(admin, std::move(topics)));
  if (!in_use.empty()) co_return false;
  CO_TRY(co_await configure_brokers(admin, rates(std::nullopt)));
  co_return true;
}

}  // namespace cairn::cli
