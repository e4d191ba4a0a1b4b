// SPDX-License-Identifier: Apache-2.0
#include <cairn/storage/log_tiers.hpp>

#include "journal/shard_journal.hpp"
#include "log_truncation.hpp"
#include "segment.hpp"
#include "segment_ages.hpp"

namespace cairn::storage {
namespace {

runtime::Task<> read_into(PartitionLog& log, LogRead request, Result<LogSlice>& slice) {
  slice = co_await log.read(request);
}

}  // namespace

std::vector<LocalSegment> PartitionLog::Tiers::segments() const {
  std::vector<LocalSegment> all;
  for (const auto& segment : log_.files_.segments()) {
    if (!all.empty()) all.back().next = segment->base_offset;
    all.push_back({segment->base_offset, log_.log_end_, static_cast<std::int64_t>(segment->size)});
  }
  return all;
}

runtime::Task<Result<std::int64_t>> PartitionLog::Tiers::max_timestamp(Offset offset) {
  CO_TRY(log_.usable());
  const std::shared_ptr<Segment> segment = log_.files_.segments()[log_.files_.index_of(offset)];
  CO_TRY(co_await segment->largest_timestamp(log_.files_.directory()));
  if (has_unchecked_future(log_, *segment)) {
    CO_TRY(co_await check_future_age(log_, segment));
  }
  co_return segment->max_timestamp.timestamp;
}

runtime::Task<Result<LogFiles::Producers>> PartitionLog::Tiers::producers_at(Offset offset) {
  CO_TRY(log_.usable());
  co_return co_await log_.files_.producers_at(offset);
}

runtime::Task<Result<LogSlice>> PartitionLog::Tiers::read_in_background(LogRead request) {
  CO_TRY(log_.usable());
  const auto file = log_.files_.segments()[log_.files_.index_of(request.offset)]->open_file();
  const Position* const position = log_.files_.positions().of_read(request.offset);
  const bool is_cached = file && position && file->is_cached(position->at, request.max_bytes);
  ShardJournal* const journal = log_.health_->journal;
  if (is_cached || journal == nullptr) co_return co_await log_.read(request);
  Result<LogSlice> slice;
  const DeviceBudget::Step step = [&] { return read_into(log_, request, slice); };
  co_await journal->in_background(step);
  co_return slice;
}

void PartitionLog::Tiers::forget_remote() {
  if (log_.earliest() < log_.log_start_) log_.set_log_start(log_.log_start_);
  set_extent({});
}

runtime::Task<Result<>> PartitionLog::Tiers::restart_at(Offset offset, EarlierRecords earlier) {
  const auto turn = co_await log_.writer_.begin();
  CO_TRY(log_.usable());
  Truncation truncation(log_, std::move(earlier));
  co_return co_await truncation.fully(offset);
}

}  // namespace cairn::storage
