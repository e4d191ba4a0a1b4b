// SPDX-License-Identifier: Apache-2.0
// JSON input without rounding: a number that is not a 64-bit integer keeps its text, so a decimal
// keeps its digits. Pure; it accepts any bytes, and limits the depth.
#pragma once

#include <optional>

#include <nlohmann/json.hpp>

#include <cairn/base/json_fields.hpp>
#include <cairn/base/result.hpp>

namespace cairn::schema {

using JsonValue = nlohmann::json;

/// Of JSON, of schemas and of decoded records.
inline constexpr std::size_t deepest_nesting = 200;

enum class RepeatedNames : std::uint8_t { rejected, last_counts };
/// A number with a fraction or an exponent becomes a binary value.
Result<JsonValue> parse_exact(std::string_view text,
                              RepeatedNames repeated = RepeatedNames::rejected);
/// Removes comments, trailing commas and what follows the first value. NaN and Infinity become
/// strings. Strings may have single quotes, control characters and unpaired surrogates.
std::string as_strict_json(std::string_view text);
/// Nothing if the value is not a number.
std::optional<std::string> number_text(const JsonValue& value);
/// Null unless `object` is an object with that member.
const JsonValue* member_of(const JsonValue& object, const std::string& name);
/// For errors: a scalar's text, shortened, or the kind of a container.
std::string describe_value(const JsonValue& value);

/// The same JSON without white space between its tokens.
Result<std::string> on_one_line(std::string_view text);

}  // namespace cairn::schema
