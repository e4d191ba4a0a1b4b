// SPDX-License-Identifier: Apache-2.0
// Access control lists: who may do what with which resources. A rule belongs to a pattern: one
// name, all names ("*"), or those with a prefix. The numbers are those of records and messages.
// Values; an Image holds them by pattern, so that a decision looks at those of one name alone.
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
  std::optional<AddressRange> range;  // what that means; none: "*", or a text that fits no address
  AclOperation operation = AclOperation::unknown;
  AclPermission permission = AclPermission::unknown;
};

}  // namespace cairn::metadata
