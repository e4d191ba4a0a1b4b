// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include <cairn/base/text_encoding.hpp>

namespace cairn {

namespace {

using namespace std::string_view_literals;

constexpr std::uint32_t replacement = 0xfffd;

bool is_high_surrogate(std::uint32_t unit) { return unit >= 0xd800 && unit < 0xdc00; }
bool is_low_surrogate(std::uint32_t unit) { return unit >= 0xdc00 && unit < 0xe000; }

/// The length of the first character of `text`, or 0 if it is invalid (RFC 3629).
std::size_t character_size(std::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<std::uint8_t>(text[i]); };
  const std::uint8_t lead = byte(0);
  if (lead < 0x80) return 1;
  const std::size_t size = lead >= 0xc2 && lead < 0xe0   ? 2
                           : lead >= 0xe0 && lead < 0xf0 ? 3
                           : lead >= 0xf0 && lead < 0xf5 ? 4
                                                         : 0;
  if (size == 0 || text.size() < size) return 0;
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
  }
  const std::uint8_t second = byte(1);
  const bool overlong = (lead == 0xe0 && second < 0xa0) || (lead == 0xf0 && second < 0x90);
  const bool surrogate = lead == 0xed && second >= 0xa0;
  const bool too_large = lead == 0xf4 && second >= 0x90;
  return overlong || surrogate || too_large ? 0 : size;
}

}  // namespace

TextStart text_start(std::string_view first) {
  using enum TextEncoding;
  if (first.starts_with("\xef\xbb\xbf"sv)) return {utf8, 3};
  if (first.starts_with("\xff\xfe\0\0"sv) || first.starts_with("\0\0\xfe\xff"sv)) return {utf32, 4};
  if (first.starts_with("\xff\xfe"sv)) return {utf16_little_endian, 2};
  if (first.starts_with("\xfe\xff"sv)) return {utf16_big_endian, 2};
  if (first.size() < 4) return {};
  const auto zeros = [first](bool a, bool b, bool c, bool d) {
    return (first[0] == 0) == a && (first[1] == 0) == b && (first[2] == 0) == c &&
           (first[3] == 0) == d;
  };
  if (zeros(false, true, false, true)) return {utf16_little_endian, 0};
  if (zeros(true, false, true, false)) return {utf16_big_endian, 0};
  if (zeros(false, true, true, true) || zeros(true, true, true, false)) return {utf32, 0};
  return {};
}

void append_utf8(std::string& out, std::uint32_t code) {
  const auto byte = [&out](std::uint32_t bits) { out += static_cast<char>(bits); };
  if (code < 0x80) {
    byte(code);
  } else if (code < 0x800) {
    byte(0xc0 | code >> 6);
    byte(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    byte(0xe0 | code >> 12);
    byte(0x80 | (code >> 6 & 0x3f));
    byte(0x80 | (code & 0x3f));
  } else {
    byte(0xf0 | code >> 18);
    byte(0x80 | (code >> 12 & 0x3f));
    byte(0x80 | (code >> 6 & 0x3f));
    byte(0x80 | (code & 0x3f));
  }
}

void Utf16Decoder::append(std::string_view bytes, std::string& out) {
  for (const char c : bytes) {
    const auto byte = static_cast<std::uint8_t>(c);
    if (!has_half_) {
      half_ = byte;
      has_half_ = true;
      continue;
    }
    has_half_ = false;
    const std::uint32_t high = big_endian_ ? half_ : byte;
    const std::uint32_t low = big_endian_ ? byte : half_;
    append_unit(high << 8 | low, out);
  }
}

void Utf16Decoder::append_unit(std::uint32_t unit, std::string& out) {
  if (const std::uint32_t high = std::exchange(high_surrogate_, 0); high != 0) {
    if (is_low_surrogate(unit)) {
      append_utf8(out, 0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00));
      return;
    }
    append_utf8(out, replacement);
  }
  if (is_high_surrogate(unit)) {
    high_surrogate_ = unit;
  } else {
    append_utf8(out, is_low_surrogate(unit) ? replacement : unit);
  }
}

void Utf16Decoder::finish(std::string& out) {
  if (has_half_ || high_surrogate_ != 0) append_utf8(out, replacement);
  has_half_ = false;
  high_surrogate_ = 0;
}

Result<std::string> decode_text(std::string_view bytes) {
  const TextStart start = text_start(bytes);
  bytes.remove_prefix(start.mark_size);
  if (start.encoding == TextEncoding::utf8) return std::string(bytes);
  if (start.encoding == TextEncoding::utf32) {
    return invalid("the file is encoded as UTF-32: save it as UTF-8");
  }
  std::string text;
  text.reserve(bytes.size() / 2);
  Utf16Decoder decoder(start.encoding);
  decoder.append(bytes, text);
  decoder.finish(text);
  return text;
}

std::size_t find_not_utf8(std::string_view text) {
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t size = character_size(text.substr(at));
    if (size == 0) return at;
    at += size;
  }
  return std::string_view::npos;
}

std::u32string code_points(std::string_view text) {
  std::u32string characters;
  while (!text.empty()) {
    const auto first = static_cast<std::uint8_t>(text.front());
    const std::size_t size = first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    const bool is_valid = find_not_utf8(text.substr(0, size)) == text.npos;
    char32_t c = size == 1 ? first : first & (0x7f >> size);
    for (std::size_t i = 1; is_valid && i < size; ++i) c = c << 6 | (text[i] & 0x3f);
    characters += is_valid ? c : U'\xfffd';
    text.remove_prefix(is_valid ? size : 1);
  }
  return characters;
}

}  // namespace cairn
