// SPDX-License-Identifier: Apache-2.0
#include "token_sweep.hpp"

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/log/retention_clock.hpp>
#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/transport/peer_clocks.hpp>

#include "core.hpp"

namespace cairn::controller {
namespace {

std::vector<std::shared_ptr<transport::Peer>> peers_of_other_voters(Controller::Core& core) {
  std::vector<std::shared_ptr<transport::Peer>> others;
  for (const raft::Voter& voter : required(core.node).voters().voters()) {
    if (voter.key.id == core.config.node_id) continue;
    if (auto peer = core.peers.find(voter.key.id, Lane::brief)) others.push_back(std::move(peer));
  }
  return others;
}

}  // namespace

runtime::Task<> sweep_tokens(Controller::Core& core) {
  runtime::Clock& clock = core.shard.clock();
  log::RetentionClock time(clock.now(), clock.wall());
  while (co_await clock.sleep_for(core.config.tokens.expiry_check_interval)) {
    time.read(clock.now(), clock.wall());  // the wait after a step begins when it is noticed
    if (!core.active() || core.latest().tokens.empty()) continue;
    auto others = co_await transport::read_clocks(core.shard, peers_of_other_voters(core));
    if (!others || !core.active()) continue;
    time.compare(clock.now(), clock.wall(), *std::move(others));
    const WallTime expiry =
        MUTANT("CLK11") ? clock.wall() : time.read(clock.now(), clock.wall()).expiry;
    auto records = metadata::remove_expired_tokens(core.latest(), expiry);
    if (!records.empty()) core.enqueue(std::move(records));
  }
}

}  // namespace cairn::controller
