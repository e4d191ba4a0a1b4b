// SPDX-License-Identifier: Apache-2.0
// What a node's configuration says of its listeners' protection and of its own logins at other
// nodes. A listener's keys stand behind "listener.name.<name>.", for SASL with the mechanism behind
// that, and before those of all listeners, as in Kafka. Pure: files that keys name are read
// elsewhere. Errors name the key and what to write.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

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
  using ScramUsers = std::map<std::string, ScramKeys>;

  std::vector<Mechanism> mechanisms;
  Passwords plain_users;
  /// The node's own name, by which others like it log in, and others that the configuration has:
  /// they get in before the metadata that holds the users is known.
  std::map<Mechanism, ScramUsers> scram_users;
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

std::expected<LoginRules, std::string> read_login_rules(const config::ServerConfig& server,
                                                        const std::string& listener,
                                                        config::SecurityProtocol protocol);
/// REQUIRES: the listener uses TLS.
std::expected<TlsSettings, std::string> read_listener_tls(const config::ServerConfig& server,
                                                          const std::string& listener,
                                                          config::SecurityProtocol protocol);

enum class Towards : std::uint8_t { brokers, controllers };
/// How this node says who it is; none: the listener asks for no login.
std::expected<std::optional<OwnLogin>, std::string> read_own_login(
    const config::ServerConfig& server, Towards to);

}  // namespace cairn::security
