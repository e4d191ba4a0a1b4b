// SPDX-License-Identifier: Apache-2.0
// Reads a log's leader epoch checkpoint, which has no checksum, and compares it with the batches.
// Stateless.
#pragma once

#include <cairn/log/epoch_cache.hpp>
#include <cairn/storage/log_files.hpp>

#include "cleaner/cleaner_recovery.hpp"

namespace cairn::storage {

/// Nothing if the file is missing or invalid.
runtime::Task<Result<std::optional<log::EpochCache>>> read_epoch_checkpoint(runtime::Disk& disk,
                                                                            const LogFiles& files,
                                                                            const FileNames& names);

/// Whether the log's first batch has an epoch. A new log start offset is saved in the epochs before
/// its checkpoint, so a crash can leave batches below them.
runtime::Task<Result<bool>> epochs_cover_start(Environment& environment, const LogFiles& files,
                                               const log::EpochCache& epochs, Offset log_start);

/// For the batch at `offset`, whose `epoch` contradicts the checkpoint: whether it is the
/// checkpoint that is too high. The entry's first batch must then be lower too.
runtime::Task<Result<bool>> has_raised_entry(Environment& environment, const LogFiles& files,
                                             const log::EpochCache& epochs, Offset offset,
                                             Epoch epoch);

}  // namespace cairn::storage
