// SPDX-License-Identifier: Apache-2.0
// From Kafka's client properties (security.protocol, ssl.*, sasl.*) to
// ClientOptions::security. Key stores are read here, once; a token is read or asked for when a
// connection needs one, through `disk`, which outlives the clients and is that of their shard.
#pragma once

#include <expected>
#include <string>

#include <cairn/runtime/disk.hpp>
#include <cairn/security/tls_settings.hpp>
#include <cairn/transport/secure_network.hpp>

namespace cairn::client {

/// `property` gives the value of a key, if it is set. Else what is wrong, with the key.
runtime::Task<std::expected<transport::ConnectionSecurity, std::string>> load_security(
    runtime::Disk& disk, security::Keys property);

}  // namespace cairn::client
