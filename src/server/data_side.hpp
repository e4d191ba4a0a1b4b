// SPDX-License-Identifier: Apache-2.0
// The components of a node on one data shard: its logs, their partitions, the coordinators of the
// partitions that it leads, and the broker that serves them. A node without the broker role has
// them too, empty. Used on that shard. Owner: Node::Parts, which stops it before destroying it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/broker/listener_service.hpp>
#include <cairn/broker/shares.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/marker_writer.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/server/node.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_directories.hpp>
#include <cairn/transport/acceptor.hpp>
#include <cairn/transport/secure_network.hpp>

#include "metadata_confirmation.hpp"
#include "to_controller.hpp"

namespace cairn::server {

struct DataSide {
  DataSide(const DataSeams& seams, const config::ServerConfig& config,
           storage::EnvironmentLimits limits, ShardSlot share);

  /// Starts replication and the group and transaction coordinators, on a node with the broker role.
  /// Call before the controller starts.
  void connect(controller::Controller& controller, std::string cluster_id);
  /// Connects this shard to all data shards, given in index order. Call before the first image.
  void share_with(const std::vector<std::unique_ptr<DataSide>>& all);
  broker::Broker::Parts broker_parts(runtime::Shard& on, runtime::Network& network,
                                     controller::Controller& controller, std::string cluster_id);
  /// Applies each image, in order. The first one determines which logs exist.
  runtime::Task<> deliver(std::shared_ptr<const metadata::Image> image);
  /// A host for connections that another shard accepts, with the memory budget of that shard.
  transport::ConnectionHost* host_of(const std::string& listener, security::LoginRules login_rules,
                                     const transport::RequestMemory& accepting);
  void renew(const std::string& listener, const security::LoginRules& rules);
  /// Call once this broker serves requests.
  void start_client_tasks();
  void expose();

  // The shutdown steps follow, in order. This one returns when all appends are committed, or after
  // `limit`. Produce requests wait until the gate opens.
  runtime::Task<> finish_appends(Duration limit) { return partitions.finish_appends(limit); }
  /// Call before the listeners close. Responds to requests that wait for a rebalance or a
  /// transaction, so that they do not delay the shutdown.
  runtime::Task<> stop_coordinators();
  /// Call after the listeners close. Stops all requests to other nodes.
  runtime::Task<> stop_peer_requests();
  runtime::Task<> stop_partitions() { return partitions.stop(); }

  void warn_of_idle_settings(const metadata::Image& image) const;
  void broadcast_reachability(BrokerId id, std::optional<Instant> unreachable_since);
  runtime::Shard& shard() const { return seams.shard; }

  DataSeams seams;
  const config::ServerConfig& config;
  storage::Environment environment;
  storage::LogDirectories directories;
  transport::SecureNetwork to_brokers;  // of the cluster
  std::unique_ptr<ToController> to_controller;
  std::unique_ptr<MetadataConfirmation> confirmation;          // null before connect()
  std::shared_ptr<partition::ReplicationThrottles> throttles;  // the same on every shard
  partition::PartitionTable partitions;
  coordinator::GroupCoordinator groups;
  coordinator::MarkerWriter markers;
  coordinator::TransactionCoordinator transactions;
  std::unique_ptr<broker::Broker> broker;                    // null before connect()
  std::unique_ptr<broker::Shares> shares;                    // null before connect()
  std::unique_ptr<transport::RequestMemory> request_memory;  // null on the shard that accepts
  std::vector<std::unique_ptr<broker::ListenerService>> services;
  std::vector<std::unique_ptr<transport::ConnectionHost>> hosts;
  std::vector<DataSide*> others;  // each is used only on its own shard
  broker::NodeSecurity* security = nullptr;
  std::string load_failure;
  bool loaded = false;  // the partitions, from the first image
  runtime::TaskGroup tasks;
};

}  // namespace cairn::server
