// SPDX-License-Identifier: Apache-2.0
// A snapshot of a cluster's state, and the problems in it that need an operator. A partition is
// listed once for the worst condition of its replicas, and once more for a transaction that blocks
// its consumers. Pure. Owner: the caller.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/open_transaction.hpp>
#include <cairn/diagnosis/storage_status.hpp>

namespace cairn::diagnosis {

/// Replicas that should be in the ISR and are not. Replicas that a reassignment is adding do not
/// count.
std::vector<BrokerId> missing_replicas(const client::PartitionMetadata& partition,
                                       const client::Reassignment* move);
/// Whether the ISR is too small for acks=all. The minimum is capped at the number of replicas.
bool under_min_isr(const client::PartitionMetadata& partition, std::int32_t min_isr);

/// Unreachable brokers, each with the cause.
using Silent = std::map<BrokerId, std::string>;

/// A broker certificate that expires soon.
struct ExpiringCertificate {
  BrokerId broker = no_broker;
  security::CertificateFacts facts;
};

struct ClusterStatus {
  client::ClusterDescription cluster;
  std::vector<client::TopicMetadata> topics;
  std::map<std::string, std::int32_t> min_isr;  // by topic
  std::map<TopicPartition, client::Reassignment> moves;
  Result<client::QuorumDescription> quorum;
  std::vector<OpenTransaction> open;        // transactions that block consumers
  std::vector<ExpiringCertificate> ending;  // within 30 days; no verdict depends on it
  /// If the quorum has no leader, the fields above are the last known state, and these brokers
  /// failed a liveness probe.
  Silent silent;
  std::multimap<BrokerId, std::string> security_problems;
  std::vector<std::string> disabled_group_features;  // as "share.version=2"; not a problem
  StorageStatus storage;
  std::map<TopicPartition, std::vector<status::Candidate>> candidates;  // of offline partitions
  /// The balancer has rebuilt the replicas of a broker elsewhere, and has not given it its share.
  bool awaits_share = false;
  /// The checks that failed or were not authorized, each with its broker or no_broker, and with
  /// what is unknown and why.
  std::set<std::pair<BrokerId, std::string>> unexamined;

  bool is_as_last_known() const;
};

/// Describes a leader that has lost its majority but not yet resigned: "leader 1 has not heard of
/// controllers 2 and 3 for 2.1 s: the quorum needs 2 of 3". Empty if enough voters fetch.
std::string describe_lost_majority(const client::QuorumDescription& quorum);
/// The IDs of controllers that are observers. Broker-only nodes are not expected to vote.
std::vector<BrokerId> voteless_controllers(const client::QuorumDescription& quorum);
/// The explanation that is shown for each controller without a vote.
std::string meaning_of_no_vote(const client::QuorumDescription& quorum);

/// "broker 2", "brokers 1, 2 and 3".
std::string name_all(const char* noun, const std::vector<BrokerId>& ids);

struct Problem {
  enum class Kind : std::uint8_t {
    no_quorum_leader,
    unhealthy_disk,
    epoch_behind_log,  // the broker does not serve replicas that are newer than the metadata
    corrupt_replica,
    lagging_voter,
    voteless_controller,
    fenced_broker,
    silent_broker,      // failed a probe while the quorum has no leader
    security,           // a certificate or setting of a broker was rejected or has expired
    remote_storage,     // the broker cannot upload to its store, or delete from it
    retention_delayed,  // for so long that a disk will fill
    not_examined,       // a check failed, so other problems may be missing
    rack_spread,        // a repair has left partitions that do not survive the failure of a rack
    fetch_failing,      // a follower cannot fetch, and stays in the ISR until the next write
    unknown_topic,      // its metadata is unavailable
    offline,            // no leader: cannot be written or read
    under_min_isr,      // acks=all is rejected
    under_replicated,
    stuck,  // read_committed consumers wait for a transaction that does not end
  };
  Kind kind = Kind::offline;
  std::string subject;                 // the topic's partition, the node; empty for the quorum
  std::string what;                    // the rest of the sentence
  BrokerId node = no_broker;           // for the kinds that concern a node
  TopicPartition partition;            // of the last four kinds
  client::PartitionMetadata metadata;  // for the three kinds that concern replicas
  std::vector<BrokerId> missing;
  std::optional<OpenTransaction> open;         // of the last kind
  std::optional<status::Directory> directory;  // of unhealthy_disk and retention_delayed
  std::vector<TopicPartition> replicas;  // the partitions that a problem of a node or rack affects
};

/// Worst first; empty: healthy.
std::vector<Problem> judge(const ClusterStatus& status);

}  // namespace cairn::diagnosis
