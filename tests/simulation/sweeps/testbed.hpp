// SPDX-License-Identifier: Apache-2.0
// One or three nodes with a bucket, small files and short intervals. Only the first node, the
// victim, has faults. Invariant: one testbed exists at a time, because it owns the log's sink.
// Owner: a sweep.
#pragma once

#include <cairn/base/log.hpp>

#include "oracle.hpp"
#include "simulation/quorum_cluster.hpp"
#include "simulation/sim_bucket.hpp"

namespace cairn::sweeps {

using std::chrono::milliseconds;
using std::chrono::seconds;

inline constexpr int victim = 1;
inline const std::string data_directory = "/data";
/// No step of a recovery may take longer (I29).
inline constexpr Duration step_limit = seconds(60);

struct Setup {
  int nodes = 1;
  std::uint64_t seed = 1;
  bool prints_log = false;
};

struct LogLine {
  logging::Level level;
  std::string text;
};

class Testbed {
 public:
  explicit Testbed(const Setup& setup);
  ~Testbed();

  world::World& world() { return world_; }
  simulation::QuorumCluster& cluster() { return cluster_; }
  simulation::SimNode& node() { return cluster_.node(victim); }
  world::SimMachine& disk() { return node().machine(); }
  const simulation::SimBucket& bucket() const { return *bucket_; }
  bool is_replicated() const { return cluster_.size() > 1; }

  /// False if `done` does not hold in time. The victim's process is removed once it has ended.
  bool run_until(const std::function<bool()>& done, Duration limit = step_limit);
  void run_for(Duration duration);
  /// Starts the victim whenever it is down, as a service manager does.
  void keep_victim_up(bool is_wanted) { keeps_victim_up_ = is_wanted; }
  /// Called once, after the victim has next exited by itself.
  void on_victim_exit(std::function<void()> action) { on_exit_ = std::move(action); }
  /// For a hook of the disk, inside which the process cannot be destroyed: the disk keeps what a
  /// power loss leaves now, and the process ends after this step.
  void cut_power_during_call();

  /// What the victim and the commands on its machine have logged or printed.
  std::vector<LogLine>& log() { return log_; }
  void note(logging::Level level, std::string text);

  /// What makes the case fail.
  Problems& problems() { return problems_; }

 private:
  static void receive(void* self, logging::Level level, std::string_view line);
  bool needs_supervision();
  void supervise();

  bool prints_log_;
  world::World world_;
  std::shared_ptr<simulation::SimBucket> bucket_;
  simulation::QuorumCluster cluster_;
  bool keeps_victim_up_ = false;
  std::function<void()> on_exit_;
  Instant next_start_{};
  std::optional<world::DiskSnapshot> after_power_loss_;
  std::vector<LogLine> log_;
  Problems problems_;
};

}  // namespace cairn::sweeps
