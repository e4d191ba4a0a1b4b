// SPDX-License-Identifier: Apache-2.0
#include "letter_case.hpp"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include <cairn/base/text_encoding.hpp>

namespace cairn::security {
namespace {

constexpr char32_t sharp_s = 0xdf, dotted_capital_i = 0x130, dot_above = 0x307;
constexpr char32_t capital_sigma = 0x3a3, final_sigma = 0x3c2;

/// Ligatures and letters with marks whose upper case is several characters (SpecialCasing.txt).
bool expands_in_upper_case(char32_t c) {
  constexpr std::pair<char32_t, char32_t> ranges[] = {
      {0x149, 0x149},   {0x1f0, 0x1f0},   {0x390, 0x390},   {0x3b0, 0x3b0},  {0x587, 0x587},
      {0x1e96, 0x1e9a}, {0x1f50, 0x1f56}, {0x1f80, 0x1ffc}, {0xfb00, 0xfb17}};
  return std::ranges::any_of(ranges,
                             [c](auto range) { return range.first <= c && c <= range.second; });
}

/// Null if the system lacks it.
locale_t unicode_locale() {
  static const locale_t locale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

void append_lower(std::string& to, const std::u32string& text, std::size_t at, locale_t locale) {
  const auto is_cased = [&](std::size_t i) {
    return i < text.size() && (::iswupper_l(text[i], locale) || ::iswlower_l(text[i], locale));
  };
  if (text[at] == dotted_capital_i) {
    to += 'i';
    append_utf8(to, dot_above);
  } else if (text[at] == capital_sigma && at > 0 && is_cased(at - 1) && !is_cased(at + 1)) {
    append_utf8(to, final_sigma);
  } else {
    append_utf8(to, ::towlower_l(text[at], locale));
  }
}

}  // namespace

std::string ascii_lower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

LetterCase take_case(std::string_view& rest) {
  if (!rest.starts_with('L') && !rest.starts_with('U')) return LetterCase::kept;
  const LetterCase letters = rest.front() == 'L' ? LetterCase::lower : LetterCase::upper;
  rest.remove_prefix(1);
  return letters;
}

std::optional<std::string> in_case(std::string_view text, LetterCase letters) {
  if (letters == LetterCase::kept) return std::string(text);
  const std::u32string characters = code_points(text);
  std::string result;
  for (std::size_t at = 0; at < characters.size(); ++at) {
    const char32_t c = characters[at];
    if (c < 0x80) {
      const bool flips = letters == LetterCase::lower ? c >= 'A' && c <= 'Z' : c >= 'a' && c <= 'z';
      result += static_cast<char>(flips ? c ^ ('a' - 'A') : c);
    } else if (unicode_locale() == nullptr) {
      return std::nullopt;
    } else if (letters == LetterCase::lower) {
      append_lower(result, characters, at, unicode_locale());
    } else if (expands_in_upper_case(c)) {
      return std::nullopt;
    } else if (c == sharp_s) {
      result += "SS";
    } else {
      append_utf8(result, ::towupper_l(c, unicode_locale()));
    }
  }
  return result;
}

}  // namespace cairn::security
