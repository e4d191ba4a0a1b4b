// SPDX-License-Identifier: Apache-2.0
// The verdict on a cluster: what was seen of it at one time, and what of that needs somebody. A
// partition is named once, by the worst that is true of its replicas, and once more for a
// transaction that holds up its readers. Pure. Owner: the caller.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/open_transaction.hpp>

namespace cairn::diagnosis {

/// Replicas that should hold what is committed and are not in the ISR; those that a move is adding
/// are not expected yet.
std::vector<BrokerId> missing_replicas(const client::PartitionMetadata& partition,
                                       const client::Reassignment* move);
/// Fewer in sync than acks=all asks for, which is at most the number of replicas.
bool under_min_isr(const client::PartitionMetadata& partition, std::int32_t min_isr);

/// Brokers that give no sign of life, and why.
using Silent = std::map<BrokerId, std::string>;

/// Of a broker, whose clients will refuse it before long.
struct EndingCertificate {
  BrokerId broker = no_broker;
  security::CertificateFacts facts;
};

struct ClusterStatus {
  client::ClusterDescription cluster;
  std::vector<client::TopicMetadata> topics;
  std::map<std::string, std::int32_t> min_isr;  // of a topic
  std::map<TopicPartition, client::Reassignment> moves;
  Result<client::QuorumDescription> quorum;
  std::vector<OpenTransaction> open;      // transactions that hold up readers
  std::vector<EndingCertificate> ending;  // within 30 days; no verdict depends on it
  /// Without a leader of the quorum all of the above is as last known, and these brokers were asked
  /// for a sign of life in vain.
  Silent silent;
  std::multimap<BrokerId, std::string> security_problems;
  std::vector<std::string> disabled_group_features;  // as "share.version=2"; not a problem

  bool is_as_last_known() const;
};

/// What a leader does not know yet that has lost its majority: "leader 1 has not heard of
/// controllers 2 and 3 for 2.1 s: the quorum needs 2 of 3". Empty if enough voters fetch.
std::string describe_lost_majority(const client::QuorumDescription& quorum);
/// Controllers that follow and do not vote, by id. Of brokers alone nobody expects a vote.
std::vector<BrokerId> voteless_controllers(const client::QuorumDescription& quorum);
/// What is to be said of each of them.
std::string meaning_of_no_vote(const client::QuorumDescription& quorum);

/// "broker 2", "brokers 1, 2 and 3".
std::string name_all(const char* noun, const std::vector<BrokerId>& ids);

struct Problem {
  enum class Kind : std::uint8_t {
    no_quorum_leader,
    lagging_voter,
    voteless_controller,
    fenced_broker,
    silent_broker,  // as found from here, where no controller knows better
    security,       // a certificate or setting of a broker was rejected or has expired
    unknown_topic,  // its metadata cannot be had
    offline,        // no leader: neither written nor read
    under_min_isr,  // acks=all is refused
    under_replicated,
    stuck,  // readers of committed records wait for a transaction that does not end
  };
  Kind kind = Kind::offline;
  std::string subject;                 // the topic's partition, the node; empty for the quorum
  std::string what;                    // the rest of the sentence
  BrokerId node = no_broker;           // of the kinds that are about one
  TopicPartition partition;            // of the last four kinds
  client::PartitionMetadata metadata;  // of those three that are about replicas
  std::vector<BrokerId> missing;
  std::optional<OpenTransaction> open;  // of the last kind
};

/// Worst first; empty: healthy.
std::vector<Problem> judge(const ClusterStatus& status);

}  // namespace cairn::diagnosis
