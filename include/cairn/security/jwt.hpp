// SPDX-License-Identifier: Apache-2.0
// Signed JSON Web Tokens (RFC 7519, 7515) and the public keys of their issuer (RFC 7517). A token
// counts only with a signature of RSA, ECDSA or Ed25519 by a key of the set: never without one,
// with a shared secret, or by a key that the token brings along. Pure; both take any text. A KeySet
// never changes, and threads share it.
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

  /// Keys that cannot sign tokens, or are too weak, are left out. Else why it is no key set.
  static Result<KeySet> parse(std::string_view json);

  const std::vector<std::shared_ptr<const Key>>& keys() const { return keys_; }

 private:
  std::vector<std::shared_ptr<const Key>> keys_;
};

/// What a token has to say.
struct TokenRules {
  std::optional<std::string> issuer = {};   // none: any
  std::vector<std::string> audiences = {};  // one of them; none: any
  std::string subject_claim = "sub";
  Duration clock_skew{};
};

struct Bearer {
  std::string subject;
  WallTime ends;  // after the time at which it was verified
};

struct TokenRefusal {
  std::string why;         // for the log; it quotes no more of a token than its key id and claims
  bool lacks_key = false;  // a newer set may have it
};

std::expected<Bearer, TokenRefusal> verify_token(std::string_view token, const KeySet& keys,
                                                 const TokenRules& rules, WallTime now);
/// What a token says of its end, unverified: for the client that holds it. None: it is no JWT.
std::optional<WallTime> claimed_end(std::string_view token);

}  // namespace cairn::security
