// SPDX-License-Identifier: Apache-2.0
// Who votes (KIP-853): changes that are asked of the active controller, by Kafka's tool or by a
// controller without a vote, and what this node asks for while it is one (ADR 0006). The rules
// are raft's; the driver appends what was decided.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/log/names.hpp>
#include <cairn/raft/membership.hpp>

#include "core.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

constexpr Duration look_again = std::chrono::milliseconds(500);
/// A voter's silence, in fetch timeouts, after which whoever has its id may take its place.
constexpr int patience = 5;

template <class Request>
typename Request::Response answer(const Request& request, const Result<>& changed) {
  if (!changed) return error_response(request, changed.error());
  typename Request::Response response;
  response.error_message.reset();
  return response;
}

/// What a controller there says of itself. Whoever cannot be reached must not vote.
Task<Result<metadata::FeatureRange>> ask_kraft_versions(runtime::Shard& shard,
                                                        runtime::Network& network,
                                                        runtime::Endpoint at, Instant deadline) {
  transport::Peer peer(shard, network, std::move(at), {});
  const Result<> ready = co_await peer.ready(deadline);
  metadata::FeatureRange range{0, 0};
  for (const auto& feature : peer.api_versions().supported_features) {
    if (feature.name == metadata::kraft_version_feature) {
      range = {feature.min_version, feature.max_version};
    }
  }
  co_await peer.stop();
  if (!ready) co_return fail(ErrorCode::request_timed_out, "the new voter is not responding");
  co_return range;
}

template <class Core, class Request>
Result<> check_request(const Core& core, const Request& request) {
  if (request.cluster_id && *request.cluster_id != core.identity.cluster_id) {
    return fail(ErrorCode::inconsistent_cluster_id, "the cluster ID does not match");
  }
  if (!core.active() || core.stopping) {
    return fail(ErrorCode::not_leader_or_follower, "not the active controller");
  }
  if (core.next_voters) {
    return fail(ErrorCode::request_timed_out, "another voter change is in progress");
  }
  return {};
}

const raft::Endpoint* controller_endpoint(const raft::Voter& voter,
                                          const config::ServerConfig& config) {
  const auto at = std::ranges::find_if(voter.endpoints, [&](const raft::Endpoint& endpoint) {
    return config.is_controller_listener(endpoint.listener);
  });
  return at == voter.endpoints.end() ? nullptr : &*at;
}

template <class Request>
Result<raft::Voter> voter_in(const Request& request, const config::ServerConfig& config) {
  raft::Voter voter;
  voter.key = {BrokerId(request.voter_id), request.voter_directory_id};
  for (const auto& listener : request.listeners) {
    voter.endpoints.push_back({listener.name, listener.host, listener.port});
  }
  if (voter.key.id < BrokerId(0) || voter.key.directory.is_zero() ||
      controller_endpoint(voter, config) == nullptr) {
    return fail(ErrorCode::invalid_request,
                "a voter needs a node ID, a directory ID and a controller listener address");
  }
  return voter;
}

protocol::UpdateRaftVoterRequest update_request(const raft::Voter& voter, const raft::Node& node) {
  protocol::UpdateRaftVoterRequest request;
  request.cluster_id = node.settings().cluster_id;
  request.current_leader_epoch = node.epoch().value();
  request.voter_id = voter.key.id.value();
  request.voter_directory_id = voter.key.directory;
  for (const raft::Endpoint& endpoint : voter.endpoints) {
    request.listeners.push_back({endpoint.listener, endpoint.host, endpoint.port});
  }
  request.kraft_version_feature = {voter.min_kraft_version, voter.max_kraft_version};
  return request;
}

template <class Core>
Task<Result<>> update_voter(Core& core, protocol::UpdateRaftVoterRequest request) {
  const std::optional<raft::Node>& node = core.node;
  const Result<> allowed = check_request(core, request);
  // A Kafka voter logs NOT_LEADER_OR_FOLLOWER from the elected leader as a fault.
  if (code_of(allowed) == ErrorCode::not_leader_or_follower && node && node->is_leader()) {
    co_return fail(ErrorCode::request_timed_out, "the controller is not active yet");
  }
  CO_TRY(allowed);
  if (const Epoch epoch(request.current_leader_epoch); epoch != node->epoch()) {
    const bool is_old = epoch < node->epoch();
    co_return fail(is_old ? ErrorCode::fenced_leader_epoch : ErrorCode::unknown_leader_epoch,
                   "the voter has another leader epoch");
  }
  CO_TRY(raft::Voter voter, voter_in(request, core.config));
  voter.min_kraft_version = request.kraft_version_feature.min_supported_version;
  voter.max_kraft_version = request.kraft_version_feature.max_supported_version;
  CO_TRY(raft::VoterSet voters, raft::with_updated_voter(*node, std::move(voter)));
  if (voters == node->voters()) co_return Result<>{};
  // A Kafka voter does not fetch while it waits, and the commit may need its fetch.
  constexpr bool until_committed = false;
  co_return co_await core.change_voters(std::move(voters), until_committed);
}

