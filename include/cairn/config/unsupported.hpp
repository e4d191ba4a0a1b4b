// SPDX-License-Identifier: Apache-2.0
// Keys that name Java code that takes part in authentication, authorization, encryption or
// admission. Cairn cannot run that code, and ignoring it would weaken the protection that the
// operator configured. Only Kafka's own standard values, whose behaviour Cairn implements, are
// accepted. Pure.
#pragma once

#include <string>
#include <string_view>

#include <cairn/config/server_config.hpp>

namespace cairn::config {

/// Whether some values of this broker key are rejected.
bool is_restricted(const Option& option);
/// Why Cairn cannot run with this value, and the remedy; empty if it can. `key` may have a
/// listener's prefix.
std::string why_unsupported(std::string_view key, std::string_view value);
/// The same for dynamic broker configuration, which Kafka may have written. It also covers
/// listeners that differ from those of `server`: Cairn reads listeners from static settings only.
std::string why_unsupported(const ServerConfig& server, const Overrides& dynamic);

}  // namespace cairn::config
