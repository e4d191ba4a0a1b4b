// SPDX-License-Identifier: Apache-2.0
// The permissions of consumer, share and streams groups, and of the share coordinator's APIs
// (permits.hpp says what authorize() does). Owner of the request: the caller.
#pragma once

#include <cairn/protocol/messages/alter_share_group_offsets.hpp>
#include <cairn/protocol/messages/consumer_group_describe.hpp>
#include <cairn/protocol/messages/consumer_group_heartbeat.hpp>
#include <cairn/protocol/messages/delete_share_group_offsets.hpp>
#include <cairn/protocol/messages/describe_share_group_offsets.hpp>
#include <cairn/protocol/messages/share_acknowledge.hpp>
#include <cairn/protocol/messages/share_fetch.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/share_group_heartbeat.hpp>
#include <cairn/protocol/messages/streams_group_describe.hpp>
#include <cairn/protocol/messages/streams_group_heartbeat.hpp>

#include "authorize.hpp"

namespace cairn::broker {

PermitFor<protocol::ConsumerGroupHeartbeatRequest> authorize(
    const Access& access, protocol::ConsumerGroupHeartbeatRequest& request, std::int16_t version);
PermitFor<protocol::ConsumerGroupDescribeRequest> authorize(
    const Access& access, protocol::ConsumerGroupDescribeRequest& request, std::int16_t version);
PermitFor<protocol::ShareGroupHeartbeatRequest> authorize(
    const Access& access, protocol::ShareGroupHeartbeatRequest& request, std::int16_t version);
PermitFor<protocol::ShareGroupDescribeRequest> authorize(
    const Access& access, protocol::ShareGroupDescribeRequest& request, std::int16_t version);
PermitFor<protocol::StreamsGroupHeartbeatRequest> authorize(
    const Access& access, protocol::StreamsGroupHeartbeatRequest& request, std::int16_t version);
PermitFor<protocol::StreamsGroupDescribeRequest> authorize(
    const Access& access, protocol::StreamsGroupDescribeRequest& request, std::int16_t version);
PermitFor<protocol::DescribeShareGroupOffsetsRequest> authorize(
    const Access& access, protocol::DescribeShareGroupOffsetsRequest& request,
    std::int16_t version);
PermitFor<protocol::AlterShareGroupOffsetsRequest> authorize(
    const Access& access, protocol::AlterShareGroupOffsetsRequest& request, std::int16_t version);
PermitFor<protocol::DeleteShareGroupOffsetsRequest> authorize(
    const Access& access, protocol::DeleteShareGroupOffsetsRequest& request, std::int16_t version);
/// For the group only. The handler checks the topics, because most are in the share session.
PermitFor<protocol::ShareFetchRequest> authorize(const Access& access,
                                                 protocol::ShareFetchRequest& request,
                                                 std::int16_t version);
PermitFor<protocol::ShareAcknowledgeRequest> authorize(const Access& access,
                                                       protocol::ShareAcknowledgeRequest& request,
                                                       std::int16_t version);

template <class Request>
  requires(Request::routing == protocol::Routing::share_state)
PermitFor<Request> authorize(const Access& access, Request& request, std::int16_t) {
  if (access.may_on_cluster(on_cluster<Request>)) return {};
  typename Request::Response response;
  for (const auto& topic : request.topics) {
    response.results.push_back({.topic_id = topic.topic_id});
    for (const auto& row : topic.partitions) {
      response.results.back().partitions.push_back({.partition = row.partition,
                                                    .error_code = cluster_denied,
                                                    .error_message = denial_text(cluster_denied)});
    }
  }
  return {.rejection = std::move(response)};
}

}  // namespace cairn::broker
