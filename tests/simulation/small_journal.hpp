// SPDX-License-Identifier: Apache-2.0
// Sizes with which a simulated journal is created, filled, reused and removed within seconds.
// Shared by the runs and the unit tests.
#pragma once

#include <cairn/storage/journal_options.hpp>

namespace cairn::simulation {

constexpr storage::JournalOptions small_journal(std::uint32_t extent_bytes) {
  return {
      .max_bytes = std::uint64_t{6} * extent_bytes,
      .extent_bytes = extent_bytes,
      .block_bytes = 512,
      .largest_append = extent_bytes / 4,
      .large_append = extent_bytes / 16,
      .appends_before_creation = 1,
      .checkpoint_bytes = std::uint64_t{2} * extent_bytes,
      .checkpoint_bytes_per_log = 0,
      .piece_bytes = extent_bytes / 16,
      .logs_flushed_singly = 1,
      .overlap = {.write_interval = std::chrono::microseconds(150), .window = 3, .queueing = 4}};
}

}  // namespace cairn::simulation
