// SPDX-License-Identifier: Apache-2.0
#include "src/server/disk_monitor.hpp"

#include <array>

#include <gtest/gtest.h>

#include <cairn/runtime/watched_disk.hpp>

#include "simulation/world/world.hpp"

namespace cairn::server {
namespace disk_monitor_test {

using namespace std::chrono_literals;
using log::DiskState;
using runtime::InlineOperations;
using runtime::Task;

constexpr BrokerId self{1}, peer{2};
constexpr DirectoryId first_id{1, 1}, second_id{1, 2};
constexpr TopicId topic_id{2, 1};

std::vector<std::unique_ptr<runtime::DiskActivity>> make_activities() {
  std::vector<std::unique_ptr<runtime::DiskActivity>> all;
  for (const char* path : {"/first", "/second", "/metadata"}) {
    all.push_back(std::make_unique<runtime::DiskActivity>(path, 2));
  }
  return all;
}

/// A broker with two log directories, a separate metadata directory and one listener.
class DiskMonitors : public ::testing::Test {
 protected:
  DiskMonitors() {
    set_leaders(self, self);
    process.shard().tasks().spawn(start());
    world.run_for(1s);
  }
  ~DiskMonitors() override {
    for (int shard = 0; shard < 2; ++shard) process.shard(shard).context().destroy_tasks();
  }

  Task<> start() {
    for (const auto& one : activities) EXPECT_TRUE(co_await disk.create_directory(one->path()));
    listener = *co_await process.network().listen({"broker", 9092});
    monitor.emplace(
        process.shard(1), control_disk,
        DiskMonitor::Options{
            .node_id = self,
            .directories = {{.activity = *activities[0], .id = first_id},
                            {.activity = *activities[1], .id = second_id},
                            {.activity = *activities[2],
                             .holds_partitions = false,
                             .holds_metadata = true}},
            .clients = {listener->closer()},
            .avoid = [this](const std::vector<DirectoryId>& ids) { avoided.push_back(ids); }});
    monitor->connect({.image = [this] { return image; },
                      .report_disk_conditions =
                          [this](metadata::DiskConditions all, log::DiskCondition of_metadata) {
                            conditions = std::move(all);
                            metadata_disk = of_metadata;
                            ++reports;
                          },
                      .is_withdrawn = [this] { return withdrawn; }});
    monitor->start();
  }

  /// Of the partitions in the first and the second directory.
  void set_leaders(BrokerId first, BrokerId second) {
    metadata::Image next;
    metadata::Broker other;
    other.id = peer;
    other.fenced = false;
    other.features.emplace(metadata::disk_reports_feature.name, metadata::FeatureRange{0, 1});
    other.log_dirs = {DirectoryId{1, 3}};
    other = metadata::with_reported_conditions(
                other, metadata::condition_report(other, "", peer_conditions))
                .value_or(other);
    next.brokers.set(peer, other);
    auto topic = std::make_shared<metadata::Topic>();
    topic->id = topic_id;
    metadata::Partition partition;
    partition.replicas = {self, peer};
    for (const int index : {0, 1}) {
      partition.directories = {index == 0 ? first_id : second_id, other.log_dirs.front()};
      partition.leader = index == 0 ? first : second;
      topic->partitions.set(PartitionIndex(index), partition);
    }
    next.topics.set(topic_id, std::move(topic));
    image = std::make_shared<const metadata::Image>(std::move(next));
  }

  Task<> write(std::string directory, int times) {
    for (int i = 0; i < times; ++i) {
      (void)co_await runtime::replace_file(disk, directory + "/f", Bytes(100));
    }
  }
  void hang(const std::string& directory) {
    machine.faults().device = directory;
    machine.set_hang(world::Hang::everything);
    process.shard().tasks().spawn(write(directory, 1));
    world.run_for(4500ms);
  }

  Task<> stay_connected() {
    const auto stream = co_await process.network().connect({"broker", 9092});
    EXPECT_TRUE(stream);
    if (!stream) co_return;
    ++connected;
    std::array<std::byte, 1> buffer{};
    (void)co_await (*stream)->read_some(buffer);
    --connected;
  }
  void connect() {
    process.shard().tasks().spawn(stay_connected());
    world.run_for(1s);
  }

