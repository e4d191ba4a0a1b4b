// SPDX-License-Identifier: Apache-2.0
// The disks and the damaged replicas of a cluster, merged from its brokers' status reports.
// Invariant: a broker's own report takes precedence over what the metadata says about it. Values.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <cairn/client/admin.hpp>
#include <cairn/status/report.hpp>

namespace cairn::diagnosis {

struct StorageStatus {
  /// By broker. Of a broker that has not responded, only the unhealthy ones, without their paths.
  std::vector<status::Directory> directories;
  std::map<BrokerId, std::map<TopicPartition, status::DamagedReplica>> damaged;

  /// The broker's first directory in that state; null if there is none.
  const status::Directory* find(BrokerId broker, log::DiskState state) const;
  /// Null if the replica is intact.
  const status::DamagedReplica* damage(BrokerId broker, const TopicPartition& partition) const;
};

StorageStatus merge_storage(const client::ClusterDescription& cluster,
                            const std::map<BrokerId, const status::Report*>& reports);

/// "log directory /data", "metadata directory /meta", or "log directory with ID ...".
std::string directory_name(const status::Directory& directory);
/// "1.5 GiB of 20.0 GiB free", and ", full in about 8 min" if it is filling. Empty if unknown.
std::string describe_space(const status::Directory& directory);
/// The measurement that shows why it is unhealthy. May be empty.
std::string describe_fault(const status::Directory& directory);

}  // namespace cairn::diagnosis
