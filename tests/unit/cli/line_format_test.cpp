// SPDX-License-Identifier: Apache-2.0
#include "src/cli/records/line_format.hpp"

#include <gtest/gtest.h>

namespace cairn::cli {
namespace {

/// "headers|key|value", with - for null.
std::string read(const LineFormat& format, std::string_view line) {
  client::ProducerRecord record;
  std::vector<record::Header> headers;
  format.read(line, record, headers);
  const auto text = [](const record::OptionalBytes& bytes) {
    return bytes ? std::string(as_text(*bytes)) : "-";
  };
  std::string out;
  for (const auto& header : headers)
    out += std::string(header.key) + "=" + text(header.value) + ";";
  return out + "|" + text(record.key) + "|" + text(record.value);
}

TEST(LineFormat, takes_a_line_as_the_value_unless_told_more) {
  EXPECT_EQ(read({}, "a=1\tk:v"), "|-|a=1\tk:v");
  EXPECT_EQ(read({}, ""), "|-|");
  EXPECT_EQ(read({.empty_is_null = true}, ""), "|-|-");
}

TEST(LineFormat, finds_headers_before_the_key_and_the_key_before_the_value) {
  const LineFormat format{.header_separator = "\t", .key_separator = ":"};
  EXPECT_EQ(read(format, "a=1,b=,c\tk:v:w"), "a=1;b=;c=-;|k|v:w");
}

TEST(LineFormat, tells_whether_a_separator_was_missing) {
  const auto is_complete = [](const LineFormat& format, std::string_view line) {
    client::ProducerRecord record;
    std::vector<record::Header> headers;
    return format.read(line, record, headers);
  };
  EXPECT_TRUE(is_complete({}, "v"));
  EXPECT_TRUE(is_complete({.key_separator = ":"}, ":v"));
  EXPECT_FALSE(is_complete({.key_separator = ":"}, "v"));
  EXPECT_FALSE(is_complete({.header_separator = "\t", .key_separator = ":"}, "k:v"));
}

TEST(LineFormat, does_without_what_a_line_lacks) {
  const LineFormat format{.header_separator = "\t", .key_separator = ":"};
  EXPECT_EQ(read(format, "k:v"), "|k|v");
  EXPECT_EQ(read(format, "\tv"), "|-|v");
  EXPECT_EQ(read(format, ":"), "||");
}

}  // namespace
}  // namespace cairn::cli
