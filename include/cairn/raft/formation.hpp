// SPDX-License-Identifier: Apache-2.0
// How several controllers with empty directories become one quorum without a format command, how an
// empty node finds the cluster it belongs to, and how one that has a cluster makes sure that it is
// still there (ADR 0005). A node asks every controller it is configured with which cluster it
// is of and which voters it knows, and decides from all the answers together. Pure: reports in, one
// step out.
//
//   someone is formatted --> Join (or Wait), and never Form
//   all listed are there and empty, list the same voters, and this one has the lowest id --> Form
//   no voters are listed, and every bootstrap server is this very node --> Form, alone
//   anything else --> Wait
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <cairn/raft/types.hpp>

namespace cairn::raft {

/// What a controller says of itself.
struct FormationReport {
  std::string cluster_id;  // empty: its directories are empty
  /// Of an empty one: those it is configured with, or itself, its own directory alone known. Of
  /// another: those of the quorum; while it starts itself if it is the only one, else none.
  std::vector<ReplicaKey> voters;
};

struct FormationView {
  ReplicaKey self;
  bool controller = false;
  bool bootstraps_itself = false;  // the bootstrap servers' names are this node's and nobody else's
  std::vector<BrokerId> configured;  // controller.quorum.voters; none with bootstrap servers
  /// Of everyone who was asked, in one pass; nothing: it cannot be reached. Addresses without an id
  /// (bootstrap servers) have negative ones.
  std::map<BrokerId, std::optional<FormationReport>> reports;
};

/// Propose a new cluster with these voters.
struct FormCluster {
  std::vector<ReplicaKey> voters;
};
/// Belong to this one. Voters: what a controller writes into its 0-0 checkpoint.
struct JoinCluster {
  std::string cluster_id;
  std::vector<ReplicaKey> voters;
};
struct WaitForOthers {
  std::string why;
};
/// Waiting would not help.
struct RefuseToStart {
  std::string why;
};
using FormationStep = std::variant<FormCluster, JoinCluster, WaitForOthers, RefuseToStart>;

FormationStep decide_formation(const FormationView& view);

/// A node whose directory belongs to a cluster, before it takes its place there.
struct ReturnView {
  ReplicaKey self;
  std::string cluster_id;
  std::string directory;                                       // its path
  VoterSet voters;                                             // as its metadata says
  std::vector<BrokerId> configured;                            // controller.quorum.voters
  std::map<BrokerId, std::optional<FormationReport>> reports;  // none before anybody was asked
};
struct TakePart {};
using ReturnStep = std::variant<TakePart, WaitForOthers, RefuseToStart>;

/// One of several voters leads only by the votes of others, which tell it enough. A voter alone
/// asks those that controller.quorum.voters names beside it; who only follows asks whether the
/// quorum is the one it knows.
ReturnStep decide_return(const ReturnView& view);

}  // namespace cairn::raft
