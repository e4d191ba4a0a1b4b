// SPDX-License-Identifier: Apache-2.0
// DescribeQuorum (key 55), versions 0-2. 1: last fetch and last caught-up timestamps; 2: directory
// IDs, endpoints, error messages. The quorum leader responds, on broker and controller listeners.
// If a broker finds no leader in time, it returns the voters it knows and the cause.
#include "admin.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {
namespace {

/// Longer than most elections, but short: the caller is usually diagnosing a problem.
constexpr Duration leader_wait_timeout = std::chrono::seconds(1);

/// Whether no leader responded, in which case the response is this node's own.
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
  auto pending = on_active_controller(broker, &controller::Controller::describe_quorum, context,
                                      std::move(request), leader_wait_timeout);
  protocol::DescribeQuorumResponse response = co_await std::move(pending);
  // Controllers query each other on the controller listener, and must not wait for one another.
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
