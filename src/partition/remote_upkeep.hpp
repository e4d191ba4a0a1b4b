// SPDX-License-Identifier: Apache-2.0
// The periodic work of one tiered replica. Every replica applies the local retention. The leader
// also applies the total retention, deletes remote segments, uploads, and rebuilds the metadata on
// request. A follower uploads only what the store has lost. Invariants: one round runs at a time;
// the log start moves before a segment is deleted; only a leader that its followers have confirmed
// deletes. Owner: the RemoteLog.
#pragma once

#include "local_copies.hpp"

namespace cairn::partition {

class RemoteUpkeep {
 public:
  struct Rebuild {
    std::string order = {};
    Result<std::size_t> restored = std::size_t{0};
  };

  RemoteUpkeep(TieredLogs& logs, Partition& partition)
      : logs_(logs), partition_(partition), copies_(logs, partition) {}

  /// Does nothing while a round runs.
  void start_round();
  /// The options or the leader have changed: a round begins now, or after the one that runs.
  void prompt();

  /// Of the last round.
  const remote::Inventory& inventory() const { return inventory_; }
  bool has_inventory() const { return has_inventory_.is_set(); }
  /// Waits for the first round.
  runtime::Task<Offset> uploaded_end(Instant deadline);
  /// The closed segments that are not uploaded.
  tiering::RemoteUsage backlog() const;
  const RemoteFailure& failure() const { return failure_; }
  /// The last one that this replica has attempted.
  const Rebuild& last_rebuild() const { return rebuild_; }

 private:
  enum class Depth : std::uint8_t { uploads, everything };

  runtime::Task<> run(std::shared_ptr<Partition> held);
  runtime::Task<> round();
  runtime::Task<Result<>> take_inventory(Depth depth);
  void report_unlisted(tiering::OffsetRange unlisted) const;
  runtime::Task<> rebuild();
  runtime::Task<Result<>> examine_copies();
  runtime::Task<Result<>> expire();
  runtime::Task<Result<>> delete_segments(tiering::Tiering tiering);
  runtime::Task<Result<>> copy();
  runtime::Task<Result<std::optional<storage::LocalSegment>>> due_segment();
  runtime::Task<Result<>> copy_next();
  Offset first_to_upload() const;

  TieredLogs& logs_;
  Partition& partition_;
  LocalCopies copies_;
  remote::Inventory inventory_;
  runtime::Latch has_inventory_;
  bool is_running_ = false, is_due_again_ = false, has_had_defect_ = false;
  int failed_copies_ = 0;  // in a row, although the store works
  Instant next_copy_{};
  RemoteFailure failure_;
  Rebuild rebuild_;
};

}  // namespace cairn::partition
