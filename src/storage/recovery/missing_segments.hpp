// SPDX-License-Identifier: Apache-2.0
// Finds the segments that a replica has lost where a gap would otherwise look like retention or
// compaction, and gives each a placeholder (log/lost_segment.hpp). Invariant: the placeholder is
// durable before any evidence is removed. Owner: LogRecovery, in its frame.
#pragma once

#include <set>

#include <cairn/log/epoch_cache.hpp>
#include <cairn/log/missing_segments.hpp>
#include <cairn/storage/log_files.hpp>
#include <cairn/storage/log_operations.hpp>

#include "log/transaction_index_sums.hpp"

namespace cairn::storage {

class MissingSegments {
 public:
  using Names = std::set<std::string, std::less<>>;

  /// `files` has the segments that exist. New markers are added to `names`.
  MissingSegments(Environment& environment, const OpenLog& request, LogFiles& files, Names& names)
      : environment_(environment), request_(request), files_(files), names_(names) {}

  /// Once. Records the lost ranges in the log's damage, also those of an earlier start.
  /// Gives each segment, also a placeholder, the checksum of its transaction index.
  /// `retired` has the base offsets of the .deleted segments.
  runtime::Task<Result<>> find(const log::EpochCache& saved, const std::set<Offset>& retired);

 private:
  runtime::Task<Result<>> place(const log::EpochCache& saved, const std::set<Offset>& retired);
  std::set<Offset> report_orphans(const std::set<Offset>& retired) const;
  runtime::Task<Result<>> find_inner(std::set<Offset> suspects);
  bool had_aborts(Offset base) const;
  runtime::Task<Result<>> read_list();
  runtime::Task<Result<>> find_after(std::shared_ptr<Segment> segment, Offset next);
  bool lacks_roll(Offset base, Offset next) const;
  runtime::Task<Result<std::set<Offset>>> lost_bases_between(Offset base, Offset next);
  runtime::Task<Result<Offset>> last_indexed_offset(Offset base);
  runtime::Task<Result<Bytes>> read_if_present(std::string name);
  runtime::Task<Result<>> add_placeholder(Offset base);
  runtime::Task<Result<>> record_ranges();
  std::uint64_t listed_size(Offset base) const;

  Environment& environment_;
  const OpenLog& request_;
  LogFiles& files_;
  Names& names_;
  TransactionIndexSums aborts_;
  log::SegmentList list_;  // empty if the file is missing or corrupt
  bool is_list_current_ = false;
};

}  // namespace cairn::storage
