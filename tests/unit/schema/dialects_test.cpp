// SPDX-License-Identifier: Apache-2.0
// Schemas in the forms that registries return and serializers register.
#include <gmock/gmock.h>
#include <google/protobuf/stubs/common.h>
#include <gtest/gtest.h>

#include <cairn/schema/registry_api.hpp>

namespace cairn::schema::dialects_test {

using namespace std::string_literals;
using ::testing::HasSubstr;

class Codec {
 public:
  explicit Codec(std::string text, Format format = Format::protobuf,
                 std::vector<Source> references = {}) {
    references.push_back({"", std::move(text)});
    schema_ = Schema::parse(format, references);
  }

  std::string decoded(const std::string& payload) const {
    if (!schema_) return fmt::format("schema: {}", schema_.error().message());
    const auto json = (*schema_)->decode({.payload = as_bytes(payload)}, 10'000);
    return json ? *json : fmt::format("decode: {}", json.error().message());
  }

  std::string encoded(std::string_view json, std::string_view message = "") const {
    if (!schema_) return fmt::format("schema: {}", schema_.error().message());
    const auto bytes = (*schema_)->encode(json, message);
    return bytes ? std::string(as_text(*bytes))
                 : fmt::format("encode: {}", bytes.error().message());
  }

  void expect_round_trip(std::string_view json) const {
    EXPECT_EQ(decoded(encoded(json)), json) << encoded(json);
  }

 private:
  Result<std::shared_ptr<const Schema>> schema_;
};

constexpr const char* with_map = R"(syntax = "proto3"; package shop; message Order {
    map<string, string> labels = 1; message Line { string article = 1; } message Note { string text = 2; } })";
constexpr const char* with_entry = R"(syntax = "proto3"; package shop; message Order {
    repeated .shop.Order.LabelsEntry labels = 1;
    message LabelsEntry { option map_entry = true; optional string key = 1; optional string value = 2; }
    message Line { string article = 1; } })";

TEST(MessageIndexes, do_not_count_the_entry_of_a_map_in_a_text) {
  const Codec codec(with_map);
  EXPECT_EQ(codec.decoded("\4\0\0\x0a\1x"s), R"({"article":"x"})");
  EXPECT_EQ(codec.decoded("\4\0\2\x12\1x"s), R"({"text":"x"})");
  EXPECT_EQ(codec.encoded(R"({"article":"x"})", "Order.Line"), "\4\0\0\x0a\1x"s);
  EXPECT_THAT(codec.encoded("{}", "Order.LabelsEntry"), HasSubstr("no message"));
}

TEST(MessageIndexes, count_it_if_only_that_reading_fits) {
  const Codec codec(with_map);
  EXPECT_EQ(codec.decoded("\4\0\4\x12\1x"s), R"({"text":"x"})");
  EXPECT_EQ(codec.decoded("\4\0\2\x0a\1x"s), R"({"article":"x"})");
}

TEST(MessageIndexes, count_an_entry_that_is_spelled_out_but_never_name_it) {
  const Codec codec(with_entry);
  EXPECT_EQ(codec.encoded(R"({"article":"x"})", "Order.Line"), "\4\0\2\x0a\1x"s);
  EXPECT_EQ(codec.decoded("\4\0\2\x0a\1x"s), R"({"article":"x"})");
  EXPECT_EQ(codec.decoded("\4\0\0\x0a\1x"s), R"({"article":"x"})");
}

TEST(MessageIndexes, skip_groups_and_follow_a_public_import) {
  EXPECT_EQ(Codec("message M { optional group G = 1 {} message N { optional int32 n = 1; } }")
                .decoded("\4\0\0\x08\1"s),
            R"({"n":1})");
  EXPECT_EQ(Codec("import public 'order.proto';", Format::protobuf, {{"order.proto", with_map}})
                .decoded("\4\0\0\x0a\1x"s),
            R"({"article":"x"})");
}

