// SPDX-License-Identifier: Apache-2.0
// What `cairn log rescue` concludes from the other voters.
#include "src/cli/log/voter_probe.hpp"

#include <gtest/gtest.h>

namespace cairn::cli::voter_probe_test {

using Role = VoterProbe::Role;

Role role_after(ErrorCode partition_error) {
  protocol::DescribeQuorumResponse response;
  response.topics.emplace_back().partitions.emplace_back().error_code = partition_error;
  return read_voter_probe(response).role;
}

TEST(VoterProbes, only_a_response_or_a_refused_connection_rules_out_a_leader_FIX7) {
  EXPECT_EQ(role_after(ErrorCode::none), Role::leader);
  EXPECT_EQ(role_after(ErrorCode::not_leader_or_follower), Role::not_leader);
  EXPECT_EQ(role_after(ErrorCode::cluster_authorization_failed), Role::unknown);
  EXPECT_EQ(read_voter_probe(protocol::DescribeQuorumResponse()).role, Role::unknown);
  EXPECT_EQ(read_voter_probe(fail(ErrorCode::network_exception, Cause::refused)).role,
            Role::not_leader);
  EXPECT_EQ(read_voter_probe(fail(ErrorCode::request_timed_out, "timeout")).role, Role::unknown);
  EXPECT_EQ(read_voter_probe(fail(ErrorCode::network_exception, "TLS")).role, Role::unknown);
}

}  // namespace cairn::cli::voter_probe_test
