// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::storage {

namespace {

/// A disk at its limit is full and not full many times a second.
constexpr Duration least_between_reports = std::chrono::seconds(10);

void log_clock_doubt(const log::RetentionClock::Doubt& doubt) {
  using enum log::RetentionClock::Doubt::Kind;
  const auto seconds = std::chrono::floor<std::chrono::seconds>(doubt.length).count();
  if (doubt.kind == forward_step) {
    logging::error(
        "the system clock stepped forward by {} s; retention and compaction ignore the step for "
        "that long, at most for a day. Correct the clock, or restart the node if it is right",
        seconds);
  } else if (doubt.kind == backward_step) {
    logging::error(
        "the system clock stepped back by {} s; the broker's timestamps ignore the step for a day. "
        "Correct the clock, or restart the node if it is right",
        seconds);
  } else if (doubt.kind != unconfirmed) {  // that is normal at startup
    logging::error(
        "the system clock is {} s {} the clocks of other brokers; data expires by the earlier "
        "time. Synchronize the clocks",
        seconds, doubt.kind == ahead ? "ahead of" : "behind");
  }
}

}  // namespace

std::uint64_t reserved_space(const EnvironmentLimits& limits, std::uint64_t total) {
  return std::min(limits.reserved_space, total / limits.reserved_part);
}

log::RetentionClock::Reading Environment::read_retention_clock() {
  const log::RetentionClock::Reading reading = retention_clock.read(clock.now(), clock.wall());
  if (reading.doubt && reading.doubt->kind != logged_doubt) log_clock_doubt(*reading.doubt);
  logged_doubt = reading.doubt.transform([](const auto& doubt) { return doubt.kind; });
  return reading;
}

void Environment::compare_clocks(std::vector<WallTime> others) {
  retention_clock.compare(clock.now(), clock.wall(), std::move(others));
  read_retention_clock();
}

void DelayedDeletes::add(std::string path, Duration delay) {
  const Instant due = clock_.now() + delay;
  const bool first = due_.empty() || due < due_.begin()->first;
  due_.emplace(due, std::move(path));
  if (first) changed_.set();
}

void DelayedDeletes::hasten(std::string_view directory, Duration delay) {
  const std::string prefix = std::string(directory) + "/";
  for (auto at = due_.upper_bound(clock_.now() + delay); at != due_.end();) {
    const auto entry = at++;
    if (entry->second.starts_with(prefix)) add(std::move(due_.extract(entry).mapped()), delay);
  }
}

runtime::Task<> DelayedDeletes::remove_due() {
  while (!due_.empty() && due_.begin()->first <= clock_.now()) {
    const std::string path = due_.extract(due_.begin()).mapped();
    const Result<> removed = co_await disk_.remove_all(path);
    if (!removed) logging::warn("cannot remove {}: {}", path, removed.error().why);
  }
}

runtime::Task<> DelayedDeletes::run() {
  while (!co_await runtime::cancelled()) {
    co_await remove_due();
    if (due_.empty()) {
      if (!co_await changed_.wait()) co_return;
    } else {
      co_await changed_.wait_until(clock_, due_.begin()->first);
    }
  }
}

void DirectoryHealth::fail(const Error& error, std::string_view what) {
  if (failed_.is_set()) return;
  const std::string remedy = fmt::format(
      ". If the disk has unreadable sectors, replace it, or stop the node and run `cairn log "
      "repair {}`",
      path_);
  const bool is_io_error =
      error.code == ErrorCode::kafka_storage_error && !runtime::is_no_space(error);
  logging::error("log directory {} is now offline: {}: {}{}", path_, what, error.why,
                 is_io_error ? remedy : "");
  failed_.set();
}

runtime::Task<std::uint64_t> DirectoryHealth::room(runtime::Disk& disk) {
  const Result<runtime::Space> space = co_await disk.free_space(path_);
  if (!space) co_return UINT64_MAX;  // the write itself will tell
  space_ = *space;
  const std::uint64_t reserved = MUTANT("L35") ? 0 : reserve();
  co_return space_.free - std::min(space_.free, reserved);
}

runtime::Task<std::uint64_t> DirectoryHealth::room_for_replication(runtime::Disk& disk) {
  const Result<runtime::Space> space = co_await disk.free_space(path_);
  if (!space) co_return UINT64_MAX;  // the write itself will tell
  space_ = *space;
  co_return space_.free - std::min(space_.free, reserve() / 2);
}

runtime::Task<Result<>> DirectoryHealth::check_room(runtime::Disk& disk, std::uint64_t bytes) {
  const std::uint64_t left = co_await room(disk);
  if (left < bytes) co_return cairn::fail(ErrorCode::kafka_storage_error, Cause::no_space);
  co_return Result<>();
}

runtime::Task<bool> DirectoryHealth::is_full(runtime::Disk& disk) {
  const std::uint64_t left = co_await room(disk);
  co_return left == 0 || refuses_clients();
}

runtime::Task<bool> DirectoryHealth::can_postpone_deletions(runtime::Disk& disk) {
  const std::uint64_t left = co_await room(disk);
  // An unknown size must not become the measure of the later ones.
  if (!room_at_postponement_ || *room_at_postponement_ == UINT64_MAX) room_at_postponement_ = left;
  const std::uint64_t needed = MUTANT("FLD1") ? 0 : *room_at_postponement_ / 2;
  co_return left > needed && !refuses_clients();
}

void DirectoryHealth::refuse_clients(Instant now) {
  if (!refused_at_) refused_at_ = now;
  if (on_full) on_full();
}

void DirectoryHealth::admit_clients(Instant now) {
  if (refused_at_ && now - *refused_at_ >= least_between_reports) refused_at_.reset();
}

runtime::Task<bool> DirectoryHealth::begin_flush() {
  while (flushing_ >= limits_.flushes_per_directory) {
    if (!co_await flush_ended_.wait()) co_return false;
  }
  ++flushing_;
  co_return true;
}

void DirectoryHealth::end_flush() {
  --flushing_;
  flush_ended_.set_one();
}

void Environment::release_unused_buffers() {
  constexpr std::size_t worth_returning = std::size_t{1} << 20;
  const std::size_t released = buffers->release_unused();
  // Returning pages stalls all threads, so a node that uses most of its buffers does not do it.
  if (return_memory && released >= std::max(worth_returning, buffers->idle_bytes()))
    return_memory();
}

}  // namespace cairn::storage
