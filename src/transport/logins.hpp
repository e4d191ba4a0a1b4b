// SPDX-License-Identifier: Apache-2.0
// The logins of one client on one shard. It obtains each mechanism's credentials: a ticket from the
// KDC, or a token from the identity provider, which all connections share for most of its lifetime.
// Owner: the SecureNetwork.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <cairn/transport/provider.hpp>
#include <cairn/transport/secure_network.hpp>

#include "log_in.hpp"

namespace cairn::transport {

class Logins {
 public:
  Logins(runtime::Shard& shard, runtime::Network& plain) : shard_(shard), plain_(plain) {}

  /// When the next login on this connection is due; Instant::max(): never. REQUIRES: `security`
  /// has a login.
  runtime::Task<Result<Instant>> log_in_at(std::string host, ConnectionSecurity security,
                                           LoginCall call);

 private:
  using Begun = Result<std::unique_ptr<security::SaslClient>>;
  struct HeldToken {
    security::Secret token;
    WallTime renewal, ends;
  };

  runtime::Task<Begun> begin(const std::string& host, const ConnectionSecurity& security);
  runtime::Task<Result<security::Secret>> token_for(const security::OAuthLogin& login,
                                                    runtime::Disk& disk);
  runtime::Task<Result<security::IssuedToken>> new_token(const security::OAuthLogin& login,
                                                         runtime::Disk& disk);

  runtime::Shard& shard_;
  runtime::Network& plain_;
  std::optional<HeldToken> held_;
  runtime::Turn token_requests_;  // connections that are made together share one token
};

}  // namespace cairn::transport
