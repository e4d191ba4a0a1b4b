// SPDX-License-Identifier: Apache-2.0
// StreamsGroupHeartbeat: a member joins with its topology, reports its tasks, or leaves.
#include <set>

#include <fmt/ranges.h>

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/group/streams/protocol.hpp>

#include "membership.hpp"

namespace cairn::group {

/// One request in progress.
struct StreamsProtocol::Heartbeat {
  const Caller& caller;
  const Request& request;
  const config::StreamsGroupSettings settings;
  const StreamsGroup before;
  StreamsDraft draft;
  MemberReport<TaskId> report;
  std::shared_ptr<const ConfiguredTopology> configured{};
  bool replaces_member = false;
};

namespace {

using StreamsRequest = StreamsProtocol::Request;
using StreamsResponse = protocol::StreamsGroupHeartbeatResponse;
using TaskDraft = RecordedDraft<StreamsGroup>;

constexpr std::int16_t first_with_missing_tags = 1;

bool has_duplicates(const std::optional<std::vector<StreamsRequest::TaskOffset>>& offsets) {
  if (!offsets) return false;
  std::set<std::pair<std::string_view, std::int32_t>> tasks;
  for (const auto& one : *offsets) tasks.emplace(one.subtopology_id, one.partition);
  return tasks.size() != offsets->size();
}

/// Null if the request is well-formed.
const char* why_malformed(const StreamsRequest& request) {
  if (is_blank(request.member_id)) return "MemberId is empty.";
  if (const char* why = why_malformed_membership(request)) return why;
  const auto& active = request.active_tasks;
  if (!active != !request.standby_tasks || !active != !request.warmup_tasks) {
    return "ActiveTasks, StandbyTasks and WarmupTasks must be all null or all present.";
  }
  if (has_duplicates(request.task_offsets) || has_duplicates(request.task_end_offsets)) {
    return "TaskOffsets or TaskEndOffsets has a task twice.";
  }
  if (request.member_epoch != joining_epoch) {
    return request.topology ? "Only a join may have a Topology." : nullptr;
  }
  if (!active || !active->empty() || !request.standby_tasks->empty() ||
      !request.warmup_tasks->empty()) {
    return "A join requires empty lists of tasks.";
  }
  return request.topology ? nullptr : "A join requires a Topology.";
}

std::optional<Tasks> owned_tasks(const StreamsRequest& request) {
  if (!request.active_tasks) return std::nullopt;
  Tasks tasks;
  add_task_rows(tasks, *request.active_tasks, Role::active);
  add_task_rows(tasks, required(request.standby_tasks), Role::standby);
  add_task_rows(tasks, required(request.warmup_tasks), Role::warmup);
  return tasks;
}

/// Null fields of a heartbeat mean "unchanged".
StreamsGroup::Profile updated_profile(const StreamsGroup::Profile* old, const Caller& caller,
                                      const StreamsRequest& request) {
  StreamsGroup::Profile profile =
      old ? *old : StreamsGroup::Profile{.instance_id = std::nullopt, .rack_id = std::nullopt};
  if (request.instance_id) profile.instance_id = request.instance_id;
  if (request.rack_id) profile.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) {
    profile.rebalance_timeout_ms = request.rebalance_timeout_ms;
  }
  if (request.topology) profile.topology_epoch = request.topology->epoch;
  if (request.process_id) profile.process_id = *request.process_id;
  if (request.member_epoch == joining_epoch) profile.user_endpoint.reset();
  if (const auto& endpoint = request.user_endpoint) {
    profile.user_endpoint = {.host = endpoint->host, .port = endpoint->port};
  }
  if (request.client_tags) {
    profile.client_tags.clear();
    for (const auto& tag : *request.client_tags) {
      profile.client_tags.push_back({.key = tag.key, .value = tag.value});
    }
    std::ranges::sort(profile.client_tags, {}, &StreamsGroup::Profile::KeyValue::key);
  }
  profile.client_id = caller.client_id;
  profile.client_host = "/" + caller.client_host;
  return profile;
}

/// Returns the reason for a rebalance; null if there is none. A static member keeps its tasks when
/// it restarts, unless its place in the application changed.
const char* update_streams_member(TaskDraft& draft, const Caller& caller,
                                  const StreamsRequest& request) {
  const StreamsGroup group = draft.group();
  const StreamsGroup::Profile* const old = group.members().find(request.member_id);
  const StreamsGroup::Profile next = updated_profile(old, caller, request);
  if (old && *old == next) return nullptr;
  draft.write(next, request.member_id);
  if (!old) return "it joined";
  const auto placement = [](const StreamsGroup::Profile& of) {
    return std::tie(of.topology_epoch, of.rack_id, of.process_id, of.client_tags, of.user_endpoint);
  };
  return next.instance_id && placement(*old) == placement(next) ? nullptr : "its metadata changed";
}

bool task_exists(const ConfiguredTopology& configured, const std::string& subtopology,
                 std::int32_t partition) {
  const auto part = configured.subtopologies.find(subtopology);
  return part != configured.subtopologies.end() && partition >= 0 && partition < part->second.tasks;
}

Result<> check_owned(const Tasks& owned, const ConfiguredTopology& configured) {
  for (const auto& [task, use] : owned) {
    if (task_exists(configured, task.subtopology, task.partition)) continue;
    return fail(
        ErrorCode::invalid_request, "the task does not exist",
        fmt::format("The topology has no task {:.250}_{}.", task.subtopology, task.partition));
  }
  return {};
}

/// The group's record as it should be, without a new epoch.
StreamsGroup::Metadata current_metadata(const StreamsGroup& group,
                                        const ConfiguredTopology& configured,
                                        const config::StreamsGroupSettings& settings) {
  StreamsGroup::Metadata metadata = group.metadata();
  metadata.metadata_hash = configured.metadata_hash;
  metadata.validated_topology_epoch = configured.problem ? -1 : group.topology().epoch;
  auto& configs = metadata.last_assignment_configs.emplace();
  configs.push_back(
      {.key = "num.standby.replicas", .value = fmt::to_string(settings.standby_replicas)});
  if (!settings.rack_aware_tags.empty()) {
    configs.push_back({.key = "rack.aware.assignment.tags",
                       .value = fmt::to_string(fmt::join(settings.rack_aware_tags, ","))});
  }
  return metadata;
}

std::vector<StreamsResponse::TopicPartition> partitions_of_tasks(
    const Tasks& tasks, Role role, const ConfiguredTopology& topology) {
  const auto rows = to_task_rows<StreamsResponse::TaskIds>(tasks, role);
  std::vector<StreamsResponse::TopicPartition> partitions;
  for (const auto& row : rows) {
    const auto part = topology.subtopologies.find(row.subtopology_id);
    if (part == topology.subtopologies.end()) continue;
    for (const auto& [topic, count] : part->second.sources) {
      partitions.push_back({.topic = topic, .partitions = row.partitions});
      std::erase_if(partitions.back().partitions, [count](auto index) { return index >= count; });
    }
  }
  return partitions;
}

/// For interactive queries.
std::vector<StreamsResponse::EndpointToPartitions> endpoints_of(
    const StreamsGroup& group, const ConfiguredTopology& topology) {
  std::vector<StreamsResponse::EndpointToPartitions> endpoints;
  for (const auto& [id, profile] : group.members()) {
    if (!profile.user_endpoint) continue;
    const Tasks& tasks = group.assignment(id).assigned;
    endpoints.push_back(
        {.user_endpoint = {.host = profile.user_endpoint->host,
                           .port = profile.user_endpoint->port},
         .active_partitions = partitions_of_tasks(tasks, Role::active, topology),
         .standby_partitions = partitions_of_tasks(tasks, Role::standby, topology)});
  }
  return endpoints;
}

std::optional<StatusEntry> missing_tags(const StreamsGroup::Profile& member,
                                        std::vector<std::string> required) {
  for (const auto& tag : member.client_tags) std::erase(required, tag.key);
  if (required.empty()) return std::nullopt;
  return status_entry(StreamsStatus::missing_client_tags,
                      fmt::format("The member lacks these tags of "
                                  "streams.rack.aware.assignment.tags: {}. Set client.tag.NAME.",
                                  fmt::join(required, ", ")));
}

}  // namespace

