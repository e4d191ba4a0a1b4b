// SPDX-License-Identifier: Apache-2.0
// A streams group (KIP-1071) with one subtopology and one standby replica. The native client has no
// Streams runtime, so the members only send heartbeats.
#include <fmt/ranges.h>

#include <cairn/base/log.hpp>
#include <cairn/client/cluster.hpp>
#include <cairn/protocol/messages/streams_group_heartbeat.hpp>

#include "group_run.hpp"
#include "ownership_checker.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;
using StreamsRequest = protocol::StreamsGroupHeartbeatRequest;
using StreamsResponse = protocol::StreamsGroupHeartbeatResponse;
using TaskList = std::vector<std::int32_t>;

GroupPlan draw_streams_group_plan(Random& random) {
  GroupPlan plan =
      draw_group_plan(random, "streams", static_cast<std::int32_t>(random.between(4, 7)));
  plan.has_producer = false;
  plan.cluster.producers.clear();
  plan.cluster.settings["group.streams.num.standby.replicas"] = "1";
  if (random.chance(0.7)) plan.cluster.settings["group.streams.initial.rebalance.delay.ms"] = "100";
  if (random.chance(0.25)) {
    plan.cluster.settings["cairn.group.consumer.fast.rebalance.enable"] = "false";
    plan.words += ", Kafka's rebalance timing";
  }
  return plan;
}

struct StreamThread {
  std::int32_t epoch = 0;
  TaskList active{}, standby{};
  bool reports_tasks = true;     // as the Java client does, only after a change or an error
  bool may_have_missed = false;  // the outcome of one of its heartbeats is unknown
};

TaskList tasks_of(const std::vector<StreamsResponse::TaskIds>& rows) {
  return rows.empty() ? TaskList() : rows.front().partitions;
}

runtime::Task<Result<StreamsResponse>> send_streams_heartbeat(client::Cluster& cluster,
                                                              StreamsRequest request,
                                                              BrokerId& coordinator) {
  const Instant deadline = cluster.now() + 3s;
  CO_TRY(coordinator, co_await cluster.find_group_coordinator(group_name, deadline));
  co_return co_await cluster.call(coordinator, client::Channel::group, std::move(request),
                                  deadline);
}

class StreamsGroupRun : public GroupRun {
 public:
  explicit StreamsGroupRun(const RunOptions& options)
      : GroupRun(options, draw_streams_group_plan),
        ownership_(plan_.expiry(), plan_.rebalance_timeout) {}

 private:
  runtime::Task<> take_part(world::Process& process, const Member& member) override {
    client::Cluster cluster(process.shard(), process.network(), options_of(member));
    BrokerId coordinator = no_broker;
    while (!member.closes) {
      const Instant sent = world_.now();
      StreamsRequest request = heartbeat_of(member);
      const auto response =
          co_await send_streams_heartbeat(cluster, std::move(request), coordinator);
      if (co_await runtime::cancelled()) co_return;
      Duration pause = 100ms;
      if (response && response->error_code == ErrorCode::none) {
        if (is_current_coordinator(QuorumCluster::host(coordinator.value()), sent)) {
          ownership_.renew(member.id, sent);
        }
        co_await adopt(process, member, *response);
        if (co_await runtime::cancelled()) co_return;
        if (!threads_[member.id].reports_tasks) pause = 1ms * response->heartbeat_interval_ms;
      } else {
        on_error(member, response ? response->error_code : ErrorCode::network_exception);
      }
      if (!co_await process.clock().sleep_for(pause)) co_return;
    }
    ownership_.release_all(member.id);
    threads_[member.id] = {.epoch = -1};
    StreamsRequest leave = heartbeat_of(member);
    const auto left = co_await send_streams_heartbeat(cluster, std::move(leave), coordinator);
    static_cast<void>(left);  // after a failure, the session expires
    co_await cluster.stop();
  }

