// SPDX-License-Identifier: Apache-2.0
// The membership of share groups: heartbeats, assignments, session timeouts and descriptions.
#include <set>

#include <cairn/base/assert.hpp>
#include <cairn/group/share/assignor.hpp>
#include <cairn/group/share/protocol.hpp>

#include "membership.hpp"

namespace cairn::group {
namespace {

Result<> admit_share_member(const ShareGroup& group, const ShareProtocol::Request& request,
                            std::int32_t max_size) {
  const std::int32_t epoch = request.member_epoch;
  if (epoch >= joining_epoch) {
    TRY(check_size(group, request.member_id, std::nullopt, "share", max_size));
  }
  if (epoch == joining_epoch) return {};
  if (!group.members().contains(request.member_id)) return unknown_member();
  if (epoch == leaving_epoch) return {};
  const ShareGroup::Assignment& current = group.assignment(request.member_id);
  return check_epoch(current.member_epoch, current.previous_member_epoch, epoch);
}

/// Returns whether the member is new or its subscription changed.
bool update_share_member(RecordedDraft<ShareGroup>& draft, const Caller& caller,
                         const ShareProtocol::Request& request) {
  const ShareGroup::Profile* const old = draft.group().members().find(request.member_id);
  ShareGroup::Profile profile = old ? *old : ShareGroup::Profile{.rack_id = std::nullopt};
  if (request.rack_id) profile.rack_id = request.rack_id;
  if (request.subscribed_topic_names) {
    profile.subscribed_topic_names = *request.subscribed_topic_names;
    sort_unique(profile.subscribed_topic_names);
  }
  profile.client_id = caller.client_id;
  profile.client_host = "/" + caller.client_host;
  const bool changed = !old || old->subscribed_topic_names != profile.subscribed_topic_names;
  if (!old || *old != profile) draft.write(std::move(profile), request.member_id);
  return changed;
}

Milliseconds share_heartbeat_interval(const config::ShareGroupSettings& settings, bool waits) {
  if (!settings.is_fair) return settings.membership.heartbeat_interval;
  return fast_interval(settings.membership, waits ? Pace::rebalancing : Pace::small_group);
}

}  // namespace

Result<> ShareProtocol::check(const Request& request) {
  const auto malformed = [](const char* why) { return fail(ErrorCode::invalid_request, why); };
  if (is_blank(request.member_id)) return malformed("MemberId is empty.");
  if (is_blank(request.group_id)) return malformed("GroupId is empty.");
  if (request.rack_id && is_blank(*request.rack_id)) return malformed("RackId is empty.");
  if (request.member_epoch < leaving_epoch) return malformed("MemberEpoch is below -1.");
  const auto& topics = request.subscribed_topic_names;
  if (request.member_epoch == joining_epoch && (!topics || topics->empty())) {
    return malformed("A join requires SubscribedTopicNames.");
  }
  return {};
}

Decision ShareProtocol::heartbeat(RequestId id, const Caller& caller, const Request& request,
                                  const Group* found, Now now) {
  const ShareGroup* const group = std::get_if<ShareGroup>(found);
  if (!group && (found || request.member_epoch != joining_epoch)) {
    return rejection(id, no_such_group(request.group_id, "share", found != nullptr).error());
  }
  ShareDraft draft(request.group_id, group ? *group : ShareGroup(), now);
  auto reply = heartbeat(draft, caller, request);
  return reply ? draft.finish(id, *std::move(reply)) : rejection(id, reply.error());
}

Result<ShareHeartbeat> ShareProtocol::heartbeat(ShareDraft& draft, const Caller& caller,
                                                const Request& request) {
  const config::ShareGroupSettings settings = cluster_->share_settings(draft.id());
  const std::string& member_id = request.member_id;
  TRY(admit_share_member(draft.group(), request, settings.membership.max_size));
  ShareHeartbeat reply{.response = {.member_id = member_id, .member_epoch = leaving_epoch}};
  if (request.member_epoch == leaving_epoch) {
    remove_member(draft, member_id, {event_code::member_left, "it left"});
    return reply;
  }
  const ShareGroup before = draft.group();
  const bool changed = update_share_member(draft, caller, request);
  Checks& checks = checks_[draft.id()];
  const std::int64_t offset = cluster_->topics_offset();
  if (std::exchange(checks.topics_offset, offset) != offset || changed || checks.awaits_state) {
    const std::int64_t hash = metadata_hash(draft.group());
    if (changed || hash != draft.group().metadata().metadata_hash) {
      const bool is_new = !before.members().contains(member_id);
      RebalanceReason reason{.text = "the subscribed partitions changed or were initialized"};
      if (changed) reason = {event_code::subscription_changed, "its subscription changed"};
      if (is_new) reason = {event_code::member_joined, "it joined"};
      draft.raise_epoch({.metadata_hash = hash}, draft.trigger_of(member_id), std::move(reason),
                        cluster_->history());
    }
    reply.work = begin_initialization(draft);
  }
  if (draft.is_assignment_due(settings.membership.assignment_interval)) assign(draft, settings);
  advance_member(draft, member_id, changed);
  arm_session(deadlines_, draft, member_id, settings.membership.session_timeout);

  const ShareGroup::Assignment& current = draft.group().assignment(member_id);
  ASSERT(current.member_epoch == draft.group().target_epoch().assignment_epoch,
         "a share member has nothing to release, so it takes the target epoch at once");
  const bool waits = checks.awaits_state || draft.group().needs_targets();
  auto& response = reply.response;
  response.member_epoch = current.member_epoch;
  response.heartbeat_interval_ms =
      static_cast<std::int32_t>(share_heartbeat_interval(settings, waits).count());
  const ShareGroup::Assignment& old = before.assignment(member_id);
  if (request.subscribed_topic_names || request.member_epoch != old.member_epoch ||
      (&old != &current && old.assigned_partitions != current.assigned_partitions)) {
    response.assignment = {.topic_partitions =
                               to_rows<protocol::ShareGroupHeartbeatResponse::TopicPartitions>(
                                   from_rows(current.assigned_partitions))};
  }
  return reply;
}

void ShareProtocol::remove_member(ShareDraft& draft, const std::string& member_id,
                                  RebalanceReason reason) {
  RebalanceTrigger trigger = draft.trigger_of(member_id);
  draft.remove_member(member_id);
  draft.raise_epoch({.metadata_hash = metadata_hash(draft.group())}, std::move(trigger),
                    std::move(reason), cluster_->history());
}

void ShareProtocol::assign(ShareDraft& draft, const config::ShareGroupSettings& settings) const {
  const ShareGroup group = draft.group();
  std::map<std::string_view, std::vector<std::size_t>> subscribers;
  std::vector<PartitionSet> current;
  for (const auto& [id, member] : group.members()) {
    for (const std::string& topic : member.subscribed_topic_names) {
      subscribers[topic].push_back(current.size());
    }
    current.push_back(from_rows(group.target(id).topic_partitions));
  }
  std::map<std::vector<std::size_t>, PartitionSet> by_subscribers;
  for (const auto& [topic, partitions] : assignable(group)) {
    if (partitions.empty()) continue;
    PartitionSet& pooled = by_subscribers[subscribers[topic]];
    pooled.insert(pooled.end(), partitions.begin(), partitions.end());
  }
  std::vector<SharePool> pools;
  for (auto& [indexes, pooled] : by_subscribers) pools.push_back({std::move(pooled), indexes});
  std::vector<ShareGroup::Target> targets;
  const Sharing sharing = settings.is_fair ? Sharing::fair : Sharing::least;
  for (const PartitionSet& target : assign_shares(pools, current, sharing)) {
    targets.push_back({.topic_partitions = to_rows<ShareGroup::Target::TopicPartition>(target)});
  }
  // A new group gets its partitions as soon as they are initialized. In a small group the assignor
  // is cheap, and the first member must not drain a backlog while the others wait for the interval.
  constexpr std::size_t most_members_without_interval = 32;
  const bool allows_next =
      settings.is_fair && (pools.empty() || current.size() < most_members_without_interval);
  draft.set_targets(std::move(targets), allows_next ? 0 : to_timestamp(draft.now().wall));
}

void ShareProtocol::advance_member(ShareDraft& draft, const std::string& member_id,
                                   bool has_changed) const {
  const ShareGroup& group = draft.group();
  const ShareGroup::Assignment& current = group.assignment(member_id);
  const std::int32_t epoch = group.target_epoch().assignment_epoch;
  if (current.member_epoch == epoch && !has_changed) return;
  const auto& names = group.members().find(member_id)->subscribed_topic_names;
  const std::set<std::string_view> topics(names.begin(), names.end());
  ShareGroup::Assignment next{.member_epoch = epoch, .previous_member_epoch = current.member_epoch};
  for (const auto& row : group.target(member_id).topic_partitions) {
    if (!topics.contains(cluster_->name_of(row.topic_id))) continue;
    next.assigned_partitions.push_back({.topic_id = row.topic_id, .partitions = row.partitions});
  }
  draft.write(std::move(next), member_id);
}

Decision ShareProtocol::describe(RequestId id, const std::string& group_id,
                                 const Group* found) const {
  using Response = protocol::ShareGroupDescribeResponse;
  const ShareGroup* const group = std::get_if<ShareGroup>(found);
  if (!group) return rejection(id, no_such_group(group_id, "share", found != nullptr).error());
  Response::DescribedGroup to{.group_id = group_id,
                              .group_state = std::string(group->state()),
                              .group_epoch = group->epoch(),
                              .assignment_epoch = group->target_epoch().assignment_epoch,
                              .assignor_name = "simple"};
  for (const auto& [member_id, profile] : group->members()) {
    const ShareGroup::Assignment& current = group->assignment(member_id);
    auto rows = to_rows<Response::TopicPartitions>(from_rows(current.assigned_partitions));
    for (auto& row : rows) row.topic_name = cluster_->name_of(row.topic_id);
    std::erase_if(rows, [](const auto& row) { return row.topic_name.empty(); });
    to.members.push_back({.member_id = member_id,
                          .rack_id = profile.rack_id,
                          .member_epoch = current.member_epoch,
                          .client_id = profile.client_id,
                          .client_host = profile.client_host,
                          .subscribed_topic_names = profile.subscribed_topic_names,
                          .assignment = {.topic_partitions = std::move(rows)}});
  }
  Decision out;
  out.answer(id, std::move(to), When::once_committed);
  return out;
}

// ---- deadlines ----

void ShareProtocol::start_timers(const std::string& id, const ShareGroup& group, Now now) {
  const config::ShareGroupSettings settings = cluster_->share_settings(id);
  start_member_timers(deadlines_, ShareDraft(id, group, now), settings.membership.session_timeout);
  // The previous coordinator may still be deleting state.
  if (!group.details().deleting_topics.empty()) {
    checks_[id].busy_until = now.instant + settings.initialize_retry_interval;
  }
}

void ShareProtocol::refused() {
  for (auto& [id, checks] : checks_) checks.topics_offset.reset();
}

std::vector<machine::Record> ShareProtocol::expire(const DeadlineKey& due, const Group* found,
                                                   Now now) {
  const ShareGroup* const group = std::get_if<ShareGroup>(found);
  auto reason = group ? take_expiry(deadlines_, due, *group, now) : std::nullopt;
  if (!reason) return {};
  ShareDraft draft(due.group, *group, now);
  remove_member(draft, due.member, *std::move(reason));
  return draft.take_records();
}

}  // namespace cairn::group
