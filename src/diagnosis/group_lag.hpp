// SPDX-License-Identifier: Apache-2.0
// One group under the rules about lag, with what the brokers report about its commits and its
// readers. lag_rules.cpp decides which rules apply: those about loops, stalls or growth. Owner:
// examine_lag().
#pragma once

#include "examination.hpp"

namespace cairn::diagnosis {

/// What the brokers reported about groups and readers, indexed once for all groups.
struct LagIndex {
  struct Fetch {
    const status::Reader* reader;
    BrokerId broker;
  };

  explicit LagIndex(const Examination& exam);

  std::vector<const ReportedEvent*> throttling, rereads, waits;
  std::vector<const ReportedEvent*> unstable;    // OffsetFetch requests that a transaction delays
  std::map<TopicPartition, WallTime> elections;  // the latest
  std::map<std::string, std::vector<const ReportedEvent*>> exits;  // by group
  std::map<std::pair<std::string, TopicPartition>, const status::Progress*> progress;
  std::map<TopicPartition, std::vector<Fetch>> fetches;
  std::map<std::pair<TopicPartition, BrokerId>, bool> knows_all_readers;
  std::map<std::string, WallTime> rebalances;  // the latest
  std::set<std::string> rebalanced;
  std::set<std::pair<TopicPartition, Offset>> blocked_at;
  /// How many members of all groups own a partition under one client ID and address.
  std::map<std::tuple<TopicPartition, std::uint32_t, std::uint32_t>, int> namesakes;
};

using GroupOffsets = std::vector<const GroupOffset*>;

struct GroupLag {
  Examination& exam;
  const LagIndex& index;
  const GroupFacts& group;
  const Facts& facts = exam.facts;
  std::map<TopicPartition, const client::GroupMember*> owners = group.owners();
  std::set<std::string_view> dropped = dropped_topics(group);

  // Each is null if there is none.
  const status::Progress* progress(const GroupOffset& offset) const;
  const GroupOffset* earlier(const GroupOffset& offset) const;
  const client::GroupMember* owner(const TopicPartition& partition) const;

  bool waits_for_transaction(const GroupOffset& offset) const {
    return index.blocked_at.contains({offset.partition, offset.committed}) &&
           !has_fetched_past(facts, group, offset.partition, offset.committed);
  }
  bool assigns_itself() const { return group.description.protocol_type.empty(); }
  Duration unchanged_for(const status::Progress& progress) const {
    return facts.age(progress.changed, group.description.coordinator);
  }
  /// The longer of the last two intervals between commits, while records were waiting. Nothing
  /// until there are two, because many consumers commit once soon after their start.
  std::optional<Duration> commit_interval(const GroupOffset& offset) const;
  void add_stall_evidence(Finding& finding, const GroupOffset& first) const;

  /// Nothing if the member has not fetched. Fails if the reports do not tell.
  Result<std::optional<LagIndex::Fetch>> last_fetch(const client::GroupMember& member,
                                                    const TopicPartition& partition) const;
  /// Of the partitions that members own without a committed offset. It is an upper bound, unless
  /// the leaders know where the owners began.
  struct Backlog {
    std::int64_t partitions = 0, records = 0;
  };
  Backlog uncommitted_backlog() const;
  /// The summary is "group ID lags by AMOUNT and SYMPTOM". In a question about a topic or a
  /// partition, the amount is the lag there.
  Finding about(Code code, const GroupOffsets& offsets, std::string_view symptom) const;
  /// Adds the command that shows the records from `first` up to, but excluding, `end`.
  void point_at(Finding& finding, const RecordPlace& first, Offset end) const;
};

/// False unless the group's consumer restarts again and again without progress.
bool explain_crash_loop(const GroupLag& lag);
/// Null unless the member returns again and again to one offset that it has not committed.
const ReportedEvent* find_reread(const GroupLag& lag, const client::GroupMember& member,
                                 const GroupOffset& offset);
/// Consumers that assign partitions themselves read only some partitions of a topic.
void explain_unread_partitions(const GroupLag& lag);
/// Why a group with members makes no progress on these partitions.
void explain_stalls(const GroupLag& lag, const GroupOffsets& stalled);
/// Owners that have stopped, or read in circles, on partitions without a committed offset.
void explain_uncommitted(const GroupLag& lag);
/// For the group of the question: members that began at the end of a log, or never commit.
void explain_start(const GroupLag& lag);
/// Compares the rates of a group that lags and makes progress with those of the producers.
void explain_growth(const GroupLag& lag, const GroupOffsets& late);

}  // namespace cairn::diagnosis
