// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/restore_plan.hpp>
#include <cairn/backup_client/clients.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/protocol/backup_tags.hpp>
#include <cairn/protocol/messages/describe_user_scram_credentials.hpp>

namespace cairn::backup_client {

using runtime::Task;

Task<> Clients::stop() {
  co_await admin.stop();
  co_await access.stop();
  co_await shares.stop();
}

Task<Result<backup::Rows<backup::Acl, bool>>> Clients::acls() {
  CO_TRY(const auto rules, co_await access.rules({}));
  backup::Rows<backup::Acl, bool> all;
  for (const client::AccessRule& rule : rules) {
    all[{rule.resource_type, rule.pattern, rule.operation, rule.permission, rule.name.value_or(""),
         rule.principal.value_or(""), rule.host.value_or("")}] = true;
  }
  co_return all;
}

Task<Result<backup::Rows<backup::UserKey, backup::Credential>>> Clients::users() {
  protocol::DescribeUserScramCredentialsRequest request;
  protocol::set_backup_tag(request.unknown_tags);
  CO_TRY(const auto response,
         co_await cluster().call_any(std::move(request), cluster().api_deadline()));
  if (response.error_code != ErrorCode::none)
    co_return fail(response.error_code, "the request was rejected");
  backup::Rows<backup::UserKey, backup::Credential> all;
  for (const auto& user : response.results) {
    for (const auto& credential : user.credential_infos) {
      const Bytes* keys = protocol::backup_tag_of(credential.unknown_tags);
      all[{user.user, credential.mechanism}] = {credential.iterations,
                                                keys != nullptr ? *keys : Bytes()};
    }
  }
  co_return all;
}

Task<Result<backup::Rows<backup::QuotaEntity, std::map<std::string, double>>>> Clients::quotas() {
  CO_TRY(const auto listed, co_await access.quotas());
  backup::Rows<backup::QuotaEntity, std::map<std::string, double>> all;
  for (const client::ClientQuota& quota : listed) {
    for (const auto& [key, limit] : quota.limits) all[quota.entity][key] = limit.value_or(0);
  }
  co_return all;
}

Task<Result<client::Configs>> Clients::own_settings(backup::ConfigResource resource) {
  using config::ConfigSource;
  const ConfigSource own_source =
      resource.second.empty() ? ConfigSource::dynamic_default_broker : ConfigSource::group;
  CO_TRY(const auto entries,
         co_await admin.describe_configs(client::ResourceKind(resource.first), resource.second));
  client::Configs own;
  for (const client::ConfigEntry& entry : entries) {
    const bool is_own = ConfigSource(entry.source) == own_source;
    if (is_own && backup::is_portable_setting(entry.name)) own[entry.name] = entry.value;
  }
  co_return own;
}

Task<Result<std::vector<client::Answered>>> Clients::create_topics(
    std::vector<client::NewTopic> topics, client::Admin::Effect effect) {
  client::Admin creator(cluster().shard(), network, cluster().options());
  auto answers = co_await creator.create_topics(std::move(topics), effect);
  co_await creator.stop();
  co_return answers;
}

}  // namespace cairn::backup_client
