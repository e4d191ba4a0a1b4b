// SPDX-License-Identifier: Apache-2.0
// One run of the rules over one set of facts, and the phrases that the rules share. Each examine_
// function adds the findings of one area. Owner: diagnose().
#pragma once

#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/display.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/diagnosis/finding.hpp>

namespace cairn::diagnosis {

StorageStatus storage_of(const Facts& facts);

struct Examination {
  /// An event that is older says nothing about the present.
  static constexpr std::chrono::minutes recent{5};

  const Facts& facts;
  const Question& question;
  std::vector<Finding> findings = {};
  std::vector<std::string> notes = {};
  bool lacks_rates = false;  // a rule has no history, and would use an earlier survey
  StorageStatus storage = storage_of(facts);

  void add(Finding finding) { findings.push_back(std::move(finding)); }
  bool has(Code code, const Subject& subject) const;
  /// How long repetitions must last to be more than one incident.
  Duration shortest_loop() const {
    return std::min<Duration>(question.stalled_after, std::chrono::seconds(10));
  }
  /// No consumer is taken to commit less often.
  Duration longest_commit_interval() const { return 15 * question.stalled_after; }
  /// False if the question is about another topic or partition, or a group that does not read it.
  bool covers(const TopicPartition& partition) const;
  /// The newest first.
  std::vector<const ReportedEvent*> events(EventKind kind, Duration within = recent) const;
  /// Whether the question names the event's client by its ID, user or address.
  bool is_about(const HistoryEvent& client) const;
  Duration age(const ReportedEvent& event) const {
    return facts.age(to_timestamp(event.last), event.reported_by);
  }
  /// Empty if the broker has reported nothing.
  const status::Report& report(BrokerId id) const;
  bool is_fenced(BrokerId id) const;
  bool is_absent(BrokerId id) const { return is_fenced(id) || facts.status.silent.contains(id); }
  /// Whether a fault of the directory affects the replica that its broker has.
  bool affects(const status::Directory& directory, const TopicPartition& partition) const;
  /// The unhealthy directory that affects the broker's replica; null if there is none.
  const status::Directory* disk_fault(BrokerId id, const TopicPartition& partition) const;
  /// False if the directory is known not to have the replica that its broker has.
  bool may_hold(const status::Directory& directory, const TopicPartition& partition) const;
};

void examine_cluster(Examination& exam);
void examine_partitions(Examination& exam);
void examine_traffic(Examination& exam);
void examine_disks(Examination& exam);
void examine_cleanup(Examination& exam);
void examine_skipped_logs(Examination& exam);
void examine_failing_followers(Examination& exam);
void examine_clock_steps(Examination& exam);
void examine_invalid_settings(Examination& exam);
void examine_disk_health(Examination& exam);
void examine_damage(Examination& exam);
void examine_lag(Examination& exam);
void examine_membership(Examination& exam);
void examine_clients(Examination& exam);
void examine_positions(Examination& exam);
void examine_errors(Examination& exam);
void examine_connections(Examination& exam);
void examine_topics(Examination& exam);
void examine_risks(Examination& exam);
void examine_redundancy(Examination& exam);
void examine_backups(Examination& exam);
void examine_balance(Examination& exam);
void examine_tiering(Examination& exam);
void note_topic_changes(Examination& exam);
void note_kept_tombstones(Examination& exam);
void note_client_activity(Examination& exam);
void note_shared_group(Examination& exam);

/// A member of ISRs that cannot fetch from their leader.
struct FailingFollower {
  BrokerId id = no_broker;
  status::FailingFetch fetch = {};
  std::vector<TopicPartition> partitions = {};
};
/// Omits leaders that are unreachable, which is a problem of its own.
std::vector<FailingFollower> failing_followers(const ClusterStatus& status,
                                               const StorageStatus& storage);

/// Whether the directory is stalled only until it has responded normally for long enough.
bool responds_again(const status::Directory& directory);
/// Adds the evidence of an unhealthy directory: its measurement, and what became of its replicas.
void explain_disk_fault(const Examination& exam, const status::Directory& directory,
                        Finding& finding);
/// The cause and the remedy for a full directory that has free bytes.
std::string inode_shortage_cause();
/// The broker that takes most of the cluster's produced bytes, if one does.
std::optional<BrokerId> hot_broker(const Facts& facts);
/// Whether the first unread record is older than the question allows.
bool is_late(const Facts& facts, const GroupOffset& offset, const Question& question);
/// The topics on which a stable group has offsets, while its members read only others.
std::set<std::string_view> dropped_topics(const GroupFacts& group);
/// The topics on which a group that assigns partitions itself has offsets, but not on all.
std::set<std::string_view> partly_committed_topics(const Facts& facts, const GroupFacts& group);
bool is_same_client(const client::GroupMember& member, const HistoryEvent& event);
/// The settings in a fetch_waited event.
struct FetchWait {
  explicit FetchWait(const HistoryEvent& event);
  std::int64_t min_bytes = 0;
  std::chrono::milliseconds longest{0};
};
/// Relates the finding to the groups of which the event's client is a member.
void relate_to_groups(const Facts& facts, const HistoryEvent& event, Finding& finding);
/// Whether a member left its group, or was removed from it.
bool is_exit(const HistoryEvent& event);
/// Whether a client was told that a topic does not exist, and it still does not.
bool names_unknown_topic(const Facts& facts, const HistoryEvent& event);
/// Whether the clients that hold the broker's connections are worth a look.
bool has_many_connections(const BrokerFacts& broker);
/// Whether the partition's owner has fetched beyond the offset. A read_committed consumer does not
/// do that at an open transaction.
bool has_fetched_past(const Facts& facts, const GroupFacts& group, const TopicPartition& partition,
                      Offset offset);
Duration open_for(const Facts& facts, const OpenTransaction& open);
/// The lowest replication throttle of these brokers, in bytes per second.
std::optional<std::int64_t> throttle_of(const Facts& facts, std::span<const BrokerId> brokers);

Subject broker_subject(BrokerId id);
Subject partition_subject(const TopicPartition& partition);
Subject group_subject(const std::string& id);
/// The ID, the user and the address of the event's client, as far as they are known. A broker's own
/// client has only its ID, because it often shares the others with applications.
std::vector<Subject> client_subjects(const HistoryEvent& event);

/// The summary is "group ID SYMPTOM".
Finding about_group(Code code, const std::string& group, std::string_view symptom,
                    std::string cause);
/// The summary is "client NAME SYMPTOM", and the event is the evidence.
Finding about_client(Code code, const ReportedEvent& event, std::string_view symptom,
                     std::string cause, std::string next_command);

/// "client worker-3 (User:alice, 10.0.0.7)".
std::string client_name(const HistoryEvent& event);
/// " for topic orders", " for group billing", or nothing.
std::string resource_of(const HistoryEvent& event);
/// Fetches do not name their group, so the evidence of a finding about a member ends with this.
inline constexpr const char* attribution_of_fetches =
    "fetches name no group, so another consumer with the same client.id and address may have sent "
    "them";
/// "worker-3 (10.0.0.7)".
std::string member_name(std::string_view client_id, std::string_view host);
/// "orders-2", "orders-2 and orders-3", "orders-0, orders-1, orders-2 and 53 more partitions".
std::string partition_names(std::span<const TopicPartition> partitions);
/// Users look for their own topics first.
void put_user_topics_first(std::vector<TopicPartition>& partitions);
std::string milliseconds_text(double ms);
/// "text (detail)", or the text alone.
std::string with_detail(std::string_view text, std::string_view detail);
/// The sentence of the event, with its time and repetitions.
std::string as_evidence(const ReportedEvent& event);
std::string reset_command(const std::string& group, const TopicPartition& partition,
                          std::string_view to);
/// `command` followed by a name as its argument.
std::string command_on(std::string_view command, std::string_view name);

}  // namespace cairn::diagnosis
