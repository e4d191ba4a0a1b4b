// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/base/log.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/storage/log_verification.hpp>

#include "repair_attempt.hpp"

namespace cairn::partition {

using runtime::Task;

namespace {

constexpr Duration first_repair_backoff = std::chrono::milliseconds(100);
constexpr Duration longest_repair_backoff = std::chrono::seconds(10);
/// A replica with removed records may be waiting to join the ISR.
constexpr Duration longest_removal_backoff = std::chrono::seconds(2);

bool has_other_replicas(const Partition& partition) {
  return !partition.leads() || partition.leader_state()->has_followers();
}

bool needs_repair(const std::shared_ptr<Partition>& partition) {
  return partition && partition->log().usable() && partition->log().damage().first_to_repair();
}

Counter& repairs_counter(runtime::Shard& shard, const char* result) {
  return shard.metrics().counter("cairn_log_repairs_total",
                                 "Repairs of corrupt logs from other replicas, by result.",
                                 {{"result", result}});
}

void record_repair_event(runtime::Shard& shard, const Partition& partition, const char* code,
                         std::string detail) {
  shard.record({.kind = EventKind::replication,
                .code = code,
                .topic = partition.id().topic,
                .partition = partition.id().partition.value(),
                .detail = std::move(detail)});
}

/// Returns whether the log's corrupt ranges have changed meanwhile.
Task<bool> accept_epochs_of_only_replica(RepairAttempt& attempt, const storage::LogDamage& damage) {
  const std::vector<storage::CorruptRange> ranges(damage.ranges().begin(), damage.ranges().end());
  for (const storage::CorruptRange& range : ranges) co_await attempt.accept_without_sources(range);
  co_return !std::ranges::equal(ranges, damage.ranges());
}

}  // namespace

storage::MissingOffsets missing_offsets_for_client(const Partition& partition) {
  return has_other_replicas(partition) ? storage::MissingOffsets::fail
                                       : storage::MissingOffsets::skip;
}

Error read_error_for_client(const Partition& partition, const Error& error) {
  if (error.code != ErrorCode::corrupt_message || !has_other_replicas(partition)) return error;
  return {ErrorCode::kafka_storage_error, "the log is corrupt, and is being repaired"};
}

Repairs::Repairs(runtime::Shard& shard, runtime::Network& network,
                 const config::ServerConfig& config, Rebuild rebuild)
    : shard_(shard),
      network_(network),
      config_(config),
      rebuild_(std::move(rebuild)),
      image_(std::make_shared<const metadata::Image>()),
      replicas_(std::make_shared<Replicas>()),
      found_(shard.metrics().counter("cairn_log_corrupt_batches_total",
                                     "Corrupt or missing ranges of batches found in logs.")),
      patched_(repairs_counter(shard, "patched")),
      rebuilt_(repairs_counter(shard, "rebuilt")),
      failed_(repairs_counter(shard, "failed")),
      tasks_(shard.context()) {
  shard.metrics().observe(
      "cairn_log_corrupt_replicas", "Replicas on this broker with corruption that is not repaired.",
      {}, [observed = std::weak_ptr(replicas_)] {
        const auto replicas = observed.lock();
        if (!replicas) return 0.0;
        return static_cast<double>(std::ranges::count_if(
            *replicas, [](const auto& one) { return needs_repair(one.second.partition.lock()); }));
      });
}

void Repairs::adopt(std::shared_ptr<const metadata::Image> image) {
  image_ = std::move(image);
  std::erase_if(*replicas_, [](const auto& one) {
    return !one.second.is_running && !needs_repair(one.second.partition.lock());
  });
  for (auto& [key, corrupt] : *replicas_) start_if_possible(corrupt);
}

void Repairs::submit(std::shared_ptr<Partition> partition) {
  if (!needs_repair(partition)) return;
  storage::LogDamage& damage = partition->log().damage();
  if (const std::uint32_t count = damage.take_new_count(); count > 0) {
    found_.add(count);
    const storage::CorruptRange& range = damage.ranges().front();
    record_repair_event(shard_, *partition, event_code::corruption_found,
                        fmt::format("offsets {} to {} are {}", range.first, range.next - 1,
                                    range.is_missing() ? "missing" : "corrupt"));
  }
  Corrupt& corrupt = (*replicas_)[partition->key()];
  corrupt.partition = partition;
  corrupt.submitted.set();
  if (corrupt.is_running || tasks_.stopping()) return;
  corrupt.is_running = true;  // also without sources: see run()
  tasks_.spawn(run(corrupt));
}

Task<> Repairs::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

bool Repairs::has_sources(const Partition& partition) const {
  const metadata::Partition* state =
      image_->partition(partition.topic_id(), partition.id().partition);
  return state != nullptr && state->replicas.size() > 1 && state->has_replica(config_.node_id);
}

void Repairs::start_if_possible(Corrupt& corrupt) {
  const auto partition = corrupt.partition.lock();
  if (corrupt.is_running || tasks_.stopping() || !partition || !has_sources(*partition)) return;
  corrupt.is_running = true;
  tasks_.spawn(run(corrupt));
}

Task<> Repairs::run(Corrupt& corrupt) {
  Duration backoff{0};
  while (!co_await runtime::cancelled()) {
    std::shared_ptr<Partition> partition = corrupt.partition.lock();
    if (!needs_repair(partition)) break;
    if (!has_sources(*partition)) {
      RepairAttempt attempt(shard_, network_, config_, *image_, *partition);
      const bool has_changed =
          co_await accept_epochs_of_only_replica(attempt, partition->log().damage());
      (void)co_await attempt.compare_removed();  // after a failure, the next start tries again
      co_await attempt.close();
      if (has_changed || has_sources(*partition)) continue;
      break;
    }
    const Result<> repaired = co_await repair(partition);
    if (repaired || tasks_.stopping()) {
      backoff = Duration::zero();
      continue;
    }
    if (backoff == Duration::zero()) {
      logging::warn("cannot repair a corrupt log, will retry partition={} reason=\"{}\"",
                    partition->id(), repaired.error().message());
    }
    failed_.add();
    record_repair_event(shard_, *partition, event_code::repair_failed, repaired.error().message());
    const bool has_removed = !partition->log().damage().removed().ranges.empty();
    partition.reset();
    backoff = clamp_value(backoff * 2, first_repair_backoff,
                          has_removed ? longest_removal_backoff : longest_repair_backoff);
    co_await corrupt.submitted.wait_until(shard_.clock(), shard_.clock().now() + backoff);
  }
  corrupt.is_running = false;
}

Task<Result<>> Repairs::repair(std::shared_ptr<Partition> partition) {
  CO_TRY(const std::optional<Offset> from, co_await patch_all(partition));
  if (!from) co_return Result<>();
  // A leader leaves the ISR even without room, so that clients can read from another replica.
  if (!partition->leads()) {
    CO_TRY(co_await storage::check_room_to_discard(partition->log(), *from));
  }
  const std::uint64_t generation = partition->log().generation();
  CO_TRY(co_await rebuild_(partition, *from));
  if (generation == partition->log().generation()) {
    co_return fail(ErrorCode::operation_not_attempted, "the replica was not truncated");
  }
  note_repaired(*partition, rebuilt_, fmt::format("rebuilt the log from offset {}", *from));
  co_return Result<>();
}

/// Patches what can be patched. Returns the offset from which the replica must be rebuilt, if any.
Task<Result<std::optional<Offset>>> Repairs::patch_all(std::shared_ptr<Partition> partition) {
  const auto turn = co_await patch_turn_.begin();
  const auto known = partition->log().damage().ranges();
  const std::vector<storage::CorruptRange> ranges(known.begin(), known.end());
  RepairAttempt attempt(shard_, network_, config_, *image_, *partition);
  Result<std::optional<Offset>> result = std::optional<Offset>();
  for (const storage::CorruptRange& range : ranges) {
    if (tasks_.stopping()) break;
    const auto outcome = co_await attempt.repair(range.first);
    if (!outcome) {
      result = std::unexpected(outcome.error());
    } else if (const auto* rebuild = std::get_if<RepairAttempt::NeedsRebuild>(&*outcome)) {
      // Not while any range lacks a source: the rebuild could not pass it.
      if (result && !*result) result = std::optional(rebuild->from);
    } else if (const auto* patched = std::get_if<RepairAttempt::Patched>(&*outcome)) {
      note_repaired(*partition, patched_,
                    fmt::format("patched offsets {} to {}", range.first, patched->next - 1));
    } else if (std::holds_alternative<RepairAttempt::Lost>(*outcome)) {
      record_repair_event(
          shard_, *partition, event_code::records_lost,
          fmt::format("no replica has offsets {} to {}", range.first, range.next - 1));
    } else if (partition->log().damage().range_at(range.next - 1) == range) {
      result = fail(ErrorCode::offset_not_available, "the log changed during its repair");
    } else {
      record_repair_event(shard_, *partition, event_code::replica_repaired,
                          fmt::format("offset {} is no longer corrupt or missing", range.first));
    }
  }
  if (!tasks_.stopping()) {
    const Result<std::optional<Offset>> removed = co_await attempt.compare_removed();
    if (result && !*result) result = removed;
  }
  co_await attempt.close();
  co_return result;
}

void Repairs::note_repaired(Partition& partition, Counter& counter, std::string detail) {
  counter.add();
  logging::info("repaired a corrupt log from other replicas: partition={} {}", partition.id(),
                detail);
  record_repair_event(shard_, partition, event_code::replica_repaired, std::move(detail));
  partition.watchers().on_move(replication::Moved::state);
}

}  // namespace cairn::partition
