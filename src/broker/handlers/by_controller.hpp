// SPDX-License-Identifier: Apache-2.0
// Maps the requests that only the controller can serve to its methods, so that they need no
// handler. Admin requests may reach any broker and are decided by the active controller. Requests
// between nodes are served by the controller of the receiving node. The Broker outlives these
// calls.
#pragma once

#include "forward.hpp"

namespace cairn::broker {

/// Decided by the active controller.
template <class Request>
inline constexpr auto decided_by = nullptr;
/// Served by this node's controller.
template <class Request>
inline constexpr auto controller_method = nullptr;

template <>
inline constexpr auto decided_by<protocol::AddRaftVoterRequest> =
    &controller::Controller::add_raft_voter;
template <>
inline constexpr auto decided_by<protocol::AlterClientQuotasRequest> =
    &controller::Controller::alter_client_quotas;
template <>
inline constexpr auto decided_by<protocol::AlterPartitionReassignmentsRequest> =
    &controller::Controller::alter_partition_reassignments;
template <>
inline constexpr auto decided_by<protocol::AlterUserScramCredentialsRequest> =
    &controller::Controller::alter_user_scram_credentials;
template <>
inline constexpr auto decided_by<protocol::CreatePartitionsRequest> =
    &controller::Controller::create_partitions;
template <>
inline constexpr auto decided_by<protocol::CreateTopicsRequest> =
    &controller::Controller::create_topics;
template <>
inline constexpr auto decided_by<protocol::ElectLeadersRequest> =
    &controller::Controller::elect_leaders;
template <>
inline constexpr auto decided_by<protocol::ListPartitionReassignmentsRequest> =
    &controller::Controller::list_partition_reassignments;
template <>
inline constexpr auto decided_by<protocol::RemoveRaftVoterRequest> =
    &controller::Controller::remove_raft_voter;
template <>
inline constexpr auto decided_by<protocol::UnregisterBrokerRequest> =
    &controller::Controller::unregister_broker;
template <>
inline constexpr auto decided_by<protocol::UnregisterControllerRequest> =
    &controller::Controller::unregister_controller;
template <>
inline constexpr auto decided_by<protocol::UpdateFeaturesRequest> =
    &controller::Controller::update_features;

template <>
inline constexpr auto controller_method<protocol::AllocateProducerIdsRequest> =
    &controller::Controller::allocate_producer_ids;
template <>
inline constexpr auto controller_method<protocol::AlterPartitionRequest> =
    &controller::Controller::alter_partition;
template <>
inline constexpr auto controller_method<protocol::AssignReplicasToDirsRequest> =
    &controller::Controller::assign_replicas_to_dirs;
template <>
inline constexpr auto controller_method<protocol::BeginQuorumEpochRequest> =
    &controller::Controller::begin_quorum_epoch;
template <>
inline constexpr auto controller_method<protocol::BrokerHeartbeatRequest> =
    &controller::Controller::broker_heartbeat;
template <>
inline constexpr auto controller_method<protocol::BrokerRegistrationRequest> =
    &controller::Controller::register_broker;
template <>
inline constexpr auto controller_method<protocol::ControllerRegistrationRequest> =
    &controller::Controller::register_controller;
template <>
inline constexpr auto controller_method<protocol::EndQuorumEpochRequest> =
    &controller::Controller::end_quorum_epoch;
template <>
inline constexpr auto controller_method<protocol::FetchSnapshotRequest> =
    &controller::Controller::fetch_snapshot;
template <>
inline constexpr auto controller_method<protocol::UpdateRaftVoterRequest> =
    &controller::Controller::update_raft_voter;
template <>
inline constexpr auto controller_method<protocol::VoteRequest> = &controller::Controller::vote;

/// The active controller decides it too, after a check by the broker (admin/delete_topics.cpp).
runtime::Task<protocol::DeleteTopicsResponse> handle(Broker& broker, const RequestContext& context,
                                                     protocol::DeleteTopicsRequest request);

template <class Request>
  requires(decided_by<Request> != nullptr)
runtime::Task<typename Request::Response> handle(Broker& broker, const RequestContext& context,
                                                 Request request) {
  return on_active_controller(broker, decided_by<Request>, context, std::move(request));
}

template <class Request>
  requires(controller_method<Request> != nullptr)
runtime::Task<typename Request::Response> handle(Broker& broker, const RequestContext& context,
                                                 Request request) {
  using Method = decltype(controller_method<Request>);
  if constexpr (std::is_invocable_v<Method, controller::Controller&, Request, std::int16_t>) {
    return ask_controller(broker, controller_method<Request>, std::move(request), context.version);
  } else {
    return ask_controller(broker, controller_method<Request>, std::move(request));
  }
}

}  // namespace cairn::broker
