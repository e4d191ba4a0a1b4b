// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/text_encoding.hpp>

namespace cairn {

using namespace std::string_view_literals;

TEST(TextEncoding, is_detected_by_a_byte_order_mark_or_utf16_zeros) {
  using enum TextEncoding;
  const auto is = [](std::string_view text, TextEncoding encoding, std::size_t mark_size) {
    const TextStart start = text_start(text);
    return start.encoding == encoding && start.mark_size == mark_size;
  };
  EXPECT_TRUE(is("node.id", utf8, 0));
  EXPECT_TRUE(is("", utf8, 0));
  EXPECT_TRUE(is("\xef\xbb\xbfnode", utf8, 3));
  EXPECT_TRUE(is("\xff\xfen\0"sv, utf16_little_endian, 2));
  EXPECT_TRUE(is("\xfe\xff\0n"sv, utf16_big_endian, 2));
  EXPECT_TRUE(is("n\0o\0"sv, utf16_little_endian, 0));
  EXPECT_TRUE(is("\0n\0o"sv, utf16_big_endian, 0));
  EXPECT_TRUE(is("\xff\xfe\0\0n\0\0\0"sv, utf32, 4));
  EXPECT_TRUE(is("n\0\0\0"sv, utf32, 0));
  EXPECT_TRUE(is("a\0b,c"sv, utf8, 0)) << "a zero alone is data";
}

TEST(TextEncoding, becomes_utf8_without_a_mark) {
  EXPECT_EQ(decode_text("\xef\xbb\xbf\xc3\xa4"), "\xc3\xa4");
  EXPECT_EQ(decode_text("\xff\xfe\xe4\0=\xd8\0\xde"sv), "\xc3\xa4\xf0\x9f\x98\x80");
  EXPECT_EQ(decode_text("\xfe\xff\0\xe4\xd8=\xde\0"sv), "\xc3\xa4\xf0\x9f\x98\x80");
  EXPECT_FALSE(decode_text("\xff\xfe\0\0a\0\0\0"sv).has_value());
}

TEST(Utf16Decoder, takes_pieces_that_end_anywhere) {
  const auto text = "a\0=\xd8\0\xde\xe4\0"sv;
  std::string out;
  Utf16Decoder decoder(TextEncoding::utf16_little_endian);
  for (const char& byte : text) decoder.append({&byte, 1}, out);
  decoder.finish(out);
  EXPECT_EQ(out, "a\xf0\x9f\x98\x80\xc3\xa4");
}

TEST(Utf16Decoder, replaces_halves_of_characters) {
  std::string out;
  Utf16Decoder decoder(TextEncoding::utf16_big_endian);
  decoder.append("\xd8=\0a\xde\0\0"sv, out);
  decoder.finish(out);
  EXPECT_EQ(out,
            "\xef\xbf\xbd"
            "a\xef\xbf\xbd\xef\xbf\xbd");
}

TEST(Utf8, is_checked_to_the_byte) {
  const auto npos = std::string_view::npos;
  EXPECT_EQ(find_not_utf8("/data/m\xc3\xbcller \xe2\x82\xac \xf0\x9f\x98\x80"), npos);
  EXPECT_EQ(find_not_utf8("/data/m\xfcller"), 7u);
  EXPECT_EQ(find_not_utf8("\xc0\x80"), 0u) << "longer than need be";
  EXPECT_EQ(find_not_utf8("a\xed\xa0\x80"), 1u) << "a surrogate";
  EXPECT_EQ(find_not_utf8("ab\xe2\x82"), 2u) << "cut short";
}

}  // namespace cairn
