// SPDX-License-Identifier: Apache-2.0
// The files that tell a lost segment from a compacted one. An empty segment with a marker takes the
// place of a lost one until a rebuild, retention or compaction removes both. A compacted log also
// lists its closed segments. Invariant: the list is removed durably before the cleaner replaces a
// segment. Owner: the log's writer, or its recovery.
#pragma once

#include <cairn/log/missing_segments.hpp>
#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

std::string missing_marker_name(Offset base);
std::optional<Offset> parse_missing_marker(std::string_view name);

/// Durably creates the marker and an empty segment at `base`. The segment is not added to `files`.
runtime::Task<Result<>> write_placeholder(runtime::Disk& disk, const LogFiles& files, Offset base);
std::shared_ptr<Segment> placeholder_segment(const LogFiles& files, Offset base);
/// The range of a placeholder at `base`, whose successor begins at `next`.
CorruptRange lost_range(Offset base, Offset next);
/// For a segment that is deleted, replaced or truncated.
runtime::Task<Result<>> remove_missing_marker(runtime::Disk& disk, const LogFiles& files,
                                              const Segment& segment);

/// Handles a segment whose file was removed under the running broker. A closed one gets a
/// placeholder. The active one takes the directory offline, because appends to it would be lost.
runtime::Task<Result<>> replace_if_vanished(PartitionLog& log, std::shared_ptr<Segment> segment);

/// All segments but the last.
log::SegmentList closed_segments(const LogFiles& files, std::optional<Offset> clean_point);
/// Not flushed, and skipped on a full disk: an older or incomplete list only detects less.
runtime::Task<Result<>> write_segment_list(runtime::Disk& disk, const LogFiles& files,
                                           log::SegmentList list);
/// Lists the closed segments of an open log.
runtime::Task<Result<>> update_segment_list(runtime::Disk& disk, const LogFiles& files);
/// The same, with the active segment, which takes no more appends.
runtime::Task<Result<>> list_before_roll(runtime::Disk& disk, const LogFiles& files);
runtime::Task<Result<>> remove_segment_list(runtime::Disk& disk, const LogFiles& files);

/// After a read at `offset` has failed: whether that segment had vanished, and is now replaced.
runtime::Task<bool> has_lost_segment(PartitionLog& log, Offset offset, Error error);

}  // namespace cairn::storage
