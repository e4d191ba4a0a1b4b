// SPDX-License-Identifier: Apache-2.0
#include <cairn/partition/partition_records.hpp>
#include <cairn/storage/unindexed_aborts.hpp>

#include "remote_log.hpp"

namespace cairn::partition {

RemoteOffer PartitionRecords::offer_remote(Offset offset, std::size_t max_bytes,
                                           storage::ReadBound bound) const {
  if (remote_ == nullptr || offset >= bound_of(bound)) return {};
  return remote_->reads.offer(offset, max_bytes, bound);
}

runtime::Task<Result<PartitionSlice>> PartitionRecords::read(storage::LogRead request,
                                                             RemoteWait wait) const {
  for (;;) {
    if (remote_ != nullptr && is_remote(request.offset)) {
      Result<PartitionSlice> slice = co_await remote_->reads.take(request, wait);
      const bool is_in_gap = slice && slice->records.empty() && slice->next_offset > request.offset;
      if (!is_in_gap) co_return slice;
      request.offset = slice->next_offset;  // compaction has left no remote record behind it
      continue;
    }
    Result<PartitionSlice> slice = PartitionSlice();
    Result<storage::LogSlice> local = co_await log_.read(request);
    if (local) {
      static_cast<storage::LogSlice&>(*slice) = *std::move(local);
    } else {
      slice = std::unexpected(local.error());
    }
    if (slice && request.bound == storage::ReadBound::last_stable) {
      auto aborted = co_await storage::aborted_in_slice(log_, request.offset, *slice);
      if (aborted) {
        slice->aborted = *std::move(aborted);
      } else {
        slice = std::unexpected(aborted.error());
      }
    }
    // Local retention may have deleted the records or their aborts meanwhile.
    if (remote_ == nullptr || !is_remote(request.offset)) co_return slice;
  }
}

runtime::Task<Result<std::optional<storage::TimestampHit>>> PartitionRecords::offset_for_timestamp(
    std::int64_t timestamp, storage::ReadBound bound, Instant deadline) const {
  for (;;) {
    const Offset searched_end = local_start();
    if (remote_ != nullptr && log_start() < searched_end) {
      const auto hit = co_await remote_->reads.find_time(timestamp, deadline);
      if (!hit || *hit) co_return hit;
    }
    const auto hit = co_await log_.offset_for_timestamp(timestamp, bound);
    if (remote_ == nullptr || local_start() == searched_end) co_return hit;
  }
}

runtime::Task<Offset> PartitionRecords::uploaded_end(Instant deadline) const {
  if (!is_tiered()) co_return no_offset;
  co_return co_await remote_->upkeep.uploaded_end(deadline);
}

std::optional<Offset> PartitionRecords::removal_bound() const {
  if (!log_.files().is_compacted()) return std::nullopt;
  return log_.files().removal_bound();
}

}  // namespace cairn::partition
