// SPDX-License-Identifier: Apache-2.0
// The planner's input: brokers, their log directories, and where each replica is. The controller
// builds it from an image and a client from responses (cluster_builder.hpp). Invariant: a partition
// that is being reassigned lists its target replicas, so a move in progress counts as done. Values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn::balance {

struct Directory {
  std::string path = {};
  DirectoryId id = {};           // zero if unknown
  std::int64_t total_bytes = 0;  // 0: unknown
  std::int64_t log_bytes = 0;    // as reported
  std::int64_t other_bytes = 0;  // used on its volume by anything but its logs
  bool accepts = true;           // it is healthy and not cordoned
  bool is_drained = false;
  std::uint64_t volume = 0;        // equal for directories on one file system; 0 if unknown
  std::int64_t freeing_bytes = 0;  // of deleted replicas whose files still exist
  bool awaits_health = false;      // it would accept replicas if its disk were healthy

  void set_unhealthy() {
    awaits_health |= accepts;
    accepts = false;
  }
};

enum class BrokerState : std::uint8_t {
  live,
  starting,  // active, but too recently to receive leaders or its share of the replicas
  down,
  lost,  // down for so long that its replicas are rebuilt elsewhere
};

struct Broker {
  BrokerId id = no_broker;
  std::string rack = {};
  BrokerState state = BrokerState::live;
  bool accepts = true;          // it may receive replicas
  bool is_last_resort = false;  // it receives a replica only if no other broker of its rack can
  bool may_lead = true;
  bool is_drained = false;
  bool has_lost_directory = false;  // its offline replicas are rebuilt elsewhere
  bool awaits_report = false;       // it is due a share, and the controller does not know its disks
  std::vector<Directory> directories = {};  // those that are online; empty if unknown
  /// Of the topics that the Cluster omits.
  std::int64_t other_replicas = 0, other_leaders = 0;
  /// How long a starting broker must run, if that is more than cairn.balancer.settle.ms; else zero.
  Duration extended_settle{};
};

struct Replica {
  BrokerId broker = no_broker;
  std::int16_t directory = -1;  // an index into the broker's directories; -1 if unknown
  bool is_in_sync = true;
  bool is_offline = false;  // its directory has failed
  bool is_changing_directory = false;
  std::int64_t bytes = 0;
};

/// What keeps a partition where it is. A drain and a repair override all but the last two.
enum class Hold : std::uint8_t {
  none,
  moved,     // it has moved in this round; its preferred leader may still change
  manual,    // an operator has placed it; a full disk overrides this too
  excluded,  // by cairn.balancer.excluded.topics
  moving,    // a reassignment is in progress
  tiered,    // its log starts in remote storage
};

struct Partition {
  PartitionIndex index{0};
  std::vector<Replica> replicas = {};  // the preferred leader first
  Hold hold = Hold::none;
  bool has_leader = true;
  std::int64_t bytes = 0;               // of its largest replica, even one that is leaving
  BrokerId corrupt_source = no_broker;  // its only in-sync replica, if that cannot be read whole
};

struct Topic {
  std::string name = {};
  TopicId id = {};
  std::vector<Partition> partitions = {};
};

struct Cluster {
  /// A replica's broker that is not listed counts as down.
  std::vector<Broker> brokers = {};
  std::vector<Topic> topics = {};
};

}  // namespace cairn::balance
