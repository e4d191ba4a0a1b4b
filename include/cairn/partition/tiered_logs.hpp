// SPDX-License-Identifier: Apache-2.0
// The tiered partitions of a data shard: it gives each its RemoteLog, runs their rounds of uploads
// and retention, and counts for the metrics. Their tasks belong to this and not to the partition,
// so that a store that hangs cannot delay a metadata change. Owner: the node, one for each data
// shard of a broker with remote storage; stop() it before the partitions and the RemoteTier.
#pragma once

#include <map>
#include <memory>

#include <cairn/partition/partition.hpp>
#include <cairn/partition/remote_metrics.hpp>
#include <cairn/remote/remote_tier.hpp>

namespace cairn::partition {

class TieredLogs {
 public:
  TieredLogs(runtime::Shard& shard, remote::RemoteTier& tier, std::string url);

  void configure(const config::RemoteLimits& limits) { limits_ = limits; }
  /// Call after the partition's options or its leader have changed.
  void track(const std::shared_ptr<Partition>& partition);
  void note_store(status::RemoteStore store);
  runtime::Task<> stop();

  /// The store with this shard's sums, and the partitions that fail.
  void describe_node(status::Report& report) const;
  void add_samples(std::vector<Sample>& samples) const;
  /// The largest timestamp of the oldest remote segment. REQUIRES: the partition has a RemoteLog.
  static std::int64_t oldest_remote_timestamp(const Partition& partition);
  /// REQUIRES: the partition has a RemoteLog.
  status::TieredPartition describe(const Partition& partition) const;

  // For the RemoteLogs.
  runtime::Shard& shard() const { return shard_; }
  remote::RemoteTier& tier() const { return tier_; }
  const config::RemoteLimits& limits() const { return limits_; }
  bool is_store_failing() const { return !store_.error.empty(); }
  runtime::TaskGroup& tasks() { return tasks_; }
  RemoteMetrics& metrics() { return metrics_; }
  /// Calls work(RemoteTier&) on the remote shard.
  template <class Work>
  auto call(Work work) const {
    return runtime::call_on(
        shard_, tier_.shard(),
        [&tier = tier_, work = std::move(work)]() mutable { return work(tier); });
  }

 private:
  runtime::Task<> run_rounds();
  std::size_t count_unlisted() const;
  template <class Visit>
  void for_each(Visit visit) const;

  runtime::Shard& shard_;
  remote::RemoteTier& tier_;
  config::RemoteLimits limits_;
  status::RemoteStore store_;
  std::map<replication::ReplicaKey, std::weak_ptr<Partition>> partitions_;
  RemoteMetrics metrics_;
  bool runs_rounds_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
