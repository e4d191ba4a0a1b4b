// SPDX-License-Identifier: Apache-2.0
// The assignments, deadlines and descriptions of streams groups.
#include <cairn/group/streams/assignor.hpp>
#include <cairn/group/streams/protocol.hpp>

#include "membership.hpp"

namespace cairn::group {
namespace {

using StreamsDescription = protocol::StreamsGroupDescribeResponse;

std::vector<StreamsDescription::TopicInfo> described_topics(
    const std::vector<Topology::TopicInfo>& topics, const ConfiguredTopology* ready) {
  std::vector<StreamsDescription::TopicInfo> described;
  for (const auto& topic : topics) {
    described.push_back(
        {.name = topic.name,
         .partitions = ready ? ready->internal_partitions.at(topic.name) : topic.partitions,
         .replication_factor = topic.replication_factor});
    for (const auto& config : topic.topic_configs) {
      described.back().topic_configs.push_back({.key = config.key, .value = config.value});
    }
  }
  std::ranges::sort(described, {}, &StreamsDescription::TopicInfo::name);
  return described;
}

/// The partition counts of internal topics are shown once the topology is ready.
StreamsDescription::Topology described_topology(const Topology& topology,
                                                const ClusterView& cluster) {
  const auto configured = configure_topology(topology, cluster);
  const ConfiguredTopology* ready = configured && !configured->problem ? &*configured : nullptr;
  std::vector<StreamsDescription::Subtopology> parts;
  for (const auto& part : topology.subtopologies) {
    parts.push_back(
        {.subtopology_id = part.subtopology_id,
         .source_topics = part.source_topics,
         .repartition_sink_topics = part.repartition_sink_topics,
         .state_changelog_topics = described_topics(part.state_changelog_topics, ready),
         .repartition_source_topics = described_topics(part.repartition_source_topics, ready)});
    sort_unique(parts.back().source_topics);
    sort_unique(parts.back().repartition_sink_topics);
  }
  std::ranges::sort(parts, {}, &StreamsDescription::Subtopology::subtopology_id);
  return {.epoch = topology.epoch, .subtopologies = std::move(parts)};
}

StreamsDescription::Member described_member(const StreamsGroup& group, const std::string& id,
                                            const StreamsGroup::Profile& profile) {
  StreamsDescription::Member member{.member_id = id,
                                    .member_epoch = group.assignment(id).epoch,
                                    .instance_id = profile.instance_id,
                                    .rack_id = profile.rack_id,
                                    .client_id = profile.client_id,
                                    .client_host = profile.client_host,
                                    .topology_epoch = profile.topology_epoch,
                                    .process_id = profile.process_id};
  if (const auto& endpoint = profile.user_endpoint) {
    member.user_endpoint = {.host = endpoint->host, .port = endpoint->port};
  }
  for (const auto& tag : profile.client_tags) {
    member.client_tags.push_back({.key = tag.key, .value = tag.value});
  }
  set_tasks<StreamsDescription::TaskIds>(member.assignment, group.assignment(id).assigned);
  set_tasks<StreamsDescription::TaskIds>(member.target_assignment, group.target(id));
  return member;
}

std::vector<StreamsDescription::TaskOffset> described_offsets(const auto& reported) {
  std::vector<StreamsDescription::TaskOffset> offsets;
  for (const auto& one : reported) {
    offsets.push_back(
        {.subtopology_id = one.subtopology_id, .partition = one.partition, .offset = one.offset});
  }
  return offsets;
}

}  // namespace

Decision StreamsProtocol::describe(RequestId id, const std::string& group_id,
                                   const Group* found) const {
  const StreamsGroup* const group = std::get_if<StreamsGroup>(found);
  if (!group) return rejection(id, no_such_group(group_id, "streams", found != nullptr).error());
  StreamsDescription::DescribedGroup to{
      .group_id = group_id,
      .group_state = std::string(group->state()),
      .group_epoch = group->epoch(),
      .assignment_epoch = group->target_epoch().assignment_epoch,
      .topology = described_topology(group->topology(), *cluster_),
      .assignor_name = "sticky"};
  const auto soft = soft_.find(group_id);
  for (const auto& [member_id, profile] : group->members()) {
    auto& member = to.members.emplace_back(described_member(*group, member_id, profile));
    if (soft == soft_.end() || !soft->second.offsets.contains(member_id)) continue;
    const ReportedOffsets& reported = soft->second.offsets.at(member_id);
    member.task_offsets = described_offsets(reported.positions);
    member.task_end_offsets = described_offsets(reported.ends);
  }
  Decision out;
  out.answer(id, std::move(to), When::once_committed);
  return out;
}

/// While the topology is not ready, all targets are empty.
void StreamsProtocol::assign(StreamsDraft& draft, const config::StreamsGroupSettings& settings) {
  const StreamsGroup& group = draft.group();
  SoftState& soft = soft_[draft.id()];
  if (soft.configured->problem) {
    return draft.set_targets(std::vector<Tasks>(group.members().size()),
                             fast_rebalance_ ? 0 : to_timestamp(draft.now().wall));
  }
  std::vector<TaskAssignee> members;
  for (const auto& [id, profile] : group.members()) {
    TaskAssignee member{.process = profile.process_id, .target = group.target(id)};
    for (const std::string& key : settings.rack_aware_tags) {
      const auto tag = std::ranges::find(profile.client_tags, key, [](auto& t) { return t.key; });
      member.tags.push_back(tag != profile.client_tags.end() ? tag->value : "");
    }
    if (const auto reported = soft.offsets.find(id); reported != soft.offsets.end()) {
      for (const auto& one : reported->second.positions) {
        member.on_disk.insert({one.subtopology_id, one.partition});
      }
    }
    members.push_back(std::move(member));
  }
  draft.set_targets(assign_tasks(*soft.configured, members, settings.standby_replicas),
                    to_timestamp(draft.now().wall));
}

void StreamsProtocol::remove_member(StreamsDraft& draft, const std::string& member_id,
                                    RebalanceReason reason) {
  SoftState& soft = soft_[draft.id()];
  if (draft.group().members().find(member_id)->user_endpoint) ++soft.endpoint_epoch;
  RebalanceTrigger trigger = draft.trigger_of(member_id);
  draft.remove_member(member_id);
  draft.raise_epoch(draft.group().metadata(), std::move(trigger), std::move(reason),
                    cluster_->history());
  if (draft.group().is_empty()) soft.shutdown_requester.reset();
}

// ---- deadlines ----

void StreamsProtocol::start_timers(const std::string& id, const StreamsGroup& group, Now now) {
  const Milliseconds session_timeout = cluster_->streams_settings(id).membership.session_timeout;
  start_member_timers(deadlines_, StreamsDraft(id, group, now), session_timeout);
  for (const auto& [member_id, profile] : group.members()) {
    // The epoch is not stored, and must differ from the one that members have from before.
    constexpr std::int64_t epochs = 1 << 30;
    if (profile.user_endpoint) {
      soft_[id].endpoint_epoch = static_cast<std::int32_t>(to_timestamp(now.wall) % epochs);
    }
  }
}

void StreamsProtocol::forget_member(const std::string& id, const std::string& member_id) {
  cancel_member(deadlines_, id, member_id);
  if (const auto soft = soft_.find(id); soft != soft_.end()) soft->second.offsets.erase(member_id);
}

std::vector<machine::Record> StreamsProtocol::expire(const DeadlineKey& due, const Group* found,
                                                     Now now) {
  const StreamsGroup* const group = std::get_if<StreamsGroup>(found);
  auto reason = group ? take_expiry(deadlines_, due, *group, now) : std::nullopt;
  if (!reason) return {};
  StreamsDraft draft(due.group, *group, now);
  remove_member(draft, due.member, *std::move(reason));
  return draft.take_records();
}

}  // namespace cairn::group
