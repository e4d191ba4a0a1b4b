// SPDX-License-Identifier: Apache-2.0
#include "src/cli/records/json_record.hpp"

#include <gtest/gtest.h>

namespace cairn::cli {
namespace {

TEST(JsonRecord, keeps_the_text_of_a_value_that_is_no_string) {
  const auto exact = JsonRecord::parse(R"( {"value" : {"z":1.10,"a":["}\",:\\",{}]}, "key":7} )");
  EXPECT_EQ(exact.value().value, R"({"z":1.10,"a":["}\",:\\",{}]})");
  EXPECT_EQ(exact.value().key, "7");
}

TEST(JsonRecord, tells_null_from_empty) {
  const auto record = JsonRecord::parse(
      R"({"key":"","value":null,"headers":[{"key":"h","value":null},{"key":"h","value_base64":"/w=="}]})");
  EXPECT_EQ(record.value().key, "");
  EXPECT_EQ(record.value().value, std::nullopt);
  EXPECT_EQ(record.value().headers.at(0).value, std::nullopt);
  EXPECT_EQ(record.value().headers.at(1).value, "\xff");
}

TEST(JsonRecord, rejects_what_it_would_change_or_lose) {
  for (const char* line :
       {"", "{", "[]", "7", "{}", R"({"id":7})", R"({"value":1,"valeu":2})", R"({"value":1} x)",
        R"({"value":1,"value":2})", R"({"value":"a","value_base64":"YQ=="})",
        R"({"value_base64":"*"})", R"({"value":{},"value_schema_id":1})", R"({"value":"\ud800"})",
        R"({"value":1,"timestamp":1.5})", R"({"value":1,"headers":{"a":"b"}})",
        R"({"value":1,"headers":["a"]})", R"({"value":1,"value_form":"text"})"})
    EXPECT_FALSE(JsonRecord::parse(line)) << line;
}

}  // namespace
}  // namespace cairn::cli
