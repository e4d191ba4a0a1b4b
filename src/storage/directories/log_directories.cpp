// SPDX-License-Identifier: Apache-2.0
// Creates and removes partitions. Startup: log_directories_start.cpp; recovery after an unclean
// stop: log_directories_recovery.cpp; background work: log_directories_housekeeping.cpp;
// checkpoints and shutdown: log_directories_shares.cpp.
#include <algorithm>
#include <tuple>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/log_directories.hpp>
#include <cairn/storage/strays.hpp>

#include "directory_roots.hpp"
#include "log_directories_recovery.hpp"
#include "log_directory.hpp"

namespace cairn::storage {
namespace {

std::vector<DirectoryId> ids_of(const std::vector<std::unique_ptr<LogDirectory>>& directories,
                                bool (*is_wanted)(const LogDirectory&)) {
  std::vector<DirectoryId> ids;
  for (const auto& directory : directories) {
    if (is_wanted(*directory) && directory->id) ids.push_back(required(directory->id));
  }
  return ids;
}

/// The high watermarks follow the recovery points, because both tell recovery where a log ends. A
/// full disk postpones them.
runtime::Task<Result<>> write_both(runtime::Task<Result<>> recovery_points,
                                   runtime::Task<Result<>> high_watermarks) {
  CO_TRY(co_await std::move(recovery_points));
  const Result<> written = co_await std::move(high_watermarks);
  co_return written || runtime::is_no_space(written.error()) ? Result<>() : written;
}

runtime::Task<Result<bool>> try_sync_all(runtime::Shard& here, runtime::Shard& first,
                                         DirectoryRoot& root) {
  return runtime::call_on(here, first, [&root] { return root.try_sync_all(); });
}

}  // namespace

LogDirectories::LogDirectories(Environment& environment, runtime::Shard& shard,
                               LogDirectoriesOptions options)
    : environment_(environment),
      shard_(shard),
      options_(std::move(options)),
      moves_throttle_(environment.clock, options_.move_bytes_per_second),
      roots_(std::make_unique<DirectoryRoots>(options_.paths.size(), options_.metadata_path)),
      cleaner_(environment, shard, options_.cleaner, *this),
      recoveries_(shard.context()),
      tasks_(shard.context()) {
  environment_.flush_times = &shard.metrics().histogram(
      "kafka_log_logflushstats_logflushrateandtimems", "Time taken by each log flush.");
  for (const std::string& path : options_.paths) {
    directories_.push_back(std::make_unique<LogDirectory>(environment_, shard.metrics(), path,
                                                          directories_.size(), options_.share));
  }
  if (std::ranges::find(options_.paths, options_.metadata_path) == options_.paths.end()) {
    metadata_only_ = std::make_unique<LogDirectory>(
        environment_, shard.metrics(), options_.metadata_path, directories_.size(), options_.share);
  }
  for (LogDirectory* directory : all()) roots_->add(environment_, directory->health);
  for (const auto& directory : directories_) {
    directory->recovery_threads.emplace(shard, options_.config.recovery_threads_per_dir);
    directory->health.save_recovery_points = [this, at = directory.get()] {
      return write_both(write_checkpoint_of(*at, Checkpoint::recovery_point),
                        write_checkpoint_of(*at, Checkpoint::high_watermark));
    };
    directory->health.save_log_starts = [this, at = directory.get()] {
      return write_checkpoint_of(*at, Checkpoint::log_start);
    };
    directory->health.save_clean_points = [this, at = directory.get()] {
      return write_checkpoint_of(*at, Checkpoint::clean_point);
    };
    const auto sync_all = [this, index = directory->index] {
      return try_sync_all(shard_, sharers_.front()->shard_, (*sharers_.front()->roots_)[index]);
    };
    directory->add_journal(shard, options_.journal, sync_all);
    directory->health.note_growth = [this](PartitionLog& log) {
      if (!tasks_.stopping()) tasks_.spawn(advance_recovery_point(log.shared_from_this()));
    };
    directory->health.check_in_place = [at = directory.get()] { return at->check_in_place(); };
    directory->configure(options_.config, options_.file_delete_delay);
    directory->expose(shard.metrics());
  }
}

LogDirectories::~LogDirectories() = default;

void LogDirectories::share_with(std::vector<LogDirectories*> all) {
  sharers_ = std::move(all);
  cleaner_.share_with(sharers_.front()->cleaner_);
  moves_throttle_.share_with(sharers_.front()->moves_throttle_);
  for (const auto& directory : directories_) {
    directory->scrubber.share_with(sharers_.front()->directories_[directory->index]->scrubber);
    std::vector<LogDirectory*> same;
    for (LogDirectories* each : sharers_)
      same.push_back(each->directories_[directory->index].get());
    directory->share_journal(same);
  }
}

void LogDirectories::configure(const config::ServerConfig& config) {
  options_.file_delete_delay = config.topic_defaults.file_delete_delay;
  options_.config.recovery_threads_per_dir = config.log.recovery_threads_per_dir;
  const bool cleans = options_.cleaner.enabled;
  options_.cleaner = cleaner_options(config.cleaner);
  options_.cleaner.enabled = cleans && options_.cleaner.enabled;
  cleaner_.configure(options_.cleaner);
  moves_throttle_.set_rate(double(config.log.move_bytes_per_second));
  for (const auto& directory : directories_) {
    if (!listed_)
      required(directory->recovery_threads).set_limit(config.log.recovery_threads_per_dir);
    directory->cordoned = std::ranges::count(config.log.cordoned_dirs, directory->path) > 0;
    directory->configure(config.log, options_.file_delete_delay);
  }
}

void LogDirectories::on_full(std::function<void(const std::string& path)> tell) {
  for (const auto& directory : directories_) {
    directory->health.on_full = [tell, path = directory->path] { tell(path); };
  }
}

void LogDirectories::avoid(std::vector<DirectoryId> unhealthy) {
  for (const auto& directory : directories_) {
    directory->avoided =
        directory->id && std::ranges::count(unhealthy, required(directory->id)) > 0;
    if (directory->avoided) {
      directory->scrubber.pause();
    } else {
      directory->scrubber.resume();
    }
  }
}

std::vector<LogDirectory*> LogDirectories::all() const {
  std::vector<LogDirectory*> directories;
  for (const auto& directory : directories_) directories.push_back(directory.get());
  if (metadata_only_) directories.push_back(metadata_only_.get());
  return directories;
}

// ---- partitions ----

std::shared_ptr<PartitionLog> LogDirectories::find(const LogKey& key) const {
  const auto found = logs_.find(key);
  return found == logs_.end() || recovering(key) ? nullptr : found->second;
}

std::vector<std::shared_ptr<PartitionLog>> LogDirectories::logs() const {
  std::vector<std::shared_ptr<PartitionLog>> logs;
  logs.reserve(logs_.size());
  for (const auto& [key, log] : logs_) logs.push_back(log);
  return logs;
}

LogDirectory* LogDirectories::directory_for_new(DirectoryId wanted) const {
  LogDirectory* fewest = nullptr;
  for (const auto& directory : directories_) {
    if (directory->id == wanted) {
      return directory->health.online() ? directory.get() : nullptr;
    }
  }
  // An unknown directory ID may belong to a directory that could not be read. If all are online,
  // the directory was replaced or removed from log.dirs, and the replica starts empty.
  const bool all_online = online_count() == directories_.size();
  if (!wanted.is_reserved() && !all_online && !MUTANT("L35-offline")) return nullptr;
  const auto load = [](const LogDirectory& directory) {
    return std::tuple(directory.cordoned, directory.avoided, directory.log_count);
  };
  // Each shard starts at a different directory, so that their first logs are spread out.
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    const std::size_t next = i + static_cast<std::size_t>(options_.share.index);
    LogDirectory* directory = directories_[next % directories_.size()].get();
    if (!directory->health.online()) continue;
    if (!fewest || load(*directory) < load(*fewest)) fewest = directory;
  }
  return fewest;
}

