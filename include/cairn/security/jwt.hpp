// SPDX-License-Identifier: Apache-2.0
// Verifies signed JSON Web Tokens (RFC 7519, 7515) against their issuer's public keys (RFC 7517). A
// token needs an RSA, ECDSA or Ed25519 signature by a key of the set. Unsigned tokens, shared
// secrets and keys embedded in the token are never accepted. Pure; the input may be untrusted. A
// KeySet is immutable and may be shared between threads.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>

namespace cairn::security {

class KeySet {
 public:
  struct Key;

  /// Skips keys that are not for signatures or are too weak. Fails if the text is not a JWKS.
  static Result<KeySet> parse(std::string_view json);

  const std::vector<std::shared_ptr<const Key>>& keys() const { return keys_; }

 private:
  std::vector<std::shared_ptr<const Key>> keys_;
};

/// The claims that a token must have.
struct TokenRules {
  std::optional<std::string> issuer = {};   // none: any
  std::vector<std::string> audiences = {};  // one must match; empty: any
  std::string subject_claim = "sub";
  Duration clock_skew{};
};

struct Bearer {
  std::string subject;
  WallTime ends;  // always later than the time of verification
};

struct TokenRefusal {
  std::string why;         // for the log; quotes only the token's key ID and claims
  bool lacks_key = false;  // a refreshed key set may have the key
};

std::expected<Bearer, TokenRefusal> verify_token(std::string_view token, const KeySet& keys,
                                                 const TokenRules& rules, WallTime now);
/// The token's unverified expiry time, for the client that holds it. Nullopt if it is not a JWT or
/// has no expiry.
std::optional<WallTime> claimed_end(std::string_view token);

}  // namespace cairn::security
