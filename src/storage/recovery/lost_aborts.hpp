// SPDX-License-Identifier: Apache-2.0
// An only copy that loses an abort marker with the end of its log would let the producer's next
// marker decide that transaction. Its transaction index may still list the abort, so recovery
// reads it first and writes the marker again. Owner: the task that opens the log.
#pragma once

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

using Aborts = std::vector<log::AbortedTransaction>;

/// The entries of an only copy's transaction indexes, from the recovery point's segment on. An
/// invalid or unreadable index has none.
runtime::Task<Aborts> read_indexed_aborts(runtime::Disk& disk, const LogFiles& files,
                                          const OpenLog& request);
/// After a loss, aborts each open transaction that has an entry beyond the log's end. Returns the
/// log. A full disk is no failure.
runtime::Task<Result<std::shared_ptr<PartitionLog>>> restore_abort_markers(
    std::shared_ptr<PartitionLog> log, Aborts indexed);

}  // namespace cairn::storage
