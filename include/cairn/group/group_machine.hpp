// SPDX-License-Identifier: Apache-2.0
// The group coordinator of one partition of `__consumer_offsets`, as a value: no clock, no I/O.
// Durable state (offsets, the last record of each group) changes only in apply(), live and in
// replay. Soft state (groups with their members, parked joins and syncs, deadlines) changes only by
// the inputs below and starts from the records after loaded(). Owned by the coordinator module's
// actor, which executes each Decision before it brings the next input.
//
// The machine finds the group of a request; what becomes of it is for the group's protocol
// (classic/protocol.hpp, consumer/protocol.hpp) and, for offsets, OffsetTable. Error codes and
// answers are Kafka's. A consumer group is durable as a whole, members included.
//
// Share and streams groups are not served: their records are counted and kept, their group ids
// refused. A streams group without members is an empty classic group with its offsets; its records
// go when a member joins. Its members cannot be heard here: they have left once a session is over.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <cairn/base/metrics.hpp>
#include <cairn/base/random.hpp>
#include <cairn/group/classic/protocol.hpp>
#include <cairn/group/config.hpp>
#include <cairn/group/consumer/protocol.hpp>
#include <cairn/group/deadlines.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/group/group.hpp>
#include <cairn/group/offset_table.hpp>
#include <cairn/group/records.hpp>
#include <cairn/machine/state_machine.hpp>
#include <cairn/protocol/messages/describe_groups.hpp>
#include <cairn/protocol/messages/list_groups.hpp>

namespace cairn::group {

/// What the records of a group add up to, but for its offsets.
struct DurableGroup {
  std::optional<protocol::GroupMetadataValue> metadata;
  std::optional<ConsumerGroup> consumer;  // a leftover if there is `metadata` too
  std::map<Bytes, std::int16_t> foreign;  // live keys of groups that are not served

  bool is_share_group() const;
  bool has_foreign_members() const;
  bool is_foreign() const { return is_share_group() || has_foreign_members(); }

  bool operator==(const DurableGroup&) const = default;
};

class GroupMachine {
 public:
  using Reply = group::Reply;
  using Decision = group::Decision;
  using ListedGroup = protocol::ListGroupsResponse::ListedGroup;
  using DescribedGroup = protocol::DescribeGroupsResponse::DescribedGroup;
  using FetchedGroup = OffsetTable::FetchedGroup;

  /// `consumer_rebalances`, if given, outlives the machine.
  explicit GroupMachine(const GroupConfig& config, std::shared_ptr<const ClusterView> cluster = {},
                        Counter* consumer_rebalances = nullptr)
      : config_(config),
        classic_(config),
        consumer_(config, std::move(cluster)),
        consumer_rebalances_(consumer_rebalances) {}

  // ---- durable state
  /// Folds one record in. CORRUPT_MESSAGE stops the load.
  Result<> apply(BytesView key, std::optional<BytesView> value, machine::Place at);
  /// The offsets that were committed in it count from now on, or never.
  void end_transaction(ProducerId producer, machine::Outcome outcome, Offset marker_at);
  /// All records below `end` are: groups whose assignment is among them are stable, and the offsets
  /// that they replaced are forgotten.
  void committed(Offset end, Now now);
  const std::map<std::string, DurableGroup, std::less<>>& durable() const { return durable_; }
  const OffsetTable& offsets() const { return offsets_; }
  /// Whether no record left anything.
  bool is_blank() const { return durable_.empty() && offsets_ == OffsetTable(); }

