// SPDX-License-Identifier: Apache-2.0
#include "node_status.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli {
namespace {

constexpr Duration status_timeout = std::chrono::seconds(3);

runtime::Task<> query_items(client::Admin& admin, BrokerId id, std::string key,
                            Result<std::vector<std::string>>& items) {
  std::vector<std::string> keys = {key};
  const auto entries = co_await admin.describe_configs(client::ResourceKind::broker,
                                                       fmt::to_string(id.value()), keys);
  if (!entries) {
    items = std::unexpected(entries.error());
    co_return;
  }
  for (const client::ConfigEntry& entry : *entries) {
    if (entry.name.starts_with(key) && entry.value) items->push_back(*entry.value);
  }
}

client::ClientOptions with_status_timeout(client::ClientOptions options) {
  options.api_timeout = std::min(options.api_timeout, status_timeout);
  options.request_timeout = std::min(options.request_timeout, status_timeout);
  return options;
}

}  // namespace

runtime::Task<NodeStatus> query_node_status(Session& session, client::ClientOptions options,
                                            std::vector<client::BrokerNode> brokers,
                                            std::string_view key) {
  client::Admin admin(session.shard, session.network, with_status_timeout(std::move(options)));
  NodeStatus status;
  std::vector<runtime::Task<>> questions;
  questions.reserve(brokers.size());
  for (const client::BrokerNode& broker : brokers) {
    questions.push_back(query_items(admin, broker.id, std::string(key), status[broker.id]));
  }
  co_await runtime::do_all(session.shard.context(), std::move(questions));
  co_await admin.stop();
  co_return status;
}

}  // namespace cairn::cli