/// Refusals are tried again; `cairn cluster health` names who does not vote.
template <class Response>
void note(std::string_view what, const Result<Response>& answered) {
  const ErrorCode code = answered ? answered->error_code : answered.error().code;
  if (code == ErrorCode::none) {
    logging::info("{}", what);
  } else {
    logging::debug("{}: {}", what, to_string(code));
  }
}

}  // namespace

Task<protocol::AddRaftVoterResponse> Controller::add_raft_voter(
    protocol::AddRaftVoterRequest request) {
  const Result<> added = co_await core_->add_voter(request);
  co_return answer(request, added);
}

Task<protocol::RemoveRaftVoterResponse> Controller::remove_raft_voter(
    protocol::RemoveRaftVoterRequest request) {
  const Result<> removed = co_await core_->remove_voter(request);
  co_return answer(request, removed);
}

Task<protocol::UpdateRaftVoterResponse> Controller::update_raft_voter(
    protocol::UpdateRaftVoterRequest request) {
  const Result<> updated = co_await update_voter(*core_, std::move(request));
  protocol::UpdateRaftVoterResponse response;
  response.error_code = code_of(updated);
  const std::optional<raft::Node>& node = core_->node;
  if (!node) co_return response;
  response.current_leader.leader_epoch = node->epoch().value();
  const BrokerId leader = node->leader().value_or(no_broker);
  const raft::Voter* voter = node->voters().find(leader);
  if (const auto* at = voter ? controller_endpoint(*voter, core_->config) : nullptr) {
    response.current_leader = {leader.value(), node->epoch().value(), at->host, at->port};
  }
  co_return response;
}

Task<Result<>> Controller::Core::add_voter(protocol::AddRaftVoterRequest request) {
  CO_TRY(check_request(*this, request));
  CO_TRY(raft::Voter voter, voter_in(request, config));
  const raft::Endpoint at = *controller_endpoint(voter, config);
  CO_TRY(raft::with_voter(*node, voter, now()));
  CO_TRY(const metadata::FeatureRange range,
         co_await ask_kraft_versions(shard, network, {at.host, at.port},
                                     now() + config.quorum.request_timeout));
  voter.min_kraft_version = range.min;
  voter.max_kraft_version = range.max;
  CO_TRY(check_request(*this, request));
  CO_TRY(raft::VoterSet voters, raft::with_voter(*node, std::move(voter), now()));
  co_return co_await change_voters(std::move(voters), request.ack_when_committed);
}

Task<Result<>> Controller::Core::remove_voter(protocol::RemoveRaftVoterRequest request) {
  CO_TRY(check_request(*this, request));
  const raft::ReplicaKey key{BrokerId(request.voter_id), request.voter_directory_id};
  CO_TRY(raft::VoterSet voters, raft::without_voter(*node, key));
  constexpr bool until_committed = true;
  co_return co_await change_voters(std::move(voters), until_committed);
}

/// Reports this voter's addresses when the log has others. With kraft.version 0 every leader gets a
/// report, because a Kafka leader needs those of all voters before it can raise that version.
Task<> Controller::keep_voter_current() {
  Core& core = *core_;
  const raft::Node& node = *core.node;
  const raft::Voter self = core.own_voter(core.identity.directory);
  Epoch reported_in = no_epoch;
  while (co_await core.shard.clock().sleep_for(core.config.quorum.fetch_timeout)) {
    if (!node.caught_up() || !node.voters().contains(self.key)) continue;
    const Epoch epoch = node.epoch();
    const bool is_due =
        node.kraft_version() < 1 ? reported_in != epoch : raft::is_outdated(node.voters(), self);
    if (!is_due) continue;
    protocol::UpdateRaftVoterRequest request = update_request(self, node);
    const auto response = co_await core.call_active(Lane::formation, std::move(request),
                                                    core.config.quorum.request_timeout);
    const ErrorCode code = response ? response->error_code : response.error().code;
    logging::debug("reporting this voter's addresses: {}", to_string(code));
    if (code == ErrorCode::none || code == ErrorCode::unsupported_version) reported_in = epoch;
  }
}

