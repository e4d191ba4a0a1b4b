// SPDX-License-Identifier: Apache-2.0
// Members of the JSON objects that identity providers and strangers send: nothing here throws,
// whatever they hold. Used inside this module alone.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace cairn::security {

using Json = nlohmann::json;

/// None: it is no JSON, or no object.
inline std::optional<Json> parse_object(std::string_view text) {
  Json parsed = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!parsed.is_object()) return std::nullopt;
  return std::optional<Json>(std::in_place, std::move(parsed));
}

/// Empty if it is missing, or no text.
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
