// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/coordinator/coordinator_log.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/record/control.hpp>

namespace cairn::coordinator {
namespace {

class LedPartition : public CoordinatorLog {
 public:
  LedPartition(std::shared_ptr<partition::Partition> partition, Epoch epoch)
      : partition_(std::move(partition)), epoch_(epoch) {}

  void raise_epoch(Epoch epoch) override { epoch_ = epoch; }
  Offset start() const override { return partition_->log().log_start(); }
  Offset end() const override { return partition_->log().log_end(); }

  runtime::Task<Result<LogPart>> read(Offset from, std::size_t max_bytes) override {
    storage::LogRead request{.offset = from};
    request.max_bytes = max_bytes;
    request.bound = storage::ReadBound::log_end;
    request.missing = partition::missing_offsets_for_client(*partition_);
    auto slice = co_await partition_->log().read(request);
    if (!slice) co_return std::unexpected(slice.error());
    co_return LogPart{std::move(slice->records), slice->next_offset};
  }

  runtime::Task<Result<Offset>> append(MutableBytes batch, record::EpochRule rule) override {
    partition::PartitionAppend request;
    request.batches = batch;
    request.acks = partition::RequiredAcks::all;
    request.admission = {.origin = record::Origin::coordinator, .rule = rule};
    request.expected_epoch = epoch_;
    const auto appended = co_await partition_->append(request);
    if (!appended) co_return std::unexpected(appended.error());
    co_return appended->first_offset;
  }

  Offset high_watermark() const override { return partition_->high_watermark(); }

  runtime::Task<Result<>> wait_committed(Offset last, Instant deadline) override {
    return partition_->wait_committed(last, epoch_, deadline);
  }

 private:
  std::shared_ptr<partition::Partition> partition_;
  Epoch epoch_;
};

/// Takes whole batches off the front: as many as may hold up everyone else on the shard.
BytesView take_some(BytesView& batches) {
  constexpr std::size_t enough = std::size_t{256} << 10;
  record::BatchIterator iterator(batches);
  while (iterator.position() < enough && iterator.next()) {
  }
  // Older formats are converted together; whatever else it is, the replay says.
  const bool readable = iterator.fault() == record::BatchFault::none;
  const BytesView some = readable ? batches.first(iterator.position()) : batches;
  batches = batches.subspan(some.size());
  return some;
}

runtime::Task<Result<>> feed(Replay& replay, BytesView batches, Offset from) {
  while (!batches.empty()) {
    CO_TRY(replay.feed(take_some(batches), from));
    co_await runtime::let_others();
    if (co_await runtime::cancelled()) co_return fail(ErrorCode::not_coordinator, "cancelled");
  }
  co_return Result<>{};
}

runtime::Task<Result<Offset>> replay_all(CoordinatorLog& log, Replay& replay,
                                         const ActorOptions& options) {
  std::optional<runtime::Turn::Held> turn(co_await options.load_turn->begin());
  Offset next = log.start();
  for (int parts = 0; next < log.end(); ++parts) {
    if (parts == 1) {  // those of one part go before those of many
      turn.reset();
      turn.emplace(co_await options.load_turn->begin());
    }
    if (co_await runtime::cancelled()) co_return fail(ErrorCode::not_coordinator, "cancelled");
    const Offset end = log.end();
    const auto part = co_await log.read(next, options.load_bytes);
    if (!part) co_return std::unexpected(part.error());
    CO_TRY(co_await feed(replay, part->records.view(), next));
    if (part->next_offset > next) {
      next = part->next_offset;
    } else if (part->records.view().empty()) {
      next = end;  // the cleaner has left nothing of the last batches
    } else {
      co_return fail(ErrorCode::corrupt_message, "cannot read the next batch of the log");
    }
  }
  co_return next;
}

}  // namespace

runtime::Task<Result<Offset>> load(CoordinatorLog& log, Replay& replay, const ActorOptions& options,
                                   const runtime::Clock& clock) {
  const Instant began = clock.now();
  const Result<Offset> end = co_await replay_all(log, replay, options);
  if (co_await runtime::cancelled()) co_return end;
  if (!end) {
    logging::error("coordinator failed to load, will retry partition={} error={} reason={}",
                   options.partition, to_string(end.error().code), end.error().why);
    co_return end;
  }
  const auto level = replay.records() > 0 ? logging::Level::info : logging::Level::debug;
  logging::log(level, "coordinator loaded partition={} epoch={} records={} us={}",
               options.partition, options.epoch, replay.records(),
               (clock.now() - began) / std::chrono::microseconds(1));
  co_return end;
}

Bytes make_batch(std::span<const machine::Record> records, WallTime time, record::Codec codec,
                 machine::Producer producer) {
  // Kafka leaves the sequence of coordinator batches at 0, whoever's they are.
  record::BatchBuilder builder({.codec = codec,
                                .producer_id = producer.id,
                                .producer_epoch = producer.epoch,
                                .base_sequence = 0,
                                .transactional = producer.id != no_producer});
  for (const machine::Record& record : records) {
    builder.append(to_timestamp(time), BytesView(record.key),
                   record.value ? record::OptionalBytes(*record.value) : std::nullopt);
  }
  return builder.build();
}

runtime::Task<Result<Offset>> write(CoordinatorLog& log, const machine::Writes& writes,
                                    WallTime time, record::Codec codec) {
  if (!writes.marker) {
    Bytes batch = make_batch(writes.records, time, codec, writes.producer);
    co_return co_await log.append(batch, record::EpochRule::kept);
  }
  Bytes batch = machine::build_marker_batch(*writes.marker, time);
  co_return co_await log.append(batch, writes.marker->rule);
}

std::unique_ptr<CoordinatorLog> log_of(std::shared_ptr<partition::Partition> partition,
                                       Epoch epoch) {
  return std::make_unique<LedPartition>(std::move(partition), epoch);
}

}  // namespace cairn::coordinator
