// SPDX-License-Identifier: Apache-2.0
#include "draft.hpp"

#include <map>

#include <cairn/base/log.hpp>
#include <cairn/group/consumer/server_assignor.hpp>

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
    input.members.push_back(
        {member.instance_id, known->second, group.has_target(id) ? &group.target(id) : nullptr});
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

Draft::Draft(const std::string& id, ConsumerGroup group, const ConsumerConfig& config,
             const ClusterView& cluster, Now now)
    : RecordedDraft(id, std::move(group), now),
      config_(&config),
      cluster_(&cluster),
      settings_(cluster.consumer_settings(id)) {}

// ---- members ----

bool Draft::set_member(const std::string& member_id, MemberProfile profile) {
  const MemberProfile none;
  const MemberProfile* found = group().members().find(member_id);
  const MemberProfile& old = found != nullptr ? *found : none;
  if (found != nullptr && old == profile) return false;
  const bool changed = old.topics != profile.topics || old.regex != profile.regex;
  const bool is_new = found == nullptr;
  const std::string old_regex = old.regex;
  const std::string_view assignor = preferred_assignor(group(), *config_);
  write(std::move(profile), member_id);
  delete_regex_if_unused(old_regex);
  if (changed && is_new) require_rebalance(member_id, {event_code::member_joined, "it joined"});
  if (changed)
    require_rebalance(member_id, {event_code::subscription_changed, "its subscription changed"});
  if (preferred_assignor(group(), *config_) != assignor) {
    require_rebalance(member_id, {.text = "it requested another assignor"});
  }
  return changed;
}

void Draft::remove_member(const std::string& member_id, RebalanceReason reason) {
  require_rebalance(member_id, std::move(reason));
  const std::string regex = group().members().find(member_id)->regex;
  RecordedDraft::remove_member(member_id);
  delete_regex_if_unused(regex);
}

Result<std::optional<std::int64_t>> Draft::resolve_regex(const std::string& regex,
                                                         const Caller& caller) {
  TRY(auto match, cluster_->match(regex, caller));
  if (!match) return std::nullopt;
  const std::int64_t offset = match->topics_offset;
  const ResolvedRegex* old = group().resolved_regexes().find(regex);
  if (old != nullptr && old->topics == match->topics) return offset;
  if (match->topics.empty()) {
    logging::info(
        "group {} subscribes to the regular expression {}, which matches no topic; it must match "
        "a whole topic name, and the client must be authorized to describe the topic",
        id(), regex);
  }
  require_rebalance("", {.text = "the topics that match a regular expression changed"});
  write(ResolvedRegex{std::move(match->topics), offset, to_timestamp(now().wall)}, regex);
  return offset;
}

void Draft::delete_regex_if_unused(const std::string& regex) {
  if (group().resolved_regexes().contains(regex) && !group().regexes().contains(regex)) {
    erase<ResolvedRegex>(regex);
  }
}

// ---- epochs and targets ----

void Draft::require_rebalance(std::string_view member_id, RebalanceReason reason) {
  if (!rebalance_reason_.text.empty()) return;
  rebalance_trigger_ = trigger_of(member_id);
  rebalance_reason_ = std::move(reason);
}

/// Kafka's hash differs, so a group that moves between the two raises its epoch once.
std::int64_t Draft::metadata_hash() const {
  std::uint64_t sum = 0;
  for (const std::string_view name : group().subscribed_topics()) {
    if (const auto topic = cluster_->topic(name)) {
      sum += topic->id.high + (topic->id.low | 1) * static_cast<std::uint64_t>(topic->partitions);
    }
  }
  return static_cast<std::int64_t>(sum);
}

void Draft::raise_epoch() {
  if (rebalance_reason_.text.empty() && !checks_topics_) return;
  const std::int64_t hash = metadata_hash();
  if (hash != group().metadata().metadata_hash) {
    require_rebalance("",
                      {.text = "a subscribed topic was created or deleted, or gained partitions"});
  }
  if (rebalance_reason_.text.empty()) return;
  RecordedDraft::raise_epoch({.metadata_hash = hash}, std::exchange(rebalance_trigger_, {}),
                             std::exchange(rebalance_reason_, {}), cluster_->history());
  if (group().has_details()) erase<ConsumerGroup::Details>();
}

void Draft::assign_if_due() {
  if (!is_assignment_due(settings_.assignment_interval)) return;
  const AssignorInput input = assignor_input(group(), *cluster_);
  const bool is_range = preferred_assignor(group(), *config_) == "range";
  set_targets(is_range ? assign_range(input) : assign_uniform(input), to_timestamp(now().wall));
}

}  // namespace cairn::group
