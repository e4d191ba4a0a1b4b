// SPDX-License-Identifier: Apache-2.0
#include "voter_probe.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/survey/metadata_followers.hpp>

namespace cairn::cli {

runtime::Task<std::string> why_voter_is_needed(client::Admin& admin,
                                               client::QuorumDescription quorum, BrokerId leaving) {
  const auto others = std::ssize(quorum.voters) -
                      std::ranges::count(quorum.voters, leaving, &client::QuorumReplica::id);
  const auto followers = co_await survey::find_metadata_followers(admin);
  if (!followers)
    co_return fmt::format("the quorum does not respond: {}", followers.error().message());
  const auto running = std::ranges::count_if(quorum.voters, [&](const client::QuorumReplica& one) {
    return one.id != leaving && followers->voters.contains(one.id);
  });
  if (others == 0 || 2 * running > others) co_return "";
  co_return fmt::format(
      "only {} of the other {} controllers run, which is no majority; start them first", running,
      others);
}

}  // namespace cairn::cli
