// SPDX-License-Identifier: Apache-2.0
// Access control lists (ACLs). A rule belongs to a resource pattern: one name, all names ("*"), or
// a prefix. The numeric values are those of Kafka's records and messages. Values; an Image indexes
// them by pattern, so that a decision examines only the rules for one name.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/uuid.hpp>
#include <cairn/protocol/needs.hpp>

namespace cairn::metadata {

using protocol::AclOperation;
using protocol::AclResource;

enum class AclPattern : std::int8_t { unknown, any, match, literal, prefixed };
enum class AclPermission : std::int8_t { unknown, any, deny, allow };

inline constexpr std::string_view the_cluster = "kafka-cluster";  // the only name of its type
inline constexpr std::string_view every_name = "*";
inline constexpr std::string_view everybody = "User:*";

struct AclRule {
  Uuid id;
  std::string principal;
  std::string host;                   // as it was given
  std::optional<AddressRange> range;  // parsed host; empty for "*" or an invalid one
  AclOperation operation = AclOperation::unknown;
  AclPermission permission = AclPermission::unknown;
};

}  // namespace cairn::metadata
