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

#include "shard_exposure.hpp"

namespace cairn::server {

/// Kafka's numbers of a broker's state.
enum class NodeState { starting = 1, running = 3, stopping = 6 };

/// What is looked at, by reference.
struct Exposed {
  runtime::Shard& data;  // that answers
  const std::vector<std::unique_ptr<DataSide>>& shards;
  runtime::Shard& control;
  const std::unique_ptr<controller::Controller>& controller;  // null until the node has one
  const config::ServerConfig& config;
  const NodeState& state;
  std::function<runtime::ProcessUsage()> process_usage;               // empty: unknown
  std::function<runtime::Task<>(http::MetricsText&)> write_lag = {};  // may be empty
};

/// Routes for /metrics and /health.
http::Routes make_routes(Exposed exposed);

}  // namespace cairn::server
