// SPDX-License-Identifier: Apache-2.0
// How the voters change (KIP-853): by one at a time, each change a record of the log that rules as
// soon as it is appended and is done when a majority of the new voters has it. Here are the rules
// by which a leader allows one, and by which a controller that does not vote asks for one. Pure:
// who appends and sends is the actor.
#pragma once

#include <optional>
#include <variant>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/raft/node.hpp>

namespace cairn::raft {

/// The voters and one more, which must have caught up and still fetch. REQUIRES: `node` leads.
/// Errors, as Kafka's: request_timed_out (try again), unsupported_version, duplicate_voter,
/// invalid_request.
Result<VoterSet> with_voter(const Node& node, Voter voter, Instant now);
/// The voters without that one, though it may live and may be `node`. REQUIRES: `node` leads.
/// Errors: request_timed_out, unsupported_version, voter_not_found, invalid_request.
Result<VoterSet> without_voter(const Node& node, const ReplicaKey& voter);
/// The voters with the addresses and versions that one of them reports. With kraft.version 0 they
/// stay as configured. REQUIRES: `node` leads. Errors: request_timed_out, voter_not_found,
/// invalid_request.
Result<VoterSet> with_updated_voter(const Node& node, Voter voter);
/// Whether the voter is in the set with other addresses or versions. Their order does not count.
bool is_outdated(const VoterSet& voters, const Voter& voter);
/// Nobody counts on this leader any more: its removal is committed, and it is to resign.
bool is_removed_leader(const Node& node);

/// What the leader says of a voter.
struct VoterReport {
  ReplicaKey key;
  std::int64_t last_fetch;  // in ms, by the leader's clock; -1: none in this epoch
};

struct AskNothing {};
struct AskForRemoval {  // of what this node was before it lost its disk
  ReplicaKey old;
};
struct AskForVote {};
using MembershipStep = std::variant<AskNothing, AskForRemoval, AskForVote>;

/// What a controller asks for that is to vote. Its id may be another machine's, started by mistake
/// here or there: as long as the voter of that id fetches it is not touched.
///
///   id is no voter's --> AskForVote
///   id is that of another directory, silent for `patience` --> AskForRemoval
///   anything else --> AskNothing
class VoteSeeker {
 public:
  VoteSeeker(ReplicaKey self, Duration patience) : self_(self), patience_(patience) {}

  MembershipStep next(Epoch epoch, const std::vector<VoterReport>& voters, Instant now);

 private:
  /// The last sign of life of the voter in our place, and when we first saw that there was no
  /// newer.
  struct Sign {
    Epoch epoch;
    VoterReport report;
    Instant seen;
  };
  static bool is_new(const Sign& last, Epoch epoch, const VoterReport& report);

  ReplicaKey self_;
  Duration patience_;
  std::optional<Sign> sign_;
};

}  // namespace cairn::raft
