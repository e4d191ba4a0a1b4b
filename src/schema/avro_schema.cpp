// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "avro.hpp"
#include "formats.hpp"

namespace cairn::schema {
namespace {

constexpr std::pair<std::string_view, AvroKind> primitive_kinds[] = {
    {"null", AvroKind::null},   {"boolean", AvroKind::boolean}, {"int", AvroKind::int32},
    {"long", AvroKind::int64},  {"float", AvroKind::float32},   {"double", AvroKind::float64},
    {"bytes", AvroKind::bytes}, {"string", AvroKind::string}};

struct TimeType {
  std::string_view name;
  AvroKind kind;
  Logical logical;
  int scale;
};

constexpr TimeType time_types[] = {
    {"date", AvroKind::int32, Logical::date, 0},
    {"time-millis", AvroKind::int32, Logical::time, 3},
    {"time-micros", AvroKind::int64, Logical::time, 6},
    {"timestamp-millis", AvroKind::int64, Logical::timestamp, 3},
    {"timestamp-micros", AvroKind::int64, Logical::timestamp, 6},
    {"timestamp-nanos", AvroKind::int64, Logical::timestamp, 9},
    {"local-timestamp-millis", AvroKind::int64, Logical::local_timestamp, 3},
    {"local-timestamp-micros", AvroKind::int64, Logical::local_timestamp, 6},
    {"local-timestamp-nanos", AvroKind::int64, Logical::local_timestamp, 9}};

/// -1 if the member is not an integer from 0 to INT32_MAX.
int count_member(const JsonValue& object, const std::string& name, int absent) {
  const JsonValue* const member = member_of(object, name);
  if (member == nullptr) return absent;
  const bool fits = member->is_number_unsigned() && member->get<std::uint64_t>() <= INT32_MAX;
  return fits ? member->get<int>() : -1;
}

/// The specification has a logical type that is unknown or invalid ignored.
void add_logical_type(const JsonValue& definition, AvroType& type) {
  constexpr std::size_t uuid_size = 16;
  const std::string name = json_text(definition, "logicalType");
  for (const TimeType& time : time_types) {
    if (time.name == name && time.kind == type.kind)
      std::tie(type.logical, type.scale) = std::tie(time.logical, time.scale);
  }
  const bool is_fixed = type.kind == AvroKind::fixed;
  if (name == "uuid" && (type.kind == AvroKind::string || (is_fixed && type.size == uuid_size)))
    type.logical = Logical::uuid;
  if (name != "decimal" || (type.kind != AvroKind::bytes && !is_fixed)) return;
  type.precision = count_member(definition, "precision", -1);
  type.scale = count_member(definition, "scale", 0);
  if (type.precision > 0 && type.scale >= 0 &&
      type.scale <= std::min(type.precision, most_decimal_digits))
    type.logical = Logical::decimal;
}

class AvroParser {
 public:
  Result<> add_source(const Source& source) {
    TRY(const JsonValue definition,
        parse_exact(as_strict_json(source.text), RepeatedNames::last_counts));
    defined_here_.clear();
    TRY(types_.root, parse(definition, ""));
    return {};
  }

  AvroTypes take() { return std::move(types_); }

 private:
  Result<TypeIndex> add(AvroType type) {
    constexpr std::size_t most_types = 50'000;
    if (types_.all.size() == most_types)
      return invalid(fmt::format("it has more than {} types", most_types));
    types_.all.push_back(std::move(type));
    return types_.all.size() - 1;
  }

  Result<TypeIndex> parse(const JsonValue& definition, const std::string& space) {
    if (definition.is_string()) return parse_name(definition.get<std::string>(), {}, space);
    if (definition.is_array()) return parse_union(definition, space);
    const JsonValue* const type = member_of(definition, "type");
    if (type == nullptr) return invalid("expected a type, found " + describe_value(definition));
    if (!type->is_string()) return parse(*type, space);
    const auto& name = type->get_ref<const std::string&>();
    if (name == "record" || name == "error" || name == "enum" || name == "fixed")
      return parse_named(definition, name, space);
    if (name != "array" && name != "map") return parse_name(name, definition, space);
    const JsonValue* const items = member_of(definition, name == "array" ? "items" : "values");
    if (items == nullptr)
      return invalid(fmt::format("a type {} lacks the type of its items", name));
    TRY(const TypeIndex item, parse(*items, space));
    return add({.kind = name == "array" ? AvroKind::array : AvroKind::map,
                .name = name,
                .members = {item}});
  }

  Result<TypeIndex> parse_name(const std::string& name, const JsonValue& definition,
                               const std::string& space) {
    for (const auto& [primitive, kind] : primitive_kinds) {
      if (name != primitive) continue;
      AvroType type{.kind = kind, .name = name};
      add_logical_type(definition, type);
      return add(std::move(type));
    }
    auto found = named_.find(name.contains('.') || space.empty() ? name : space + "." + name);
    if (found == named_.end()) found = named_.find(name);
    if (found == named_.end()) return invalid(fmt::format("the type {:.200} is not defined", name));
    return found->second;
  }

