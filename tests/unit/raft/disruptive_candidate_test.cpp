// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "member.hpp"

namespace cairn::raft {
namespace disruptive_candidate_test {

using namespace std::chrono_literals;

TEST(DisruptiveCandidate, does_not_keep_a_voter_with_a_longer_log_from_campaigning) {
  const ReplicaKey self{BrokerId(1), Uuid{1, 1}}, stale{BrokerId(2), Uuid{1, 2}};
  const Instant began{1h};
  Startup startup;
  startup.voters = {{no_offset, VoterSet({{self, {}, 0, 1}})}};
  startup.kraft_versions = {{no_offset, 1}};
  Node node(testing::settings_of(self), std::move(startup), Random(3), began);
  node.start(began);
  node.change_voters(VoterSet({{self, {}, 0, 1}, {stale, {}, 0, 1}}), std::nullopt);
  int campaigns = 0;
  for (Instant now = began; now < began + 30s; now += 100ms) {
    node.step(1, VoteRequest{std::nullopt, self, stale, node.epoch() + 1, {}}, now);
    campaigns += std::holds_alternative<Prospective>(node.role()) ? 1 : 0;
  }
  EXPECT_GE(campaigns, 10);
}

}  // namespace disruptive_candidate_test
}  // namespace cairn::raft
