// SPDX-License-Identifier: Apache-2.0
// Administers delegation tokens (KIP-48), which let a client act for a user without that user's
// password. Like Admin, it retries until api_timeout. One shard. Owner: the application; stop() it
// before it is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/client/admin.hpp>

namespace cairn::client {

class AdminState;

struct DelegationToken {
  std::string id;
  Bytes hmac;                         // secret: authenticates, and can expire the token
  std::string owner, requester;       // "User:alice"
  std::vector<std::string> renewers;  // principals, as above
  WallTime issued, expires, ends;     // renewal cannot extend it beyond `ends`
};

class TokenAdmin {
 public:
  using Period = std::chrono::milliseconds;

  TokenAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options);
  ~TokenAdmin();
  runtime::Task<> stop();

  /// The default owner is the caller, and the default lifetime is the cluster's maximum.
  runtime::Task<Result<DelegationToken>> create(std::optional<std::string> owner,
                                                std::vector<std::string> renewers,
                                                std::optional<Period> life);
  /// Returns the new expiry time. The default period is the longest that the cluster allows.
  runtime::Task<Result<WallTime>> renew(Bytes hmac, std::optional<Period> period);
  /// Without a period, the token expires immediately.
  runtime::Task<Result<WallTime>> expire(Bytes hmac, std::optional<Period> period);
  /// Returns the tokens that the caller is authorized to describe.
  runtime::Task<Result<std::vector<DelegationToken>>> list();

 private:
  std::unique_ptr<AdminState> state_;
};

}  // namespace cairn::client
