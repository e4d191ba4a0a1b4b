// SPDX-License-Identifier: Apache-2.0
// Builds libprotobuf's descriptors from a schema and its references. The library trusts its input
// to be of an ordinary size and depth, so both are checked first. Pure. Owner: the Schema.
#pragma once

#include <set>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <cairn/schema/schema.hpp>

#include "exact_json.hpp"

namespace cairn::schema {

namespace pb = google::protobuf;

struct BuiltFiles {
  const pb::FileDescriptor* file = nullptr;  // of the last source; the pool owns it
  /// The full names of the messages that a text does not spell out: map entries and groups.
  std::set<std::string> generated = {};
};

Result<BuiltFiles> build_files(std::span<const Source> sources, pb::DescriptorPool& pool);

/// Reads the message indexes at the start of `bytes`. Serializers count map entries differently, so
/// the indexes can name several messages. The first is the one that the registered form names.
Result<std::vector<const pb::Descriptor*>> take_message_types(const BuiltFiles& files,
                                                              BytesView& bytes);
Bytes message_indexes(const BuiltFiles& files, const pb::Descriptor& type);

/// An Any whose type the schema lacks is shown as an Any of this type, which has the same fields.
inline constexpr std::string_view unknown_type_url = "type.googleapis.com/cairn.UnknownType";
inline constexpr std::string_view unknown_type_file =
    "syntax = 'proto3'; package cairn; message UnknownType { string type_url = 1; bytes value = 2; "
    "}";
/// REQUIRES: check_message_cost() has passed.
void wrap_unknown_types(pb::Message& message, pb::MessageFactory& factory);
/// Null if the pool of `beside` lacks the type.
const pb::Descriptor* type_of_url(const pb::Descriptor& beside, std::string_view url);

/// The .proto text of a file that Confluent's serializers import without a reference; empty if
/// there is none.
std::string common_file(std::string_view name);

struct MessageFit {
  bool has_unknown_field = false, has_unknown_type = false;
};

/// Fails if the message is malformed, is nested too deeply, or would take more than `most_bytes` of
/// memory and output. A short message can be very large in both.
Result<MessageFit> check_message_cost(const pb::Descriptor& type, BytesView bytes,
                                      std::size_t most_bytes);

/// Fails for JSON that the library accepts but alters, such as a rounded integer or a dropped null.
Result<> check_message_input(const pb::Descriptor& type, const JsonValue& value);

}  // namespace cairn::schema
