// SPDX-License-Identifier: Apache-2.0
#include "leader_watch.hpp"

#include <cairn/transport/liveness_probe.hpp>

namespace cairn::controller {

using runtime::Task;
using transport::Sign;

namespace {

/// 700 ms with the default of controller.quorum.fetch.timeout.ms, and longer with longer ones.
/// Shorter than the limit for brokers, because a majority of the voters must agree before the
/// broker in the leader's process can be fenced.
Duration leader_silence_limit(const config::ServerConfig& config) {
  return std::max<Duration>(std::chrono::milliseconds(700), config.quorum.fetch_timeout * 7 / 20);
}
constexpr Duration leader_probe_timeout = std::chrono::seconds(1);
constexpr Duration first_fetch = std::chrono::milliseconds(500);
constexpr Duration between_looks = std::chrono::milliseconds(200);
constexpr Duration between_looks_at_self = std::chrono::seconds(1);

}  // namespace

LeaderWatch::LeaderWatch(runtime::Shard& shard, runtime::Network& network,
                         const config::ServerConfig& config, Addresses addresses)
    : shard_(shard),
      network_(network),
      self_(config.node_id),
      addresses_(std::move(addresses)),
      detector_(self_, leader_silence_limit(config)),
      probes_(shard.context()) {}

void LeaderWatch::responded(BrokerId node) {
  detector_.responded(node, now());
  detector_.waits(node);  // until the next request to it
}

Task<> LeaderWatch::run(std::function<std::optional<BrokerId>()> leader,
                        std::function<void()> lost) {
  std::optional<BrokerId> followed;
  Instant next = now();
  while (co_await shard_.clock().sleep_until(next)) {
    const std::optional<BrokerId> known = leader();
    next = now() + (known == self_ ? between_looks_at_self : between_looks);
    if (known == self_) {
      followed.reset();  // the detector keeps the last leader's state
    } else if (known && known != followed) {
      followed = known;
      detector_.begin(now() + first_fetch);
    }
    if (!followed) continue;
    detector_.allow_pauses(addresses_(*followed).empty() ? std::set{*followed}
                                                         : std::set<BrokerId>());
    // Also runs without a leader, because other voters report the lost one until they lose it too.
    const auto orders = detector_.look({self_, *followed}, now());
    for (const BrokerId id : orders.to_probe) probes_.spawn(send_probe(id));
    if (known && !orders.lost.empty()) lost();
    next = orders.next;
  }
  probes_.cancel();
  co_await probes_.join();
}

Task<> LeaderWatch::send_probe(BrokerId leader) {
  const auto note = [this, leader](Sign sign) {
    if (sign == Sign::accepted) detector_.accepted(leader);
    if (sign == Sign::answered) detector_.responded(leader, now());
  };
  std::vector<Task<>> questions;
  for (runtime::Endpoint& at : addresses_(leader)) {
    questions.push_back(
        transport::ask_for_sign(shard_, network_, std::move(at), leader_probe_timeout, note));
  }
  co_await runtime::do_all(shard_.context(), std::move(questions));
}

}  // namespace cairn::controller
