// SPDX-License-Identifier: Apache-2.0
#include "exchange.hpp"
#include "handlers/group/group.hpp"
#include "handlers/transaction/transactions.hpp"

namespace cairn::broker {

std::span<const Route> group_routes() {
  using namespace protocol;
  static constexpr auto slice =
      routes_of<FindCoordinatorRequest, JoinGroupRequest, SyncGroupRequest, HeartbeatRequest,
                LeaveGroupRequest, OffsetCommitRequest, OffsetFetchRequest, OffsetDeleteRequest,
                DescribeGroupsRequest, ListGroupsRequest, DeleteGroupsRequest,
                ConsumerGroupHeartbeatRequest, ConsumerGroupDescribeRequest,
                AddPartitionsToTxnRequest, AddOffsetsToTxnRequest, EndTxnRequest,
                WriteTxnMarkersRequest, TxnOffsetCommitRequest>();
  return slice;
}

}  // namespace cairn::broker
