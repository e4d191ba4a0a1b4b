// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <bit>
#include <limits>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/base/text_encoding.hpp>
#include <cairn/base/varint.hpp>

#include "avro.hpp"

namespace cairn::schema {
namespace {

/// Some producers leave the hyphens out, and their records must be accepted as they are printed.
bool is_uuid_text(std::string_view text) {
  constexpr std::size_t digits = 32;
  return parse_uuid(text) ||
         (text.size() == digits &&
          text.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos);
}

/// Avro's own JSON encoding names a union's branch, and writes a decimal as its bytes.
bool may_be_bytes_of_decimal(const AvroType& type, const JsonValue& named) {
  return type.logical == Logical::decimal && type.scale > 0 && named.is_string() &&
         !named.get_ref<const std::string&>().contains('.');
}

class AvroEncoder {
 public:
  explicit AvroEncoder(const AvroTypes& types) : types_(types) {}

  Result<Bytes> run(const JsonValue& value) {
    const AvroType& root = types_.all[types_.root];
    // Confluent's serializers write a record of the type bytes without its length.
    if (root.kind == AvroKind::bytes) {
      auto bytes = bytes_of(root, {value});
      return bytes ? Result<Bytes>(*std::move(bytes)) : place_.error();
    }
    const bool is_written = write(types_.root, {value});
    if (is_exhausted())
      return invalid("the record is too large, or its unions have too many possible readings");
    if (!is_written) return place_.error();
    return std::move(out_);
  }

 private:
  struct Input {
    const JsonValue& value;
    std::size_t depth = 0;
    bool is_default = false;  // it is in Avro's own JSON form, without the text of logical types

    Input inner(const JsonValue& of) const { return {of, depth + 1, is_default}; }
  };

  /// Trying the branches of nested unions, and filling in nested defaults, can take exponential
  /// time.
  bool is_exhausted() const {
    constexpr std::size_t most_steps = 20'000'000, most_bytes = std::size_t{256} << 20;
    return steps_ > most_steps || out_.size() > most_bytes;
  }

  bool expect(std::string_view wanted, const JsonValue& found) {
    steps_ += 100;  // the text costs as much as many values
    return place_.fail(fmt::format("expected {}, found {}", wanted, describe_value(found)));
  }

  bool write(TypeIndex index, const Input& input) {
    ++steps_;
    if (is_exhausted()) return false;
    if (input.depth > deepest_nesting) return place_.fail("the defaults are nested too deeply");
    const AvroType& type = types_.all[index];
    const JsonValue& value = input.value;
    switch (type.kind) {
      case AvroKind::null:
        return value.is_null() || expect("null", value);
      case AvroKind::boolean:
        if (!value.is_boolean()) return expect("true or false", value);
        out_.push_back(static_cast<std::byte>(value.get<bool>()));
        return true;
      case AvroKind::int32:
      case AvroKind::int64:
        return write_integer(type, value);
      case AvroKind::float32:
        return write_real<float, std::uint32_t>(type, value);
      case AvroKind::float64:
        return write_real<double, std::uint64_t>(type, value);
      case AvroKind::bytes:
      case AvroKind::fixed:
        return write_bytes(type, input);
      case AvroKind::string:
        return write_string(type, input);
      case AvroKind::enumeration:
        return write_symbol(type, value);
      case AvroKind::record:
        return write_record(type, input);
      case AvroKind::array:
      case AvroKind::map:
        return write_items(type, input);
      case AvroKind::choice:
        break;
    }
    return write_union(type, input);
  }

  void write_sized(BytesView bytes) {
    append_varint(out_, std::ssize(bytes));
    append(out_, bytes);
    steps_ += bytes.size() / 64;
  }

  bool write_integer(const AvroType& type, const JsonValue& value) {
    std::optional<std::int64_t> number;
    if (value.is_string() && type.logical != Logical::none) {
      const auto parsed = parse_time(value.get_ref<const std::string&>(), type);
      if (!parsed) return expect(parsed.error().message(), value);
      number = *parsed;
    } else if (value.is_number_integer()) {
      number = text::number<std::int64_t>(value.dump());
    }
    const bool is_long = type.kind == AvroKind::int64;
    if (!number || (!is_long && !std::in_range<std::int32_t>(*number)))
      return expect(is_long ? "an integer of 64 bits" : "an integer of 32 bits", value);
    append_varint(out_, *number);
    return true;
  }

