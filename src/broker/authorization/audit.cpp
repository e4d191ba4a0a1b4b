// SPDX-License-Identifier: Apache-2.0
#include "audit.hpp"

#include <set>

#include <fmt/ranges.h>

#include <cairn/base/audit.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/log.hpp>
#include <cairn/protocol/api_table.hpp>
#include <cairn/runtime/network.hpp>

namespace cairn::broker {

using namespace protocol;

namespace {

// A request may be as large as 100 MiB, so its log line is bounded.
constexpr std::size_t max_audit_text = 1'000, max_actions_audited = 1'000, max_actions_logged = 10;

std::string_view shortened(std::string_view text) { return text.substr(0, max_audit_text); }

std::vector<audit::Field> fields_of(const Caller& caller) {
  return {{"host", caller.host}, {"listener", caller.listener}};
}

std::vector<audit::Field> fields_of(const RequestContext& context) {
  std::vector<audit::Field> fields = fields_of(context.caller);
  fields.push_back({"principal", context.caller.principal});
  fields.push_back({"client_id", shortened(context.caller.client_id)});
  fields.push_back({"api", api_entry(context.api_key).name});
  return fields;
}

template <class Range, class Describe>
AuditActions act_for_each(const Range& range, Describe describe) {
  AuditActions actions;
  for (const auto& one : range) actions.push_back(std::invoke(describe, one));
  return actions;
}

std::string_view type_of_resource(std::int8_t type) {
  switch (config::ResourceType(type)) {
    case config::ResourceType::topic:
      return "topic";
    case config::ResourceType::broker:
      return "broker";
    case config::ResourceType::broker_logger:
      return "logger";
    case config::ResourceType::group:
      return "group";
    default:
      return "resource";
  }
}

template <class Request>
AuditActions acts_on_configs(const Request& request) {
  return act_for_each(request.resources, [](const auto& resource) {
    const AuditActions keys =
        act_for_each(resource.configs, [](const auto& one) { return one.name; });
    return fmt::format("{} {}: {}", type_of_resource(resource.resource_type),
                       resource.resource_name, fmt::join(keys, ", "));
  });
}

std::string act_on_rule(const CreateAclsRequest::AclCreation& rule) {
  using metadata::AclPermission;
  const auto permission = AclPermission(rule.permission_type);
  const bool is_prefix =
      metadata::AclPattern(rule.resource_pattern_type) == metadata::AclPattern::prefixed;
  return fmt::format("{} {} of {} from {} on {}{}:{}",
                     permission == AclPermission::allow  ? "ALLOW"
                     : permission == AclPermission::deny ? "DENY"
                                                         : "ANY",
                     to_string(AclOperation(rule.operation)), rule.principal, rule.host,
                     is_prefix ? "the prefix " : "", to_string(AclResource(rule.resource_type)),
                     rule.resource_name);
}

}  // namespace

void audit_denial(const RequestContext& context, const Denial& denial) {
  logging::info("denied client_id={} count={}: {}", shortened(context.caller.client_id),
                denial.count, shortened(denial.sentence));
  if (!audit::is_kept()) return;
  std::vector<audit::Field> fields = fields_of(context);
  fields.push_back({"operation", to_string(denial.operation)});
  fields.push_back({"resource", to_string(denial.type)});
  fields.push_back({"name", shortened(denial.name)});
  fields.push_back({"reason", shortened(denial.sentence)});
  fields.push_back({"count", denial.count});
  audit::write("denied", fields);
}

/// The user name is untrusted input, so it is logged as a JSON string.
void audit_failed_login(const Caller& caller, std::string_view user, std::string_view why) {
  const std::string named = user.empty() ? "" : " user=" + Json().value(shortened(user)).text();
  logging::warn("closing connection client={} listener={}{}: {}",
                to_string(runtime::Endpoint{caller.host, caller.port}), caller.listener, named,
                shortened(why));
  std::vector<audit::Field> fields = fields_of(caller);
  if (!user.empty()) fields.push_back({"user", shortened(user)});
  fields.push_back({"reason", shortened(why)});
  audit::write("login_refused", fields);
}

bool is_audited(const config::ServerConfig& config, const Caller& caller) {
  return !caller.forwarded && (config.authorizer.enabled || audit::is_kept());
}

void audit_actions(const RequestContext& context, AuditActions actions,
                   std::span<const ErrorCode> errors) {
  if (actions.empty()) return;
  const auto count = static_cast<std::int64_t>(actions.size());
  actions.resize(std::min(actions.size(), max_actions_audited));
  for (std::string& action : actions) action.resize(shortened(action).size());
  std::set<ErrorCode> codes(errors.begin(), errors.end());
  codes.erase(ErrorCode::none);
  AuditActions names =
      act_for_each(codes, [](ErrorCode code) { return std::string(to_string(code)); });
  logging::info(
      "{} by {} from {} count={} errors={}: {}", api_entry(context.api_key).name,
      context.caller.principal, context.caller.host, count,
      names.empty() ? "none" : fmt::format("{}", fmt::join(names, ",")),
      fmt::join(std::span(actions).first(std::min(actions.size(), max_actions_logged)), "; "));
  std::vector<audit::Field> fields = fields_of(context);
  fields.push_back({"acts", std::move(actions)});
  fields.push_back({"count", count});
  fields.push_back({"errors", std::move(names)});
  audit::write("administration", fields);
}

AuditActions actions_of(const CreateTopicsRequest& request) {
  return act_for_each(request.topics, &CreateTopicsRequest::CreatableTopic::name);
}
AuditActions actions_of(const DeleteTopicsRequest& request) {
  if (request.topics.empty()) return request.topic_names;
  return act_for_each(request.topics, [](const auto& topic) {
    return topic.topic_id.is_zero() ? topic.name.value_or("") : "id " + topic.topic_id.text();
  });
}
AuditActions actions_of(const CreatePartitionsRequest& request) {
  return act_for_each(request.topics, [](const auto& topic) {
    return fmt::format("{} to {} partitions", topic.name, topic.count);
  });
}
AuditActions actions_of(const DeleteRecordsRequest& request) {
  AuditActions actions;
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      actions.push_back(
          fmt::format("{:.250}-{} below {}", topic.name, one.partition_index, one.offset));
    }
  }
  return actions;
}
AuditActions actions_of(const AlterConfigsRequest& request) { return acts_on_configs(request); }
AuditActions actions_of(const IncrementalAlterConfigsRequest& request) {
  return acts_on_configs(request);
}

