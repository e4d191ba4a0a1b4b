// SPDX-License-Identifier: Apache-2.0
// Broker 1 of two, and the groups that it coordinates, on a simulated machine. Members, clients and
// the metadata are the test. Owner: a test, which begins with start().
#pragma once

#include <cairn/coordinator/group_coordinator.hpp>

#include "unit/partition/table_stage.hpp"

namespace cairn::coordinator::testing {

class GroupStage : public ::testing::Test {
 protected:
  /// The first of the replicas coordinates. Where 2 is another, nothing is ever committed: it never
  /// fetches.
  void start(std::vector<std::int32_t> replicas = {1}) {
    using namespace std::chrono_literals;
    const bool is_here = replicas.front() == 1;
    node.create_topic(topic, std::move(replicas));
    node.start();
    groups.emplace(node.shard(), node.stage().process().disk(), node.config());
    groups->start();
    groups->apply(image());
    node.table().add_listener(*groups);
    if (!is_here) return;
    groups->on_leading(node.find(topic), Epoch(0));
    ASSERT_TRUE(world().run_until([&] { return groups->is_ready_for("g"); }, 10s));
  }
  void TearDown() override { node.stage().run(groups->stop()); }

  world::World& world() { return node.stage().world(); }
  std::shared_ptr<const metadata::Image> image() {
    return std::make_shared<const metadata::Image>(node.metadata().image);
  }
  Instant now() { return node.shard().clock().now(); }
  /// In a moment broker 2 fetches from this one, and has nothing.
  void hear_of_follower() { node.stage().start(fetch_soon()); }
  runtime::Task<Result<>> fetch_soon() {
    co_await node.shard().clock().sleep_for(std::chrono::milliseconds(10));
    const auto partition = node.find(topic);
    co_return partition->on_follower_fetch(BrokerId(2),
                                           {.fetch_offset = Offset(0),
                                            .follower_log_start = Offset(0),
                                            .leader_end_before = partition->log().log_end(),
                                            .at = now(),
                                            .answer_before = now()});
  }
  /// Begun, whether or not it can be committed.
  void commit_offset(const std::string& group) {
    using namespace std::chrono_literals;
    protocol::OffsetCommitRequest commit;
    commit.group_id = group;
    commit.topics.emplace_back().partitions.emplace_back().committed_offset = 7;
    node.stage().start(groups->commit_offsets(9, std::move(commit)));
    world().run_for(100ms);
  }

  const std::string topic{offsets_topic};
  partition::testing::TableStage node;
  std::optional<GroupCoordinator> groups;
};

}  // namespace cairn::coordinator::testing
