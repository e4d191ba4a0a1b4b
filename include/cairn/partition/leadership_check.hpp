// SPDX-License-Identifier: Apache-2.0
// Confirms that this broker still leads the partitions of a request. A paused or partitioned leader
// may have a successor without knowing it. So before it responds from memory, every electable
// replica must have fetched from it since the request arrived (Raft's read index; no clock is
// trusted). Owner: the request's handler, one per request, so that one round of fetches confirms
// all its partitions.
#pragma once

#include <optional>

#include <cairn/partition/partition.hpp>

namespace cairn::partition {

class LeadershipCheck {
 public:
  explicit LeadershipCheck(runtime::Clock& clock) : clock_(clock) {}

  /// Errors: those of Partition::check_leader. Once one partition is not confirmed in time, all
  /// later ones fail too.
  runtime::Task<Result<>> confirm(Partition& partition);

 private:
  runtime::Task<bool> is_confirmed(Partition& partition);

  runtime::Clock& clock_;
  std::optional<Instant> requested_at_;
  bool gave_up_ = false;
};

}  // namespace cairn::partition
