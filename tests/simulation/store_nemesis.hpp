// SPDX-License-Identifier: Apache-2.0
// What goes wrong in the store of a run of the kind `operator`: it is slow or unreliable, and it
// hides or loses objects. Invariant: the ledger knows of every lost object. Owner: the run.
#pragma once

#include "cluster_nemesis.hpp"
#include "operator_plan.hpp"
#include "record_ledger.hpp"

namespace cairn::simulation {

class StoreNemesis {
 public:
  /// Draws which faults the run has. Those that last end in `nemesis.heal()` at the latest.
  StoreNemesis(Random& random, SimBucket& bucket, RecordLedger& ledger, ClusterNemesis& nemesis,
               const OperatorPlan& plan);

  /// Injects at most one fault.
  void misbehave();

  std::size_t count() const { return count_; }
  std::string words() const;
  /// Whether the owner mark has ever been hidden or lost.
  bool has_struck_mark() const { return has_struck_mark_; }

 private:
  using Strike = void (StoreNemesis::*)();

  void delay_requests();
  void delay_deletions();
  void fail_requests();
  void hide_objects();
  void deny_listing();
  void lose_some_objects();
  void lose_all_objects();
  std::set<std::string> draw_objects(double share);

  Random& random_;
  SimBucket& bucket_;
  RecordLedger& ledger_;
  ClusterNemesis& nemesis_;
  std::vector<std::pair<std::string_view, Strike>> strikes_;
  std::size_t count_ = 0;
  bool has_struck_mark_ = false;
};

}  // namespace cairn::simulation
