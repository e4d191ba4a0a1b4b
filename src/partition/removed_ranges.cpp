// SPDX-License-Identifier: Apache-2.0
// Compares the offsets from which `cairn log repair` has removed the records with the other
// replicas. The empty batches in their place are valid, so only this comparison shows a difference.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/storage/removed_records.hpp>

#include "repair_attempt.hpp"

namespace cairn::partition {

using runtime::Task;

namespace {

/// A repair keeps transaction markers in a removed range.
Task<bool> has_same_batch(storage::PartitionLog& log, record::BatchView batch) {
  const storage::LogRead request{
      .offset = batch.base_offset(), .max_bytes = 1, .bound = storage::ReadBound::log_end};
  const auto slice = co_await log.read(request);
  if (!slice) co_return false;
  const auto own = record::BatchIterator(slice->records.view()).next();
  co_return (own && own->base_offset() == batch.base_offset() && own->crc() == batch.crc());
}

Holding holding_after(ErrorCode error) {
  if (error == ErrorCode::offset_moved_to_tiered_storage) return Holding::more;
  const bool is_unreadable =
      error == ErrorCode::kafka_storage_error || error == ErrorCode::corrupt_message;
  return is_unreadable ? Holding::unreadable : Holding::unknown;
}

const char* holding_text(Holding holding) {
  if (holding == Holding::more) return "has them, but must lead first";
  return holding == Holding::unreadable ? "cannot read them" : "is unavailable";
}

}  // namespace

Task<Result<std::optional<Offset>>> RepairAttempt::compare_removed() {
  const std::set<storage::RemovedRange> ranges = log_.damage().removed().ranges;
  if (ranges.empty()) co_return std::nullopt;
  if (leader_epoch_ == no_epoch || (!sources_.empty() && leader_ == no_broker)) {
    co_return fail(ErrorCode::leader_not_available, "the partition has no leader");
  }
  std::string undecided;
  bool must_wait = false;
  for (const storage::RemovedRange& range : ranges) {
    const Comparison found = co_await compare(range);
    if (!sources_.empty() && partition_.leader_epoch() != leader_epoch_) {
      co_return fail(ErrorCode::fenced_leader_epoch, "the leader changed during the repair");
    }
    if (found.step == RemovalStep::rebuild) co_return rebuild_from(range.first).from;
    if (found.step == RemovalStep::forget) {
      logging::warn(
          "no other replica has more of the offsets {} to {} that `cairn log repair` removed: "
          "partition={}",
          range.first, range.next - 1, partition_.id());
      CO_TRY(co_await storage::forget_removal(log_, range));
      continue;
    }
    must_wait |= found.step == RemovalStep::wait;
    if (undecided.empty()) undecided = found.reason;
  }
  if (undecided.empty()) co_return std::nullopt;
  if (!must_wait) log_.damage().removed().unavailable_in = leader_epoch_;
  co_return fail(ErrorCode::replica_not_available, "cannot fetch removed records", undecided);
}

Task<RepairAttempt::Comparison> RepairAttempt::compare(storage::RemovedRange range) {
  std::vector<OtherCopy> others;
  std::string reason =
      fmt::format("`cairn log repair` has removed offsets {} to {}", range.first, range.next - 1);
  for (Source& source : sources_) {
    const Holding holding = co_await holding_of(source, range);
    others.push_back({holding, source.id == leader_, source.is_in_sync});
    if (next_removal_step(others) == RemovalStep::rebuild) break;  // the leader is first
    if (holding == Holding::nothing_more) continue;
    reason += fmt::format("; broker {} {}", source.id, holding_text(holding));
  }
  co_return Comparison{next_removal_step(others), std::move(reason)};
}

/// Where the other log starts within [from, end), by bisection; `end` if it does not reach that.
Task<Result<Offset>> RepairAttempt::first_served(Source& source, Offset from, Offset end) {
  for (Offset probe = end - 1; from < end; probe = from + (end - from) / 2) {
    const Result<Bytes> fetched = co_await fetch(source, probe);
    if (code_of(fetched) == ErrorCode::offset_out_of_range) {
      from = probe + 1;
    } else {
      CO_TRY(fetched);
      end = probe;
    }
  }
  co_return end;
}

Task<Holding> RepairAttempt::holding_of(Source& source, storage::RemovedRange range) {
  Offset offset = std::max(range.first, log_.log_start());
  if (offset >= log_.log_end()) co_return Holding::nothing_more;  // it is fetched again anyway
  while (offset < range.next) {
    const Result<Bytes> fetched = co_await fetch(source, offset);
    if (code_of(fetched) == ErrorCode::offset_out_of_range) {
      const Result<Offset> start = co_await first_served(source, offset + 1, range.next);
      if (!start) co_return holding_after(start.error().code);
      offset = *start;
      continue;
    }
    if (!fetched) co_return holding_after(fetched.error().code);
    if (fetched->empty()) break;
    const Offset before = offset;
    record::BatchIterator batches(*fetched);
    while (const auto batch = batches.next()) {
      offset = batch->next_offset();
      if (batch->base_offset() >= range.next) break;
      if (batch->record_count() == 0) continue;
      const bool is_shared = co_await has_same_batch(log_, *batch);
      if (!is_shared) co_return Holding::more;
    }
    if (offset <= before) co_return Holding::more;  // messages of format 0 or 1
  }
  co_return Holding::nothing_more;
}

}  // namespace cairn::partition
