// SPDX-License-Identifier: Apache-2.0
// AddOffsetsToTxn (key 25), versions 0-4: the partition of `__consumer_offsets` that holds a group
// becomes part of the transaction. Clients do not send it from transaction.version 2 on. 2:
// PRODUCER_FENCED.
#include <cairn/coordinator/group_coordinator.hpp>

#include "handlers/internal_topics.hpp"
#include "transactions.hpp"

namespace cairn::broker {

runtime::Task<protocol::AddOffsetsToTxnResponse> handle(Broker& broker,
                                                        const RequestContext& context,
                                                        protocol::AddOffsetsToTxnRequest request) {
  protocol::AddOffsetsToTxnResponse response;
  if (request.transactional_id.empty()) {
    response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  const std::string topic(coordinator::offsets_topic);
  if (!broker.image()->topic(topic)) {
    std::vector<std::string> names{topic};
    co_await create_missing(broker, std::move(names));
  }
  const auto image = broker.image();
  const auto* offsets = image->topic(topic);
  if (!offsets || offsets->partition_count() == 0) {
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  const PartitionIndex index = machine::partition_for(request.group_id, offsets->partition_count());
  transaction::AddPartitions add{
      .producer = {ProducerId(request.producer_id), ProducerEpoch(request.producer_epoch)},
      .partitions = {{topic, index}}};
  const transaction::Added added =
      co_await broker.transactions.add(request.transactional_id, std::move(add));
  response.error_code = in_version(added.error, context.version, 2);
  co_return response;
}

}  // namespace cairn::broker
