// SPDX-License-Identifier: Apache-2.0
// Creates a single-voter quorum from what survives of a cluster's metadata: a corrupt log, one copy
// after a majority of the voters' disks was lost, or only the partitions. It is an operator's last
// resort, and never runs at startup. The old log is kept as a stray directory. REQUIRES, for all
// functions: no process uses the directories. Owner: `cairn log rescue`.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/metadata/rebuild.hpp>
#include <cairn/raft/types.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/meta_properties.hpp>

namespace cairn::storage {

/// What could be read of a metadata log, which may be nothing.
struct SalvagedMetadata {
  std::shared_ptr<const metadata::Image> image;
  Offset end{0};
  Epoch epoch{0};         // the greatest that its log or its quorum-state names
  raft::VoterSet voters;  // empty: kraft.version 0, or lost
  std::int64_t damaged_places = 0;
  std::int64_t unusable_records = 0;  // they depend on lost records
};
/// Read-only. After corruption it continues with the next valid batch.
runtime::Task<Result<SalvagedMetadata>> salvage_metadata(Environment& environment,
                                                         std::string directory);

/// One of log.dirs.
struct RescuedDirectory {
  std::string path;
  MetaProperties meta;
};

/// Lists the partitions in the directories from their own files. Problems are added to `lines`.
runtime::Task<Result<std::vector<metadata::PartitionOnDisk>>> find_partitions(
    Environment& environment, const std::vector<RescuedDirectory>& directories,
    std::vector<std::string>& lines);

/// Writes `image` as the entire metadata log of `at`, with the node as the only voter. The previous
/// log is kept; returns its path, or an empty string if there was none.
runtime::Task<Result<std::string>> write_rescued(Environment& environment, RescuedDirectory at,
                                                 SalvagedMetadata salvaged,
                                                 std::shared_ptr<const metadata::Image> image);

}  // namespace cairn::storage
