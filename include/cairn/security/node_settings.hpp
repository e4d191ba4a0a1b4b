// SPDX-License-Identifier: Apache-2.0
// What a node's configuration says of its listeners' protection and of its own logins at other
// nodes. A listener's keys stand behind "listener.name.<name>.", for SASL with the mechanism behind
// that, and before those of all listeners, as in Kafka. Pure: files that keys name are read
// elsewhere. Errors name the key and what to write.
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

/// What a listener asks of those who log in. By default it asks for no login.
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
  /// Begins an exchange of those two, at this time. They need what a provider or the system has, so
  /// the node that reads the rules sets these.
  std::map<Mechanism, std::function<std::unique_ptr<SaslServer>(WallTime)>> servers;
  std::map<Mechanism, Duration> longest_session;  // connections.max.reauth.ms; none: without end
  Duration refusal_delay{};                       // connection.failed.authentication.delay.ms
  std::size_t max_request_bytes = 0;              // sasl.server.max.receive.size

  bool asks_for_login() const { return !mechanisms.empty(); }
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
/// How this node says who it is; none: the listener asks for no login.
Result<std::optional<OwnLogin>> read_own_login(const config::ServerConfig& server, Towards to);

}  // namespace cairn::security
