// SPDX-License-Identifier: Apache-2.0
#include "protobuf_files.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <cairn/security/digests.hpp>

#include "protobuf_dialect.hpp"

namespace cairn::schema {
namespace {

constexpr std::size_t longest_identifier = 200, most_messages = 2'000, most_elements = 30'000;

const pb::FileDescriptor* well_known_file(const std::string& name) {
  for (const pb::Descriptor* type :
       {pb::Any::descriptor(), pb::Api::descriptor(), pb::Duration::descriptor(),
        pb::Empty::descriptor(), pb::FieldMask::descriptor(), pb::SourceContext::descriptor(),
        pb::Struct::descriptor(), pb::Timestamp::descriptor(), pb::Type::descriptor(),
        pb::BoolValue::descriptor(), pb::FileDescriptorProto::descriptor()}) {
    if (type->file()->name() == name) return type->file();
  }
  return nullptr;
}

class FileBuilder {
 public:
  explicit FileBuilder(pb::DescriptorPool& pool) : pool_(pool) {}

  /// A registry returns .proto text, or a serialized FileDescriptorProto in Base64.
  Result<const pb::FileDescriptor*> add(const std::string& name, const std::string& text) {
    pb::FileDescriptorProto file;
    const auto bytes = security::from_base64(text);
    if (!bytes) {
      TRY(parse_proto_text(text, file));
    } else if (!file.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) {
      return invalid("it is neither .proto text nor a serialized descriptor");
    }
    file.set_name(name);
    TRY(simplify(file, 0));
    for (int i = 0; !bytes && i < file.message_type_size(); ++i)
      note_generated(file.message_type(i), file.package());
    TRY(keep_only_encoding(file));
    for (const std::string& import : file.dependency()) {
      TRY(add_import(import));
    }
    auto built = build(file);
    if (built || file.syntax() != "proto3") return built;
    convert_to_proto2(file);
    return build(file);
  }

  /// A file that is not known is taken to be empty: many are imported only for their options.
  Result<> add_import(const std::string& name) {
    if (pool_.FindFileByName(name) != nullptr) return {};
    if (++elements_ > most_elements) return invalid("it has too many imports");
    if (const std::string text = common_file(name); !text.empty()) {
      TRY(add(name, text));
      return {};
    }
    pb::FileDescriptorProto file;
    if (const pb::FileDescriptor* known = well_known_file(name)) {
      known->CopyTo(&file);
    } else {
      unknown_imports_ += fmt::format("{}{:.100}", unknown_imports_.empty() ? "" : ", ", name);
    }
    file.set_name(name);
    for (const std::string& import : file.dependency()) {
      TRY(add_import(import));
    }
    TRY(build(file));
    return {};
  }

  std::set<std::string> take_generated() { return std::move(generated_); }

 private:
  Result<const pb::FileDescriptor*> build(const pb::FileDescriptorProto& file) {
    FirstError errors;
    const pb::FileDescriptor* const built = pool_.BuildFileCollectingErrors(file, &errors);
    if (built != nullptr) return built;
    if (unknown_imports_.empty()) return errors.error();
    return invalid(fmt::format("{} (the registry has no reference for the imports {:.300})",
                               errors.error().error().message(), unknown_imports_));
  }

  void note_generated(const pb::DescriptorProto& message, const std::string& scope) {
    const std::string name = scope.empty() ? message.name() : scope + "." + message.name();
    if (message.options().map_entry()) generated_.insert(name);
    for (const pb::FieldDescriptorProto& field : message.field()) {
      if (field.type() == pb::FieldDescriptorProto::TYPE_GROUP)
        generated_.insert(name + "." + field.type_name());
    }
    for (const pb::DescriptorProto& nested : message.nested_type()) note_generated(nested, name);
  }

  /// Counts the elements, and removes those that do not affect the encoding, except the options.
  Result<> simplify(pb::Message& element, int depth) {
    // The library also compares ranges pairwise.
    constexpr std::string_view removed[] = {
        "extension",        "extension_range", "reserved_range",    "reserved_name", "service",
        "source_code_info", "edition",         "option_dependency", "visibility"};
    messages_ += element.GetDescriptor() == pb::DescriptorProto::descriptor() ? 1 : 0;
    if (depth > deepest_definition + 4) return invalid("its definitions are nested too deeply");
    if (++elements_ > most_elements || messages_ > most_messages) {
      return invalid(fmt::format(
          "it has more than {} messages, or more than {} messages, fields and enum values",
          most_messages, most_elements));
    }
    const pb::Reflection& reflection = *element.GetReflection();
    std::vector<const pb::FieldDescriptor*> fields;
    reflection.ListFields(element, &fields);
    for (const pb::FieldDescriptor* field : fields) {
      const std::string_view name = field->name();
      if (std::ranges::count(removed, name) > 0) {
        reflection.ClearField(&element, field);
      } else if (name == "name" || name == "package") {
        if (reflection.GetString(element, field).size() > longest_identifier)
          return invalid(fmt::format("a name is longer than {} bytes", longest_identifier));
      } else if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_MESSAGE &&
                 field->is_repeated()) {
        for (int i = 0; i < reflection.FieldSize(element, field); ++i) {
          TRY(simplify(*reflection.MutableRepeatedMessage(&element, field, i), depth + 1));
        }
      }
    }
    return {};
  }

  pb::DescriptorPool& pool_;
  std::set<std::string> generated_;
  std::string unknown_imports_;
  std::size_t elements_ = 0, messages_ = 0;
};

}  // namespace

Result<BuiltFiles> build_files(std::span<const Source> sources, pb::DescriptorPool& pool) {
  FileBuilder builder(pool);
  TRY(builder.add("(unknown type)", std::string(unknown_type_file)));
  for (const Source& source : sources.first(sources.size() - 1)) {
    if (pool.FindFileByName(source.name) != nullptr) continue;
    // The library's conversion to JSON relies on the layout of its own types.
    if (source.name.starts_with("google/protobuf/")) {
      TRY(builder.add_import(source.name));
    } else if (const auto added = builder.add(source.name, source.text); !added) {
      return invalid(fmt::format("{:.200}: {}", source.name, added.error().message()));
    }
  }
  TRY(const pb::FileDescriptor* file, builder.add("(schema)", sources.back().text));
  // Confluent's serializers count the messages of a file that the schema only exports.
  while (file->message_type_count() == 0 && file->public_dependency_count() == 1)
    file = file->public_dependency(0);
  return BuiltFiles{file, builder.take_generated()};
}

}  // namespace cairn::schema
