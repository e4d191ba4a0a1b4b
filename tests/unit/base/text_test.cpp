// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/text.hpp>

namespace cairn::text {
namespace {

TEST(Text, a_number_is_the_whole_text_and_fits_its_type) {
  EXPECT_EQ(number<std::int16_t>("-32768"), -32768);
  EXPECT_EQ(number<unsigned char>("fF", 16), 255);
  for (const char* wrong : {"", "-", "+1", " 1", "1 ", "1x", "32768"}) {
    EXPECT_FALSE(number<std::int16_t>(wrong)) << wrong;
  }
  EXPECT_EQ(parse_integer("+1"), 1);
  EXPECT_FALSE(parse_integer("+-1"));
}

TEST(Text, take_number_consumes_only_a_number) {
  std::string_view rest = "12.x";
  EXPECT_EQ(take_number<int>(rest), 12);
  EXPECT_FALSE(take_number<int>(rest));
  EXPECT_EQ(rest, ".x");
}

TEST(Text, a_duration_is_read_as_java_reads_it) {
  using std::chrono::milliseconds;
  EXPECT_EQ(parse_duration("P1DT2H30M"), milliseconds((26 * 60 + 30) * 60'000));
  EXPECT_EQ(parse_duration("PT0.5S"), milliseconds(500));
  EXPECT_EQ(parse_duration("-PT1M"), milliseconds(-60'000));
  EXPECT_EQ(parse_duration("+pt+1.s"), milliseconds(1'000));
  for (const char* wrong : {"", "P", "PT", "1D", "P1H", "PT1", "PT1X", "P1DT", "PT1e300H"}) {
    EXPECT_FALSE(parse_duration(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace cairn::text
