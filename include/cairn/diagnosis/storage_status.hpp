// SPDX-License-Identifier: Apache-2.0
// The disks, damaged replicas, failing fetches and remote stores of a cluster, merged from its
// brokers' status reports. Invariant: a broker's own report takes precedence over what the metadata
// says about it. Values.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include <cairn/client/admin.hpp>
#include <cairn/status/report.hpp>

namespace cairn::diagnosis {

/// What a broker with tiered storage reports about its store.
struct StoreStatus {
  status::RemoteStore store = {};
  bool awaits_owner = false;  // it has not found out yet which copy of the cluster owns the store
  std::vector<TopicPartition> failing = {}, unlisted = {};
  std::vector<TopicPartition> stuck = {};  // those that have kept failing for a minute
};

struct StorageStatus {
  /// By broker. Of a broker that has not responded, only the unhealthy ones, without their paths.
  std::vector<status::Directory> directories;
  std::map<BrokerId, std::map<TopicPartition, status::DamagedReplica>> damaged;
  std::map<BrokerId, StoreStatus> stores;
  std::map<BrokerId, status::IgnoredStep> ignored_steps;  // the one that is ignored longest
  /// By follower, leader and partition. Without the brief failures of a change of leaders.
  std::map<std::tuple<BrokerId, BrokerId, TopicPartition>, status::FailingFetch> failing_fetches;

  /// The broker's first directory in that state; null if there is none.
  const status::Directory* find(BrokerId broker, log::DiskState state) const;
  /// The broker's log directory that is full first, if that is expected within `time`; else null.
  const status::Directory* full_within(BrokerId broker, std::chrono::milliseconds time) const;
  /// Null if the replica is intact.
  const status::DamagedReplica* damage(BrokerId broker, const TopicPartition& partition) const;
  /// Null unless the follower fails to fetch this partition, or all partitions, from that broker.
  const status::FailingFetch* fetch_failure(BrokerId follower, BrokerId leader,
                                            const TopicPartition& partition) const;
};

StorageStatus merge_storage(const client::ClusterDescription& cluster,
                            const std::map<BrokerId, const status::Report*>& reports);

/// "log directory /data", "metadata directory /meta", or "log directory with ID ...".
std::string directory_name(const status::Directory& directory);
/// "1.5 GiB of 20.0 GiB free", and ", full in about 8 min" if it is filling. Empty if unknown.
std::string describe_space(const status::Directory& directory);
/// "ignores a forward step of its clock by 2 h for another 90 min".
std::string describe_ignored_step(const status::IgnoredStep& step);
std::string_view remedy_of_ignored_step(const status::IgnoredStep& step);
/// The measurement that shows why it is unhealthy. May be empty.
std::string describe_fault(const status::Directory& directory);

}  // namespace cairn::diagnosis
