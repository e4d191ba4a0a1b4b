// SPDX-License-Identifier: Apache-2.0
#include "settings_reader.hpp"

#include <cairn/backup/heartbeat.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/list_config_resources.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using backup::State;
using runtime::Task;

namespace {

constexpr std::size_t topics_per_request = 200;
constexpr auto broker_resource = std::to_underlying(client::ResourceKind::broker);
constexpr auto group_resource = std::to_underlying(client::ResourceKind::group);
constexpr PartitionIndex from_offset_fetch{-1};
constexpr const char* acls = "the current ACLs";
constexpr const char* topic_settings = "the current settings of topics";
constexpr const char* fetched_offsets = "the groups' offsets";

void take_settings(const protocol::DescribeConfigsResponse::DescribeConfigsResult& result,
                   backup::Topic& topic) {
  topic.has_settings = true;
  topic.overrides.clear();
  for (const auto& entry : result.configs) {
    if (!entry.value) continue;
    if (entry.config_source == std::to_underlying(config::ConfigSource::dynamic_topic))
      topic.overrides[entry.name] = *entry.value;
    const auto has_it = [&entry](const auto& keys) {
      return std::ranges::count(keys, entry.name) > 0;
    };
    if (has_it(backup::inherited_keys) || has_it(backup::compaction_keys) ||
        has_it(backup::tiering_keys))
      topic.effective[entry.name] = *entry.value;
  }
}

bool is_denial(ErrorCode code) {
  return code == ErrorCode::cluster_authorization_failed ||
         code == ErrorCode::group_authorization_failed;
}

}  // namespace

Task<std::set<std::string>> SettingsReader::read_topics(const backup::ClusterView& view,
                                                        State& state) {
  std::vector<std::string> names;
  std::size_t in_turn = 0;
  const std::string first_in_turn = std::exchange(next_topic_, "");
  for (const auto& [name, topic] : state.topics) {
    const bool is_new =
        (!topic.has_settings || !has_read_all_) && !unreadable_topics_.contains(name);
    const bool has_turn = name >= first_in_turn && in_turn++ < topics_per_request;
    if (in_turn > topics_per_request && next_topic_.empty()) next_topic_ = name;
    if ((is_new || has_turn) && view.topics.contains(name)) names.push_back(name);
  }
  std::set<std::string> importing, unread(names.begin(), names.end());
  client::Cluster& cluster = clients_.cluster();
  for (std::size_t first = 0; first < names.size(); first += topics_per_request) {
    protocol::DescribeConfigsRequest request;
    for (std::size_t i = first; i < std::min(first + topics_per_request, names.size()); ++i) {
      request.resources.push_back({.resource_type = std::to_underlying(client::ResourceKind::topic),
                                   .resource_name = names[i],
                                   .configuration_keys = std::nullopt});
    }
    const auto response = co_await cluster.call_any(std::move(request), cluster.api_deadline());
    if (!response) {
      omitted_[topic_settings] = {"the request failed with " + to_string(code_of(response)), {}};
      co_return importing;
    }
    for (const auto& result : response->results) {
      const auto topic = state.topics.find(result.resource_name);
      if (topic == state.topics.end()) continue;
      const bool is_denied = result.error_code == ErrorCode::topic_authorization_failed;
      if (is_denied) unreadable_topics_.insert(topic->first);
      if (is_denied || result.error_code == ErrorCode::unknown_topic_or_partition)
        unread.erase(topic->first);
      if (result.error_code != ErrorCode::none) continue;
      unread.erase(topic->first);
      unreadable_topics_.erase(topic->first);
      take_settings(result, topic->second);
      if (topic->second.overrides.contains(std::string(config::import_key)))
        importing.insert(topic->first);
    }
  }
  has_read_all_ = true;
  omitted_.erase(topic_settings);
  if (!unread.empty()) {
    const std::string topics = backup::some_of({unread.begin(), unread.end()});
    omitted_[topic_settings] = {"the broker did not return those of " + topics, {}};
  }
  std::erase_if(unreadable_topics_,
                [&](const std::string& name) { return !state.topics.contains(name); });
  co_return importing;
}

Task<> SettingsReader::read_cluster(const backup::ClusterView& view, State& state) {
  co_await attempt(acls, &SettingsReader::read_acls, state);
  co_await attempt("the current quotas", &SettingsReader::read_quotas, state);
  co_await attempt("the current SCRAM users", &SettingsReader::read_users, state);
  co_await attempt("the current cluster-wide settings", &SettingsReader::read_defaults, state);
  co_await attempt("the current group settings", &SettingsReader::read_group_settings, state);
  // ACLs may hide the topic of the share groups from a user who may read the groups.
  if (view.has_share_groups || !state.acls.empty() || omitted_.contains(acls))
    co_await attempt("the share groups' offsets", &SettingsReader::read_share_groups, state);
}

Task<> SettingsReader::fetch_group_offsets(State& state) {
  return attempt(fetched_offsets, &SettingsReader::read_group_offsets, state);
}

void SettingsReader::forget_group_offsets(State& state) {
  omitted_.erase(fetched_offsets);
  state.offsets.erase(state.offsets.begin(), state.offsets.lower_bound({from_offset_fetch + 1}));
}

