// SPDX-License-Identifier: Apache-2.0
// The ballast of a log directory: an empty file with preallocated space, which is deleted when the
// node needs space to start or to delete a partition. XFS needs free blocks even to create a file.
// Kafka ignores the file. A failure here only leaves the directory without ballast. Owner: none;
// the file is the only state, so any shard may release it.
#pragma once

#include <string_view>

#include <cairn/storage/environment.hpp>

namespace cairn::storage {

inline constexpr std::string_view ballast_file = "cairn-ballast";

/// Allocates the ballast if there is room above the reserve. An existing file is allocated again,
/// because a copy of the directory has the file without its space.
runtime::Task<> allocate_ballast(Environment& environment, DirectoryHealth& health);
/// The same, but only if the file is missing.
runtime::Task<> restore_ballast(Environment& environment, DirectoryHealth& health);
/// Returns false if there was none.
runtime::Task<bool> release_ballast(Environment& environment, const DirectoryHealth& health);
/// Releases the ballast if less than its size is free.
runtime::Task<bool> release_ballast_if_short(Environment& environment,
                                             const DirectoryHealth& health);

}  // namespace cairn::storage
