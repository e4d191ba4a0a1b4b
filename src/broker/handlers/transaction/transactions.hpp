// SPDX-License-Identifier: Apache-2.0
// The handlers of the transaction APIs, one file per API. They validate the request against the
// metadata, translate between versions, and leave the rest to the coordinators.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>

namespace cairn::broker {

runtime::Task<protocol::AddPartitionsToTxnResponse> handle(Broker& broker,
                                                           const RequestContext& context,
                                                           protocol::AddPartitionsToTxnRequest);
runtime::Task<protocol::AddOffsetsToTxnResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::AddOffsetsToTxnRequest request);
runtime::Task<protocol::EndTxnResponse> handle(Broker& broker, const RequestContext& context,
                                               protocol::EndTxnRequest request);
runtime::Task<protocol::TxnOffsetCommitResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::TxnOffsetCommitRequest request);
runtime::Task<protocol::WriteTxnMarkersResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::WriteTxnMarkersRequest request);

/// Clients older than `first_with_fenced` expect INVALID_PRODUCER_EPOCH when they are fenced.
inline ErrorCode in_version(ErrorCode error, std::int16_t version, std::int16_t first_with_fenced) {
  const bool unknown = error == ErrorCode::producer_fenced && version < first_with_fenced;
  return unknown ? ErrorCode::invalid_producer_epoch : error;
}

}  // namespace cairn::broker
