// SPDX-License-Identifier: Apache-2.0
// How a node finds its cluster before it takes part in the quorum, and what it tells other nodes
// that are searching too (ADR 0005). Owner: Controller::Core.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <cairn/controller/controller.hpp>
#include <cairn/raft/types.hpp>

namespace cairn::controller {

class Formation {
 public:
  explicit Formation(Controller::Core& core) : core_(core) {}

  /// Joins or forms a cluster of several controllers, on an empty node. Returns its ID.
  runtime::Task<Result<std::string>> find_cluster();
  /// Checks that the node's cluster still exists, in the cases where no election would show it.
  runtime::Task<Result<>> confirm_cluster(raft::VoterSet voters);
  std::vector<raft::ReplicaKey> known_voters() const;
  raft::VoterSet voters_of(const std::vector<raft::ReplicaKey>& keys) const;

  /// Records why this node must not take part in the quorum, and returns the error for start().
  std::unexpected<Error> refuse(std::string why);
  const std::string& refusal() const { return refusal_; }
  /// The voters that have responded with another cluster ID.
  std::set<BrokerId>& foreign_voters() { return foreign_voters_; }
  const std::set<BrokerId>& foreign_voters() const { return foreign_voters_; }

 private:
  std::vector<BrokerId> configured_voters() const;

  Controller::Core& core_;
  std::string refusal_;
  std::set<BrokerId> foreign_voters_;
  bool returns_alone_ = false;  // its own log names this node as the only voter
};

}  // namespace cairn::controller