AuditActions actions_of(const CreateAclsRequest& request) {
  return act_for_each(request.creations, act_on_rule);
}
AuditActions actions_of(const DeleteAclsRequest& request) {
  return act_for_each(request.filters, [](const auto& filter) {
    return act_on_rule({.resource_type = filter.resource_type_filter,
                        .resource_name = filter.resource_name_filter.value_or("(any)"),
                        .resource_pattern_type = filter.pattern_type_filter,
                        .principal = filter.principal_filter.value_or("(any)"),
                        .host = filter.host_filter.value_or("(any)"),
                        .operation = filter.operation,
                        .permission_type = filter.permission_type});
  });
}
AuditActions actions_of(const AlterUserScramCredentialsRequest& request) {
  AuditActions actions =
      act_for_each(request.deletions, [](const auto& one) { return "remove " + one.name; });
  for (const auto& one : request.upsertions) actions.push_back("set " + one.name);
  return actions;
}
AuditActions actions_of(const AlterClientQuotasRequest& request) {
  return act_for_each(request.entries, [](const auto& entry) {
    const AuditActions whose = act_for_each(entry.entity, [](const auto& part) {
      return part.entity_type + " " + part.entity_name.value_or("(default)");
    });
    const AuditActions what = act_for_each(entry.ops, [](const auto& one) {
      return one.remove ? "no " + one.key : fmt::format("{}={}", one.key, one.value);
    });
    return fmt::format("{}: {}", fmt::join(whose, ", "), fmt::join(what, ", "));
  });
}

AuditActions actions_of(const CreateDelegationTokenRequest& request) {
  const std::string owner = request.owner_principal_name.value_or("");
  return {owner.empty() ? "a token of its own" : "a token of " + owner};
}
// These requests identify the token by its secret HMAC, which must not be logged.
AuditActions actions_of(const RenewDelegationTokenRequest&) { return {"a token"}; }
AuditActions actions_of(const ExpireDelegationTokenRequest&) { return {"a token"}; }

AuditActions actions_of(const DeleteGroupsRequest& request) { return request.groups_names; }
AuditActions actions_of(const OffsetDeleteRequest& request) {
  return act_for_each(request.topics, [&](const auto& topic) {
    return fmt::format("group {:.250}: {}", request.group_id, topic.name);
  });
}
AuditActions actions_of(const AlterShareGroupOffsetsRequest& request) {
  return act_for_each(request.topics, [&](const auto& topic) {
    return fmt::format("group {:.250}: {}", request.group_id, topic.topic_name);
  });
}
AuditActions actions_of(const DeleteShareGroupOffsetsRequest& request) {
  return act_for_each(request.topics, [&](const auto& topic) {
    return fmt::format("group {:.250}: {}", request.group_id, topic.topic_name);
  });
}

AuditActions actions_of(const ElectLeadersRequest& request) {
  const std::string kind = request.election_type == 0 ? "preferred" : "unclean";
  if (!request.topic_partitions) return {kind + ": all partitions"};
  return act_for_each(*request.topic_partitions, [&](const auto& topic) {
    return fmt::format("{}: {} {}", kind, topic.topic, topic.partitions);
  });
}
AuditActions actions_of(const AlterPartitionReassignmentsRequest& request) {
  AuditActions actions;
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      actions.push_back(
          fmt::format("{:.250}-{} {}", topic.name, one.partition_index,
                      one.replicas ? fmt::format("to {}", *one.replicas) : "cancelled"));
    }
  }
  return actions;
}
AuditActions actions_of(const AlterReplicaLogDirsRequest& request) {
  AuditActions actions;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      actions.push_back(
          fmt::format("{} {} to {:.250}", topic.name, topic.partitions, directory.path));
    }
  }
  return actions;
}
AuditActions actions_of(const UpdateFeaturesRequest& request) {
  return act_for_each(request.feature_updates, [](const auto& one) {
    return fmt::format("{}={}", one.feature, one.max_version_level);
  });
}

AuditActions actions_of(const UnregisterBrokerRequest& request) {
  return {fmt::format("broker {}", request.broker_id)};
}
AuditActions actions_of(const UnregisterControllerRequest& request) {
  return {fmt::format("controller {}", request.controller_id)};
}
AuditActions actions_of(const AddRaftVoterRequest& request) {
  return {fmt::format("controller {}", request.voter_id)};
}
AuditActions actions_of(const RemoveRaftVoterRequest& request) {
  return {fmt::format("controller {}", request.voter_id)};
}

}  // namespace cairn::broker
