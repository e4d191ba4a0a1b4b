// SPDX-License-Identifier: Apache-2.0
// One decision about a consumer group in progress: the records to write, and a copy of the group
// with those records applied. Each step therefore sees the steps before it, and a request that
// fails changes nothing. Owned by the function that decides.
#pragma once

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/consumer/group.hpp>

namespace cairn::group {

class Draft {
 public:
  Draft(std::string id, ConsumerGroup group, const ConsumerConfig& config,
        const ClusterView& cluster, Now now);

  const std::string& id() const { return id_; }
  const ConsumerGroup& group() const { return group_; }
  const GroupTimes& times() const { return times_; }
  Now now() const { return now_; }

  void write(ConsumerEntry entry);
  /// For records that are not a consumer group's.
  void write_other(machine::Record record) { records_.push_back(std::move(record)); }
  std::vector<machine::Record> take_records() { return std::move(records_); }

  /// The response waits for all earlier records too, because it may repeat what they say.
  void finish(Decision& out, RequestId id, Reply response) {
    out.records = take_records();
    out.answer(id, std::move(response), When::once_committed);
  }

  /// Adds or updates a member. Returns whether its subscription changed.
  bool set_member(const std::string& member_id, MemberProfile profile);
  void remove_member(const std::string& member_id, RebalanceReason reason);
  /// A static member passes its target and its partitions to its successor.
  void replace_member(const std::string& old_id, const std::string& new_id);
  /// Matches the expression against the topics that the caller may describe.
  Result<> resolve_regex(const std::string& regex, const Caller& caller);

  std::int64_t metadata_hash() const;
  /// Makes raise_epoch() compare the subscribed topics with the stored hash.
  void check_topics() { checks_topics_ = true; }
  /// Raises the group epoch if a step above requires new targets, and logs the reason.
  void raise_epoch(std::string_view requester);
  /// Zero once group.consumer.assignment.interval.ms has passed since the last computation.
  Milliseconds until_assignment() const;
  /// Computes the targets if the group needs them and the interval has passed.
  void assign_if_due();

 private:
  void require_rebalance(std::string_view member_id, RebalanceReason reason);
  void delete_regex_if_unused(const std::string& regex);

  std::string id_;
  ConsumerGroup group_;
  const ConsumerConfig* config_;
  const ClusterView* cluster_;
  GroupTimes times_;
  Now now_;
  std::vector<machine::Record> records_;
  RebalanceReason rebalance_reason_;  // the first cause; its text is empty if there is none
  RebalanceTrigger rebalance_trigger_;
  bool checks_topics_ = false;
};

/// The assignor that most members request; the first configured one if none does.
std::string_view preferred_assignor(const ConsumerGroup& group, const ConsumerConfig& config);

}  // namespace cairn::group
