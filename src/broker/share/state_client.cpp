// SPDX-License-Identifier: Apache-2.0
// The part of Shares that sends requests to share coordinators, on this broker or on others.
#include <cairn/broker/shares.hpp>
#include <cairn/coordinator/shard_owners.hpp>

#include "handlers/internal_topics.hpp"
#include "state_messages.hpp"

namespace cairn::broker {
namespace {

using StateResult = Result<share::ShareState>;

template <class Request>
runtime::Task<StateResult> send_state_request(transport::Peer& peer,
                                              const share::StateRequest& request,
                                              Instant deadline) {
  Request message{.group_id = request.key.group};
  message.topics.emplace_back().topic_id = request.key.topic;
  auto& row = message.topics.back().partitions.emplace_back();
  row.partition = request.key.partition;
  put_state_in_row(row, request.state);
  const auto response = co_await peer.call_by(std::move(message), std::nullopt, deadline);
  if (!response) co_return fail(ErrorCode::coordinator_not_available, response.error());
  if (response->results.empty() || response->results.front().partitions.empty()) {
    co_return fail(ErrorCode::coordinator_not_available, "the response has no result");
  }
  const auto& result = response->results.front().partitions.front();
  if (result.error_code == ErrorCode::none) co_return state_in_row(result);
  co_return fail(result.error_code, "the share coordinator rejected the request",
                 result.error_message.value_or(""));
}

runtime::Task<StateResult> send_state_request(transport::Peer& peer,
                                              const share::StateRequest& request,
                                              Instant deadline) {
  using namespace protocol;
  switch (request.operation) {
    case share::StateOperation::initialize:
      return send_state_request<InitializeShareGroupStateRequest>(peer, request, deadline);
    case share::StateOperation::read:
      return send_state_request<ReadShareGroupStateRequest>(peer, request, deadline);
    case share::StateOperation::write:
      return send_state_request<WriteShareGroupStateRequest>(peer, request, deadline);
    case share::StateOperation::remove:
      return send_state_request<DeleteShareGroupStateRequest>(peer, request, deadline);
    case share::StateOperation::summarize:
      break;
  }
  return send_state_request<ReadShareGroupStateSummaryRequest>(peer, request, deadline);
}

/// The coordinator's metadata may be older than this broker's, so an unknown topic can be retried.
bool is_temporary(ErrorCode code, const metadata::Image& image, const share::ShareKey& key) {
  using enum ErrorCode;
  const metadata::Topic* topic = image.topic(key.topic);
  const bool exists = topic != nullptr && key.partition < topic->partition_count();
  return code == coordinator_not_available || code == coordinator_load_in_progress ||
         code == not_coordinator || (code == unknown_topic_or_partition && exists);
}

}  // namespace

runtime::Task<StateResult> Shares::call(share::StateRequest request, Instant deadline) {
  constexpr Duration longest_pause = std::chrono::milliseconds(250);
  for (Duration pause = std::chrono::milliseconds(5);; pause = std::min(2 * pause, longest_pause)) {
    StateResult result = co_await call_once(request, deadline);
    if (result || !is_temporary(result.error().code, *broker_.image(), request.key)) {
      co_return result;
    }
    const bool has_time = broker_.now() + pause < deadline && !tasks_.stopping();
    if (has_time)
      co_await broker_.published().wait_until(broker_.shard.clock(), broker_.now() + pause);
    const bool is_cancelled = co_await runtime::cancelled();
    if (!has_time || is_cancelled) {
      co_return fail(ErrorCode::coordinator_not_available,
                     "The share coordinator is not available. Check the partitions of "
                     "__share_group_state.");
    }
  }
}

runtime::Task<StateResult> Shares::call_once(share::StateRequest request, Instant deadline) {
  if (!broker_.image()->topic(coordinator::share_state_topic)) co_await create_state_topic();
  const auto image = broker_.image();
  const metadata::Topic* topic = image->topic(coordinator::share_state_topic);
  if (topic == nullptr || topic->partition_count() == 0 || tasks_.stopping()) {
    co_return fail(ErrorCode::coordinator_not_available);
  }
  const PartitionIndex index =
      machine::partition_for(share::coordinator_key(request.key), topic->partition_count());
  const BrokerId leader = topic->partition(index)->leader;
  if (leader == broker_.node_id()) co_return co_await call_here(std::move(request));
  const auto peer = peer_in(coordinators_, leader);
  if (peer == nullptr) co_return fail(ErrorCode::coordinator_not_available);
  co_return co_await send_state_request(*peer, request, deadline);
}

runtime::Task<StateResult> Shares::call_here(share::StateRequest request) {
  const coordinator::ShardOwners owners(broker_.share, broker_.image());
  const int owner = owners.of_share_state(share::coordinator_key(request.key));
  Broker& there = *broker_.shards[static_cast<std::size_t>(owner)];
  auto perform = [&there, request = std::move(request)]() mutable {
    return there.shares->coordinator_.perform(std::move(request));
  };
  return runtime::call_on(broker_.shard, there.shard, std::move(perform));
}

/// Concurrent callers retry until the first has created it.
runtime::Task<> Shares::create_state_topic() {
  if (broker_.now() < next_creation_) co_return;
  next_creation_ = broker_.now() + std::chrono::seconds(3);
  std::vector<std::string> names{std::string(coordinator::share_state_topic)};
  co_await create_missing(broker_, std::move(names));
}

std::shared_ptr<transport::Peer> Shares::peer_in(transport::PeerPool& pool, BrokerId id) {
  const auto image = broker_.image();
  const metadata::Broker* known = image->broker(id);
  const auto* at = known ? known->endpoint(broker_.config.inter_broker_listener_name) : nullptr;
  return at != nullptr && !tasks_.stopping() ? pool.to(id, {at->host, at->port}) : nullptr;
}

}  // namespace cairn::broker
