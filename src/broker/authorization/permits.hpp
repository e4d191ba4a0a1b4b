// SPDX-License-Identifier: Apache-2.0
// Enforces the `needs` of each API's schema. authorize() removes the unauthorized parts of a
// request before the handler runs, and rejects them in the response with Kafka's error codes. An
// API whose schema is not sufficient has its own overload (authorize_*.cpp); a route without
// authorize() does not compile. Only permissions are checked here, and existence is left to the
// handler, so a resource that the caller may not describe is rejected whether or not it exists.
#pragma once

#include <concepts>

#include <cairn/protocol/backup_tags.hpp>
#include <cairn/protocol/error_response.hpp>

#include "apis.hpp"
#include "authorize.hpp"

namespace cairn::broker {

template <class Request, class... Others>
concept IsOneOf = (std::same_as<Request, Others> || ...);

/// Requests that the active controller decides. It also authorizes them, because its ACLs are the
/// newest (handlers/forward.hpp).
template <class Request>
concept PermittedByController =
    IsOneOf<Request, protocol::AddRaftVoterRequest, protocol::AlterClientQuotasRequest,
            protocol::AlterConfigsRequest, protocol::AlterPartitionReassignmentsRequest,
            protocol::AlterUserScramCredentialsRequest, protocol::CreateAclsRequest,
            protocol::CreateDelegationTokenRequest, protocol::CreatePartitionsRequest,
            protocol::CreateTopicsRequest, protocol::DeleteAclsRequest,
            protocol::DeleteTopicsRequest, protocol::DescribeQuorumRequest,
            protocol::ElectLeadersRequest, protocol::ExpireDelegationTokenRequest,
            protocol::IncrementalAlterConfigsRequest, protocol::ListPartitionReassignmentsRequest,
            protocol::RemoveRaftVoterRequest, protocol::RenewDelegationTokenRequest,
            protocol::UnregisterBrokerRequest, protocol::UnregisterControllerRequest,
            protocol::UpdateFeaturesRequest>;
/// A broker authorizes requests for its own configuration and loggers before it handles them.
template <class Request>
concept PermittedByBroker =
    !PermittedByController<Request> ||
    IsOneOf<Request, protocol::AlterConfigsRequest, protocol::IncrementalAlterConfigsRequest>;

/// Requests whose schema is sufficient: they need no permission, or one operation on the cluster.
template <class Request>
  requires(Request::needs.empty())
PermitFor<Request> authorize(const Access&, Request&, std::int16_t) {
  return {};
}
template <class Request>
  requires(Request::needs.size() == 1 && protocol::NeedsSomethingOn<Request, AclResource::cluster>)
PermitFor<Request> authorize(const Access& access, Request& request, std::int16_t) {
  if (access.may_on_cluster(on_cluster<Request>)) return {};
  return {.rejection = error_response(request, cluster_denied, cluster_denial_text<Request>())};
}

}  // namespace cairn::broker
