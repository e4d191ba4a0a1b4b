// SPDX-License-Identifier: Apache-2.0
#include "literal_value.hpp"

namespace cairn::cli {

std::string literal_value(std::string_view value) {
  std::string text(value);
  if (value.starts_with('[') && value.ends_with(']')) text.push_back('\0');
  return text;
}

std::string original_value(std::string text) {
  if (text.ends_with('\0')) text.pop_back();
  return text;
}

}  // namespace cairn::cli
