// SPDX-License-Identifier: Apache-2.0
// The active controller's handling of the brokers' reports about logs and disks (ADR 0015). It
// passes them to the pure logic, whose soft state it holds for one quorum epoch.
// Owner: Controller::Core.
#pragma once

#include <cairn/controller/controller.hpp>
#include <cairn/metadata/disk_moves.hpp>
#include <cairn/metadata/log_reports.hpp>

namespace cairn::controller {

class DiskDecisions {
 public:
  explicit DiskDecisions(Controller::Core& core) : core_(core) {}

  void activate();
  void deactivate() { log_reports_.clear(); }

  metadata::Decision<protocol::BrokerRegistrationResponse> decide_conditions(
      const protocol::BrokerRegistrationRequest& report);
  runtime::Task<protocol::FetchResponse> decide_logs(protocol::FetchRequest request);
  /// Enqueues the elections that the stored reports now permit.
  void elect_leaderless();
  /// Enqueues the return of leadership to a broker whose disks have recovered.
  void restore_leaders(BrokerId id);

  const metadata::LogReports& log_reports() const { return log_reports_; }
  const metadata::DiskMoves& moves() const { return moves_; }

 private:
  Controller::Core& core_;
  metadata::LogReports log_reports_;
  metadata::DiskMoves moves_;
};

}  // namespace cairn::controller
