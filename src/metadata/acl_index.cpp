// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/acl_index.hpp>

namespace cairn::metadata {
namespace {

/// The literal or the prefixed rules, const or not.
template <class Rules>
auto& of_pattern(Rules& rules, AclPattern pattern) {
  return pattern == AclPattern::prefixed ? rules.prefixed : rules.literal;
}

}  // namespace

void AclIndex::add(const protocol::AccessControlEntryRecord& record) {
  const auto type = AclResource(record.resource_type);
  if (!types_.contains(type)) types_.set(type, {});
  AclRules& rules = types_.own(type)->own(record.resource_name);
  of_pattern(rules, AclPattern(record.pattern_type))
      .push_back({.id = record.id,
                  .principal = record.principal,
                  .host = record.host,
                  .range = AddressRange::parse(record.host),
                  .operation = AclOperation(record.operation),
                  .permission = AclPermission(record.permission_type)});
}

void AclIndex::remove(const protocol::AccessControlEntryRecord& record) {
  const auto type = AclResource(record.resource_type);
  Names& names = *types_.own(type);
  AclRules& rules = names.own(record.resource_name);
  std::erase_if(of_pattern(rules, AclPattern(record.pattern_type)),
                [&](const AclRule& rule) { return rule.id == record.id; });
  if (rules.literal.empty() && rules.prefixed.empty()) names.erase(record.resource_name);
  if (names.empty()) types_.erase(type);
}

std::span<const AclRule> AclIndex::at(AclResource type, AclPattern pattern,
                                      std::string_view name) const {
  const Names* names = of(type);
  const AclRules* rules = names == nullptr ? nullptr : names->find(name);
  if (rules == nullptr) return {};
  return of_pattern(*rules, pattern);
}

}  // namespace cairn::metadata
