// SPDX-License-Identifier: Apache-2.0
// The limits and the errors of the codecs. tests/features/schemas compares their encodings with
// those of other implementations.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/schema/schema.hpp>

namespace cairn::schema {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

Result<std::shared_ptr<const Schema>> parsed(std::string text, Format format = Format::avro) {
  const Source sources[] = {{"", std::move(text)}};
  return Schema::parse(format, sources);
}

/// The JSON after encoding and decoding it, or the first error.
std::string through(std::string text, std::string_view json, Format format = Format::avro) {
  const auto schema = parsed(std::move(text), format);
  if (!schema) return fmt::format("schema: {}", schema.error().message());
  const auto bytes = (*schema)->encode(json, "");
  if (!bytes) return fmt::format("encode: {}", bytes.error().message());
  const auto decoded = (*schema)->decode({.payload = *bytes}, 1'000);
  return decoded ? *decoded : fmt::format("decode: {}", decoded.error().message());
}

std::string repeated(std::string_view text, int times) {
  std::string result;
  for (int i = 0; i < times; ++i) result += text;
  return result;
}

constexpr const char* order_schema = R"({"type":"record","name":"Order","fields":[
    {"name":"id","type":"long"},{"name":"tags","type":{"type":"array","items":"int"},"default":[7]},
    {"name":"next","type":["null","Order"],"default":null}]})";

TEST(Avro, numbers_are_exact_or_refused) {
  EXPECT_EQ(through(R"("long")", "-9223372036854775808"), "-9223372036854775808");
  for (const char* json : {"9223372036854775808", "1.5", "true"})
    EXPECT_THAT(through(R"("long")", json), StartsWith("encode: ")) << json;
  EXPECT_THAT(through(R"("int")", "2147483648"), StartsWith("encode: "));
  const char* const decimal =
      R"({"type":"bytes","logicalType":"decimal","precision":22,"scale":2})";
  EXPECT_EQ(through(decimal, "12345678901234567890.12"), R"("12345678901234567890.12")");
  for (const char* json : {"0.001", "123456789012345678901.00"})
    EXPECT_THAT(through(decimal, json), StartsWith("encode: ")) << json;
}

TEST(Avro, defaults_fill_missing_fields_and_errors_name_the_field) {
  EXPECT_EQ(through(order_schema, R"({"id":1})"), R"({"id":1,"tags":[7],"next":null})");
  EXPECT_THAT(through(order_schema, R"({"id":1,"next":{"id":2,"tags":[1,"a"]}})"),
              HasSubstr("next.tags[1]"));
  EXPECT_THAT(through(order_schema, "{}"), HasSubstr("id"));
  EXPECT_THAT(through(order_schema, R"({"id":1,"tgas":[]})"), HasSubstr("tgas"));
}

TEST(Avro, a_value_that_fits_no_branch_is_explained_by_the_closest_one) {
  const char* const text = R"(["int","string",{"type":"array","items":"int"}])";
  EXPECT_THAT(through(text, "true"), HasSubstr("one of the union's types (int, string, array)"));
  EXPECT_THAT(through(text, R"([1,"a"])"), HasSubstr("[1]"));
}

TEST(JsonSchema, encodes_nothing_because_it_cannot_validate) {
  EXPECT_THAT(through("{}", "1", Format::json), StartsWith("encode: it is a JSON Schema"));
}

