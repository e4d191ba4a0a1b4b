// SPDX-License-Identifier: Apache-2.0
// The secrets of delegation tokens (KIP-48). A token's password is the HMAC of its ID under a key
// that all nodes share, so any node can verify it and no metadata record has to store it. Pure.
// Owner of a TokenKeys: the login rules of a listener on a shard.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <cairn/config/server_config.hpp>
#include <cairn/security/scram_keys.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::security {

/// delegation.token.secret.key; empty if delegation tokens are disabled.
Secret read_token_key(const config::ServerConfig& server);

Bytes token_hmac(const Secret& key, std::string_view id);
/// Whether `said` is the token's HMAC. Compares in constant time.
bool is_token_hmac(const Secret& key, std::string_view id, BytesView said);
/// The HMAC in base64, which is the SCRAM password.
Secret token_password(BytesView hmac);

/// The SCRAM keys with which a server verifies token logins. Derivation takes milliseconds and many
/// clients may share a token, so each copy caches its results. Not thread-safe.
class TokenKeys {
 public:
  TokenKeys() = default;
  explicit TokenKeys(Secret key) : key_(std::move(key)) {}

  /// True if delegation tokens are disabled.
  bool empty() const { return key_.empty(); }
  ScramKeys of(Digest digest, const std::string& id) const;

 private:
  Secret key_;
  mutable std::map<std::pair<Digest, std::string>, ScramKeys> derived_;
};

}  // namespace cairn::security
