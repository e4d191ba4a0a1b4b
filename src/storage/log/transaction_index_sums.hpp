// SPDX-License-Identifier: Apache-2.0
// The checksums of a log's transaction indexes. An index that is missing, has lost its last entries
// or has a changed offset can be valid, and would let aborted records pass for committed.
// Invariant: an outdated list causes at most a needless rebuild, so it is not flushed. Owner: the
// log.
#pragma once

#include <map>
#include <span>

#include <cairn/log/aborted_transactions.hpp>
#include <cairn/storage/log_files.hpp>

namespace cairn::storage {

inline constexpr std::string_view transaction_index_sums_name = "cairn-txnindex-sums";

struct TransactionIndexSum {
  std::uint32_t entries = 0, crc = 0;

  static TransactionIndexSum of(std::span<const log::AbortedTransaction> aborted);
  /// An index may have grown since its sum was saved.
  bool is_prefix_of(std::span<const log::AbortedTransaction> aborted) const;
  bool operator==(const TransactionIndexSum&) const = default;
};

using TransactionIndexSums = std::map<Offset, TransactionIndexSum>;  // by base offset

/// Empty if the file is invalid.
runtime::Task<Result<TransactionIndexSums>> read_transaction_index_sums(runtime::Disk& disk,
                                                                        const LogFiles& files);
/// At startup. A segment compares its index with its sum when it first reads the file.
void assign_transaction_index_sums(const LogFiles& files, const TransactionIndexSums& sums);
/// A full disk is no failure.
runtime::Task<Result<>> write_transaction_index_sums(runtime::Disk& disk, const LogFiles& files);
/// The same, but only if the sum of a present segment has changed.
runtime::Task<Result<>> update_transaction_index_sums(runtime::Disk& disk, const LogFiles& files);

}  // namespace cairn::storage