TEST(Avro, every_prefix_of_a_payload_is_an_error) {
  const auto schema = *parsed(order_schema);
  const Bytes bytes = *schema->encode(R"({"id":300,"next":{"id":2}})", "");
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(schema->decode({.payload = BytesView(bytes).first(size)}, 1'000)) << size;
}

TEST(Avro, depth_and_size_are_bounded) {
  const std::string deep = repeated(R"({"id":1,"next":)", 5'000) + "null" + repeated("}", 5'000);
  EXPECT_THAT(through(order_schema, deep), StartsWith("encode: "));
  EXPECT_FALSE(
      parsed(repeated(R"({"type":"array","items":)", 5'000) + R"("int")" + repeated("}", 5'000)));
  EXPECT_THAT(through(R"("string")", '"' + repeated("a", 1'000) + '"'), StartsWith("decode: "));
  EXPECT_THAT(through(R"({"type":"record","name":"R","fields":[
                          {"name":"a","type":"R","default":{}},{"name":"b","type":"R","default":{}}]})",
                      "{}"),
              StartsWith("encode: "));
}

TEST(Protobuf, numbers_of_64_bits_are_strings_and_errors_name_the_field) {
  const char* const text = R"(syntax = "proto3"; message M { uint64 big_id = 1; M next = 2; })";
  EXPECT_EQ(through(text, R"({"bigId":18446744073709551615})", Format::protobuf),
            R"({"big_id":"18446744073709551615"})");
  EXPECT_THAT(through(text, R"({"next":{"big_id":-1}})", Format::protobuf),
              HasSubstr("next.big_id"));
  EXPECT_THAT(through("message {", "{}", Format::protobuf), StartsWith("schema: "));
}

TEST(Protobuf, input_that_the_library_would_alter_is_rejected) {
  const char* const text = R"(syntax = "proto3"; import "google/protobuf/timestamp.proto";
      message M { int64 user_id = 1; repeated int32 list = 2; map<int32, string> names = 3;
                  google.protobuf.Timestamp at = 4; })";
  for (const char* json :
       {R"({"user_id":9007199254740993.0})", R"({"user_id":-9223372036854775809})",
        R"({"user_id":1,"userId":2})", R"({"list":[1,null]})", R"({"list":[[1],[2]]})",
        R"({"names":{"1":null}})", R"({"names":{"1":"a","01":"b"}})",
        R"({"at":"2026-01-31T12:00:00.0000000001Z"})"})
    EXPECT_THAT(through(text, json, Format::protobuf), StartsWith("encode: field ")) << json;
  EXPECT_EQ(through(text, R"({"userId":1e3,"list":null})", Format::protobuf),
            R"({"user_id":"1000"})");
}

TEST(Protobuf, payloads_that_the_library_would_misread_or_inflate_are_errors) {
  const auto schema = *parsed(R"(syntax = "proto3"; import "google/protobuf/any.proto";
      message M { google.protobuf.Any a = 1; int32 n = 2; })",
                              Format::protobuf);
  const auto error_of = [&](const std::string& payload) {
    const auto json = schema->decode({.payload = as_bytes('\0' + payload)}, 1'000);
    return json ? *json : std::string(json.error().message());
  };
  const std::string any = "\x0a\x17\x0a\x15type.googleapis.com/M";
  EXPECT_THAT(error_of(any), HasSubstr("@type"));
  EXPECT_THAT(error_of(any + any), HasSubstr("in several parts"));
  EXPECT_THAT(error_of("\x12\x01x"), HasSubstr("field n: it was written with another type"));
}

TEST(Protobuf, schemas_cannot_hide_their_depth_or_their_size) {
  EXPECT_THAT(through(repeated("message A { X f = 1 [default = }];", 100), "{}", Format::protobuf),
              HasSubstr("nested too deeply"));
  EXPECT_EQ(
      through("message M { reserved " + repeated("1,", 20'000) + "1; }", "{}", Format::protobuf),
      "{}");
}

TEST(Fields, are_found_in_arrays_and_below_objects) {
  const auto has = [](std::string_view path, std::string_view wanted) {
    return any_in_field(R"({"a":[{"b":1},{"b":{"c":"x"}}],"b":9007199254740993})", path,
                        [wanted](std::string_view text) { return text == wanted; })
        .value();
  };
  EXPECT_TRUE(has("a.b", "1") && has("a", "x") && has("b", "9007199254740993"));
  EXPECT_FALSE(has("b", "1") || has("c", "x") || has("a.b.c", "1"));
}

}  // namespace
}  // namespace cairn::schema
