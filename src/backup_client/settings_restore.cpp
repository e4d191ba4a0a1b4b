// SPDX-License-Identifier: Apache-2.0
#include "settings_restore.hpp"

#include <fmt/ranges.h>

#include <cairn/base/display.hpp>
#include <cairn/protocol/backup_tags.hpp>
#include <cairn/security/scram_keys.hpp>

#include "gather.hpp"

namespace cairn::backup_client {

using runtime::Task;

namespace {

Result<> outcome_of(const Result<client::Answered>& answer) {
  if (!answer) return std::unexpected(answer.error());
  if (answer->error == ErrorCode::none) return {};
  return fail(answer->error, "the request was rejected", answer->message);
}

template <class T>
Result<> without_value(const Result<T>& result) {
  if (!result) return std::unexpected(result.error());
  return {};
}

bool has_members(ErrorCode code) {
  return code == ErrorCode::unknown_member_id || code == ErrorCode::non_empty_group ||
         code == ErrorCode::rebalance_in_progress;
}

protocol::AlterUserScramCredentialsRequest upsertion_of(const backup::UserKey& user,
                                                        const backup::Credential& credential) {
  protocol::AlterUserScramCredentialsRequest request;
  // A controller that ignores the tag stores a random password, which cannot be guessed.
  request.upsertions.push_back({.name = user.first,
                                .mechanism = user.second,
                                .iterations = credential.iterations,
                                .salt = security::random_bytes(security::usual_salt_size),
                                .salted_password = security::random_bytes(64)});
  protocol::set_backup_tag(request.upsertions.back().unknown_tags, credential.keys);
  return request;
}

}  // namespace

Result<> SettingsRestore::settle(const std::string& what, const Result<>& result) {
  if (result) return result;
  const Error& error = result.error();
  const std::string why = fmt::format("{} ({}: {})", what, to_string(error.code), error.message());
  if (is_retriable(error.code) || error.code == ErrorCode::broker_not_available)
    return fail(error.code, "a step failed", "the cluster failed to store " + why);
  plan_.unrestored.push_back(why);
  return {};
}

bool SettingsRestore::only_plans(const std::string& what) {
  if (effect_ == client::Admin::Effect::real) return false;
  plan_.additions.push_back(what);
  return true;
}

Task<Result<>> SettingsRestore::restore_configs() {
  for (const auto& [resource, settings] : state_.configs) {
    if (settings.empty()) continue;
    const std::string owner =
        resource.second.empty() ? "all brokers" : "the group " + resource.second;
    const Result<client::Configs> present = co_await target_.own_settings(resource);
    CO_TRY(settle("the settings of " + owner, without_value(present)));
    if (!present) continue;
    for (const auto& [key, value] : settings) {
      const std::string what = fmt::format("{}={} for {}", key, value, owner);
      if (const auto own = present->find(key); own != present->end()) {
        if (own->second != value) plan_.notes.push_back("the cluster keeps its value, not " + what);
        continue;
      }
      if (only_plans(what)) continue;
      client::Configs change;
      change[key] = value;
      const auto answer = co_await target_.admin.alter_configs(client::ResourceKind(resource.first),
                                                               resource.second, std::move(change));
      CO_TRY(settle(what, outcome_of(answer)));
    }
  }
  co_return Result<>();
}

Task<Result<>> SettingsRestore::restore_inherited() {
  std::vector<std::string> names;
  std::set<std::string> inherited;
  for (const backup::PlannedTopic& topic : plan_.topics) {
    names.push_back(topic.target);
    for (const auto& [key, value] : topic.inherited) inherited.insert(key);
  }
  if (inherited.empty()) co_return Result<>();
  std::vector<std::string> keys(inherited.begin(), inherited.end());
  CO_TRY(const auto present,
         co_await target_.admin.describe_topic_configs(std::move(names), std::move(keys)));
  std::map<std::string, std::vector<std::string>> topics_by_change;
  for (const backup::PlannedTopic& topic : plan_.topics) {
    client::Configs changes(topic.inherited.begin(), topic.inherited.end());
    if (const auto entries = present.find(topic.target); entries != present.end()) {
      for (const client::ConfigEntry& entry : entries->second) {
        if (changes.contains(entry.name) && changes[entry.name] == entry.value)
          changes.erase(entry.name);
      }
    }
    if (changes.empty()) continue;
    for (const auto& [key, value] : changes) {
      if (!topic.settings.contains(key))
        topics_by_change[key + "=" + value.value_or("")].push_back(topic.target);
    }
    const auto answer = co_await target_.admin.alter_configs(client::ResourceKind::topic,
                                                             topic.target, std::move(changes));
    CO_TRY(outcome_of(answer));
  }
  for (const auto& [change, topics] : topics_by_change) {
    plan_.notes.push_back(fmt::format("{} was the source's default, and is now set on {}", change,
                                      backup::some_of(topics)));
  }
  co_return Result<>();
}

Task<Result<>> SettingsRestore::commit(const backup::OffsetsByGroup::value_type& group) {
  client::CommittedOffsets offsets;
  for (const auto& [partition, offset] : group.second)
    offsets[partition] = {offset.offset, no_epoch, offset.metadata};
  CO_TRY(const auto results,
         co_await target_.admin.alter_group_offsets(group.first, std::move(offsets)));
  for (const auto& [partition, code] : results) {
    if (code != ErrorCode::none) co_return fail(code, "the commit was rejected");
  }
  if (results.size() < group.second.size())
    co_return fail(ErrorCode::unknown_server_error, "the response lacks a partition");
  co_return Result<>();
}

Task<Result<>> SettingsRestore::restore_groups(const backup::RestoreRequest& request) {
  using Group = const backup::OffsetsByGroup::value_type*;
  std::vector<Group> groups;
  for (const auto& group : plan_.groups) groups.push_back(&group);
  const auto start = [this](Group group) { return commit(*group); };
  std::vector<Result<>> results = co_await gather_each<Result<>>(
      target_.cluster().shard().context(), std::span(std::as_const(groups)), start);
  for (const auto& group : plan_.share_groups) {
    std::map<TopicPartition, Offset> starts;
    for (const auto& [partition, offset] : group.second) starts[partition] = offset.offset;
    groups.push_back(&group);
    results.push_back(co_await target_.shares.alter_offsets(group.first, std::move(starts)));
  }
  std::vector<std::string> failed;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const std::string& id = groups[i]->first;
    if (!results[i]) failed.push_back(id);
    if (has_members(code_of(results[i])) && request.new_name.empty() &&
        !request.skips_active_groups) {
      co_return invalid(fmt::format(
          "the group {} has members now, so its offsets cannot be restored; stop those consumers, "
          "or add --skip-active-groups",
          id));
    }
    CO_TRY(settle("the offsets of the group " + id, results[i]));
  }
  for (const std::string& id : failed) {
    plan_.groups.erase(id);
    plan_.share_groups.erase(id);
  }
  co_return Result<>();
}

