// SPDX-License-Identifier: Apache-2.0
// The ACLs indexed by resource name, for the authorizer's lookups. Owned by value, by an Image;
// copies share structure.
#pragma once

#include <span>
#include <vector>

#include <cairn/base/persistent_map.hpp>
#include <cairn/metadata/acl.hpp>
#include <cairn/metadata/persistent_trie.hpp>
#include <cairn/protocol/records/metadata/access_control_entry_record.hpp>

namespace cairn::metadata {

/// The rules stored under one name: literal ones, and those that use it as a prefix.
struct AclRules {
  std::vector<AclRule> literal, prefixed;
};

class AclIndex {
 public:
  using Names = PersistentTrie<AclRules>;

  void add(const protocol::AccessControlEntryRecord& record);
  /// REQUIRES: the rule exists.
  void remove(const protocol::AccessControlEntryRecord& record);

  bool empty() const { return types_.empty(); }
  /// Null: there are no rules for the type.
  const Names* of(AclResource type) const { return types_.find(type); }
  std::span<const AclRule> at(AclResource type, AclPattern pattern, std::string_view name) const;
  /// As PersistentMap::identity().
  const auto& identity() const { return types_.identity(); }

 private:
  PersistentMap<AclResource, Names> types_;
};

}  // namespace cairn::metadata
