// SPDX-License-Identifier: Apache-2.0
// A streams group (KIP-1071): its topology, its members and their tasks. Owned by GroupMachine.
//
// It has the states of an ExclusiveGroup, and is NotReady while topics of the topology are missing
// or have the wrong partition count.
#pragma once

#include <cairn/group/exclusive_group.hpp>
#include <cairn/group/streams/tasks.hpp>
#include <cairn/protocol/records/group/streams_group_member_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_target_assignment_metadata_value.hpp>
#include <cairn/protocol/records/group/streams_group_topology_value.hpp>

namespace cairn::group {

using Topology = protocol::StreamsGroupTopologyValue;

struct StreamsRecords {
  using Unit = TaskId;
  using Metadata = protocol::StreamsGroupMetadataValue;
  using TargetEpoch = protocol::StreamsGroupTargetAssignmentMetadataValue;
  using Details = Topology;
  using Profile = protocol::StreamsGroupMemberMetadataValue;
  using Target = Tasks;
  using Assignment = MemberAssignment<TaskId>;
};

template <>
struct RecordCodec<Tasks> : ConvertingCodec<21, Tasks> {};
template <>
struct RecordCodec<StreamsRecords::Assignment> : ConvertingCodec<22, StreamsRecords::Assignment> {};

class StreamsGroup : public ExclusiveGroup<StreamsRecords> {
 public:
  void apply(Entry entry);

  const Topology& topology() const { return details(); }
  /// Kafka's names. Takes time linear in the number of members.
  std::string_view state() const;
  bool is_subscribed(std::string_view topic) const {
    return !is_empty() && readers_.contains(topic);
  }
  /// The task that reads a partition in a request about offsets, if there is one.
  std::optional<TaskId> unit_of(const auto& topic, std::int32_t index) const {
    const std::string* const subtopology = readers_.find(topic.name);
    return subtopology ? std::optional(TaskId{*subtopology, index}) : std::nullopt;
  }

 private:
  ByName<std::string> readers_;  // the subtopology of each source topic
};

}  // namespace cairn::group