  Result<TypeIndex> parse_union(const JsonValue& definition, const std::string& space) {
    AvroType type{.kind = AvroKind::choice, .name = "union"};
    std::set<std::string> names;
    for (const JsonValue& branch : definition) {
      TRY(const TypeIndex index, parse(branch, space));
      const AvroType& added = types_.all[index];
      if (added.kind == AvroKind::choice) return invalid("a union contains a union");
      if (!names.insert(added.name).second)
        return invalid(fmt::format("a union has the type {} twice", added.name));
      type.members.push_back(index);
    }
    return add(std::move(type));
  }

  Result<TypeIndex> parse_named(const JsonValue& definition, const std::string& kind,
                                std::string space) {
    constexpr std::size_t longest_name = 500;
    std::string name = json_text(definition, "name");
    if (member_of(definition, "namespace") != nullptr) space = json_text(definition, "namespace");
    if (name.empty() || name.size() + space.size() > longest_name)
      return invalid(fmt::format("a type {} has no name, or one that is too long", kind));
    if (!name.contains('.') && !space.empty()) name = space + "." + name;
    space = name.contains('.') ? name.substr(0, name.rfind('.')) : "";
    // Two references may each contain a type that they share.
    if (!defined_here_.insert(name).second)
      return invalid(fmt::format("the type {} is defined twice", name));
    TRY(const TypeIndex index, add({.kind = AvroKind::record, .name = name}));
    named_[name] = index;
    AvroType type = types_.all[index];
    const Result<> filled = kind == "enum"    ? add_symbols(definition, type)
                            : kind == "fixed" ? add_size(definition, type)
                                              : add_fields(definition, space, type);
    TRY(filled);
    types_.all[index] = std::move(type);
    return index;
  }

  static Result<> add_size(const JsonValue& definition, AvroType& type) {
    const int size = count_member(definition, "size", -1);
    if (size < 0) return invalid(fmt::format("the type {} has no valid size", type.name));
    type.kind = AvroKind::fixed;
    type.size = static_cast<std::size_t>(size);
    add_logical_type(definition, type);
    return {};
  }

  static Result<> add_symbols(const JsonValue& definition, AvroType& type) {
    const JsonValue* const symbols = member_of(definition, "symbols");
    const auto is_text = [](const JsonValue& symbol) { return symbol.is_string(); };
    if (symbols == nullptr || !symbols->is_array() ||
        !std::all_of(symbols->begin(), symbols->end(), is_text))
      return invalid(fmt::format("the enum {} has no list of symbols", type.name));
    type.kind = AvroKind::enumeration;
    for (const JsonValue& symbol : *symbols) type.symbols.push_back(symbol.get<std::string>());
    return {};
  }

  Result<> add_fields(const JsonValue& definition, const std::string& space, AvroType& type) {
    const JsonValue* const fields = member_of(definition, "fields");
    if (fields == nullptr || !fields->is_array())
      return invalid(fmt::format("the record {} has no list of fields", type.name));
    std::set<std::string> names;
    for (const JsonValue& field : *fields) {
      const std::string name = json_text(field, "name");
      if (name.empty() || member_of(field, "type") == nullptr || !names.insert(name).second)
        return invalid(fmt::format("a field of {} lacks a type or a name of its own", type.name));
      TRY(const TypeIndex index, parse(*member_of(field, "type"), space));
      type.fields.push_back({name, index});
      if (const JsonValue* fallback = member_of(field, "default"))
        type.fields.back().fallback.emplace(*fallback);
    }
    return {};
  }

  AvroTypes types_;
  std::map<std::string, TypeIndex> named_;
  std::set<std::string> defined_here_;
};

class AvroSchema final : public Schema {
 public:
  explicit AvroSchema(AvroTypes types) : types_(std::move(types)) {}

  Format format() const override { return Format::avro; }

  Result<std::string> decode(const Framed& framed, std::size_t most_bytes) const override {
    return decode_avro(types_, framed.payload, most_bytes);
  }

  Result<> check_encoding(std::string_view message) const override {
    if (message.empty()) return {};
    return invalid("it is an Avro schema, which has no messages to choose from");
  }

  Result<Bytes> encode(std::string_view json, std::string_view /*message*/) const override {
    TRY(const JsonValue value, parse_exact(json));
    return encode_avro(types_, value);
  }

 private:
  AvroTypes types_;
};

}  // namespace

Parsed parse_avro(std::span<const Source> sources) {
  AvroParser parser;
  for (const Source& source : sources) {
    TRY(parser.add_source(source));
  }
  return std::make_shared<const AvroSchema>(parser.take());
}

bool has_one_value_type(const AvroTypes& types, const AvroType& choice) {
  const auto is_null = [&types](TypeIndex one) { return types.all[one].kind == AvroKind::null; };
  return choice.members.size() == 1 ||
         (choice.members.size() == 2 && std::ranges::any_of(choice.members, is_null));
}

bool FaultPlace::fail(std::string problem) {
  *this = {};
  problem_ = std::move(problem);
  return false;
}

bool FaultPlace::within(std::string_view name) {
  constexpr std::size_t most_named = 12;
  const bool needs_dot = !path_.empty() && !path_.starts_with('[');
  if (++depth_ <= most_named) path_ = fmt::format("{:.100}{}{}", name, needs_dot ? "." : "", path_);
  return false;
}

bool FaultPlace::within(std::size_t index) { return within(fmt::format("[{}]", index)); }

std::unexpected<Error> FaultPlace::error() const {
  return invalid(path_.empty() ? problem_ : fmt::format("field {}: {}", path_, problem_));
}

}  // namespace cairn::schema
