// SPDX-License-Identifier: Apache-2.0
// What every handler is given: the parts of this node, by reference, and the newest Image that its
// data shard has seen. A handler is a free function in src/broker/handlers, a file each:
//
//   runtime::Task<protocol::XResponse> handle(Broker&, const RequestContext&, protocol::XRequest);
//
// Records in the request point into its frame, which lives until the handler's task ends. Where an
// API has a throttle_time_ms, zero is right: quotas are seen to elsewhere. Owner: server::Node, one
// a data shard, and one on the controller's shard for the controller listener (its handlers touch
// no partition and no group); used on its shard alone.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/shard_slot.hpp>
#include <cairn/broker/activity.hpp>
#include <cairn/broker/creation_waits.hpp>
#include <cairn/broker/departures.hpp>
#include <cairn/broker/fetch_session_cache.hpp>
#include <cairn/broker/hanging_transactions.hpp>
#include <cairn/broker/node_security.hpp>
#include <cairn/broker/other_coordinators.hpp>
#include <cairn/broker/producer_ids.hpp>
#include <cairn/broker/refusals.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/broker/stall_guard.hpp>
#include <cairn/broker/traffic.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/coordinator/transaction_enquiries.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/api_table.hpp>
#include <cairn/replication/fetch_session.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/runtime/shared_rates.hpp>
#include <cairn/transport/request_memory.hpp>

namespace cairn::partition {
class PartitionTable;
}
namespace cairn::coordinator {
class GroupCoordinator;
class MarkerWriter;
}  // namespace cairn::coordinator
namespace cairn::controller {
class Controller;
}

namespace cairn::broker {

class Shares;

class Broker {
 public:
  /// A node without the broker role has them too, empty.
  struct Parts {
    const config::ServerConfig& config;
    runtime::Shard& shard;
    runtime::Network& network;  // of that shard
    runtime::Shard& controller_shard;
    partition::PartitionTable& partitions;
    coordinator::GroupCoordinator& groups;
    coordinator::TransactionCoordinator& transactions;
    coordinator::MarkerWriter& markers;
    controller::Controller& controller;
    std::string cluster_id;
    ShardSlot share = {};
    NodeSecurity* security = nullptr;
  };

  explicit Broker(Parts parts)
      : config(parts.config),
        shard(parts.shard),
        controller_shard(parts.controller_shard),
        partitions(parts.partitions),
        groups(parts.groups),
        transactions(parts.transactions),
        markers(parts.markers),
        controller(parts.controller),
        metrics(parts.shard.metrics()),
        traffic(parts.shard.metrics()),
        departures(parts.config.controller.broker_session_timeout),
        stall_guard(parts.shard, parts.controller_shard, parts.controller),
        creation_waits(parts.shard.context()),
        other_coordinators(parts.shard, parts.network, parts.config),
        enquiries(parts.shard, parts.network, parts.config, parts.transactions),
        hanging_transactions(parts.shard.metrics()),
        cluster_id(std::move(parts.cluster_id)),
        names_near_replicas(config::value_of(config, "replica.selector.class").has_value()),
        share(parts.share),
        security(parts.security),
        image_(std::make_shared<metadata::Image>()),
        effective_config_(std::make_shared<const config::ServerConfig>(parts.config)) {}
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  /// As at start: for what cannot change while the node runs.
  const config::ServerConfig& config;
  runtime::Shard& shard;
  runtime::Shard& controller_shard;
  partition::PartitionTable& partitions;
  coordinator::GroupCoordinator& groups;
  coordinator::TransactionCoordinator& transactions;
  coordinator::MarkerWriter& markers;
  controller::Controller& controller;
  Metrics& metrics;
  Traffic traffic;
  Refusals refusals;
  Activity activity;
  ProducerIds producer_ids;
  Departures departures;
  StallGuard stall_guard;
  CreationWaits creation_waits;
  OtherCoordinators other_coordinators;
  coordinator::TransactionEnquiries enquiries;
  HangingTransactions hanging_transactions;
  std::string cluster_id;          // empty while an empty node looks for its cluster
  const bool names_near_replicas;  // to consumers (KIP-392)
  const ShardSlot share;           // of the node's partitions
  NodeSecurity* const security;    // null: the broker runs outside a node
  /// Those of all data shards of the node, in their order: each is used on its own shard alone.
  std::vector<Broker*> shards{this};
  transport::RequestMemory* request_memory = nullptr;  // once it serves clients
  Shares* shares = nullptr;  // of this shard; null outside the data shards of a node
  /// What clients took by their quotas, over all data shards: those of the first one.
  runtime::NamedRates client_rates;
  /// The node's fetch sessions are in the cache of the first data shard.
  FetchSessionCache fetch_sessions{
      static_cast<std::size_t>(std::max(config.fetch.max_session_slots, 0))};
  /// This shard's partitions of each, by NodeFetchSession::key.
  std::unordered_map<std::uint64_t, std::shared_ptr<replication::FetchSession>> session_partitions;

  BrokerId node_id() const { return config.node_id; }
  Instant now() const { return shard.clock().now(); }

  /// Never null; the newest one applied on this shard. Hold the pointer across co_await, not this.
  std::shared_ptr<const metadata::Image> image() const { return image_; }
  /// Called in order, after the partitions and the groups have applied it.
  void publish(std::shared_ptr<const metadata::Image> image,
               std::shared_ptr<const config::ServerConfig> effective) {
    departures.publish(*image_, *image, now());
    image_ = std::move(image);
    effective_config_ = std::move(effective);
    published_.set();
  }
  bool has_quotas() const { return !image_->quotas.empty(); }
  /// Whether they still are those of that identity().
  bool has_quotas(const std::shared_ptr<const void>& same) const {
    return image_->quotas.identity() == same;
  }
  /// Tells of a new image().
  runtime::Event& published() { return published_; }
  /// The configuration that holds by image(), what was set at run time included. Never null.
  std::shared_ptr<const config::ServerConfig> effective_config() const { return effective_config_; }
  /// The quorum's finalized kraft.version, which no record of the metadata says.
  std::int16_t kraft_version() const { return kraft_version_; }
  void set_kraft_version(std::int16_t level) { kraft_version_ = level; }
  /// The versions of an API for clients: of one that is forwarded, what the active controller has,
  /// too; with none, max is below min.
  protocol::VersionRange offered(const protocol::ApiEntry& api) const {
    const auto narrowed = narrowed_.find(api.key);
    return narrowed == narrowed_.end() ? api.advertised : narrowed->second;
  }
  void narrow(protocol::ApiRanges to) { narrowed_ = std::move(to); }

 private:
  std::shared_ptr<const metadata::Image> image_;
  std::shared_ptr<const config::ServerConfig> effective_config_;
  std::int16_t kraft_version_ = 0;
  protocol::ApiRanges narrowed_;
  runtime::Event published_;
};

}  // namespace cairn::broker
