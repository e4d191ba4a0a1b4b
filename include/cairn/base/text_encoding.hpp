// SPDX-License-Identifier: Apache-2.0
// Text as people's editors save it: UTF-8, with a byte-order mark or without, and UTF-16 in both
// orders, which Windows' tools write. Inside, text is UTF-8 without a mark. Pure; never throws and
// takes any bytes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <cairn/base/result.hpp>

namespace cairn {

enum class TextEncoding : std::uint8_t { utf8, utf16_little_endian, utf16_big_endian, utf32 };

struct TextStart {
  TextEncoding encoding = TextEncoding::utf8;
  std::size_t mark_size = 0;  // of the byte-order mark, which is no part of the text
};

/// What the first four bytes of a text say of it. UTF-16 without a mark is known by the zeros in
/// its first two characters: no text in UTF-8 has any.
TextStart text_start(std::string_view first_bytes);

/// Appends one character.
void append_utf8(std::string& out, std::uint32_t code_point);

/// The characters of UTF-8 text; a byte that belongs to none becomes U+FFFD.
std::u32string code_points(std::string_view text);

/// Turns UTF-16 that arrives in pieces into UTF-8. What is no character becomes U+FFFD.
class Utf16Decoder {
 public:
  explicit Utf16Decoder(TextEncoding order)
      : big_endian_(order == TextEncoding::utf16_big_endian) {}

  void append(std::string_view bytes, std::string& out);
  /// After the last piece: half a character that is left over.
  void finish(std::string& out);

 private:
  void append_unit(std::uint32_t unit, std::string& out);

  bool big_endian_;
  bool has_half_ = false;  // of a unit
  std::uint8_t half_ = 0;
  std::uint32_t high_surrogate_ = 0;  // 0: none waits for its other half
};

/// A whole text as UTF-8 without a mark, or why it cannot be read. Bytes that are not UTF-8 stay.
Result<std::string> decode_text(std::string_view bytes);

/// Where the first byte stands that does not belong to UTF-8; npos if all do.
std::size_t find_not_utf8(std::string_view text);

}  // namespace cairn
