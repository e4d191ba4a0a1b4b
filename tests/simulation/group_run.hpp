// SPDX-License-Identifier: Apache-2.0
// The course of a run of a consumer, share or streams group. The cluster and its faults are those
// of cluster_run.hpp. Members also start, close, die, pause and lose their network. After the
// faults, all members run, and the group must become stable and finish the topic. A subclass
// supplies the members and the checks. The same seed gives the same trace.
#pragma once

#include "cluster_nemesis.hpp"
#include "run.hpp"
#include "workload.hpp"

namespace cairn::simulation {

RunResult simulate_consumer_groups(const RunOptions& options);
RunResult simulate_share_groups(const RunOptions& options);
RunResult simulate_streams_groups(const RunOptions& options);

inline const std::string group_name = "workers", group_topic = "work";

struct GroupPlan {
  ClusterPlan cluster;
  std::int32_t partitions = 1;  // of `group_topic`
  bool has_producer = true;
  /// False: the timeouts are Kafka's defaults, and the faults end too early for them to expire.
  bool sessions_may_expire = true;
  Duration session_timeout{}, rebalance_timeout{};
  std::string words{};  // the choices of the subclass

  /// The partitions of `group_topic`.
  std::vector<TopicPartition> work() const;
  /// For OwnershipChecker.
  std::optional<Duration> expiry() const {
    return sessions_may_expire ? std::optional(session_timeout) : std::nullopt;
  }
};

/// `type` is the group type as it appears in the broker's configuration keys.
GroupPlan draw_group_plan(Random& random, std::string_view type, std::int32_t partitions);

class GroupRun {
 public:
  static constexpr int member_count = 4;

  virtual ~GroupRun() = default;
  RunResult go();

 protected:
  struct Member {
    int id = 0;  // a new one for each process
    bool runs = false, closes = false;
  };

  /// Pauses the member or cuts it off, possibly for longer than its session.
  void stall(const Member& member);

  GroupRun(const RunOptions& options, const std::function<GroupPlan(Random&)>& draw_plan);

  /// Called once the topics exist. False: it failed.
  virtual bool prepare() { return true; }
  /// Takes part in the group until `member.closes`.
  virtual runtime::Task<> take_part(world::Process& process, const Member& member) = 0;
  virtual void on_member_end(int /*id*/) {}
  /// Called before a node's process ends.
  virtual void on_node_loss(int /*node*/) {}
  /// What the group has yet to reach while the producer runs. Empty: nothing.
  virtual std::string why_unstable() = 0;
  /// The same after the producer has stopped.
  virtual std::string why_unfinished() { return ""; }
  /// The group whose committed offsets the final read checks (I16). Empty: none.
  virtual std::string committing_group() const { return ""; }
  /// Called after the final read, or with `is_complete` false if the run ended before it.
  virtual void add_results(RunResult& result, bool is_complete) = 0;

  /// Runs a client on a new host until it returns. False: it failed, or did not return in time.
  bool run_client(const std::string& host,
                  const std::function<runtime::Task<bool>(world::Process&)>& client);
  client::ClientOptions options_of(const Member& member) const;
  /// The hosts that still lead the partition although the controller has replaced them.
  std::set<std::string> stale_leaders(const std::string& topic, PartitionIndex index);
  /// False if the host may have been a replaced group coordinator at any time from `since` on. As
  /// in Kafka, such a coordinator accepts heartbeats, but they do not renew the session.
  bool is_current_coordinator(std::string_view host, Instant since) const;
  /// I40
  void note_failure(const Member& member, std::string_view operation, const Error& error);

  const RunOptions options_;
  History history_;
  world::World world_;
  const GroupPlan plan_;
  QuorumCluster cluster_;
  Stage stage_;
  std::array<Member, member_count> members_{};
  std::vector<Violation> violations_;
  bool is_healed_ = false;

 private:
  /// Empty if the run reached its end, and otherwise the step that did not finish.
  std::string run();
  void start_producer();
  void inject_faults();
  std::string recover();
  void change_member(std::size_t slot);
  void restart_member(std::size_t slot);
  runtime::Task<> run_member(world::Process& process, Member& member);
  /// Returns the last result of `why_not`, which is empty if that happened within the limit.
  std::string wait_for(const std::function<std::string()>& why_not, Duration limit);
  std::string why_not_in_sync();
  void note_stale_coordinators();
  bool is_sound() const { return violations_.empty() && cluster_.violations().empty(); }

  ClusterNemesis nemesis_;
  std::map<std::string, Instant, std::less<>> stale_coordinators_;  // when each was last seen
  Instant next_probe_{};
  int last_member_id_ = 0;
  std::size_t member_deaths_ = 0;
};

}  // namespace cairn::simulation
