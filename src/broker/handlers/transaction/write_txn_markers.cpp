// SPDX-License-Identifier: Apache-2.0
// WriteTxnMarkers (key 27), versions 1-2, from transaction coordinators and from an admin who ends
// a hanging transaction. 2: whether the marker raises the producer's epoch. Results are grouped by
// producer ID. If a producer has two markers, both are written.
#include <algorithm>

#include <cairn/coordinator/marker_writer.hpp>

#include "transactions.hpp"

namespace cairn::broker {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;
using RequestedMarker = WriteTxnMarkersRequest::WritableTxnMarker;
using WrittenMarkerResult = WriteTxnMarkersResponse::WritableTxnMarkerResult;

constexpr std::int8_t level_that_raises_epochs = 2;
constexpr Duration longest_marker_wait = std::chrono::seconds(30);

machine::Marker marker_of(const RequestedMarker& requested) {
  const bool raises = requested.transaction_version >= level_that_raises_epochs;
  return {
      .producer = {ProducerId(requested.producer_id), ProducerEpoch(requested.producer_epoch)},
      .outcome = requested.transaction_result ? machine::Outcome::commit : machine::Outcome::abort,
      .coordinator_epoch = requested.coordinator_epoch,
      .rule = raises ? record::EpochRule::raised : record::EpochRule::kept};
}

runtime::Task<> write_marker(Broker& broker, const RequestedMarker& requested,
                             WrittenMarkerResult& result) {
  std::vector<TopicPartition> partitions;
  for (const auto& topic : requested.topics) {
    for (const std::int32_t index : topic.partition_indexes) {
      partitions.push_back({topic.name, PartitionIndex(index)});
    }
  }
  const std::vector<ErrorCode> errors = co_await broker.markers.write(
      marker_of(requested), std::move(partitions), broker.now() + longest_marker_wait);
  result.producer_id = requested.producer_id;
  std::size_t next = 0;
  for (const auto& topic : requested.topics) {
    auto& to = result.topics.emplace_back();
    to.name = topic.name;
    for (const std::int32_t index : topic.partition_indexes) {
      auto& one = to.partitions.emplace_back();
      one.partition_index = index;
      one.error_code = errors[next++];
    }
  }
}

}  // namespace

runtime::Task<WriteTxnMarkersResponse> handle(Broker& broker, const RequestContext& context,
                                              WriteTxnMarkersRequest request) {
  context.let_next_start();
  WriteTxnMarkersResponse response;
  response.markers.resize(request.markers.size());
  std::vector<runtime::Task<>> works;
  for (std::size_t i = 0; i < request.markers.size(); ++i) {
    works.push_back(write_marker(broker, request.markers[i], response.markers[i]));
  }
  const Instant began = broker.now();
  co_await runtime::do_all(broker.shard.context(), std::move(works));
  context.note_wait(broker.now() - began);
  co_return response;
}

}  // namespace cairn::broker
