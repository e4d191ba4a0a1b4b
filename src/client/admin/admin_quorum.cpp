// SPDX-License-Identifier: Apache-2.0
// Admin: the controllers' quorum, its voters, and the features of the cluster.
#include <algorithm>

#include <cairn/base/internal_topics.hpp>
#include <cairn/base/version.hpp>
#include <cairn/protocol/messages/add_raft_voter.hpp>
#include <cairn/protocol/messages/api_versions.hpp>
#include <cairn/protocol/messages/describe_quorum.hpp>
#include <cairn/protocol/messages/remove_raft_voter.hpp>
#include <cairn/protocol/messages/update_features.hpp>

#include "admin_state.hpp"
#include "in_versions.hpp"

namespace cairn::client {

namespace {

using protocol::DescribeQuorumResponse;

std::vector<QuorumReplica> replicas_of(
    const std::vector<DescribeQuorumResponse::ReplicaState>& states) {
  std::vector<QuorumReplica> out;
  for (const auto& state : states) {
    out.push_back({.id = BrokerId(state.replica_id),
                   .directory = state.replica_directory_id,
                   .log_end = Offset(state.log_end_offset),
                   .last_fetch = state.last_fetch_timestamp,
                   .last_caught_up = state.last_caught_up_timestamp});
  }
  std::ranges::sort(out, {}, &QuorumReplica::id);
  return out;
}

QuorumDescription description_of(const DescribeQuorumResponse& response) {
  const auto& result = response.topics.front().partitions.front();
  QuorumDescription out;
  out.leader = BrokerId(result.leader_id);
  out.epoch = Epoch(result.leader_epoch);
  out.high_watermark = Offset(result.high_watermark);
  out.voters = replicas_of(result.current_voters);
  out.observers = replicas_of(result.observers);
  for (const auto& node : response.nodes) {
    out.controllers.emplace_back(node.node_id);
    auto& listeners = out.listeners[BrokerId(node.node_id)];
    for (const auto& listener : node.listeners) {
      listeners.push_back({listener.name, {listener.host, listener.port}});
    }
  }
  return out;
}

/// A broker's response includes what the voters reported. A controller that is not the leader
/// reports only the leader's ID.
std::string why_leaderless(const DescribeQuorumResponse::PartitionData& partition) {
  if (partition.error_message && !partition.error_message->empty()) return *partition.error_message;
  if (partition.leader_id < 0) return "no leader; connect to a broker for details";
  return fmt::format("controller {} is the leader: connect to it or to any broker",
                     partition.leader_id);
}

Error quorum_error(const DescribeQuorumResponse& response) {
  if (response.error_code != ErrorCode::none) return error_of(response.error_code);
  if (response.topics.empty() || response.topics.front().partitions.empty()) {
    return {ErrorCode::unknown_server_error, "the response has no quorum information"};
  }
  return error_of(response.topics.front().partitions.front().error_code);
}

}  // namespace

runtime::Task<Result<QuorumDescription>> Admin::describe_quorum() {
  CO_TRY(QuorumDescription quorum, co_await describe_quorum_as_known());
  if (!quorum.why_leaderless.empty()) {
    co_return std::unexpected(error_of(ErrorCode::not_leader_or_follower));
  }
  co_return quorum;
}

runtime::Task<Result<QuorumDescription>> Admin::describe_quorum_as_known() {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = internal_topics::metadata_topic;
  topic.partitions.emplace_back().partition_index = 0;
  const Instant deadline = state_->cluster.api_deadline();
  Backoff backoff(state_->cluster.options());
  std::optional<QuorumDescription> leaderless;
  while (true) {
    const auto response = co_await state_->cluster.call_any(request, deadline);
    const Error error = response ? quorum_error(*response) : response.error();
    if (error.code == ErrorCode::none) co_return description_of(*response);
    if (response && response->error_code == ErrorCode::none &&
        error.code == ErrorCode::not_leader_or_follower) {
      leaderless = description_of(*response);
      leaderless->why_leaderless = why_leaderless(response->topics.front().partitions.front());
      leaderless->leader = no_broker;  // the reported leader does not respond
    }
    const bool passing = is_retriable(error.code);
    if (passing && co_await state_->cluster.pause(backoff, deadline)) continue;
    if (passing && leaderless) co_return *std::move(leaderless);
    co_return std::unexpected(error);
  }
}

runtime::Task<Result<Answered>> Admin::add_voter(BrokerId id, DirectoryId directory,
                                                 std::vector<ControllerListener> at) {
  protocol::AddRaftVoterRequest request;
  request.cluster_id = std::nullopt;  // accept any cluster
  request.timeout_ms = state_->timeout_ms();
  request.voter_id = id.value();
  request.voter_directory_id = directory;
  for (auto& [name, endpoint] : at) {
    request.listeners.push_back(
        {.name = std::move(name), .host = std::move(endpoint.host), .port = endpoint.port});
  }
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  co_return AdminState::answered(fmt::format("{}", id), response.error_code,
                                 response.error_message);
}

runtime::Task<Result<Answered>> Admin::remove_voter(BrokerId id, DirectoryId directory) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id = std::nullopt;
  request.voter_id = id.value();
  request.voter_directory_id = directory;
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  co_return AdminState::answered(fmt::format("{}", id), response.error_code,
                                 response.error_message);
}

runtime::Task<Result<std::vector<Feature>>> Admin::describe_features() {
  protocol::ApiVersionsRequest request;
  request.client_software_name = "cairn";
  request.client_software_version = cairn::version();
  CO_TRY(const auto response, co_await state_->ask(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  std::map<std::string, Feature> features;
  for (const auto& supported : response.supported_features) {
    auto& feature = features[supported.name];
    feature.min_supported = supported.min_version;
    feature.max_supported = supported.max_version;
  }
  for (const auto& finalized : response.finalized_features) {
    features[finalized.name].level = finalized.max_version_level;
  }
  std::vector<Feature> out;
  for (auto& [name, feature] : features) {
    feature.name = name;
    out.push_back(std::move(feature));
  }
  co_return out;
}

runtime::Task<Result<Answered>> Admin::update_features(std::map<std::string, std::int16_t> levels,
                                                       FeatureChange change, Effect effect) {
  InVersions<protocol::UpdateFeaturesRequest, 1> request;
  request.timeout_ms = state_->timeout_ms();
  request.validate_only = effect == Effect::validate_only;
  for (const auto& [name, level] : levels) {
    auto& update = request.feature_updates.emplace_back();
    update.feature = name;
    update.max_version_level = level;
    update.upgrade_type = static_cast<std::int8_t>(change);
  }
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  for (const auto& result : response.results) {  // per-feature errors before version 2
    if (result.error_code == ErrorCode::none) continue;
    co_return AdminState::answered(result.feature, result.error_code, result.error_message);
  }
  co_return AdminState::answered("", response.error_code, response.error_message);
}

}  // namespace cairn::client
