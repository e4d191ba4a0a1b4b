// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <set>

#include <cairn/metadata/acls.hpp>
#include <cairn/metadata/topics.hpp>

namespace cairn::metadata {
namespace {

using Entry = protocol::AccessControlEntryRecord;

constexpr std::size_t most_removals = 10'000;

template <class Kind>
bool is_between(std::int8_t value, Kind least, Kind most) {
  return value >= static_cast<std::int8_t>(least) && value <= static_cast<std::int8_t>(most);
}

/// The messages are Kafka's, because tools display them.
ApiError check(const protocol::CreateAclsRequest::AclCreation& creation) {
  const auto refuse = [](std::string why) {
    return ApiError{ErrorCode::invalid_request, std::move(why)};
  };
  if (!is_between(creation.resource_type, AclResource::topic, AclResource::user)) {
    return refuse("Invalid resourceType");
  }
  if (!is_between(creation.resource_pattern_type, AclPattern::literal, AclPattern::prefixed)) {
    return refuse("Invalid patternType");
  }
  if (!is_between(creation.operation, AclOperation::all, AclOperation::two_phase_commit)) {
    return refuse("Invalid operation");
  }
  if (!is_between(creation.permission_type, AclPermission::deny, AclPermission::allow)) {
    return refuse("Invalid permissionType");
  }
  if (creation.resource_name.empty()) return refuse("Resource name should not be empty");
  const bool is_cluster = AclResource(creation.resource_type) == AclResource::cluster;
  if (is_cluster && creation.resource_name != the_cluster) {
    return refuse(fmt::format("The only valid name for the CLUSTER resource is {}", the_cluster));
  }
  if (!creation.principal.contains(':')) {
    return refuse(
        fmt::format("Could not parse principal from `{}` (no colon is present "
                    "separating the principal type from the principal name)",
                    creation.principal));
  }
  if (creation.host.contains('/') && !AddressRange::parse(creation.host)) {
    return refuse(fmt::format("Invalid host {}: not a valid CIDR range", creation.host));
  }
  return {};
}

Entry entry_of(const protocol::CreateAclsRequest::AclCreation& creation) {
  Entry entry;
  entry.resource_type = creation.resource_type;
  entry.resource_name = creation.resource_name;
  entry.pattern_type = creation.resource_pattern_type;
  entry.principal = creation.principal;
  entry.host = creation.host;
  entry.operation = creation.operation;
  entry.permission_type = creation.permission_type;
  return entry;
}

/// Every field except the ID.
auto content_of(const Entry& entry) {
  return std::tie(entry.resource_type, entry.pattern_type, entry.resource_name, entry.principal,
                  entry.host, entry.operation, entry.permission_type);
}

bool exists(const Image& image, const Entry& entry) {
  const auto rules = image.acl_rules.at(AclResource(entry.resource_type),
                                        AclPattern(entry.pattern_type), entry.resource_name);
  return std::ranges::any_of(rules, [&](const AclRule& rule) {
    return rule.principal == entry.principal && rule.host == entry.host &&
           rule.operation == AclOperation(entry.operation) &&
           rule.permission == AclPermission(entry.permission_type);
  });
}

/// The filter fields that DescribeAcls and DeleteAcls share.
struct AclFilter {
  AclResource type;
  std::optional<std::string> name;
  AclPattern pattern;
  std::optional<std::string> principal, host;
  AclOperation operation;
  AclPermission permission;

  template <class Wire>
  explicit AclFilter(const Wire& wire)
      : type(AclResource(wire.resource_type_filter)),
        name(wire.resource_name_filter),
        pattern(AclPattern(wire.pattern_type_filter)),
        principal(wire.principal_filter),
        host(wire.host_filter),
        operation(AclOperation(wire.operation)),
        permission(AclPermission(wire.permission_type)) {}

