// SPDX-License-Identifier: Apache-2.0
// The empty file <offset>.rebuild in a partition's directory: all segments are being discarded, and
// the log restarts empty at <offset>. Recovery completes that, because a prefix of a compacted log
// can hold a key whose tombstone no replica has any more. Invariant: nothing is appended while the
// file exists.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <cairn/base/ids.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::storage {

/// Nothing if the name is not a marker's.
std::optional<Offset> parse_rebuild_marker(std::string_view name);

/// Both changes survive a crash on return.
runtime::Task<Result<>> write_rebuild_marker(runtime::Disk& disk, std::string directory,
                                             Offset start);
runtime::Task<Result<>> remove_rebuild_marker(runtime::Disk& disk, std::string directory,
                                              Offset start);

/// Completes the discard if the directory's `names` include a marker, and updates them.
runtime::Task<Result<>> finish_discard(runtime::Disk& disk, std::string directory,
                                       std::set<std::string, std::less<>>& names);

}  // namespace cairn::storage
