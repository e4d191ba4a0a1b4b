// SPDX-License-Identifier: Apache-2.0
// What the node's own broker wants of the active controller and what it was told last. Its
// registration, heartbeats and leave go over the network, or by a direct call where this very node
// is the active controller; which of the two may change from one heartbeat to the next.
//
//   registering --> fenced --wants to serve, caught up--> unfenced --wants to stop--> may stop
//
// Owner: Controller::Core.
#pragma once

#include <optional>

#include <cairn/controller/controller.hpp>
#include <cairn/runtime/event.hpp>

#include "disk_reporter.hpp"

namespace cairn::controller {

class BrokerLife {
 public:
  explicit BrokerLife(Controller::Core& core) : core_(core), disks_(core) {}

  // Controller documents these five.
  runtime::Task<Result<BrokerEpoch>> register_own(LocalBroker self);
  runtime::Task<Result<>> unfence();
  void report_failed_directories(std::vector<DirectoryId> failed);
  void report_cordoned_directories(std::vector<DirectoryId> cordoned);
  runtime::Task<Result<>> leave();

  DiskReporter& disks() { return disks_; }
  BrokerEpoch epoch() const { return epoch_; }
  /// An operator has unregistered the broker while it ran.
  bool was_unregistered() const;
  /// The same, or the broker is being drained.
  bool is_decommissioned() const;
  protocol::BrokerHeartbeatRequest heartbeat() const;
  void note_controller(std::optional<BrokerId> active);
  /// Sends the next heartbeat at once.
  void wake() { changed_.set(); }
  /// Lets unfence() and leave() notice that the controller is stopping.
  void interrupt() { answered_.set(); }

 private:
  protocol::BrokerRegistrationRequest registration() const;
  bool wants_fence() const;
  runtime::Task<> send_heartbeats();
  runtime::Task<> compare_versions();
  Duration heartbeat_pause(ErrorCode last) const;
  runtime::Task<> wait_for_next_heartbeat(Duration pause);

  Controller::Core& core_;
  DiskReporter disks_;
  LocalBroker self_;
  BrokerEpoch epoch_ = no_broker_epoch;
  bool want_fence_ = true;
  bool want_shut_down_ = false;
  std::vector<DirectoryId> failed_directories_;  // of those it registered with
  std::vector<DirectoryId> cordoned_directories_;
  bool fenced_ = true;  // as the last answer said
  bool may_stop_ = false;
  protocol::ApiRanges narrowed_;  // as it was told
  std::uint64_t answers_ = 0;     // to heartbeats
  ErrorCode last_error_ = ErrorCode::none;
  std::optional<BrokerId> controller_;  // the active one
  runtime::Event changed_;              // also the way to the controller: do not wait any longer
  runtime::Event answered_;             // a heartbeat was
};

}  // namespace cairn::controller