LogDirectory* LogDirectories::directory_of(const PartitionLog& log) const {
  for (LogDirectory* directory : all()) {
    if (&directory->health == &log.health()) return directory;
  }
  return nullptr;
}

Result<std::shared_ptr<PartitionLog>> LogDirectories::create(LogKey key, TopicPartition partition,
                                                             SharedLogOptions options,
                                                             DirectoryId wanted) {
  if (auto log = find(key)) {
    log->configure(std::move(options));
    return log;
  }
  if (recovering(key)) return fail(ErrorCode::not_leader_or_follower, "the log is recovering");
  const bool withheld = std::ranges::any_of(
      directories_, [&](const auto& directory) { return directory->withheld.contains(partition); });
  if (withheld || lost_.contains(key)) {
    return fail(ErrorCode::kafka_storage_error, "the log could not be opened at startup");
  }
  LogDirectory* directory = directory_for_new(wanted);
  if (!directory) return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
  OpenLog request{.directory = directory->file(log::directory_name(partition)),
                  .partition = partition,
                  .topic_id = key.topic,
                  .options = std::move(options)};
  auto log = PartitionLog::unwritten(environment_, directory->health, std::move(request));
  log->journal().allow();
  for (const auto& one : directories_) {
    const auto vanished = one->vanished.extract(partition);
    if (vanished) log->damage().set_loss(vanished.mapped());
  }
  ++directory->log_count;
  logs_[key] = log;
  const bool known_place = directory->id == wanted;
  if (!known_place && !wanted.is_zero()) report_later(key);
  return log;
}

