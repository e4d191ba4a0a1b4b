// SPDX-License-Identifier: Apache-2.0
// Kafka names a user "alice" in SCRAM credentials and quotas, and "User:alice" in ACLs. People mix
// the two forms up, and such a name would never match. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace cairn::cli {

/// "alice" of "alice", "User:alice" and "user:alice".
inline std::string bare_user_name(std::string_view text) {
  constexpr std::string_view type = "user:";
  const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  const bool has_type =
      text.size() > type.size() && std::ranges::equal(text.substr(0, type.size()), type, {}, lower);
  return std::string(has_type ? text.substr(type.size()) : text);
}

}  // namespace cairn::cli
