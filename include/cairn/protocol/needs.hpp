// SPDX-License-Identifier: Apache-2.0
// The permissions that an API requires, from the `needs` key of its schema. Each request type has
// the list as a constant. Resources and operations use Kafka's numbers. Values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace cairn::protocol {

enum class AclResource : std::int8_t {
  unknown,
  any,
  topic,
  group,
  cluster,
  transactional_id,
  delegation_token,
  user
};

enum class AclOperation : std::int8_t {
  unknown,
  any,
  all,
  read,
  write,
  create,
  remove,  // Kafka's DELETE
  alter,
  describe,
  cluster_action,
  describe_configs,
  alter_configs,
  idempotent_write,
  create_tokens,
  describe_tokens,
  two_phase_commit
};

/// As Kafka's tools write them: "Topic", "DescribeConfigs".
std::string_view to_string(AclResource resource);
std::string_view to_string(AclOperation operation);

struct Need {
  AclOperation operation;
  AclResource resource;
};

template <class Request, AclResource resource>
concept NeedsSomethingOn = std::ranges::count(Request::needs, resource, &Need::resource) == 1;

/// The operation that the schema of a request names for a type of resource.
template <class Request, AclResource resource>
  requires NeedsSomethingOn<Request, resource>
inline constexpr AclOperation needed_on =
    std::ranges::find(Request::needs, resource, &Need::resource)->operation;

}  // namespace cairn::protocol