Result<> StreamsProtocol::check(const Request& request) {
  if (const char* why = why_malformed(request)) return fail(ErrorCode::invalid_request, why);
  return request.topology ? check_topology(stored_topology(*request.topology)) : Result<>();
}

Decision StreamsProtocol::heartbeat(RequestId id, const Caller& caller, const Request& request,
                                    const Group* found, Now now) {
  const StreamsGroup* const known = std::get_if<StreamsGroup>(found);
  if (!known && (found || request.member_epoch != joining_epoch)) {
    return rejection(id, no_such_group(request.group_id, "streams", found != nullptr).error());
  }
  const StreamsGroup group = known ? *known : StreamsGroup();
  Heartbeat beat{caller,
                 request,
                 cluster_->streams_settings(request.group_id),
                 group,
                 StreamsDraft(request.group_id, group, now),
                 {.owned = owned_tasks(request)}};
  auto reply = request.member_epoch < joining_epoch ? leave(beat) : decide(beat);
  return reply ? beat.draft.finish(id, *std::move(reply)) : rejection(id, reply.error());
}

Result<StreamsHeartbeat> StreamsProtocol::decide(Heartbeat& beat) {
  StreamsDraft& draft = beat.draft;
  const Request& request = beat.request;
  const config::MembershipSettings& membership = beat.settings.membership;
  if (request.member_epoch == joining_epoch) {
    TRY(check_size(draft.group(), request.member_id, request.instance_id, "streams",
                   membership.max_size));
  }
  TRY(beat.replaces_member, admit_member(draft, request.member_id, request, beat.report.owned));
  const bool is_new = !draft.group().members().contains(request.member_id);
  const char* reason = update_streams_member(draft, beat.caller, request);
  TRY(configure(beat));
  if (beat.report.owned && !beat.configured->problem) {
    TRY(check_owned(*beat.report.owned, *beat.configured));
  }
  note_report(beat);
  auto metadata = current_metadata(draft.group(), *beat.configured, beat.settings);
  if (reason || metadata != draft.group().metadata()) {
    draft.raise_epoch(std::move(metadata), draft.trigger_of(request.member_id),
                      {is_new ? event_code::member_joined : event_code::metadata_changed,
                       reason ? reason : "the topology's topics or the group's settings changed"},
                      cluster_->history());
  }
  const bool is_delayed = draft.now().instant < soft_[draft.id()].delayed_until;
  if (!is_delayed && draft.is_assignment_due(membership.assignment_interval)) {
    assign(draft, beat.settings);
  }
  TRY(advance_assignment(draft, deadlines_, request.member_id, beat.report,
                         membership.session_timeout));
  return respond(beat);
}

