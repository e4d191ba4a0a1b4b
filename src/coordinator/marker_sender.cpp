// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/coordinator/lost_brokers.hpp>
#include <cairn/coordinator/marker_sender.hpp>
#include <cairn/protocol/messages/write_txn_markers.hpp>

namespace cairn::coordinator {

using runtime::Task;

namespace {

constexpr Duration first_marker_pause = std::chrono::milliseconds(10);
constexpr Duration longest_marker_pause = std::chrono::seconds(1);
constexpr Duration marker_request_timeout = std::chrono::seconds(30);
constexpr BrokerId leader_of_deleted{-2};

/// Whether a partition that returns this error needs no further marker for the transaction.
bool is_done(ErrorCode error) {
  switch (error) {
    case ErrorCode::none:
    // The partition cannot hold transactional records.
    case ErrorCode::unsupported_for_message_format:
    case ErrorCode::unsupported_version:
    // The partition has a later producer epoch, so this transaction has already ended.
    case ErrorCode::invalid_producer_epoch:
      return true;
    default:
      return false;
  }
}

}  // namespace

/// A stalled broker never responds. Its requests are cancelled, so that the new leader receives the
/// marker at once.
void MarkerSender::apply(std::shared_ptr<const metadata::Image> image) {
  const auto before = std::exchange(image_, std::move(image));
  moved_.set();
  if (before) give_up_lost_brokers(brokers_, *before, *image_);
}

/// The partitions of one request to a leader, and their outcomes.
struct MarkerSender::Delivery {
  BrokerId leader;
  Partitions partitions;
  Partitions done{};
  Partitions left{};
};

std::map<BrokerId, MarkerSender::Partitions> MarkerSender::by_leader(
    const Partitions& partitions) const {
  std::map<BrokerId, Partitions> leaders;
  for (const TopicPartition& one : partitions) {
    const metadata::Topic* topic = image_ ? image_->topic(one.topic) : nullptr;
    const metadata::Partition* partition = topic ? topic->partition(one.partition) : nullptr;
    leaders[!image_ ? no_broker : partition ? partition->leader : leader_of_deleted].push_back(one);
  }
  return leaders;
}

Task<> MarkerSender::bring(machine::Marker marker, Partitions to, CoordinatorEpoch epoch,
                           Done done) {
  for (Duration pause = first_marker_pause; !to.empty();
       pause = std::min(2 * pause, longest_marker_pause)) {
    const std::optional<std::int32_t> leads_in = epoch();
    if (!leads_in) co_return;
    marker.coordinator_epoch = *leads_in;
    std::vector<Delivery> deliveries;
    for (auto& [leader, partitions] : by_leader(std::exchange(to, {}))) {
      deliveries.push_back({leader, std::move(partitions)});
    }
    std::vector<Task<>> works;
    for (Delivery& delivery : deliveries) works.push_back(deliver(marker, delivery));
    co_await runtime::do_all(shard_.context(), std::move(works));
    if (co_await runtime::cancelled()) co_return;
    for (const Delivery& delivery : deliveries) {
      if (!delivery.done.empty()) done(delivery.done);
      to.insert(to.end(), delivery.left.begin(), delivery.left.end());
    }
    if (to.empty()) co_return;
    std::ranges::sort(to);
    co_await moved_.wait_until(shard_.clock(), shard_.clock().now() + pause);
    if (co_await runtime::cancelled()) co_return;
  }
}

Task<> MarkerSender::deliver(const machine::Marker& marker, Delivery& delivery) {
  if (delivery.leader == no_broker || delivery.leader == leader_of_deleted) {
    (delivery.leader == no_broker ? delivery.left : delivery.done) = delivery.partitions;
    co_return;
  }
  const std::vector<ErrorCode> errors =
      co_await send_marker(marker, delivery.leader, delivery.partitions);
  delivery.done.reserve(errors.size());
  for (std::size_t i = 0; i < errors.size(); ++i) {
    (is_done(errors[i]) ? delivery.done : delivery.left).push_back(delivery.partitions[i]);
    if (errors[i] != ErrorCode::transaction_coordinator_fenced) continue;
    // Another broker has been the coordinator since. The next image shows whether it still is.
    logging::warn(
        "transaction marker rejected partition={} producer={} epoch={} coordinator_epoch={}: {}",
        delivery.partitions[i], marker.producer.id, marker.producer.epoch, marker.coordinator_epoch,
        to_string(errors[i]));
  }
}

Task<std::vector<ErrorCode>> MarkerSender::send_marker(const machine::Marker& marker,
                                                       BrokerId broker,
                                                       const Partitions& partitions) {
  const Instant deadline = shard_.clock().now() + marker_request_timeout;
  if (broker == config_.node_id) co_return co_await here_.write(marker, partitions, deadline);
  std::vector<ErrorCode> errors(partitions.size(), ErrorCode::network_exception);
  const metadata::Broker* known = image_->broker(broker);
  const auto* at = known ? known->endpoint(config_.inter_broker_listener_name) : nullptr;
  if (at == nullptr) co_return errors;
  protocol::WriteTxnMarkersRequest request;
  auto& to = request.markers.emplace_back();
  to.producer_id = marker.producer.id.value();
  to.producer_epoch = marker.producer.epoch.value();
  to.transaction_result = marker.outcome == machine::Outcome::commit;
  to.coordinator_epoch = marker.coordinator_epoch;
  to.transaction_version = marker.rule == record::EpochRule::raised ? 2 : 0;
  for (const TopicPartition& one : partitions) {
    if (to.topics.empty() || to.topics.back().name != one.topic) {
      to.topics.emplace_back().name = one.topic;
    }
    to.topics.back().partition_indexes.push_back(one.partition.value());
  }
  const auto peer = brokers_.to(broker, {at->host, at->port});
  const auto response = co_await peer->call_by(std::move(request), std::nullopt, deadline);
  if (!response || response->markers.empty()) co_return errors;
  for (const auto& topic : response->markers.front().topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition one{topic.name, PartitionIndex(partition.partition_index)};
      const auto found = std::ranges::lower_bound(partitions, one);
      if (found == partitions.end() || *found != one) continue;
      errors[static_cast<std::size_t>(found - partitions.begin())] = partition.error_code;
    }
  }
  co_return errors;
}

}  // namespace cairn::coordinator
