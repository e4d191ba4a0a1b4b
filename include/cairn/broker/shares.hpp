// SPDX-License-Identifier: Apache-2.0
// What a data shard has for share groups (KIP-932): the share partitions of the partitions that it
// leads, its share coordinator, and connections to the other brokers. The first data shard also has
// the node's share sessions. Owner: the node, one per data shard; used on that shard. Stop it
// before the partitions.
#pragma once

#include <map>
#include <memory>

#include <cairn/broker/broker.hpp>
#include <cairn/coordinator/share_coordinator.hpp>
#include <cairn/share/sessions.hpp>
#include <cairn/transport/peer_pool.hpp>

namespace cairn::broker {

class SharePartition;

struct ShareMetrics {
  explicit ShareMetrics(Metrics& metrics);

  Counter& fetch_requests;
  Counter& acknowledge_requests;
  std::array<Counter*, 4> acknowledgements;  // accept, release, reject, renew
  Counter& lock_timeouts;
  Counter& dead_letters;
  Counter& failed_dead_letters;
  Histogram& load_time;
};

class Shares {
 public:
  Shares(Broker& broker, runtime::Network& network);
  Shares(const Shares&) = delete;
  Shares& operator=(const Shares&) = delete;
  ~Shares();

  /// Each image in order, before the broker publishes it.
  void apply(std::shared_ptr<const metadata::Image> image);
  /// Fails the requests that wait, and joins every task.
  runtime::Task<> stop();
  void expose(Metrics& metrics);

  coordinator::ShareCoordinator& coordinator() { return coordinator_; }
  share::ShareSessions& sessions() { return sessions_; }
  ShareMetrics& metrics() { return metrics_; }
  /// Does nothing after stop().
  void spawn(runtime::Task<> task);

  /// Starts loading the share partition if necessary. Fails if this broker is not the leader.
  Result<std::shared_ptr<SharePartition>> open(const share::ShareKey& key);
  /// Null if it is not loaded.
  std::shared_ptr<SharePartition> find(const share::ShareKey& key) const;
  void forget(const share::ShareKey& key) { partitions_.erase(key); }
  /// Releases the member's records on all shards.
  void end_session(const share::SessionKey& key);
  /// Ends the sessions that the connection opened.
  void disconnect(share::ShareSessions::ConnectionId connection);

  // state_client.cpp
  /// Sends the request to its share coordinator, and retries while that is unavailable.
  runtime::Task<Result<share::ShareState>> call(share::StateRequest request, Instant deadline);
  /// The same if this broker is the coordinator, in one attempt.
  runtime::Task<Result<share::ShareState>> call_here(share::StateRequest request);
  /// The connection for requests to partition leaders; null if the broker is unknown.
  std::shared_ptr<transport::Peer> leader_peer(BrokerId id) { return peer_in(leaders_, id); }

 private:
  std::shared_ptr<transport::Peer> peer_in(transport::PeerPool& pool, BrokerId id);
  runtime::Task<Result<share::ShareState>> call_once(share::StateRequest request, Instant deadline);
  runtime::Task<> create_state_topic();

  Broker& broker_;
  coordinator::ShareCoordinator coordinator_;
  share::ShareSessions sessions_;
  ShareMetrics metrics_;
  std::map<share::ShareKey, std::shared_ptr<SharePartition>> partitions_;
  // Two pools, so that a slow dead-letter topic does not delay acknowledgements.
  transport::PeerPool coordinators_, leaders_;
  Instant next_creation_{};  // of `__share_group_state`
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::broker
