// SPDX-License-Identifier: Apache-2.0
// Compares the transaction index with batches that were just read. An index that is missing or has
// lost its end is valid, and would let aborted records pass for committed. Owner: the reading task.
#pragma once

#include <span>
#include <vector>

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// The transactions that have both records and an abort marker in `batches`, and are not `indexed`.
/// Their last stable offsets are unknown. Batches that were left in their file are not examined.
std::vector<log::AbortedTransaction> find_unindexed_aborts(
    const protocol::Records& batches, std::span<const log::AbortedTransaction> indexed);

/// The aborted transactions for a slice that was read at `from`. An index that lacks one which the
/// slice shows is rebuilt first.
runtime::Task<Result<std::vector<log::AbortedTransaction>>> aborted_in_slice(PartitionLog& log,
                                                                             Offset from,
                                                                             const LogSlice& slice);

}  // namespace cairn::storage
