// SPDX-License-Identifier: Apache-2.0
// Finds the JSON that libprotobuf would alter without an error. It leaves all other faults to the
// library.
#include <cmath>
#include <set>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "protobuf_files.hpp"

namespace cairn::schema {
namespace {

using Field = pb::FieldDescriptor;

Result<> check_fields(const pb::Descriptor& type, const JsonValue& value, const std::string& path);

std::unexpected<Error> wrong_at(const std::string& path, std::string_view why) {
  return invalid(fmt::format("field {:.200}: {}", path, why));
}

bool is_integer(const Field& field) {
  const Field::CppType type = field.cpp_type();
  return type == Field::CPPTYPE_INT32 || type == Field::CPPTYPE_UINT32 ||
         type == Field::CPPTYPE_INT64 || type == Field::CPPTYPE_UINT64;
}

bool is_plain_integer(const std::string& text) {
  return fmt::format("{}", text::number<std::int64_t>(text).value_or(0)) == text ||
         fmt::format("{}", text::number<std::uint64_t>(text).value_or(0)) == text;
}

bool has_type(const Field& field, std::string_view name) {
  return field.message_type() != nullptr &&
         std::string_view(field.message_type()->full_name()) == name;
}

/// The library reads any other form of an integer as a double.
Result<> check_integer(const JsonValue& value, const std::string& path) {
  constexpr double largest_exact = 0x1p53;
  const std::string text =
      value.is_string() ? value.get<std::string>() : number_text(value).value_or("0");
  if (is_plain_integer(text) || std::abs(text::number<double>(text).value_or(0)) < largest_exact)
    return {};
  return wrong_at(path, "expected an integer of at most 64 bits, without a point or an exponent");
}

Result<> check_message(const pb::Descriptor& type, const JsonValue& value,
                       const std::string& path) {
  constexpr std::size_t most_fraction_digits = 9;
  const std::string_view name = type.full_name();
  if (!name.starts_with("google.protobuf.")) return check_fields(type, value, path);
  if (name.ends_with("Int64Value")) return check_integer(value, path);
  if (name.ends_with(".Any")) {
    const std::string url = json_text(value, "@type");
    if (url == unknown_type_url) return wrong_at(path, "the schema lacks the type of this Any");
    const pb::Descriptor* const inner = type_of_url(type, url);
    const JsonValue* const content =
        url.contains("/google.protobuf.") ? member_of(value, "value") : &value;
    if (inner == nullptr || content == nullptr || (inner == &type && content == &value)) return {};
    return check_message(*inner, *content, path);
  }
  if (!value.is_string() || !(name.ends_with(".Timestamp") || name.ends_with(".Duration")))
    return {};
  const auto& text = value.get_ref<const std::string&>();
  const std::size_t point = text.find('.');
  if (point == std::string::npos ||
      text.find_first_not_of("0123456789", point + 1) <= point + 1 + most_fraction_digits)
    return {};
  return wrong_at(path, "expected at most nine digits after the point");
}

Result<> check_one(const Field& field, const JsonValue& value, const std::string& path) {
  if (field.message_type() != nullptr) return check_message(*field.message_type(), value, path);
  return is_integer(field) ? check_integer(value, path) : Result<>{};
}

/// Of a list or a map.
Result<> check_item(const Field& field, const JsonValue& item, const std::string& path) {
  if (has_type(field, "google.protobuf.Value")) return {};
  if (item.is_null()) return wrong_at(path, "a list or a map cannot hold null");
  if (item.is_array() && !has_type(field, "google.protobuf.ListValue"))
    return wrong_at(path, "a list or a map cannot hold a list");
  return check_one(field, item, path);
}

Result<> check_field(const Field& field, const JsonValue& value, const std::string& path) {
  if (field.is_map() && value.is_object()) {
    const Field* const keys = field.message_type()->FindFieldByNumber(1);
    const Field* const values = field.message_type()->FindFieldByNumber(2);
    for (const auto& [key, item] : value.items()) {
      if (is_integer(*keys) && !is_plain_integer(key))
        return wrong_at(path, "expected keys that are plain integers");
      TRY(check_item(*values, item, fmt::format("{}.{:.200}", path, key)));
    }
    return {};
  }
  if (!field.is_repeated() || !value.is_array()) return check_one(field, value, path);
  for (std::size_t i = 0; i < value.size(); ++i) {
    TRY(check_item(field, value[i], fmt::format("{}[{}]", path, i)));
  }
  return {};
}

/// From version 22 on, the library takes `userId` for the field user_id, even if another field has
/// that name.
Result<> check_name(const Field& field, const std::string& name, const std::string& path) {
  constexpr bool prefers_camel_case = GOOGLE_PROTOBUF_VERSION >= 4022000;
  const Field* const other = field.containing_type()->FindFieldByCamelcaseName(name);
  if (!prefers_camel_case || other == nullptr || other == &field) return {};
  return wrong_at(path, fmt::format("this build's libprotobuf confuses it with the field {}; use a "
                                    "build with libprotobuf 3.21, such as the Debian package",
                                    std::string(other->name())));
}

Result<> check_fields(const pb::Descriptor& type, const JsonValue& value, const std::string& path) {
  if (!value.is_object()) return {};
  std::set<int> seen;
  for (const auto& [name, member] : value.items()) {
    const Field* field = type.FindFieldByName(name);
    for (int i = 0; field == nullptr && i < type.field_count(); ++i) {
      if (type.field(i)->json_name() == name) field = type.field(i);
    }
    if (field == nullptr) continue;
    const std::string place = path.empty() ? name : fmt::format("{}.{}", path, name);
    if (!seen.insert(field->number()).second) return wrong_at(place, "it is given under two names");
    TRY(check_name(*field, name, place));
    TRY(check_field(*field, member, place));
  }
  return {};
}

}  // namespace

Result<> check_message_input(const pb::Descriptor& type, const JsonValue& value) {
  return check_message(type, value, "");
}

}  // namespace cairn::schema
