// SPDX-License-Identifier: Apache-2.0
#include "reconcile.hpp"

#include <cairn/base/mutant.hpp>

namespace cairn::group {
namespace {

class Reconciliation {
 public:
  Reconciliation(const ConsumerGroup& group, std::string_view member_id, const MemberReport& report,
                 const ClusterView& cluster)
      : group_(group),
        cluster_(cluster),
        report_(report),
        profile_(*group.members().find(member_id)),
        current_(group.assignment(member_id)),
        target_(group.target(member_id)) {}

  /// Whether the request leaves open that the member still uses one of these partitions.
  bool may_own(const HeldPartitions& partitions) const {
    if (!report_.owned) return !partitions.empty();
    return std::ranges::any_of(*report_.owned,
                               [&](const PartitionId& one) { return partitions.contains(one); });
  }

  MemberAssignment towards_target() const {
    PartitionSet target = target_ != nullptr ? *target_ : PartitionSet();
    std::erase_if(target, [this](const PartitionId& one) { return !is_subscribed(one); });
    MemberAssignment next = current_;
    next.revoking.clear();
    revoke(next, [&](const PartitionId& one) { return !std::ranges::binary_search(target, one); });
    if (!next.revoking.empty()) return next;
    next.epoch = group_.target_epoch().epoch;
    next.state = MemberState::stable;
    for (const PartitionId& partition : target) {
      if (next.assigned.contains(partition)) continue;
      // A member does not wait for a partition that it has just released itself (KAFKA-19449).
      if (group_.is_held(partition) && !current_.revoking.contains(partition)) {
        next.state = MemberState::unreleased;
      } else {
        next.assigned.emplace(partition, next.epoch);
      }
    }
    return next;
  }

  /// Unsubscribed topics are revoked at once, before there is a new target (KAFKA-19431).
  MemberAssignment without_unsubscribed() const {
    MemberAssignment next = current_;
    revoke(next, [this](const PartitionId& one) { return !is_subscribed(one); });
    return next;
  }

 private:
  bool is_subscribed(const PartitionId& partition) const {
    return group_.subscribes(profile_, cluster_.name_of(partition.topic));
  }

  /// Partitions that the request shows to be released already need no acknowledgement.
  void revoke(MemberAssignment& next, const auto& is_revoked) const {
    std::erase_if(next.assigned, [&](const auto& held) {
      if (!is_revoked(held.first)) return false;
      next.revoking.insert(held);
      return true;
    });
    if (may_own(next.revoking) && !MUTANT("G1")) {
      next.state = MemberState::unrevoked;
    } else {
      next.revoking.clear();
    }
  }

  const ConsumerGroup& group_;
  const ClusterView& cluster_;
  const MemberReport& report_;
  const MemberProfile& profile_;
  const MemberAssignment& current_;
  const PartitionSet* target_;
};

}  // namespace

Result<std::optional<MemberAssignment>> reconcile(const ConsumerGroup& group,
                                                  std::string_view member_id,
                                                  const MemberReport& report,
                                                  const ClusterView& cluster) {
  const Reconciliation step(group, member_id, report, cluster);
  const MemberAssignment& current = group.assignment(member_id);
  bool keeps_target = false;
  if (current.state == MemberState::stable) {
    keeps_target = current.epoch == group.target_epoch().epoch;
  } else if (current.state == MemberState::unrevoked) {
    keeps_target = step.may_own(current.revoking);
  } else if (current.state != MemberState::unreleased && !(report.owned && report.owned->empty())) {
    return fail(ErrorCode::fenced_member_epoch,
                "The member's stored state is unknown. Release all partitions and rejoin.");
  }
  if (keeps_target && !report.subscription_changed) return std::nullopt;
  MemberAssignment next = keeps_target ? step.without_unsubscribed() : step.towards_target();
  if (next == current) return std::nullopt;
  // Also if the epoch stays: a delayed request of the epoch before must not release partitions.
  next.previous_epoch = current.epoch;
  return next;
}

}  // namespace cairn::group