TEST(ProtobufDialects, an_entry_that_is_spelled_out_makes_a_map) {
  Codec(with_entry).expect_round_trip(R"({"labels":{"colour":"red"}})");
}

TEST(ProtobufDialects, an_edition_decides_presence_and_packing) {
  const Codec codec(R"(edition = "2024"; import option "rules.proto";
      export message Row { reserved old, older; reserved 9 to max;
        int32 kept = 1 [default = 7]; int32 implicit = 2 [features.field_presence = IMPLICIT];
        repeated int32 packed = 3; repeated int32 expanded = 4 [features = { repeated_field_encoding: EXPANDED }];
        local enum State { NEW = 0; } State state = 5; map<string, int32> counts = 6; })");
  EXPECT_EQ(codec.encoded(R"({"kept":0,"implicit":0,"packed":[1],"expanded":[1]})"),
            "\0\x08\0\x1a\1\1\x20\1"s);
  codec.expect_round_trip(R"({"kept":0,"state":7,"counts":{"a":1}})");
  EXPECT_EQ(
      Codec(
          "edition = '2023'; option features.field_presence = IMPLICIT; message M { int32 n = 1; }")
          .encoded(R"({"n":0})"),
      "\0"s);
}

TEST(ProtobufDialects, an_edition_can_have_the_features_of_proto2) {
  const Codec codec(R"(edition = "2023"; option features.enum_type = CLOSED;
      message M { enum E { ONE = 1; } E e = 1 [features.field_presence = LEGACY_REQUIRED]; })");
  codec.expect_round_trip(R"({"e":"ONE"})");
  EXPECT_THAT(codec.decoded("\0"s), HasSubstr("required"));
  EXPECT_THAT(
      Codec("edition = '2023'; message M { M m = 1 [features.message_encoding = DELIMITED]; }")
          .encoded("{}"),
      HasSubstr("field m: features.message_encoding = DELIMITED is not supported"));
}

TEST(ProtobufDialects, names_may_differ_only_in_case_and_underscores) {
  const Codec codec(R"(syntax = "proto3"; message Row {
      int32 user_id = 1; int32 userId = 2; int32 ID = 3; optional int32 id = 4; repeated int32 list = 5;
      enum Kind { option allow_alias = true; KIND_A = 0; A = 1; } Kind kind = 6; })");
  const std::string all = R"({"user_id":1,"userId":2,"ID":3,"id":4,"kind":"A"})";
  EXPECT_EQ(codec.decoded("\0\x08\1\x10\2\x18\3\x20\4\x30\1"s), all);
  codec.expect_round_trip(R"({"user_id":1,"ID":3,"id":4,"kind":"A"})");
#if GOOGLE_PROTOBUF_VERSION < 4022000
  codec.expect_round_trip(all);
#else
  EXPECT_THAT(codec.encoded(all), HasSubstr("confuses it with the field user_id"));
#endif
  EXPECT_EQ(codec.encoded(R"({"list":[1]})"), "\0\x2a\1\1"s);
}

TEST(ProtobufDialects, the_imports_of_confluents_registry_need_no_reference) {
  Codec(
      R"(syntax = "proto3"; import "google/protobuf/api.proto"; import "google/protobuf/type.proto";
      import "confluent/meta.proto"; import "confluent/type/variant.proto";
      message M { google.protobuf.Api api = 1; google.protobuf.Field field = 2; confluent.Meta meta = 3;
                  confluent.type.Variant variant = 4; })")
      .expect_round_trip(
          R"({"api":{"name":"a"},"field":{"number":1},"meta":{"doc":"d"},"variant":{"value":"AA=="}})");
  EXPECT_THAT(
      Codec("syntax = 'proto3'; import 'item.proto'; message M { Item item = 1; }").encoded("{}"),
      HasSubstr("no reference for the imports item.proto"));
}

