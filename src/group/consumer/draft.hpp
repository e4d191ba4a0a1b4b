// SPDX-License-Identifier: Apache-2.0
// The draft of a decision about a consumer group. It collects the causes of a rebalance over the
// steps of a request, so that the group epoch rises only once. Owned by the function that decides.
#pragma once

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/consumer/group.hpp>

#include "recorded_draft.hpp"

namespace cairn::group {

class Draft : public RecordedDraft<ConsumerGroup> {
 public:
  Draft(const std::string& id, ConsumerGroup group, const ConsumerConfig& config,
        const ClusterView& cluster, Now now);

  const config::MembershipSettings& settings() const { return settings_; }

  /// Adds or updates a member. Returns whether its subscription changed.
  bool set_member(const std::string& member_id, MemberProfile profile);
  void remove_member(const std::string& member_id, RebalanceReason reason);
  /// Stores the topics that the expression matches and that the caller may describe. Returns the
  /// topics offset of that match; nothing while it is in progress.
  Result<std::optional<std::int64_t>> resolve_regex(const std::string& regex, const Caller& caller);

  std::int64_t metadata_hash() const;
  /// Makes raise_epoch() compare the subscribed topics with the stored hash.
  void check_topics() { checks_topics_ = true; }
  /// Raises the group epoch if a step above requires new targets.
  void raise_epoch();
  /// Computes the targets if the group needs them and the interval has passed.
  void assign_if_due();

 private:
  void require_rebalance(std::string_view member_id, RebalanceReason reason);
  void delete_regex_if_unused(const std::string& regex);

  const ConsumerConfig* config_;
  const ClusterView* cluster_;
  config::MembershipSettings settings_;
  RebalanceReason rebalance_reason_;  // the first cause; its text is empty if there is none
  RebalanceTrigger rebalance_trigger_;
  bool checks_topics_ = false;
};

/// The assignor that most members request; the first configured one if none does.
std::string_view preferred_assignor(const ConsumerGroup& group, const ConsumerConfig& config);

}  // namespace cairn::group
