// SPDX-License-Identifier: Apache-2.0
// A simulated machine that runs a node of production code, over and over: started, killed, stopped,
// without power, with a full disk. Invariant: at most one life at a time. Owner: the run.
#pragma once

#include <map>
#include <memory>
#include <string>

#include <cairn/config/server_config.hpp>
#include <cairn/runtime/network.hpp>

#include "node_replicas.hpp"
#include "world/world.hpp"

namespace cairn::controller {
class Controller;
}

namespace cairn::simulation {

using Settings = std::map<std::string, std::string>;

config::ServerConfig config_of(const Settings& settings);

class SimBucket;

class SimNode {
 public:
  SimNode(world::World& world, std::string host, Settings settings);

  /// Later lives have a shard for remote storage.
  void use_bucket(std::shared_ptr<SimBucket> bucket) { bucket_ = std::move(bucket); }
  void start();
  /// kill -9; peers notice, the page cache survives. Where a flush had failed the machine goes down
  /// as well: its page cache calls clean what it never wrote.
  void kill();
  /// Power loss; peers notice nothing, unsynced writes are lost or torn.
  void crash();
  /// As SIGTERM: drains, then ends.
  void stop();

  bool up() const { return world_.process(host_) != nullptr; }
  /// It serves; false also while it starts.
  bool ready() const;
  /// It ended by itself (asked to, or its disk failed): kill() frees it for the next start.
  bool ended() const;
  /// Steps its wall clock; later lives keep the step.
  void set_wall_skew(std::chrono::milliseconds skew);

  /// Why its last start failed; empty if it did not.
  const std::string& refusal() const { return refusal_; }
  int data_shards() const { return data_shards_; }
  /// Null while it is not up, or before its start has come so far.
  controller::Controller* controller() const;
  /// The same, before its replicas are loaded.
  NodeReplicas partitions() const;

  const std::string& host() const { return host_; }
  runtime::Endpoint endpoint() const { return {host_, 9092}; }
  world::SimMachine& machine() { return world_.machine(host_); }

 private:
  struct Life;
  static constexpr int most_data_shards = 3;

  int shards() const { return data_shards_ + (bucket_ ? 2 : 1); }

  world::World& world_;
  std::string host_;
  Settings settings_;
  std::shared_ptr<SimBucket> bucket_;
  std::shared_ptr<Life> life_;
  int data_shards_ = 1;  // of this life, or the last
  std::chrono::milliseconds wall_skew_{0};
  std::string refusal_;
};

}  // namespace cairn::simulation