  template <class Real, class Bits>
  bool write_real(const AvroType& type, const JsonValue& value) {
    using Limits = std::numeric_limits<Real>;
    std::optional<Real> number = text::number<Real>(number_text(value).value_or(""));
    // from_chars rejects a number that is too small for the type, or has lost precision near zero.
    const auto wide =
        number ? std::nullopt : text::number<long double>(number_text(value).value_or(""));
    if (wide && *wide > -1 && *wide < 1) number = static_cast<Real>(*wide);
    if (value == "NaN") number = Limits::quiet_NaN();
    if (value == "Infinity") number = Limits::infinity();
    if (value == "-Infinity") number = -Limits::infinity();
    if (!number) return expect("a number that fits a " + type.name, value);
    out_.resize(out_.size() + sizeof(Bits));
    store_big_endian(&out_[out_.size() - sizeof(Bits)],
                     std::byteswap(std::bit_cast<Bits>(*number)));
    return true;
  }

  bool write_string(const AvroType& type, const Input& input) {
    if (!input.value.is_string()) return expect("a string", input.value);
    const auto& text = input.value.get_ref<const std::string&>();
    if (type.logical == Logical::uuid && !input.is_default && !is_uuid_text(text))
      return expect("a UUID", input.value);
    write_sized(as_bytes(text));
    return true;
  }

  std::optional<Bytes> decimal_of(const AvroType& type, const JsonValue& value) {
    const auto parsed = parse_decimal(
        value.is_string() ? value.get<std::string>() : number_text(value).value_or(""), type);
    if (parsed) return *parsed;
    expect(parsed.error().message(), value);
    return std::nullopt;
  }

  std::optional<Bytes> bytes_of(const AvroType& type, const Input& input) {
    const JsonValue& value = input.value;
    if (type.logical == Logical::decimal && !input.is_default) return decimal_of(type, value);
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    steps_ += text.size() / 8;
    if (type.logical == Logical::uuid && !input.is_default) {
      auto uuid = parse_uuid(text);
      if (!uuid) expect("a UUID", value);
      return uuid;
    }
    const std::u32string characters = code_points(text);
    if (!value.is_string() ||
        std::ranges::any_of(characters, [](char32_t c) { return c > 0xff; })) {
      expect(R"(a string of the characters \u0000 to \u00ff, one for each byte)", value);
      return std::nullopt;
    }
    Bytes bytes;
    for (const char32_t c : characters) bytes.push_back(static_cast<std::byte>(c));
    return bytes;
  }

  bool write_bytes(const AvroType& type, const Input& input) {
    auto bytes = bytes_of(type, input);
    if (!bytes) return false;
    if (type.kind == AvroKind::bytes) {
      write_sized(*bytes);
      return true;
    }
    const bool is_number = type.logical == Logical::decimal && !input.is_default;
    if (is_number && bytes->size() < type.size && type.size <= most_decimal_digits) {
      const bool is_negative = bytes->front() >= std::byte{0x80};
      bytes->insert(bytes->begin(), type.size - bytes->size(),
                    is_negative ? std::byte{0xff} : std::byte{0});
    }
    if (bytes->size() != type.size)
      return expect(fmt::format("a value of {} bytes", type.size), input.value);
    append(out_, *bytes);
    return true;
  }

  bool write_symbol(const AvroType& type, const JsonValue& value) {
    const auto found = value.is_string()
                           ? std::ranges::find(type.symbols, value.get_ref<const std::string&>())
                           : type.symbols.end();
    steps_ += type.symbols.size() / 16;
    if (found == type.symbols.end()) return expect("a symbol of the enum " + type.name, value);
    append_varint(out_, found - type.symbols.begin());
    return true;
  }

  bool write_record(const AvroType& type, const Input& input) {
    if (!input.value.is_object()) return expect("an object of the type " + type.name, input.value);
    const auto is_given = [&](const AvroField& field) { return input.value.contains(field.name); };
    steps_ += type.fields.size();
    // A misspelled name explains more than the field that it leaves missing.
    if (std::cmp_less(std::ranges::count_if(type.fields, is_given), input.value.size()))
      return reject_unknown_field(type, input.value);
    for (const AvroField& field : type.fields) {
      const JsonValue* const given = member_of(input.value, field.name);
      const bool is_written = given != nullptr ? write(field.type, input.inner(*given))
                              : field.fallback
                                  ? write(field.type, {*field.fallback, input.depth + 1, true})
                                  : place_.fail("it is missing, and has no default");
      if (!is_written) return place_.within(field.name);
    }
    return true;
  }

