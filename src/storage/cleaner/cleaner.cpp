// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/cleaner.hpp>
#include <cairn/storage/partition_log.hpp>

#include "log/current_settings.hpp"

namespace cairn::storage {

namespace {

/// How much may go through before the rate is looked at again.
constexpr Duration burst = std::chrono::milliseconds(50);
constexpr Duration longest_sleep = std::chrono::milliseconds(500);
/// Between looks for work, whatever log.cleaner.backoff.ms says: clients are served here, too.
constexpr Duration shortest_pause = std::chrono::milliseconds(5);

/// No further cleaning begins after this time while retention waits.
constexpr Duration longest_deferral = std::chrono::seconds(15);

/// A log for which there is no space is tried again after this time.
constexpr Duration space_retry = std::chrono::minutes(5);
/// Logs looked at before others have their turn.
constexpr std::size_t looked_at_a_turn = 500;

}  // namespace

CleanerOptions cleaner_options(const config::CleanerConfig& config) {
  CleanerOptions options;
  options.enabled = config.enable;
  options.threads = config.threads;
  options.dedupe_buffer_size = static_cast<std::size_t>(config.dedupe_buffer_size);
  options.load_factor = config.io_buffer_load_factor;
  options.io_buffer_size = static_cast<std::size_t>(config.io_buffer_size);
  options.max_bytes_per_second = config.io_max_bytes_per_second;
  options.backoff = config.backoff;
  return options;
}

void IoThrottle::set_rate(double bytes_per_second) {
  rate_->set_rate({.per_second = bytes_per_second}, clock_.now());
}

runtime::Task<bool> IoThrottle::take(std::size_t bytes) {
  const Duration wait = rate_->take(static_cast<double>(bytes), clock_.now());
  if (wait <= burst) {
    co_await runtime::let_others();
    co_return !co_await runtime::cancelled();
  }
  for (Instant now = clock_.now(); rate_->exceeded(now); now = clock_.now()) {
    // A new rate may shorten the wait.
    const Instant until = now + std::min(rate_->wait(now), longest_sleep);
    if (!co_await clock_.sleep_until(until)) co_return false;
  }
  co_return true;
}

Cleaner::Cleaner(Environment& environment, runtime::Shard& shard, CleanerOptions options,
                 Logs& logs)
    : environment_(environment),
      shard_(shard),
      metrics_(shard.metrics()),
      options_(options),
      logs_(logs),
      throttle_(environment.clock, options.max_bytes_per_second),
      own_threads_(shard, options.threads),
      last_run_(std::make_shared<Instant>(environment.clock.now())) {
  metrics_.observe(
      "kafka_log_logcleanermanager_time_since_last_run_ms",
      "Time since the log cleaner last ran, in ms.", {},
      [clock = &environment.clock, last = last_run_] {
        return to_seconds(clock->now() - *last) * 1'000;
      },
      MetricKind::greatest);
}

Cleaner::~Cleaner() {
  if (tasks_ != nullptr) environment_.cleaner_state = nullptr;
}

void Cleaner::share_with(const Cleaner& first) {
  threads_ = first.threads_;
  throttle_.share_with(first.throttle_);
}

void Cleaner::configure(const CleanerOptions& options) {
  options_ = options;
  throttle_.set_rate(options.max_bytes_per_second);
  own_threads_.set_limit(options.threads);
  configured_.set();  // who sleeps may sleep too long, or be one too many
  hire();
}

void Cleaner::start(runtime::TaskGroup& tasks) {
  if (!options_.enabled) return;
  show_uncleanable();
  tasks_ = &tasks;
  environment_.cleaner_state = [this](const PartitionLog& log) {
    if (options_.threads <= 0) return CleanerState::absent;
    return is_blocked(log) ? CleanerState::blocked : CleanerState::ready;
  };
  hire();
}

void Cleaner::hire() {
  if (tasks_ == nullptr || tasks_->stopping()) return;
  for (; workers_ < options_.threads; ++workers_) tasks_->spawn(work());
}

runtime::Task<> Cleaner::work() {
  DeferredLogs deferred;
  Instant deferred_until{};
  while (workers_ <= options_.threads) {
    if (!co_await threads_->take(shard_)) co_return;
    if (deferred.empty()) {
      deferred.swap(environment_.deferred_retention);
      deferred_until =
          environment_.clock.now() + std::min<Duration>(options_.backoff, longest_deferral);
    }
    const bool cleaned = co_await clean_one();
    co_await threads_->give_back(shard_);
    if (co_await runtime::cancelled()) co_return;
    if (!cleaned || environment_.clock.now() >= deferred_until)
      co_await apply_deferred(std::exchange(deferred, {}));
    if (cleaned) continue;
    const Instant until =
        environment_.clock.now() + std::max<Duration>(options_.backoff, shortest_pause);
    co_await configured_.wait_until(environment_.clock, until);
    if (co_await runtime::cancelled()) co_return;
  }
  --workers_;
  co_await apply_deferred(std::move(deferred));
}

/// As in Kafka, a log waits on while its cleaning is in progress, paused or blocked.
runtime::Task<> Cleaner::apply_deferred(DeferredLogs deferred) {
  for (const auto& each : deferred) {
    const auto log = each.lock();
    if (!log) continue;
    if (is_left_out(log) || awaits_clock()) {
      environment_.deferred_retention.push_back(log);
      continue;
    }
    log->files().compaction().retention_turn = CompactionState::Turn::granted;
    LogRow one(LogRow::Logs{log});
    co_await logs_.apply_retention_to(std::move(one));
    log->files().compaction().retention_turn = CompactionState::Turn::own;
    co_await runtime::let_others();
  }
}

// ---- one log ----

runtime::Task<bool> Cleaner::clean_one() {
  Candidate dirtiest = co_await pick();
  if (!dirtiest.log) co_return false;
  // Between pick's last look and this line nothing waited.
  in_progress_.push_back(dirtiest.log);
  // The range was chosen by the present options.
  const SharedLogOptions chosen_by = dirtiest.log->files().options();
  const bool may_clean = co_await may_delete_by_settings(*dirtiest.log);
  if (!may_clean || &*chosen_by != &dirtiest.log->options()) {
    std::erase(in_progress_, dirtiest.log);
    co_return may_clean;
  }
  dirtiest.log->files().compaction().is_being_cleaned = true;
  const auto report = co_await clean_log(environment_, dirtiest.log, options_, throttle_);
  dirtiest.log->files().compaction().is_being_cleaned = false;
  std::erase(in_progress_, dirtiest.log);
  if (report) {
    note(dirtiest.log, *report);
    co_await logs_.save_clean_points();
  } else {
    judge(dirtiest.log, report.error());
  }
  co_return true;
}

/// The dirtiest log that is due.
runtime::Task<Cleaner::Candidate> Cleaner::pick() {
  *last_run_ = environment_.clock.now();
  if (awaits_clock()) co_return Candidate();
  const std::size_t gone = std::erase_if(set_aside_, [&](const SetAside& each) {
    const auto log = each.log.lock();
    if (log && each.awaits_repair) return !log->damage().first_corrupt();
    return !log || (!each.uncleanable && each.until <= environment_.clock.now());
  });
  if (gone > 0) show_uncleanable();
  Candidate dirtiest;
  double largest_ratio = 0;
  std::int64_t longest_overdue = 0;
  std::size_t looked_at = 0;
  const LogRow logs = co_await logs_.find_logs_on_disk();
  for (const auto& log : logs) {
    if (++looked_at % looked_at_a_turn == 0 && !co_await throttle_.take(0)) co_return Candidate();
    const log::CleaningPolicy policy = log->options().cleaning;  // may change while we wait
    if (!policy.compact || log->segment_count() < 2 || is_left_out(log)) continue;
    const auto range = co_await cleaning_range_of(log);
    if (!range) {
      judge(log, range.error());
      continue;
    }
    largest_ratio = std::max(largest_ratio, range->dirty_ratio());
    longest_overdue = std::max(longest_overdue, range->overdue_ms);
    const bool dirtier = !dirtiest.log || range->dirty_ratio() > dirtiest.range.dirty_ratio();
    if (range->is_due(policy) && dirtier && !is_left_out(log)) dirtiest = {log, *range};
  }
  metrics_
      .gauge("kafka_log_logcleanermanager_max_dirty_percent",
             "Highest dirty ratio of any log, in percent.", {}, MetricKind::greatest)
      .set(100 * largest_ratio);
  metrics_
      .gauge("kafka_log_logcleaner_max_compaction_delay_secs",
             "Longest time by which a log exceeds max.compaction.lag.ms, in seconds.", {},
             MetricKind::greatest)
      .set(static_cast<double>(longest_overdue) / 1'000);
  if (dirtiest.log && is_left_out(dirtiest.log)) co_return Candidate();  // another task was quicker
  co_return dirtiest;
}

/// A clock that is behind would write delete horizons that have already passed.
bool Cleaner::awaits_clock() const {
  const auto doubt = environment_.read_retention_clock().doubt;
  return doubt && doubt->kind == log::RetentionClock::Doubt::Kind::unconfirmed && !MUTANT("CLK5");
}

bool Cleaner::is_left_out(const std::shared_ptr<PartitionLog>& log) const {
  return log->moving() || is_blocked(*log) ||
         std::ranges::find(in_progress_, log) != in_progress_.end();
}

bool Cleaner::is_blocked(const PartitionLog& log) const {
  if (!log.healthy() || log.damage().has_lost_segment()) return true;
  return std::ranges::any_of(set_aside_,
                             [&](const SetAside& each) { return each.log.lock().get() == &log; });
}

/// What a failed cleaning means for the log.
void Cleaner::judge(const std::shared_ptr<PartitionLog>& log, const Error& error) {
  if (is_cleaning_interrupted(error) || !log->healthy()) return;
  if (runtime::is_no_space(error)) {
    logging::warn("log cleaning postponed: partition={} cause={}", log->partition(),
                  error.message());
    set_aside_.push_back({.log = log,
                          .until = environment_.clock.now() + space_retry,
                          .uncleanable = false,
                          .error = std::string(error.message())});
    return;
  }
  const bool awaits_repair = log->damage().first_corrupt().has_value();
  logging::error("log cleaner failed, skipping the partition until {}: partition={} cause={}",
                 awaits_repair ? "it is repaired" : "restart", log->partition(), error.why);
  set_aside_.push_back({log, Instant::max(), true, awaits_repair, std::string(error.message())});
  show_uncleanable();
}

// ---- what people see ----

void Cleaner::note(const std::shared_ptr<PartitionLog>& log, const CleaningReport& report) {
  const log::CleaningCounts& counts = report.counts;
  const double recopied = static_cast<double>(counts.bytes_kept) /
                          static_cast<double>(std::max<std::uint64_t>(counts.bytes_read, 1));
  logging::info(
      "log cleaned: partition={} from={} to={} segments={}->{} bytes={}->{} records={}->{} ms={}",
      log->partition(), report.from, report.to, report.segments_before, report.segments_after,
      counts.bytes_read, counts.bytes_kept, counts.records_read, counts.records_kept,
      std::chrono::duration_cast<std::chrono::milliseconds>(report.took).count());
  status::LastCleanups& last = log->files().last_cleanups();
  last.compacted_at = environment_.now_ms();
  last.records_before = static_cast<std::int64_t>(counts.records_read);
  last.records_after = static_cast<std::int64_t>(counts.records_kept);
  if (counts.records_without_key > 0) {
    logging::warn("dropped records without a key from a compacted log: partition={} records={}",
                  log->partition(), counts.records_without_key);
  }
  metrics_
      .gauge("kafka_log_logcleaner_max_buffer_utilization_percent",
             "Utilization of the log cleaner's offset map in its last run, in percent.", {},
             MetricKind::greatest)
      .set(100 * report.map_utilization);
  metrics_
      .gauge("kafka_log_logcleaner_cleaner_recopy_percent",
             "Bytes written as a percentage of bytes read in the log cleaner's last run.", {},
             MetricKind::greatest)
      .set(100 * recopied);
  metrics_
      .gauge("kafka_log_logcleaner_max_clean_time_secs",
             "Duration of the log cleaner's last run, in seconds.", {}, MetricKind::greatest)
      .set(to_seconds(report.took));
}

std::size_t Cleaner::uncleanable_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      set_aside_, [](const SetAside& each) { return each.uncleanable && !each.log.expired(); }));
}

