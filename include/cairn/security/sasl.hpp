// SPDX-License-Identifier: Apache-2.0
// Both sides of SASL PLAIN and SCRAM (RFC 4616; RFC 5802 with SHA-256 and SHA-512) as Kafka and its
// clients implement them, without the requests that carry the tokens. OAUTHBEARER is in oauth.hpp,
// and GSSAPI in transport/kerberos.hpp. An exchange is used once. Pure: randomness is an argument.
// Owner: the connection that authenticates.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/security/scram_keys.hpp>
#include <cairn/security/secret.hpp>

namespace cairn::security {

enum class Mechanism : std::uint8_t { plain, scram_sha_256, scram_sha_512, oauthbearer, gssapi };

inline constexpr std::string_view mechanism_names =
    "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI";

std::string_view to_string(Mechanism mechanism);
/// Nullopt if the mechanism is not supported.
std::optional<Mechanism> mechanism_named(std::string_view name);
/// REQUIRES: a SCRAM mechanism.
Digest digest_of(Mechanism mechanism);

/// For PLAIN and SCRAM.
struct Credentials {
  Mechanism mechanism = Mechanism::plain;
  std::string user;
  Secret password;
  bool by_token = false;  // `user` and `password` are a delegation token's ID and HMAC
};

/// The server's result for one client token.
struct SaslStep {
  Bytes answer = {};
  std::string user = {};     // the authenticated user; empty until the exchange succeeds
  std::string refusal = {};  // the error for the client; empty unless authentication failed
  bool by_token = false;     // `user` is the id of a delegation token
  std::optional<WallTime> ends = {};  // when the credential expires
  std::string cause = {};             // why it fails or will fail; not sent to the client
};

class SaslServer {
 public:
  virtual ~SaslServer() = default;
  virtual SaslStep take(BytesView token) = 0;
  /// The name that the client has given so far, unverified; for the log.
  virtual std::string attempted_user() const { return {}; }
};

using Passwords = std::map<std::string, Secret, std::less<>>;
using FindScramKeys = std::function<std::optional<ScramKeys>(const std::string& user)>;

/// `users` must outlive the server.
std::unique_ptr<SaslServer> serve_plain(const Passwords& users);
/// Whether the password is correct for the user; nullopt defers to the configured password.
using CheckPassword = std::function<std::optional<bool>(const std::string& user, const Secret&)>;
std::unique_ptr<SaslServer> serve_plain(const Passwords& users, CheckPassword check);
/// An unknown user is rejected in the same way and at the same step as a wrong password.
/// `find_token` looks up delegation tokens by ID; without it, tokens are rejected.
std::unique_ptr<SaslServer> serve_scram(Mechanism mechanism, std::string nonce, FindScramKeys find,
                                        FindScramKeys find_token = {});

/// Where a SCRAM server finds its users.
struct ScramSources {
  FindScramKeys user;
  FindScramKeys token = {};
  /// The keys whose salt and iteration count an unknown user imitates; nullopt selects the defaults
  /// of `cairn user set`.
  FindScramKeys model = {};
  /// The keys of a password in the configuration, with the salt and iteration count of `shown`.
  /// They are accepted beside those of `user`.
  std::function<std::optional<ScramKeys>(const std::string& user, const ScramKeys& shown)>
      configured = {};
};
std::unique_ptr<SaslServer> serve_scram(Mechanism mechanism, std::string nonce,
                                        ScramSources sources);

class SaslClient {
 public:
  virtual ~SaslClient() = default;
  /// The client's first token.
  virtual Bytes first() = 0;
  /// Returns the response to the server's token, or nullopt once authentication is complete. Fails
  /// if the server rejects the client or cannot be trusted.
  virtual Result<std::optional<Bytes>> next(BytesView token) = 0;
};

std::unique_ptr<SaslClient> log_in_as(Credentials credentials, std::string nonce);

}  // namespace cairn::security
