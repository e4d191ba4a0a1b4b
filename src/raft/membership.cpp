// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdlib>

#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/raft/membership.hpp>

namespace cairn::raft {
namespace {

/// Two changes that do not know of one another may have majorities without a common voter.
Result<> may_change(const Node& node) {
  const auto* leader = std::get_if<Leader>(&node.role());
  ASSERT(leader != nullptr, "only the leader changes the voters");
  if (node.high_watermark() <= leader->epoch_start) {
    return fail(ErrorCode::request_timed_out, "the leader has not committed anything yet");
  }
  if (node.kraft_version() < 1) {
    return fail(ErrorCode::unsupported_version,
                "kraft.version is 0: the voters are fixed by controller.quorum.voters");
  }
  if (node.voters_offset() >= node.high_watermark() && !MUTANT("L13-change")) {
    return fail(ErrorCode::request_timed_out, "the previous voter change is not committed yet");
  }
  return {};
}

/// Until it has what is committed, and while it is silent, it would hold up every commit.
bool keeps_up(const Node& node, const ReplicaKey& key, Instant now) {
  const auto& observers = std::get<Leader>(node.role()).observers;
  const auto at = observers.find(key);
  return at != observers.end() && at->second.last_caught_up != Instant{} &&
         now - at->second.last_fetch < node.settings().fetch_timeout * 3 / 2;
}

Result<> check_kraft_version(const Node& node, const Voter& voter) {
  const std::int16_t level = node.kraft_version();
  if (voter.min_kraft_version <= level && level <= voter.max_kraft_version) return {};
  return fail(ErrorCode::invalid_request,
              "the controller does not support the quorum's kraft.version");
}

}  // namespace

Result<VoterSet> with_voter(const Node& node, Voter voter, Instant now) {
  TRY(may_change(node));
  if (node.voters().find(voter.key.id) != nullptr) {
    return fail(ErrorCode::duplicate_voter, "a voter with this ID already exists");
  }
  TRY(check_kraft_version(node, voter));
  if (!keeps_up(node, voter.key, now)) {
    return fail(ErrorCode::request_timed_out,
                "the controller has not caught up with the metadata log yet");
  }
  std::vector<Voter> voters = node.voters().voters();
  voters.push_back(std::move(voter));
  return VoterSet(std::move(voters));
}

Result<VoterSet> without_voter(const Node& node, const ReplicaKey& voter) {
  TRY(may_change(node));
  std::vector<Voter> voters = node.voters().voters();
  if (std::erase_if(voters, [&](const Voter& known) { return known.key == voter; }) == 0) {
    return fail(ErrorCode::voter_not_found, "no voter has this node ID and directory ID");
  }
  if (voters.empty()) return fail(ErrorCode::invalid_request, "the only voter cannot be removed");
  return VoterSet(std::move(voters));
}

Result<VoterSet> with_updated_voter(const Node& node, Voter voter) {
  TRY(check_kraft_version(node, voter));
  if (!node.voters().contains(voter.key)) {
    return fail(ErrorCode::voter_not_found, "no voter has this node ID and directory ID");
  }
  if (node.kraft_version() < 1 || !is_outdated(node.voters(), voter)) return node.voters();
  TRY(may_change(node));
  std::vector<Voter> voters = node.voters().voters();
  std::erase_if(voters, [&](const Voter& known) { return known.key.id == voter.key.id; });
  voters.push_back(std::move(voter));
  return VoterSet(std::move(voters));
}

bool is_outdated(const VoterSet& voters, const Voter& voter) {
  if (!voters.contains(voter.key)) return false;
  const Voter& known = *voters.find(voter.key.id);
  return !std::ranges::is_permutation(known.endpoints, voter.endpoints) ||
         known.min_kraft_version != voter.min_kraft_version ||
         known.max_kraft_version != voter.max_kraft_version;
}

bool is_removed_leader(const Node& node) {
  return node.is_leader() && !node.voters().contains(node.settings().self) &&
         node.voters_offset() < node.high_watermark();
}

bool VoteSeeker::is_new(const Sign& last, Epoch epoch, const VoterReport& report) {
  // A leader may work the time out anew for each answer, from clocks of its own that it rounds.
  constexpr std::int64_t rounding_ms = 100;
  return last.epoch != epoch || last.report.key != report.key ||
         std::abs(report.last_fetch - last.report.last_fetch) > rounding_ms;
}

MembershipStep VoteSeeker::next(Epoch epoch, const std::vector<VoterReport>& voters, Instant now) {
  const auto same_id = [&](const VoterReport& voter) { return voter.key.id == self_.id; };
  const auto at = std::ranges::find_if(voters, same_id);
  if (at == voters.end()) return AskForVote{};
  if (at->key == self_) return AskNothing{};
  if (!sign_ || is_new(*sign_, epoch, *at)) sign_ = Sign{epoch, *at, now};
  if (now - sign_->seen < patience_) return AskNothing{};
  return AskForRemoval{at->key};
}

}  // namespace cairn::raft