/// Stores the first topology, and compares the group's topology with the cluster's topics.
Result<> StreamsProtocol::configure(Heartbeat& beat) const {
  const StreamsGroup& group = beat.draft.group();
  const bool is_new = !group.has_details();
  if (beat.request.topology) {
    Topology topology = stored_topology(*beat.request.topology);
    if (is_new) {
      beat.draft.write(std::move(topology));
    } else if (topology.epoch >= group.topology().epoch &&
               !is_same_topology(std::move(topology), group.topology())) {
      return fail(ErrorCode::invalid_request,
                  "The topology differs from the group's, and cannot be updated. Use a new "
                  "application.id, or stop all instances and delete the group.");
    }
  }
  const auto soft = soft_.find(beat.draft.id());
  if (!is_new && soft != soft_.end() && soft->second.configured &&
      soft->second.topics_offset == cluster_->topics_offset()) {
    beat.configured = soft->second.configured;
    return {};
  }
  TRY(auto configured, configure_topology(group.topology(), *cluster_));
  beat.configured = std::make_shared<const ConfiguredTopology>(std::move(configured));
  return {};
}

void StreamsProtocol::note_report(Heartbeat& beat) {
  const Request& request = beat.request;
  SoftState& soft = soft_[beat.draft.id()];
  soft.configured = beat.configured;
  soft.topics_offset = cluster_->topics_offset();
  const Instant now = beat.draft.now().instant;
  if (beat.before.is_empty() && now >= soft.delayed_until) {
    soft.delayed_until = now + beat.settings.initial_rebalance_delay;
  }
  if (request.shutdown_application && !soft.shutdown_requester) {
    soft.shutdown_requester = request.member_id;
  }
  // Only offsets of tasks that exist are kept, which bounds their number.
  const auto keep = [&](const auto& reported, std::vector<Request::TaskOffset>& kept) {
    kept = reported;
    std::erase_if(kept, [&](const Request::TaskOffset& one) {
      return !task_exists(*beat.configured, one.subtopology_id, one.partition);
    });
  };
  if (request.task_offsets) keep(*request.task_offsets, soft.offsets[request.member_id].positions);
  if (request.task_end_offsets)
    keep(*request.task_end_offsets, soft.offsets[request.member_id].ends);
}

