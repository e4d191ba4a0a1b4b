// SPDX-License-Identifier: Apache-2.0
// DescribeQuorum (key 55), versions 0-2. 1: times of the last fetch and of the last full one;
// 2: directory ids, endpoints, messages. Answered by the quorum's leader, on both kinds of
// listener. Where none is found soon a broker's answer has the voters it knows, and why.
#include "admin.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {
namespace {

/// Longer than most elections. Whoever asks is looking for what is wrong.
constexpr Duration election_patience = std::chrono::seconds(1);

/// Where no leader answered, the answer is this node's own.
bool is_leaderless(const protocol::DescribeQuorumResponse& response) {
  return std::ranges::any_of(response.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& partition) {
      return partition.error_code == ErrorCode::not_leader_or_follower;
    });
  });
}

}  // namespace

runtime::Task<protocol::DescribeQuorumResponse> handle(Broker& broker,
                                                       const RequestContext& context,
                                                       protocol::DescribeQuorumRequest request) {
  auto asking = on_active_controller(broker, &controller::Controller::describe_quorum, context,
                                     std::move(request), election_patience);
  protocol::DescribeQuorumResponse response = co_await std::move(asking);
  // Controllers ask each other on their own listener, and must not wait for one another.
  if (context.caller.on_controller_listener || !is_leaderless(response)) co_return response;
  const std::string why = co_await ask_controller(broker, &controller::Controller::why_leaderless);
  for (auto& topic : response.topics) {
    for (auto& partition : topic.partitions) {
      if (partition.error_code == ErrorCode::not_leader_or_follower) partition.error_message = why;
    }
  }
  co_return response;
}

}  // namespace cairn::broker
