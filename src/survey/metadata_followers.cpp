// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/survey/metadata_followers.hpp>

namespace cairn::survey {
namespace {

using client::QuorumDescription;
using client::QuorumReplica;

constexpr std::chrono::milliseconds longest_wait_for_fetches{3'000};
/// A fetch waits for half a second at the leader, and counts again when it ends.
constexpr std::int64_t longest_fetch_ms = 700;

/// Adds the replicas that have fetched since `before`, and have all that was committed then.
void add_new_fetchers(const std::vector<QuorumReplica>& before,
                      const std::vector<QuorumReplica>& now, Offset committed,
                      std::set<BrokerId>& fetchers) {
  for (const QuorumReplica& one : now) {
    const auto earlier = std::ranges::find_if(before, [&one](const QuorumReplica& other) {
      return other.id == one.id && other.directory == one.directory;
    });
    const std::int64_t last = earlier == before.end() ? no_timestamp : earlier->last_fetch;
    if (one.last_fetch > last + longest_fetch_ms && one.log_end >= committed)
      fetchers.insert(one.id);
  }
}

/// The leader lists a stopped observer for minutes, and waiting for that one would delay each call.
bool awaits_fetches(const QuorumDescription& first, const diagnosis::MetadataFollowers& found) {
  std::int64_t latest = 0;
  for (const QuorumReplica& voter : first.voters) latest = std::max(latest, voter.last_fetch);
  const auto is_awaited = [latest](const QuorumReplica& one, const std::set<BrokerId>& fetchers) {
    const bool is_new = one.last_fetch == no_timestamp;  // as just after an election
    return !fetchers.contains(one.id) &&
           (is_new || one.last_fetch + longest_wait_for_fetches.count() > latest);
  };
  return std::ranges::any_of(first.voters,
                             [&](const auto& one) { return is_awaited(one, found.voters); }) ||
         std::ranges::any_of(first.observers,
                             [&](const auto& one) { return is_awaited(one, found.nodes); });
}

}  // namespace

runtime::Task<Result<diagnosis::MetadataFollowers>> find_metadata_followers(client::Admin& admin) {
  CO_TRY(const QuorumDescription first, co_await admin.describe_quorum());
  diagnosis::MetadataFollowers found{.voters = {first.leader}, .nodes = {first.leader}};
  runtime::Clock& clock = admin.cluster().shard().clock();
  const Instant deadline = clock.now() + longest_wait_for_fetches;
  while (awaits_fetches(first, found) && clock.now() < deadline) {
    if (!co_await clock.sleep_for(std::chrono::milliseconds(100)))
      co_return fail(ErrorCode::request_timed_out, "the check was interrupted");
    CO_TRY(const QuorumDescription now, co_await admin.describe_quorum());
    // The earlier leader may have failed, and the times of two leaders are not comparable.
    if (now.epoch != first.epoch)
      co_return fail(ErrorCode::not_leader_or_follower, "the quorum has just elected a new leader");
    add_new_fetchers(first.voters, now.voters, first.high_watermark, found.voters);
    add_new_fetchers(first.observers, now.observers, first.high_watermark, found.nodes);
    found.nodes.insert(found.voters.begin(), found.voters.end());
  }
  co_return found;
}

}  // namespace cairn::survey
