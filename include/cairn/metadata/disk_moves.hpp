// SPDX-License-Identifier: Apache-2.0
// The active controller's decisions on reports of disk conditions, and what it remembers about the
// resulting moves. A broker repeats its report while a fault lasts, so partitions move only on
// fresh evidence. Pure. Owner: the active controller, as soft state.
//
//   report of a fault --> partitions moved --heartbeat, disks healthy--> leadership restored
#pragma once

#include <map>
#include <set>

#include <cairn/metadata/brokers.hpp>

namespace cairn::metadata {

class DiskMoves {
 public:
  /// A controller whose own disk is unresponsive would commit its moves too late to help.
  enum class Moving : std::uint8_t { allowed, postponed };

  /// The other brokers, whose disks may be as slow, report within this time.
  static constexpr Duration slow_disk_delay = std::chrono::milliseconds(2500);

  /// Begins an epoch. The previous controller may have moved partitions up to `last_offset`.
  void start(const Image& image, Offset last_offset);
  Decision<protocol::BrokerRegistrationResponse> decide_report(
      const Image& image, const BrokerContext& context,
      const protocol::BrokerRegistrationRequest& report, Moving moving);
  /// Whether the broker has applied the moves away from its stalled disk.
  bool has_applied_moves(BrokerId id, Offset applied) const;
  /// Returns leadership to a broker whose disks have recovered. Call at its heartbeats.
  std::vector<Record> restore(const Image& image, const config::ServerConfig& server, BrokerId id);

 private:
  using Examined = std::map<BrokerId, Image>;
  /// Whether the rules can decide anything new for the broker since their last pass.
  static bool is_new(Examined& examined, BrokerId id, const Image& image);

  Examined examined_for_moves_, examined_for_return_;
  std::map<BrokerId, Offset> last_move_;    // away from a stalled disk
  std::map<BrokerId, Instant> slow_since_;  // as this controller has seen it
  std::set<BrokerId> displaced_;
};

}  // namespace cairn::metadata
