// SPDX-License-Identifier: Apache-2.0
// How a client, or a node at other nodes, says who it is: by Kafka's sasl.* keys and the login
// module that they name. A value, pure; errors name the key to set.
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

/// The modules of the mechanism in sasl.jaas.config as one, in which the first value of an option
/// holds, as in Kafka. An empty one if that key is not set.
std::expected<JaasEntry, std::string> login_module(const Keys& keys, Mechanism mechanism);
/// `key` is the one that names the mechanism.
std::expected<OwnLogin, std::string> read_login(const Keys& keys, std::string_view key,
                                                std::string_view mechanism);

}  // namespace cairn::security