  world::World world{1};
  world::SimMachine& machine = world.machine("broker");
  world::Process& process = world.start("broker", 2);
  std::vector<std::unique_ptr<runtime::DiskActivity>> activities = make_activities();
  runtime::WatchedDisk disk{process.disk(0), process.clock(0), activities, 0,
                            InlineOperations::while_responsive};
  runtime::WatchedDisk control_disk{process.disk(1), process.clock(1), activities, 1,
                                    InlineOperations::never};
  std::unique_ptr<runtime::Listener> listener;
  std::optional<DiskMonitor> monitor;
  std::shared_ptr<const metadata::Image> image;
  metadata::DiskConditions conditions, peer_conditions;
  log::DiskCondition metadata_disk;
  std::vector<std::vector<DirectoryId>> avoided;
  int reports = 0;
  int connected = 0;
  bool withdrawn = false;
};

TEST_F(DiskMonitors, an_idle_node_ticks_once_a_second_and_writes_nothing) {
  world.run_for(5s);
  reports = 0;
  world.run_for(60s);
  EXPECT_LE(reports, 60);
  EXPECT_TRUE(conditions.empty() && avoided.empty());
  for (const auto& activity : activities) EXPECT_EQ(activity->written_bytes(), 0U);
}

TEST_F(DiskMonitors, a_hung_directory_is_reported_and_avoided_until_probes_succeed) {
  hang("/first");
  EXPECT_EQ(conditions, (metadata::DiskConditions{{first_id, {DiskState::stalled, 4s}}}));
  EXPECT_EQ(monitor->statuses()[0].state, DiskState::stalled);
  EXPECT_GE(monitor->statuses()[0].flush_latency, 4s);
  EXPECT_EQ(monitor->statuses()[1].state, DiskState::healthy);
  machine.set_hang(world::Hang::none);
  world.run_for(1s);
  EXPECT_LT(monitor->statuses()[0].flush_latency, log::suspect_latency);
  EXPECT_EQ(conditions, (metadata::DiskConditions{{first_id, {DiskState::stalled, 0s}}}));
  world.run_for(5s);
  EXPECT_TRUE(conditions.empty());
  EXPECT_EQ(avoided, (std::vector<std::vector<DirectoryId>>{{first_id}, {}}));
  EXPECT_EQ(machine.files_below("/first/"), std::vector<std::string>{"/first/f"});
}

TEST_F(DiskMonitors, a_stalled_metadata_directory_stalls_all_directories) {
  hang("/metadata");
  EXPECT_EQ(metadata_disk.state, DiskState::stalled);
  EXPECT_EQ(conditions,
            (metadata::DiskConditions{{first_id, metadata_disk}, {second_id, metadata_disk}}));
}

TEST_F(DiskMonitors, a_slow_directory_stays_slow_without_traffic_and_recovers_without_it) {
  machine.faults().device = "/second";
  machine.faults().flush_delay = 300ms;
  process.shard().tasks().spawn(write("/second", 30));
  world.run_for(2min);
  EXPECT_EQ(conditions[second_id].state, DiskState::slow);
  EXPECT_GE(conditions[second_id].latency, 300ms);
  machine.faults().flush_delay = 0ms;
  world.run_for(20s);
  EXPECT_TRUE(conditions.empty());
}

TEST_F(DiskMonitors, a_blocked_shard_is_no_stall_for_fifteen_seconds) {
  activities[0]->slot(0).set_oldest_pending(process.clock(0).now());
  EXPECT_FALSE(world.run_until([this] { return !avoided.empty(); }, 14s));
  EXPECT_TRUE(conditions.empty());
  world.run_for(2s);
  EXPECT_EQ(conditions[first_id].state, DiskState::stalled);
}

TEST_F(DiskMonitors, an_idle_directory_publishes_its_latency_while_a_peer_has_a_high_one) {
  machine.faults().device = "/first";
  machine.faults().flush_delay = 150ms;
  peer_conditions = {{DirectoryId{1, 3}, {DiskState::healthy, 150ms}}};
  set_leaders(self, self);
  world.run_for(5s);
  EXPECT_GE(conditions[first_id].latency, 150ms);
  const std::uint64_t before = activities[0]->written_bytes();
  world.run_for(60s);
  EXPECT_LE(activities[0]->written_bytes() - before, 70U * 4096);
  EXPECT_GE(conditions[first_id].latency, 150ms);
  EXPECT_TRUE(avoided.empty());
  EXPECT_GE(activities[0]->responsive_within(), 600ms);
  EXPECT_EQ(activities[2]->responsive_within(), 50ms);
  EXPECT_EQ(activities[2]->written_bytes(), 0U);
}

TEST_F(DiskMonitors, a_paused_process_reports_nothing) {
  process.shard().tasks().spawn(write("/first", 1000));
  world.run_for(500ms);
  world.pause("broker");
  world.run_for(20s);
  world.resume("broker");
  EXPECT_FALSE(world.run_until([this] { return !conditions.empty(); }, 30s));
}

TEST_F(DiskMonitors, a_rejected_write_is_reported_and_an_offline_directory_is_not) {
  activities[0]->note_no_space();
  activities[1]->note_no_space();
  monitor->set_online({first_id});
  world.run_for(1100ms);
  EXPECT_EQ(conditions, (metadata::DiskConditions{{first_id, {DiskState::full}}}));
  EXPECT_EQ(monitor->statuses()[1].state, DiskState::failed);
  EXPECT_EQ(monitor->statuses()[2].state, DiskState::healthy);
}

TEST_F(DiskMonitors, a_withdrawn_node_closes_its_client_connections_until_it_is_back) {
  connect();
  hang("/metadata");
  EXPECT_EQ(connected, 1);
  withdrawn = true;
  world.run_for(300ms);
  EXPECT_EQ(connected, 0);
  connect();
  EXPECT_EQ(connected, 0);
  withdrawn = false;
  world.run_for(300ms);
  connect();
  EXPECT_EQ(connected, 1);
}

TEST_F(DiskMonitors, connections_close_once_when_leadership_leaves_the_stalled_directory) {
  connect();
  hang("/first");
  set_leaders(self, peer);
  world.run_for(10s);
  EXPECT_EQ(connected, 1);
  set_leaders(peer, peer);
  world.run_for(600ms);
  EXPECT_EQ(connected, 0);
  connect();
  world.run_for(1min);
  EXPECT_EQ(connected, 1);
}

TEST_F(DiskMonitors, leadership_that_leaves_a_healthy_directory_closes_nothing) {
  connect();
  set_leaders(peer, peer);
  world.run_for(5s);
  hang("/first");
  world.run_for(10s);
  EXPECT_EQ(connected, 1);
}

}  // namespace disk_monitor_test
}  // namespace cairn::server
