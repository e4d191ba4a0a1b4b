// SPDX-License-Identifier: Apache-2.0
// The .deleted segments that a start finds are the evidence that retention, and no fault, removed
// them. Invariant: a crash after their removal leaves nothing that looks like a lost segment.
// Stateless.
#pragma once

#include <set>

#include <cairn/storage/log_files.hpp>
#include <cairn/storage/log_operations.hpp>

#include "cleaner/cleaner_recovery.hpp"

namespace cairn::storage {

/// Call before the .deleted segments at the offsets `retired` are removed. Removes the indexes that
/// they have left, and the leader epochs that only they explain. If a full disk refuses the epochs,
/// the segments stay as empty files.
runtime::Task<Result<>> settle_retired_segments(runtime::Disk& disk, const OpenLog& request,
                                                const LogFiles& files,
                                                const std::set<Offset>& retired, FileNames& names);

}  // namespace cairn::storage
