// SPDX-License-Identifier: Apache-2.0
// Keeps the marker file of a log's backlog (see log::Backlog), so that a restart does not end the
// wait of retention. Owner: the holder of the writer's turn.
#pragma once

#include <cairn/storage/log_files.hpp>

namespace cairn::storage {

/// REQUIRES: the file exists. If it cannot be read, the backlog is open.
runtime::Task<> load_backlog(runtime::Disk& disk, const LogFiles& files);

/// On a full disk it succeeds without the file; the next call tries again.
runtime::Task<Result<>> save_backlog(runtime::Disk& disk, const LogFiles& files);

/// Removes the file of a backlog that is over, and saves any other.
runtime::Task<Result<>> settle_backlog(runtime::Disk& disk, const LogFiles& files);

}  // namespace cairn::storage
