// SPDX-License-Identifier: Apache-2.0
#include "segment_upload.hpp"

#include <cairn/base/log.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/storage/unindexed_aborts.hpp>
#include <cairn/tiering/batches.hpp>

namespace cairn::partition {

SegmentUpload::SegmentUpload(TieredLogs& logs, Partition& partition, storage::LocalSegment segment)
    : logs_(logs),
      partition_(partition),
      tiers_(partition.log()),
      local_(segment),
      leader_epoch_(partition.leader_epoch()),
      generation_(partition.log().generation()),
      first_(std::max(segment.base, partition.log().log_start())),
      next_(first_) {}

runtime::Task<Result<>> SegmentUpload::run(Trust trust) {
  const Result<> uploaded = co_await transfer(trust);
  RemoteFigures& counts = logs_.metrics().of(partition_.id().topic);
  ++counts.copies;
  if (!uploaded) ++counts.copy_errors;
  co_return uploaded;
}

Result<> SegmentUpload::check_unchanged() const {
  TRY(partition_.check_replica(leader_epoch_));
  if (generation_ == partition_.log().generation()) return {};
  return fail(ErrorCode::not_leader_or_follower, "the log was truncated");
}

runtime::Task<Result<>> SegmentUpload::transfer(Trust trust) {
  remote::Upload upload{.partition = {partition_.topic_id(), partition_.id().partition},
                        .topic = partition_.id().topic,
                        .segment = {},
                        .indexes = {},
                        .index_interval_bytes = partition_.options().index_interval_bytes,
                        .read =
                            [this] {
                              return runtime::call_on(logs_.tier().shard(), logs_.shard(),
                                                      [this] { return read(); });
                            },
                        .log_start = partition_.log().earliest()};
  CO_TRY(upload.segment, co_await describe(first_ > local_.base ? Trust::batches : trust));
  CO_TRY(upload.indexes, co_await state_at_end());
  CO_TRY(check_unchanged());
  upload.segment.may_have_aborts = !upload.indexes.back().empty();
  const tiering::RemoteSegment segment = upload.segment;
  auto send = [&upload](remote::RemoteTier& tier) { return tier.upload(std::move(upload)); };
  CO_TRY(co_await logs_.call(send));
  logs_.metrics().of(partition_.id().topic).copied_bytes += segment.size;
  logging::info("uploaded a segment: partition={} start={} end={} bytes={}", partition_.id(),
                segment.start, segment.next - 1, segment.size);
  co_return Result<>();
}

runtime::Task<Result<tiering::RemoteSegment>> SegmentUpload::describe(Trust trust) {
  tiering::RemoteSegment segment{
      .start = first_, .next = local_.next, .size = static_cast<std::int32_t>(local_.size)};
  segment.set_epochs(partition_.log().epochs());
  if (trust == Trust::batches) {
    CO_TRY(co_await measure(segment));
  } else {
    CO_TRY(segment.max_timestamp, co_await tiers_.max_timestamp(local_.base));
  }
  // As in Kafka, records without timestamps age from the time of their segment.
  if (segment.max_timestamp < 0)
    segment.max_timestamp = partition_.log().environment().stamp_time_ms();
  co_return segment;
}

runtime::Task<Result<>> SegmentUpload::measure(tiering::RemoteSegment& segment) {
  CO_TRY(protocol::Records batches, co_await read());
  if (!batches.empty()) {  // the log may start inside a batch
    CO_TRY(const tiering::StoredBatch first, tiering::stored_batch(batches.view()));
    segment.start = std::min(segment.start, first.base);
  }
  tiering::IndexBuilder builder(segment, UINT32_MAX);
  while (!batches.empty()) {
    CO_TRY(builder.add(batches.view()));
    co_await runtime::let_others();
    CO_TRY(batches, co_await read());
  }
  segment.size = static_cast<std::int32_t>(builder.size());
  segment.max_timestamp = builder.max_timestamp();
  next_ = first_;
  co_return Result<>();
}

runtime::Task<Result<tiering::Indexes>> SegmentUpload::state_at_end() {
  using enum tiering::IndexKind;
  storage::PartitionLog& log = partition_.log();
  CO_TRY(const auto known_producers, co_await tiers_.producers_at(local_.next));
  CO_TRY(auto aborted, co_await log.aborted_transactions(first_, local_.next));
  std::erase_if(aborted, [this](const auto& one) { return one.last_offset >= local_.next; });
  std::ranges::sort(aborted, {}, &log::AbortedTransaction::last_offset);
  log::EpochCache history = log.epochs();
  history.truncate_from_end(local_.next);
  tiering::Indexes indexes;
  indexes[std::to_underlying(producers)] = log::encode_producer_snapshot(known_producers);
  indexes[std::to_underlying(epochs)] = log::encode_epoch_checkpoint(history.entries());
  indexes[std::to_underlying(transactions)] = log::encode_transaction_index(aborted);
  // An index that no reader would accept must not replace the local one.
  CO_TRY(aborted_, log::decode_transaction_index(indexes.back(), first_));
  co_return indexes;
}

runtime::Task<Result<protocol::Records>> SegmentUpload::read() {
  CO_TRY(check_unchanged());
  if (!partition_.options().tiering.copies())
    co_return fail(ErrorCode::not_leader_or_follower, "uploads were disabled");
  if (next_ >= local_.next) co_return protocol::Records();
  const storage::LogRead request{.offset = next_,
                                 .bound = storage::ReadBound::log_end,
                                 .missing = missing_offsets_for_client(partition_)};
  CO_TRY(storage::LogSlice slice, co_await tiers_.read_in_background(request));
  CO_TRY(check_unchanged());
  // Behind a gap at the segment's end, the read returns batches of the next segment.
  const bool is_beyond = slice.records.empty() || slice.next_offset > local_.next;
  if (!is_beyond && aborted_ && !storage::find_unindexed_aborts(slice.records, *aborted_).empty()) {
    CO_TRY(co_await storage::aborted_in_slice(partition_.log(), next_, slice));
    co_return fail(ErrorCode::corrupt_message, "the transaction index was incomplete");
  }
  next_ = is_beyond ? local_.next : slice.next_offset;
  co_return is_beyond ? protocol::Records() : std::move(slice.records);
}

}  // namespace cairn::partition
