// SPDX-License-Identifier: Apache-2.0
#include <cairn/client/access_admin.hpp>
#include <cairn/protocol/messages/alter_client_quotas.hpp>
#include <cairn/protocol/messages/create_acls.hpp>
#include <cairn/protocol/messages/delete_acls.hpp>
#include <cairn/protocol/messages/describe_acls.hpp>
#include <cairn/protocol/messages/describe_client_quotas.hpp>
#include <cairn/protocol/messages/describe_user_scram_credentials.hpp>
#include <cairn/security/scram_keys.hpp>

#include "admin_state.hpp"

namespace cairn::client {

namespace {

constexpr std::int8_t sha_256 = 1;

template <class Filter>
Filter to_filter(const AccessRule& rule) {
  Filter filter;
  filter.resource_type_filter = rule.resource_type;
  filter.resource_name_filter = rule.name;
  filter.pattern_type_filter = rule.pattern;
  filter.principal_filter = rule.principal;
  filter.host_filter = rule.host;
  filter.operation = rule.operation;
  filter.permission_type = rule.permission;
  return filter;
}

template <class Results>
ErrorCode first_error(const Results& results) {
  for (const auto& result : results) {
    if (result.error_code != ErrorCode::none) return result.error_code;
  }
  return ErrorCode::none;
}

}  // namespace

AccessAdmin::AccessAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options)
    : state_(std::make_unique<AdminState>(shard, network, std::move(options))) {}
AccessAdmin::~AccessAdmin() = default;

runtime::Task<> AccessAdmin::stop() { return state_->cluster.stop(); }

runtime::Task<Result<std::vector<AccessRule>>> AccessAdmin::rules(AccessRule filter) {
  CO_TRY(auto response, co_await state_->ask(to_filter<protocol::DescribeAclsRequest>(filter)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code, response.error_message));
  }
  std::vector<AccessRule> rules;
  for (const auto& resource : response.resources) {
    for (const auto& acl : resource.acls) {
      rules.push_back({.resource_type = resource.resource_type,
                       .pattern = resource.pattern_type,
                       .name = resource.resource_name,
                       .principal = acl.principal,
                       .host = acl.host,
                       .operation = acl.operation,
                       .permission = acl.permission_type});
    }
  }
  co_return rules;
}

runtime::Task<Result<std::vector<Answered>>> AccessAdmin::add_rules(std::vector<AccessRule> rules) {
  protocol::CreateAclsRequest request;
  for (const AccessRule& rule : rules) {
    auto& creation = request.creations.emplace_back();
    creation.resource_type = rule.resource_type;
    creation.resource_name = rule.name.value_or("");
    creation.resource_pattern_type = rule.pattern;
    creation.principal = rule.principal.value_or("");
    creation.host = rule.host.value_or("*");
    creation.operation = rule.operation;
    creation.permission_type = rule.permission;
  }
  CO_TRY(auto response,
         co_await state_->ask_controller(
             std::move(request), [](const auto& outcome) { return first_error(outcome.results); }));
  std::vector<Answered> results;
  for (const auto& result : response.results) {
    results.push_back(AdminState::answered("", result.error_code, result.error_message));
  }
  co_return results;
}

runtime::Task<Result<std::size_t>> AccessAdmin::remove_rules(AccessRule filter) {
  protocol::DeleteAclsRequest request;
  request.filters.push_back(to_filter<protocol::DeleteAclsRequest::DeleteAclsFilter>(filter));
  CO_TRY(auto response,
         co_await state_->ask_controller(std::move(request), [](const auto& outcome) {
           return first_error(outcome.filter_results);
         }));
  const auto& result = response.filter_results.at(0);
  if (result.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(result.error_code, result.error_message));
  }
  co_return result.matching_acls.size();
}

runtime::Task<Result<std::vector<ScramUser>>> AccessAdmin::users() {
  CO_TRY(auto response, co_await state_->ask(protocol::DescribeUserScramCredentialsRequest{}));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code, response.error_message));
  }
  std::vector<ScramUser> users;
  for (const auto& result : response.results) {
    for (const auto& credential : result.credential_infos) {
      users.push_back({result.user, credential.mechanism, credential.iterations});
    }
  }
  co_return users;
}

runtime::Task<Result<Answered>> AccessAdmin::set_password(ScramUser user,
                                                          security::Secret password) {
  const auto digest =
      user.mechanism == sha_256 ? security::Digest::sha_256 : security::Digest::sha_512;
  const Bytes salt = security::random_bytes(security::usual_salt_size);
  protocol::AlterUserScramCredentialsRequest request;
  auto& upsertion = request.upsertions.emplace_back();
  upsertion.name = user.name;
  upsertion.mechanism = user.mechanism;
  upsertion.iterations = user.iterations;
  upsertion.salt = salt;
  // The controller rejects a count that is too low, but the hash function asserts a positive one.
  upsertion.salted_password =
      security::salted_password(digest, password, salt, std::max(user.iterations, 1));
  return alter_users(std::move(request));
}

runtime::Task<Result<Answered>> AccessAdmin::remove_password(ScramUser user) {
  protocol::AlterUserScramCredentialsRequest request;
  auto& deletion = request.deletions.emplace_back();
  deletion.name = user.name;
  deletion.mechanism = user.mechanism;
  return alter_users(std::move(request));
}

runtime::Task<Result<std::vector<ClientQuota>>> AccessAdmin::quotas() {
  CO_TRY(auto response, co_await state_->ask(protocol::DescribeClientQuotasRequest{}));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code, response.error_message));
  }
  std::vector<ClientQuota> quotas;
  if (!response.entries) co_return quotas;
  for (const auto& entry : *response.entries) {
    ClientQuota& quota = quotas.emplace_back();
    for (const auto& part : entry.entity) quota.entity[part.entity_type] = part.entity_name;
    for (const auto& value : entry.values) quota.limits[value.key] = value.value;
  }
  co_return quotas;
}

runtime::Task<Result<Answered>> AccessAdmin::alter_quota(ClientQuota change) {
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : change.entity) {
    auto& part = entry.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  for (const auto& [key, value] : change.limits) {
    auto& op = entry.ops.emplace_back();
    op.key = key;
    op.value = value.value_or(0);
    op.remove = !value;
  }
  CO_TRY(auto response,
         co_await state_->ask_controller(
             std::move(request), [](const auto& outcome) { return first_error(outcome.entries); }));
  const auto& result = response.entries.at(0);
  co_return AdminState::answered("", result.error_code, result.error_message);
}

runtime::Task<Result<Answered>> AccessAdmin::alter_users(
    protocol::AlterUserScramCredentialsRequest request) {
  CO_TRY(auto response,
         co_await state_->ask_controller(
             std::move(request), [](const auto& outcome) { return first_error(outcome.results); }));
  const auto& result = response.results.at(0);
  co_return AdminState::answered(result.user, result.error_code, result.error_message);
}

}  // namespace cairn::client