  bool reject_unknown_field(const AvroType& type, const JsonValue& object) {
    auto member = object.begin();
    while (std::ranges::count(type.fields, member.key(), &AvroField::name) > 0) ++member;
    steps_ += 100;
    place_.fail(fmt::format("the record {} has no such field", type.name));
    return place_.within(member.key());
  }

  bool write_items(const AvroType& type, const Input& input) {
    const bool is_map = type.kind == AvroKind::map;
    const JsonValue& items = input.value;
    if (is_map ? !items.is_object() : !items.is_array())
      return expect(is_map ? "an object" : "an array", items);
    if (!items.empty()) append_varint(out_, static_cast<std::int64_t>(items.size()));
    std::size_t index = 0;
    for (auto item = items.begin(); item != items.end(); ++item, ++index) {
      if (is_map) write_sized(as_bytes(item.key()));
      if (!write(type.members.front(), input.inner(*item)))
        return is_map ? place_.within(item.key()) : place_.within(index);
    }
    append_varint(out_, 0);
    return true;
  }

  /// The places of a union's branches, each with the value that it would take, in the order in
  /// which they are tried: a branch that the value names, and then those that round it least.
  std::vector<std::pair<std::size_t, const JsonValue*>> readings_of(const AvroType& type,
                                                                    const Input& input) const {
    const JsonValue& value = input.value;
    const bool may_name = !input.is_default && value.is_object() && value.size() == 1;
    std::vector<std::tuple<int, std::size_t, const JsonValue*>> ranked;
    for (std::size_t i = 0; i < type.members.size(); ++i) {
      const AvroType& branch = types_.all[type.members[i]];
      if (value.is_null() != (branch.kind == AvroKind::null)) continue;
      const bool holds_object = branch.kind == AvroKind::map || branch.kind == AvroKind::record;
      // Decoding writes the only branch beside null without its name.
      const bool is_bare_first = holds_object && has_one_value_type(types_, type);
      if (may_name && names_branch(value.begin().key(), branch))
        ranked.emplace_back(is_bare_first ? 4 : 0, i, &*value.begin());
      const bool is_real = branch.kind == AvroKind::float32 || branch.kind == AvroKind::float64;
      ranked.emplace_back(input.is_default || !is_real       ? 1
                          : branch.kind == AvroKind::float64 ? 2
                                                             : 3,
                          i, &value);
    }
    std::ranges::sort(
        ranked, {}, [](const auto& one) { return std::pair(std::get<0>(one), std::get<1>(one)); });
    std::vector<std::pair<std::size_t, const JsonValue*>> readings;
    readings.reserve(ranked.size());
    for (const auto& [rank, place, taken] : ranked) readings.emplace_back(place, taken);
    return readings;
  }

  static bool names_branch(const std::string& name, const AvroType& branch) {
    return name == branch.name || branch.name.ends_with("." + name);
  }

  bool write_union(const AvroType& type, const Input& input) {
    const std::size_t start = out_.size();
    const auto readings = readings_of(type, input);
    steps_ += type.members.size();
    std::optional<FaultPlace> closest;
    for (const auto& [place, value] : readings) {
      if (value != &input.value && may_be_bytes_of_decimal(types_.all[type.members[place]], *value))
        return expect("a decimal with a point, and not its bytes as in Avro's JSON encoding",
                      *value);
      append_varint(out_, static_cast<std::int64_t>(place));
      if (write(type.members[place], {*value, input.depth, input.is_default})) return true;
      out_.resize(start);
      if (is_exhausted()) return false;
      if (!closest || place_.depth() > closest->depth()) closest = place_;
    }
    const bool has_meant_one = closest && (readings.size() == 1 || closest->depth() > 0 ||
                                           readings.front().second != &input.value);
    if (!has_meant_one)
      return expect("one of the union's types " + branch_names(type), input.value);
    place_ = *std::move(closest);
    return false;
  }

  std::string branch_names(const AvroType& type) const {
    constexpr std::size_t longest = 200;
    std::string names;
    for (const TypeIndex branch : type.members) {
      if (names.size() < longest) names += (names.empty() ? "" : ", ") + types_.all[branch].name;
    }
    return "(" + names + ")";
  }

  const AvroTypes& types_;
  Bytes out_;
  FaultPlace place_;
  std::size_t steps_ = 0;
};

}  // namespace

Result<Bytes> encode_avro(const AvroTypes& types, const JsonValue& value) {
  return AvroEncoder(types).run(value);
}

}  // namespace cairn::schema
