// SPDX-License-Identifier: Apache-2.0
// Reads the security settings of a node's listeners, and its own credentials for other nodes. As in
// Kafka, a key with the prefix "listener.name.<name>." (for SASL, followed by the mechanism)
// overrides the key without it. Pure: the files that keys name are read elsewhere. Errors name the
// key and the remedy.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/security/delegation_tokens.hpp>
#include <cairn/security/own_login.hpp>

namespace cairn::security {

constexpr bool uses_tls(config::SecurityProtocol protocol) {
  return protocol == config::SecurityProtocol::ssl ||
         protocol == config::SecurityProtocol::sasl_ssl;
}
constexpr bool uses_sasl(config::SecurityProtocol protocol) {
  return protocol == config::SecurityProtocol::sasl_plaintext ||
         protocol == config::SecurityProtocol::sasl_ssl;
}

/// A listener's SASL settings. By default it requires no authentication.
struct LoginRules {
  using Users = std::map<std::string, ConfiguredPassword, std::less<>>;

  std::vector<Mechanism> mechanisms;
  Passwords plain_users;
  /// The PLAIN users that are initial SCRAM users too. Once such a user was created, PLAIN checks
  /// its password against the metadata, so that a change or removal there holds for PLAIN too.
  Users initial_users;
  /// The SCRAM logins of nodes, only on the listener and with the mechanism that nodes use. They
  /// need no metadata, so a quorum can form. All other SCRAM users are in the metadata.
  std::map<Mechanism, Users> node_logins;
  std::optional<std::vector<std::string>> allowed_users;  // of the metadata; none: all
  /// Options of the login modules that grant no access, although they look as if they did.
  std::vector<std::string> warnings;
  TokenKeys token_keys;
  std::optional<OAuthRules> oauth;
  std::optional<KerberosRules> kerberos;
  /// Factories for OAUTHBEARER and GSSAPI exchanges; they take the current time. They depend on an
  /// identity provider or on system libraries, so the node sets them after reading the rules.
  std::map<Mechanism, std::function<std::unique_ptr<SaslServer>(WallTime)>> servers;
  std::map<Mechanism, Duration> longest_session;  // connections.max.reauth.ms; absent: no limit
  Duration rejection_delay{};                     // connection.failed.authentication.delay.ms
  std::size_t max_request_bytes = 0;              // sasl.server.max.receive.size

  bool requires_authentication() const { return !mechanisms.empty(); }
};

Result<LoginRules> read_login_rules(const config::ServerConfig& server, const std::string& listener,
                                    config::SecurityProtocol protocol);
/// REQUIRES: the listener uses TLS.
Result<TlsSettings> read_listener_tls(const config::ServerConfig& server,
                                      const std::string& listener,
                                      config::SecurityProtocol protocol);

/// The users of cairn.scram.initial.users.
Result<Passwords> read_initial_users(const config::ServerConfig& server);

enum class Towards : std::uint8_t { brokers, controllers };
/// Whether the node opens connections of this kind.
inline bool connects(const config::ServerConfig& config, Towards to) {
  if (to == Towards::brokers) return config.broker_role;
  return !config.is_whole_quorum() && !config.controller_listener_names.empty();
}
/// The credentials with which this node authenticates; nullopt if the listener has no SASL.
Result<std::optional<OwnLogin>> read_own_login(const config::ServerConfig& server, Towards to);

}  // namespace cairn::security
