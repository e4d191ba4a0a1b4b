// SPDX-License-Identifier: Apache-2.0
// Formats a float or a double as Java does, because scripts parse the output of Kafka's tools.
// Owner: none; a pure function.
#pragma once

#include <array>
#include <charconv>
#include <cmath>
#include <concepts>
#include <string>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

namespace cairn::cli::kafka {

/// 1024.0, 1.048576E7, 2.5E-4 or NaN.
template <std::floating_point Number>
std::string java_number(Number number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
  const auto with_point = [](const std::string& digits) {
    return digits.contains('.') ? digits : digits + ".0";
  };
  const auto size = static_cast<double>(std::abs(number));
  if (size == 0 || (size >= 1e-3 && size < 1e7)) return with_point(fmt::to_string(number));
  std::array<char, 32> buffer{};
  const auto written = std::to_chars(buffer.data(), buffer.data() + buffer.size(), number,
                                     std::chars_format::scientific);
  const std::string shortest(buffer.data(), written.ptr);
  const std::size_t exponent = shortest.find('e');
  return fmt::format("{}E{}", with_point(shortest.substr(0, exponent)),
                     required(text::parse_integer(shortest.substr(exponent + 1))));
}

}  // namespace cairn::cli::kafka