runtime::Task<Result<>> LogDirectories::remove(LogKey key, Removal why) {
  co_await give_up_recovery(key, why);
  co_await drop_found_copies(key, why);
  co_await give_up_move(key);
  const std::shared_ptr<PartitionLog> log = find(key);
  if (!log) co_return Result<>();
  logs_.erase(key);
  ++logs_changed_;
  // The journal is not replayed into a stray. A failed flush is reported by the log.
  if (why == Removal::unproven) (void)co_await log->flush();
  co_await log->abandon();
  LogDirectory* directory = directory_of(*log);
  --directory->log_count;
  if (!log->on_disk()) co_return Result<>();
  removed_since_checkpoint_ = true;
  CO_TRY(std::string to,
         co_await directory->disposal.remove(log->partition(), log->directory(), why));
  if (why == Removal::unproven)
    co_await save_stray_high_watermark(environment_.disk, to, log->high_watermark());
  log->moved_to(std::move(to));
  co_return Result<>();
}

runtime::Task<> LogDirectories::forget_removed() {
  for (const auto& directory : directories_) co_await directory->settle_journal_releases();
  if (!std::exchange(removed_since_checkpoint_, false)) co_return;
  co_await write_checkpoint(Checkpoint::recovery_point);
  co_await write_checkpoint(Checkpoint::log_start);
  co_await write_checkpoint(Checkpoint::high_watermark);
  co_await write_checkpoint(Checkpoint::clean_point);
}

// ---- queries ----

std::vector<DirectoryId> LogDirectories::directory_ids() const {
  return ids_of(directories_, [](const LogDirectory& one) { return one.health.online(); });
}

std::vector<DirectoryId> LogDirectories::cordoned_ids() const {
  return ids_of(directories_, [](const LogDirectory& one) { return one.cordoned; });
}

DirectoryId LogDirectories::directory_id_of(const PartitionLog& log) const {
  const LogDirectory* directory = directory_of(log);
  return directory ? directory->id.value_or(DirectoryId()) : DirectoryId();
}

std::vector<std::string> LogDirectories::full_paths() const {
  std::vector<std::string> paths;
  for (const auto& directory : directories_) {
    if (directory->health.refuses_clients()) paths.push_back(directory->path);
  }
  return paths;
}

std::size_t LogDirectories::online_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      directories_, [](const auto& directory) { return directory->health.online(); }));
}

bool LogDirectories::metadata_directory_online() const {
  return std::ranges::all_of(all(), [&](const LogDirectory* directory) {
    return directory->path != options_.metadata_path || directory->health.online();
  });
}

runtime::Task<std::vector<DirectoryReport>> LogDirectories::describe() {
  std::vector<DirectoryReport> reports;
  for (const auto& directory : directories_) {
    DirectoryReport report = co_await directory->report();
    for (const auto& [key, log] : logs_) {
      if (&log->health() == &directory->health) report.logs.push_back(log);
    }
    report.copies = copies_in(*directory);
    reports.push_back(std::move(report));
  }
  co_return reports;
}

}  // namespace cairn::storage
