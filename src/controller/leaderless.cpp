// SPDX-License-Identifier: Apache-2.0
#include "leaderless.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/log/names.hpp>

#include "core.hpp"

namespace cairn::controller {

using runtime::Task;

namespace {

constexpr Duration voter_reply_timeout = std::chrono::seconds(1);

/// "controller 2", "controllers 1, 2 and 3".
std::string name_controllers(const std::vector<BrokerId>& ids) {
  std::string out = ids.size() == 1 ? "controller " : "controllers ";
  for (std::size_t i = 0; i < ids.size(); i++) {
    if (i > 0) out += i + 1 == ids.size() ? " and " : ", ";
    out += fmt::to_string(ids[i].value());
  }
  return out;
}

/// The error of a call that had no time left is not reported, because it is not the cause.
Task<> query_voter(runtime::Clock& clock, std::shared_ptr<transport::Peer> peer, Instant deadline,
                   VoterReply& word) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = log::metadata_topic_name;
  topic.partitions.emplace_back();
  const auto response = co_await peer->call_by(std::move(request), std::nullopt, deadline);
  if (!response)
    word.unreachable = clock.now() < deadline ? response.error().message() : "no response";
  if (!response || response->topics.empty() || response->topics.front().partitions.empty())
    co_return;
  word.leader = BrokerId(response->topics.front().partitions.front().leader_id);
}

}  // namespace

std::string why_leaderless(const std::vector<VoterReply>& voters) {
  std::map<std::string, std::vector<BrokerId>> silent;  // by error message
  std::vector<BrokerId> there;
  const VoterReply* follower = nullptr;
  for (const VoterReply& voter : voters) {
    (voter.unreachable.empty() ? there : silent[voter.unreachable]).push_back(voter.id);
    if (voter.unreachable.empty() && voter.leader != no_broker) follower = &voter;
  }
  std::string out = "no leader: ";
  for (const auto& [why, ids] : silent) {
    out += fmt::format("{} cannot be reached ({}); ", name_controllers(ids), why);
  }
  const std::size_t majority = voters.size() / 2 + 1;
  if (there.size() < majority) {
    return out + fmt::format("the quorum needs {} of {} voters", majority, voters.size());
  }
  if (follower != nullptr) {
    return out + fmt::format("controller {} follows controller {}", follower->id, follower->leader);
  }
  return out + fmt::format("{} {} not elected one yet", name_controllers(there),
                           there.size() == 1 ? "has" : "have");
}

/// Queries all voters concurrently, each on a separate connection.
Task<std::string> Controller::why_leaderless() {
  if (!core_->node) co_return "no leader: this node has not found its quorum yet";
  std::vector<VoterReply> words;
  for (const raft::Voter& voter : required(core_->node).voters().voters())
    words.push_back({voter.key.id});
  std::ranges::sort(words, {}, &VoterReply::id);
  const Instant deadline = core_->now() + voter_reply_timeout;
  std::vector<Task<>> queries;
  for (VoterReply& word : words) {
    if (word.id == core_->config.node_id) continue;
    if (auto peer = core_->peers.find(word.id, Lane::formation)) {
      queries.push_back(query_voter(core_->shard.clock(), std::move(peer), deadline, word));
    } else {
      word.unreachable = "its address is not known";
    }
  }
  co_await runtime::do_all(core_->shard.context(), std::move(queries));
  co_return controller::why_leaderless(words);
}

}  // namespace cairn::controller
