// SPDX-License-Identifier: Apache-2.0
// Finds and corrupts the files of a simulated node, and tells from the metadata and the files
// whether the cluster has recovered. Owner: none.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "quorum_cluster.hpp"

namespace cairn::simulation {

/// A broker trusts its page cache for one second after a write. Only faulty memory changes it
/// there.
inline constexpr Duration cache_residence = std::chrono::milliseconds(1'100);

enum class StoredFile : std::uint8_t {
  segment,
  coordinator_segment,
  index,
  producer_snapshot,
  leader_epochs,
  checkpoint,  // of a log directory, and its clean shutdown marker
  journal,
  identity,  // meta.properties and partition.metadata
  metadata_segment,
  metadata_snapshot,
  quorum_state,
};

/// Empty for a file that no node reads, such as a stray or a deleted segment.
std::optional<StoredFile> classify_file(std::string_view path);
bool is_in_metadata_directory(std::string_view path);
/// A file of this kind that is not empty.
std::optional<std::string> draw_file(Random& random, const world::SimMachine& machine,
                                     StoredFile kind);
enum class DiskFailure : std::uint8_t { allowed, excluded };

/// Flips a bit or corrupts sectors in the first `limit` bytes, before the zeros at their end.
/// Describes what it did.
std::string corrupt_somewhere(Random& random, world::SimMachine& machine, const std::string& path,
                              std::size_t limit, DiskFailure failure);
/// Whether a file other than a journal has an unreadable sector, at which its directory fails.
bool needs_new_disk(const world::SimMachine& machine);

/// The segments of a partition's directory, one after another.
Bytes segment_bytes(const world::SimMachine& machine, const std::string& directory);
std::size_t count_batches(const world::SimMachine& machine, const std::string& directory);
/// Flips a bit in the last value of that batch of the directory. False if there are fewer batches.
bool corrupt_batch(world::SimMachine& machine, const std::string& directory, std::size_t index);
/// Names a replica of the node that has a corrupt batch or knows of a loss; empty if none has.
std::string find_damage(SimNode& node);

/// Whether the condition holds for some partition.
bool any_partition(const metadata::Image& image,
                   const std::function<bool(const metadata::Partition&)>& condition);
/// All nodes are ready, all controllers vote, all disks are healthy and all ISRs are complete.
bool has_recovered(const QuorumCluster& cluster);
/// The broker leads no partition and is in no ISR.
bool is_relieved(const metadata::Image& image, BrokerId broker);

}  // namespace cairn::simulation
