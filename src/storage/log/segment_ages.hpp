// SPDX-License-Identifier: Apache-2.0
// The largest timestamp of a segment that was loaded from disk comes from its time index, which has
// no checksum. These functions correct it by the batches, before a decision rests on it. They run
// beside the writer, and fail with offset_not_available if the segment changed meanwhile.
// Stateless.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// Whether the segment is older than `kept_from` only by a time index from disk.
bool has_unchecked_expiry(const Segment& segment, std::int64_t kept_from);
/// Looks for a batch that the index hides. Reads the whole segment only if its file was written at
/// or after `kept_from`; else all its records have been stored for long enough.
runtime::Task<Result<>> check_expiry(PartitionLog& log, std::shared_ptr<Segment> segment,
                                     std::int64_t kept_from);
/// Whether a time index from disk dates the segment in the future, which stops retention.
bool has_unchecked_future(const PartitionLog& log, const Segment& segment);
/// Reads the whole segment if the batch that the index names has another timestamp.
runtime::Task<Result<>> check_future_age(PartitionLog& log, std::shared_ptr<Segment> segment);
/// Reads the whole segment.
runtime::Task<Result<>> measure_age(PartitionLog& log, std::shared_ptr<Segment> segment);

}  // namespace cairn::storage
