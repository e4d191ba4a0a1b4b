// SPDX-License-Identifier: Apache-2.0
// Lets a follower detect that the quorum leader's process has failed. The leader is alive if it
// responds to a fetch within the fetch's wait time, or to a probe on a separate connection. A busy
// process may delay its controller's responses but not its broker's, so both are probed. A leader
// that responds to neither is reported at once, but a voter campaigns only if a majority has lost
// the leader too. Runs on the controller's shard. Owner: Controller::Core.
#pragma once

#include <functional>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/failure_detector.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::controller {

class LeaderWatch {
 public:
  using Addresses = std::function<std::vector<runtime::Endpoint>(BrokerId)>;

  /// `addresses` returns every endpoint of a node's process, or none if it must not be probed.
  LeaderWatch(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config,
              Addresses addresses);

  /// Records a request to `node`, whose response is due by `until`.
  void expect_response(BrokerId node, Instant until) { detector_.expect(node, until); }
  void responded(BrokerId node);

  /// Runs until it is cancelled. `leader` returns the known leader, which may be this node. `lost`
  /// is called repeatedly while the leader is unreachable.
  runtime::Task<> run(std::function<std::optional<BrokerId>()> leader, std::function<void()> lost);

  /// Since when a leader's response has been overdue, if a probe timed out too. The value is
  /// kept for the last leader that this node followed, even after this node becomes the leader.
  std::optional<Instant> suspected_since(BrokerId id) const {
    return detector_.suspected_since(id);
  }

 private:
  runtime::Task<> send_probe(BrokerId leader);
  Instant now() const { return shard_.clock().now(); }

  runtime::Shard& shard_;
  runtime::Network& network_;
  BrokerId self_;
  Addresses addresses_;
  metadata::FailureDetector detector_;
  runtime::TaskGroup probes_;
};

}  // namespace cairn::controller
