// SPDX-License-Identifier: Apache-2.0
// Records denials, failed logins and administrative actions in the node's log, and in the audit log
// if that is enabled. An action is recorded by the node that received the request, once the
// response is ready. Records contain names, never configuration values, passwords or tokens.
// Stateless.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "permits.hpp"

namespace cairn::broker {

struct Denial {
  AclOperation operation;
  AclResource type;
  std::string_view name;
  std::string_view sentence;  // as `cairn acl explain` prints it
  std::int64_t count;         // identical denials since the last log line
};

void audit_denial(const RequestContext& context, const Denial& denial);
void audit_failed_login(const Caller& caller, std::string_view user, std::string_view why);
/// `errors` are the error codes of the response.
void audit_actions(const RequestContext& context, std::vector<std::string> actions,
                   std::span<const ErrorCode> errors);
/// Actions are audited only on a node with an authorizer or an audit log.
bool is_audited(const config::ServerConfig& config, const Caller& caller);

constexpr bool is_mutating(const protocol::Need& need) {
  using enum AclOperation;
  return need.operation == create || need.operation == remove || need.operation == alter ||
         need.operation == alter_configs || need.operation == create_tokens;
}

/// Derived from the schema's `needs`, so a new administrative API does not compile without an
/// overload of actions_of().
template <class Request>
concept Administrative =
    (std::ranges::any_of(Request::needs, is_mutating) &&
     !std::same_as<Request, protocol::DescribeClusterRequest>) ||
    IsOneOf<Request, protocol::RenewDelegationTokenRequest, protocol::ExpireDelegationTokenRequest,
            protocol::AlterShareGroupOffsetsRequest>;

/// A short description of each requested action.
using AuditActions = std::vector<std::string>;
AuditActions actions_of(const protocol::CreateTopicsRequest& request);
AuditActions actions_of(const protocol::DeleteTopicsRequest& request);
AuditActions actions_of(const protocol::CreatePartitionsRequest& request);
AuditActions actions_of(const protocol::DeleteRecordsRequest& request);
AuditActions actions_of(const protocol::AlterConfigsRequest& request);
AuditActions actions_of(const protocol::IncrementalAlterConfigsRequest& request);
AuditActions actions_of(const protocol::CreateAclsRequest& request);
AuditActions actions_of(const protocol::DeleteAclsRequest& request);
AuditActions actions_of(const protocol::AlterUserScramCredentialsRequest& request);
AuditActions actions_of(const protocol::AlterClientQuotasRequest& request);
AuditActions actions_of(const protocol::CreateDelegationTokenRequest& request);
AuditActions actions_of(const protocol::RenewDelegationTokenRequest& request);
AuditActions actions_of(const protocol::ExpireDelegationTokenRequest& request);
AuditActions actions_of(const protocol::DeleteGroupsRequest& request);
AuditActions actions_of(const protocol::OffsetDeleteRequest& request);
AuditActions actions_of(const protocol::AlterShareGroupOffsetsRequest& request);
AuditActions actions_of(const protocol::DeleteShareGroupOffsetsRequest& request);
AuditActions actions_of(const protocol::ElectLeadersRequest& request);
AuditActions actions_of(const protocol::AlterPartitionReassignmentsRequest& request);
AuditActions actions_of(const protocol::AlterReplicaLogDirsRequest& request);
AuditActions actions_of(const protocol::UpdateFeaturesRequest& request);
AuditActions actions_of(const protocol::UnregisterBrokerRequest& request);
AuditActions actions_of(const protocol::UnregisterControllerRequest& request);
AuditActions actions_of(const protocol::AddRaftVoterRequest& request);
AuditActions actions_of(const protocol::RemoveRaftVoterRequest& request);

/// Empty for a validate-only request.
template <class Request>
AuditActions actions_to_audit(const Request& request) {
  if constexpr (requires { request.validate_only; }) {
    if (request.validate_only) return {};
  }
  return actions_of(request);
}

}  // namespace cairn::broker
