// SPDX-License-Identifier: Apache-2.0
// What a node tells of refusals and of administrative acts: a line in its log, and one in the audit
// log where that is kept. An act is told by the node that its client asked, once it is answered.
// Names are told, never a value of a configuration, a password or a token. It keeps nothing.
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
  std::string_view sentence;  // as `cairn acl explain` says it
  std::int64_t count;         // of those like it since the last line
};

void tell_denial(const RequestContext& context, const Denial& denial);
void audit_failed_login(const Caller& caller, std::string_view user, std::string_view why);
/// `errors` are those of the answer.
void audit_actions(const RequestContext& context, std::vector<std::string> actions,
                   std::span<const ErrorCode> errors);
/// Only a node with access rules or an audit log tells of acts.
bool is_audited(const config::ServerConfig& config, const Caller& caller);

constexpr bool changes_something(const protocol::Need& need) {
  using enum AclOperation;
  return need.operation == create || need.operation == remove || need.operation == alter ||
         need.operation == alter_configs || need.operation == create_tokens;
}

/// By what its schema needs: a new API of this kind does not compile without its actions_of().
template <class Request>
concept Administrative =
    (std::ranges::any_of(Request::needs, changes_something) &&
     !std::same_as<Request, protocol::DescribeClusterRequest>) ||
    IsOneOf<Request, protocol::RenewDelegationTokenRequest, protocol::ExpireDelegationTokenRequest,
            protocol::AlterShareGroupOffsetsRequest>;

/// What is asked for, in a few words each.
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

/// None where the request only asks whether it could be done.
template <class Request>
AuditActions actions_to_audit(const Request& request) {
  if constexpr (requires { request.validate_only; }) {
    if (request.validate_only) return {};
  }
  return actions_of(request);
}

}  // namespace cairn::broker
