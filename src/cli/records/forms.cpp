// SPDX-License-Identifier: Apache-2.0
#include "forms.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/schema/framing.hpp>
#include <cairn/security/digests.hpp>

namespace cairn::cli {
namespace {

struct FormName {
  std::string_view name;
  std::size_t size = 0;  // 0: any
};

/// In the order of Form. The numbers have the names of Kafka's serializers.
constexpr std::array<FormName, 11> form_names{{{"auto"},
                                               {"schema"},
                                               {"bytes"},
                                               {"hex"},
                                               {"base64"},
                                               {"short", 2},
                                               {"int", 4},
                                               {"long", 8},
                                               {"float", 4},
                                               {"double", 8},
                                               {"uuid", 16}}};

const FormName& entry_of(Form form) { return form_names.at(static_cast<std::size_t>(form)); }

template <class Number, class Bits = Number>
std::string number_in(BytesView bytes) {
  return fmt::format("{}", std::bit_cast<Number>(load_big_endian<Bits>(bytes.data())));
}

template <class Number, class Bits = Number>
std::optional<Bytes> bytes_of_number(std::string_view text) {
  const std::optional<Number> number = text::number<Number>(text);
  if (!number) return std::nullopt;
  Bytes bytes(sizeof(Bits));
  store_big_endian(bytes.data(), std::bit_cast<Bits>(*number));
  return bytes;
}

std::optional<Bytes> bytes_of_hex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  Bytes bytes;
  for (std::size_t at = 0; at < digits.size(); at += 2) {
    const auto byte = text::number<std::uint8_t>(digits.substr(at, 2), 16);
    if (!byte) return std::nullopt;
    bytes.push_back(static_cast<std::byte>(*byte));
  }
  return bytes;
}

std::optional<Bytes> bytes_of_uuid(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  auto bytes = bytes_of_hex(digits);
  return bytes && bytes->size() == entry_of(Form::uuid).size ? bytes : std::nullopt;
}

std::optional<Bytes> read_form(Form form, std::string_view text) {
  switch (form) {
    case Form::base64:
      return security::from_base64(text);
    case Form::int16:
      return bytes_of_number<std::int16_t>(text);
    case Form::int32:
      return bytes_of_number<std::int32_t>(text);
    case Form::int64:
      return bytes_of_number<std::int64_t>(text);
    case Form::float32:
      return bytes_of_number<float, std::uint32_t>(text);
    case Form::float64:
      return bytes_of_number<double, std::uint64_t>(text);
    case Form::uuid:
      return bytes_of_uuid(text);
    default:
      return bytes_of_hex(text);
  }
}

void add_form_option(CLI::App& command, const std::string& part, Form& form, Forms::Use use) {
  const bool consumes = use == Forms::Use::consume;
  const Form first = consumes ? Form::guessed : Form::bytes;
  std::vector<std::string> names;
  for (const FormName& one : std::span(form_names).subspan(static_cast<std::size_t>(first)))
    names.emplace_back(one.name);
  const auto set = [&form](const std::string& name) { form = form_named(name); };
  const std::string help =
      consumes ? fmt::format(
                     "How to print each {}: as a number of Kafka's serializers, as text, or with "
                     "its schema; "
                     "auto prints the bytes, unless --schema-registry has their schema",
                     part)
               : fmt::format(
                     "How to write each {}: as a number of Kafka's serializers, or as the bytes "
                     "that the text stands for",
                     part);
  command.add_option_function<std::string>(fmt::format("--{}-form", part), set, help)
      ->check(CLI::IsMember(names))
      ->default_str(names.front());
}

}  // namespace

std::string_view to_string(Form form) { return entry_of(form).name; }

Form form_named(std::string_view name) {
  const auto* const found = std::ranges::find(form_names, name, &FormName::name);
  return found == form_names.end() ? Form::guessed : static_cast<Form>(found - form_names.begin());
}

bool is_converted(Form form) { return form > Form::bytes; }

bool is_json_number(Form form, std::string_view text) {
  // JSON has no "nan" and no "inf".
  return form >= Form::int16 && form <= Form::float64 && !text.contains('n');
}

Result<std::string> text_in_form(Form form, BytesView bytes) {
  const FormName& entry = entry_of(form);
  if (entry.size != 0 && bytes.size() != entry.size)
    return invalid(
        fmt::format("the form {} has {} bytes, not {}", entry.name, entry.size, bytes.size()));
  switch (form) {
    case Form::base64:
      return security::to_base64(bytes);
    case Form::int16:
      return number_in<std::int16_t>(bytes);
    case Form::int32:
      return number_in<std::int32_t>(bytes);
    case Form::int64:
      return number_in<std::int64_t>(bytes);
    case Form::float32:
      return number_in<float, std::uint32_t>(bytes);
    case Form::float64:
      return number_in<double, std::uint64_t>(bytes);
    case Form::uuid:
      return schema::uuid_text(bytes);
    default:
      break;
  }
  std::string hex;
  for (const std::byte byte : bytes) hex += fmt::format("{:02x}", std::to_integer<unsigned>(byte));
  return hex;
}

Result<Bytes> bytes_in_form(Form form, std::string_view text) {
  auto bytes = read_form(form, text::trim(text));
  if (bytes) return *std::move(bytes);
  return invalid(fmt::format("'{:.60}' does not have the form {}", text, to_string(form)));
}

void Forms::declare(CLI::App& command, Use use) {
  add_form_option(command, "key", key, use);
  add_form_option(command, "value", value, use);
}

}  // namespace cairn::cli
