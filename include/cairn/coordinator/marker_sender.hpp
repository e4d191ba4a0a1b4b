// SPDX-License-Identifier: Apache-2.0
// Brings the marker of a decided transaction to the leaders of its partitions, and goes on until
// each has it or is no more. What was decided cannot change, so nothing is taken back, and a marker
// that comes twice does no harm. Owner: TransactionCoordinator.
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
  /// The epoch in which the coordinator leads now: partitions refuse a marker of an older one than
  /// they have seen. Nothing: another broker coordinates now.
  using CoordinatorEpoch = std::function<std::optional<std::int32_t>()>;
  /// Gets partitions that are done with.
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
  /// Transactions whose markers are under way.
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
  runtime::Task<std::vector<ErrorCode>> ask(const machine::Marker& marker, BrokerId broker,
                                            const Partitions& partitions);
  /// Those of deleted topics are under an id of their own.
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
