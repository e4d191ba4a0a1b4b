// SPDX-License-Identifier: Apache-2.0
#include "remote_resumption.hpp"

#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>

namespace cairn::partition {

/// Only the first leader of a new partition has epoch 0, so its first write never waits.
bool RemoteResumption::may_lead(Epoch epoch, std::function<void()> ready) {
  const bool is_empty = partition_.log().log_end() == Offset(0);
  if (!is_empty || partition_.leads() || epoch == Epoch(0) || epoch == done_) return true;
  if (!partition_.options().tiering.is_enabled) return true;
  partition_.follow(no_broker, epoch);
  if (std::exchange(begun_, epoch) != epoch && !logs_.tasks().stopping())
    logs_.tasks().spawn(run(partition_.shared_from_this(), epoch, std::move(ready)));
  return false;
}

runtime::Task<> RemoteResumption::run(std::shared_ptr<Partition> held, Epoch epoch,
                                      std::function<void()> ready) {
  runtime::Clock& clock = logs_.shard().clock();
  while (held->options().tiering.is_enabled) {
    const Result<> resumed = co_await resume(epoch);
    if (!held->check_replica(epoch) || held->leads()) co_return failure_.clear();
    if (resumed) break;
    failure_.note(*held, "the search for the records of this empty leader", resumed.error(),
                  clock.wall());
    if (!co_await clock.sleep_for(std::chrono::seconds(1))) co_return;
  }
  failure_.clear();
  done_ = epoch;
  ready();
}

runtime::Task<Result<>> RemoteResumption::resume(Epoch epoch) {
  const tiering::PartitionKey key{partition_.topic_id(), partition_.id().partition};
  auto find = [key](remote::RemoteTier& tier) { return tier.remainder(key); };
  CO_TRY(remote::RemoteRemainder found, co_await logs_.call(find));
  const Offset end = found.end.offset;
  const bool is_empty = partition_.log().log_end() == Offset(0);
  if (end == Offset(0) || !is_empty || !partition_.options().tiering.is_enabled)
    co_return Result<>();
  const std::optional<log::EpochEntry> first = found.end.epochs.earliest();
  storage::EarlierRecords earlier{
      .start = std::max(found.log_start, first ? first->start_offset : Offset(0)),
      .epochs = std::move(found.end.epochs),
      .producers = std::move(found.end.producers)};
  earlier.epochs.truncate_from_start(earlier.start);
  CO_TRY(co_await partition_.restart_as_follower(epoch, end, std::move(earlier)));
  std::string detail = fmt::format("the log continues at offset {}", end);
  logging::error(
      "partition {} has lost its local files: {}, behind its remote records. Records that were "
      "not uploaded are missing",
      partition_.id(), detail);
  logs_.shard().record({.kind = EventKind::replication,
                        .code = event_code::resumed_from_remote,
                        .topic = partition_.id().topic,
                        .partition = partition_.id().partition.value(),
                        .detail = std::move(detail)});
  co_return Result<>();
}

}  // namespace cairn::partition
