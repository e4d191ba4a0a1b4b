// SPDX-License-Identifier: Apache-2.0
// Whether the process that leads the quorum still turns, as one sees it that follows: it answers a
// fetch within the time that the fetch gives it, or else a question over a connection of its own.
// A busy process may hold up its controller's answers, and not its broker's: both are asked. One
// that answers none need not be waited for. What comes of that is the quorum's affair: a voter
// campaigns only if a majority has lost the leader, too. On the controller's shard. Owner:
// Controller::Core.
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

  /// `addresses`: all that the process of a node listens at; none if it must not be probed.
  LeaderWatch(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config,
              Addresses addresses);

  /// It was asked for something, and may take its time until then.
  void asked(BrokerId node, Instant until) { detector_.expect(node, until); }
  void answered(BrokerId node);

  /// Runs until it is cancelled. `leader`: who leads, as far as this node knows, itself
  /// included; `lost` is told again while it stays silent.
  runtime::Task<> run(std::function<std::optional<BrokerId>()> leader, std::function<void()> lost);

  /// Since when a leader has owed this node a word, if it was asked in vain. It is known of the one
  /// that was followed last, also once this node leads.
  std::optional<Instant> suspected_since(BrokerId id) const {
    return detector_.suspected_since(id);
  }

 private:
  runtime::Task<> ask(BrokerId leader);
  Instant now() const { return shard_.clock().now(); }

  runtime::Shard& shard_;
  runtime::Network& network_;
  BrokerId self_;
  Addresses addresses_;
  metadata::FailureDetector detector_;
  runtime::TaskGroup questions_;
};

}  // namespace cairn::controller
