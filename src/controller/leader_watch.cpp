// SPDX-License-Identifier: Apache-2.0
#include "leader_watch.hpp"

#include <cairn/transport/liveness_probe.hpp>

namespace cairn::controller {

using runtime::Task;
using transport::Sign;

namespace {

/// 700 ms with the default of controller.quorum.fetch.timeout.ms, and longer with longer ones.
/// Shorter than with brokers: a majority of the voters must agree, and only then is the broker
/// judged that runs beside the leader.
Duration patience_of(const config::ServerConfig& config) {
  return std::max<Duration>(std::chrono::milliseconds(700), config.quorum.fetch_timeout * 7 / 20);
}
constexpr Duration question_patience = std::chrono::seconds(1);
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
      detector_(self_, patience_of(config)),
      questions_(shard.context()) {}

void LeaderWatch::answered(BrokerId node) {
  detector_.answered(node, now());
  detector_.waits(node);  // until it is asked for something again
}

Task<> LeaderWatch::run(std::function<std::optional<BrokerId>()> leader,
                        std::function<void()> lost) {
  std::optional<BrokerId> followed;
  Instant next = now();
  while (co_await shard_.clock().sleep_until(next)) {
    const std::optional<BrokerId> known = leader();
    next = now() + (known == self_ ? between_looks_at_self : between_looks);
    if (known == self_) {
      followed.reset();  // what is known of the last one stays, for whoever asks
    } else if (known && known != followed) {
      followed = known;
      detector_.begin(now() + first_fetch);
    }
    if (!followed) continue;
    detector_.allow_pauses(addresses_(*followed).empty() ? std::set{*followed}
                                                         : std::set<BrokerId>());
    // Also while there is none: others go on naming the one that was lost until they have lost it.
    const auto orders = detector_.look({self_, *followed}, now());
    for (const BrokerId id : orders.ask) questions_.spawn(ask(id));
    if (known && !orders.lost.empty()) lost();
    next = orders.next;
  }
  questions_.cancel();
  co_await questions_.join();
}

Task<> LeaderWatch::ask(BrokerId leader) {
  const auto note = [this, leader](Sign sign) {
    if (sign == Sign::accepted) detector_.accepted(leader);
    if (sign == Sign::answered) detector_.answered(leader, now());
  };
  std::vector<Task<>> questions;
  for (runtime::Endpoint& at : addresses_(leader)) {
    questions.push_back(
        transport::ask_for_sign(shard_, network_, std::move(at), question_patience, note));
  }
  co_await runtime::do_all(shard_.context(), std::move(questions));
}

}  // namespace cairn::controller
