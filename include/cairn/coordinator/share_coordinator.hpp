// SPDX-License-Identifier: Apache-2.0
// The share coordinator of a data shard: an actor for each partition of `__share_group_state` that
// this broker leads. It stores the state of share partitions for their leaders (KIP-932).
// Owner: the node, one per data shard. Register it with the PartitionTable, hand it each image, and
// stop it before the partitions.
#pragma once

#include <cairn/config/group_settings.hpp>
#include <cairn/coordinator/led_actors.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/share/state_machine.hpp>

namespace cairn::coordinator {

inline constexpr std::string_view share_state_topic = "__share_group_state";

class ShareCoordinator : public partition::PartitionListener {
 public:
  ShareCoordinator(runtime::Shard& shard, const config::ShareBrokerSettings& settings);

  /// Begins to watch deadlines. Once, before the first partition leads.
  void start() { actors_.start(); }
  /// Responds to all requests with NOT_COORDINATOR and joins every task.
  runtime::Task<> stop();
  void on_leading(const std::shared_ptr<partition::Partition>& partition, Epoch epoch) override;
  void on_resigned(const std::shared_ptr<partition::Partition>& partition) override;
  void apply(std::shared_ptr<const metadata::Image> image) { image_ = std::move(image); }

  /// Returns once the state is committed. The errors of ShareStateMachine and of any coordinator.
  runtime::Task<Result<share::ShareState>> perform(share::StateRequest request);
  /// Describes a partition that cannot be loaded; empty if there is none.
  std::string load_failure() const { return actors_.load_failure(); }
  void expose(Metrics& metrics);

 private:
  runtime::Shard& shard_;
  const share::StateMachineConfig machine_config_;
  Histogram& write_latency_;
  std::shared_ptr<const metadata::Image> image_;  // null before the first
  LedActors<share::ShareStateMachine> actors_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::coordinator