  // ---- inputs
  /// All records are applied: memberships begin from them, sessions run from now.
  Decision loaded(Now now);
  Decision join(RequestId id, const Caller& caller, const protocol::JoinGroupRequest& request,
                Now now, Random& random);
  Decision sync(RequestId id, const protocol::SyncGroupRequest& request, Now now);
  Decision heartbeat(RequestId id, const protocol::HeartbeatRequest& request, Now now);
  /// Versions below 3 name one member: it stands in `members` here too.
  Decision leave(RequestId id, const protocol::LeaveGroupRequest& request, Now now);
  Decision consumer_heartbeat(RequestId id, const Caller& caller,
                              const ConsumerProtocol::Request& request, Now now, Random& random);
  /// An input rather than a question, because it responds once the state is committed.
  Decision describe_consumer(RequestId id, const std::string& group) const;
  /// Topics carry name and id both; the caller has checked that they exist.
  Decision commit_offsets(RequestId id, std::int16_t version,
                          const protocol::OffsetCommitRequest& request, Now now);
  /// The same in a transaction: the producer's coordinator has its partition already.
  Decision commit_in_transaction(RequestId id, std::int16_t version,
                                 const protocol::TxnOffsetCommitRequest& request, Now now);
  Decision end_transaction(RequestId id, const machine::Marker& marker) const;
  Decision delete_offsets(RequestId id, const protocol::OffsetDeleteRequest& request) const;
  Decision delete_group(RequestId id, const std::string& group) const;
  /// Their offsets are removed soon, by way of expire().
  void topics_deleted(const std::vector<std::pair<std::string, TopicId>>& topics, Now now);
  /// One deadline that is due, if one is. Call again while next_deadline() is due.
  Decision expire(Now now);
  std::optional<Instant> next_deadline() const;
  /// The log refused the records of `decision`; the actor tells the requests that wait on it.
  Decision refused(const Decision& decision, ErrorCode why, Now now);

  // ---- questions
  /// By the records below `end`, which lies behind all that were loaded or called committed().
  FetchedGroup fetch_offsets(const OffsetTable::AskedGroup& request, Offset end = behind_all,
                             Stability wanted = Stability::committed) const;
  Offset offsets_changed_at(std::string_view group) const { return offsets_.changed_at(group); }
  DescribedGroup describe(const std::string& group, std::int16_t version) const;
  /// Filters in any case of letters; an empty one lets everything pass.
  std::vector<ListedGroup> list(const std::vector<std::string>& states,
                                const std::vector<std::string>& types) const;

  struct Totals {
    std::size_t groups = 0;
    std::size_t offsets = 0;
    std::size_t foreign_records = 0;
    std::map<GroupState, std::size_t> by_state;
    std::map<ConsumerGroupState, std::size_t> consumer_groups;  // not part of `groups`
  };
  Totals totals() const;

 private:
  const Group* find(std::string_view group) const;
  ClassicGroup* find_classic(std::string_view group);
  const ClassicGroup* find_classic(std::string_view group) const;
  bool is_unserved(std::string_view group) const;
  /// An offset makes a group where there was none.
  void appear(const std::string& group, std::int64_t commit_timestamp);
  void forget_if_empty(const std::string& group);
  /// Tombstones for the records of another protocol.
  void remove_foreign(Decision& out, const std::string& group) const;
  /// The same, with an empty classic group in their place.
  void convert_to_classic(Decision& out, const std::string& id, Now now) const;

  // consumer_groups.cpp
  const ConsumerGroup* find_consumer(std::string_view group) const;
  void apply_consumer(ConsumerRecord record);
  void load_consumer(const std::string& id, const ConsumerGroup& group, Now now);
  void expire_consumer(Decision& out, const DeadlineKey& due, Now now);
  Result<Draft> draft_for(const ConsumerProtocol::Request& request, Now now) const;

  // commits.cpp
  template <class Request>
  Result<> may_commit(const Request& request, const Committer& who, ErrorCode if_unknown) const;
  template <class Topic, class Partition>
  ErrorCode take_offset(Decision& out, const std::string& group, const Topic& topic,
                        const Partition& partition, CommittedOffset common) const;

  // upkeep.cpp
  void expire_own(Decision& out, const DeadlineKey& due, Now now);
  void sweep_offsets(Decision& out, Now now);
  void remove_deleted_topics(Decision& out, Now now);

  GroupConfig config_;
  std::map<std::string, DurableGroup, std::less<>> durable_;
  OffsetTable offsets_;
  std::map<std::string, Group, std::less<>> groups_;  // since the load
  ClassicProtocol classic_;
  ConsumerProtocol consumer_;
  Counter* consumer_rebalances_;
  std::deque<std::pair<Offset, std::string>> assigned_;  // groups, by records yet to be committed
  Deadlines deadlines_;  // of offsets, and of members that cannot be heard
  std::map<std::string, TopicId, std::less<>> deleted_topics_;  // whose offsets still stand
  std::optional<std::string> sweep_cursor_;  // the group the retention sweep goes on behind
  bool loaded_ = false;
};

}  // namespace cairn::group
