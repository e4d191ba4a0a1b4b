// SPDX-License-Identifier: Apache-2.0
// Replaces the files with unreadable sectors at which a journal replay or a repair would fail. The
// originals are kept as .damaged files. Owner: `cairn log repair`, before its other steps.
#pragma once

#include <string>
#include <vector>

#include <cairn/storage/verify.hpp>

namespace cairn::storage {

/// For a partition's directory, or for those in a log directory. A segment gets zeros in place of
/// its unreadable sectors, and its log a loss marker. The metadata log is left to `cairn log
/// rescue`. Returns what was done, or would be. REQUIRES: no process uses the directory.
runtime::Task<Result<std::vector<std::string>>> replace_unreadable_files(runtime::Disk& disk,
                                                                         std::string directory,
                                                                         RepairMode mode);

}  // namespace cairn::storage