std::vector<status::SkippedLog> Cleaner::skipped_logs() const {
  std::vector<status::SkippedLog> skipped;
  for (const SetAside& each : set_aside_) {
    const auto log = each.log.lock();
    if (!log || !log->healthy() || !log->options().cleaning.compact) continue;
    status::SkippedLog one{.partition = log->partition(),
                           .directory = log->health().path(),
                           .error = each.error,
                           .awaits = each.awaits_repair ? "repair" : "restart"};
    if (!each.uncleanable) {
      one.awaits = "space";
      one.retry_ms = std::max<std::int64_t>(
          (each.until - environment_.clock.now()) / std::chrono::milliseconds(1), 0);
    }
    skipped.push_back(std::move(one));
  }
  return skipped;
}

void Cleaner::show_uncleanable() {
  struct Sum {
    double partitions = 0, bytes = 0;
  };
  std::map<std::string, Sum> sums;
  for (const auto& log : logs_.logs_on_disk()) sums[log->health().path()];
  for (const SetAside& each : set_aside_) {
    const auto log = each.log.lock();
    if (!log || !each.uncleanable) continue;
    Sum& sum = sums[log->health().path()];
    sum.partitions += 1;
    sum.bytes += static_cast<double>(log->size());
  }
  for (const auto& [path, sum] : sums) {
    const Labels labels{{"logDirectory", path}};
    metrics_
        .gauge("kafka_log_logcleanermanager_uncleanable_partitions_count",
               "Logs that the log cleaner skips because of an error.", labels)
        .set(sum.partitions);
    metrics_
        .gauge("kafka_log_logcleanermanager_uncleanable_bytes",
               "Size of the logs that the log cleaner skips because of an error.", labels)
        .set(sum.bytes);
  }
}

}  // namespace cairn::storage
