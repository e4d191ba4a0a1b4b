// SPDX-License-Identifier: Apache-2.0
#include "remote_upkeep.hpp"

#include <cairn/base/log.hpp>
#include <cairn/partition/leadership_check.hpp>

#include "segment_upload.hpp"

namespace cairn::partition {

void RemoteUpkeep::start_round() {
  if (is_running_ || logs_.tasks().stopping()) return;
  is_running_ = true;
  logs_.tasks().spawn(run(partition_.shared_from_this()));
}

void RemoteUpkeep::prompt() {
  is_due_again_ = true;
  next_copy_ = {};
  start_round();
}

runtime::Task<Offset> RemoteUpkeep::uploaded_end(Instant deadline) {
  co_await has_inventory_.wait_until(logs_.shard().clock(), deadline);
  co_return inventory_.uploaded_end;
}

Offset RemoteUpkeep::first_to_upload() const {
  return std::max(inventory_.uploaded_end, partition_.log().log_start());
}

tiering::RemoteUsage RemoteUpkeep::backlog() const {
  tiering::RemoteUsage backlog;
  if (!partition_.options().tiering.copies() || !has_inventory_.is_set()) return backlog;
  std::vector<storage::LocalSegment> closed =
      storage::PartitionLog::Tiers(partition_.log()).segments();
  closed.pop_back();
  for (const storage::LocalSegment& segment : closed) {
    if (segment.next <= first_to_upload()) continue;
    ++backlog.segments;
    backlog.bytes += segment.size;
  }
  return backlog;
}

/// An import waits for the space that a round frees, so its rounds follow each other closely.
runtime::Task<> RemoteUpkeep::run(std::shared_ptr<Partition> held) {
  runtime::Clock& clock = logs_.shard().clock();
  const Duration pause =
      std::min<Duration>(logs_.limits().task_interval, std::chrono::milliseconds(500));
  do {
    is_due_again_ = false;
    if (!held->check_replica()) break;
    co_await round();
    const bool is_import = held->options().is_importing && held->options().tiering.copies();
    if (is_import && !is_due_again_ && !failure_.is_current(clock.wall()))
      is_due_again_ = co_await clock.sleep_for(pause);
  } while (is_due_again_ && !logs_.tasks().stopping());
  is_running_ = false;
}

/// A deletion that fails does not stop the uploads, on which the disk's space depends.
runtime::Task<> RemoteUpkeep::round() {
  std::optional<std::pair<const char*, Error>> failed;
  const auto note = [&failed](const char* what, const Result<>& done) {
    if (!done) failed.emplace(what, done.error());
    return done.has_value();
  };
  co_await rebuild();
  if (note("reading the remote log metadata", co_await take_inventory(Depth::everything))) {
    if (partition_.leads()) note("a remote deletion", co_await expire());
    note("the check of the remote copies", co_await examine_copies());
    const bool is_uploader = partition_.leads() || copies_.is_repair_due();
    if (is_uploader && inventory_.ownership != remote::Ownership::foreign && !copies_.must_wait()) {
      const bool is_paused = logs_.shard().clock().now() < next_copy_;
      if (is_paused) co_return;
      note("an upload", co_await copy());
    }
  }
  if (!failed) co_return failure_.clear();
  failure_.note(partition_, failed->first, failed->second, logs_.shard().clock().wall());
}

runtime::Task<Result<>> RemoteUpkeep::take_inventory(Depth depth) {
  storage::PartitionLog& log = partition_.log();
  storage::PartitionLog::Tiers tiers(log);
  const std::uint64_t generation = log.generation();
  remote::InventoryQuery query{replica_view(partition_)};
  if (depth == Depth::everything && partition_.leads()) {
    query.retention =
        log.options().deletes_by_policy ? log.options().retention : log::RetentionLimits{-1, -1};
    query.retention_time_ms = log.environment().retention_time_ms();
    const std::vector<storage::LocalSegment> segments = tiers.segments();
    for (const storage::LocalSegment& one : segments)
      query.local_segments.push_back({one.base, one.size});
  }
  auto ask = [&query](remote::RemoteTier& tier) { return tier.inventory(query); };
  CO_TRY(remote::Inventory found, co_await logs_.call(ask));
  // A new leader of the metadata topic may not have restored its high watermark yet.
  if (!found.unlisted.empty() && inventory_.unlisted.empty()) {
    co_await logs_.shard().clock().sleep_for(std::chrono::seconds(1));
    CO_TRY(found, co_await logs_.call(ask));
  }
  if (generation != log.generation()) {
    is_due_again_ = true;
    co_return fail(ErrorCode::not_leader_or_follower, "the log was truncated");
  }
  if (depth == Depth::uploads) {
    found.usage = inventory_.usage;
    found.obsolete = inventory_.obsolete;
    found.unlisted = inventory_.unlisted;
  }
  if (found.unlisted != inventory_.unlisted) report_unlisted(found.unlisted);
  inventory_ = std::move(found);
  has_inventory_.set();
  co_return Result<>();
}

void RemoteUpkeep::report_unlisted(tiering::OffsetRange unlisted) const {
  if (unlisted.empty()) return;
  logging::error(
      "{} does not list the remote records of a partition, so they cannot be read: partition={} "
      "start={} end={}; run `cairn tiering rebuild`",
      config::remote_metadata_topic, partition_.id(), unlisted.from, unlisted.to - 1);
}

/// An attempt that fails is repeated in each round for as long as the order stands.
runtime::Task<> RemoteUpkeep::rebuild() {
  std::string order = logs_.limits().rebuild;
  if (order.empty() || (order == rebuild_.order && rebuild_.restored)) co_return;
  if (!partition_.leads() || !partition_.options().tiering.is_enabled) co_return;
  auto restore = [replica = replica_view(partition_), topic = partition_.id().topic](
                     remote::RemoteTier& tier) { return tier.rebuild(replica, topic); };
  Result<std::size_t> restored = co_await logs_.call(std::move(restore));
  if (restored.value_or(0) > 0) {
    logging::info("listed remote segments again from their manifests: partition={} segments={}",
                  partition_.id(), *restored);
  }
  if (restored) {  // the report of the rebuild includes what is still unlisted
    const Result<> known = co_await take_inventory(Depth::everything);
    if (!known) restored = std::unexpected(known.error());
  }
  rebuild_ = {std::move(order), std::move(restored)};
}

// ---- retention ----

runtime::Task<Result<>> RemoteUpkeep::examine_copies() {
  const Result<bool> has_more = co_await copies_.examine(inventory_);
  CO_TRY(has_more);
  is_due_again_ = is_due_again_ || *has_more;
  const std::optional<Error> defect = copies_.defect();
  // The check changes which segments count as uploaded.
  if (defect || has_had_defect_) {
    CO_TRY(co_await take_inventory(Depth::uploads));
  }
  has_had_defect_ = defect.has_value();
  if (defect) co_return std::unexpected(*defect);
  co_return Result<>();
}

runtime::Task<Result<>> RemoteUpkeep::expire() {
  storage::PartitionLog& log = partition_.log();
  const Epoch epoch = partition_.leader_epoch();
  const bool is_enabled = log.options().tiering.is_enabled;
  const Offset start = std::min(inventory_.log_start.offset, log.high_watermark());
  const bool has_work = is_enabled ? start > log.earliest() || inventory_.obsolete.segments > 0
                                   : inventory_.known_segments > 0;
  if (!has_work) co_return Result<>();
  LeadershipCheck leadership(logs_.shard().clock());
  CO_TRY(co_await leadership.confirm(partition_));
  CO_TRY(partition_.check_leader(epoch));
  if (is_due_again_) co_return Result<>();  // the options have changed since the inventory
  if (!is_enabled) co_return co_await delete_segments(tiering::Tiering::disabled);
  if (start > log.earliest()) {
    logging::info("{} moved the log start of a tiered log: partition={} log_start={}",
                  to_string(inventory_.log_start.reason), partition_.id(), start);
    CO_TRY(co_await log.advance_log_start(start));
    partition_.watchers().on_move(replication::Moved::state);
  }
  // A follower that leads without the new log start depends on the metadata topic to learn it. One
  // that lags must not stop the deletion.
  const Instant deadline = logs_.shard().clock().now() + std::chrono::seconds(2);
  (void)co_await partition_.wait_deleted(log.earliest(), deadline);
  CO_TRY(partition_.check_leader(epoch));
  co_return co_await delete_segments(tiering::Tiering::enabled);
}

runtime::Task<Result<>> RemoteUpkeep::delete_segments(tiering::Tiering tiering) {
  if (inventory_.ownership == remote::Ownership::foreign) co_return Result<>();
  auto remove = [replica = replica_view(partition_), tiering](remote::RemoteTier& tier) {
    return tier.delete_segments(replica, tiering);
  };
  const Result<std::size_t> deleted = co_await logs_.call(std::move(remove));
  RemoteFigures& counts = logs_.metrics().of(partition_.id().topic);
  counts.deletions += static_cast<double>(deleted.value_or(1));
  if (!deleted) {
    ++counts.deletion_errors;
    co_return std::unexpected(deleted.error());
  }
  is_due_again_ = is_due_again_ || *deleted > 0;  // for the rest, and for the figures
  co_return Result<>();
}

// ---- uploads ----

/// A long backlog is interrupted after each interval, so that retention keeps running.
runtime::Task<Result<>> RemoteUpkeep::copy() {
  constexpr int most_doublings = 4;
  runtime::Clock& clock = logs_.shard().clock();
  const Instant round_end = clock.now() + logs_.limits().task_interval;
  for (;;) {
    CO_TRY(const auto due, co_await due_segment());
    if (!due) co_return Result<>();
    if (!co_await logs_.tier().uploads().take(logs_.shard()))
      co_return fail(ErrorCode::request_timed_out, "cancelled");
    const Result<> copied = co_await copy_next();
    co_await logs_.tier().uploads().give_back(logs_.shard());
    if (!copied) {
      // Each attempt adds records to the metadata topic, so a lasting failure is retried rarely.
      const int doublings = std::min(failed_copies_++, most_doublings);
      next_copy_ = clock.now() + logs_.limits().task_interval * ((1 << doublings) - 1);
      if (logs_.is_store_failing()) next_copy_ = {};
      co_return copied;
    }
    failed_copies_ = 0;
    is_due_again_ = true;  // for the rest, and for the figures
    // A repair is verified before the next one, in case the store cannot return what it accepts.
    if (clock.now() >= round_end || !partition_.leads() || copies_.is_repair_due())
      co_return Result<>();
  }
}

runtime::Task<Result<std::optional<storage::LocalSegment>>> RemoteUpkeep::due_segment() {
  storage::PartitionLog& log = partition_.log();
  const bool is_uploader = partition_.leads() || copies_.is_repair_due();
  if (!is_uploader || !log.options().tiering.copies()) co_return std::nullopt;
  storage::PartitionLog::Tiers tiers(log);
  const std::vector<storage::LocalSegment> segments = tiers.segments();
  const auto found =
      std::ranges::upper_bound(segments, first_to_upload(), {}, &storage::LocalSegment::next);
  if (segments.end() - found < 2 || found->next > log.last_stable()) co_return std::nullopt;
  if (log.options().is_importing) co_return *found;  // remote.copy.lag.* would keep it on the disk
  std::int64_t bytes_after = 0;
  for (auto later = found + 1; later != segments.end(); ++later) bytes_after += later->size;
  CO_TRY(const std::int64_t timestamp, co_await tiers.max_timestamp(found->base));
  const bool is_due = tiering::is_upload_due(log.options().tiering, timestamp, bytes_after,
                                             log.environment().now_ms());
  co_return is_due ? std::optional(*found) : std::nullopt;
}

runtime::Task<Result<>> RemoteUpkeep::copy_next() {
  CO_TRY(const auto segment, co_await due_segment());  // the wait for the turn may have been long
  if (!segment) co_return Result<>();
  SegmentUpload upload(logs_, partition_, *segment);
  // After a failure of the local segment, its batches are read once before anything is written.
  const bool is_suspect = failed_copies_ > 0 && !logs_.is_store_failing();
  CO_TRY(co_await upload.run(is_suspect ? SegmentUpload::Trust::batches
                                        : SegmentUpload::Trust::indexes));
  copies_.note_upload({segment->base, segment->next});
  CO_TRY(co_await take_inventory(Depth::uploads));
  if (first_to_upload() >= segment->next) co_return Result<>();
  co_return fail(ErrorCode::corrupt_message,
                 "the uploaded segment does not match the log's leader epochs");
}

}  // namespace cairn::partition
