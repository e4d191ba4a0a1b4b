// SPDX-License-Identifier: Apache-2.0
// Periodic background work on the logs: checkpoints, retention, producer expiry and disk checks.
// Its cost is proportional to what has changed, plus a small amount per log (log_row.hpp).
#include <algorithm>
#include <numeric>

#include <cairn/base/log.hpp>
#include <cairn/storage/log_directories.hpp>

#include "ballast.hpp"
#include "directory_roots.hpp"
#include "log_directory.hpp"

namespace cairn::storage {

namespace {

constexpr std::chrono::seconds disk_check_interval(10);
constexpr std::size_t logs_before_yield = 500;  // visited before yielding

/// Calls a function for each log, yielding to other tasks in between.
runtime::Task<> for_each_log(LogRow logs, std::function<void(PartitionLog&)> look) {
  std::size_t looked_at = 0;
  for (const auto& log : logs) {
    if (++looked_at % logs_before_yield == 0) co_await runtime::let_others();
    look(*log);
  }
}

/// Recovery reports a loss if the log ends below this offset. During a truncation, a crash can
/// leave the log as short as its recovery point. A follower that catches up learns the high
/// watermark before it has flushed the records, and no acknowledgement has relied on its copy.
Offset high_watermark_to_save(PartitionLog& log) {
  if (log.damage().is_paused()) return std::min(log.high_watermark(), log.recovery_point());
  if (!log.options().flush_before_ack() || log.durable() >= log.high_watermark())
    return log.high_watermark();
  ++log.environment().high_watermark_moves;  // so that the next checkpoint has the rest
  return log.durable();
}

runtime::Task<> delete_expired_segments(LogRow logs,
                                        std::function<void(const PartitionLog&)> tell_retained) {
  std::size_t looked_at = 0;
  for (const auto& log : logs) {
    if (++looked_at % logs_before_yield == 0) co_await runtime::let_others();
    if (!log->healthy()) continue;
    const Offset start = log->log_start();
    const auto deleted = co_await log->delete_old_segments();
    if (log->log_start() != start && tell_retained) tell_retained(*log);
    if (!log->usable()) continue;  // removed meanwhile, or its directory has reported the failure
    if (!deleted && !has_cause(deleted.error(), Cause::no_space)) {  // a full disk is reported once
      logging::warn("retention failed: partition={} cause={}", log->partition(),
                    deleted.error().why);
    }
  }
}

/// Runs `work` after `first`, and then at intervals of `every`. As in Kafka, it runs only once if
/// `every` is zero or less.
runtime::Task<> repeat(runtime::Clock& clock, std::chrono::milliseconds first,
                       std::chrono::milliseconds every, std::function<runtime::Task<>()> work) {
  // An unlimited interval would overflow the clock.
  constexpr std::chrono::milliseconds longest = std::chrono::hours(24 * 365);
  bool going = co_await clock.sleep_for(std::min(first, longest));
  while (going) {
    co_await work();
    if (every <= std::chrono::milliseconds::zero()) co_return;
    going = co_await clock.sleep_for(std::min(every, longest));
  }
}

/// Returns true if deletions have waited for a controller, and one responds now.
runtime::Task<bool> end_postponement(Environment& environment,
                                     std::vector<LogDirectory*> directories) {
  const auto waits = [](const LogDirectory* one) { return one->health.has_postponed_deletions(); };
  if (std::ranges::none_of(directories, waits)) co_return false;
  if (!co_await environment.confirm_metadata()) co_return false;
  for (LogDirectory* directory : directories) directory->health.resume_deletions();
  co_return true;
}

}  // namespace

LogRow LogDirectories::logs_on_disk() {
  if (row_.as_of == comings_and_goings()) return row_.logs;
  LogRow::Logs logs;
  for (const auto& [key, log] : logs_) {
    if (log->on_disk()) logs.push_back(log);
  }
  row_ = {LogRow(std::move(logs)), comings_and_goings()};
  return row_.logs;
}

runtime::Task<LogRow> LogDirectories::find_logs_on_disk() {
  const std::uint64_t as_of = comings_and_goings();
  if (row_.as_of == as_of) co_return row_.logs;
  LogRow::Logs logs;
  std::size_t looked_at = 0;
  for (auto next = logs_.begin(); next != logs_.end();) {
    const LogKey key = next->first;
    if (next->second->on_disk()) logs.push_back(next->second);
    ++next;
    if (++looked_at % logs_before_yield != 0) continue;
    co_await runtime::let_others();
    next = logs_.upper_bound(key);
  }
  row_ = {LogRow(std::move(logs)), as_of};
  co_return row_.logs;
}

runtime::Task<> LogDirectories::save_clean_points() {
  co_await write_checkpoint(Checkpoint::clean_point);
}

void LogDirectories::start_background() {
  const config::LogConfig& config = options_.config;
  cleaner_.start(tasks_);
  const auto first = config.initial_task_delay;
  tasks_.spawn(environment_.deletes.run());
  for (LogDirectory* directory : all()) tasks_.spawn(watch(*directory));
  const auto keep_doing = [this](std::chrono::milliseconds first, std::chrono::milliseconds every,
                                 runtime::Task<> (LogDirectories::*work)()) {
    tasks_.spawn(repeat(environment_.clock, first, every, std::bind_front(work, this)));
  };
  keep_doing(first, config.retention_check_interval, &LogDirectories::apply_retention);
  keep_doing(config.producer_id_expiration_check_interval,
             config.producer_id_expiration_check_interval, &LogDirectories::expire_producers);
  keep_doing(disk_check_interval, disk_check_interval, &LogDirectories::check_directories);
  if (!options_.share.is_first()) return;
  for (LogDirectory* directory : all())
    tasks_.spawn(allocate_ballast(environment_, directory->health));
  for (const auto& directory : directories_) {
    tasks_.spawn(directory->scrubber.schedule([this, index = directory->index] {
      auto scrub_share = [index](LogDirectories& each) { return each.scrub(index); };
      return runtime::call_on_each(shard_, sharers_, scrub_share);
    }));
  }
  keep_doing(first, config.flush_offset_checkpoint_interval,
             &LogDirectories::write_recovery_points);
  keep_doing(first, config.flush_start_offset_checkpoint_interval,
             &LogDirectories::write_log_starts);
  keep_doing(config.high_watermark_checkpoint_interval, config.high_watermark_checkpoint_interval,
             &LogDirectories::write_high_watermarks);
}

runtime::Task<> LogDirectories::watch(LogDirectory& directory) {
  if (!co_await directory.health.failed().wait()) co_return;
  directory_failed_.set();
  co_await take_offline_everywhere(directory.index);
}

runtime::Task<> LogDirectories::scrub(std::size_t index) {
  LogRow logs = co_await find_logs_on_disk();
  co_await directories_[index]->scrubber.scrub(std::move(logs));
}

runtime::Task<> LogDirectories::apply_retention() {
  LogRow logs = co_await find_logs_on_disk();
  co_await apply_retention_to(std::move(logs));
}

runtime::Task<> LogDirectories::apply_retention_to(LogRow logs) {
  return delete_expired_segments(std::move(logs), tell_retained_);
}

/// Detects a removed directory, whose open files would still accept writes and lose them. A full
/// directory does not wait for the retention check interval or for file.delete.delay.ms. Neither
/// does one that has filled while retention waited for a controller.
runtime::Task<> LogDirectories::check_directories() {
  environment_.release_unused_buffers();  // on this timer, so that an idle node has no other
  std::vector<std::string> full;
  for (LogDirectory* directory : all()) {
    if (!co_await directory->check_in_place()) continue;
    if (co_await directory->check_space()) full.push_back(directory->path);
  }
  if (co_await end_postponement(environment_, all()) || !full.empty()) co_await apply_retention();
  for (const std::string& path : full) environment_.deletes.hasten(path, delete_delay_when_full);
}

runtime::Task<> LogDirectories::expire_producers() {
  co_await for_each_log(co_await find_logs_on_disk(),
                        [](PartitionLog& log) { log.expire_producers(); });
}

runtime::Task<> LogDirectories::spill_indexes() {
  for (const auto& directory : directories_) co_await directory->tidy_journal();
  const LogRow logs = co_await find_logs_on_disk();
  for (const auto& log : logs) {
    if (!log->spill_due() || !log->healthy()) continue;
    const Result<> spilled = co_await log->spill_indexes();
    if (!spilled) logging::warn("failed to write indexes: partition={}", log->partition());
    co_await runtime::let_others();
  }
}

runtime::Task<> LogDirectories::write_recovery_points() {
  auto spill = [](LogDirectories& each) { return each.spill_indexes(); };
  co_await runtime::call_on_each(shard_, sharers_, spill);
  co_await write_checkpoint(Checkpoint::recovery_point);
  co_await save_clean_points();  // one may have been lowered on a full disk
}

runtime::Task<> LogDirectories::write_log_starts() {
  co_await write_checkpoint(Checkpoint::log_start);
}

runtime::Task<> LogDirectories::write_high_watermarks() {
  auto count = [](LogDirectories& each) { return each.environment_.high_watermark_moves; };
  const auto counts = co_await runtime::call_on_each(shard_, sharers_, count);
  const std::uint64_t moves = std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
  if (std::exchange(checkpointed_moves_, moves) == moves) co_return;
  co_await write_checkpoint(Checkpoint::high_watermark);
}

/// For a partition that appears twice, the later line wins: it was recovered or moved meanwhile.
runtime::Task<log::OffsetLines> LogDirectories::lines_of_share(std::size_t index, Checkpoint kind) {
  log::OffsetLines lines;
  LogDirectory& directory = *directories_[index];
  if (!listed_ && co_await directory.read()) {
    for (const auto& [partition, offset] : directory.offsets(kind)) lines.add(partition, offset);
  }
  add_recovering(directory, kind, lines);
  const auto add = [&](PartitionLog& log) {
    if (&log.health() != &directory.health) return;
    switch (kind) {
      case Checkpoint::recovery_point:
        log.note_checkpointed(log.recovery_point());
        lines.add(log.partition(), log.recovery_point());
        break;
      case Checkpoint::log_start:  // as in Kafka, omitted if the segments imply it
        if (!log.start_is_named()) lines.add(log.partition(), log.earliest());
        break;
      case Checkpoint::high_watermark:
        lines.add(log.partition(), high_watermark_to_save(log));
        break;
      case Checkpoint::clean_point:
        if (log.clean_point()) lines.add(log.partition(), *log.clean_point());
        break;
    }
  };
  for (const DirectoryReport::Copy& copy : copies_in(directory)) add(*copy.copy);
  const LogRow logs = co_await find_logs_on_disk();
  lines.expect(logs.size());
  co_await for_each_log(logs, add);
  co_return lines;
}

runtime::Task<> LogDirectories::write_checkpoint(Checkpoint kind) {
  for (const auto& directory : directories_) {
    if (directory->health.online()) (void)co_await write_checkpoint_of(*directory, kind);
  }
}

runtime::Task<Result<>> LogDirectories::write_checkpoint_here(std::size_t index, Checkpoint kind) {
  LogDirectory& directory = *directories_[index];
  auto lines = [this, index, kind] { return lines_of_all(index, kind); };
  const Result<> written = co_await (*roots_)[directory.index].write_checkpoint(kind, lines);
  if (!written && runtime::is_no_space(written.error())) {
    logging::warn("checkpoint postponed: directory={} cause={}", directory.path,
                  written.error().why);
  } else if (!written) {
    directory.health.fail(written.error(), "checkpoint");
  }
  co_return written;
}

runtime::Task<> LogDirectories::write_checkpoints() {
  co_await write_recovery_points();
  co_await write_log_starts();
  co_await write_checkpoint(Checkpoint::high_watermark);
}

}  // namespace cairn::storage
