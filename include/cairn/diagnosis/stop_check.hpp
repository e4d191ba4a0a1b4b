// SPDX-License-Identifier: Apache-2.0
// What would suffer if some nodes stopped now. Invariants: only new harm counts, and only the
// cluster's own view makes a node already down. A node that could not be checked is still needed,
// and cannot replace another. Pure.
#pragma once

#include <set>
#include <span>

#include <cairn/diagnosis/health.hpp>

namespace cairn::diagnosis {

/// The nodes that the quorum's leader has just seen fetching the end of the metadata log. Both sets
/// include the leader.
struct MetadataFollowers {
  std::set<BrokerId> voters = {};
  std::set<BrokerId> nodes = {};  // voters and observers
};

struct StopFacts {
  /// `silent` has the brokers that could not be reached, or did not describe their disks.
  ClusterStatus status = {};
  /// Not needed if the cluster has no controller quorum, like Kafka with ZooKeeper.
  Result<MetadataFollowers> followers = fail(ErrorCode::unknown_server_error, "not queried");
  /// The broker that described the topics. Nothing if no broker could.
  std::optional<BrokerId> source = {};
  /// The replicas in log directories that accept writes. An absent broker is unknown.
  std::map<BrokerId, std::set<TopicPartition>> writable = {};
  std::set<BrokerId> refusing = {};  // fenced brokers at whose addresses nothing listens

  /// True for every broker of a cluster without a controller quorum.
  bool follows_metadata(BrokerId id) const;
};

struct StopRisk {
  enum class Kind : std::uint8_t { unknown_state, quorum, offline, under_min_isr };
  Kind kind = Kind::offline;
  TopicPartition partition = {};         // of the last two kinds
  std::vector<BrokerId> remaining = {};  // working voters, or replicas in sync
  std::size_t required = 0;
  /// It would suffer as much if all other nodes worked, so waiting does not help.
  bool is_unavoidable = false;
  std::string why_unknown = {};             // of the first kind
  std::vector<BrokerId> not_fetching = {};  // in the ISR, but not among the remaining replicas
};

/// Empty if the facts are the cluster's current and complete view.
std::string why_state_is_unknown(const StopFacts& facts);
/// Worst first.
std::vector<StopRisk> stop_risks(const StopFacts& facts, const std::set<BrokerId>& stopping);
/// `contacts` has the outcome of a request to each known address of the cluster. Only a refused
/// connection shows that nothing runs there. A single address may be mistyped, or belong to the one
/// broker that is down.
bool is_cluster_down(std::span<const Result<>> contacts);

std::string_view to_string(StopRisk::Kind kind);
/// One sentence, without a full stop.
std::string describe(const StopRisk& risk);

}  // namespace cairn::diagnosis
