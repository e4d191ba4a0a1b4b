// SPDX-License-Identifier: Apache-2.0
// The value types of AccessAdmin: ACLs, SCRAM users and quotas. An ACL uses the protocol's numeric
// codes. In a filter, a field that is unset or `any` matches everything.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace cairn::client {

struct AccessRule {
  static constexpr std::int8_t any = 1;

  std::int8_t resource_type =
      any;                    // 2 topic, 3 group, 4 cluster, 5 transactional id, 6 token, 7 user
  std::int8_t pattern = any;  // 2 all that match the name, 3 literal, 4 prefixed
  std::optional<std::string> name = {};
  std::optional<std::string> principal = {};  // "User:alice"
  std::optional<std::string> host = {};
  std::int8_t operation = any;   // 2 all, 3 read, 4 write, ...
  std::int8_t permission = any;  // 2 deny, 3 allow
};

/// A user that authenticates with SCRAM.
struct ScramUser {
  std::string name;
  std::int8_t mechanism = 0;  // 1 SCRAM-SHA-256, 2 SCRAM-SHA-512
  std::int32_t iterations = 0;
};

/// The quotas of an entity. `entity` maps types to names, such as {{"user", "a"}, {"client-id",
/// nullopt}}. Nullopt selects the default, which applies to all that have no quota of their own.
struct ClientQuota {
  std::map<std::string, std::optional<std::string>> entity = {};
  std::map<std::string, std::optional<double>> limits = {};  // by key; nullopt removes the quota
};

}  // namespace cairn::client
