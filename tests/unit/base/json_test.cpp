// SPDX-License-Identifier: Apache-2.0
// The one JSON writer: numbers are exact, and text stays text.
#include <gtest/gtest.h>

#include <cairn/base/json.hpp>

namespace cairn {
namespace {

TEST(Json, writes_numbers_exactly) {
  EXPECT_EQ(Json().value(123456789.0).text(), "123456789");
  EXPECT_EQ(Json().value(0.1).text(), "0.1");
  EXPECT_EQ(Json().value(std::int64_t{9007199254740993}).text(), "9007199254740993");
}

TEST(Json, escapes_what_would_end_a_string_or_a_line) {
  EXPECT_EQ(Json().value("a\"b\\\n").text(), R"("a\"b\\\n")");
}

}  // namespace
}  // namespace cairn
