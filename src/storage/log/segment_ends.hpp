// SPDX-License-Identifier: Apache-2.0
// Checks the end of a segment that was loaded from disk, before retention relies on its age or
// size. Other replicas follow a leader's log start offset, so one wrong file would delete their
// records too. Invariant: a segment that fails the check is verified whole. Stateless.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// Where the whole batches of a segment end. Below the segment's size, it is corrupt.
struct SegmentEnd {
  std::uint64_t position = 0;
  Offset next;
};

/// Reads the segment from `from`, the position of a batch.
runtime::Task<Result<SegmentEnd>> find_segment_end(Environment& environment, std::string directory,
                                                   Segment& segment, std::uint64_t from);

/// Reads only the last batches of an intact segment, and runs beside the writer.
/// offset_not_available: the segment changed meanwhile.
runtime::Task<Result<>> check_segment_end(PartitionLog& log, std::shared_ptr<Segment> segment);

/// Whether the segment's timestamps may omit some records of its offsets.
bool has_unknown_age(const PartitionLog& log, const Segment& segment);

}  // namespace cairn::storage
