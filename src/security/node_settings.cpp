// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/config/placeholders.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/security/node_settings.hpp>

#include "letter_case.hpp"
#include "sasl/key_values.hpp"

namespace cairn::security {
namespace {

std::string key_of(const std::string& listener, std::string_view key) {
  return fmt::format("listener.name.{}.{}", ascii_lower(listener), key);
}

/// Looks a key up for the listener and mechanism, then for the listener, then without a prefix.
Keys keys_of(const config::ServerConfig& server, const std::string& listener,
             std::string_view mechanism) {
  const std::string prefix = ascii_lower(mechanism);
  return [&server, listener, prefix](std::string_view key) {
    const std::string own = key_of(listener, fmt::format("{}.{}", prefix, key));
    const bool is_set = server.settings.contains(own) || server.dynamic_broker.contains(own);
    return config::value_of(server, is_set ? own : key_of(listener, key));
  };
}

/// The error of a key that keys_of() has read.
std::unexpected<Error> of_listener(const std::string& listener, std::string_view mechanism,
                                   std::string_view why) {
  return invalid(fmt::format("listener {} with {}: {}", listener, mechanism, why));
}

/// Java fills "${name}" in JAAS files only. In a key it would be the password itself.
Result<> check_password(std::string_view name, std::string_view password) {
  if (!password.starts_with("${") || !password.ends_with('}')) return {};
  return invalid(
      fmt::format("the password of {} is a placeholder that was not replaced; set the password, or "
                  "use config.providers",
                  name));
}

Result<Passwords> users_of(const JaasEntry& entry) {
  constexpr std::string_view prefix = "user_";
  Passwords users;
  for (const auto& [name, password] : entry.options) {
    if (!name.starts_with(prefix)) continue;
    TRY(check_password(name, password));
    users[name.substr(prefix.size())] = {password};
  }
  return users;
}

/// Reads the users from a cairn.* key whose value is a JAAS entry.
Result<Passwords> users_in(const config::ServerConfig& server, const std::string& key) {
  const std::string text = config::value_of(server, key).value_or("");
  if (text.empty()) return Passwords{};
  const auto entries = parse_jaas(text);
  auto users = entries ? users_of(entries->front()) : invalid(entries.error());
  if (!users) return invalid(fmt::format("{}: {}", key, users.error().message()));
  for (const auto& [name, password] : *users) {
    if (name.empty() || password.empty()) {
      return invalid(fmt::format("{}: user_{} needs a name and a password", key, name));
    }
  }
  return users;
}

/// Whether other nodes authenticate on this listener with this mechanism.
bool is_for_nodes(const config::ServerConfig& server, const std::string& listener,
                  Mechanism mechanism) {
  if (server.is_controller_listener(listener)) {
    return config::value_of(server, "sasl.mechanism.controller.protocol") == to_string(mechanism);
  }
  return listener == server.inter_broker_listener_name &&
         config::value_of(server, "sasl.mechanism.inter.broker.protocol") == to_string(mechanism);
}

Result<> add_plain(LoginRules& rules, const JaasEntry& entry, const config::ServerConfig& server,
                   const std::string& listener) {
  TRY(auto users, users_of(entry));
  TRY(const auto initial, read_initial_users(server));
  if (users.empty()) {
    return invalid(R"(sasl.jaas.config defines no users; add user_NAME="PASSWORD" to it)");
  }
  const bool for_nodes = is_for_nodes(server, listener, Mechanism::plain);
  for (const auto& [name, password] : users) {
    const auto first = initial.find(name);
    if (first == initial.end() || first->second != password) continue;
    if (for_nodes && name == entry.option("username")) continue;
    rules.initial_users.emplace(name, ConfiguredPassword(password));
  }
  rules.plain_users = std::move(users);
  return {};
}

Result<> add_scram(LoginRules& rules, Mechanism mechanism, const JaasEntry& entry,
                   const config::ServerConfig& server, const std::string& listener) {
  const bool for_nodes = is_for_nodes(server, listener, mechanism);
  std::vector<std::string_view> idle;
  for (const auto& [name, value] : entry.options) {
    if (name.starts_with("user_")) idle.push_back(name);
  }
  if (!for_nodes && !entry.option("username").empty()) idle.emplace_back("username");
  if (!idle.empty()) {
    rules.warnings.push_back(fmt::format(
        "listener {} with {}: {} in sasl.jaas.config grants no access; SCRAM users are in the "
        "metadata (`cairn user set`, cairn.scram.initial.users)",
        listener, to_string(mechanism), fmt::join(idle, ", ")));
  }
  if (!for_nodes) return {};
  TRY(auto logins, users_in(server, key_of(listener, "cairn.scram.node.logins")));
  const auto own =
      read_login(keys_of(server, listener, to_string(mechanism)), "", to_string(mechanism));
  if (const auto* credentials = own ? std::get_if<Credentials>(&*own) : nullptr) {
    if (auto usable = check_password(credentials->user, credentials->password.value); !usable) {
      return usable;
    }
    logins[credentials->user] = credentials->password;
  }
  for (const auto& [name, password] : logins) {
    rules.node_logins[mechanism].emplace(name, ConfiguredPassword(password));
  }
  return {};
}

Result<> add_mechanism(LoginRules& rules, Mechanism mechanism, const config::ServerConfig& server,
                       const std::string& listener) {
  const Keys keys = keys_of(server, listener, to_string(mechanism));
  rules.mechanisms.push_back(mechanism);
  const Duration longest = milliseconds_of(keys, "connections.max.reauth.ms", 0);
  if (longest > Duration::zero()) rules.longest_session[mechanism] = longest;
  const auto entry = login_module(keys, mechanism);
  if (!entry) return invalid(entry.error());
  if (mechanism == Mechanism::oauthbearer) {
    TRY(rules.oauth, read_oauth_rules(keys, *entry));
  } else if (mechanism == Mechanism::gssapi) {
    TRY(rules.kerberos, read_kerberos_rules(keys, *entry));
  } else if (mechanism == Mechanism::plain) {
    return add_plain(rules, *entry, server, listener);
  } else {
    return add_scram(rules, mechanism, *entry, server, listener);
  }
  return {};
}

/// Inline PEM values that a config provider has read from files are read from those files again, so
/// that a renewed certificate is loaded.
void follow_source_files(const config::ServerConfig& server, const std::string& listener,
                         TlsSettings& tls) {
  const auto file_of = [&](std::string_view name, const std::string& value) {
    for (const std::string& key : {key_of(listener, name), std::string(name)}) {
      const config::Setting* setting = server.settings.find(key);
      if (setting != nullptr && !value.empty() && text::trim(setting->value) == text::trim(value))
        return config::source_file(server.settings, key);
    }
    return std::string();
  };
  if (std::string file = file_of("ssl.truststore.certificates", tls.trusted.certificates);
      !file.empty()) {
    tls.trusted.location = std::move(file);
    tls.trusted.certificates.clear();
  }
  std::string chain = file_of("ssl.keystore.certificate.chain", tls.identity.certificates);
  std::string key = file_of("ssl.keystore.key", tls.identity.private_key.value);
  if (chain.empty() || key.empty()) return;
  tls.identity.location = std::move(chain);
  tls.identity.key_location = std::move(key);
  tls.identity.certificates.clear();
  tls.identity.private_key = {};
}

}  // namespace

Result<LoginRules> read_login_rules(const config::ServerConfig& server, const std::string& listener,
                                    config::SecurityProtocol protocol) {
  LoginRules rules;
  if (!uses_sasl(protocol)) return rules;
  const std::string key = key_of(listener, "sasl.enabled.mechanisms");
  const auto names = config::split_list(config::value_of(server, key).value_or(""));
  if (names.empty()) {
    return invalid(
        fmt::format("{} is empty; the supported mechanisms are {}", key, mechanism_names));
  }
  for (const std::string& name : names) {
    const auto mechanism = mechanism_named(name);
    if (!mechanism) {
      return invalid(
          fmt::format("sasl.enabled.mechanisms of listener {}: {} is not supported; the supported "
                      "mechanisms are {}",
                      listener, name, mechanism_names));
    }
    const auto added = add_mechanism(rules, *mechanism, server, listener);
    if (!added) return of_listener(listener, name, added.error().message());
  }
  if (const auto allowed =
          config::value_of(server, key_of(listener, "cairn.scram.allowed.users"))) {
    rules.allowed_users = config::split_list(*allowed);
  }
  rules.token_keys = TokenKeys(read_token_key(server));
  rules.rejection_delay = server.socket.failed_authentication_delay;
  const Keys of_node = [&server](std::string_view name) { return config::value_of(server, name); };
  rules.max_request_bytes = number_of(of_node, "sasl.server.max.receive.size", std::size_t{0});
  return rules;
}

Result<TlsSettings> read_listener_tls(const config::ServerConfig& server,
                                      const std::string& listener,
                                      config::SecurityProtocol protocol) {
  auto settings = read_tls_settings(
      [&](std::string_view key) { return config::value_of(server, key_of(listener, key)); });
  if (!settings) return invalid(fmt::format("listener {}: {}", listener, settings.error()));
  settings->identity.key_location =
      config::value_of(server, key_of(listener, "cairn.ssl.keystore.key.location")).value_or("");
  if (!settings->identity.key_location.empty() && settings->identity.location.empty()) {
    return invalid(
        fmt::format("listener {}: cairn.ssl.keystore.key.location needs the certificates in "
                    "ssl.keystore.location; set both",
                    listener));
  }
  follow_source_files(server, listener, *settings);
  // SASL identifies the client, so only the listener-prefixed key enables client certificates.
  const std::string own = key_of(listener, "ssl.client.auth");
  if (uses_sasl(protocol) && !server.settings.contains(own) &&
      !server.dynamic_broker.contains(own)) {
    settings->client_certificate = ClientCertificate::none;
  }
  return *std::move(settings);
}

Result<Passwords> read_initial_users(const config::ServerConfig& server) {
  return users_in(server, "cairn.scram.initial.users");
}

Result<std::optional<OwnLogin>> read_own_login(const config::ServerConfig& server, Towards to) {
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
    return of_listener(listener, name,
                       own.error() + " (this node uses it to authenticate to other nodes)");
  return *std::move(own);
}

}  // namespace cairn::security
