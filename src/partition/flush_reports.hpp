// SPDX-License-Identifier: Apache-2.0
// Tells one leader which records a follower has flushed since its early fetches (ADR 0020). The
// fetcher's own connection cannot do that, because its request waits at the leader. One report is
// in flight, and the next gathers meanwhile. Invariant: a lost report costs only time, because each
// fetch has the durable offsets too. Owner: a ReplicaFetcher.
#pragma once

#include <map>
#include <memory>

#include <cairn/partition/replica_fetchers.hpp>
#include <cairn/transport/peer.hpp>

#include "followed.hpp"

namespace cairn::partition {

class FlushReports {
 public:
  FlushReports(ReplicaFetchers& group, std::unique_ptr<transport::Peer> peer)
      : group_(group), peer_(std::move(peer)), tasks_(group.shard_.context()) {}

  void add(const std::shared_ptr<Followed>& one);
  /// False while a report is overdue, and for a while after one has failed. The follower then
  /// flushes before it fetches.
  bool is_working(Instant now) const { return now >= failed_until_ && now < overdue_at_; }
  void disconnect() { peer_->disconnect(); }
  runtime::Task<> stop();

 private:
  runtime::Task<> send_all();
  replication::FetcherSession::Request take_due();

  ReplicaFetchers& group_;
  std::unique_ptr<transport::Peer> peer_;
  std::map<replication::ReplicaKey, std::shared_ptr<Followed>> due_;
  bool is_sending_ = false;
  Instant overdue_at_ = Instant::max();
  Instant failed_until_{};
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
