// SPDX-License-Identifier: Apache-2.0
// An Avro schema as a table of types, and its binary encoding to and from JSON. docs/CONSOLE.md has
// the JSON forms. Invariant: every TypeIndex is a valid place in the table; types may be recursive.
// Pure. Owner: the Schema.
#pragma once

#include <cairn/schema/schema.hpp>

#include "exact_json.hpp"

namespace cairn::schema {

enum class AvroKind : std::uint8_t {
  null,
  boolean,
  int32,
  int64,
  float32,
  float64,
  bytes,
  string,
  record,
  enumeration,
  array,
  map,
  choice,  // a union
  fixed,
};

enum class Logical : std::uint8_t { none, decimal, uuid, date, time, timestamp, local_timestamp };

using TypeIndex = std::size_t;

struct AvroField {
  std::string name;
  TypeIndex type = 0;
  std::optional<JsonValue> fallback = {};  // its default
};

struct AvroType {
  AvroKind kind = AvroKind::null;
  std::string name = {};  // the full name, or that of the kind: a union selects a branch by it
  Logical logical = Logical::none;
  int scale = 0;  // the digits after the point, of a decimal or of the seconds
  int precision = 0;
  std::size_t size = 0;  // of a fixed
  std::vector<AvroField> fields = {};
  std::vector<std::string> symbols = {};
  std::vector<TypeIndex> members = {};  // the branches of a union, or the one type of items
};

struct AvroTypes {
  std::vector<AvroType> all;
  TypeIndex root = 0;
};

/// Whether a union has only one branch other than null.
bool has_one_value_type(const AvroTypes& types, const AvroType& choice);

Result<std::string> decode_avro(const AvroTypes& types, BytesView payload, std::size_t most_bytes);
Result<Bytes> encode_avro(const AvroTypes& types, const JsonValue& value);

/// The place of a fault in a record, such as "items[2].price". Steps are added from the inside out.
class FaultPlace {
 public:
  /// Each returns false, for the caller to return.
  bool fail(std::string problem);
  bool within(std::string_view name);
  bool within(std::size_t index);

  std::size_t depth() const { return depth_; }
  std::unexpected<Error> error() const;

 private:
  std::string path_, problem_;
  std::size_t depth_ = 0;
};

// The text of logical types. A value that has none, such as a date after the year 9999, is nothing.
std::optional<std::string> decimal_text(BytesView unscaled, int scale);
/// The shortest two's complement form.
Result<Bytes> parse_decimal(std::string_view text, const AvroType& type);
std::optional<std::string> time_text(std::int64_t value, const AvroType& type);
Result<std::int64_t> parse_time(std::string_view text, const AvroType& type);
std::optional<Bytes> parse_uuid(std::string_view text);

/// Longer decimals are rejected, because their conversion takes quadratic time.
inline constexpr int most_decimal_digits = 300;

}  // namespace cairn::schema
