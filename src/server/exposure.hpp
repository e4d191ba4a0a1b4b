// SPDX-License-Identifier: Apache-2.0
// What a node shows over HTTP: the metrics of its shards, what can be counted when it is asked for
// (replicas, topics, partitions, the cluster), and health. Names are those of Kafka's MBeans.
// Invariant: nothing is kept per topic or partition. Owner: Node::Parts, which outlives the server
// that calls this.
#pragma once

#include <cairn/controller/controller.hpp>
#include <cairn/http/metrics.hpp>
#include <cairn/http/server.hpp>
#include <cairn/runtime/processes.hpp>

#include "disk_monitor.hpp"
#include "shard_exposure.hpp"
#include "shard_probe.hpp"

namespace cairn::server {

/// Kafka's numbers of a broker's state.
enum class NodeState { starting = 1, running = 3, stopping = 6 };

/// What is looked at, by reference.
struct Exposed {
  runtime::Shard& data;  // the first data shard, on which the members below are read
  const std::vector<std::unique_ptr<DataSide>>& shards;
  runtime::Shard& control;
  runtime::Network& control_network;
  const std::unique_ptr<controller::Controller>& controller;  // null until the node has one
  const std::unique_ptr<DiskMonitor>& disks;                  // the same
  const config::ServerConfig& config;
  const NodeState& state;
  std::function<runtime::ProcessUsage()> process_usage;               // empty: unknown
  std::function<runtime::Task<>(http::MetricsText&)> write_lag = {};  // may be empty
};

/// Serves /metrics and /health on the controller's shard, because a hung disk can block the thread
/// of a data shard. The metrics are collected and formatted on the first data shard.
class Exposure {
 public:
  explicit Exposure(Exposed exposed);

  /// Call these on the controller's shard.
  http::Routes start();
  runtime::Task<> stop();

 private:
  runtime::Task<> await_running();
  runtime::Task<http::Readiness> readiness();
  runtime::Task<std::string> why_not_in_sync(std::chrono::seconds min_uptime);
  runtime::Task<http::Response> in_sync(http::Request request);
  runtime::Task<http::Response> metrics();
  runtime::Task<std::vector<Sample>> control_samples();

  Exposed exposed_;
  http::MetricsSource all_metrics_;  // used on the first data shard
  struct {
    std::optional<Offset> at;  // the offset of the image that was searched
    std::string why_behind;
  } replicas_;  // used on the first data shard
  ShardProbe data_shards_;
  /// Copies of the pointers that belong to the first data shard; null until the node runs.
  const controller::Controller* controller_ = nullptr;
  const DiskMonitor* disks_ = nullptr;
  Instant running_since_{};
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::server
