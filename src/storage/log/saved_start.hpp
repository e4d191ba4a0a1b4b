// SPDX-License-Identifier: Apache-2.0
// A second record of a log start offset above the first segment's base offset. It confirms the log
// start checkpoint if the leader epoch checkpoint is lost. Owner: the log, with its leader epochs.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

inline constexpr std::string_view saved_start_name = "cairn-log-start";

/// Does nothing if the file is up to date. A full disk leaves it to the next call.
runtime::Task<Result<>> save_start(const PartitionLog& log);
/// no_offset if the file is missing or invalid.
runtime::Task<Result<Offset>> read_saved_start(runtime::Disk& disk, const LogFiles& files);

}  // namespace cairn::storage
