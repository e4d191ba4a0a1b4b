// SPDX-License-Identifier: Apache-2.0
// Checks the quorum's responses for what makes Apache Kafka exit. Cairn's own nodes tolerate such
// responses, so Raft's invariants alone would not find them. Owner: Quorum.
#pragma once

#include <map>
#include <set>
#include <tuple>

#include <gtest/gtest.h>

#include "member.hpp"

namespace cairn::raft::testing {

class KafkaRules {
 public:
  void check(const Request& request, const Member& sender, const Response& response) {
    std::visit(
        [&](const auto& body) {
          EXPECT_NE(body.error, ErrorCode::invalid_request);
          check_leader(body.leader);
        },
        response);
    if (const auto* vote = std::get_if<VoteResponse>(&response);
        vote != nullptr && !sender.recovering)
      check_vote(sender.key, std::get<VoteRequest>(request), *vote);
    const auto* fetch = std::get_if<FetchResponse>(&response);
    if (fetch == nullptr || fetch->error != ErrorCode::none) return;
    check_high_watermark(fetch->leader.epoch, fetch->high_watermark);
    if (!fetch->diverging) return;
    EXPECT_GE(fetch->diverging->offset, std::get<FetchRequest>(request).high_watermark)
        << "a divergence below the follower's high watermark";
  }

 private:
  void check_leader(const LeaderHint& hint) {
    if (hint.leader == no_broker) return;
    const BrokerId first = leaders_.emplace(hint.epoch, hint.leader).first->second;
    EXPECT_EQ(hint.leader, first) << "two leaders are named for epoch " << hint.epoch.value();
  }

  /// A candidate asks again only if it has no answer. It follows a leader that a response names,
  /// and then counts no vote. A recovering voter has forgotten its vote.
  void check_vote(const ReplicaKey& voter, const VoteRequest& request, const VoteResponse& vote) {
    if (request.pre_vote || vote.error != ErrorCode::none || vote.leader.leader != no_broker)
      return;
    const std::tuple ballot(voter, request.candidate, request.epoch);
    if (vote.granted) granted_.insert(ballot);
    EXPECT_EQ(vote.granted, granted_.contains(ballot)) << "a vote is withdrawn";
  }

  /// A follower may know what any leader up to this one has reported.
  void check_high_watermark(Epoch epoch, Offset reported) {
    if (reported == no_offset) {
      EXPECT_FALSE(high_watermarks_.contains(epoch)) << "the high watermark becomes unknown";
      return;
    }
    for (const auto& [earlier, known] : high_watermarks_) {
      if (earlier > epoch) break;
      EXPECT_GE(reported, known) << "the high watermark falls in epoch " << epoch.value();
    }
    high_watermarks_[epoch] = reported;
  }

  std::map<Epoch, BrokerId> leaders_;
  std::set<std::tuple<ReplicaKey, ReplicaKey, Epoch>> granted_;  // voter, candidate, epoch
  std::map<Epoch, Offset> high_watermarks_;
};

}  // namespace cairn::raft::testing
