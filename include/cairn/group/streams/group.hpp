// SPDX-License-Identifier: Apache-2.0
// A streams group (KIP-1071): its topology, its members and their tasks. Owned by GroupMachine.
//
//   Empty -> NotReady          topics of the topology are missing or have the wrong partition count
//   Empty, NotReady -> Assigning -> Reconciling -> Stable   as for a consumer group
//
// Invariant: once all records are applied, an active task is held by at most one member.
#pragma once

#include <cairn/group/recorded_group.hpp>
#include <cairn/group/streams/tasks.hpp>
#include <cairn/protocol/records/group/streams_group_current_member_assignment_value.hpp>
#include <cairn/protocol/records/group/streams_group_member_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_target_assignment_member_value.hpp>
#include <cairn/protocol/records/group/streams_group_target_assignment_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_topology_value.hpp>

namespace cairn::group {

using Topology = protocol::StreamsGroupTopologyValue;

struct StreamsRecords {
  using Metadata = protocol::StreamsGroupMetadataValue;
  using TargetEpoch = protocol::StreamsGroupTargetAssignmentMetadataValue;
  using Details = Topology;
  using Profile = protocol::StreamsGroupMemberMetadataValue;
  using Target = protocol::StreamsGroupTargetAssignmentMemberValue;
  using Assignment = protocol::StreamsGroupCurrentMemberAssignmentValue;
};

/// The values of Assignment::state. They differ from those of a consumer group.
enum class TaskState : std::int8_t { stable = 1, unrevoked = 2, unreleased = 3 };

Tasks assigned_tasks(const StreamsRecords::Assignment& assignment);
Tasks revoking_tasks(const StreamsRecords::Assignment& assignment);

class StreamsGroup : public RecordedGroup<StreamsRecords> {
 public:
  void apply(Entry entry);

  const Topology& topology() const { return details(); }
  /// Kafka's names. Takes time linear in the number of members.
  std::string_view state() const;
  /// The member ID for a group.instance.id; null if there is none.
  const std::string* static_member(std::string_view id) const { return static_members_.find(id); }
  /// UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if the instance ID belongs to another member.
  Result<> validate(std::string_view member, const std::optional<std::string>& instance_id) const;
  /// Whether another member must release the task first. An active task has one holder, and a
  /// process has a task only once, because its members share the state directory.
  bool is_blocked(const TaskId& task, TaskRole role, const std::string& member) const;

  // The interface for committed offsets (../group.hpp).
  /// An older member epoch passes here; each partition must then pass may_commit_partition().
  Result<> may_commit(const Committer& who) const;
  bool offsets_may_expire() const { return true; }
  bool offsets_may_be_deleted() const { return true; }
  std::optional<std::int64_t> empty_since() const { return std::nullopt; }
  bool is_subscribed(std::string_view topic) const {
    return !is_empty() && readers_.contains(topic);
  }

  /// Accepts an older epoch if the member has held the partition's task since then (KIP-1251).
  Result<> may_commit_partition(const Committer& who, std::string_view topic,
                                std::int32_t partition) const;
  Result<> may_fetch(const std::optional<std::string>& member, std::int32_t epoch) const;

 private:
  using Holders = std::map<std::string, TaskUse, std::less<>>;  // by member ID

  void index_tasks(const std::string& member, const Assignment& next);

  // Derived from the records.
  PersistentMap<std::string, std::string> static_members_;
  PersistentMap<TaskId, Holders> holders_;           // of assigned and of revoking tasks
  PersistentMap<std::string, std::string> readers_;  // the subtopology of each source topic
};

}  // namespace cairn::group
