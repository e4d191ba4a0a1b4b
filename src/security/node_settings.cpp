// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/security/jaas.hpp>
#include <cairn/security/node_settings.hpp>

#include "java_patterns.hpp"
#include "key_values.hpp"

namespace cairn::security {
namespace {

using Refusal = std::unexpected<std::string>;

std::string key_of(const std::string& listener, std::string_view key) {
  return fmt::format("listener.name.{}.{}", in_case(listener, LetterCase::lower), key);
}

/// The values of the listener and mechanism, else of the listener, else of all.
Keys keys_of(const config::ServerConfig& server, const std::string& listener,
             std::string_view mechanism) {
  const std::string prefix = in_case(std::string(mechanism), LetterCase::lower);
  return [&server, listener, prefix](std::string_view key) {
    const std::string own = key_of(listener, fmt::format("{}.{}", prefix, key));
    return config::value_of(server, server.settings.contains(own) ? own : key_of(listener, key));
  };
}

/// The error of a key that keys_of() has read.
Refusal of_listener(const std::string& listener, std::string_view mechanism, std::string_view why) {
  return Refusal(fmt::format("listener {} with {}: {}", listener, mechanism, why));
}

Passwords users_of(const JaasEntry& entry) {
  constexpr std::string_view prefix = "user_";
  Passwords users;
  for (const auto& [name, password] : entry.options) {
    if (name.starts_with(prefix)) users[name.substr(prefix.size())] = {password};
  }
  return users;
}

/// Their keys are made anew at each start, from the passwords that the configuration has.
LoginRules::ScramUsers scram_users_of(Mechanism mechanism, const JaasEntry& entry) {
  Passwords passwords = users_of(entry);
  if (const auto own = entry.option("username"); !own.empty()) {
    passwords[std::string(own)] = {std::string(entry.option("password"))};
  }
  LoginRules::ScramUsers users;
  for (const auto& [name, password] : passwords) {
    users[name] =
        derive_scram_keys(digest_of(mechanism), password, random_bytes(20), least_scram_iterations);
  }
  return users;
}

std::expected<void, std::string> add_mechanism(LoginRules& rules, Mechanism mechanism,
                                               const Keys& keys) {
  rules.mechanisms.push_back(mechanism);
  const Duration longest = milliseconds_of(keys, "connections.max.reauth.ms", 0);
  if (longest > Duration::zero()) rules.longest_session[mechanism] = longest;
  const auto entry = login_module(keys, mechanism);
  if (!entry) return Refusal(entry.error());
  if (mechanism == Mechanism::oauthbearer) {
    auto oauth = read_oauth_rules(keys, *entry);
    if (!oauth) return Refusal(oauth.error());
    rules.oauth = *std::move(oauth);
  } else if (mechanism == Mechanism::gssapi) {
    auto kerberos = read_kerberos_rules(keys, *entry);
    if (!kerberos) return Refusal(kerberos.error());
    rules.kerberos = *std::move(kerberos);
  } else if (mechanism == Mechanism::plain) {
    rules.plain_users = users_of(*entry);
    if (rules.plain_users.empty()) {
      return Refusal(R"(sasl.jaas.config names no user; write user_NAME="PASSWORD" in it)");
    }
  } else {
    rules.scram_users[mechanism] = scram_users_of(mechanism, *entry);
  }
  return {};
}

}  // namespace

std::expected<LoginRules, std::string> read_login_rules(const config::ServerConfig& server,
                                                        const std::string& listener,
                                                        config::SecurityProtocol protocol) {
  LoginRules rules;
  if (!uses_sasl(protocol)) return rules;
  const std::string key = key_of(listener, "sasl.enabled.mechanisms");
  const auto names = config::split_list(config::value_of(server, key).value_or(""));
  if (names.empty()) {
    return Refusal(fmt::format("{} names no mechanism; there are {}", key, mechanism_names));
  }
  for (const std::string& name : names) {
    const auto mechanism = mechanism_named(name);
    if (!mechanism) {
      return Refusal(
          fmt::format("sasl.enabled.mechanisms of listener {}: {} is not served; there are {}",
                      listener, name, mechanism_names));
    }
    const auto added = add_mechanism(rules, *mechanism, keys_of(server, listener, name));
    if (!added) return of_listener(listener, name, added.error());
  }
  rules.token_keys = TokenKeys(read_token_key(server));
  rules.refusal_delay = server.socket.failed_authentication_delay;
  const Keys of_node = [&server](std::string_view name) { return config::value_of(server, name); };
  rules.max_request_bytes = number_of(of_node, "sasl.server.max.receive.size", std::size_t{0});
  return rules;
}

std::expected<TlsSettings, std::string> read_listener_tls(const config::ServerConfig& server,
                                                          const std::string& listener,
                                                          config::SecurityProtocol protocol) {
  auto settings = read_tls_settings(
      [&](std::string_view key) { return config::value_of(server, key_of(listener, key)); });
  if (!settings) return Refusal(fmt::format("listener {}: {}", listener, settings.error()));
  // With SASL the login says who a client is: only the listener's own key asks for more.
  if (uses_sasl(protocol) && !server.settings.contains(key_of(listener, "ssl.client.auth"))) {
    settings->client_certificate = ClientCertificate::none;
  }
  return settings;
}

std::expected<std::optional<OwnLogin>, std::string> read_own_login(
    const config::ServerConfig& server, Towards to) {
  const bool to_brokers = to == Towards::brokers;
  const config::SecurityProtocol protocol =
      to_brokers ? server.inter_broker_protocol : server.controller_protocol;
  if (!uses_sasl(protocol)) return std::nullopt;
  const std::string& listener =
      to_brokers ? server.inter_broker_listener_name : server.controller_listener_names.front();
  const std::string_view key =
      to_brokers ? "sasl.mechanism.inter.broker.protocol" : "sasl.mechanism.controller.protocol";
  const std::string name = config::value_of(server, key).value_or("");
  auto own = read_login(keys_of(server, listener, name), key, name);
  if (!own)
    return of_listener(listener, name, own.error() + " (by it this node logs in to others)");
  return *std::move(own);
}

}  // namespace cairn::security
