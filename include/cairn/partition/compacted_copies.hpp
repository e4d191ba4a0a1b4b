// SPDX-License-Identifier: Apache-2.0
// Keeps a deleted key from returning through a replica that has missed its tombstone, and an
// aborted transaction through one that has missed its marker. No replica removes either while
// another is out of sync. That does not cover a replica that has lost the end of its log, as on a
// restored disk, or a new copy whose leader changes. Invariant: a follower passes a gap below its
// leader's removal bound only if all its records came from that leader. Owner: Replication.
#pragma once

#include <map>
#include <memory>

#include <cairn/metadata/image.hpp>
#include <cairn/partition/partition_operations.hpp>
#include <cairn/replication/fetcher_session.hpp>
#include <cairn/runtime/task.hpp>

namespace cairn::partition {

class Partition;

/// Also true if the image does not have the partition.
bool has_replica_behind(const metadata::Image& image, const TopicPartition& id);

class CompactedCopies {
 public:
  explicit CompactedCopies(BrokerId self) : self_(self) {}

  void adopt(std::shared_ptr<const metadata::Image> image) { image_ = std::move(image); }
  /// For each leader epoch that the replica follows.
  void note_leader(const replication::ReplicaKey& key, BrokerId leader, Epoch epoch);
  void forget(const replication::ReplicaKey& key) { sources_.erase(key); }

  /// Before a follower appends `batches`. False: it must start_again() instead.
  bool admits(const Partition& partition, const FetchedRecords& fetched, BytesView batches);
  void note_appended(Partition& partition, const FetchedRecords& fetched, BytesView batches);
  /// Empties the log. A replica that may have been in sync keeps the bytes until it is in sync
  /// again, and marks a loss for elections. REQUIRES: nothing else changes the log.
  runtime::Task<Result<>> start_again(Partition& partition);

 private:
  /// Of a copy that began empty in this process, and has not reached the removal bound yet.
  struct Source {
    BrokerId leader;  // no_broker: there may have been several
    Epoch epoch;      // the latest
  };

  bool is_new_copy(const replication::ReplicaKey& key) const;

  BrokerId self_;
  std::shared_ptr<const metadata::Image> image_;
  std::map<replication::ReplicaKey, Source> sources_;
};

}  // namespace cairn::partition
