// SPDX-License-Identifier: Apache-2.0
// The periodic work of one tiered replica. Every replica learns what is uploaded, which lets its
// local retention proceed. The leader also applies the total retention, deletes remote segments,
// and uploads. Invariants: one round runs at a time; the log start moves before a segment is
// deleted; only a leader that its followers have confirmed deletes. Owner: the RemoteLog.
#pragma once

#include "remote_access.hpp"

namespace cairn::partition {

class RemoteUpkeep {
 public:
  RemoteUpkeep(TieredLogs& logs, Partition& partition) : logs_(logs), partition_(partition) {}

  /// Does nothing while a round runs.
  void start_round();
  /// The options or the leader have changed: a round begins now, or after the one that runs.
  void prompt();

  /// Of the last round.
  const remote::Inventory& inventory() const { return inventory_; }
  /// Waits for the first round.
  runtime::Task<Offset> uploaded_end(Instant deadline);
  /// The closed segments that are not uploaded.
  tiering::RemoteUsage backlog() const;
  const RemoteFailure& failure() const { return failure_; }

 private:
  enum class Depth : std::uint8_t { uploads, everything };

  runtime::Task<> run(std::shared_ptr<Partition> held);
  runtime::Task<> round();
  runtime::Task<Result<>> take_inventory(Depth depth);
  runtime::Task<Result<>> expire();
  runtime::Task<Result<>> delete_segments(remote::Deletion which);
  Offset start_without_segments();
  runtime::Task<Result<>> copy();
  runtime::Task<Result<std::optional<storage::LocalSegment>>> due_segment();
  runtime::Task<Result<>> copy_next();
  Offset first_to_upload() const;

  TieredLogs& logs_;
  Partition& partition_;
  remote::Inventory inventory_;
  runtime::Latch has_inventory_;
  bool is_running_ = false, is_due_again_ = false;
  std::optional<Instant> lacks_segments_since_;
  int failed_copies_ = 0;  // in a row, although the store works
  Instant next_copy_{};
  RemoteFailure failure_;
};

}  // namespace cairn::partition
