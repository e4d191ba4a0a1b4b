// SPDX-License-Identifier: Apache-2.0
// The durability and the failover time of a cluster that may run both implementations. Pure.
// Owner: the command.
#pragma once

#include "survey.hpp"

namespace cairn::cli::migration {

struct Guarantees {
  std::int64_t partitions = 0;
  std::int64_t flushed_partitions = 0;  // each replica flushes a record before it counts
  /// Until the slowest broker is fenced. None if the active controller is not known.
  std::optional<std::chrono::milliseconds> after_exit, after_stall;
};

Guarantees guarantees_of(const Survey& survey);

}  // namespace cairn::cli::migration
