// SPDX-License-Identifier: Apache-2.0
// Publishes the conditions of the node's own disks to the active controller, and decides when the
// broker must stop serving (ADR 0015). Invariant: it waits for nothing that needs this node's
// disks, because the quorum driver may be blocked on one. Owner: BrokerLife.
//
//   serving --a disk is stalled, and the resulting moves are not applied--> withdrawn
//   withdrawn --no disk is stalled, and the moves are applied--> serving
//
// A metadata log that waits for free space counts as a stalled disk.
#pragma once

#include <optional>

#include <cairn/controller/controller.hpp>
#include <cairn/metadata/disk_conditions.hpp>

namespace cairn::controller {

class DiskReporter {
 public:
  explicit DiskReporter(Controller::Core& core) : core_(core) {}

  void report(metadata::DiskConditions conditions, log::DiskCondition metadata_disk);
  /// Runs from the broker's registration until the task is cancelled.
  runtime::Task<> run();

  bool is_withdrawn() const { return withdrawn_; }
  /// While it is, this node commits nothing.
  bool is_metadata_disk_unresponsive() const {
    return metadata_disk_.latency >= log::suspect_latency;
  }

 private:
  /// The quorum driver handles no message while it waits for the disk.
  bool may_miss_elections() const;
  bool is_metadata_blocked() const;
  bool has_work() const;
  runtime::Task<> publish();
  runtime::Task<> check_withdrawal();
  /// Whether the active controller has changes for this broker that it has not applied.
  runtime::Task<bool> is_behind();
  /// The other nodes that may be the active controller, the most likely first.
  std::vector<BrokerId> possible_controllers() const;
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call(BrokerId controller, Request request);

  Controller::Core& core_;
  metadata::DiskConditions conditions_;
  log::DiskCondition metadata_disk_;
  BrokerId responder_ = no_broker;  // the last other node that responded as the active controller
  std::optional<Instant> behind_since_;
  bool withdrawn_ = false;
  bool is_idle_ = true;
  runtime::Event changed_;
};

}  // namespace cairn::controller
