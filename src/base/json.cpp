// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cmath>

#include <cairn/base/format.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/text_encoding.hpp>

namespace cairn {
namespace {

void append_escaped(std::string& to, std::string_view utf8) {
  constexpr std::string_view special = "\"\\\n\r\t", letters = "\"\\nrt";
  for (const char c : utf8) {
    if (static_cast<unsigned char>(c) >= ' ' && c != '"' && c != '\\') {
      to += c;
    } else if (const auto at = special.find(c); at != special.npos) {
      to += '\\';
      to += letters[at];
    } else {
      to += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    }
  }
}

void append_quoted(std::string& to, std::string_view text) {
  constexpr std::uint32_t replacement_character = 0xfffd;
  to += '"';
  for (auto bad = find_not_utf8(text); bad != text.npos; bad = find_not_utf8(text)) {
    append_escaped(to, text.substr(0, bad));
    append_utf8(to, replacement_character);
    text.remove_prefix(bad + 1);
  }
  append_escaped(to, text);
  to += '"';
}

}  // namespace

void Json::separate() {
  if (comma_) text_ += ',';
  comma_ = true;
}

Json& Json::open(char bracket) {
  separate();
  text_ += bracket;
  comma_ = false;
  return *this;
}

Json& Json::close(char bracket) {
  text_ += bracket;
  comma_ = true;
  return *this;
}

Json& Json::key(std::string_view name) {
  value(name);
  text_ += ':';
  comma_ = false;
  return *this;
}

Json& Json::value(std::string_view text) {
  separate();
  append_quoted(text_, text);
  return *this;
}

Json& Json::value(std::int64_t number) {
  separate();
  append(text_, number);
  return *this;
}

Json& Json::value(double number) {
  constexpr double largest_in_digits = 1e19;  // above every 64-bit integer
  if (!std::isfinite(number)) return null();
  const bool is_whole = number == std::trunc(number) && std::abs(number) < largest_in_digits;
  return raw(is_whole ? fmt::format("{:.0f}", number) : fmt::format("{}", number));
}

Json& Json::value(bool truth) { return raw(truth ? "true" : "false"); }

Json& Json::raw(std::string_view json) {
  separate();
  text_ += json;
  return *this;
}

Json& Json::base64(BytesView content) {
  static constexpr std::string_view alphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  separate();
  text_ += '"';
  for (std::size_t at = 0; at < content.size(); at += 3) {
    const std::size_t here = std::min<std::size_t>(3, content.size() - at);
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 3; ++i) {
      group = group << 8 | (i < here ? static_cast<std::uint32_t>(content[at + i]) : 0);
    }
    for (std::size_t i = 0; i < 4; ++i) {
      text_ += i > here ? '=' : alphabet[group >> (18 - 6 * i) & 63];
    }
  }
  text_ += '"';
  return *this;
}

Json& Json::bytes(std::string_view name, const std::optional<BytesView>& content) {
  if (!content) return key(name).null();
  if (find_not_utf8(as_text(*content)) == std::string_view::npos) {
    return field(name, as_text(*content));
  }
  return key(fmt::format("{}_base64", name)).base64(*content);
}

}  // namespace cairn
