// SPDX-License-Identifier: Apache-2.0
// What the response of another voter, or its absence, proves about a quorum before a rescue.
// Invariant: only a response or a refused connection shows that a voter does not lead. Stateless.
#pragma once

#include <string>

#include <fmt/format.h>

#include <cairn/base/mutant.hpp>
#include <cairn/base/result.hpp>
#include <cairn/protocol/messages/describe_quorum.hpp>

namespace cairn::cli {

struct VoterProbe {
  enum class Role : std::uint8_t { leader, not_leader, unknown };

  Role role;
  std::string reason = {};  // why the role is unknown
};

inline VoterProbe read_voter_probe(const Result<protocol::DescribeQuorumResponse>& response) {
  using enum VoterProbe::Role;
  if (!response) {
    if (has_cause(response.error(), Cause::refused) || MUTANT("FIX7")) return {not_leader};
    return {unknown, response.error().message()};
  }
  const bool has_partition =
      !response->topics.empty() && !response->topics.front().partitions.empty();
  if (!has_partition) {
    return {unknown, fmt::format("it responded with {}", to_string(response->error_code))};
  }
  const ErrorCode error = response->topics.front().partitions.front().error_code;
  if (error == ErrorCode::none) return {leader};
  if (error == ErrorCode::not_leader_or_follower) return {not_leader};
  return {unknown, fmt::format("it responded with {}", to_string(error))};
}

}  // namespace cairn::cli
