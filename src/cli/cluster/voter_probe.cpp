// SPDX-License-Identifier: Apache-2.0
#include "voter_probe.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace cairn::cli {

runtime::Task<Result<std::set<BrokerId>>> find_idle_voters(client::Admin& admin,
                                                           client::QuorumDescription quorum,
                                                           std::set<BrokerId> skipped) {
  // A fetch waits for half a second at the leader, and counts again when it ends.
  constexpr std::int64_t longest_fetch_ms = 700;
  std::map<BrokerId, std::int64_t> awaited;  // with the latest end of the last fetch
  for (const client::QuorumReplica& voter : quorum.voters) {
    if (voter.id != quorum.leader && !skipped.contains(voter.id))
      awaited[voter.id] = voter.last_fetch + longest_fetch_ms;
  }
  runtime::Clock& clock = admin.cluster().shard().clock();
  const Instant deadline = clock.now() + std::chrono::seconds(2);
  while (!awaited.empty() && clock.now() < deadline) {
    if (!co_await clock.sleep_for(std::chrono::milliseconds(50))) break;
    CO_TRY(quorum, co_await admin.describe_quorum());
    for (const client::QuorumReplica& voter : quorum.voters) {
      const auto found = awaited.find(voter.id);
      if (found != awaited.end() && voter.last_fetch > found->second) awaited.erase(found);
    }
  }
  std::set<BrokerId> idle;
  for (const auto& [id, unused] : awaited) idle.insert(id);
  co_return idle;
}

runtime::Task<std::string> why_voter_is_needed(client::Admin& admin,
                                               client::QuorumDescription quorum, BrokerId leaving) {
  const auto others = std::ssize(quorum.voters) -
                      std::ranges::count(quorum.voters, leaving, &client::QuorumReplica::id);
  std::set<BrokerId> skipped = {leaving};
  const auto idle = co_await find_idle_voters(admin, std::move(quorum), std::move(skipped));
  if (!idle) co_return fmt::format("the quorum does not respond: {}", idle.error().message());
  const auto running = others - std::ssize(*idle);
  if (others == 0 || 2 * running > others) co_return "";
  co_return fmt::format(
      "only {} of the other {} controllers run, which is no majority; start them first", running,
      others);
}

}  // namespace cairn::cli
