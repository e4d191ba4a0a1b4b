// SPDX-License-Identifier: Apache-2.0
// Reads untrusted JSON without exceptions: whatever is missing or has another type is null or
// empty. Pure. It is not installed with the client library.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace cairn {

inline nlohmann::json parse_json(std::string_view text) {
  return nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
}

inline const nlohmann::json& json_field(const nlohmann::json& object, std::string_view name) {
  static const nlohmann::json missing;
  const auto found = object.find(name);
  return found == object.end() ? missing : *found;
}

inline std::string json_text(const nlohmann::json& object, std::string_view name) {
  const nlohmann::json& value = json_field(object, name);
  return value.is_string() ? value.get<std::string>() : std::string();
}

inline std::optional<std::int64_t> json_number(const nlohmann::json& value) {
  if (!value.is_number_integer()) return std::nullopt;
  return value.get<std::int64_t>();
}

}  // namespace cairn
