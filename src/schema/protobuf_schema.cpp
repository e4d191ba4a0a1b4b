// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>

#include <cairn/base/text.hpp>

#include "exact_json.hpp"
#include "formats.hpp"
#include "protobuf_files.hpp"

namespace cairn::schema {
namespace {

/// The library logs what it also returns, and before version 22 it throws for some invalid input.
template <class Call>
auto calling_protobuf(Call call) -> decltype(call()) {
#if GOOGLE_PROTOBUF_VERSION < 4022000
  const pb::LogSilencer silence;
#endif
  try {
    return call();
  } catch (const std::exception& error) {
    return invalid(fmt::format("libprotobuf rejects it: {:.200}", error.what()));
  }
}

/// From version 22 on, the library writes "invalid JSON in TYPE @ PATH: KIND, near 1:2 (offset 1):
/// REASON", with random runs of spaces. Returns "(PATH): REASON", as older versions write it.
std::string with_field_first(std::string message) {
  if (!message.starts_with("invalid ")) return message;
  const auto are_spaces = [](char left, char right) { return left == ' ' && right == ' '; };
  message.erase(std::ranges::unique(message, are_spaces).begin(), message.end());
  const std::size_t end_of_place = message.find("): ");
  if (!message.starts_with("invalid JSON") || end_of_place == std::string::npos) return message;
  const std::string place = message.substr(0, end_of_place);
  std::string path, reason = message.substr(end_of_place + 3);
  if (const std::size_t at = place.find(" @ "); at != std::string::npos)
    path = place.substr(at + 3, place.find(": ", at) - at - 3);
  constexpr std::string_view unknown = "no such field: '";
  if (reason.starts_with(unknown) && reason.ends_with('\'')) {
    path += path.empty() ? "" : ".";
    path += reason.substr(unknown.size(), reason.size() - unknown.size() - 1);
    reason = "Cannot find field.";
  }
  return path.empty() ? reason : fmt::format("({}): {}", path, reason);
}

/// "(items[0].price): invalid value" and "nme: Cannot find field." begin with the field.
std::unexpected<Error> library_error(const auto& status) {
  const std::string message = with_field_first(std::string(status.message()));
  const std::size_t colon = message.find(": ");
  std::string field = colon == std::string::npos ? "" : message.substr(0, colon);
  if (field.starts_with('(') && field.contains(')')) {
    const std::size_t close = field.find(')');
    const std::string_view name = text::trim(std::string_view(field).substr(close + 1));
    field = fmt::format("{}{}{}", field.substr(1, close - 1), name.empty() ? "" : ".", name);
  }
  if (field.empty() || field.contains(' ')) return invalid(message.substr(0, 300));
  return invalid(fmt::format("field {:.200}: {:.200}", field, message.substr(colon + 2)));
}

class ProtobufSchema final : public Schema {
 public:
  Result<> build(std::span<const Source> sources) {
    TRY(files_, build_files(sources, pool_));
    return {};
  }

  Format format() const override { return Format::protobuf; }

  Result<std::string> decode(const Framed& framed, std::size_t most_bytes) const override {
    BytesView payload = framed.payload, header = framed.rest_of_header.value_or(BytesView());
    TRY(const auto types, take_message_types(files_, framed.rest_of_header ? header : payload));
    const pb::Descriptor* const type = best_fitting(types, payload, most_bytes);
    TRY(const MessageFit fit, check_message_cost(*type, payload, most_bytes));
    return calling_protobuf([&]() -> Result<std::string> {
      const std::unique_ptr<pb::Message> message(factory_.GetPrototype(type)->New());
      if (!message->ParsePartialFromArray(payload.data(), static_cast<int>(payload.size())))
        return invalid(fmt::format("it is not a valid message {}", std::string(type->full_name())));
      if (!message->IsInitialized()) return invalid("it lacks a required field");
      if (fit.has_unknown_type) wrap_unknown_types(*message, factory_);
      pb::util::JsonPrintOptions options;
      options.preserve_proto_field_names = true;
      std::string json;
      const auto status = pb::util::MessageToJsonString(*message, &json, options);
      if (!status.ok()) return library_error(status);
      if (json.size() > most_bytes) return too_much_output(most_bytes);
      // Invalid UTF-8 in a proto2 string, for one, gives text that is not JSON.
      return on_one_line(json);
    });
  }

  Result<> check_encoding(std::string_view message) const override {
    TRY(find_type(message));
    return {};
  }

  Result<Bytes> encode(std::string_view json, std::string_view name) const override {
    TRY(const pb::Descriptor* type, find_type(name));
    TRY(const JsonValue value, parse_exact(json));  // the library accepts more than JSON
    TRY(check_message_input(*type, value));
    return calling_protobuf([&]() -> Result<Bytes> {
      const std::unique_ptr<pb::Message> message(factory_.GetPrototype(type)->New());
      const auto status = pb::util::JsonStringToMessage(std::string(json), message.get());
      if (!status.ok()) return library_error(status);
      Bytes bytes = message_indexes(files_, *type);
      append(bytes, as_bytes(message->SerializeAsString()));
      return bytes;
    });
  }

 private:
  /// The first type that has all fields of the payload, or else the first.
  static const pb::Descriptor* best_fitting(const std::vector<const pb::Descriptor*>& types,
                                            BytesView payload, std::size_t most_bytes) {
    if (types.size() == 1) return types.front();
    const auto found = std::ranges::find_if(types, [&](const pb::Descriptor* type) {
      const auto fit = check_message_cost(*type, payload, most_bytes);
      return fit && !fit->has_unknown_field;
    });
    return found == types.end() ? types.front() : *found;
  }

  Result<const pb::Descriptor*> find_type(std::string_view name) const {
    const pb::FileDescriptor* const file = files_.file;
    if (file->message_type_count() == 0) return invalid("it defines no message");
    if (name.empty()) return file->message_type(0);
    for (const std::string& full :
         {fmt::format("{}.{}", std::string(file->package()), name), std::string(name)}) {
      const pb::Descriptor* const type = pool_.FindMessageTypeByName(full);
      if (type != nullptr && type->file() == file && !type->options().map_entry()) return type;
    }
    return invalid(fmt::format("it has no message {:.200}; its first one is {}", name,
                               std::string(file->message_type(0)->name())));
  }

  pb::DescriptorPool pool_;
  mutable pb::DynamicMessageFactory factory_{&pool_};  // it caches the prototypes
  BuiltFiles files_;
};

}  // namespace

Parsed parse_protobuf(std::span<const Source> sources) {
  auto schema = std::make_shared<ProtobufSchema>();
  TRY(calling_protobuf([&] { return schema->build(sources); }));
  return schema;
}

}  // namespace cairn::schema
