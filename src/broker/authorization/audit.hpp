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
void tell_refused_login(const Caller& caller, std::string_view user, std::string_view why);
/// `errors` are those of the answer.
void tell_acts(const RequestContext& context, std::vector<std::string> acts,
               std::span<const ErrorCode> errors);
/// Only a node with access rules or an audit log tells of acts.
bool tells_of_acts(const config::ServerConfig& config, const Caller& caller);

constexpr bool changes_something(const protocol::Need& need) {
  using enum AclOperation;
  return need.operation == create || need.operation == remove || need.operation == alter ||
         need.operation == alter_configs || need.operation == create_tokens;
}

/// By what its schema needs: a new API of this kind does not compile without its acts_of().
template <class Request>
concept Administrative =
    (std::ranges::any_of(Request::needs, changes_something) &&
     !std::same_as<Request, protocol::DescribeClusterRequest>) ||
    IsOneOf<Request, protocol::RenewDelegationTokenRequest, protocol::ExpireDelegationTokenRequest,
            protocol::AlterShareGroupOffsetsRequest>;

/// What is asked for, in a few words each.
using AuditEvents = std::vector<std::string>;
AuditEvents acts_of(const protocol::CreateTopicsRequest& request);
AuditEvents acts_of(const protocol::DeleteTopicsRequest& request);
AuditEvents acts_of(const protocol::CreatePartitionsRequest& request);
AuditEvents acts_of(const protocol::DeleteRecordsRequest& request);
AuditEvents acts_of(const protocol::AlterConfigsRequest& request);
AuditEvents acts_of(const protocol::IncrementalAlterConfigsRequest& request);
AuditEvents acts_of(const protocol::CreateAclsRequest& request);
AuditEvents acts_of(const protocol::DeleteAclsRequest& request);
AuditEvents acts_of(const protocol::AlterUserScramCredentialsRequest& request);
AuditEvents acts_of(const protocol::AlterClientQuotasRequest& request);
AuditEvents acts_of(const protocol::CreateDelegationTokenRequest& request);
AuditEvents acts_of(const protocol::RenewDelegationTokenRequest& request);
AuditEvents acts_of(const protocol::ExpireDelegationTokenRequest& request);
AuditEvents acts_of(const protocol::DeleteGroupsRequest& request);
AuditEvents acts_of(const protocol::OffsetDeleteRequest& request);
AuditEvents acts_of(const protocol::AlterShareGroupOffsetsRequest& request);
AuditEvents acts_of(const protocol::DeleteShareGroupOffsetsRequest& request);
AuditEvents acts_of(const protocol::ElectLeadersRequest& request);
AuditEvents acts_of(const protocol::AlterPartitionReassignmentsRequest& request);
AuditEvents acts_of(const protocol::AlterReplicaLogDirsRequest& request);
AuditEvents acts_of(const protocol::UpdateFeaturesRequest& request);
AuditEvents acts_of(const protocol::UnregisterBrokerRequest& request);
AuditEvents acts_of(const protocol::UnregisterControllerRequest& request);
AuditEvents acts_of(const protocol::AddRaftVoterRequest& request);
AuditEvents acts_of(const protocol::RemoveRaftVoterRequest& request);

/// None where the request only asks whether it could be done.
template <class Request>
AuditEvents acts_to_tell(const Request& request) {
  if constexpr (requires { request.validate_only; }) {
    if (request.validate_only) return {};
  }
  return acts_of(request);
}

}  // namespace cairn::broker
