// SPDX-License-Identifier: Apache-2.0
// Reads members of untrusted JSON objects. No function here throws, whatever the input. Private to
// this module.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace cairn::security {

using Json = nlohmann::json;

/// Nullopt if the text is not a JSON object.
inline std::optional<Json> parse_object(std::string_view text) {
  Json parsed = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!parsed.is_object()) return std::nullopt;
  return std::optional<Json>(std::in_place, std::move(parsed));
}

/// Empty if the member is missing or not a string.
inline std::string text_in(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

inline std::optional<double> number_in(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number()) return std::nullopt;
  return found->get<double>();
}

}  // namespace cairn::security
