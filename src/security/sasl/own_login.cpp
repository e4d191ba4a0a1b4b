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

/// Java logs in with the first user that any module names. The mechanism's own modules come first
/// here, so that one section can hold a login for each mechanism.
std::expected<JaasEntry, std::string> module_to_log_in(const Keys& keys, Mechanism mechanism) {
  const auto entries = parse_jaas(keys("sasl.jaas.config").value_or(""));
  if (entries && entries->size() == 1) return entries->front();
  auto own = login_module(keys, mechanism);
  const bool by_password = mechanism != Mechanism::oauthbearer && mechanism != Mechanism::gssapi;
  if (!entries || !by_password || (own && !own->option("username").empty())) return own;
  for (const JaasEntry& entry : *entries) {
    if (!entry.option("username").empty()) return entry;
  }
  return own;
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
  std::optional<JaasEntry> merged;
  for (const JaasEntry& entry : *entries) {
    if (!entry.module.ends_with(module_of(mechanism))) continue;
    if (!merged) merged = entry;
    merged->options.insert(entry.options.begin(), entry.options.end());
  }
  if (merged) return *std::move(merged);
  return std::unexpected(fmt::format("sasl.jaas.config: {} needs a {}, not {}",
                                     to_string(mechanism), module_of(mechanism),
                                     entries->front().module));
}

std::expected<OwnLogin, std::string> read_login(const Keys& keys, std::string_view key,
                                                std::string_view name) {
  const auto mechanism = mechanism_named(name);
  if (!mechanism) {
    return std::unexpected(
        fmt::format("{} is {}; the supported mechanisms are {}", key, name, mechanism_names));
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
