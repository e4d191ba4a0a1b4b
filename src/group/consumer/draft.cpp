// SPDX-License-Identifier: Apache-2.0
#include "draft.hpp"

#include <map>

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/group/consumer/server_assignor.hpp>

#include "heartbeat_rules.hpp"

namespace cairn::group {
namespace {

/// The sorted indexes into `topics` of those that exist and that the member subscribes to.
std::vector<std::size_t> subscription_indexes(const ConsumerGroup& group,
                                              const MemberProfile& member,
                                              const std::vector<TopicSize>& topics,
                                              const ClusterView& cluster) {
  std::vector<std::size_t> indexes;
  const auto add = [&](const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      const auto topic = cluster.topic(name);
      if (!topic) continue;
      const auto found = std::ranges::lower_bound(topics, topic->id, {}, &TopicSize::id);
      indexes.push_back(static_cast<std::size_t>(found - topics.begin()));
    }
  };
  add(member.topics);
  if (const auto* resolved = group.resolved_regexes().find(member.regex)) add(resolved->topics);
  sort_unique(indexes);
  return indexes;
}

AssignorInput assignor_input(const ConsumerGroup& group, const ClusterView& cluster) {
  AssignorInput input;
  for (const std::string_view name : group.subscribed_topics()) {
    if (const auto topic = cluster.topic(name)) input.topics.push_back(*topic);
  }
  std::ranges::sort(input.topics, {}, &TopicSize::id);
  // Most members subscribe alike, so each distinct subscription is resolved only once.
  std::map<std::tuple<const std::vector<std::string>&, const std::string&>, std::size_t> by_request;
  std::map<std::vector<std::size_t>, std::size_t> by_topics;
  for (const auto& [id, member] : group.members()) {
    const auto [known, is_new] = by_request.try_emplace(std::tie(member.topics, member.regex));
    if (is_new) {
      auto indexes = subscription_indexes(group, member, input.topics, cluster);
      const auto [same, is_distinct] = by_topics.try_emplace(indexes, input.subscriptions.size());
      if (is_distinct) input.subscriptions.push_back(std::move(indexes));
      known->second = same->second;
    }
    input.members.push_back({member.instance_id, known->second, group.target(id)});
  }
  return input;
}

}  // namespace

std::string_view preferred_assignor(const ConsumerGroup& group, const ConsumerConfig& config) {
  const auto votes = [&group](const std::string& name) {
    const std::size_t* count = group.assignors().find(name);
    return count != nullptr ? *count : 0;
  };
  return *std::ranges::max_element(config.assignors, {}, votes);
}

Draft::Draft(std::string id, ConsumerGroup group, const ConsumerConfig& config,
             const ClusterView& cluster, Now now)
    : id_(std::move(id)),
      group_(std::move(group)),
      config_(&config),
      cluster_(&cluster),
      times_(cluster.times_of(id_)),
      now_(now) {}

void Draft::write(ConsumerEntry entry) {
  if (const auto* assignment = std::get_if<AssignmentEntry>(&entry)) {
    ASSERT(!assignment->value || group_.members().contains(assignment->key),
           "only a member has an assignment");
  }
  records_.push_back(consumer_record(id_, entry));
  group_.apply(std::move(entry));
}

// ---- members ----

bool Draft::set_member(const std::string& member_id, MemberProfile profile) {
  const MemberProfile none;
  const MemberProfile* found = group_.members().find(member_id);
  const MemberProfile& old = found != nullptr ? *found : none;
  if (found != nullptr && old == profile) return false;
  const bool changed = old.topics != profile.topics || old.regex != profile.regex;
  const bool is_new = found == nullptr;
  const std::string old_regex = old.regex;
  const std::string_view assignor = preferred_assignor(group_, *config_);
  write(ProfileEntry{member_id, std::move(profile)});
  delete_regex_if_unused(old_regex);
  if (changed && is_new) require_rebalance(member_id, {event_code::member_joined, "it joined"});
  if (changed)
    require_rebalance(member_id, {event_code::subscription_changed, "its subscription changed"});
  if (preferred_assignor(group_, *config_) != assignor) {
    require_rebalance(member_id, {.text = "it requested another assignor"});
  }
  return changed;
}

void Draft::remove_member(const std::string& member_id, RebalanceReason reason) {
  require_rebalance(member_id, std::move(reason));
  const std::string regex = group_.members().find(member_id)->regex;
  write(AssignmentEntry{member_id, std::nullopt});
  write(TargetEntry{member_id, std::nullopt});
  write(ProfileEntry{member_id, std::nullopt});
  delete_regex_if_unused(regex);
}

