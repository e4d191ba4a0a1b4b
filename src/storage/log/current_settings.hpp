// SPDX-License-Identifier: Apache-2.0
// Whether retention and compaction may delete records by a log's settings. A broker that was paused
// or isolated may have missed a change that protects them. Stateless.
#pragma once

#include <cairn/base/mutant.hpp>
#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// The log's options may change during the wait. A directory that is filling needs no confirmation:
/// it would reject records, and the controller may be waiting for the same space.
/// REQUIRES: not the writer's turn.
inline runtime::Task<bool> may_delete_by_settings(PartitionLog& log) {
  Environment& environment = log.environment();
  if (!environment.confirm_metadata || MUTANT("X9")) co_return true;
  const bool is_current = co_await environment.confirm_metadata();
  if (is_current || !log.usable()) co_return is_current;
  const bool can_wait = co_await log.health().can_postpone_deletions(environment.disk);
  co_return !can_wait;
}

}  // namespace cairn::storage
