// SPDX-License-Identifier: Apache-2.0
// A share group (KIP-932) in the group coordinator: its members and their partitions. Assignments
// are not exclusive, so a member takes its target at once, and the group is Empty or Stable. Its
// details list the partitions that have state in the share coordinator. A share group has no
// committed offsets. Owned by GroupMachine.
#pragma once

#include <cairn/group/decision.hpp>
#include <cairn/group/recorded_group.hpp>
#include <cairn/protocol/records/group/share_group_current_member_assignment_value.hpp>
#include <cairn/protocol/records/group/share_group_member_metadata_value.hpp>
#include <cairn/protocol/records/group/share_group_metadata_value.hpp>
#include <cairn/protocol/records/group/share_group_state_partition_metadata_value.hpp>
#include <cairn/protocol/records/group/share_group_target_assignment_member_value.hpp>
#include <cairn/protocol/records/group/share_group_target_assignment_metadata_value.hpp>

namespace cairn::group {

struct ShareRecords {
  using Metadata = protocol::ShareGroupMetadataValue;
  using TargetEpoch = protocol::ShareGroupTargetAssignmentMetadataValue;
  using Details = protocol::ShareGroupStatePartitionMetadataValue;
  using Profile = protocol::ShareGroupMemberMetadataValue;
  using Target = protocol::ShareGroupTargetAssignmentMemberValue;
  using Assignment = protocol::ShareGroupCurrentMemberAssignmentValue;
};

class ShareGroup : public RecordedGroup<ShareRecords> {
 public:
  std::string_view state() const { return is_empty() ? "Empty" : "Stable"; }

  // The interface for committed offsets (../group.hpp).
  Result<> may_commit(const Committer&) const {
    return fail(ErrorCode::group_id_not_found, "a share group has no committed offsets");
  }
  bool offsets_may_expire() const { return false; }
  bool offsets_may_be_deleted() const { return false; }
  std::optional<std::int64_t> empty_since() const { return std::nullopt; }
  bool is_subscribed(std::string_view) const { return true; }
};

}  // namespace cairn::group
