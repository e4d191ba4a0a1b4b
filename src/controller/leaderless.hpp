// SPDX-License-Identifier: Apache-2.0
// Explains in one line why the quorum has no leader, from the responses of all voters. Pure:
// Controller::why_leaderless() sends the requests.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/ids.hpp>

namespace cairn::controller {

/// One voter's response to a query for the leader.
struct VoterReply {
  BrokerId id;
  std::string unreachable = {};  // why the request failed; empty if it succeeded
  BrokerId leader = no_broker;   // the leader that it follows
};

/// "no leader: controllers 2 and 3 cannot be reached (the connection was refused); the quorum needs
/// 2 of 3".
std::string why_leaderless(const std::vector<VoterReply>& voters);

}  // namespace cairn::controller
