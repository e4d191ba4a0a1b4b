// SPDX-License-Identifier: Apache-2.0
// Finds the offsets that compaction has removed from a run of batches. Below a log's removal bound
// (storage/log_files.hpp), such an offset may have held a tombstone or a transaction marker. Pure.
#pragma once

#include <optional>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>

namespace cairn::log {

/// `batches` were read at offset `from`. Returns an offset above all that they lack below `bound`,
/// and at most `bound`; nothing if they lack none.
std::optional<Offset> end_of_gaps(BytesView batches, Offset from, Offset bound);

}  // namespace cairn::log
