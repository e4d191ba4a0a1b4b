// SPDX-License-Identifier: Apache-2.0
// The location of an identity provider's keys or tokens: http://, https:// or file:. A value type;
// parse() accepts untrusted input.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace cairn::security {

struct Url {
  enum class Scheme : std::uint8_t { file, http, https };

  /// Fails if the URL is malformed or has another scheme.
  static std::expected<Url, std::string> parse(std::string_view text);

  std::string text;  // as it was written
  Scheme scheme = Scheme::file;
  std::string authority = {};  // host and port as they were written
  std::string host = {};       // without brackets
  std::uint16_t port = 0;
  std::string path = {};  // including the query; for file:, the file name
};

/// For a value in a form (application/x-www-form-urlencoded).
std::string url_encoded(std::string_view text);

}  // namespace cairn::security