void Draft::replace_member(const std::string& old_id, const std::string& new_id) {
  const ConsumerGroup before = group_;
  write(AssignmentEntry{old_id, std::nullopt});
  write(TargetEntry{old_id, std::nullopt});
  write(ProfileEntry{old_id, std::nullopt});
  write(ProfileEntry{new_id, *before.members().find(old_id)});
  const PartitionSet* target = before.target(old_id);
  write(TargetEntry{new_id, target != nullptr ? *target : PartitionSet()});
  MemberAssignment assignment = before.assignment(old_id);
  assignment.epoch = assignment.previous_epoch = joining_epoch;
  write(AssignmentEntry{new_id, std::move(assignment)});
}

Result<> Draft::resolve_regex(const std::string& regex, const Caller& caller) {
  TRY(auto topics, cluster_->match(regex, caller));
  const ResolvedRegex* old = group_.resolved_regexes().find(regex);
  if (old != nullptr && old->topics == topics) return {};
  if (topics.empty()) {
    logging::info(
        "group {} subscribes to the regular expression {}, which matches no topic; it must match "
        "a whole topic name, and the client must be authorized to describe the topic",
        id_, regex);
  }
  require_rebalance("", {.text = "the topics that match a regular expression changed"});
  write(RegexEntry{
      regex, ResolvedRegex{std::move(topics), cluster_->topics_offset(), to_timestamp(now_.wall)}});
  return {};
}

void Draft::delete_regex_if_unused(const std::string& regex) {
  if (group_.resolved_regexes().contains(regex) && !group_.regexes().contains(regex)) {
    write(RegexEntry{regex, std::nullopt});
  }
}

// ---- epochs and targets ----

void Draft::require_rebalance(std::string_view member_id, RebalanceReason reason) {
  if (!rebalance_reason_.text.empty()) return;
  rebalance_trigger_ = RebalanceTrigger::of(member_id, group_.members().find(member_id));
  rebalance_reason_ = std::move(reason);
}

/// Kafka's hash differs, so a group that moves between the two raises its epoch once.
std::int64_t Draft::metadata_hash() const {
  std::uint64_t sum = 0;
  for (const std::string_view name : group_.subscribed_topics()) {
    if (const auto topic = cluster_->topic(name)) {
      sum += topic->id.high + (topic->id.low | 1) * static_cast<std::uint64_t>(topic->partitions);
    }
  }
  return static_cast<std::int64_t>(sum);
}

void Draft::raise_epoch(std::string_view requester) {
  if (rebalance_reason_.text.empty() && !checks_topics_) return;
  const std::int64_t hash = metadata_hash();
  if (hash != group_.epoch().metadata_hash) {
    require_rebalance("",
                      {.text = "a subscribed topic was created or deleted, or gained partitions"});
  }
  if (rebalance_reason_.text.empty()) return;
  const std::int32_t epoch = group_.epoch().epoch + 1;
  write(GroupEpochEntry{"", GroupEpoch{epoch, hash}});
  if (group_.has_legacy_topics()) write(LegacyTopicsEntry{});
  // The next member of an empty group does not wait for the assignment interval (KAFKA-20442).
  if (group_.is_empty()) write(TargetEpochEntry{"", TargetEpoch{epoch, 0}});
  const std::string& member = rebalance_trigger_.member;
  logging::info("group {} is rebalancing epoch={} members={} member={} reason={}", id_, epoch,
                group_.members().size(), member.empty() ? requester : member,
                rebalance_reason_.text);
  record_rebalance(cluster_->history(), id_, group_.members().size(),
                   std::exchange(rebalance_trigger_, {}), std::exchange(rebalance_reason_, {}),
                   now_.wall);
}

Milliseconds Draft::until_assignment() const {
  return until_next_assignment(group_.target_epoch().timestamp, times_.assignment_interval, now_);
}

void Draft::assign_if_due() {
  if (!group_.needs_targets() || until_assignment() > Milliseconds(0)) return;
  const ConsumerGroup before = group_;
  const AssignorInput input = assignor_input(before, *cluster_);
  std::vector<PartitionSet> targets =
      preferred_assignor(before, *config_) == "range" ? assign_range(input) : assign_uniform(input);
  ASSERT(targets.size() == before.members().size(), "the assignor returns a target per member");
  std::size_t bytes = 0;
  auto next = targets.begin();
  for (const auto& [member_id, unused] : before.members()) {
    PartitionSet& target = *next++;
    const PartitionSet* old = before.target(member_id);
    if (old != nullptr && *old == target) continue;
    // The target epoch stays, so the next computation writes the remaining targets.
    if (bytes > most_target_bytes_at_once) return;
    write(TargetEntry{member_id, std::move(target)});
    bytes += bytes_in_batch(records_.back());
  }
  write(TargetEpochEntry{"", TargetEpoch{group_.epoch().epoch, to_timestamp(now_.wall)}});
}

}  // namespace cairn::group
