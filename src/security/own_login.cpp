// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/security/own_login.hpp>

#include "key_values.hpp"

namespace cairn::security {
namespace {

std::string_view module_of(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::plain:
      return "PlainLoginModule";
    case Mechanism::oauthbearer:
      return "OAuthBearerLoginModule";
    case Mechanism::gssapi:
      return "Krb5LoginModule";
    default:
      return "ScramLoginModule";
  }
}

/// A client's module counts whatever its name: brokers alone have several.
std::expected<JaasEntry, std::string> module_to_log_in(const Keys& keys, Mechanism mechanism) {
  const auto entries = parse_jaas(keys("sasl.jaas.config").value_or(""));
  if (entries && entries->size() == 1) return entries->front();
  return login_module(keys, mechanism);
}

}  // namespace

Mechanism mechanism_of(const OwnLogin& login) {
  if (const auto* credentials = std::get_if<Credentials>(&login)) return credentials->mechanism;
  return std::holds_alternative<OAuthLogin>(login) ? Mechanism::oauthbearer : Mechanism::gssapi;
}

std::expected<JaasEntry, std::string> login_module(const Keys& keys, Mechanism mechanism) {
  const std::string text = keys("sasl.jaas.config").value_or("");
  if (text.empty()) return JaasEntry{};
  const auto entries = parse_jaas(text);
  if (!entries) return std::unexpected(fmt::format("sasl.jaas.config: {}", entries.error()));
  const auto own = std::ranges::find_if(*entries, [&](const JaasEntry& entry) {
    return entry.module.ends_with(module_of(mechanism));
  });
  if (own != entries->end()) return *own;
  return std::unexpected(fmt::format("sasl.jaas.config: {} needs a {}, not {}",
                                     to_string(mechanism), module_of(mechanism),
                                     entries->front().module));
}

std::expected<OwnLogin, std::string> read_login(const Keys& keys, std::string_view key,
                                                std::string_view name) {
  const auto mechanism = mechanism_named(name);
  if (!mechanism) {
    return std::unexpected(fmt::format("{} is {}; there are {}", key, name, mechanism_names));
  }
  const auto entry = module_to_log_in(keys, *mechanism);
  if (!entry) return std::unexpected(entry.error());
  if (*mechanism == Mechanism::oauthbearer) return read_oauth_login(keys, *entry);
  if (*mechanism == Mechanism::gssapi) {
    auto login = read_kerberos_login(keys, *entry);
    if (!login) return std::unexpected(fmt::format("{}: {}", key, login.error()));
    return *std::move(login);
  }
  Credentials own{.mechanism = *mechanism,
                  .user = std::string(entry->option("username")),
                  .password = {std::string(entry->option("password"))},
                  .by_token = is_true(entry->option("tokenauth"))};
  if (!own.user.empty() && !own.password.empty()) return own;
  return std::unexpected(
      fmt::format(R"(sasl.jaas.config needs a {} with username="..." and password="...")",
                  module_of(*mechanism)));
}

}  // namespace cairn::security
