// SPDX-License-Identifier: Apache-2.0
// Moves one member of a consumer group a step towards its target. A step is taken only in the
// member's own request. Pure.
//
//   stable, unreleased -> unrevoked   it holds partitions outside its target; its epoch stays
//   unrevoked -> any                  it reports that it has released them
//   any -> unreleased                 at the target epoch; others hold part of its target
//   any -> stable                     at the target epoch, with the whole target
//
// Invariant: a member receives a partition only while no other member holds it.
#pragma once

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/consumer/group.hpp>

namespace cairn::group {

/// What a member's request says.
struct MemberReport {
  std::optional<PartitionSet> owned;  // nothing: unchanged, which releases no partition
  bool subscription_changed = false;
};

/// The member's next assignment; nothing if it stays as it is. FENCED_MEMBER_EPOCH if its stored
/// state is unknown and it still owns partitions. REQUIRES: the group has the member.
Result<std::optional<MemberAssignment>> reconcile(const ConsumerGroup& group,
                                                  std::string_view member_id,
                                                  const MemberReport& report,
                                                  const ClusterView& cluster);

}  // namespace cairn::group
