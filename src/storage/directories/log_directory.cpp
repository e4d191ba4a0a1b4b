// SPDX-License-Identifier: Apache-2.0
#include "log_directory.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>

#include "ballast.hpp"

namespace cairn::storage {

runtime::Task<bool> LogDirectory::read() {
  if (std::exchange(reading_, true)) co_return co_await read_.wait();
  for (const log::Checkpoint kind : log::checkpoints) co_await read_checkpoint(kind);
  co_await read_listed();
  read_.set();
  co_return true;
}

runtime::Task<bool> LogDirectory::check_in_place() {
  if (!health.online() || !id) co_return health.online();
  const auto status = co_await environment_.disk.stat(file(log::file_names::meta_properties));
  if (!status || status->exists) co_return true;
  const auto entries = co_await environment_.disk.list(path);
  const auto is_partition = [](const runtime::DirectoryEntry& entry) {
    return entry.is_directory && log::parse_directory_name(entry.name);
  };
  if (entries && std::ranges::any_of(*entries, is_partition)) co_return true;
  health.fail({ErrorCode::kafka_storage_error, "its contents are missing"},
              "removed or unmounted while in use");
  co_return false;
}

runtime::Task<DirectoryReport> LogDirectory::report() const {
  DirectoryReport report;
  report.path = path;
  report.online = health.online();
  report.cordoned = cordoned;
  report.id = id.value_or(DirectoryId());
  if (!report.online) co_return report;
  if (const auto space = co_await environment_.disk.free_space(path)) {
    report.total_bytes = space->total;
    report.volume = space->volume;
    report.usable_bytes = space->free;
  }
  co_return report;
}

void LogDirectory::add_journal(runtime::Shard& shard, JournalOptions options,
                               CheckpointFlush::SyncAll sync_all) {
  if (options.max_bytes == 0) return;
  shared_journal_ = std::make_unique<Journal>(environment_, shard, health, options);
  health.journal =
      &journal.emplace(environment_, shard, options, std::move(sync_all), *shared_journal_);
  shared_journal_->serve({health.journal});
}

void LogDirectory::share_journal(const std::vector<LogDirectory*>& all) {
  if (!journal) return;
  journal->share(*all.front()->shared_journal_, all.size());
  if (all.front() != this) {
    shared_journal_.reset();
    return;
  }
  std::vector<ShardJournal*> shards;
  shards.reserve(all.size());
  for (const LogDirectory* each : all) shards.push_back(each->health.journal);
  shared_journal_->serve(std::move(shards));
}

runtime::Task<> LogDirectory::tidy_journal() {
  if (journal) journal->tidy();
  if (shared_journal_) co_await shared_journal_->tidy();
}

runtime::Task<> LogDirectory::settle_journal_releases() {
  if (!journal) co_return;
  const Result<> settled = co_await journal->settle_releases();
  if (!settled) health.fail(settled.error(), "journal");
}

void LogDirectory::expose(Metrics& metrics) const {
  metrics.observe(
      "cairn_log_directory_full", "1 while produce requests are rejected because the disk is full.",
      {{"dir", path}}, [this] { return health.refuses_clients() ? 1.0 : 0.0; },
      MetricKind::greatest);
  metrics.observe(
      "cairn_journal_bytes", "Size of the write-ahead journal's files.", {{"dir", path}},
      [this] { return shared_journal_ ? static_cast<double>(shared_journal_->size()) : 0.0; });
  metrics.observe(
      "cairn_journal_write_depth",
      "Journal writes that may be in flight. Above 1 on a slow device; 0 without a journal.",
      {{"dir", path}},
      [this] { return shared_journal_ ? static_cast<double>(shared_journal_->depth()) : 0.0; });
}

void LogDirectory::expose_recovery(Metrics& metrics) const {
  const std::shared_ptr<const DirectoryRecovery> shared = recovery;
  metrics.observe("kafka_log_logmanager_remaininglogstorecover",
                  "Logs that remain to be loaded or recovered at startup.", {{"dir", path}},
                  [shared] { return static_cast<double>(shared->left); });
  for (std::size_t i = 0; i < recovery->threads.size(); ++i) {
    metrics.observe("kafka_log_logmanager_remainingsegmentstorecover",
                    "Segments remaining in the log that this thread is recovering.",
                    {{"dir", path}, {"threadNum", fmt::format("{}", i)}}, [shared, i] {
                      const auto& progress = shared->threads[i];
                      return progress ? static_cast<double>(progress->segments_left) : 0;
                    });
  }
}

runtime::Task<> LogDirectory::report_recovery() const {
  constexpr auto report_interval = std::chrono::seconds(10);
  while (co_await environment_.clock.sleep_for(report_interval) && recovery->left > 0) {
    std::size_t segments = 0;
    for (const auto& progress : recovery->threads) {
      if (progress) segments += progress->segments_left;
    }
    logging::info("recovering: directory={} logs left={} segments left in current logs={}", path,
                  recovery->left, segments);
  }
}

void LogDirectory::configure(const config::LogConfig& config,
                             std::chrono::milliseconds file_delete_delay) {
  disposal.set_delay(file_delete_delay);
  scrubber.configure(
      {.interval = config.scrub_interval, .bytes_per_second = config.scrub_bytes_per_second});
}

runtime::Task<> LogDirectory::dispose_of(ReplicaDisposal::Unknown unknown, DeletedTopics& deleted) {
  TopicPartition partition = unknown.name.partition;
  unknown.was_flushed =
      clean || checkpointed(log::Checkpoint::recovery_point, partition) > Offset(0);
  unknown.high_watermark =
      checkpointed(log::Checkpoint::high_watermark, partition).value_or(no_offset);
  const bool name_is_free = co_await disposal.dispose_of(std::move(unknown), deleted);
  if (!name_is_free) withheld.insert(std::move(partition));
}

/// Also detects that a full disk has space again, which no request does once clients have given up.
runtime::Task<bool> LogDirectory::check_space() {
  const std::uint64_t room = co_await health.room(environment_.disk);
  const bool is_full = room == 0 || health.refuses_clients();
  if (room > 0) health.admit_clients(environment_.clock.now());
  if (!is_full && share_.is_first()) co_await restore_ballast(environment_, health);
  if (is_full || !health.has_postponed_deletions() || MUTANT("FLD2")) co_return is_full;
  const bool can_wait = co_await health.can_postpone_deletions(environment_.disk);
  co_return !can_wait;
}

runtime::Task<> LogDirectory::read_listed() {
  constexpr std::size_t in_a_turn = 100;
  auto entries = co_await environment_.disk.list(path);
  if (!entries) {
    health.fail(entries.error(), "cannot be listed");
    co_return;
  }
  std::erase_if(*entries, [this](const runtime::DirectoryEntry& entry) {
    const auto name = log::parse_directory_name(entry.name);
    return !entry.is_directory || (name ? !share_.owns(name->partition) : !share_.is_first());
  });
  for (runtime::DirectoryEntry& entry : *entries) {
    const std::size_t done = listed.size();
    if (done % logs_prefetched_together == 0 &&
        entries->size() >= done + logs_prefetched_together) {
      std::vector<std::string> next;
      for (const auto& one : std::span(*entries).subspan(done, logs_prefetched_together)) {
        next.push_back(file(one.name) + "/partition.metadata");
      }
      co_await environment_.disk.prefetch(std::move(next), nullptr);
    }
    const auto name = log::parse_directory_name(entry.name);
    Result<Bytes> content = Bytes();
    // Deleted partitions and other directories need no topic ID; only root can read lost+found.
    if (name && name->state != log::DirectoryState::deleted) {
      content =
          co_await runtime::read_file(environment_.disk, file(entry.name) + "/partition.metadata");
    }
    listed.push_back({std::move(entry.name), std::move(content)});
    if (listed.size() % in_a_turn == 0) co_await runtime::let_others();
  }
}

runtime::Task<> LogDirectory::read_checkpoint(log::Checkpoint kind) {
  std::string name = file(log::file_name(kind));
  const auto content = co_await runtime::read_file(environment_.disk, name);
  if (!content) {
    if (!runtime::is_not_found(content.error())) health.fail(content.error(), "checkpoint");
    co_return;
  }
  const auto entries = log::decode_offset_checkpoint(*content);
  if (!entries) {
    logging::warn("ignoring invalid checkpoint file {}: {}", name, entries.error().why);
    co_return;
  }
  for (const auto& entry : *entries) {
    if (share_.owns(entry.partition)) offsets(kind)[entry.partition] = entry.offset;
  }
}

std::optional<Offset> LogDirectory::checkpointed(log::Checkpoint kind,
                                                 const TopicPartition& partition) const {
  const Offsets& all = offsets_[static_cast<std::size_t>(kind)];
  const auto at = all.find(partition);
  return at == all.end() ? std::nullopt : std::optional(at->second);
}

runtime::Task<> advance_recovery_point(std::shared_ptr<PartitionLog> log) {
  if (!co_await log->shorten_recovery()) co_return;
  (void)co_await log->health().save_recovery_points();  // a failure is logged there
}

}  // namespace cairn::storage
