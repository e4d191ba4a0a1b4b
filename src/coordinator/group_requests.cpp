// SPDX-License-Identifier: Apache-2.0
// The requests of a GroupCoordinator: to the group's actor and back, errors put into the answer's
// own words.
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/group/offset_commits.hpp>
#include <cairn/partition/leadership_check.hpp>

namespace cairn::coordinator {
namespace {

using group::GroupMachine;
using Machine = GroupMachine;
using GroupActor = Actor<GroupMachine>;

/// A request is read when its turn comes and once more if it fails: it is shared, never copied.
template <class Request>
std::shared_ptr<const Request> shared(Request&& request) {
  return std::make_shared<const Request>(std::move(request));
}

/// Or an answer with nothing but the error.
template <class Response>
Response answer_of(Result<Response> reply) {
  if (reply) return *std::move(reply);
  Response refused;
  refused.error_code = reply.error().code;
  return refused;
}

template <class Question>
Result<std::invoke_result_t<Question&, const Machine&>> ask(
    const Result<std::shared_ptr<GroupActor>>& actor, Question question) {
  if (!actor) return std::unexpected(actor.error());
  return (*actor)->ask(std::move(question));
}

Machine::FetchedGroup fetch_refused(const std::string& group, ErrorCode why) {
  Machine::FetchedGroup refused;
  refused.group_id = group;
  refused.error_code = coordinator_error(why);
  // Java consumers older than 3.9 give up at COORDINATOR_NOT_AVAILABLE here.
  if (refused.error_code == ErrorCode::coordinator_not_available) {
    refused.error_code = ErrorCode::not_coordinator;
  }
  return refused;
}

bool ends_membership(ErrorCode code) {
  using enum ErrorCode;
  return code == unknown_member_id || code == fenced_member_epoch || code == illegal_generation ||
         code == fenced_instance_id || code == group_id_not_found;
}

/// A coordinator that was replaced unawares would expel a valid member, or hand out partitions that
/// have another owner by now.
bool is_harmful_if_stale(const group::Reply& reply) {
  if (const auto* rejection = std::get_if<Error>(&reply)) return ends_membership(rejection->code);
  if (const auto* commit = std::get_if<protocol::OffsetCommitResponse>(&reply)) {
    // Such an error applies to all partitions of the request.
    const bool has_partition = !commit->topics.empty() && !commit->topics[0].partitions.empty();
    return has_partition && ends_membership(commit->topics[0].partitions[0].error_code);
  }
  if (const auto* classic = std::get_if<protocol::HeartbeatResponse>(&reply)) {
    return ends_membership(classic->error_code);
  }
  if (const auto* consumer = std::get_if<protocol::ConsumerGroupHeartbeatResponse>(&reply)) {
    return ends_membership(consumer->error_code) || consumer->assignment;
  }
  const auto* streams = std::get_if<group::StreamsHeartbeat>(&reply);
  return streams != nullptr && streams->response.active_tasks;
}

}  // namespace

runtime::Task<Result<group::Reply>> GroupCoordinator::decide_any(std::string group, Input input) {
  CO_TRY(const auto led, actors_.of(group, image_.get()));
  const Offset end_before = led.partition->log().log_end();
  Result<group::Reply> reply = co_await led.actor->perform(std::move(input));
  // A commit since the request arrived shows that this broker still leads.
  if (reply && is_harmful_if_stale(*reply) && !led.partition->is_committed(end_before)) {
    partition::LeadershipCheck leadership(shard_.clock());
    const Result<> leads = co_await leadership.confirm(*led.partition);
    if (!leads) reply = std::unexpected(leads.error());
  }
  if (!reply) co_return fail(coordinator_error(reply.error().code), reply.error());
  if (const Error* rejection = std::get_if<Error>(&*reply)) co_return std::unexpected(*rejection);
  co_return reply;
}

runtime::Task<protocol::JoinGroupResponse> GroupCoordinator::join(
    Caller caller, protocol::JoinGroupRequest request) {
  std::string group_id = request.group_id;
  const std::string member_id = request.member_id;
  // It may wait for minutes: what the machine took of the request is all that is kept of it.
  GroupActor::Input input = [request = std::move(request), caller = std::move(caller)](
                                Machine& machine, RequestId id, Now now, Random& random) {
    return machine.join(id, caller, request, now, random);
  };
  auto reply = co_await decide<protocol::JoinGroupResponse>(std::move(group_id), std::move(input));
  if (reply) co_return *std::move(reply);
  protocol::JoinGroupResponse refused;
  refused.error_code = reply.error().code;
  refused.protocol_name.reset();
  refused.member_id = member_id;
  co_return refused;
}

runtime::Task<protocol::SyncGroupResponse> GroupCoordinator::sync(
    protocol::SyncGroupRequest request) {
  std::string group_id = request.group_id;
  GroupActor::Input input = [request = std::move(request), &rebalances = completed_rebalances_](
                                Machine& machine, RequestId id, Now now, Random&) {
    Machine::Decision decision = machine.sync(id, request, now);
    if (!decision.records.empty()) rebalances.add();  // the leader's assignment
    return decision;
  };
  co_return answer_of(
      co_await decide<protocol::SyncGroupResponse>(std::move(group_id), std::move(input)));
}

runtime::Task<protocol::HeartbeatResponse> GroupCoordinator::heartbeat(
    protocol::HeartbeatRequest request) {
  const auto asked = shared(std::move(request));
  GroupActor::Input input = [asked](Machine& machine, RequestId id, Now now, Random&) {
    return machine.heartbeat(id, *asked, now);
  };
  auto answer =
      answer_of(co_await decide<protocol::HeartbeatResponse>(asked->group_id, std::move(input)));
  // Sessions start anew after a load: a member that is heard meanwhile has nothing to fear.
  const bool loading = answer.error_code == ErrorCode::coordinator_load_in_progress;
  if (loading) answer.error_code = ErrorCode::none;
  co_return answer;
}

runtime::Task<protocol::LeaveGroupResponse> GroupCoordinator::leave(
    protocol::LeaveGroupRequest request) {
  const auto asked = shared(std::move(request));
  GroupActor::Input input = [asked](Machine& machine, RequestId id, Now now, Random&) {
    return machine.leave(id, *asked, now);
  };
  co_return answer_of(
      co_await decide<protocol::LeaveGroupResponse>(asked->group_id, std::move(input)));
}

runtime::Task<protocol::ConsumerGroupHeartbeatResponse> GroupCoordinator::consumer_heartbeat(
    Caller caller, protocol::ConsumerGroupHeartbeatRequest request) {
  using Response = protocol::ConsumerGroupHeartbeatResponse;
  // As in Kafka, a malformed request fails on every broker, not only on the coordinator.
  const auto valid =
      group::ConsumerProtocol::check(request, caller.version, machine_config_.consumer);
  if (!valid) co_return group::heartbeat_failure(valid.error());
  std::string group_id = request.group_id;
  const std::string regex = request.subscribed_topic_regex.value_or("");
  if (const Machine* machine = regex.empty() ? nullptr : machine_of(group_id)) {
    // Only a new expression waits, so that a slow one cannot delay the heartbeats of other groups.
    const auto* known = std::get_if<group::ConsumerGroup>(machine->find(group_id));
    if (!known || !known->resolved_regexes().contains(regex)) co_await regexes_.wait_for(regex);
  }
  GroupActor::Input input = [request = std::move(request), caller = std::move(caller)](
                                Machine& machine, RequestId id, Now now, Random& random) {
    return machine.consumer_heartbeat(id, caller, request, now, random);
  };
  co_return answer_of(co_await decide<Response>(std::move(group_id), std::move(input)));
}

runtime::Task<protocol::OffsetCommitResponse> GroupCoordinator::commit_offsets(
    std::int16_t version, protocol::OffsetCommitRequest request) {
  const auto asked = shared(std::move(request));
  GroupActor::Input input = [asked, version](Machine& machine, RequestId id, Now now, Random&) {
    return machine.commit_offsets(id, version, *asked, now);
  };
  auto reply = co_await decide<protocol::OffsetCommitResponse>(asked->group_id, std::move(input));
  if (reply) co_return *std::move(reply);
  co_return group::refuse_commit<protocol::OffsetCommitResponse>(*asked, reply.error().code);
}

runtime::Task<protocol::OffsetDeleteResponse> GroupCoordinator::delete_offsets(
    protocol::OffsetDeleteRequest request) {
  const auto asked = shared(std::move(request));
  GroupActor::Input input = [asked](Machine& machine, RequestId id, Now, Random&) {
    return machine.delete_offsets(id, *asked);
  };
  co_return answer_of(
      co_await decide<protocol::OffsetDeleteResponse>(asked->group_id, std::move(input)));
}

runtime::Task<protocol::DeleteGroupsResponse::DeletableGroupResult> GroupCoordinator::delete_group(
    std::string group) {
  using Answer = protocol::DeleteGroupsResponse::DeletableGroupResult;
  GroupActor::Input input = [group](Machine& machine, RequestId id, Now, Random&) {
    return machine.delete_group(id, group);
  };
  auto reply = co_await decide<Answer>(group, std::move(input));
  if (reply) co_return *std::move(reply);
  Answer refused;
  refused.group_id = group;
  refused.error_code = reply.error().code;
  co_return refused;
}

runtime::Task<std::vector<Machine::FetchedGroup>> GroupCoordinator::fetch_offsets(
    std::vector<FetchGroup> requests, Stability wanted) {
  std::vector<Machine::FetchedGroup> fetched;
  std::vector<std::pair<Actors::Led, Offset>> rest_on;  // null: refused
  for (const FetchGroup& request : requests) {
    const auto led = actors_.of(request.group_id, image_.get());
    const auto actor = led ? Result<ActorPtr>(led->actor) : std::unexpected(led.error());
    auto answer = ask(actor, [&](const Machine& machine) {
      const Offset end = wanted == Stability::stable ? group::behind_all : (*actor)->settled_end();
      rest_on.emplace_back(*led, machine.offsets_changed_at(request.group_id));
      return machine.fetch_offsets(request, end, wanted);
    });
    if (answer) {
      fetched.push_back(*std::move(answer));
    } else {
      rest_on.emplace_back();
      fetched.push_back(fetch_refused(request.group_id, answer.error().code));
    }
  }
  // What was loaded may not be replicated yet. It is still a position that the group has reached,
  // and a wait would block consumers for as long as the partition has too few replicas.
  if (wanted != Stability::stable) co_return fetched;
  // A coordinator that was replaced without hearing of it would let a transaction begin where
  // another has ended.
  partition::LeadershipCheck leadership(shard_.clock());
  for (std::size_t i = 0; i < fetched.size(); ++i) {
    auto& [led, last] = rest_on[i];
    if (!led.actor) continue;
    const auto leads = co_await leadership.confirm(*led.partition);
    if (leads) continue;
    fetched[i] = fetch_refused(requests[i].group_id, leads.error().code);
    led.actor.reset();
  }
  // Only now that all have been asked: together they wait no longer than one.
  const Instant deadline = shard_.clock().now() + config_.offsets.commit_timeout;
  for (std::size_t i = 0; i < fetched.size(); ++i) {
    const auto& [led, last] = rest_on[i];
    if (!led.actor) continue;
    const auto committed = co_await led.actor->wait_committed(last, deadline);
    if (!committed) fetched[i] = fetch_refused(requests[i].group_id, committed.error().code);
  }
  co_return fetched;
}

Machine::DescribedGroup GroupCoordinator::describe(const std::string& group,
                                                   std::int16_t version) const {
  auto described = ask(actor_for(group),
                       [&](const Machine& machine) { return machine.describe(group, version); });
  if (described) return *std::move(described);
  Machine::DescribedGroup refused;
  refused.group_id = group;
  refused.error_code = coordinator_error(described.error().code);
  return refused;
}

protocol::ListGroupsResponse GroupCoordinator::list(
    const protocol::ListGroupsRequest& request) const {
  protocol::ListGroupsResponse reply;
  const auto question = [&request](const Machine& machine) {
    return machine.list(request.states_filter, request.types_filter);
  };
  for (const auto& [index, led] : actors_.all()) {
    auto listed = led.actor->ask(question);
    if (listed) {
      std::ranges::move(*listed, std::back_inserter(reply.groups));
    } else if (listed.error().code != ErrorCode::not_coordinator) {
      protocol::ListGroupsResponse refused;
      refused.error_code = coordinator_error(listed.error().code);
      return refused;
    }
  }
  return reply;
}

}  // namespace cairn::coordinator
