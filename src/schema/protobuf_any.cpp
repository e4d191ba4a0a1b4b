// SPDX-License-Identifier: Apache-2.0
#include "protobuf_files.hpp"

namespace cairn::schema {
namespace {

void wrap_if_unknown(pb::Message& any, pb::MessageFactory& factory) {
  const pb::Reflection& reflection = *any.GetReflection();
  const pb::FieldDescriptor* const url = any.GetDescriptor()->FindFieldByNumber(1);
  const pb::FieldDescriptor* const value = any.GetDescriptor()->FindFieldByNumber(2);
  if (const pb::Descriptor* type =
          type_of_url(*any.GetDescriptor(), reflection.GetString(any, url))) {
    const std::unique_ptr<pb::Message> inner(factory.GetPrototype(type)->New());
    if (!inner->ParsePartialFromString(reflection.GetString(any, value))) return;
    wrap_unknown_types(*inner, factory);
    reflection.SetString(&any, value, inner->SerializePartialAsString());
  } else if (any.ByteSizeLong() > 0) {
    reflection.SetString(&any, value, any.SerializeAsString());
    reflection.SetString(&any, url, std::string(unknown_type_url));
  }
}

}  // namespace

const pb::Descriptor* type_of_url(const pb::Descriptor& beside, std::string_view url) {
  return beside.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
}

void wrap_unknown_types(pb::Message& message, pb::MessageFactory& factory) {
  if (message.GetDescriptor()->full_name() == "google.protobuf.Any")
    return wrap_if_unknown(message, factory);
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      wrap_unknown_types(*reflection.MutableMessage(&message, field), factory);
      continue;
    }
    for (int i = 0; i < reflection.FieldSize(message, field); ++i)
      wrap_unknown_types(*reflection.MutableRepeatedMessage(&message, field, i), factory);
  }
}

}  // namespace cairn::schema
