// SPDX-License-Identifier: Apache-2.0
#include "protobuf_dialect.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <google/protobuf/unknown_field_set.h>

#include <cairn/base/text.hpp>

namespace cairn::schema {
namespace {

using FieldProto = pb::FieldDescriptorProto;

/// A field of google.protobuf.FeatureSet, with the names of its values from 1 on.
struct EditionFeature {
  std::string_view name;
  int number;
  std::array<std::string_view, 3> values;
};

constexpr EditionFeature field_presence{
    "field_presence", 1, {"EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"}};
constexpr EditionFeature list_encoding{"repeated_field_encoding", 3, {"PACKED", "EXPANDED"}};
constexpr EditionFeature message_encoding{"message_encoding", 5, {"LENGTH_PREFIXED", "DELIMITED"}};
constexpr int features_in_file_options = 50, features_in_field_options = 21;

std::string option_name(const pb::UninterpretedOption& option) {
  std::string name;
  for (const auto& part : option.name())
    name += fmt::format("{}{}{}", name.empty() ? "" : ".", part.is_extension() ? "(" : "",
                        part.name_part());
  return name;
}

/// The identifier that a text gives an option; empty if there is none.
std::string written_option(const auto& options, std::string_view name) {
  for (const pb::UninterpretedOption& option : options.uninterpreted_option()) {
    if (option_name(option) == name) return option.identifier_value();
  }
  return "";
}

/// The library may not know the features, so they are read from their bytes.
std::string_view serialized_feature(const pb::Message& options, int place,
                                    const EditionFeature& feature) {
  pb::UnknownFieldSet outer, inner;
  if (!outer.ParseFromString(options.SerializePartialAsString())) return "";
  for (int i = 0; i < outer.field_count(); ++i) {
    const pb::UnknownField& set = outer.field(i);
    if (set.number() != place || set.type() != pb::UnknownField::TYPE_LENGTH_DELIMITED ||
        !inner.ParseFromString(std::string(set.length_delimited())))
      continue;
    for (int j = 0; j < inner.field_count(); ++j) {
      const pb::UnknownField& one = inner.field(j);
      if (one.number() == feature.number && one.type() == pb::UnknownField::TYPE_VARINT &&
          one.varint() - 1 < feature.values.size())
        return feature.values.at(one.varint() - 1);
    }
  }
  return "";
}

/// Empty if the options do not set the feature.
std::string feature_in(const auto& options, int place, const EditionFeature& feature) {
  for (const pb::UninterpretedOption& option : options.uninterpreted_option()) {
    for (const std::string_view value : feature.values) {
      if (!value.empty() && option_name(option) == "features" &&
          option.aggregate_value().contains(fmt::format("{} : {}", feature.name, value)))
        return std::string(value);
    }
  }
  const std::string written = written_option(options, fmt::format("features.{}", feature.name));
  return written.empty() ? std::string(serialized_feature(options, place, feature)) : written;
}

std::string camel_case(std::string_view name) {
  std::string result;
  bool begins_word = false;
  for (const char c : name) {
    if (c != '_') result += begins_word ? text::upper({&c, 1}) : std::string(1, c);
    begins_word = c == '_';
  }
  return result;
}

/// The library would give the value of one such field to the other.
void separate_json_names(pb::DescriptorProto& message) {
  const auto json_name = [](const FieldProto& field) {
    return field.has_json_name() ? field.json_name() : camel_case(field.name());
  };
  std::map<std::string, int> uses;
  for (const FieldProto& field : message.field()) {
    for (const std::string& name : std::set{field.name(), json_name(field)}) ++uses[name];
  }
  auto& fields = *message.mutable_field();
  for (FieldProto& field : fields) {
    if (uses[json_name(field)] > 1) field.set_json_name(field.name());
  }
}

/// From version 22 on, the library rejects names such as KIND_A beside A even in proto2, unless the
/// enum has this option.
void allow_similar_names(pb::EnumOptions& options) {
  const pb::FieldDescriptor* const option =
      pb::EnumOptions::descriptor()->FindFieldByName("deprecated_legacy_json_field_conflicts");
  if (option != nullptr) pb::EnumOptions::GetReflection()->SetBool(&options, option, true);
}

void reduce_enum(pb::EnumDescriptorProto& values) {
  values.clear_options();
  allow_similar_names(*values.mutable_options());
  std::set<int> numbers;
  auto& members = *values.mutable_value();
  for (pb::EnumValueDescriptorProto& value : members) {
    value.clear_options();
    if (!numbers.insert(value.number()).second) values.mutable_options()->set_allow_alias(true);
  }
}

/// Confluent's Java serializer writes a map as a list of a message with the option map_entry.
bool is_map_entry(const pb::DescriptorProto& message, const std::set<std::string>& entry_names) {
  if (message.options().map_entry()) return true;
  return written_option(message.options(), written_map_entry) == "true" &&
         entry_names.contains(message.name()) && message.field_size() == 2 &&
         message.field(0).name() == "key" && message.field(1).name() == "value";
}

void make_map_entry(pb::DescriptorProto& entry) {
  entry.clear_options();
  entry.mutable_options()->set_map_entry(true);
  entry.clear_oneof_decl();
  auto& fields = *entry.mutable_field();
  for (FieldProto& field : fields) {
    field.clear_options();
    field.clear_oneof_index();
    field.clear_proto3_optional();
  }
}

class FileReduction {
 public:
  explicit FileReduction(const pb::FileDescriptorProto& file)
      : is_edition_(file.syntax() == "editions") {
    for (const EditionFeature* feature : {&field_presence, &list_encoding, &message_encoding})
      of_file_[feature->number] = feature_in(file.options(), features_in_file_options, *feature);
  }

