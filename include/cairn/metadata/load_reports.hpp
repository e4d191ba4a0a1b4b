// SPDX-License-Identifier: Apache-2.0
// How a broker tells the active controller the sizes of its logs and disks (ADR 0016): an
// AssignReplicasToDirs request that assigns nothing, with a DescribeLogDirs response in a tagged
// field. Any controller accepts it. Pure.
#pragma once

#include <cairn/balance/cluster_builder.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/assign_replicas_to_dirs.hpp>

namespace cairn::metadata {

struct LoadReport {
  BrokerId broker = no_broker;
  BrokerEpoch epoch = no_broker_epoch;
  std::vector<DirectoryId> directories = {};  // those that are online, in the order of `log_dirs`
  Bytes log_dirs = {};                        // decoded only where the plan is made
  bool moves_directories = false;             // it has such moves in progress or planned
  Instant received{};

  void set_log_dirs(const protocol::DescribeLogDirsResponse& response);
  /// Empty if it is malformed.
  protocol::DescribeLogDirsResponse decode_log_dirs() const;
};
using LoadReports = std::map<BrokerId, std::shared_ptr<const LoadReport>>;

protocol::AssignReplicasToDirsRequest to_request(const LoadReport& report);
bool is_load_report(const protocol::AssignReplicasToDirsRequest& request);
LoadReport to_load_report(const protocol::AssignReplicasToDirsRequest& request);

/// The topics as the planner sees them, without sizes; with `only`, that broker's replicas alone.
std::vector<balance::Topic> topics_to_balance(const Image& image, BrokerId only = no_broker);
/// Adds what the image knows about directories: their health, and where a replica will be built.
void add_directory_facts(const Image& image, balance::Cluster& cluster);

}  // namespace cairn::metadata
