// SPDX-License-Identifier: Apache-2.0
// Typed accessors for Keys. A node's values were validated with its configuration; in a client's
// file, a value that is not a number counts as unset. Private to this module.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <cairn/base/text.hpp>
#include <cairn/base/time.hpp>
#include <cairn/security/tls_settings.hpp>

#include "letter_case.hpp"

namespace cairn::security {

template <class Number>
Number number_of(const Keys& keys, std::string_view key, Number otherwise) {
  return text::leading_number<Number>(keys(key).value_or("")).value_or(otherwise);
}

/// A century at most, so that it can be added to any time.
inline Duration milliseconds_of(const Keys& keys, std::string_view key, std::int64_t otherwise) {
  constexpr std::chrono::milliseconds longest = std::chrono::years(100);
  return std::min(
      std::chrono::milliseconds(std::max<std::int64_t>(number_of(keys, key, otherwise), 0)),
      longest);
}

inline bool is_true(std::string_view text) { return ascii_lower(text) == "true"; }

}  // namespace cairn::security
