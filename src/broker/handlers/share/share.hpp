// SPDX-License-Identifier: Apache-2.0
// The handlers of share groups (KIP-932): membership and administration at the group coordinator,
// fetches and acknowledgements at partition leaders, and the share coordinator's APIs for brokers.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/protocol/messages/alter_share_group_offsets.hpp>
#include <cairn/protocol/messages/delete_share_group_offsets.hpp>
#include <cairn/protocol/messages/describe_share_group_offsets.hpp>
#include <cairn/protocol/messages/share_acknowledge.hpp>
#include <cairn/protocol/messages/share_fetch.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/share_group_heartbeat.hpp>

#include "share/state_messages.hpp"

namespace cairn::broker {

runtime::Task<protocol::ShareGroupHeartbeatResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ShareGroupHeartbeatRequest request);
runtime::Task<protocol::ShareGroupDescribeResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ShareGroupDescribeRequest request);
runtime::Task<protocol::ShareFetchResponse> handle(Broker& broker, const RequestContext& context,
                                                   protocol::ShareFetchRequest request);
runtime::Task<protocol::ShareAcknowledgeResponse> handle(Broker& broker,
                                                         const RequestContext& context,
                                                         protocol::ShareAcknowledgeRequest request);
runtime::Task<protocol::DescribeShareGroupOffsetsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::DescribeShareGroupOffsetsRequest request);
runtime::Task<protocol::AlterShareGroupOffsetsResponse> handle(
    Broker& broker, const RequestContext& context, protocol::AlterShareGroupOffsetsRequest request);
runtime::Task<protocol::DeleteShareGroupOffsetsResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::DeleteShareGroupOffsetsRequest request);
runtime::Task<protocol::InitializeShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::InitializeShareGroupStateRequest request);
runtime::Task<protocol::ReadShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::ReadShareGroupStateRequest request);
runtime::Task<protocol::WriteShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::WriteShareGroupStateRequest request);
runtime::Task<protocol::DeleteShareGroupStateResponse> handle(
    Broker& broker, const RequestContext& context, protocol::DeleteShareGroupStateRequest request);
runtime::Task<protocol::ReadShareGroupStateSummaryResponse> handle(
    Broker& broker, const RequestContext& context,
    protocol::ReadShareGroupStateSummaryRequest request);

/// UNSUPPORTED_VERSION unless the feature is enabled.
Result<> check_share_groups(const Broker& broker);

using ShareWorkFailures = std::map<group::PartitionId, Error>;
/// Has the share coordinators do the work, and records the result in the group. On the shard of the
/// group's coordinator.
runtime::Task<Result<ShareWorkFailures>> perform_share_work(Broker& broker,
                                                            group::ShareStateWork work);

}  // namespace cairn::broker
