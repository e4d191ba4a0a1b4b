// SPDX-License-Identifier: Apache-2.0
// Reduces a Protobuf file to what decides its encoding and its JSON form, so that the installed
// libprotobuf accepts what newer ones do. Pure. Owner: the builder of a Schema.
#pragma once

#include "protobuf_text.hpp"

namespace cairn::schema {

/// Removes all other options, and expresses an edition in proto3. REQUIRES: a bounded depth.
Result<> keep_only_encoding(pb::FileDescriptorProto& file);

/// proto2 has the fewest rules for names, enums and labels. Its encoding differs from proto3's only
/// in that it writes default values, and does not pack lists of enums.
void convert_to_proto2(pb::FileDescriptorProto& file);

}  // namespace cairn::schema
