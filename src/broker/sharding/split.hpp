// SPDX-License-Identifier: Apache-2.0
// Splits a request among the data shards of a node, as the `routing` in its schema demands. split()
// makes a part for each shard that owns something the request names, and merge() combines two
// responses. Pure functions; scatter_gather.hpp sends the parts.
#pragma once

#include <vector>

#include <cairn/coordinator/shard_owners.hpp>
#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/alter_replica_log_dirs.hpp>
#include <cairn/protocol/messages/consumer_group_describe.hpp>
#include <cairn/protocol/messages/consumer_group_heartbeat.hpp>
#include <cairn/protocol/messages/delete_groups.hpp>
#include <cairn/protocol/messages/delete_records.hpp>
#include <cairn/protocol/messages/describe_groups.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/messages/describe_producers.hpp>
#include <cairn/protocol/messages/describe_share_group_offsets.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/heartbeat.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>
#include <cairn/protocol/messages/join_group.hpp>
#include <cairn/protocol/messages/leave_group.hpp>
#include <cairn/protocol/messages/list_groups.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/protocol/messages/offset_commit.hpp>
#include <cairn/protocol/messages/offset_delete.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>
#include <cairn/protocol/messages/offset_for_leader_epoch.hpp>
#include <cairn/protocol/messages/produce.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/streams_group_describe.hpp>
#include <cairn/protocol/messages/sync_group.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>

#include "request_order.hpp"

