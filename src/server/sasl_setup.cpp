// SPDX-License-Identifier: Apache-2.0
#include "sasl_setup.hpp"

#include <fmt/format.h>

#include <cairn/transport/kerberos.hpp>

namespace cairn::server {
namespace {

/// Adds the mechanisms that depend on external data: a keytab, or an identity provider's keys.
runtime::Task<Result<>> add_servers(security::LoginRules& rules, transport::ProviderSeams seams,
                                    SaslSetup& setup) {
  if (rules.kerberos) {
    CO_TRY(transport::check_kerberos(*rules.kerberos));
    rules.servers[security::Mechanism::gssapi] = [kerberos = *rules.kerberos](WallTime) {
      return transport::serve_kerberos(kerberos);
    };
  }
  if (!rules.oauth) co_return Result<>{};
  const auto keys = std::make_shared<SigningKeys>(seams, *rules.oauth);
  setup.signing_keys.push_back(keys);
  rules.servers[security::Mechanism::oauthbearer] = [keys](WallTime now) {
    return security::serve_oauthbearer(
        [keys, now](std::string_view token) { return keys->verify(token, now); });
  };
  co_return co_await keys->load();
}

}  // namespace

runtime::Task<Result<SaslSetup>> SaslSetup::load(const config::ServerConfig& config,
                                                 transport::ProviderSeams seams) {
  SaslSetup setup;
  for (const config::ListenerConfig& listener : config.listeners) {
    CO_TRY(auto rules, security::read_login_rules(config, listener.name, listener.protocol));
    if (rules.requires_authentication()) setup.listeners[listener.name] = std::move(rules);
  }
  for (const auto to : {security::Towards::brokers, security::Towards::controllers}) {
    if (!connects(config, to)) continue;
    CO_TRY(auto login, security::read_own_login(config, to));
    if (login) setup.own.emplace(to, *std::move(login));
  }
  for (auto& [name, rules] : setup.listeners) {
    const auto added = co_await add_servers(rules, seams, setup);
    if (!added) co_return invalid(fmt::format("listener {}: {}", name, added.error().message()));
  }
  co_return setup;
}

std::vector<broker::ConfiguredUser> SaslSetup::users() const {
  std::vector<broker::ConfiguredUser> found;
  for (const auto& [listener, rules] : listeners) {
    for (const auto& [name, password] : rules.plain_users) {
      found.push_back({listener, "PLAIN", name, rules.initial_users.contains(name)});
    }
    for (const auto& [mechanism, logins] : rules.node_logins) {
      for (const auto& [name, password] : logins) {
        found.push_back({listener, std::string(to_string(mechanism)), name});
      }
    }
  }
  return found;
}

}  // namespace cairn::server