/// Returns when the driver has appended it, or when it is committed.
Task<Result<>> Controller::Core::change_voters(raft::VoterSet voters, bool until_committed) {
  next_voters = voters;
  work.set();
  const Epoch epoch = node->epoch();
  const Instant deadline = now() + config.quorum.request_timeout;
  for (;;) {
    const bool appended = node->epoch() == epoch && node->voters() == voters;
    const bool committed = appended && node->voters_offset() < node->high_watermark();
    if (committed || (appended && !until_committed)) co_return Result<>{};
    if (failed.is_set() || stopping || !node->is_leader() || node->epoch() != epoch) {
      co_return fail(ErrorCode::not_leader_or_follower, "lost quorum leadership during the change");
    }
    if (now() >= deadline) {
      co_return fail(ErrorCode::request_timed_out, "timed out waiting for a majority");
    }
    co_await progress.wait_until(shard.clock(), deadline);
    if (co_await runtime::cancelled()) {
      co_return fail(ErrorCode::broker_not_available, "the controller is shutting down");
    }
  }
}

/// A controller without a vote asks for one, until it votes and whenever it does not any more.
Task<> Controller::Core::seek_vote() {
  const raft::ReplicaKey self{config.node_id, identity.directory};
  raft::VoteSeeker seeker(self, patience * config.quorum.fetch_timeout);
  while (!stopping && !failed.is_set()) {
    const bool votes = node->voters().contains(self);
    if (!votes && node->kraft_version() >= 1 && node->caught_up() && !broker.is_decommissioned()) {
      co_await ask_for_vote(seeker);
    }
    const Duration pause = votes ? 20 * look_again : look_again;
    if (!co_await shard.clock().sleep_for(pause)) co_return;
  }
}

Task<> Controller::Core::ask_for_vote(raft::VoteSeeker& seeker) {
  protocol::DescribeQuorumRequest question;
  auto& topic = question.topics.emplace_back();
  topic.topic_name = log::metadata_topic_name;
  topic.partitions.emplace_back();
  const Duration timeout = config.quorum.request_timeout;
  const auto described = co_await call_active(Lane::formation, std::move(question), timeout);
  if (!described || described->topics.empty() || described->topics[0].partitions.empty()) co_return;
  const auto& quorum = described->topics[0].partitions[0];
  if (quorum.error_code != ErrorCode::none) co_return;
  std::vector<raft::VoterReport> voters;
  for (const auto& voter : quorum.current_voters) {
    voters.push_back(
        {{BrokerId(voter.replica_id), voter.replica_directory_id}, voter.last_fetch_timestamp});
  }
  const raft::MembershipStep step = seeker.next(Epoch(quorum.leader_epoch), voters, now());
  if (const auto* removal = std::get_if<raft::AskForRemoval>(&step)) {
    protocol::RemoveRaftVoterRequest request;
    request.cluster_id = identity.cluster_id;
    request.voter_id = removal->old.id.value();
    request.voter_directory_id = removal->old.directory;
    note("removing the voter entry for this controller's lost disk",
         co_await call_active(Lane::formation, std::move(request), 2 * timeout));
  } else if (std::holds_alternative<raft::AskForVote>(step)) {
    protocol::AddRaftVoterRequest request;
    request.cluster_id = identity.cluster_id;
    request.timeout_ms = static_cast<std::int32_t>(config.quorum.request_timeout.count());
    request.voter_id = config.node_id.value();
    request.voter_directory_id = identity.directory;
    const raft::VoterSet self = formation.voters_of({{config.node_id, identity.directory}});
    for (const raft::Endpoint& endpoint : self.voters().front().endpoints) {
      request.listeners.push_back({endpoint.listener, endpoint.host, endpoint.port});
    }
    request.ack_when_committed = false;
    note("adding this controller to the quorum as a voter",
         co_await call_active(Lane::formation, std::move(request), 2 * timeout));
  }
}

}  // namespace cairn::controller
