// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "formats.hpp"
#include "protobuf_files.hpp"

namespace cairn::schema {
namespace {

using Wire = pb::internal::WireFormatLite;

class CostMeter {
 public:
  explicit CostMeter(std::size_t most_bytes) : most_bytes_(most_bytes) {}

  Result<> add_message(const pb::Descriptor& type, std::string_view bytes, int depth) {
    constexpr int deepest_message = 60;  // the library's conversion to JSON stops at 64
    constexpr std::size_t bytes_per_message = 64, bytes_per_field = 16;
    if (depth > deepest_message)
      return invalid(fmt::format("it is nested more than {} levels deep", deepest_message));
    if (std::string_view(type.full_name()).starts_with("google.protobuf.") &&
        !std::string_view(type.file()->name()).starts_with("google/protobuf/"))
      return invalid("the schema redefines a type of the package google.protobuf");
    TRY(add(bytes_per_message + bytes_per_field * static_cast<std::size_t>(type.field_count())));
    pb::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
    std::string_view url, packed;
    std::set<int> messages;
    while (const std::uint32_t tag = input.ReadTag()) {
      const pb::FieldDescriptor* const field = type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
      if (Wire::GetTagWireType(tag) == Wire::WIRETYPE_START_GROUP)
        return invalid("it has a Protobuf group, which has no JSON form");
      TRY(const std::string_view content, take_field(input, tag, bytes));
      fit_.has_unknown_field |= field == nullptr;
      if (field == nullptr) continue;
      TRY(check_wire_type(*field, tag));
      if (field->message_type() != nullptr && !field->is_repeated())
        has_merge_ |= !messages.insert(field->number()).second;
      TRY(add_field(*field, content, depth));
      if (Wire::GetTagWireType(tag) == Wire::WIRETYPE_LENGTH_DELIMITED)
        (field->number() == 1 ? url : packed) = content;
    }
    if (type.full_name() != "google.protobuf.Any") return {};
    has_any_ = true;
    if (const pb::Descriptor* const inner = type_of_url(type, url))
      return add_message(*inner, packed, depth + 1);
    fit_.has_unknown_type = true;
    return {};
  }

  /// The parser merges the parts of a message, which can give an Any a type that was not measured.
  Result<MessageFit> finish() const {
    if (has_merge_ && has_any_) return invalid("it has an Any, and a message in several parts");
    return fit_;
  }

 private:
  /// The library would take such a field for an unknown one, and leave it out.
  static Result<> check_wire_type(const pb::FieldDescriptor& field, std::uint32_t tag) {
    const Wire::WireType found = Wire::GetTagWireType(tag);
    if (found == Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field.type())) ||
        (field.is_packable() && found == Wire::WIRETYPE_LENGTH_DELIMITED))
      return {};
    return invalid(
        fmt::format("field {}: it was written with another type", std::string(field.name())));
  }

  /// The content of a field with a length; empty for other fields.
  static Result<std::string_view> take_field(pb::io::CodedInputStream& input, std::uint32_t tag,
                                             std::string_view bytes) {
    int size = 0;
    const bool has_length = Wire::GetTagWireType(tag) == Wire::WIRETYPE_LENGTH_DELIMITED;
    if (has_length ? !input.ReadVarintSizeAsInt(&size) || !input.Skip(size)
                   : !Wire::SkipField(&input, tag))
      return invalid("it is not a valid Protobuf message");
    return bytes.substr(static_cast<std::size_t>(input.CurrentPosition() - size),
                        static_cast<std::size_t>(size));
  }

  Result<> add_field(const pb::FieldDescriptor& field, std::string_view content, int depth) {
    TRY(add(field.name().size()));
    if (field.message_type() != nullptr)
      return add_message(*field.message_type(), content, depth + 1);
    if (field.enum_type() == nullptr) return add(content.size());
    // Each byte of a packed list can become the longest name, which is searched among all names.
    const pb::EnumDescriptor& values = *field.enum_type();
    const auto [known, is_new] = enum_costs_.try_emplace(std::string(values.full_name()), 0);
    for (int i = 0; is_new && i < values.value_count(); ++i)
      known->second = std::max(known->second, values.value(i)->name().size());
    const std::size_t each = known->second + static_cast<std::size_t>(values.value_count()) / 16;
    return add(std::max<std::size_t>(content.size(), 1) * each);
  }

  Result<> add(std::size_t bytes) {
    constexpr std::size_t memory_per_output_byte = 8;
    cost_ += bytes;
    if (cost_ > most_bytes_ * memory_per_output_byte) return too_much_output(most_bytes_);
    return {};
  }

  std::size_t most_bytes_, cost_ = 0;
  MessageFit fit_;
  bool has_merge_ = false, has_any_ = false;
  std::map<std::string, std::size_t> enum_costs_;
};

}  // namespace

Result<MessageFit> check_message_cost(const pb::Descriptor& type, BytesView bytes,
                                      std::size_t most_bytes) {
  if (bytes.size() > most_bytes) return too_much_output(most_bytes);
  CostMeter meter(most_bytes);
  TRY(meter.add_message(type, as_text(bytes), 0));
  return meter.finish();
}

}  // namespace cairn::schema
