// SPDX-License-Identifier: Apache-2.0
#include "name_hints.hpp"

#include <cairn/base/display.hpp>
#include <cairn/base/similar_name.hpp>
#include <cairn/protocol/messages/list_groups.hpp>

namespace cairn::cli {
namespace {

using runtime::Task;

Instant hint_deadline(client::Cluster& cluster) {
  return std::min<Instant>(cluster.api_deadline(), cluster.now() + std::chrono::seconds(1));
}

std::string hint_of(const SimilarName& similar) {
  return similar.best().empty() ? "" : fmt::format("; did you mean {}?", printable(similar.best()));
}

}  // namespace

Task<bool> is_missing_topic(client::Cluster& cluster, std::string name) {
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = std::move(name);
  request.allow_auto_topic_creation = false;
  const auto response = co_await cluster.call_any(std::move(request), hint_deadline(cluster));
  co_return (response && response->topics.size() == 1 &&
             response->topics.front().error_code == ErrorCode::unknown_topic_or_partition);
}

Task<std::string> hint_at_topic(client::Cluster& cluster, std::string name) {
  protocol::MetadataRequest request;
  request.topics = std::nullopt;
  request.allow_auto_topic_creation = false;
  const auto response = co_await cluster.call_any(std::move(request), hint_deadline(cluster));
  if (!response) co_return "";
  SimilarName similar(name);
  for (const auto& topic : response->topics) similar.consider(topic.name.value_or(""));
  co_return hint_of(similar);
}

Task<std::optional<std::string>> hint_at_missing_group(client::Cluster& cluster, std::string id) {
  const Instant deadline = hint_deadline(cluster);
  const Result<> refreshed = co_await cluster.refresh(deadline);
  if (!refreshed) co_return std::nullopt;
  const auto brokers = cluster.metadata().brokers();  // a refresh may change them meanwhile
  SimilarName similar(id);
  for (const auto& [broker, node] : brokers) {
    protocol::ListGroupsRequest request;
    const auto listed =
        co_await cluster.call(broker, client::Channel::control, std::move(request), deadline);
    if (!listed || listed->error_code != ErrorCode::none) co_return std::nullopt;
    for (const auto& group : listed->groups) {
      if (group.group_id == id) co_return std::nullopt;
      similar.consider(group.group_id);
    }
  }
  co_return hint_of(similar);
}

}  // namespace cairn::cli