Task<Result<>> SettingsRestore::restore_access() {
  CO_TRY(co_await restore_users());
  CO_TRY(co_await restore_quotas());
  co_return co_await restore_acls();
}

Task<Result<>> SettingsRestore::restore_users() {
  if (state_.users.empty()) co_return Result<>();
  const auto present = co_await target_.users();
  if (!present) co_return settle("the SCRAM users", without_value(present));
  client::Cluster& cluster = target_.cluster();
  for (const auto& [user, credential] : state_.users) {
    if (const auto own = present->find(user); own != present->end()) {
      if (own->second != credential)
        plan_.notes.push_back(fmt::format("the user {} keeps its present password", user.first));
      continue;
    }
    if (credential.keys.empty()) continue;  // the point's omissions name it
    const std::string what = "the SCRAM user " + user.first;
    if (only_plans(what)) continue;
    const auto response =
        co_await cluster.call_any(upsertion_of(user, credential), cluster.api_deadline());
    Result<> stored = without_value(response);
    if (response && response->results.empty()) {
      stored = fail(ErrorCode::unknown_server_error, "the response lacks the user");
    } else if (response && response->results[0].error_code != ErrorCode::none) {
      stored = fail(response->results[0].error_code, "the request was rejected");
    }
    CO_TRY(settle(what, stored));
  }
  co_return Result<>();
}

Task<Result<>> SettingsRestore::restore_quotas() {
  if (state_.quotas.empty()) co_return Result<>();
  auto present = co_await target_.quotas();
  if (!present) co_return settle("the quotas", without_value(present));
  for (const auto& [entity, limits] : state_.quotas) {
    std::vector<std::string> parts;
    for (const auto& [type, name] : entity)
      parts.push_back(type + "=" + name.value_or("<default>"));
    const std::string what = fmt::format("the quotas of {}", fmt::join(parts, ","));
    if (present->contains(entity)) {
      if ((*present)[entity] != limits) plan_.notes.push_back(what + " keep their present values");
      continue;
    }
    if (only_plans(what)) continue;
    client::ClientQuota quota{.entity = entity, .limits = {limits.begin(), limits.end()}};
    const auto answer = co_await target_.access.alter_quota(std::move(quota));
    CO_TRY(settle(what, outcome_of(answer)));
  }
  co_return Result<>();
}

/// In one request, because the first ACLs may take the user's own permissions away.
Task<Result<>> SettingsRestore::restore_acls() {
  constexpr std::size_t most_per_request = 10'000;  // a controller accepts no more
  if (state_.acls.empty()) co_return Result<>();
  const auto present = co_await target_.acls();
  if (!present) co_return settle(counted(std::ssize(state_.acls), "ACL"), without_value(present));
  std::vector<client::AccessRule> rules;
  for (const auto& [acl, is_there] : state_.acls) {
    if (present->contains(acl)) continue;
    rules.push_back({acl.resource_type, acl.pattern, acl.name, acl.principal, acl.host,
                     acl.operation, acl.permission});
  }
  if (rules.empty() || only_plans(counted(std::ssize(rules), "ACL"))) co_return Result<>();
  for (std::span<const client::AccessRule> left = rules; !left.empty();) {
    const auto some = left.first(std::min(left.size(), most_per_request));
    std::vector<client::AccessRule> request(some.begin(), some.end());
    CO_TRY(co_await add_acls(std::move(request)));
    left = left.subspan(some.size());
  }
  co_return Result<>();
}

Task<Result<>> SettingsRestore::add_acls(std::vector<client::AccessRule> rules) {
  std::int64_t failed = std::ssize(rules);
  const auto answers = co_await target_.access.add_rules(std::move(rules));
  Result<> stored = without_value(answers);
  for (const client::Answered& answer : answers.value_or(std::vector<client::Answered>())) {
    if (answer.error == ErrorCode::none) --failed;
    if (answer.error != ErrorCode::none) stored = outcome_of(answer);
  }
  co_return settle(counted(failed, "ACL"), stored);
}

}  // namespace cairn::backup_client
