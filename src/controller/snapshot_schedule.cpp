// SPDX-License-Identifier: Apache-2.0
#include "snapshot_schedule.hpp"

namespace cairn::controller {

void SnapshotSchedule::start_anew(Instant now) {
  bytes_ = 0;
  forced_ = false;
  last_ = now;
}

void SnapshotSchedule::begin(Instant now) {
  start_anew(now);
  running_ = true;
}

std::optional<Instant> SnapshotSchedule::deadline() const {
  if (running_ || bytes_ == 0 || limits_.max_snapshot_interval.count() <= 0) return std::nullopt;
  return last_ + limits_.max_snapshot_interval;
}

bool SnapshotSchedule::is_due(Instant now) const {
  if (running_ || forced_) return !running_;
  if (bytes_ == 0) return false;
  const std::int64_t most = limits_.max_record_bytes_between_snapshots;
  if (most > 0 && bytes_ >= static_cast<std::uint64_t>(most)) return true;
  const auto by_age = deadline();
  return by_age && now >= *by_age;
}

}  // namespace cairn::controller
