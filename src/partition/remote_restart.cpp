// SPDX-License-Identifier: Apache-2.0
#include "remote_restart.hpp"

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

#include "segment_upload.hpp"

namespace cairn::partition {

runtime::Task<Result<bool>> RemoteRestart::advance(LeaderOffsets& leader) {
  if (lookup_ == nullptr || lookup_->leader_epoch != leader.leader_epoch()) {
    CO_TRY(co_await begin(leader));
    co_return false;
  }
  if (!lookup_->point) co_return false;
  const std::shared_ptr<Lookup> lookup = std::exchange(lookup_, nullptr);
  if (!required(lookup->point)) co_return false;  // download() has reported it
  CO_TRY(co_await install(leader, lookup->first_needed, *required(std::move(lookup->point))));
  co_return true;
}

runtime::Task<Result<>> RemoteRestart::begin(LeaderOffsets& leader) {
  using enum LeaderOffsets::Mark;
  CO_TRY(log::EpochEntry first, co_await leader.offset_of(local_start));
  const bool is_empty = partition_.log().size() == 0;
  if (is_empty && logs_.limits().follower_starts_at_last_tiered && leader.knows(uploaded_end)) {
    CO_TRY(const log::EpochEntry pending, co_await leader.offset_of(uploaded_end));  // KIP-1023
    if (pending.start_offset > first.start_offset) first = pending;
  }
  Epoch epoch = std::max(first.epoch, Epoch(0));  // of the record before the first
  if (epoch > Epoch(0)) {
    CO_TRY(const log::EpochEnd previous, co_await leader.end_of(epoch - 1));
    if (previous.end_offset >= first.start_offset) epoch = previous.epoch;
  }
  CO_TRY(const log::EpochEntry start, co_await leader.offset_of(earliest));
  if (logs_.tasks().stopping()) co_return Result<>();
  lookup_ = std::make_shared<Lookup>(leader.leader_epoch(), first.start_offset, start.start_offset);
  logs_.tasks().spawn(download(partition_.shared_from_this(), lookup_, epoch));
  co_return Result<>();
}

runtime::Task<> RemoteRestart::download(std::shared_ptr<Partition> held,
                                        std::shared_ptr<Lookup> lookup, Epoch epoch) {
  const tiering::PartitionKey key{held->topic_id(), held->id().partition};
  auto find = [key, last = lookup->first_needed - 1, epoch](remote::RemoteTier& tier) {
    return tier.restart_point(key, last, epoch);
  };
  Result<remote::RestartPoint> point = co_await logs_.call(find);
  // A follower that cannot restart still uploads, because that may supply the missing state.
  if (!MUTANT("U25")) {
    const Result<> secured = co_await secure_local_records(lookup->log_start);
    if (!secured) point = std::unexpected(secured.error());
  }
  RemoteFigures& counts = logs_.metrics().of(held->id().topic);
  ++counts.restarts;
  if (!point) ++counts.restart_errors;
  if (point) failure_.clear();
  if (!point)
    failure_.note(*held, "the start of this follower", point.error(), logs_.shard().clock().wall());
  lookup->point = std::move(point);
}

/// The leader no longer has these records on its disk, so the follower's may be the last copy.
runtime::Task<Result<>> RemoteRestart::secure_local_records(Offset log_start) {
  constexpr int most_doublings = 8;
  storage::PartitionLog& log = partition_.log();
  Offset uploaded_at = no_offset;
  for (Offset from = log_start;;) {
    const tiering::OffsetRange rest{std::max(from, log.log_start()), log.log_end()};
    if (rest.empty() || log.size() == 0) co_return Result<>();
    CO_TRY(const remote::Verification found,
           co_await verify_copies(logs_, partition_, rest, tiering::Agreement::partial,
                                  tiering::Purpose::deletion));
    from = found.verified_end;
    if (from >= rest.to || from < log.log_start() || (found.is_partial && from > rest.from))
      continue;
    // The store may be unable to return what it accepts, so each further upload waits longer.
    const int rounds =
        found.lost_copies < 2 ? 0 : 1 << std::min(found.lost_copies - 1, most_doublings);
    const Instant now = logs_.shard().clock().now();
    if (from == uploaded_at || now < last_upload_ + logs_.limits().task_interval * rounds) {
      co_return std::unexpected(found.defect.value_or(
          Error{ErrorCode::corrupt_message, "the copy of the local records cannot be verified"}));
    }
    const std::vector<storage::LocalSegment> segments =
        storage::PartitionLog::Tiers(log).segments();
    SegmentUpload upload(
        logs_, partition_,
        *std::ranges::upper_bound(segments, from, {}, &storage::LocalSegment::next));
    CO_TRY(co_await upload.run(SegmentUpload::Trust::batches));
    uploaded_at = from;
    last_upload_ = now;
  }
}

runtime::Task<Result<>> RemoteRestart::install(LeaderOffsets& leader, Offset first_needed,
                                               remote::RestartPoint point) {
  CO_TRY(const log::EpochEntry start, co_await leader.offset_of(LeaderOffsets::Mark::earliest));
  if (const auto last = point.epochs.latest(); last && point.offset > first_needed) {
    CO_TRY(const log::EpochEnd end, co_await leader.end_of(last->epoch));
    if (end.epoch != last->epoch || end.end_offset < point.offset) {
      // The segment ends in a branch that an unclean election has discarded.
      point.offset = first_needed;
      point.epochs.truncate_from_end(first_needed);
      std::erase_if(point.producers, [first_needed](const log::ProducerEntry& producer) {
        return producer.last_offset() >= first_needed &&
               producer.transaction_first_offset.value_or(first_needed) >= first_needed;
      });
      // A transaction that began earlier stays open, but its last batch may never arrive.
      for (log::ProducerEntry& producer : point.producers) {
        if (producer.last_offset() >= first_needed) producer.batch_count = 0;
      }
    }
  }
  const storage::PartitionLog& log = partition_.log();
  // The leader has deleted that far meanwhile, or this replica has caught up by other means.
  if (point.offset < start.start_offset || point.offset <= log.log_end()) co_return Result<>();
  storage::EarlierRecords earlier{.start = std::max(start.start_offset, log.earliest()),
                                  .epochs = std::move(point.epochs),
                                  .producers = std::move(point.producers)};
  earlier.epochs.truncate_from_start(earlier.start);
  if (MUTANT("U16")) earlier.producers.clear();
  logging::info("starting behind the remote records: partition={} log_start={} local_start={}",
                partition_.id(), earlier.start, point.offset);
  logging::info(
      "removing records: partition={} below={} reason=leader {} has them in remote storage",
      partition_.id(), point.offset, partition_.leader());
  co_return co_await partition_.restart_as_follower(leader.leader_epoch(), point.offset,
                                                    std::move(earlier));
}

}  // namespace cairn::partition
