// SPDX-License-Identifier: Apache-2.0
#include "csv.hpp"

#include <algorithm>

#include <cairn/base/text.hpp>

#include "options.hpp"

namespace cairn::cli::kafka {

namespace {

/// Removes one field from the front of `text`, up to its comma or line end.
Result<std::string> take_csv_field(std::string_view& text) {
  const auto take_until_separator = [&text] {
    const std::string_view taken = text.substr(0, text.find_first_of(",\n"));
    text.remove_prefix(taken.size());
    return text::trim(taken);
  };
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  if (!text.starts_with('"')) return std::string(take_until_separator());
  std::string field;
  for (;;) {
    const std::size_t quote = text.find('"', 1);
    if (quote == std::string_view::npos) return invalid("a quoted field has no closing quote");
    field += text.substr(1, quote - 1);
    text.remove_prefix(quote + 1);
    if (!text.starts_with('"')) break;
    field += '"';
  }
  if (!take_until_separator().empty()) return invalid("text follows the closing quote of a field");
  return field;
}

}  // namespace

Result<std::vector<std::vector<std::string>>> read_csv(std::string_view text) {
  std::vector<std::vector<std::string>> lines;
  std::vector<std::string> fields;
  while (!text.empty() || !fields.empty()) {
    TRY(std::string field, take_csv_field(text));
    fields.push_back(std::move(field));
    const bool has_more = text.starts_with(',');
    if (!text.empty()) text.remove_prefix(1);
    if (has_more) continue;
    if (fields.size() > 1 || !fields.front().empty()) lines.push_back(std::move(fields));
    fields.clear();
  }
  return lines;
}

std::string csv_field(std::string_view text) {
  constexpr std::size_t longest_unquoted = 24;
  const auto is_plain = [](unsigned char letter) { return letter > ','; };
  if (text.size() <= longest_unquoted && std::ranges::all_of(text, is_plain)) {
    return std::string(text);
  }
  std::string quoted = "\"";
  for (const char letter : text) quoted.append(letter == '"' ? 2 : 1, letter);
  return quoted + '"';
}

}  // namespace cairn::cli::kafka
