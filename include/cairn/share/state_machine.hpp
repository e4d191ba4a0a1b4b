// SPDX-License-Identifier: Apache-2.0
// The share coordinator of one partition of `__share_group_state`, as a value. Each share partition
// has a snapshot record and the update records behind it, encoded as in Kafka 4.4.0. The topic is
// not compacted: idle share partitions get new snapshots, and the log below the oldest snapshot is
// deleted. Owned by the coordinator module's actor.
//
// Invariant: only `initialize` raises the state epoch, and only `read` raises the leader epoch.
#pragma once

#include <functional>
#include <map>

#include <cairn/machine/state_machine.hpp>
#include <cairn/share/state.hpp>

namespace cairn::share {

struct StateMachineConfig {
  std::int32_t updates_per_snapshot = 500;
  Duration cold_snapshot_interval = std::chrono::minutes(5);
  Duration prune_interval = std::chrono::minutes(5);
};

class ShareStateMachine {
 public:
  /// `summarize` leaves out the batches.
  using Reply = Result<ShareState>;
  using Decision = machine::Decision<Reply>;
  /// Whether the cluster has the key's partition.
  using Exists = std::function<bool(const ShareKey&)>;

  ShareStateMachine(StateMachineConfig config, Exists exists)
      : config_(config), exists_(std::move(exists)) {}

  Result<> apply(BytesView key, std::optional<BytesView> value, machine::Place at);
  /// Returns the offset below which the log can now be deleted, if there is a new one.
  std::optional<Offset> committed(Offset end, machine::Now now);
  Decision loaded(machine::Now now);
  Decision expire(machine::Now now);
  std::optional<Instant> next_deadline() const { return std::min(next_sweep_, next_prune_); }
  Decision refused(const Decision& decision, ErrorCode why, machine::Now now);

  /// INVALID_REQUEST, FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, UNKNOWN_TOPIC_OR_PARTITION.
  Decision decide(machine::RequestId id, const StateRequest& request, machine::Now now) const;
  std::size_t size() const { return states_.size(); }

 private:
  struct Stored {
    ShareState state;
    std::int32_t snapshot_epoch = 0;
    std::int32_t updates = 0;               // since the snapshot
    std::int64_t created = 0, written = 0;  // timestamps of the snapshot
    Offset snapshot_at;
  };
  struct Pruning {
    Offset below;
    Offset once_committed;  // the snapshots that replace the deleted records
  };

  Result<> check(const StateRequest& request, const Stored* stored) const;
  void update(Decision& out, const ShareKey& key, const Stored& stored, ShareState change,
              std::int64_t timestamp) const;
  void sweep(Decision& out, machine::Now now);

  StateMachineConfig config_;
  Exists exists_;
  std::map<ShareKey, Stored> states_;
  Offset end_{0};  // behind the last record applied
  Offset pruned_below_{0};
  Offset idle_end_ = no_offset;  // `end_`, unless a request has written since the last sweep
  Instant next_sweep_ = Instant::max(), next_prune_ = Instant::max();
  std::optional<Pruning> pruning_;
};

}  // namespace cairn::share
