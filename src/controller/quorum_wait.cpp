// SPDX-License-Identifier: Apache-2.0
#include "quorum_wait.hpp"

#include <cairn/base/log.hpp>

namespace cairn::controller {

runtime::Task<> report_quorum_waits(runtime::Clock& clock, const std::optional<raft::Node>& node,
                                    const Peers& peers) {
  constexpr std::chrono::seconds check_interval(5);
  // An election takes less than the time between two checks.
  int checks_without_leader = 0;
  while (co_await clock.sleep_for(check_interval)) {
    if (!node) continue;
    const auto* follower = std::get_if<raft::Follower>(&node->role());
    const bool has_leader = node->is_leader() || (follower != nullptr && follower->has_fetched);
    checks_without_leader = has_leader ? 0 : checks_without_leader + 1;
    if (has_leader || checks_without_leader % 2 != 0) continue;
    std::set<BrokerId> controllers(peers.configured().begin(), peers.configured().end());
    for (const raft::Voter& voter : node->voters().voters()) controllers.insert(voter.key.id);
    controllers.erase(node->settings().self.id);
    std::string states;
    for (const BrokerId id : controllers)
      states += fmt::format("; {}: {}", peers.name_of(id), peers.connection_state(id));
    logging::warn("waiting for an active controller, which needs a majority of the voters{}",
                  states);
  }
}

}  // namespace cairn::controller
