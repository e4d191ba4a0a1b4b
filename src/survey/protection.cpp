// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/internal_topics.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/survey/protection.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using runtime::Task;

Task<Result<std::vector<std::string>>> read_protected_topics(client::Admin& admin) {
  std::vector<std::string> keys = {std::string(config::protected_topics_key)};
  CO_TRY(const auto entries,
         co_await admin.describe_configs(client::ResourceKind::broker, "", std::move(keys)));
  // Kafka hides the value of a key that it does not know.
  co_return config::split_list(entries.empty() ? "" : entries.front().value.value_or(""));
}

Task<Result<>> send_protection(client::Cluster& cluster, Protection change, std::string entries,
                               client::Admin::Effect effect) {
  const config::AlterOperation operation =
      change == Protection::add ? config::AlterOperation::append : config::AlterOperation::subtract;
  protocol::IncrementalAlterConfigsRequest request;
  request.validate_only = effect == client::Admin::Effect::validate_only;
  request.resources.push_back(
      {.resource_type = static_cast<std::int8_t>(client::ResourceKind::broker),
       .resource_name = "",
       .configs = {{.name = std::string(config::protected_topics_key),
                    .config_operation = std::to_underlying(operation),
                    .value = std::move(entries)}}});
  CO_TRY(const auto response,
         co_await cluster.call_any(std::move(request), cluster.api_deadline()));
  for (const auto& result : response.responses) {
    if (result.error_code == ErrorCode::none) continue;
    std::string why = result.error_message.value_or(to_string(result.error_code));
    // A node that does not know the key cannot treat it as a list.
    if (result.error_code == ErrorCode::invalid_config ||
        result.error_code == ErrorCode::invalid_request) {
      why = fmt::format(
          "Apache Kafka and Cairn before 0.4.0 do not enforce {}; on those, deny the Delete "
          "operation with an ACL. The broker responded: {}",
          config::protected_topics_key, why);
    }
    co_return fail(result.error_code, "the broker rejected the change", why);
  }
  co_return Result<>{};
}

/// Returns whether that changed the list.
bool edit_protection(std::vector<std::string>& list, Protection change,
                     const std::vector<std::string>& entries) {
  const std::size_t before = list.size();
  for (const std::string& entry : entries) {
    if (change == Protection::remove) {
      std::erase(list, entry);
    } else if (std::ranges::count(list, entry) == 0) {
      list.push_back(entry);
    }
  }
  return list.size() != before;
}

}  // namespace

Task<Result<std::optional<std::vector<std::string>>>> find_protected_topics(client::Admin& admin) {
  Inquiry inquiry{admin.cluster()};
  // A request that is denied would be an entry in the audit log.
  co_await add_cluster_operations(inquiry);
  if (!inquiry.may(AclOperation::describe_configs)) co_return std::nullopt;
  auto entries = co_await read_protected_topics(admin);
  if (code_of(entries) == ErrorCode::cluster_authorization_failed) co_return std::nullopt;
  if (!entries) co_return std::unexpected(entries.error());
  co_return *std::move(entries);
}

Task<std::optional<std::vector<std::string>>> query_protected_topics(client::Admin& admin) {
  const auto entries = co_await find_protected_topics(admin);
  co_return entries.value_or(std::nullopt);
}

Task<Result<std::vector<std::string>>> change_protection(client::Admin& admin, Protection change,
                                                         std::vector<std::string> entries,
                                                         client::Admin::Effect effect) {
  using namespace std::chrono_literals;
  client::Cluster& cluster = admin.cluster();
  std::string joined = fmt::format("{}", fmt::join(entries, ","));
  CO_TRY(co_await send_protection(cluster, change, std::move(joined), effect));
  // A broker learns of the change after the controller has confirmed it.
  const Instant deadline = cluster.now() + 2s;
  for (;;) {
    CO_TRY(std::vector<std::string> list, co_await read_protected_topics(admin));
    const bool is_behind = edit_protection(list, change, entries);
    if (!is_behind || effect != client::Admin::Effect::real || cluster.now() >= deadline)
      co_return list;
    if (!co_await cluster.shard().clock().sleep_for(20ms)) co_return list;
  }
}

std::string_view lost_with(std::string_view topic) {
  if (topic == internal_topics::offsets_topic) {
    return "the state of all groups, with their committed offsets: consumers restart from "
           "auto.offset.reset, and skip or repeat records";
  }
  if (topic == internal_topics::transactions_topic) {
    return "the state of all transactions: open ones cannot be committed, and replaced producers "
           "are no longer fenced";
  }
  if (topic == internal_topics::shares_topic) {
    return "the acknowledgements of all share groups: their consumers skip or repeat records";
  }
  if (topic == config::remote_metadata_topic) {
    return "the list of all remote segments: their records cannot be read, and their objects are "
           "never deleted";
  }
  return "";
}

bool is_internal(const client::TopicMetadata& topic) {
  return topic.internal || !lost_with(topic.name).empty();
}

}  // namespace cairn::survey
