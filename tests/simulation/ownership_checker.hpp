// SPDX-License-Identifier: Apache-2.0
// Checks I34 and I35 for the partitions of a consumer group or the active tasks of a streams group,
// from what the members observe. A member that the coordinator has removed keeps its partitions
// until it finds out, so two owners are permitted if the session of one may have expired. Pure.
// Owner: the run.
#pragma once

#include <map>
#include <optional>

#include <cairn/base/time.hpp>

#include "checkers.hpp"

namespace cairn::simulation {

class OwnershipChecker {
 public:
  /// Without a session timeout, no session may expire.
  OwnershipChecker(std::optional<Duration> session_timeout, Duration rebalance_timeout)
      : session_timeout_(session_timeout), rebalance_timeout_(rebalance_timeout) {}

  /// The coordinator has accepted a heartbeat that the member sent at `sent`.
  void renew(int member, Instant sent);
  bool may_be_removed(int member, Instant now) const;
  /// A classic member has received a JoinGroup response. If it may have been removed, its
  /// heartbeats and commits do not prove that it owns its partitions, until it has applied a new
  /// assignment.
  void note_rejoin(int member, Instant now);
  void note_assignment(int member);

  void acquire(int member, int partition, Instant now);
  void release(int member, int partition);
  void release_all(int member);
  /// The coordinator has accepted an offset commit that the member began at `began`.
  void note_commit(int member, int partition, Instant began);

  /// Whether each of the first `partitions` has exactly one owner.
  bool is_complete(int partitions) const;
  const std::vector<Violation>& violations() const { return violations_; }

 private:
  struct Holding {
    Instant since;
    Instant last_commit = Instant::min();
    bool may_be_lost = false;
  };

  std::optional<Duration> session_timeout_;
  Duration rebalance_timeout_;
  std::map<int, Instant> renewed_;                  // by member
  std::map<int, Instant> resumed_;                  // by member: the renewal that ended a long gap
  std::map<int, std::map<int, Holding>> holdings_;  // by partition and member
  std::vector<Violation> violations_;
};

}  // namespace cairn::simulation