  StreamsRequest heartbeat_of(const Member& member) {
    const StreamThread& thread = threads_[member.id];
    const std::string name = fmt::format("member-{}", member.id);
    StreamsRequest request{
        .group_id = group_name,
        .member_id = name,
        .member_epoch = thread.epoch,
        .rebalance_timeout_ms = static_cast<std::int32_t>(plan_.rebalance_timeout / 1ms),
        .process_id = name};
    if (!thread.reports_tasks) return request;
    const auto rows = [](const TaskList& tasks) {
      std::vector<StreamsRequest::TaskIds> found;
      if (!tasks.empty()) found.push_back({.subtopology_id = "0", .partitions = tasks});
      return found;
    };
    request.active_tasks = rows(thread.active);
    request.standby_tasks = rows(thread.standby);
    request.warmup_tasks.emplace();
    if (thread.epoch != 0) return request;
    request.topology.emplace().subtopologies.push_back(
        {.subtopology_id = "0",
         .source_topics = {group_topic},
         .state_changelog_topics = {
             {.name = "changelog", .replication_factor = plan_.cluster.replication_factor}}});
    return request;
  }

  runtime::Task<> adopt(world::Process& process, const Member& member,
                        const StreamsResponse& response) {
    ++heartbeats_;
    StreamThread& thread = threads_[member.id];
    thread.epoch = response.member_epoch;
    thread.reports_tasks = false;
    if (!response.active_tasks) co_return;
    const TaskList before = std::exchange(thread.active, tasks_of(*response.active_tasks));
    const TaskList standby_before =
        std::exchange(thread.standby, tasks_of(*response.standby_tasks));
    thread.reports_tasks = before != thread.active || standby_before != thread.standby;
    logging::debug("member {} has epoch={} active={} standby={}", member.id, thread.epoch,
                   thread.active, thread.standby);
    TaskList revoked = before;
    for (const std::int32_t task : thread.active) {
      if (std::erase(revoked, task) == 0) ownership_.acquire(member.id, task, world_.now());
      if (std::ranges::count(thread.standby, task) == 0) continue;
      violations_.push_back(
          {"I34", fmt::format("member {} has task {} as active and as standby", member.id, task)});
    }
    if (revoked.empty()) co_return;
    // The delay exposes a coordinator that does not wait for the release.
    if (!co_await process.clock().sleep_for(1ms * process.shard().random().between(0, 500))) {
      co_return;
    }
    for (const std::int32_t task : revoked) ownership_.release(member.id, task);
  }

  void on_error(const Member& member, ErrorCode code) {
    StreamThread& thread = threads_[member.id];
    thread.reports_tasks = true;
    if (is_retriable(code)) {
      thread.may_have_missed = true;
      return;
    }
    // Only the previous epoch is accepted, so a member that misses two responses can be fenced.
    const bool is_permitted = code == ErrorCode::fenced_member_epoch
                                  ? thread.may_have_missed
                                  : code == ErrorCode::unknown_member_id &&
                                        ownership_.may_be_removed(member.id, world_.now());
    if (!is_permitted) note_failure(member, "a heartbeat", {code, "the member must rejoin"});
    logging::debug("member {} rejoins after {}", member.id, to_string(code));
    ownership_.release_all(member.id);
    thread = {.may_have_missed = thread.may_have_missed};
  }

  void on_member_end(int id) override { ownership_.release_all(id); }

  std::string why_unstable() override {
    if (!ownership_.is_complete(plan_.partitions)) return "a task has no active member, or two";
    std::multiset<std::int32_t> standby;
    for (const Member& member : members_) {
      const StreamThread& thread = threads_[member.id];
      if (thread.active.empty()) return fmt::format("member {} has no active task", member.id);
      standby.insert(thread.standby.begin(), thread.standby.end());
    }
    for (std::int32_t task = 0; task < plan_.partitions; ++task) {
      if (standby.count(task) == 1) continue;
      return fmt::format("task {} has {} standby members", task, standby.count(task));
    }
    return "";
  }

  void add_results(RunResult& result, bool) override {
    result.acknowledged = heartbeats_;
    for (const Violation& one : ownership_.violations()) result.violations.push_back(one);
  }

  OwnershipChecker ownership_;
  std::map<int, StreamThread> threads_;  // by member
  std::size_t heartbeats_ = 0;           // successful ones
};

}  // namespace

RunResult simulate_streams_groups(const RunOptions& options) {
  return StreamsGroupRun(options).go();
}

}  // namespace cairn::simulation
