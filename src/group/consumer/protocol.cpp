// SPDX-License-Identifier: Apache-2.0
// The steps that members of both protocols share, the deadlines, and the description of a group.
#include <ranges>

#include <cairn/base/log.hpp>
#include <cairn/group/consumer/protocol.hpp>

#include "draft.hpp"
#include "membership.hpp"

namespace cairn::group {
namespace {

constexpr Milliseconds shortest_regex_refresh{1'000};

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
  to.group_epoch = group.epoch();
  to.assignment_epoch = group.target_epoch().assignment_epoch;
  to.assignor_name = preferred_assignor(group, config_.consumer);
  for (const auto& [member_id, profile] : group.members()) {
    const ConsumerGroup::Assignment& current = group.assignment(member_id);
    auto& member = to.members.emplace_back();
    member.member_id = member_id;
    member.instance_id = profile.instance_id;
    member.rack_id = profile.rack_id;
    member.member_epoch = current.epoch;
    member.client_id = profile.client_id;
    member.client_host = profile.client_host;
    member.subscribed_topic_names = profile.topics;
    member.subscribed_topic_regex = profile.regex;
    Holdings<PartitionId> held = current.assigned;
    held.insert(current.revoking.begin(), current.revoking.end());
    member.assignment = described_partitions(std::views::keys(held), *cluster_);
    member.target_assignment = described_partitions(group.target(member_id), *cluster_);
    member.member_type = profile.classic ? 0 : 1;
  }
  return to;
}

// ---- steps of a request ----

/// As in Kafka, all expressions of the group are matched with the ACLs of the requesting member.
void ConsumerProtocol::refresh_regexes(Draft& draft, const Caller& caller) {
  if (draft.group().regexes().empty()) return;
  Checks& checks = checks_[draft.id()];
  const Duration age = draft.now().instant - checks.regexes_resolved_at;
  const bool topics_changed = checks.regex_offset != cluster_->topics_offset();
  const Duration allowed =
      topics_changed ? shortest_regex_refresh : config_.consumer.regex_refresh_interval;
  if (checks.regex_offset && age < allowed) return;
  std::optional<std::int64_t> oldest = cluster_->topics_offset();
  const ConsumerGroup::Counts regexes = draft.group().regexes();
  for (const auto& [regex, unused] : regexes) {
    if (const auto offset = draft.resolve_regex(regex, caller)) {
      oldest = std::min(oldest, *offset);
    } else {
      logging::warn("group {} has an invalid regular expression: {}", draft.id(),
                    offset.error().message());
    }
  }
  checks.regex_offset = oldest;
  checks.regexes_resolved_at = draft.now().instant;
}

void ConsumerProtocol::update_targets(Draft& draft) {
  const std::int64_t offset = cluster_->topics_offset();
  if (std::exchange(checks_[draft.id()].topics_offset, offset) != offset) draft.check_topics();
  draft.raise_epoch();
  draft.assign_if_due();
  arm_assignment(draft);
}

MemberReport<PartitionId> ConsumerProtocol::report_of(
    const Draft& draft, const std::string& member_id,
    const std::optional<PartitionSet>& owned) const {
  const auto is_subscribed = [this, &draft, &member_id](const PartitionId& partition) {
    const ConsumerGroup& group = draft.group();
    return group.subscribes(*group.members().find(member_id), cluster_->name_of(partition.topic));
  };
  return {.owned = owned.transform(as_holdings), .is_subscribed = is_subscribed};
}

Result<> ConsumerProtocol::advance_member(Draft& draft, const std::string& member_id,
                                          const MemberReport<PartitionId>& report) {
  update_targets(draft);
  const Result<> advanced =
      advance_assignment(draft, deadlines_, member_id, report, draft.settings().session_timeout);
  if (!advanced) checks_.erase(draft.id());  // the draft is discarded
  return advanced;
}

void ConsumerProtocol::after_removal(Draft& draft) {
  if (downgrade(draft)) return;
  draft.raise_epoch();
  if (config_.consumer.fast_rebalance) draft.assign_if_due();
  arm_assignment(draft);
}

// ---- deadlines ----

void ConsumerProtocol::arm(const Draft& draft, DeadlineKind kind, const std::string& member_id,
                           Duration after) {
  deadlines_.arm({draft.id(), kind, member_id}, draft.now().instant + after);
}

/// Without this deadline, the targets are computed in the next heartbeat of any member.
void ConsumerProtocol::arm_assignment(const Draft& draft) {
  // Kafka 4.3 leaves an empty group with an older target epoch; loading it must not change it.
  const ConsumerGroup& group = draft.group();
  if (!config_.consumer.fast_rebalance || !group.needs_targets() || group.is_empty()) return;
  arm(draft, DeadlineKind::assignment, "",
      draft.until_assignment(draft.settings().assignment_interval));
}

void ConsumerProtocol::start_timers(const Draft& draft) {
  start_member_timers(deadlines_, draft, draft.settings().session_timeout);
  arm_assignment(draft);
}

void ConsumerProtocol::start_timers(const std::string& id, const ConsumerGroup& group, Now now) {
  start_timers(open(id, group, now));
}

std::vector<machine::Record> ConsumerProtocol::expire(const DeadlineKey& due, const Group* found,
                                                      Now now) {
  const ConsumerGroup* const group = std::get_if<ConsumerGroup>(found);
  if (group == nullptr) return {};
  Draft draft = open(due.group, *group, now);
  if (due.kind == DeadlineKind::assignment) {
    if (!group->needs_targets()) return {};
    const Milliseconds early_by = draft.until_assignment(draft.settings().assignment_interval);
    draft.assign_if_due();
    arm(draft, due.kind, "", early_by.count() > 0 ? early_by : retry_after_rejected_write);
  } else if (auto reason = take_expiry(deadlines_, due, *group, now)) {
    draft.remove_member(due.member, *std::move(reason));
    after_removal(draft);
  }
  return draft.take_records();
}

}  // namespace cairn::group