namespace cairn::broker {

using coordinator::ShardOwners;

template <class Request>
struct Part {
  int shard = 0;
  Request request;
  std::size_t latest = SIZE_MAX;  // index in the request of the topic that was added last
  RequestOrder order = {};        // of the whole request; only in the first of several parts
};

template <class Request>
using Parts = std::vector<Part<Request>>;

// Partitions.
Parts<protocol::ProduceRequest> split(protocol::ProduceRequest request, const ShardOwners& owners);
Parts<protocol::ListOffsetsRequest> split(protocol::ListOffsetsRequest request,
                                          const ShardOwners& owners);
Parts<protocol::OffsetForLeaderEpochRequest> split(protocol::OffsetForLeaderEpochRequest request,
                                                   const ShardOwners& owners);
Parts<protocol::DeleteRecordsRequest> split(protocol::DeleteRecordsRequest request,
                                            const ShardOwners& owners);
Parts<protocol::DescribeProducersRequest> split(protocol::DescribeProducersRequest request,
                                                const ShardOwners& owners);
Parts<protocol::AlterReplicaLogDirsRequest> split(protocol::AlterReplicaLogDirsRequest request,
                                                  const ShardOwners& owners);
Parts<protocol::WriteTxnMarkersRequest> split(protocol::WriteTxnMarkersRequest request,
                                              const ShardOwners& owners);
void merge(protocol::ProduceResponse& to, protocol::ProduceResponse from);
void merge(protocol::ListOffsetsResponse& to, protocol::ListOffsetsResponse from);
void merge(protocol::OffsetForLeaderEpochResponse& to, protocol::OffsetForLeaderEpochResponse from);
void merge(protocol::DeleteRecordsResponse& to, protocol::DeleteRecordsResponse from);
void merge(protocol::DescribeProducersResponse& to, protocol::DescribeProducersResponse from);
void merge(protocol::AlterReplicaLogDirsResponse& to, protocol::AlterReplicaLogDirsResponse from);

// Several groups or transactional ids.
Parts<protocol::OffsetFetchRequest> split(protocol::OffsetFetchRequest request,
                                          const ShardOwners& owners);
Parts<protocol::DescribeGroupsRequest> split(protocol::DescribeGroupsRequest request,
                                             const ShardOwners& owners);
Parts<protocol::ConsumerGroupDescribeRequest> split(protocol::ConsumerGroupDescribeRequest request,
                                                    const ShardOwners& owners);
Parts<protocol::ShareGroupDescribeRequest> split(protocol::ShareGroupDescribeRequest request,
                                                 const ShardOwners& owners);
Parts<protocol::StreamsGroupDescribeRequest> split(protocol::StreamsGroupDescribeRequest request,
                                                   const ShardOwners& owners);
Parts<protocol::DescribeShareGroupOffsetsRequest> split(
    protocol::DescribeShareGroupOffsetsRequest request, const ShardOwners& owners);
Parts<protocol::DeleteGroupsRequest> split(protocol::DeleteGroupsRequest request,
                                           const ShardOwners& owners);
Parts<protocol::DescribeTransactionsRequest> split(protocol::DescribeTransactionsRequest request,
                                                   const ShardOwners& owners);
Parts<protocol::AddPartitionsToTxnRequest> split(protocol::AddPartitionsToTxnRequest request,
                                                 const ShardOwners& owners);
void merge(protocol::OffsetFetchResponse& to, protocol::OffsetFetchResponse from);
void merge(protocol::DescribeGroupsResponse& to, protocol::DescribeGroupsResponse from);
void merge(protocol::ConsumerGroupDescribeResponse& to,
           protocol::ConsumerGroupDescribeResponse from);
void merge(protocol::ShareGroupDescribeResponse& to, protocol::ShareGroupDescribeResponse from);
void merge(protocol::StreamsGroupDescribeResponse& to, protocol::StreamsGroupDescribeResponse from);
void merge(protocol::DescribeShareGroupOffsetsResponse& to,
           protocol::DescribeShareGroupOffsetsResponse from);
void merge(protocol::DeleteGroupsResponse& to, protocol::DeleteGroupsResponse from);
void merge(protocol::DescribeTransactionsResponse& to, protocol::DescribeTransactionsResponse from);
void merge(protocol::AddPartitionsToTxnResponse& to, protocol::AddPartitionsToTxnResponse from);

// Requests that go to every shard.
Parts<protocol::ListGroupsRequest> split(protocol::ListGroupsRequest request,
                                         const ShardOwners& owners);
Parts<protocol::ListTransactionsRequest> split(protocol::ListTransactionsRequest request,
                                               const ShardOwners& owners);
Parts<protocol::DescribeLogDirsRequest> split(protocol::DescribeLogDirsRequest request,
                                              const ShardOwners& owners);
void merge(protocol::ListGroupsResponse& to, protocol::ListGroupsResponse from);
void merge(protocol::ListTransactionsResponse& to, protocol::ListTransactionsResponse from);
void merge(protocol::DescribeLogDirsResponse& to, protocol::DescribeLogDirsResponse from);

// Puts a merged response into the order of its request.
void restore_order(protocol::ProduceResponse& response, const RequestOrder& order);
void restore_order(protocol::ListOffsetsResponse& response, const RequestOrder& order);
void restore_order(protocol::OffsetForLeaderEpochResponse& response, const RequestOrder& order);
void restore_order(protocol::DeleteRecordsResponse& response, const RequestOrder& order);
void restore_order(protocol::DescribeProducersResponse& response, const RequestOrder& order);
void restore_order(protocol::AlterReplicaLogDirsResponse& response, const RequestOrder& order);
void restore_order(protocol::OffsetFetchResponse& response, const RequestOrder& order);
void restore_order(protocol::DescribeGroupsResponse& response, const RequestOrder& order);
void restore_order(protocol::ConsumerGroupDescribeResponse& response, const RequestOrder& order);
void restore_order(protocol::ShareGroupDescribeResponse& response, const RequestOrder& order);
void restore_order(protocol::StreamsGroupDescribeResponse& response, const RequestOrder& order);
void restore_order(protocol::DescribeShareGroupOffsetsResponse& response,
                   const RequestOrder& order);
void restore_order(protocol::DeleteGroupsResponse& response, const RequestOrder& order);
void restore_order(protocol::DescribeTransactionsResponse& response, const RequestOrder& order);
void restore_order(protocol::AddPartitionsToTxnResponse& response, const RequestOrder& order);

template <class Request>
concept OfOneGroup =
    Request::routing == protocol::Routing::group && requires(Request request) { request.group_id; };

template <class Request>
concept OfOneTransaction = Request::routing == protocol::Routing::transaction &&
                           requires(Request request) { request.transactional_id; };

/// A request that names one group or transactional ID goes whole to the shard of its coordinator.
template <class Request>
  requires OfOneGroup<Request> || OfOneTransaction<Request>
Parts<Request> split(Request request, const ShardOwners& owners) {
  int owner = owners.here();
  if constexpr (OfOneGroup<Request>) {
    owner = owners.of_group(request.group_id);
  } else if constexpr (std::same_as<Request, protocol::InitProducerIdRequest>) {
    if (request.transactional_id) owner = owners.of_transaction(*request.transactional_id);
  } else {
    owner = owners.of_transaction(request.transactional_id);
  }
  Parts<Request> whole;
  whole.push_back({owner, std::move(request)});
  return whole;
}

template <class Request>
concept Splittable =
    requires(Request request, const ShardOwners& owners) { split(std::move(request), owners); };

}  // namespace cairn::broker
