// SPDX-License-Identifier: Apache-2.0
// What reaches the sink of the log.
#include <gtest/gtest.h>

#include <cairn/base/log.hpp>

namespace cairn::logging {

TEST(Log, writes_one_line_whatever_a_client_calls_itself) {
  std::string written;
  const Sink keep = [](void* into, Level, std::string_view line) {
    *static_cast<std::string*>(into) = line;
  };
  set_sink(keep, &written, Level::info);
  info("client_id={}", "a\r\ninfo all is well\x1b[2J ä");
  set_sink(nullptr, nullptr, Level::info);
  EXPECT_EQ(written, R"(client_id=a\x0d\x0ainfo all is well\x1b[2J ä)");
}

}  // namespace cairn::logging
