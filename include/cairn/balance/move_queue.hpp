// SPDX-License-Identifier: Apache-2.0
// Releases the moves of a plan a few at a time. Invariants: each step adds at most one replica, so
// that cancelling it never shrinks the ISR; a partition that is not as the plan expects is dropped;
// and nothing is evened out while an urgent move remains. Pure. Owner: whatever runs the plan.
#pragma once

#include <functional>
#include <list>
#include <span>

#include <cairn/balance/plan.hpp>

namespace cairn::balance {

/// One reassignment.
struct Step {
  TopicPartition partition = {};
  std::vector<BrokerId> from = {}, to = {};
  Transfer transfer = {};  // `to` is no_broker if nothing is copied
  std::int64_t bytes = 0;
};

struct PartitionState {
  std::vector<BrokerId> replicas = {};
  bool is_reassigning = false;
  bool has_leader = true;
  bool is_in_sync = true;  // all replicas are
};
/// Nothing if the partition does not exist.
using FindPartition = std::function<std::optional<PartitionState>(const TopicPartition&)>;

class MoveQueue {
 public:
  /// A broker receives two replicas at a time, or more while they are small.
  static constexpr std::size_t large_per_broker = 2, small_per_broker = 128;
  static constexpr std::int64_t small_bytes = std::int64_t{8} << 20;  // together
  /// In the cluster. Urgent steps do not count the others.
  static constexpr std::size_t most_running = 200;
  static constexpr std::size_t most_reordered = 1'000;  // in one call

  MoveQueue() = default;
  explicit MoveQueue(std::vector<Move> moves);

  /// The steps to start now. `running` are the earlier ones that have not ended.
  std::vector<Step> next(const FindPartition& find, std::span<const Step> running);
  bool empty() const { return waiting_.empty(); }

 private:
  /// `from` and `transfers` describe what is left of each.
  std::list<Move> waiting_;
};

/// The moves between directories that may start now, beside those in progress. The limits are those
/// of MoveQueue. REQUIRES: `plan` was made for `cluster`.
std::vector<DirectoryMove> next_directory_moves(const Cluster& cluster, const Plan& plan);

}  // namespace cairn::balance
