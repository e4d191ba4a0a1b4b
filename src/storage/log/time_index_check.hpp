// SPDX-License-Identifier: Apache-2.0
// A time index has no checksum, and a short one is often in order even if it is garbage. Its last
// offset then lies far beyond the segment. Owner: a Segment, while it reads its indexes.
#pragma once

#include "segment.hpp"

namespace cairn::storage {

/// Whether the entry claims more offsets than the segment has bytes. Only compaction and strong
/// compression explain that, so other segments need no further check.
bool has_doubtful_offset(const Segment& segment, log::TimestampOffset entry);
/// Fails with corrupt_message if the last entry is doubtful, and the batches end before it.
runtime::Task<Result<>> check_time_index_end(Environment& environment, Segment& segment,
                                             std::string directory, const SegmentIndexes& indexes);
/// Raises the segment's largest timestamp to that of the batch which it names. A flipped bit in the
/// time index would otherwise make retention delete the segment early.
runtime::Task<Result<>> confirm_largest_timestamp(Segment& segment, std::string directory);

}  // namespace cairn::storage
