// SPDX-License-Identifier: Apache-2.0
// The batches of a Produce that are part of a transaction. Each log takes them only while the
// transaction is open there, or with the word of its coordinator; that is asked once for all
// partitions of the request. Owner: the Produce handler's frame.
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

  /// A batch that is about to be appended: asks its partition, and adds that to the enquiry if
  /// the transaction is not open there. `place` counts the partitions of the request, and rises.
  void note(std::size_t place, partition::Partition& partition, BytesView records);
  /// Asks the coordinator, if anybody has to be.
  runtime::Task<> confirm();
  /// By what rules the partition takes its batch, or why it does not.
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
