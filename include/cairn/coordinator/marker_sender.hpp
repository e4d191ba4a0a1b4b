// SPDX-License-Identifier: Apache-2.0
// Sends the marker of a decided transaction to the leaders of its partitions, and retries until
// each partition has it or is deleted. A decision never changes, so a duplicate marker is harmless.
// Owner: TransactionCoordinator.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <cairn/coordinator/marker_writer.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/transport/peer_pool.hpp>

namespace cairn::coordinator {

class MarkerSender {
 public:
  /// The coordinator's current epoch. Partitions reject a marker with an older epoch than they have
  /// seen. Nothing: another broker is the coordinator now.
  using CoordinatorEpoch = std::function<std::optional<std::int32_t>()>;
  /// Receives the partitions that need no further marker.
  using Done = std::function<void(const std::vector<TopicPartition>&)>;

  MarkerSender(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config,
               MarkerWriter& here)
      : shard_(shard),
        config_(config),
        here_(here),
        brokers_(shard, network, config.node_id, "markers"),
        tasks_(shard.context()) {}

  /// REQUIRES: `to` is sorted.
  void send(machine::Marker marker, std::vector<TopicPartition> to, CoordinatorEpoch epoch,
            Done done) {
    tasks_.spawn(bring(marker, std::move(to), std::move(epoch), std::move(done)));
  }
  /// Leaders may have changed.
  void apply(std::shared_ptr<const metadata::Image> image);
  /// Transactions whose markers are in flight.
  std::size_t under_way() const { return tasks_.size(); }
  runtime::Task<> stop() {
    tasks_.cancel();
    co_await tasks_.join();
    co_await brokers_.stop();
  }

 private:
  using Partitions = std::vector<TopicPartition>;
  struct Delivery;

  runtime::Task<> bring(machine::Marker marker, Partitions to, CoordinatorEpoch epoch, Done done);
  runtime::Task<> deliver(const machine::Marker& marker, Delivery& delivery);
  runtime::Task<std::vector<ErrorCode>> send_marker(const machine::Marker& marker, BrokerId broker,
                                                    const Partitions& partitions);
  /// Partitions of deleted topics are listed under a special broker ID.
  std::map<BrokerId, Partitions> by_leader(const Partitions& partitions) const;

  runtime::Shard& shard_;
  const config::ServerConfig& config_;
  MarkerWriter& here_;
  transport::PeerPool brokers_;
  std::shared_ptr<const metadata::Image> image_;  // null before the first
  runtime::Event moved_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::coordinator
