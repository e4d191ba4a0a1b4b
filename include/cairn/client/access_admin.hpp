// SPDX-License-Identifier: Apache-2.0
// Administers SCRAM users, ACLs and client quotas. Like Admin, it retries until api_timeout. One
// shard. Owner: the application; stop() it before it is destroyed.
#pragma once

#include <vector>

#include <cairn/client/access_rule.hpp>
#include <cairn/client/admin.hpp>
#include <cairn/protocol/messages/alter_user_scram_credentials.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::client {

class AccessAdmin {
 public:
  AccessAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options);
  ~AccessAdmin();
  runtime::Task<> stop();

  runtime::Task<Result<std::vector<AccessRule>>> rules(AccessRule filter);
  /// Returns one result per rule.
  runtime::Task<Result<std::vector<Answered>>> add_rules(std::vector<AccessRule> rules);
  /// Returns the number of ACLs that matched the filter.
  runtime::Task<Result<std::size_t>> remove_rules(AccessRule filter);

  runtime::Task<Result<std::vector<ScramUser>>> users();
  runtime::Task<Result<Answered>> set_password(ScramUser user, security::Secret password);
  runtime::Task<Result<Answered>> remove_password(ScramUser user);

  runtime::Task<Result<std::vector<ClientQuota>>> quotas();
  runtime::Task<Result<Answered>> alter_quota(ClientQuota change);

 private:
  runtime::Task<Result<Answered>> alter_users(protocol::AlterUserScramCredentialsRequest request);

  std::unique_ptr<AdminState> state_;
};

}  // namespace cairn::client
