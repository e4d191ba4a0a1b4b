// SPDX-License-Identifier: Apache-2.0
// Decodes the encodings that editors write: UTF-8 with or without a byte-order mark, and UTF-16 in
// either byte order, as Windows tools write it. Cairn uses UTF-8 without a mark internally. Pure;
// accepts any bytes and never throws.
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

/// Detects the encoding from the first four bytes. UTF-16 without a mark is recognized by the zero
/// bytes in its first two characters, which UTF-8 text does not have.
TextStart text_start(std::string_view first_bytes);

/// Appends one character.
void append_utf8(std::string& out, std::uint32_t code_point);

/// The characters of UTF-8 text; an invalid byte becomes U+FFFD.
std::u32string code_points(std::string_view text);

/// Turns UTF-16 that arrives in pieces into UTF-8. Invalid sequences become U+FFFD.
class Utf16Decoder {
 public:
  explicit Utf16Decoder(TextEncoding order)
      : big_endian_(order == TextEncoding::utf16_big_endian) {}

  void append(std::string_view bytes, std::string& out);
  /// Call after the last piece, to flush an incomplete character.
  void finish(std::string& out);

 private:
  void append_unit(std::uint32_t unit, std::string& out);

  bool big_endian_;
  bool has_half_ = false;  // of a unit
  std::uint8_t half_ = 0;
  std::uint32_t high_surrogate_ = 0;  // 0: no pending surrogate
};

/// A whole text as UTF-8 without a mark, or why it cannot be read. Bytes that are not UTF-8 stay.
Result<std::string> decode_text(std::string_view bytes);

/// The position of the first byte that is not valid UTF-8, or npos.
std::size_t find_not_utf8(std::string_view text);

}  // namespace cairn