StreamsHeartbeat StreamsProtocol::respond(Heartbeat& beat) {
  const Request& request = beat.request;
  const StreamsGroup& group = beat.draft.group();
  const StreamsGroup::Profile& profile = *group.members().find(request.member_id);
  const StreamsGroup::Assignment& old = beat.before.assignment(request.member_id);
  const StreamsGroup::Assignment& next = group.assignment(request.member_id);
  SoftState& soft = soft_[beat.draft.id()];
  const auto in_ms = [](Milliseconds time) { return static_cast<std::int32_t>(time.count()); };
  StreamsHeartbeat reply{
      .response = {.member_id = request.member_id,
                   .member_epoch = next.epoch,
                   .heartbeat_interval_ms = in_ms(heartbeat_interval(beat)),
                   .task_offset_interval_ms = in_ms(beat.settings.task_offset_interval),
                   .acceptable_recovery_lag = beat.settings.acceptable_recovery_lag},
      .missing_topics = beat.configured->missing_topics,
      .interval_after_failure_ms = in_ms(beat.settings.membership.heartbeat_interval)};
  StreamsResponse& response = reply.response;

  const bool changed = !are_alike(old.assigned, next.assigned);
  // A client reports its tasks again after a lost response, which may have had new ones.
  const bool is_behind =
      request.member_epoch != old.epoch ||
      (beat.report.owned && !changed && !are_alike(*beat.report.owned, next.assigned));
  if (request.member_epoch == joining_epoch || changed || (is_behind && !MUTANT("G6"))) {
    set_tasks<StreamsResponse::TaskIds>(response, next.assigned);
  }
  const StreamsGroup::Profile* const old_profile = beat.before.members().find(request.member_id);
  const bool has_moved = old_profile ? old_profile->user_endpoint != profile.user_endpoint
                                     : profile.user_endpoint || beat.replaces_member;
  if (has_moved || (changed && profile.user_endpoint)) ++soft.endpoint_epoch;
  response.endpoint_information_epoch = soft.endpoint_epoch;
  if (soft.endpoint_epoch != request.endpoint_information_epoch) {
    response.partitions_by_user_endpoint = endpoints_of(group, *beat.configured);
  }

  std::vector<StatusEntry>& status = required(response.status);
  if (profile.topology_epoch < group.topology().epoch) {
    status.push_back(
        status_entry(StreamsStatus::stale_topology,
                     fmt::format("The member has topology epoch {}, and the group has {}.",
                                 profile.topology_epoch, group.topology().epoch)));
  }
  if (group.needs_targets()) {
    const bool is_initial = beat.draft.now().instant < soft.delayed_until;
    status.push_back(status_entry(
        StreamsStatus::assignment_delayed,
        fmt::format("The assignment waits for streams.{}.",
                    is_initial ? "initial.rebalance.delay.ms" : "assignment.interval.ms")));
  }
  if (beat.configured->problem) status.push_back(required(beat.configured->problem));
  if (soft.shutdown_requester) {
    status.push_back(status_entry(
        StreamsStatus::shutdown_application,
        fmt::format("The member {:.250} has failed and requests that the application shuts down.",
                    *soft.shutdown_requester)));
  }
  // Older clients fail on a status that they do not know (KAFKA-20744).
  auto tags = missing_tags(profile, beat.settings.rack_aware_tags);
  if (tags && beat.caller.version >= first_with_missing_tags) status.push_back(*std::move(tags));
  return reply;
}

/// The client logs each response that has a status, so a member that must wait is told to return
/// when the wait is over.
Milliseconds StreamsProtocol::heartbeat_interval(const Heartbeat& beat) {
  const config::MembershipSettings& membership = beat.settings.membership;
  const Milliseconds configured = membership.heartbeat_interval;
  const StreamsGroup& group = beat.draft.group();
  SoftState& soft = soft_[beat.draft.id()];
  if (!fast_rebalance_) return configured;
  if (!beat.configured->missing_topics.empty()) return fast_interval(membership, Pace::rebalancing);
  if (beat.configured->problem) return configured;
  if (group.needs_targets()) {
    const Duration delay = soft.delayed_until - beat.draft.now().instant;
    const Milliseconds wait = std::max({std::chrono::ceil<Milliseconds>(delay),
                                        beat.draft.until_assignment(membership.assignment_interval),
                                        interval_in_rebalance});
    return std::min(configured, wait);
  }
  soft.is_large = is_large_group(group.members().size(), soft.is_large);
  if (group.assignment(beat.request.member_id).state != MemberState::stable) {
    return fast_interval(membership, Pace::rebalancing);
  }
  return fast_interval(membership, soft.is_large ? Pace::large_group : Pace::small_group);
}

Result<StreamsHeartbeat> StreamsProtocol::leave(Heartbeat& beat) {
  const Request& request = beat.request;
  StreamsDraft& draft = beat.draft;
  TRY(draft.group().validate(request.member_id, request.instance_id));
  auto& requester = soft_[draft.id()].shutdown_requester;
  if (request.shutdown_application && !requester) requester = request.member_id;
  if (request.member_epoch == leaving_epoch) {
    remove_member(draft, request.member_id, {event_code::member_left, "it left"});
  } else {
    reserve_for_successor(draft, request.member_id);
  }
  return StreamsHeartbeat{
      .response = {.member_id = request.member_id, .member_epoch = request.member_epoch}};
}

}  // namespace cairn::group