  Result<> reduce(pb::DescriptorProto& message) const {
    message.clear_options();
    separate_json_names(message);
    auto& choices = *message.mutable_oneof_decl();
    for (pb::OneofDescriptorProto& choice : choices) choice.clear_options();
    std::ranges::for_each(*message.mutable_enum_type(), reduce_enum);
    std::set<std::string> entry_names;
    auto& fields = *message.mutable_field();
    for (FieldProto& field : fields) {
      if (field.label() == FieldProto::LABEL_REPEATED)
        entry_names.insert(camel_case("_" + field.name()) + "Entry");
      TRY(reduce(field, message));
    }
    auto& nested_types = *message.mutable_nested_type();
    for (pb::DescriptorProto& nested : nested_types) {
      if (is_map_entry(nested, entry_names)) {
        make_map_entry(nested);
      } else {
        TRY(reduce(nested));
      }
    }
    return {};
  }

 private:
  std::string feature_of(const FieldProto& field, const EditionFeature& feature) const {
    if (!is_edition_) return "";
    const std::string own = feature_in(field.options(), features_in_field_options, feature);
    return own.empty() ? of_file_.at(feature.number) : own;
  }

  Result<> reduce(FieldProto& field, pb::DescriptorProto& message) const {
    const bool may_be_message = field.has_type_name() && field.type() != FieldProto::TYPE_ENUM;
    if (may_be_message && feature_of(field, message_encoding) == "DELIMITED") {
      return invalid(fmt::format("field {}: features.message_encoding = DELIMITED is not supported",
                                 field.name()));
    }
    const bool is_list = field.label() == FieldProto::LABEL_REPEATED;
    const std::string presence = feature_of(field, field_presence);
    std::string packed = written_option(field.options(), "packed");
    if (field.options().has_packed()) packed = field.options().packed() ? "true" : "false";
    if (feature_of(field, list_encoding) == "EXPANDED") packed = "false";
    field.clear_options();
    if (is_list && !packed.empty()) field.mutable_options()->set_packed(packed == "true");
    if (!is_edition_ || is_list) return {};
    field.clear_default_value();  // JSON never shows it
    if (presence == "LEGACY_REQUIRED") {
      field.set_label(FieldProto::LABEL_REQUIRED);
    } else if (presence != "IMPLICIT" && !field.has_oneof_index()) {
      // A member of a oneof has explicit presence in every syntax.
      field.set_oneof_index(message.oneof_decl_size());
      message.add_oneof_decl()->set_name(fmt::format("_presence_of_{}", field.name()));
    }
    return {};
  }

  bool is_edition_;
  std::map<int, std::string> of_file_;  // by the number of the feature
};

void convert_message_to_proto2(pb::DescriptorProto& message) {
  auto& fields = *message.mutable_field();
  for (FieldProto& field : fields) {
    field.clear_proto3_optional();
    const bool is_number = !field.has_type_name() && field.type() != FieldProto::TYPE_STRING &&
                           field.type() != FieldProto::TYPE_BYTES;
    if (is_number && field.label() == FieldProto::LABEL_REPEATED && !field.options().has_packed())
      field.mutable_options()->set_packed(true);
  }
  std::ranges::for_each(*message.mutable_nested_type(), convert_message_to_proto2);
}

}  // namespace

Result<> keep_only_encoding(pb::FileDescriptorProto& file) {
  const FileReduction reduction(file);
  file.clear_options();
  std::ranges::for_each(*file.mutable_enum_type(), reduce_enum);
  auto& messages = *file.mutable_message_type();
  for (pb::DescriptorProto& message : messages) {
    TRY(reduction.reduce(message));
  }
  if (file.syntax() == "editions") file.set_syntax("proto3");
  return {};
}

void convert_to_proto2(pb::FileDescriptorProto& file) {
  file.set_syntax("proto2");
  std::ranges::for_each(*file.mutable_message_type(), convert_message_to_proto2);
}

}  // namespace cairn::schema
