// SPDX-License-Identifier: Apache-2.0
#include "java_patterns.hpp"

#include <vector>

#include <fmt/format.h>

namespace cairn::security {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

/// Java's replacement text with its groups: $1 is one, a backslash takes the meaning of what
/// follows. A number that no group has loses digits until one fits.
void append_replacement(std::string& to, std::string_view replacement,
                        const std::vector<re2::StringPiece>& groups) {
  for (std::size_t at = 0; at < replacement.size(); ++at) {
    const bool more = at + 1 < replacement.size();
    if (replacement[at] == '\\' && more) {
      to += replacement[++at];
      continue;
    }
    if (replacement[at] != '$' || !more || !is_digit(replacement[at + 1])) {
      to += replacement[at];
      continue;
    }
    std::size_t group = static_cast<std::size_t>(replacement[at + 1] - '0');
    if (group >= groups.size()) {
      to += '$';
      continue;
    }
    ++at;
    while (at + 1 < replacement.size() && is_digit(replacement[at + 1])) {
      const std::size_t longer = group * 10 + static_cast<std::size_t>(replacement[at + 1] - '0');
      if (longer >= groups.size()) break;
      group = longer;
      ++at;
    }
    to.append(groups[group].data(), groups[group].size());
  }
}

}  // namespace

std::expected<std::shared_ptr<const re2::RE2>, std::string> compile_pattern(std::string_view text) {
  re2::RE2::Options quiet;
  quiet.set_log_errors(false);
  auto compiled =
      std::make_shared<const re2::RE2>(re2::StringPiece(text.data(), text.size()), quiet);
  if (compiled->ok()) return compiled;
  return std::unexpected(fmt::format("the pattern {} cannot be used: {}", text, compiled->error()));
}

bool fits_whole(const re2::RE2& pattern, std::string_view text) {
  return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), pattern);
}

/// An empty match right behind another one counts, too.
std::string replace(const re2::RE2& pattern, std::string_view text, std::string_view replacement,
                    Matches which) {
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(pattern.NumberOfCapturingGroups()) +
                                       1);
  std::string result;
  std::size_t at = 0;
  const re2::StringPiece whole(text.data(), text.size());
  while (at <= text.size() && pattern.Match(whole, at, text.size(), re2::RE2::UNANCHORED,
                                            groups.data(), static_cast<int>(groups.size()))) {
    const auto begin = static_cast<std::size_t>(groups[0].data() - text.data());
    result += text.substr(at, begin - at);
    append_replacement(result, replacement, groups);
    at = begin + groups[0].size();
    if (which == Matches::first) break;
    if (groups[0].empty()) {
      if (at < text.size()) result += text[at];
      ++at;
    }
  }
  if (at < text.size()) result += text.substr(at);
  return result;
}

LetterCase take_case(std::string_view& rest) {
  if (!rest.starts_with('L') && !rest.starts_with('U')) return LetterCase::kept;
  const LetterCase letters = rest.front() == 'L' ? LetterCase::lower : LetterCase::upper;
  rest.remove_prefix(1);
  return letters;
}

std::string in_case(std::string text, LetterCase letters) {
  for (char& c : text) {
    if (letters == LetterCase::lower && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if (letters == LetterCase::upper && c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

}  // namespace cairn::security
