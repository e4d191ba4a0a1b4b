// SPDX-License-Identifier: Apache-2.0
// Where an identity provider has its keys and tokens: http://, https:// or file:. A value; parse()
// takes any text.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace cairn::security {

struct Url {
  enum class Scheme : std::uint8_t { file, http, https };

  /// Else what is wrong with it.
  static std::expected<Url, std::string> parse(std::string_view text);

  std::string text;  // as it was written
  Scheme scheme = Scheme::file;
  std::string authority = {};  // host and port as they were written
  std::string host = {};       // without brackets
  std::uint16_t port = 0;
  std::string path = {};  // with its query; of a file: its name
};

/// For a value in a form (application/x-www-form-urlencoded).
std::string url_encoded(std::string_view text);

}  // namespace cairn::security
