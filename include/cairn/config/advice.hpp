// SPDX-License-Identifier: Apache-2.0
// What to type instead of a configuration key or value that was rejected, for the server and the
// commands. Pure.
#pragma once

#include <string>
#include <string_view>

#include <cairn/config/option.hpp>

namespace cairn::config {

/// "use true or false"; empty if there is none. REQUIRES: the value was rejected.
std::string advice_on_value(const Option& option, std::string_view value);
/// The same for a key that may be unknown; empty if Cairn accepts the key and the value.
std::string advice_on(Scope scope, std::string_view key, std::string_view value);

}  // namespace cairn::config
