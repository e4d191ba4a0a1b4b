// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <gtest/gtest.h>

#include <cairn/base/result.hpp>

namespace cairn {

TEST(ErrorDetail, message_is_the_literal_without_a_detail) {
  EXPECT_STREQ(fail(ErrorCode::corrupt_message, "bad CRC").error().message(), "bad CRC");
}

TEST(ErrorDetail, outlives_its_source_and_the_error_it_was_copied_from) {
  Error copy;
  for (int i = 0; i < 1000; ++i) {
    const auto first =
        fail(ErrorCode::network_exception, "TLS failed", "peer " + std::to_string(i));
    copy = fail(ErrorCode::request_timed_out, first.error()).error();
  }
  EXPECT_EQ(copy.code, ErrorCode::request_timed_out);
  EXPECT_STREQ(copy.why, "TLS failed");
  EXPECT_STREQ(copy.message(), "peer 999");
}

TEST(ErrorDetail, a_zero_byte_does_not_end_the_message) {
  EXPECT_STREQ(invalid(std::string("a\0b", 3)).error().message(), "a?b");
}

TEST(ErrorDetail, structured_bindings_see_three_fields) {
  const auto [code, why, cause] = fail(ErrorCode::network_exception, Cause::refused).error();
  EXPECT_EQ(code, ErrorCode::network_exception);
  EXPECT_STREQ(why, to_string(Cause::refused));
  EXPECT_EQ(cause, Cause::refused);
}

}  // namespace cairn
