// SPDX-License-Identifier: Apache-2.0
// Work that is done once for all shards that share a node's directories. The first shard maintains
// the clean markers and the checkpoint files, and closes the other shards' logs at shutdown.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

#include "directory_roots.hpp"
#include "log_directories_recovery.hpp"
#include "log_directory.hpp"
#include "parallel.hpp"

namespace cairn::storage {

namespace {

constexpr std::size_t parallel_closes = 8;

}  // namespace

runtime::Task<> LogDirectories::load_start_state(LogDirectory& directory,
                                                 const DeletedTopics& deleted) {
  LogDirectories& first = *sharers_.front();
  auto query = [&first, index = directory.index, committed = deleted.committed()] {
    return (*first.roots_)[index].standing(committed);
  };
  const DirectoryStartState standing = co_await runtime::call_on(shard_, first.shard_, query);
  directory.id = standing.id;
  directory.clean = standing.clean;
  directory.journal_corrupt = standing.journal_corrupt;
  if (!standing.online) directory.health.follow_offline();
}

runtime::Task<> LogDirectories::take_offline_everywhere(std::size_t index) {
  auto follow = [index](LogDirectories& each) { each.all()[index]->health.follow_offline(); };
  co_await runtime::call_on_each(shard_, sharers_, follow);
}

// ---- checkpoints ----

runtime::Task<Result<>> LogDirectories::write_checkpoint_of(LogDirectory& directory,
                                                            Checkpoint kind) {
  LogDirectories& first = *sharers_.front();
  auto write = [&first, index = directory.index, kind] {
    return first.write_checkpoint_here(index, kind);
  };
  co_return co_await runtime::call_on(shard_, first.shard_, write);
}

runtime::Task<log::OffsetLines> LogDirectories::lines_of_all(std::size_t index, Checkpoint kind) {
  auto find = [index, kind](LogDirectories& each) { return each.lines_of_share(index, kind); };
  std::vector<log::OffsetLines> found = co_await runtime::call_on_each(shard_, sharers_, find);
  log::OffsetLines all;
  for (log::OffsetLines& lines : found) {
    all.take(std::move(lines));
    if (MUTANT("S1")) break;
  }
  co_return all;
}

// ---- shutdown ----

/// The result of closing one shard's logs.
struct LogDirectories::Closed {
  bool loaded = false;
  std::vector<bool> whole;  // by directory: a clean marker may be written
};

runtime::Task<> LogDirectories::close_log(std::shared_ptr<PartitionLog> log) {
  const Result<> closed = co_await log->close();
  if (closed) co_return;
  logging::warn("log close failed: partition={} cause={}", log->partition(), closed.error().why);
  if (LogDirectory* directory = directory_of(*log)) directory->loaded = false;
}

/// Writes all pending data and flushes the whole file system. That is faster for very many logs;
/// for a few, it would wait for the writes of other processes.
runtime::Task<Result<>> LogDirectories::flush_together(LogDirectory& directory) {
  LogRow::Logs logs;
  for (const auto& log : logs_on_disk()) {
    if (directory_of(*log) == &directory) logs.push_back(log);
  }
  const auto unsettled =
      static_cast<std::size_t>(std::ranges::count_if(logs, &PartitionLog::unsettled));
  LogDirectories& first = *sharers_.front();
  DirectoryRoot& root = (*first.roots_)[directory.index];
  if (unsettled <= options_.flushed_at_stop || !root.can_sync_all()) co_return Result<>{};
  auto prepare = [&](std::size_t index) { return logs[index]->prepare_close(); };
  co_await for_each_in_parallel(shard_.context(), logs.size(), parallel_closes, prepare);
  auto sync = [&root] { return root.sync_all(); };
  CO_TRY(co_await runtime::call_on(shard_, first.shard_, sync));
  for (const auto& log : logs) log->note_flushed();
  co_return Result<>{};
}

runtime::Task<LogDirectories::Closed> LogDirectories::close() {
  tasks_.cancel();
  // The first shard waits for the scrub passes of all shards, and cancellation does not reach them.
  for (const auto& directory : directories_) directory->scrubber.stop();
  co_await tasks_.join();
  co_await stop_recovery();
  for (const auto& directory : directories_) {
    // A remaining journal must be replayed, so no clean marker may be written.
    if (directory->journal && !co_await required(directory->journal).close())
      directory->loaded = false;
  }
  std::vector<std::pair<LogDirectory*, Error>> unsound;
  for (const auto& directory : directories_) {
    if (!directory->health.online()) continue;
    const Result<> flushed = co_await flush_together(*directory);
    if (!flushed) unsound.emplace_back(directory.get(), flushed.error());
  }
  const LogRow logs = logs_on_disk();
  auto close_one = [&](std::size_t index) { return close_log(logs[index]); };
  co_await for_each_in_parallel(shard_.context(), logs.size(), parallel_closes, close_one);
  // The kernel may report a write error only once, so a later successful flush proves nothing.
  for (const auto& [directory, error] : unsound) directory->health.fail(error, "flush");
  co_await close_copies();
  Closed closed{.loaded = loaded_, .whole = {}};
  for (const auto& directory : directories_) {
    closed.whole.push_back(directory->loaded && directory->health.online());
  }
  co_return closed;
}

runtime::Task<> LogDirectories::stop(BrokerEpoch broker_epoch) {
  auto close_one = [](LogDirectories& each) { return each.close(); };
  const std::vector<Closed> closed = co_await runtime::call_on_each(shard_, sharers_, close_one);
  if (std::ranges::all_of(closed, &Closed::loaded)) {
    co_await write_checkpoint(Checkpoint::recovery_point);
    co_await write_checkpoint(Checkpoint::log_start);
    co_await write_checkpoint(Checkpoint::high_watermark);
    co_await save_clean_points();
  }
  for (const auto& directory : directories_) {
    co_await (*roots_)[directory->index].remove_journal_marker();
    const auto whole = [&](const Closed& one) { return one.whole[directory->index]; };
    if (!directory->health.online() || !std::ranges::all_of(closed, whole)) continue;
    const Result<> marked = co_await (*roots_)[directory->index].write_clean_marker(broker_epoch);
    if (!marked)
      logging::warn("no clean shutdown marker in {}: {}", directory->path, marked.error().why);
  }
  auto forget = [](LogDirectories& each) {
    each.logs_.clear();
    each.row_ = {};
  };
  co_await runtime::call_on_each(shard_, sharers_, forget);
  roots_->unlock();
}

}  // namespace cairn::storage
