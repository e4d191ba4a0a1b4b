// SPDX-License-Identifier: Apache-2.0
// What a survey found out about a cluster at one time: the input of the diagnosis and of the web
// console. Invariants: topics and groups are sorted by name, and `logs` is parallel to the topics.
// A fact that could not be collected is absent, and `unavailable` says why. Values; immutable once
// a survey has ended.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <cairn/backup/heartbeat.hpp>
#include <cairn/balance/state.hpp>
#include <cairn/diagnosis/health.hpp>
#include <cairn/status/report.hpp>

namespace cairn::diagnosis {

using Settings = std::map<std::string, std::string, std::less<>>;
/// Nothing if the key is absent or its value is not a number.
std::optional<std::int64_t> number_in(const Settings& settings, std::string_view key);

struct LogFacts {
  Offset start = no_offset;
  Offset end = no_offset;          // the high watermark
  std::int64_t size = -1;          // of the largest replica
  Offset local_start = no_offset;  // with tiered storage above `start`; only of a log with lag
  OffsetHistory arrivals = {};     // of `end`, by the leader's clock; only of a topic with lag
};

struct DirectoryFacts {
  std::string path = {};
  bool is_online = true;
  std::int64_t total_bytes = -1, usable_bytes = -1, log_bytes = 0;
  std::size_t logs = 0;
  std::map<TopicPartition, std::int64_t> sizes =
      {};  // only if it is unhealthy, low on space or filling

  /// Less than a tenth is free.
  bool is_low() const { return total_bytes > 0 && usable_bytes < total_bytes / 10; }
};

struct BrokerFacts {
  std::string cluster_id = {};  // as reported at its advertised address
  std::vector<DirectoryFacts> directories = {};
  Settings settings = {};
  status::Report report = {};
  std::int64_t clock_ahead_ms = 0;  // of the surveyor's clock
  bool is_loading_groups = false;

  bool is_full(std::string_view directory) const;
  /// Null if the broker does not report the health of its disks.
  const status::Directory* health_of(std::string_view directory) const;
};

struct GroupOffset {
  TopicPartition partition = {};
  Offset committed = no_offset;
  std::optional<std::int64_t> lag = {};           // 0 if only transaction markers are unread
  std::optional<std::int64_t> first_unread = {};  // the timestamp of that record
  std::optional<std::int64_t> arrived = {};       // when it reached the log

  /// Since when that record has been readable. Producers choose timestamps freely, so its own
  /// counts only if the leader does not remember the arrival.
  std::optional<std::int64_t> waiting_since(WallTime now) const;
};

struct GroupFacts {
  client::GroupDescription description = {};
  std::string type = "classic";           // or consumer, share, streams
  std::vector<GroupOffset> offsets = {};  // sorted by partition
  /// Of the group of a `cairn backup run`, which has no offsets here because it has no lag.
  std::optional<backup::Heartbeat> backup = {};

  const std::string& id() const { return description.id; }
  /// Consumers that assign partitions themselves commit to a group that has never had members.
  bool is_abandoned() const {
    return description.members.empty() && !description.protocol_type.empty();
  }
  const GroupOffset* offset(const TopicPartition& partition) const;
  std::map<TopicPartition, const client::GroupMember*> owners() const;
};

/// Of several partitions. A value is unknown unless it is known for all of them.
struct Lag {
  std::optional<std::int64_t> records = 0;
  std::optional<double> seconds = 0;  // the age of the oldest unread record
  std::optional<double> waited = 0;   // the longest time for which an unread record has waited

  void add(const GroupOffset& offset, WallTime now);
};

struct ReportedEvent : HistoryEvent {
  BrokerId reported_by = no_broker;
};

/// The planner's input, as a client sees it.
struct BalanceFacts {
  balance::Status status = {};
  balance::Cluster cluster = {};
  /// The plan for the balancer's own goals, once a BalanceReport has made it. A plan can take
  /// seconds, and the console makes many reports from one survey.
  mutable std::shared_ptr<const balance::Plan> current_plan = {};
};

struct Facts {
  WallTime taken = {};
  ClusterStatus status = {};
  bool knows_quorum = true;   // false: the user may not describe it
  bool knows_reports = true;  // false: the user may not read the brokers' status reports
  std::map<BrokerId, BrokerFacts> brokers = {};
  std::vector<std::vector<LogFacts>> logs = {};
  std::map<std::string, Settings, std::less<>> topic_settings = {};  // of topics_to_examine()
  std::vector<GroupFacts> groups = {};
  std::vector<client::Feature> features = {};
  std::vector<ReportedEvent> events = {};    // the newest first
  std::optional<BalanceFacts> balance = {};  // nothing without the Describe permission
  std::vector<std::string> unavailable = {};
  /// False if a fact is unavailable because of a failure, and not for lack of a permission.
  bool is_complete = true;
  bool lacks_permission = false;      // for a fact that the question needs
  bool exceeds_limits = false;        // the survey skipped a check that may have had a finding
  std::set<BrokerId> timed_out = {};  // of status.silent
  Duration timeout = {};              // of each request
  std::shared_ptr<const Facts> earlier = {};  // for rates; null if there is none

  /// Whether the absence of findings means that nothing is wrong.
  bool is_conclusive() const { return is_complete && !lacks_permission && !exceeds_limits; }

  // Each is null if there is none.
  const client::TopicMetadata* topic(std::string_view name) const;
  const client::PartitionMetadata* partition(const TopicPartition& id) const;
  const LogFacts* log(const TopicPartition& id) const;
  const GroupFacts* group(std::string_view id) const;
  const BrokerFacts* broker(BrokerId id) const;
  /// REQUIRES: `topic` is an element of status.topics.
  const std::vector<LogFacts>& logs_of(const client::TopicMetadata& topic) const;

  /// Of the whole group, or of one of its topics.
  Lag lag_of(const GroupFacts& group, std::string_view topic = {}) const;
  /// Replicas that should be in the ISR and are not.
  std::vector<BrokerId> out_of_sync(const std::string& topic,
                                    const client::PartitionMetadata& partition) const;
  /// The groups whose committed offset has reached the start of the transaction.
  std::vector<std::string> groups_blocked_by(const OpenTransaction& open) const;
  /// How long ago it was, given the broker whose clock produced the timestamp.
  Duration age(std::int64_t timestamp, BrokerId by) const;
  /// A change since `earlier`, per second. REQUIRES: earlier.
  double rate(std::int64_t change) const;
};

/// The events of all reports, with the shards of each broker combined. Every broker records the
/// changes of the metadata, so those are taken from the one that has run longest.
std::vector<ReportedEvent> merge_events(const std::map<BrokerId, BrokerFacts>& brokers);
/// One sentence.
std::string describe(const ReportedEvent& event);

}  // namespace cairn::diagnosis
