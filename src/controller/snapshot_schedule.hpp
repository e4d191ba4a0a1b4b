// SPDX-License-Identifier: Apache-2.0
// When a snapshot of the metadata is due: what was written to the log since the last one is large
// (metadata.log.max.record.bytes.between.snapshots) or old (metadata.log.max.snapshot.interval.ms),
// or names other voters.
// Invariant: none is due without anything new, nor while one is being written. Owner:
// Controller::Core.
#pragma once

#include <optional>

#include <cairn/base/time.hpp>
#include <cairn/config/server_config.hpp>

namespace cairn::controller {

class SnapshotSchedule {
 public:
  explicit SnapshotSchedule(const config::MetadataLogConfig& limits) : limits_(limits) {}

  void note_written(std::uint64_t bytes) { bytes_ += bytes; }
  /// What was written must not wait for size or age.
  void force() { forced_ = true; }
  /// A snapshot holds all that was written up to now.
  void start_anew(Instant now);

  bool is_due(Instant now) const;
  /// When age alone will make one due, as things are.
  std::optional<Instant> deadline() const;

  void begin(Instant now);
  void end() { running_ = false; }
  /// After a snapshot, the log before it may be deleted.
  void set_cleaning_due(bool is_due) { is_cleaning_due_ = is_due; }
  bool is_cleaning_due() const { return is_cleaning_due_; }

 private:
  const config::MetadataLogConfig& limits_;
  std::uint64_t bytes_ = 0;  // since the last one began
  Instant last_{};
  bool forced_ = false;
  bool running_ = false;
  bool is_cleaning_due_ = false;
};

}  // namespace cairn::controller
