// SPDX-License-Identifier: Apache-2.0
// Authorizes the APIs of producers and consumers, including groups and transactions. permits.hpp
// describes authorize() and declares the other APIs. Owner of the request: the caller.
#pragma once

#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/alter_replica_log_dirs.hpp>
#include <cairn/protocol/messages/delete_groups.hpp>
#include <cairn/protocol/messages/delete_records.hpp>
#include <cairn/protocol/messages/describe_groups.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/messages/describe_producers.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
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
#include <cairn/protocol/messages/sync_group.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>

#include "authorize.hpp"

namespace cairn::broker {

PermitFor<protocol::ProduceRequest> authorize(const Access& access,
                                              protocol::ProduceRequest& request,
                                              std::int16_t version);
PermitFor<protocol::FetchRequest> authorize(const Access& access, protocol::FetchRequest& request,
                                            std::int16_t version);
PermitFor<protocol::ListOffsetsRequest> authorize(const Access& access,
                                                  protocol::ListOffsetsRequest& request,
                                                  std::int16_t version);
PermitFor<protocol::OffsetForLeaderEpochRequest> authorize(
    const Access& access, protocol::OffsetForLeaderEpochRequest& request, std::int16_t version);
PermitFor<protocol::DeleteRecordsRequest> authorize(const Access& access,
                                                    protocol::DeleteRecordsRequest& request,
                                                    std::int16_t version);
PermitFor<protocol::InitProducerIdRequest> authorize(const Access& access,
                                                     protocol::InitProducerIdRequest& request,
                                                     std::int16_t version);
PermitFor<protocol::DescribeProducersRequest> authorize(const Access& access,
                                                        protocol::DescribeProducersRequest& request,
                                                        std::int16_t version);
PermitFor<protocol::AlterReplicaLogDirsRequest> authorize(
    const Access& access, protocol::AlterReplicaLogDirsRequest& request, std::int16_t version);
PermitFor<protocol::FindCoordinatorRequest> authorize(const Access& access,
                                                      protocol::FindCoordinatorRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::JoinGroupRequest> authorize(const Access& access,
                                                protocol::JoinGroupRequest& request,
                                                std::int16_t version);
PermitFor<protocol::SyncGroupRequest> authorize(const Access& access,
                                                protocol::SyncGroupRequest& request,
                                                std::int16_t version);
PermitFor<protocol::HeartbeatRequest> authorize(const Access& access,
                                                protocol::HeartbeatRequest& request,
                                                std::int16_t version);
PermitFor<protocol::LeaveGroupRequest> authorize(const Access& access,
                                                 protocol::LeaveGroupRequest& request,
                                                 std::int16_t version);
PermitFor<protocol::OffsetCommitRequest> authorize(const Access& access,
                                                   protocol::OffsetCommitRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::OffsetFetchRequest> authorize(const Access& access,
                                                  protocol::OffsetFetchRequest& request,
                                                  std::int16_t version);
PermitFor<protocol::OffsetDeleteRequest> authorize(const Access& access,
                                                   protocol::OffsetDeleteRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::DescribeGroupsRequest> authorize(const Access& access,
                                                     protocol::DescribeGroupsRequest& request,
                                                     std::int16_t version);
PermitFor<protocol::ListGroupsRequest> authorize(const Access& access,
                                                 protocol::ListGroupsRequest& request,
                                                 std::int16_t version);
PermitFor<protocol::DeleteGroupsRequest> authorize(const Access& access,
                                                   protocol::DeleteGroupsRequest& request,
                                                   std::int16_t version);
PermitFor<protocol::AddPartitionsToTxnRequest> authorize(
    const Access& access, protocol::AddPartitionsToTxnRequest& request, std::int16_t version);
PermitFor<protocol::AddOffsetsToTxnRequest> authorize(const Access& access,
                                                      protocol::AddOffsetsToTxnRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::EndTxnRequest> authorize(const Access& access, protocol::EndTxnRequest& request,
                                             std::int16_t version);
PermitFor<protocol::WriteTxnMarkersRequest> authorize(const Access& access,
                                                      protocol::WriteTxnMarkersRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::TxnOffsetCommitRequest> authorize(const Access& access,
                                                      protocol::TxnOffsetCommitRequest& request,
                                                      std::int16_t version);
PermitFor<protocol::DescribeTransactionsRequest> authorize(
    const Access& access, protocol::DescribeTransactionsRequest& request, std::int16_t version);
PermitFor<protocol::ListTransactionsRequest> authorize(const Access& access,
                                                       protocol::ListTransactionsRequest& request,
                                                       std::int16_t version);

}  // namespace cairn::broker