std::vector<std::string> SettingsReader::omissions() const {
  std::vector<std::string> all;
  for (const auto& [what, omission] : omitted_) all.push_back(what + ": " + omission.why);
  if (!unreadable_topics_.empty()) {
    all.push_back(
        fmt::format("the settings of {}: the user lacks the DescribeConfigs permission",
                    backup::some_of({unreadable_topics_.begin(), unreadable_topics_.end()})));
  }
  if (!hidden_defaults_.empty()) {
    all.push_back(fmt::format("the cluster-wide values of {}: brokers do not return them",
                              backup::some_of(hidden_defaults_)));
  }
  if (!users_without_keys_.empty()) {
    all.push_back(fmt::format(
        "the SCRAM credentials of {}: only Cairn 0.4.0 or later returns them, to a user with "
        "ClusterAction; set new passwords after a restore",
        backup::some_of(users_without_keys_)));
  }
  return all;
}

/// A denied request is seldom repeated, because each one is an entry in the audit log.
Task<> SettingsReader::attempt(std::string what, Read read, State& state) {
  client::Cluster& cluster = clients_.cluster();
  if (const auto last = omitted_.find(what);
      last != omitted_.end() && cluster.now() < last->second.retry_at)
    co_return;
  const Result<> done = co_await (this->*read)(state);
  const ErrorCode code = code_of(done);
  if (done || code == ErrorCode::security_disabled || code == ErrorCode::unsupported_version) {
    omitted_.erase(what);  // such a cluster has none
  } else if (is_denial(code)) {
    omitted_[what] = {"the user lacks a permission (see `Permissions` in BACKUP.md)",
                      cluster.now() + std::chrono::minutes(1)};
  } else {
    omitted_[what] = {"the request failed with " + to_string(code), cluster.now()};
  }
}

Task<Result<>> SettingsReader::read_acls(State& state) {
  CO_TRY(state.acls, co_await clients_.acls());
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_quotas(State& state) {
  CO_TRY(state.quotas, co_await clients_.quotas());
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_users(State& state) {
  CO_TRY(state.users, co_await clients_.users());
  std::set<std::string> names;
  for (const auto& [user, credential] : state.users) {
    if (credential.keys.empty()) names.insert(user.first);
  }
  users_without_keys_.assign(names.begin(), names.end());
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_defaults(State& state) {
  const backup::ConfigResource resource{broker_resource, ""};
  CO_TRY(const client::Configs own, co_await clients_.own_settings(resource));
  hidden_defaults_.clear();
  backup::Settings& settings = state.configs[resource] = {};
  for (const auto& [key, value] : own) {
    if (value) settings[key] = *value;
    if (!value) hidden_defaults_.push_back(key);
  }
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_group_settings(State& state) {
  client::Cluster& cluster = clients_.cluster();
  protocol::ListConfigResourcesRequest request{.resource_types = {group_resource}};
  CO_TRY(const auto peer, co_await cluster.any_peer(cluster.api_deadline()));
  CO_TRY(const std::int16_t version, peer->common_version(request.api_key, {1, 1}));
  CO_TRY(const auto listed,
         co_await peer->call_by(std::move(request), version, cluster.call_deadline()));
  if (listed.error_code != ErrorCode::none) co_return fail(listed.error_code);
  backup::Rows<backup::ConfigResource, backup::Settings> all;
  for (const auto& group : listed.config_resources) {
    const backup::ConfigResource resource{group_resource, group.resource_name};
    CO_TRY(const client::Configs own, co_await clients_.own_settings(resource));
    for (const auto& [key, value] : own) all[resource][key] = value.value_or("");
  }
  std::erase_if(state.configs, [](const auto& row) { return row.first.first == group_resource; });
  state.configs.merge(all);
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_share_groups(State& state) {
  CO_TRY(const auto groups, co_await clients_.admin.list_groups());
  decltype(state.share_starts) starts;
  for (const client::GroupListing& group : groups) {
    if (text::lower(group.type) != "share") continue;
    CO_TRY(const auto offsets, co_await clients_.shares.offsets(group.id));
    for (const auto& [partition, offset] : offsets) {
      if (offset.start) starts[{group.id, partition}] = *offset.start;
    }
  }
  state.share_starts = std::move(starts);
  co_return Result<>();
}

Task<Result<>> SettingsReader::read_group_offsets(State& state) {
  CO_TRY(auto groups, co_await clients_.admin.list_groups());
  std::erase_if(groups, [](const client::GroupListing& group) {
    return text::lower(group.type) == "share" || backup::is_heartbeat_group(group.id);
  });
  const auto fetch = [this](const client::GroupListing& group) {
    return clients_.admin.group_offsets(group.id);
  };
  const auto fetched = co_await gather_each<Result<client::CommittedOffsets>>(
      clients_.cluster().shard().context(), std::span(std::as_const(groups)), fetch);
  decltype(state.offsets) all;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (!fetched[i]) co_return std::unexpected(fetched[i].error());
    for (const auto& [partition, one] : *fetched[i]) {
      if (one.offset >= Offset(0))
        all[{from_offset_fetch, no_producer, groups[i].id, partition}] = {one.offset, one.metadata};
    }
  }
  forget_group_offsets(state);
  state.offsets.merge(all);
  co_return Result<>();
}

}  // namespace cairn::backup_client
