// SPDX-License-Identifier: Apache-2.0
// Keeps a deleted key from returning through a replica that has missed its tombstone. No replica
// removes a tombstone while another is out of sync. That does not cover a new copy: each replica
// compacts at its own time, so one leader may supply a value whose tombstone the next has removed.
// Invariant: a copy that has never been in sync comes from one leader. Owner: Replication.
#pragma once

#include <map>

#include <cairn/metadata/image.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::partition {

class Partition;

/// Also true if the image does not have the partition.
bool has_replica_behind(const metadata::Image& image, const TopicPartition& id);

class CompactedCopies {
 public:
  CompactedCopies(runtime::Clock& clock, BrokerId self) : clock_(clock), self_(self) {}

  /// Before the replica follows `state`. Empties an unfinished copy whose leader has changed.
  runtime::Task<> review(Partition& partition, const metadata::Partition& state);
  void forget(const replication::ReplicaKey& key) { sources_.erase(key); }

 private:
  runtime::Clock& clock_;
  BrokerId self_;
  std::map<replication::ReplicaKey, BrokerId> sources_;  // the leader of each unfinished copy
};

}  // namespace cairn::partition
