// SPDX-License-Identifier: Apache-2.0
// The transactional batches of a Produce request. A log accepts one only if the transaction is
// already open in that partition, or the coordinator confirms it. One coordinator request covers
// all partitions. Owner: the Produce handler's frame.
#pragma once

#include <optional>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/protocol/messages/produce.hpp>

namespace cairn::broker {

class TransactionBatches {
 public:
  TransactionBatches(Broker& broker, const RequestContext& context,
                     const protocol::ProduceRequest& request)
      : broker_(broker), context_(context), request_(request) {}

  /// Registers a batch before its append. If the transaction is not open in its partition, the
  /// partition is added to the coordinator request. `place` is the partition's position in the
  /// Produce request, and must increase.
  void note(std::size_t place, partition::Partition& partition, BytesView records);
  /// Sends the coordinator request, if any partition needs it.
  runtime::Task<> confirm();
  /// The rules under which the partition accepts its batch, or the error that rejects it.
  Result<log::Admission> admission(std::size_t place, BytesView records) const;

 private:
  Broker& broker_;
  const RequestContext& context_;
  const protocol::ProduceRequest& request_;
  std::vector<std::optional<Result<log::Admission>>> known_;  // by place
  coordinator::PartitionVerification enquiry_;
  std::vector<std::size_t> enquired_;  // the place of each of its partitions
};

}  // namespace cairn::broker
