// SPDX-License-Identifier: Apache-2.0
// The wait of `cairn cluster reassign --wait` ends when a copy stalls, but not while it is slow.
#include "src/cli/cluster/reassign_wait.hpp"

#include <gmock/gmock.h>

#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/messages/list_partition_reassignments.hpp>

#include "desk.hpp"

namespace cairn::cli::reassign_wait_test {
namespace {

using namespace testing;

Reply unfinished_move(std::int16_t version) {
  protocol::ListPartitionReassignmentsResponse response;
  auto& topic = response.topics.emplace_back();
  topic.name = FakeCluster::topic;
  topic.partitions.emplace_back().adding_replicas = {1};
  return answer(response, version);
}

Reply copy_of(std::int64_t bytes, std::int16_t version) {
  protocol::DescribeLogDirsResponse response;
  auto& topic = response.results.emplace_back().topics.emplace_back();
  topic.name = FakeCluster::topic;
  topic.partitions.emplace_back().partition_size = bytes;
  return answer(response, version);
}

Task<> wait_for_a_copy_that_stalls(Desk& desk) {
  runtime::Clock& clock = desk.session.shard.clock();
  const Instant began = clock.now();
  const Duration copying = 2 * longest_stall;
  desk.stage.cluster.newest[ApiKey::describe_cluster] = -1;
  desk.stage.cluster.script = [&](const Asked& asked) -> std::optional<Reply> {
    if (asked.key == ApiKey::list_partition_reassignments) return unfinished_move(asked.version);
    if (asked.key != ApiKey::describe_log_dirs) return std::nullopt;
    return copy_of(std::min(clock.now() - began, copying) / std::chrono::minutes(1), asked.version);
  };
  client::Admin admin(desk.session.shard, desk.stage.cluster, quick_client());
  const Plan plan{{part(0), {BrokerId(1)}}};
  ::testing::internal::CaptureStderr();
  const int code = co_await await_arrival(desk.session, desk.program.globals, admin, plan);
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), ::testing::HasSubstr("no byte has moved"));
  EXPECT_EQ(code, 1);
  EXPECT_GE(clock.now() - began, copying + longest_stall);
  EXPECT_LE(clock.now() - began, copying + 2 * longest_stall);
  co_await admin.stop();
  desk.stage.cluster.script = nullptr;
}

}  // namespace

TEST(ReassignWait, fails_once_a_slow_copy_has_stalled) { at_desk(1, wait_for_a_copy_that_stalls); }

}  // namespace cairn::cli::reassign_wait_test
