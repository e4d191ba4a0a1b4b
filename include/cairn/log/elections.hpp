// SPDX-License-Identifier: Apache-2.0
// What is known of a partition's elections since some records were written, and what follows for a
// truncation of those records. Pure.
#pragma once

#include <cstdint>

#include <cairn/base/ids.hpp>

namespace cairn::log {

enum class Elections : std::uint8_t {
  unknown,  // the metadata log does not reach back far enough, or cannot be read
  unclean,  // a leader may have lacked committed records
  clean,
};

enum class TruncatedRecords : std::uint8_t { uncommitted, unknown, possibly_committed, committed };

/// A replica's high watermark is only a lower bound: a checkpoint is seconds old, and a follower
/// learns it late. Only clean elections prove that the records above it were not committed.
TruncatedRecords classify_truncation(Offset first, Offset high_watermark, Elections elections);

}  // namespace cairn::log
