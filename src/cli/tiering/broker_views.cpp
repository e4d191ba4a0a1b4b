// SPDX-License-Identifier: Apache-2.0
#include "broker_views.hpp"

#include <algorithm>
#include <ranges>

#include <cairn/client/admin.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/metadata.hpp>

namespace cairn::cli {
namespace {

/// One result for each broker that the client knows.
template <class Request>
runtime::Task<std::vector<Result<typename Request::Response>>> ask_every_broker(
    client::Cluster& cluster, Request request) {
  constexpr std::chrono::seconds patience(5);
  std::vector<Result<typename Request::Response>> responses;
  const auto brokers = cluster.metadata().brokers();
  for (const auto& [id, broker] : brokers) {
    auto response =
        co_await cluster.call(id, client::Channel::control, request, cluster.now() + patience);
    responses.push_back(std::move(response));
  }
  co_return responses;
}

protocol::MetadataRequest metadata_request_for(std::string topic) {
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = std::move(topic);
  request.allow_auto_topic_creation = false;
  return request;
}

/// The names of the resources whose `key` has `value` on any broker.
runtime::Task<std::set<std::string>> with_value_on_any_broker(client::Cluster& cluster,
                                                              client::ResourceKind kind,
                                                              std::set<std::string> names,
                                                              std::string key, std::string value) {
  protocol::DescribeConfigsRequest request;
  for (const std::string& name : names) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(kind);
    resource.resource_name = name;
    resource.configuration_keys.emplace(1, key);
  }
  const auto has_value = [&](const auto& entry) {
    return entry.name == key && entry.value == value;
  };
  std::set<std::string> found;
  const auto responses = co_await ask_every_broker(cluster, std::move(request));
  for (const auto& response : responses) {
    if (!response) continue;
    for (const auto& result : response->results) {
      if (std::ranges::any_of(result.configs, has_value)) found.insert(result.resource_name);
    }
  }
  co_return found;
}

}  // namespace

runtime::Task<KnownTopics> topics_on_any_broker(client::Cluster& cluster) {
  protocol::MetadataRequest request;
  request.topics = std::nullopt;
  request.allow_auto_topic_creation = false;
  KnownTopics known;
  std::set<std::string> names;
  const auto responses = co_await ask_every_broker(cluster, std::move(request));
  for (const auto& response : responses) {
    if (!response) continue;
    for (const auto& topic : response->topics) {
      if (topic.name) names.insert(*topic.name);
      std::int64_t& count = known.partitions[topic.topic_id];
      count = std::max<std::int64_t>(count, std::ssize(topic.partitions));
    }
  }
  if (names.empty()) co_return known;
  known.tiered = co_await with_value_on_any_broker(
      cluster, client::ResourceKind::topic, std::move(names), "remote.storage.enable", "true");
  co_return known;
}

runtime::Task<bool> is_unknown_to_all_brokers(client::Cluster& cluster, std::string topic) {
  protocol::MetadataRequest request = metadata_request_for(std::move(topic));
  const auto lacks_topic = [](const Result<protocol::MetadataResponse>& response) {
    return response && !response->topics.empty() &&
           response->topics.front().error_code == ErrorCode::unknown_topic_or_partition;
  };
  const auto responses = co_await ask_every_broker(cluster, std::move(request));
  co_return (!responses.empty() && std::ranges::all_of(responses, lacks_topic));
}

runtime::Task<Result<std::int64_t>> count_offline_partitions(client::Cluster& cluster,
                                                             std::string topic) {
  protocol::MetadataRequest request = metadata_request_for(topic);
  std::map<std::int32_t, bool> has_leader;
  const auto responses = co_await ask_every_broker(cluster, std::move(request));
  for (const auto& response : responses) {
    if (!response) {
      co_return fail(
          response.error().code, "a broker does not respond",
          fmt::format("a broker does not respond, so {} may still have its leaders ({}); "
                      "try again once every broker responds or is fenced",
                      topic, response.error().message()));
    }
    if (response->topics.empty() || response->topics.front().partitions.empty()) {
      co_return fail(ErrorCode::leader_not_available, "a broker does not describe the topic",
                     fmt::format("a broker does not describe {}, so it may still have its "
                                 "leaders; try again once every broker has the current metadata",
                                 topic));
    }
    for (const auto& partition : response->topics.front().partitions)
      has_leader[partition.partition_index] |= partition.leader_id != no_broker.value();
  }
  co_return std::ranges::count(std::views::values(has_leader), false);
}

runtime::Task<bool> is_set_on_any_broker(client::Cluster& cluster, std::string key,
                                         std::string value) {
  std::set<std::string> cluster_wide;
  cluster_wide.emplace();
  const auto found =
      co_await with_value_on_any_broker(cluster, client::ResourceKind::broker,
                                        std::move(cluster_wide), std::move(key), std::move(value));
  co_return !found.empty();
}

}  // namespace cairn::cli
