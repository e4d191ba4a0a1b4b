// SPDX-License-Identifier: Apache-2.0
// The empty file <first>-<next>.removed in a partition's directory: `cairn log repair` has removed
// the records of these offsets. Kafka and earlier releases ignore the file. Invariant: it exists
// until the replica is rebuilt, or no other replica has the records. Stateless.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// Nothing if the name is not a marker's.
std::optional<RemovedRange> parse_removal_marker(std::string_view name);
/// The marker survives a crash on return.
runtime::Task<Result<>> write_removal_marker(runtime::Disk& disk, std::string directory,
                                             RemovedRange range);
runtime::Task<Result<>> copy_removal_markers(const PartitionLog& original, PartitionLog& copy);
/// Deletes the marker. One that returns after a crash only repeats the comparison.
runtime::Task<Result<>> forget_removal(PartitionLog& log, RemovedRange range);

/// Call it before a follower appends `batches`. If a repair has removed some of their records, the
/// files that a rebuild has discarded may hold the last copy, and are saved.
runtime::Task<Result<>> save_discarded_if_incomplete(PartitionLog& log, BytesView batches);

}  // namespace cairn::storage
