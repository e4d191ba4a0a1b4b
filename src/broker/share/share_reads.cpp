// SPDX-License-Identifier: Apache-2.0
// How a share partition reads the log and acquires records for a member.
#include <cairn/base/clamp.hpp>
#include <cairn/base/required.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/record/legacy.hpp>

#include "share_partition.hpp"

namespace cairn::broker {
namespace {

/// The batches that have an acquired record, and those between them.
protocol::Records trimmed_to(const protocol::Records& records,
                             const std::vector<share::AcquiredRange>& ranges) {
  std::size_t begin = 0, end = 0;
  for (record::BatchIterator iterator(records.view()); const auto batch = iterator.next();) {
    if (batch->base_offset() > ranges.back().last) break;
    end = iterator.position();
    if (batch->last_offset() < ranges.front().first) begin = end;
  }
  return protocol::Records(records.view().subspan(begin, end - begin), records.owner());
}

}  // namespace

storage::ReadBound SharePartition::bound() const {
  return settings_.reads_committed ? storage::ReadBound::last_stable
                                   : storage::ReadBound::high_watermark;
}

std::int64_t SharePartition::acquirable(std::string_view member) const {
  if (!is_active_) return 0;
  return required(window_).acquirable(partition_->records().bound_of(bound()),
                                      settings_.is_fair ? members_.size() : 1, member);
}

/// A read of max_bytes would mostly return records that cannot be acquired.
std::size_t SharePartition::bytes_for(std::int64_t records) const {
  return static_cast<std::size_t>(bytes_per_record_ * static_cast<double>(records)) + batch_bytes_;
}

replication::ReadOffer SharePartition::offer(std::string_view member,
                                             std::int64_t max_records) const {
  const std::int64_t records = std::min(acquirable(member), max_records);
  if (records <= 0) return {};
  const partition::PartitionRecords log = partition_->records();
  const Offset from = std::max(required(window_).next_offset(member), log.log_start());
  // One download serves the next fetches of all members.
  constexpr std::size_t download_bytes = std::size_t{1} << 20;
  const std::uint64_t bytes = log.is_remote(from)
                                  ? log.offer_remote(from, download_bytes, bound()).bytes
                                  : std::max<std::uint64_t>(log.available(from, bound()), 1);
  if (bytes == 0) return {};
  return {.rank = {},
          .available = log.is_remote(from) ? UINT32_MAX : bytes,
          .limit = bytes_for(records),
          .records = records};
}

runtime::Task<Result<AcquiredBatches>> SharePartition::fetch(std::string member,
                                                             replication::PlannedRead read,
                                                             share::AcquireLimit limit) {
  // Concurrent fetches would read the same batches, and all but one would acquire nothing.
  const runtime::Turn::Held turn = co_await read_turn_.begin();
  CO_TRY(check());
  expire();
  limit.records = std::min(read.max_records, acquirable(member));
  if (limit.records <= 0) co_return AcquiredBatches{};
  limit.is_strict = limit.is_strict || (settings_.is_fair && members_.size() > 1);
  const Offset from = required(window_).next_offset(member);
  const storage::LogRead request{
      .offset = from,
      .max_bytes = clamp_value<std::size_t>(read.max_bytes, 1, bytes_for(limit.records)),
      .bound = bound(),
      .first_batch = read.is_first ? storage::FirstBatch::always : storage::FirstBatch::if_it_fits,
      .missing = partition::missing_offsets_for_client(*partition_)};
  const partition::PartitionRecords log = partition_->records();
  auto slice = co_await log.read(request, partition::RemoteWait::never);
  CO_TRY(check());
  // Retention has passed the offset meanwhile; the next fetch starts behind it.
  if (code_of(slice) == ErrorCode::offset_out_of_range) co_return AcquiredBatches{};
  if (slice ? slice->is_pending : slice.error().code == ErrorCode::replica_not_available)
    co_return AcquiredBatches{};
  if (!slice)
    co_return std::unexpected(partition::read_error_for_client(*partition_, slice.error()));
  if (slice->records.empty() && (slice->first_batch_left_out || !read.is_first)) {
    if (request.max_bytes < read.max_bytes) batch_bytes_ *= 2;
    co_return AcquiredBatches{};
  }
  protocol::Records records = std::move(slice->records);
  if (record::legacy_size_from_front(records.view())) {
    records = protocol::Records::owning(record::up_convert_all(records.view()));
  }
  const Offset end =
      request.bound == storage::ReadBound::last_stable ? slice->last_stable : slice->high_watermark;
  CO_TRY(const auto batches, classify(records.view(), slice->aborted, from, end));
  AcquiredBatches acquired{{}, window_->acquire(member, from, batches, limit, broker_.now())};
  if (window_->version() > stored_version_) on_change();
  if (acquired.ranges.empty()) co_return acquired;
  acquired.records = trimmed_to(records, acquired.ranges);
  broker_.traffic.bytes_out.add(static_cast<double>(acquired.records.size()));
  partition_->traffic().bytes_out.add(static_cast<double>(acquired.records.size()));
  co_return acquired;
}

/// `batches` were read from `from`, and `end` is the bound of that read.
Result<std::vector<share::LogBatch>> SharePartition::classify(
    BytesView batches, std::span<const log::AbortedTransaction> transactions, Offset from,
    Offset end) {
  std::vector<record::BatchView> views;
  record::BatchIterator iterator(batches);
  while (const auto batch = iterator.next()) views.push_back(*batch);
  std::vector<share::LogBatch> classified;
  if (views.empty()) {
    TRY(iterator.status());
    // The cleaner has left nothing between the offset and the bound.
    if (from < end) classified.push_back({from, end - 1, true});
    return classified;
  }
  const Offset next = views.back().next_offset();
  bytes_per_record_ =
      static_cast<double>(iterator.position()) /
      static_cast<double>(std::max<std::int64_t>(next - views.front().base_offset(), 1));
  batch_bytes_ = std::ranges::max_element(views, {}, &record::BatchView::size)->size();
  std::multimap<ProducerId, log::AbortedTransaction> aborted;
  for (const auto& one : transactions) aborted.emplace(one.producer_id, one);
  for (const record::BatchView& batch : views) {
    const auto [first, last] = aborted.equal_range(batch.producer_id());
    const bool is_aborted = batch.is_transactional() && !batch.is_control() &&
                            std::any_of(first, last, [&](const auto& one) {
                              return one.second.first_offset <= batch.last_offset() &&
                                     batch.base_offset() <= one.second.last_offset;
                            });
    // As in Kafka, a transaction marker is acquired, and the client acknowledges it as a gap.
    classified.push_back(
        {batch.base_offset(), batch.last_offset(), is_aborted || batch.record_count() == 0});
  }
  return classified;
}

}  // namespace cairn::broker
