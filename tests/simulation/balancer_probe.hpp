// SPDX-License-Identifier: Apache-2.0
// Checks the balancer in the committed metadata (I47, I48). Invariant: it changes nothing. Owner:
// the run.
#pragma once

#include <cairn/metadata/balancer_state.hpp>

#include "checkers.hpp"

namespace cairn::simulation {

class BalancerProbe {
 public:
  /// I47. A change of a partition is checked only if no other change of it came with it.
  void look(const std::shared_ptr<const metadata::Image>& image);

  /// The settings and the state in the newest image.
  const balance::Status& status() const { return status_; }
  /// What the balancer still has to do; empty if nothing. REQUIRES: all brokers run.
  std::string remaining_work() const;
  std::size_t started_moves() const { return started_moves_; }
  const std::vector<Violation>& violations() const { return violations_; }

 private:
  void check_start(const metadata::Image& image, const balance::PartitionKey& key,
                   const balance::OwnMove& move);
  void check_end(const metadata::Image& image, const balance::PartitionKey& key,
                 const balance::OwnMove& move);

  std::shared_ptr<const metadata::Image> image_;
  balance::Status status_;
  std::size_t started_moves_ = 0;
  std::vector<Violation> violations_;
};

}  // namespace cairn::simulation
