// SPDX-License-Identifier: Apache-2.0
// Collects the state of a cluster as an ordinary client, so it sees what its user may see, on
// Cairn and on Apache Kafka. Invariants: it requests nothing that the user is known to be denied,
// each request is small enough not to delay a broker's other work, and a broker that fails costs
// one timeout. One survey at a time, on one shard. Owner: the caller; stop() it before it is
// destroyed.
#pragma once

#include <memory>

#include <cairn/diagnosis/finding.hpp>
#include <cairn/diagnosis/lag_history.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::survey {

class RecordTimes;

using Reassignments = std::map<TopicPartition, client::Reassignment>;

/// The facts of survey_status() that cost a request to every broker.
struct Selection {
  bool reports = false;  // disks, damaged replicas and security problems
  bool certificates = false;
  bool hidden_topics = false;  // whether the user may describe all topics
};

struct StatusSurvey {
  diagnosis::ClusterStatus status;
  std::vector<client::Feature> features;
};

class Surveyor {
 public:
  /// For survey_status() and survey_balance() alone.
  Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options);
  /// `time_for_ages` bounds the fetches that find the age of unread records. What they find is
  /// remembered, so later surveys complete it. Above 5 s, it raises a survey's other limits in
  /// proportion. The timeouts of `options` apply unchanged.
  Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options,
           Duration time_for_ages);
  ~Surveyor();
  runtime::Task<> stop();

  /// Fails only if no broker responds.
  runtime::Task<Result<diagnosis::Facts>> survey(diagnosis::Question question);
  /// The brokers, topics, quorum and reassignments; it fails if one of them is unavailable. A
  /// quorum that does not respond is part of the status, and then nothing selected is collected.
  /// A selected fact that is unavailable is listed in ClusterStatus::unexamined.
  runtime::Task<Result<StatusSurvey>> survey_status(Selection selection);
  /// The brokers, topics, quorum and reassignments, and Facts::balance. It fails if the quorum has
  /// no leader, or the user may not describe the cluster.
  runtime::Task<Result<diagnosis::Facts>> survey_balance();
  /// Only the groups of one coordinator, with their lag.
  runtime::Task<Result<diagnosis::Facts>> survey_lag(BrokerId coordinator);

  /// For further requests on the same connections.
  client::Admin& admin() { return admin_; }

 private:
  runtime::Network& network_;
  client::Admin admin_;
  client::Admin controller_admin_;  // without a quorum, its requests block their connection
  std::unique_ptr<RecordTimes> record_times_;
};

/// A quorum without a leader, and a broker that has stalled, do not respond at all. These options
/// wait only as long as a healthy broker needs.
client::ClientOptions with_short_timeouts(client::ClientOptions options);

/// Empty if the brokers do not report their histories, or the user may not read them.
runtime::Task<std::vector<diagnosis::LagSample>> query_lag_history(
    client::Cluster& cluster, const diagnosis::Facts& facts, const diagnosis::GroupFacts& group);
/// None where the brokers are too old to list them.
runtime::Task<Result<Reassignments>> query_reassignments(client::Admin& admin);
/// The topics that the user may not describe. Metadata omits them, but DescribeLogDirs lists them.
runtime::Task<Result<std::vector<std::string>>> query_hidden_topics(
    client::Admin& admin, const diagnosis::ClusterStatus& status);
/// min.insync.replicas by topic, from any broker.
runtime::Task<Result<std::map<std::string, std::int32_t>>> query_min_isr(
    client::Cluster& cluster, std::vector<std::string> topics);
/// The parts of a broker's status report that `keys` name (config/status_keys.hpp).
runtime::Task<Result<status::Report>> query_report(client::Cluster& cluster, BrokerId broker,
                                                   std::vector<std::string> keys);
/// Both tiers of the topic's partitions, from their leaders. It omits those whose leader does not
/// report them.
runtime::Task<std::map<PartitionIndex, status::TieredPartition>> query_tiers(
    client::Cluster& cluster, const client::TopicMetadata& topic);

}  // namespace cairn::survey