TEST(ProtobufDialects, an_error_names_the_line_of_the_registered_text) {
  EXPECT_THAT(
      Codec("\xef\xbb\xbf// a\r\nsyntax = 'proto3';\r\n/* b\r\n*/ message M { int32 n = ; }")
          .encoded("{}"),
      HasSubstr("line 4"));
}

TEST(ProtobufDialects, an_any_of_an_unknown_type_is_shown_as_bytes_and_is_not_written) {
  const Codec codec(R"(syntax = "proto3"; import "google/protobuf/any.proto";
      message M { repeated google.protobuf.Any details = 1; int32 n = 2; })");
  const std::string json = codec.decoded("\0\x0a\x08\x0a\3a/B\x12\1\xff\x10\5"s);
  EXPECT_EQ(
      json,
      R"({"details":[{"@type":"type.googleapis.com/cairn.UnknownType","type_url":"a/B","value":"/w=="}],"n":5})");
  EXPECT_THAT(codec.encoded(json), HasSubstr("lacks the type"));
}

TEST(AvroDialects, a_schema_is_read_as_leniently_as_registries_read_it) {
  for (const char* extra :
       {"/* licence */ \"doc\": \"a // b\" // c\n", R"("default": NaN)", R"("default": -Infinity)",
        R"("doc": "a", "doc": "b")", "\"doc\": \"a\n\tb\"", R"("doc": "\ud83d \ud83d\ude00")",
        R"('doc': 'it\'s "x"',)"}) {
    const std::string text = fmt::format(
        R"(/* c */ {{"type":"record","name":"R","fields":[{{"name":"rate","type":"double",{}}}]}};)",
        extra);
    Codec(text, Format::avro).expect_round_trip(R"({"rate":0.5})");
  }
  const Codec codec(
      R"({"type":"record","name":"R","fields":[{"name":"r","type":"float","default":NaN}]})",
      Format::avro);
  EXPECT_EQ(codec.decoded(codec.encoded("{}")), R"({"r":"NaN"})");
  EXPECT_THAT(Codec(R"({"type": /* open)", Format::avro).encoded("1"), HasSubstr("not JSON"));
}

TEST(AvroDialects, the_bytes_of_a_decimal_are_not_taken_for_its_digits) {
  const Codec codec(R"(["null",{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}])",
                    Format::avro);
  EXPECT_THAT(codec.encoded(R"({"bytes":"1"})"), HasSubstr("a decimal with a point"));
  for (const char* json : {R"({"bytes":"1.0"})", R"({"bytes":1})", R"("1")"})
    EXPECT_EQ(codec.decoded(codec.encoded(json)), R"("1.00")") << json;
}

TEST(AvroDialects, a_uuid_may_lack_its_hyphens) {
  const Codec codec(R"({"type":"string","logicalType":"uuid"})", Format::avro);
  codec.expect_round_trip(R"("0123456789abcdef0123456789ABCDEF")");
  EXPECT_THAT(codec.encoded(R"("0123")"), HasSubstr("a UUID"));
}

TEST(Subjects, belong_to_one_topic_and_part) {
  for (const char* subject : {"orders-key", ":.eu:orders-key", "orders-shop.Key"})
    EXPECT_TRUE(is_subject_of(subject, "orders", Part::key)) << subject;
  for (const char* subject :
       {"orders-value", "orders-eu-key", "orders-eu-shop.Key", "shop.Key", "orders", ":."})
    EXPECT_FALSE(is_subject_of(subject, "orders", Part::key)) << subject;
}

TEST(Subjects, of_references_inherit_the_context) {
  EXPECT_EQ(in_context_of(":.eu:orders-value", "money"), ":.eu:money");
  EXPECT_EQ(in_context_of(":.eu:orders-value", ":.:money"), ":.:money");
  EXPECT_EQ(in_context_of("orders-value", "money"), "money");
}

}  // namespace cairn::schema::dialects_test
