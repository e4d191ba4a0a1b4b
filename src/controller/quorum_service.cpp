// SPDX-License-Identifier: Apache-2.0
// What other members of the quorum ask this node (KIP-595): the wire's form on both sides,
// the quorum node in the middle. And the other way round: what this node's broker asks of the
// active controller.
#include <cairn/controller/controller.hpp>
#include <cairn/raft/wire.hpp>

#include "core.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

template <class Response>
struct Answer {
  Response response;
  protocol::Records records = {};  // of a fetch, or the bytes of a snapshot
};

/// The same answer as the node would give, to a message that it never sees.
template <class Response>
Answer<Response> refused(ErrorCode error) {
  Answer<Response> answer;
  answer.response.error = error;
  return answer;
}

template <class Response, class Request, class Core>
Task<Answer<Response>> ask(Core& core, Result<Request> request) {
  if (!request) co_return refused<Response>(request.error().code);
  const auto question = co_await core.ask_node(*std::move(request));
  if (question == nullptr) co_return refused<Response>(ErrorCode::broker_not_available);
  co_return Answer<Response>{std::get<Response>(std::move(*question->response)),
                             std::move(question->records)};
}

}  // namespace

Task<protocol::VoteResponse> Controller::vote(protocol::VoteRequest request, std::int16_t version) {
  auto asking = ask<raft::VoteResponse>(*core_, raft::from_wire(request));
  const auto answer = co_await std::move(asking);
  co_return raft::to_wire(answer.response, version);
}

Task<protocol::BeginQuorumEpochResponse> Controller::begin_quorum_epoch(
    protocol::BeginQuorumEpochRequest request, std::int16_t version) {
  auto asking = ask<raft::BeginQuorumEpochResponse>(*core_, raft::from_wire(request));
  const auto answer = co_await std::move(asking);
  co_return raft::to_wire(answer.response, version);
}

Task<protocol::EndQuorumEpochResponse> Controller::end_quorum_epoch(
    protocol::EndQuorumEpochRequest request, std::int16_t version) {
  auto asking = ask<raft::EndQuorumEpochResponse>(*core_, raft::from_wire(request));
  const auto answer = co_await std::move(asking);
  co_return raft::to_wire(answer.response, version);
}

Task<protocol::FetchResponse> Controller::fetch(protocol::FetchRequest request,
                                                std::int16_t version) {
  if (metadata::has_log_reports(request)) {
    co_return co_await core_->disk_decisions.decide_logs(std::move(request));
  }
  auto asking = ask<raft::FetchResponse>(*core_, raft::from_wire(request, version));
  auto answer = co_await std::move(asking);
  co_return raft::to_wire(answer.response, std::move(answer.records), version);
}

Task<protocol::FetchSnapshotResponse> Controller::fetch_snapshot(
    protocol::FetchSnapshotRequest request, std::int16_t version) {
  auto asking = ask<raft::FetchSnapshotResponse>(*core_, raft::from_wire(request));
  auto answer = co_await std::move(asking);
  co_return raft::to_wire(answer.response, std::move(answer.records), version);
}

Task<Result<protocol::AllocateProducerIdsResponse>> Controller::ask_producer_ids(
    protocol::AllocateProducerIdsRequest request) {
  if (core_->active()) co_return co_await allocate_producer_ids(request);
  co_return co_await core_->call_active(Lane::changes, request, core_->heartbeat_timeout());
}

Task<Result<protocol::AlterPartitionResponse>> Controller::ask_alter_partition(
    protocol::AlterPartitionRequest request) {
  if (core_->active()) {
    co_return co_await alter_partition(std::move(request),
                                       protocol::AlterPartitionRequest::versions.max);
  }
  co_return co_await core_->call_active(Lane::changes, std::move(request),
                                        core_->heartbeat_timeout());
}

Task<Result<protocol::AssignReplicasToDirsResponse>> Controller::ask_assign_replicas_to_dirs(
    protocol::AssignReplicasToDirsRequest request) {
  if (core_->active()) co_return co_await assign_replicas_to_dirs(std::move(request));
  // A large report must not delay the changes of ISRs.
  const Lane lane = metadata::is_load_report(request) ? Lane::load_reports : Lane::changes;
  co_return co_await core_->call_active(lane, std::move(request), core_->heartbeat_timeout());
}

Task<Result<>> Controller::report_logs(std::vector<metadata::LogReport> reports) {
  auto request = metadata::to_request(core_->config.node_id, core_->broker.epoch(), reports);
  ErrorCode error = ErrorCode::none;
  if (core_->active()) {
    error = (co_await core_->disk_decisions.decide_logs(std::move(request))).error_code;
  } else {
    CO_TRY(const auto peer, core_->active_peer(Lane::changes));
    const Instant deadline = core_->now() + core_->heartbeat_timeout();
    CO_TRY(const auto reply, co_await peer->ask(std::move(request), std::nullopt, deadline));
    error = reply.response.error_code;
  }
  if (error == ErrorCode::none) co_return Result<>();
  if (error == ErrorCode::not_controller)
    co_return fail(error, "the active controller has changed");
  co_return fail(ErrorCode::unsupported_version, "the active controller accepts no log reports");
}

Task<Result<protocol::EnvelopeResponse>> Controller::forward(protocol::EnvelopeRequest request,
                                                             Duration limit) {
  const Duration longest = core_->config.socket.request_timeout;
  // One that is given up breaks its connection, on which others may have more patience.
  const Lane lane = limit < longest ? Lane::brief : Lane::forwarding;
  co_return co_await core_->call_active(lane, std::move(request), std::min(limit, longest));
}

}  // namespace cairn::controller
