// SPDX-License-Identifier: Apache-2.0
#include "disk_decisions.hpp"

#include "core.hpp"

namespace cairn::controller {

void DiskDecisions::activate() { moves_.start(core_.latest(), core_.timeline.next_offset() - 1); }

metadata::Decision<protocol::BrokerRegistrationResponse> DiskDecisions::decide_conditions(
    const protocol::BrokerRegistrationRequest& report) {
  using Moving = metadata::DiskMoves::Moving;
  const bool is_stuck = core_.broker.disks().is_metadata_disk_unresponsive();
  return moves_.decide_report(core_.latest(), core_.broker_context(), report,
                              is_stuck ? Moving::postponed : Moving::allowed);
}

runtime::Task<protocol::FetchResponse> DiskDecisions::decide_logs(protocol::FetchRequest request) {
  const auto decide = [&](const metadata::Image& image) {
    return log_reports_.decide(image, core_.heartbeats, core_.broker_context(), request);
  };
  co_return co_await core_.perform(request, decide);
}

void DiskDecisions::elect_leaderless() {
  auto records = log_reports_.elect(core_.latest(), core_.heartbeats, core_.broker_context());
  if (!records.empty()) core_.enqueue(std::move(records));
}

void DiskDecisions::restore_leaders(BrokerId id) {
  auto records = moves_.restore(core_.latest(), core_.config, id);
  if (!records.empty()) core_.enqueue(std::move(records));
}

}  // namespace cairn::controller
