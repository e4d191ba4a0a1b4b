// SPDX-License-Identifier: Apache-2.0
// The tokens of a login, without the requests that carry them: both sides of SASL's PLAIN and SCRAM
// (RFC 4616, RFC 5802 with SHA-256 and SHA-512), in the dialect that Kafka and its clients speak;
// OAUTHBEARER is in oauth.hpp, GSSAPI in transport/kerberos.hpp. An exchange is used once. Pure:
// what is random comes in as an argument. Owner: the connection that logs in.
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
/// None: it is not served.
std::optional<Mechanism> mechanism_named(std::string_view name);
/// REQUIRES: a SCRAM mechanism.
Digest digest_of(Mechanism mechanism);

/// For PLAIN and SCRAM.
struct Credentials {
  Mechanism mechanism = Mechanism::plain;
  std::string user;
  Secret password;
  bool by_token = false;  // they are the id and the HMAC of a delegation token
};

/// What a server says to a token.
struct SaslStep {
  Bytes answer = {};
  std::string user = {};     // who has logged in; empty: not yet
  std::string refusal = {};  // why the login failed, in words for the client; empty: it has not
  bool by_token = false;     // `user` is the id of a delegation token
  std::optional<WallTime> ends = {};  // what the user has shown holds until then
  std::string cause = {};             // of a refusal, now or to come, that the client is not told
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

/// `users` outlive it.
std::unique_ptr<SaslServer> serve_plain(const Passwords& users);
/// Whether the password is that of one of the users; nothing: the configured password decides.
using CheckPassword = std::function<std::optional<bool>(const std::string& user, const Secret&)>;
std::unique_ptr<SaslServer> serve_plain(const Passwords& users, CheckPassword check);
/// A user that is not there is refused as one with a wrong password is, at the same step. The keys
/// of delegation tokens are found by their ids; without `find_token` none is taken.
std::unique_ptr<SaslServer> serve_scram(Mechanism mechanism, std::string nonce, FindScramKeys find,
                                        FindScramKeys find_token = {});

/// Where a SCRAM server finds its users.
struct ScramSources {
  FindScramKeys user;
  FindScramKeys token = {};
  /// Whose salt and iteration count an unknown name imitates; nothing: those of `cairn user set`.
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
  /// What the login begins with.
  virtual Bytes first() = 0;
  /// The answer to the server's token, none once the login is complete; else why the server is not
  /// to be trusted.
  virtual Result<std::optional<Bytes>> next(BytesView token) = 0;
};

std::unique_ptr<SaslClient> log_in_as(Credentials credentials, std::string nonce);

}  // namespace cairn::security
