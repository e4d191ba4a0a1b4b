// SPDX-License-Identifier: Apache-2.0
// The credentials of a client, or of a node that connects to other nodes, from Kafka's sasl.* keys
// and their login module. Pure value types; errors name the key to set.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include <cairn/security/kerberos.hpp>
#include <cairn/security/oauth.hpp>

namespace cairn::security {

using OwnLogin = std::variant<Credentials, OAuthLogin, KerberosLogin>;

Mechanism mechanism_of(const OwnLogin& login);

/// Merges the mechanism's modules in sasl.jaas.config. As in Kafka, the first value of an option
/// wins. Returns an empty entry if the key is not set.
std::expected<JaasEntry, std::string> login_module(const Keys& keys, Mechanism mechanism);
/// `key` is the one that names the mechanism.
std::expected<OwnLogin, std::string> read_login(const Keys& keys, std::string_view key,
                                                std::string_view mechanism);

}  // namespace cairn::security
