// SPDX-License-Identifier: Apache-2.0
// Reads members of untrusted JSON objects. No function here throws, whatever the input. Private to
// this module.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include <cairn/base/json_fields.hpp>

namespace cairn::security {

using Json = nlohmann::json;

/// Nullopt if the text is not a JSON object.
inline std::optional<Json> parse_object(std::string_view text) {
  Json parsed = parse_json(text);
  if (!parsed.is_object()) return std::nullopt;
  return std::optional<Json>(std::in_place, std::move(parsed));
}

inline std::optional<double> number_in(const Json& object, const std::string& name) {
  const Json& value = json_field(object, name);
  return value.is_number() ? std::optional(value.get<double>()) : std::nullopt;
}

}  // namespace cairn::security
