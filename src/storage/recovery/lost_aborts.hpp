// SPDX-License-Identifier: Apache-2.0
// An only copy that loses an abort marker with the end of its log would let the producer's next
// marker decide that transaction. Its transaction index may still list the abort, so recovery
// reads it first and writes the marker again. Owner: the task that opens the log.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

using Aborts = std::vector<log::AbortedTransaction>;

/// The entries of the transaction indexes from the segment with `from` on. An invalid or unreadable
/// index has none.
runtime::Task<Aborts> read_indexed_aborts(runtime::Disk& disk, const LogFiles& files, Offset from);
/// Aborts each open transaction that has an entry beyond the log's end. A full disk is no failure.
runtime::Task<Result<>> restore_abort_markers(PartitionLog& log, Aborts indexed);

}  // namespace cairn::storage
