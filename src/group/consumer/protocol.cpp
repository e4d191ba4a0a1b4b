// SPDX-License-Identifier: Apache-2.0
// The steps that members of both protocols share, the deadlines, and the description of a group.
#include <ranges>

#include <fmt/format.h>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/group/consumer/protocol.hpp>

#include "draft.hpp"
#include "heartbeat_rules.hpp"
#include "reconcile.hpp"

namespace cairn::group {
namespace {

constexpr Milliseconds shortest_regex_refresh{1'000};

RebalanceReason removal_reason(DeadlineKind kind) {
  switch (kind) {
    case DeadlineKind::join:
      return {event_code::rebalance_timeout, "it did not rejoin within its rebalance timeout"};
    case DeadlineKind::sync:
      return {event_code::rebalance_timeout,
              "it did not send a SyncGroup request within its rebalance timeout"};
    case DeadlineKind::revocation:
      return {event_code::rebalance_timeout,
              "it did not release its partitions within its rebalance timeout"};
    default:
      return {event_code::session_expired, "its session timeout expired"};
  }
}

/// A classic member has the join deadline instead.
bool must_release(const ConsumerGroup& group, std::string_view member_id) {
  return !group.assignment(member_id).revoking.empty() && !group.members().find(member_id)->classic;
}

/// Checks only what the step changes, because the member's stored state may come from Kafka.
void assert_valid_step(const ConsumerGroup& group, std::string_view member_id,
                       const MemberAssignment& next) {
  const MemberAssignment& current = group.assignment(member_id);
  ASSERT(next.epoch == current.epoch ||
             (next.epoch == group.target_epoch().epoch && next.revoking.empty()),
         "a member moves only to the target epoch, and only after it has released its partitions");
  for (const auto& [partition, since] : next.assigned) {
    ASSERT(current.assigned.contains(partition) || current.revoking.contains(partition) ||
               !group.is_held(partition),
           "a member receives no partition that another member holds");
  }
}

protocol::ConsumerGroupDescribeResponse::Assignment described_partitions(
    const auto& partitions, const ClusterView& cluster) {
  auto rows = to_rows<protocol::ConsumerGroupDescribeResponse::TopicPartitions>(partitions);
  for (auto& row : rows) row.topic_name = cluster.name_of(row.topic_id);
  std::erase_if(rows, [](const auto& row) { return row.topic_name.empty(); });
  return {.topic_partitions = std::move(rows)};
}

}  // namespace

ConsumerProtocol::ConsumerProtocol(GroupConfig config, std::shared_ptr<const ClusterView> cluster)
    : config_(std::move(config)), cluster_(std::move(cluster)) {}

Draft ConsumerProtocol::open(const std::string& id, ConsumerGroup group, Now now) const {
  return {id, std::move(group), config_.consumer, *cluster_, now};
}

ConsumerProtocol::DescribedGroup ConsumerProtocol::describe(const std::string& id,
                                                            const ConsumerGroup& group) const {
  DescribedGroup to;
  to.group_id = id;
  to.group_state = to_string(group.state());
  to.group_epoch = group.epoch().epoch;
  to.assignment_epoch = group.target_epoch().epoch;
  to.assignor_name = preferred_assignor(group, config_.consumer);
  for (const auto& [member_id, profile] : group.members()) {
    const MemberAssignment& current = group.assignment(member_id);
    auto& member = to.members.emplace_back();
    member.member_id = member_id;
    member.instance_id = profile.instance_id;
    member.rack_id = profile.rack_id;
    member.member_epoch = current.epoch;
    member.client_id = profile.client_id;
    member.client_host = profile.client_host;
    member.subscribed_topic_names = profile.topics;
    member.subscribed_topic_regex = profile.regex;
    HeldPartitions held = current.assigned;
    held.insert(current.revoking.begin(), current.revoking.end());
    member.assignment = described_partitions(std::views::keys(held), *cluster_);
    if (const PartitionSet* target = group.target(member_id)) {
      member.target_assignment = described_partitions(*target, *cluster_);
    }
    member.member_type = profile.classic ? 0 : 1;
  }
  return to;
}

Result<> ConsumerProtocol::may_fetch(
    const ConsumerGroup& group,
    const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request) const {
  if (!request.member_id && request.member_epoch < 0) return {};
  std::optional<PartitionSet> older_allowed;
  if (config_.consumer.fast_rebalance && request.topics) {
    older_allowed = PartitionSet();
    for (const auto& topic : *request.topics) {
      for (const auto index : topic.partition_indexes)
        older_allowed->push_back({topic.topic_id, index});
    }
    sort_unique(*older_allowed);
  }
  return group.may_fetch(request.member_id.value_or(""), request.member_epoch, older_allowed);
}

// ---- steps of a request ----

Result<> ConsumerProtocol::check_size(const ConsumerGroup& group, std::string_view member_id,
                                      const std::optional<std::string>& instance_id) const {
  if (group.members().size() < static_cast<std::size_t>(config_.consumer.max_size)) return {};
  if (group.members().contains(member_id)) return {};
  if (instance_id && group.static_member(*instance_id)) return {};  // KAFKA-20601
  return full_group("consumer", config_.consumer.max_size);
}

/// As in Kafka, all expressions of the group are matched with the ACLs of the requesting member.
void ConsumerProtocol::refresh_regexes(Draft& draft, const Caller& caller) {
  if (draft.group().regexes().empty()) return;
  Checks& checks = checks_[draft.id()];
  const Duration age = draft.now().instant - checks.regexes_resolved_at;
  const bool topics_changed = checks.regex_offset != cluster_->topics_offset();
  const Duration allowed =
      topics_changed ? shortest_regex_refresh : config_.consumer.regex_refresh_interval;
  if (checks.regex_offset && age < allowed) return;
  checks.regex_offset = cluster_->topics_offset();
  checks.regexes_resolved_at = draft.now().instant;
  const ConsumerGroup::Counts regexes = draft.group().regexes();
  for (const auto& [regex, unused] : regexes) {
    if (const auto resolved = draft.resolve_regex(regex, caller); !resolved) {
      logging::warn("group {} has an invalid regular expression: {}", draft.id(),
                    resolved.error().message());
    }
  }
}

void ConsumerProtocol::update_targets(Draft& draft, std::string_view requester) {
  const std::int64_t offset = cluster_->topics_offset();
  if (std::exchange(checks_[draft.id()].topics_offset, offset) != offset) draft.check_topics();
  draft.raise_epoch(requester);
  draft.assign_if_due();
  arm_assignment(draft);
}

Result<> ConsumerProtocol::advance_member(Draft& draft, const std::string& member_id,
                                          const MemberReport& report) {
  update_targets(draft, member_id);
  auto next = reconcile(draft.group(), member_id, report, *cluster_);
  if (!next) {
    checks_.erase(draft.id());  // the draft is discarded
    return std::unexpected(next.error());
  }
  if (!MUTANT("G2") || !deadlines_.armed({draft.id(), DeadlineKind::session, member_id})) {
    arm_session(draft, member_id);
  }
  if (!*next) return {};
  assert_valid_step(draft.group(), member_id, **next);
  draft.write(AssignmentEntry{member_id, std::move(*next)});
  // Only a change of the member's own assignment restarts the timeout, not a new target.
  if (must_release(draft.group(), member_id)) {
    arm(draft, DeadlineKind::revocation, member_id,
        draft.group().members().find(member_id)->rebalance_timeout);
  }
  return {};
}

void ConsumerProtocol::after_removal(Draft& draft) {
  if (downgrade(draft)) return;
  draft.raise_epoch("");
  if (config_.consumer.fast_rebalance) draft.assign_if_due();
  arm_assignment(draft);
}

// ---- deadlines ----

void ConsumerProtocol::arm(const Draft& draft, DeadlineKind kind, const std::string& member_id,
                           Duration after) {
  deadlines_.arm({draft.id(), kind, member_id}, draft.now().instant + after);
}

void ConsumerProtocol::arm_session(const Draft& draft, const std::string& member_id) {
  const auto& classic = draft.group().members().find(member_id)->classic;
  arm(draft, DeadlineKind::session, member_id,
      classic ? classic->session_timeout : draft.times().session_timeout);
}

/// Without this deadline, the targets are computed in the next heartbeat of any member.
void ConsumerProtocol::arm_assignment(const Draft& draft) {
  // Kafka 4.3 leaves an empty group with an older target epoch; loading it must not change it.
  const ConsumerGroup& group = draft.group();
  if (!config_.consumer.fast_rebalance || !group.needs_targets() || group.is_empty()) return;
  arm(draft, DeadlineKind::assignment, "", draft.until_assignment());
}

void ConsumerProtocol::start_timers(const Draft& draft) {
  for (const auto& [member_id, member] : draft.group().members()) {
    if (!MUTANT("G3")) arm_session(draft, member_id);
    if (must_release(draft.group(), member_id)) {
      arm(draft, DeadlineKind::revocation, member_id, member.rebalance_timeout);
    }
  }
  arm_assignment(draft);
}

void ConsumerProtocol::forget_member(const std::string& id, const std::string& member_id) {
  using enum DeadlineKind;
  for (const DeadlineKind kind : {session, join, sync, revocation}) {
    deadlines_.cancel({id, kind, member_id});
  }
}

void ConsumerProtocol::expire(Draft& draft, const DeadlineKey& due) {
  const ConsumerGroup& group = draft.group();
  if (due.kind == DeadlineKind::assignment) {
    if (!group.needs_targets()) return;
    const Milliseconds early_by = draft.until_assignment();
    draft.assign_if_due();
    return arm(draft, due.kind, "", early_by.count() > 0 ? early_by : retry_after_rejected_write);
  }
  if (!group.members().contains(due.member)) return;
  if (due.kind == DeadlineKind::revocation && !must_release(group, due.member)) return;
  arm(draft, due.kind, due.member, retry_after_rejected_write);
  draft.remove_member(due.member, removal_reason(due.kind));
  after_removal(draft);
}

}  // namespace cairn::group
