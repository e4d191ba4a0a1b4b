// SPDX-License-Identifier: Apache-2.0
// Enforces the `needs` of each API's schema. authorize() removes the unauthorized parts of a
// request before the handler runs, and rejects them in the response with Kafka's error codes. An
// API whose schema is not sufficient has its own overload (authorize_*.cpp); a route without
// authorize() does not compile. Only permissions are checked here, and existence is left to the
// handler, so a resource that the caller may not describe is rejected whether or not it exists.
#pragma once

#include <concepts>

#include <cairn/protocol/messages/add_raft_voter.hpp>
#include <cairn/protocol/messages/allocate_producer_ids.hpp>
#include <cairn/protocol/messages/alter_client_quotas.hpp>
#include <cairn/protocol/messages/alter_configs.hpp>
#include <cairn/protocol/messages/alter_partition.hpp>
#include <cairn/protocol/messages/alter_partition_reassignments.hpp>
#include <cairn/protocol/messages/alter_user_scram_credentials.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/protocol/messages/assign_replicas_to_dirs.hpp>
#include <cairn/protocol/messages/begin_quorum_epoch.hpp>
#include <cairn/protocol/messages/broker_heartbeat.hpp>
#include <cairn/protocol/messages/broker_registration.hpp>
#include <cairn/protocol/messages/controller_registration.hpp>
#include <cairn/protocol/messages/create_acls.hpp>
#include <cairn/protocol/messages/create_partitions.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/delete_acls.hpp>
#include <cairn/protocol/messages/delete_topics.hpp>
#include <cairn/protocol/messages/describe_acls.hpp>
#include <cairn/protocol/messages/describe_client_quotas.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/describe_quorum.hpp>
#include <cairn/protocol/messages/describe_topic_partitions.hpp>
#include <cairn/protocol/messages/describe_user_scram_credentials.hpp>
#include <cairn/protocol/messages/elect_leaders.hpp>
#include <cairn/protocol/messages/end_quorum_epoch.hpp>
#include <cairn/protocol/messages/envelope.hpp>
#include <cairn/protocol/messages/fetch_snapshot.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/protocol/messages/list_config_resources.hpp>
#include <cairn/protocol/messages/list_partition_reassignments.hpp>
#include <cairn/protocol/messages/metadata.hpp>
#include <cairn/protocol/messages/remove_raft_voter.hpp>
#include <cairn/protocol/messages/sasl_authenticate.hpp>
#include <cairn/protocol/messages/sasl_handshake.hpp>
#include <cairn/protocol/messages/unregister_broker.hpp>
#include <cairn/protocol/messages/unregister_controller.hpp>
#include <cairn/protocol/messages/update_features.hpp>
#include <cairn/protocol/messages/vote.hpp>

#include "permits_of_clients.hpp"
#include "permits_of_group_types.hpp"
#include "permits_of_tokens.hpp"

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

/// Requests whose schema is sufficient: they need no permission, or one operation on the cluster
/// with a single top-level error code.
template <class Request>
  requires(Request::needs.empty())
PermitFor<Request> authorize(const Access&, Request&, std::int16_t) {
  return {};
}
template <class Request>
  requires(Request::needs.size() == 1 &&
           protocol::NeedsSomethingOn<Request, AclResource::cluster> &&
           requires(typename Request::Response response) { response.error_code; })
PermitFor<Request> authorize(const Access& access, Request&, std::int16_t) {
  return need_on_cluster<Request>(access);
}

PermitFor<protocol::MetadataRequest> authorize(const Access& access,
                                               protocol::MetadataRequest& request,
                                               std::int16_t version);
PermitFor<protocol::DescribeTopicPartitionsRequest> authorize(
    const Access& access, protocol::DescribeTopicPartitionsRequest& request, std::int16_t version);
PermitFor<protocol::DescribeClusterRequest> authorize(const Access& access,
                                                      protocol::DescribeClusterRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::CreateTopicsRequest> authorize(const Access& access,
                                                   protocol::CreateTopicsRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::DeleteTopicsRequest> authorize(const Access& access,
                                                   protocol::DeleteTopicsRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::CreatePartitionsRequest> authorize(const Access& access,
                                                       protocol::CreatePartitionsRequest& request,
                                                       std::int16_t version);
PermitFor<protocol::DescribeConfigsRequest> authorize(const Access& access,
                                                      protocol::DescribeConfigsRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::AlterConfigsRequest> authorize(const Access& access,
                                                   protocol::AlterConfigsRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::IncrementalAlterConfigsRequest> authorize(
    const Access& access, protocol::IncrementalAlterConfigsRequest& request, std::int16_t version);
PermitFor<protocol::DescribeUserScramCredentialsRequest> authorize(
    const Access& access, protocol::DescribeUserScramCredentialsRequest& request,
    std::int16_t version);
PermitFor<protocol::AlterUserScramCredentialsRequest> authorize(
    const Access& access, protocol::AlterUserScramCredentialsRequest& request,
    std::int16_t version);
PermitFor<protocol::AlterClientQuotasRequest> authorize(const Access& access,
                                                        protocol::AlterClientQuotasRequest& request,
                                                        std::int16_t version);
PermitFor<protocol::DescribeClientQuotasRequest> authorize(
    const Access& access, protocol::DescribeClientQuotasRequest& request, std::int16_t version);
PermitFor<protocol::CreateAclsRequest> authorize(const Access& access,
                                                 protocol::CreateAclsRequest& request,
                                                 std::int16_t version);
PermitFor<protocol::DeleteAclsRequest> authorize(const Access& access,
                                                 protocol::DeleteAclsRequest& request,
                                                 std::int16_t version);
PermitFor<protocol::AlterPartitionReassignmentsRequest> authorize(
    const Access& access, protocol::AlterPartitionReassignmentsRequest& request,
    std::int16_t version);
PermitFor<protocol::ElectLeadersRequest> authorize(const Access& access,
                                                   protocol::ElectLeadersRequest& request,
                                                   std::int16_t version);

}  // namespace cairn::broker