  bool fits(const Entry& entry) const {
    if (type != AclResource::any && type != AclResource(entry.resource_type)) return false;
    if (!fits_name(AclPattern(entry.pattern_type), entry.resource_name)) return false;
    if (principal && *principal != entry.principal) return false;
    if (host && *host != entry.host) return false;
    if (operation != AclOperation::any && operation != AclOperation(entry.operation)) return false;
    return permission == AclPermission::any || permission == AclPermission(entry.permission_type);
  }

 private:
  bool fits_name(AclPattern of, const std::string& other) const {
    const bool any_pattern = pattern == AclPattern::any || pattern == AclPattern::match;
    if (!any_pattern && pattern != of) return false;
    if (!name || *name == other) return true;
    if (pattern != AclPattern::match) return false;
    return of == AclPattern::literal ? other == every_name : name->starts_with(other);
  }
};

}  // namespace

Decision<protocol::CreateAclsResponse> create_acls(const Image& image,
                                                   const protocol::CreateAclsRequest& request,
                                                   Random& random) {
  Decision<protocol::CreateAclsResponse> decision;
  std::vector<Entry> added;
  for (const auto& creation : request.creations) {
    auto& result = decision.response.results.emplace_back();
    if (const ApiError error = check(creation); !error.ok()) {
      result.error_code = error.code;
      result.error_message = error.message;
      continue;
    }
    Entry entry = entry_of(creation);
    const auto same = [&](const Entry& other) { return content_of(other) == content_of(entry); };
    if (exists(image, entry) || std::ranges::any_of(added, same)) continue;
    entry.id = Uuid::random(random);
    added.push_back(entry);
    decision.records.push_back({std::move(entry)});
  }
  return decision;
}

Decision<protocol::DeleteAclsResponse> delete_acls(const Image& image,
                                                   const protocol::DeleteAclsRequest& request) {
  Decision<protocol::DeleteAclsResponse> decision;
  std::set<Uuid> removed;
  for (const auto& wire : request.filters) {
    const AclFilter filter(wire);
    auto& result = decision.response.filter_results.emplace_back();
    for (const auto& [id, entry] : image.acls) {
      if (!filter.fits(entry)) continue;
      removed.insert(id);
      auto& match = result.matching_acls.emplace_back();
      match.resource_type = entry.resource_type;
      match.resource_name = entry.resource_name;
      match.pattern_type = entry.pattern_type;
      match.principal = entry.principal;
      match.host = entry.host;
      match.operation = entry.operation;
      match.permission_type = entry.permission_type;
    }
  }
  if (removed.size() > most_removals) {
    decision.response.filter_results.clear();
    for (std::size_t i = 0; i < request.filters.size(); ++i) {
      auto& result = decision.response.filter_results.emplace_back();
      result.error_code = ErrorCode::invalid_request;
      result.error_message = fmt::format(
          "Cannot remove more than {} acls in a single delete operation.", most_removals);
    }
    return decision;
  }
  for (const Uuid& id : removed) {
    protocol::RemoveAccessControlEntryRecord record;
    record.id = id;
    decision.records.push_back({record});
  }
  return decision;
}

protocol::DescribeAclsResponse describe_acls(const Image& image,
                                             const protocol::DescribeAclsRequest& request) {
  const AclFilter filter(request);
  protocol::DescribeAclsResponse response;
  using Resource = protocol::DescribeAclsResponse::DescribeAclsResource;
  std::map<std::tuple<std::int8_t, std::int8_t, std::string>, Resource> resources;
  for (const auto& [id, entry] : image.acls) {
    if (!filter.fits(entry)) continue;
    Resource& resource = resources[{entry.resource_type, entry.pattern_type, entry.resource_name}];
    resource.resource_type = entry.resource_type;
    resource.resource_name = entry.resource_name;
    resource.pattern_type = entry.pattern_type;
    auto& shown = resource.acls.emplace_back();
    shown.principal = entry.principal;
    shown.host = entry.host;
    shown.operation = entry.operation;
    shown.permission_type = entry.permission_type;
  }
  for (auto& [place, resource] : resources) response.resources.push_back(std::move(resource));
  return response;
}

}  // namespace cairn::metadata
