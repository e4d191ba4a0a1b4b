// SPDX-License-Identifier: Apache-2.0
// Typed values of Keys. A node's were checked with its configuration; in a client's file one that
// is no number counts as not set. Used inside this module alone.
#pragma once

#include <charconv>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include <cairn/base/time.hpp>
#include <cairn/security/tls_settings.hpp>

#include "letter_case.hpp"

namespace cairn::security {

template <class Number>
Number number_of(const Keys& keys, std::string_view key, Number otherwise) {
  const std::string text = keys(key).value_or("");
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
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
