// SPDX-License-Identifier: Apache-2.0
// Builds ClientOptions::security from Kafka's client properties (security.protocol, ssl.*, sasl.*).
// Keystores are read once, here. A token is read or requested when a connection needs one, using
// `disk`, which must belong to the clients' shard and outlive them.
#pragma once

#include <expected>
#include <string>

#include <cairn/runtime/disk.hpp>
#include <cairn/security/tls_settings.hpp>
#include <cairn/transport/secure_network.hpp>

namespace cairn::client {

/// `property` returns the value of a key, if it is set. An error names the invalid key.
runtime::Task<std::expected<transport::ConnectionSecurity, std::string>> load_security(
    runtime::Disk& disk, security::Keys property);

}  // namespace cairn::client
