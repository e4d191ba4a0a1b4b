// SPDX-License-Identifier: Apache-2.0
// Whether this broker still leads what a request names. A leader that was frozen or cut off may
// have a successor and not know: before it answers from memory, every replica that could have been
// elected must have fetched from it since the request came (Raft's read index; no clock is
// trusted). Owner: the request's handler, one each, so that one round of fetches confirms all its
// partitions.
#pragma once

#include <optional>

#include <cairn/partition/partition.hpp>

namespace cairn::partition {

class LeadershipCheck {
 public:
  explicit LeadershipCheck(runtime::Clock& clock) : clock_(clock) {}

  /// Errors: those of Partition::check_leader. The first partition that is not confirmed in time
  /// answers for all that come after it.
  runtime::Task<Result<>> confirm(Partition& partition);

 private:
  runtime::Task<bool> is_confirmed(Partition& partition);

  runtime::Clock& clock_;
  std::optional<Instant> asked_;
  bool gave_up_ = false;
};

}  // namespace cairn::partition
