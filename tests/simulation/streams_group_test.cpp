// SPDX-License-Identifier: Apache-2.0
// A streams group (KIP-1071) on three nodes that crash or are cut off, while members start, leave
// and are killed. The members only send heartbeats.
#include <cairn/client/admin.hpp>
#include <cairn/client/cluster.hpp>
#include <cairn/protocol/messages/streams_group_heartbeat.hpp>

#include "group_scene.hpp"

namespace cairn::simulation {
namespace streams_group_test {

using namespace std::chrono_literals;
using runtime::Task;
using Request = protocol::StreamsGroupHeartbeatRequest;
using Response = protocol::StreamsGroupHeartbeatResponse;
constexpr int task_count = 6, member_count = 4;

struct Member {
  std::string id;
  std::int32_t epoch = 0;
  std::vector<std::int32_t> active = {}, standby = {};
  bool runs = false, leaves = false;
};
using Members = std::array<Member, member_count>;

Task<> create_source(world::Process& process, client::ClientOptions options) {
  client::Admin admin(process.shard(), process.network(), std::move(options));
  std::vector<client::NewTopic> topics{{"work", task_count, 3, {}, {}}};
  const auto created = co_await admin.create_topics(std::move(topics));
  EXPECT_TRUE(created);
  co_await admin.stop();
}

Request heartbeat_of(const Member& member) {
  Request request{.group_id = "workers",
                  .member_id = member.id,
                  .member_epoch = member.epoch,
                  .rebalance_timeout_ms = 60'000,
                  .process_id = member.id};
  const auto rows = [](const std::vector<std::int32_t>& partitions) {
    std::vector<Request::TaskIds> found;
    if (!partitions.empty()) found.push_back({.subtopology_id = "0", .partitions = partitions});
    return found;
  };
  request.active_tasks = rows(member.active);
  request.standby_tasks = rows(member.standby);
  request.warmup_tasks.emplace();
  if (member.epoch == 0) {
    request.topology.emplace().subtopologies.push_back(
        {.subtopology_id = "0",
         .source_topics = {"work"},
         .state_changelog_topics = {{.name = "log", .replication_factor = 3}}});
  }
  return request;
}

/// How many members have each task in this role.
std::array<int, task_count> holders(const Members& members,
                                    std::vector<std::int32_t> Member::* role) {
  std::array<int, task_count> counts{};
  for (const Member& member : members) {
    for (const std::int32_t task : member.*role) ++counts.at(task);
  }
  return counts;
}

/// Returns whether the tasks changed.
bool adopt(Member& member, const Response& response) {
  member.epoch = response.member_epoch;
  if (!response.active_tasks) return false;
  const auto partitions = [](const std::vector<Response::TaskIds>& rows) {
    return rows.empty() ? std::vector<std::int32_t>() : rows[0].partitions;
  };
  const auto before = std::pair(member.active, member.standby);
  member.active = partitions(*response.active_tasks);
  member.standby = partitions(*response.standby_tasks);
  return before != std::pair(member.active, member.standby);
}

Task<Result<Response>> send_heartbeat(client::Cluster& cluster, Request request) {
  const Instant deadline = cluster.now() + 3s;
  CO_TRY(const BrokerId coordinator, co_await cluster.find_group_coordinator("workers", deadline));
  co_return co_await cluster.call(coordinator, client::Channel::group, std::move(request),
                                  deadline);
}

Task<> take_part(world::Process& process, client::ClientOptions options, Members& members,
                 Member& member) {
  client::Cluster cluster(process.shard(), process.network(), std::move(options));
  while (!member.leaves) {
    Request request = heartbeat_of(member);
    const auto response = co_await send_heartbeat(cluster, std::move(request));
    if (co_await runtime::cancelled()) co_return;
    Duration pause = 100ms;
    if (response && response->error_code == ErrorCode::none) {
      if (!adopt(member, *response)) pause = 1ms * response->heartbeat_interval_ms;
      EXPECT_LE(std::ranges::max(holders(members, &Member::active)), 1);
      EXPECT_EQ(std::ranges::find_first_of(member.active, member.standby), member.active.end());
    } else if (response) {
      EXPECT_TRUE(is_retriable(response->error_code)) << to_string(response->error_code);
    }
    if (!co_await process.clock().sleep_for(pause)) co_return;
  }
  member = {.id = member.id, .epoch = -1, .runs = true};
  Request leave = heartbeat_of(member);
  const auto left = co_await send_heartbeat(cluster, std::move(leave));
  if (co_await runtime::cancelled()) co_return;
  static_cast<void>(left);
  member.runs = false;
  co_await cluster.stop();
}

void run(std::uint64_t seed) {
  Random random(seed);
  Members members;
  Scene scene(seed, three,
              {{"offsets.topic.num.partitions", "2"},
               {"group.streams.num.standby.replicas", "1"},
               {"min.insync.replicas", "2"}});
  QuorumCluster& cluster = scene.cluster;
  cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  client::ClientOptions options;
  options.bootstrap = cluster.brokers();
  world::Process& admin = scene.world.start("admin");
  admin.shard().tasks().spawn(create_source(admin, options));
  int started = 0;
  const auto restart = [&](Member& member) {
    if (!member.id.empty()) scene.world.kill(member.id);
    member = {.id = "member-" + std::to_string(++started), .runs = true};
    world::Process& process = scene.world.start(member.id);
    process.shard().tasks().spawn(take_part(process, options, members, member));
  };
  for (int round = 0; round < 14; ++round) {
    Member& member = members[random.below(member_count)];
    if (member.runs && random.chance(0.8)) {
      member.leaves = true;
    } else {
      restart(member);
    }
    cluster.run_for(std::chrono::milliseconds(random.below(4'000)));
    if (round < 2 || random.chance(0.5)) continue;
    fail_a_node(scene, random, random.chance(0.5) ? NodeFault::crash : NodeFault::isolation);
  }
  for (Member& member : members) {
    if (!member.runs || member.leaves || member.epoch < 0) restart(member);
  }
  const auto is_complete = [&] {
    const auto is_one = [](int count) { return count == 1; };
    return std::ranges::all_of(holders(members, &Member::active), is_one) &&
           std::ranges::all_of(holders(members, &Member::standby), is_one) &&
           std::ranges::none_of(members, [](const Member& one) { return one.active.empty(); });
  };
  EXPECT_TRUE(cluster.run_until(is_complete, 3min));
}

TEST(StreamsGroup, gives_each_task_one_active_and_one_standby_member_under_faults) {
  for_each_group_seed(run);
}

}  // namespace streams_group_test
}  // namespace cairn::simulation
