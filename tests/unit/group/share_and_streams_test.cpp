// SPDX-License-Identifier: Apache-2.0
// Share groups and streams groups in the group coordinator. Their responses are compared with
// Kafka's in tests/features/groups/share_streams_states_test.py.
#include <numeric>

#include <cairn/group/share/assignor.hpp>
#include <cairn/group/streams/assignor.hpp>

#include "listed_topics.hpp"
#include "world.hpp"

namespace cairn::group::testing {
namespace share_and_streams_test {

class NewerGroups : public ::testing::Test {
 protected:
  NewerGroups() {
    topics->set("t", 4);
    topics->streams.initial_rebalance_delay = 0ms;
  }

  ShareHeartbeat share(const std::string& member, std::int32_t epoch) {
    const ShareProtocol::Request request{.group_id = "g",
                                         .member_id = member,
                                         .member_epoch = epoch,
                                         .subscribed_topic_names = std::vector<std::string>{"t"}};
    const RequestId id = world.next_id();
    world.execute(
        world.machine.share().heartbeat(id, {}, request, world.machine.find("g"), world.now));
    return *world.answer<ShareHeartbeat>(id);
  }
  void finish(const ShareStateWork& work, const PartitionSet& failed = {}) {
    world.execute(world.machine.share().finish(world.next_id(), work, failed,
                                               world.machine.find("g"), world.now));
  }

  struct Thread {
    std::int32_t epoch = 0;
    Tasks tasks;
  };
  /// Members whose IDs begin with the same letter share a process.
  static StreamsProtocol::Request streams_request(const std::string& member, const Thread& thread) {
    StreamsProtocol::Request request{.group_id = "g",
                                     .member_id = member,
                                     .member_epoch = thread.epoch,
                                     .rebalance_timeout_ms = 60'000,
                                     .process_id = member.substr(0, 1)};
    set_tasks<StreamsProtocol::Request::TaskIds>(request, thread.tasks);
    if (thread.epoch == 0) {
      request.topology.emplace().subtopologies.push_back(
          {.subtopology_id = "0",
           .source_topics = {"t"},
           .state_changelog_topics = {{.name = "log"}}});
    }
    return request;
  }
  void streams(const std::string& member, Thread& thread, const std::string& zone = {}) {
    StreamsProtocol::Request request = streams_request(member, thread);
    if (!zone.empty()) {
      request.client_tags = {{{.key = "host", .value = member}, {.key = "zone", .value = zone}}};
    }
    const RequestId id = world.next_id();
    world.execute(world.machine.streams_heartbeat(id, {}, request, world.now));
    const auto reply = world.answer<StreamsHeartbeat>(id);
    ASSERT_TRUE(reply);
    for (const auto& topic : reply->missing_topics) topics->set(topic.name, topic.num_partitions);
    thread.epoch = reply->response.member_epoch;
    if (!reply->response.active_tasks) return;
    thread.tasks.clear();
    add_task_rows(thread.tasks, *reply->response.active_tasks, Role::active);
    add_task_rows(thread.tasks, *reply->response.standby_tasks, Role::standby);
  }

  std::shared_ptr<ListedTopics> topics = std::make_shared<ListedTopics>();
  World world{{}, topics};
};

TEST(TaskId, is_ordered_by_subtopology_and_then_by_partition) {
  const std::vector<TaskId> ascending{
      {"", 9},        {"1", 0},           {"1", 1},           {"10", 0},
      {"2", 0},       {"subtopology", 3}, {"subtopology", 4}, {"subtopology-1", 0},
      {"\xc3\xa4", 0}};
  for (std::size_t i = 0; i < ascending.size(); ++i) {
    for (std::size_t j = 0; j < ascending.size(); ++j) {
      EXPECT_EQ(ascending[i] <=> ascending[j], i <=> j) << i << " " << j;
    }
  }
}

TEST_F(NewerGroups, share_partitions_are_initialized_once_and_then_assigned_at_once_S5) {
  topics->share.is_fair = true;
  const ShareHeartbeat first = share("a", 0);
  EXPECT_EQ(first.work.offsets.size(), 4u);
  EXPECT_EQ(first.response.heartbeat_interval_ms, 250);
  EXPECT_TRUE(share("b", 0).work.offsets.empty());
  finish(first.work);
  EXPECT_EQ(from_rows(share("a", 2).response.assignment->topic_partitions).size(), 4u);
}

TEST_F(NewerGroups, share_partitions_are_not_assigned_while_a_later_initialization_can_reset_them) {
  topics->share.is_fair = true;  // which assigns without an interval
  const auto partitions_of_a = [&] {
    return from_rows(share("a", 0).response.assignment->topic_partitions).size();
  };
  const ShareStateWork earlier = share("a", 0).work;
  world.crash();
  const ShareStateWork later = share("b", 0).work;
  ASSERT_GT(later.state_epoch, earlier.state_epoch);
  finish(earlier);
  EXPECT_EQ(partitions_of_a(), 0u);
  finish(later);
  EXPECT_EQ(partitions_of_a(), 4u);
}

TEST_F(NewerGroups, share_members_of_a_small_group_do_not_wait_for_the_assignment_interval) {
  topics->share.is_fair = true;
  finish(share("first", 0).work);
  const auto partitions_at_join = [&](int number) {
    const ShareHeartbeat joined = share(std::to_string(number), 0);
    return from_rows(joined.response.assignment->topic_partitions).size();
  };
  for (int number = 2; number <= 32; ++number) EXPECT_EQ(partitions_at_join(number), 4u);
  EXPECT_EQ(partitions_at_join(33), 0u);
}

TEST_F(NewerGroups, share_partitions_that_are_added_start_at_zero_and_failed_ones_are_retried_S9) {
  const ShareStateWork failed = share("a", 0).work;
  finish(failed, {failed.offsets.begin()->first});
  world.advance(1s);
  const ShareStateWork work = share("a", 0).work;
  EXPECT_EQ(work.offsets, failed.offsets);
  EXPECT_EQ(work.offsets.begin()->second, no_offset);
  finish(work);
  world.crash();
  topics->set("t", 5);
  const ShareStateWork::Offsets added{{{topics->topic("t")->id, 4}, Offset(0)}};
  EXPECT_EQ(share("a", 0).work.offsets, added);
}

TEST_F(NewerGroups, share_group_is_deleted_only_after_its_members_and_its_state) {
  finish(share("a", 0).work);
  world.crash();
  world.advance(45s);
  EXPECT_EQ(world.machine.list({"empty"}, {"share"}).size(), 1u);
  EXPECT_EQ(world.delete_group("g"), ErrorCode::non_empty_group);
  const RequestId id = world.next_id();
  world.execute(
      world.machine.share().delete_all_offsets(id, "g", world.machine.find("g"), world.now));
  finish(*world.answer<ShareStateWork>(id));
  EXPECT_EQ(world.delete_group("g"), ErrorCode::none);
  EXPECT_TRUE(world.machine.is_blank());
}

TEST(ShareAssignor, gives_a_partition_all_members_of_a_small_group_and_two_of_a_large_one) {
  const auto most_per_member = [](std::size_t size, Sharing sharing) {
    SharePool pool;
    for (std::size_t i = 0; i < size; ++i) {
      pool.partitions.push_back({{}, static_cast<std::int32_t>(i)});
      pool.members.push_back(i);
    }
    return std::ranges::max(assign_shares({pool}, std::vector<PartitionSet>(size), sharing), {},
                            &PartitionSet::size)
        .size();
  };
  EXPECT_EQ(most_per_member(8, Sharing::least), 1u);
  EXPECT_EQ(most_per_member(8, Sharing::fair), 8u);
  EXPECT_EQ(most_per_member(200, Sharing::fair), 2u);
}

TEST(ShareAssignor, covers_all_and_moves_little_while_members_come_and_go) {
  Random random(7);
  for (const std::size_t partitions : {1u, 3u, 6u, 40u}) {
    SharePool pool;
    for (std::size_t i = 0; i < partitions; ++i) {
      pool.partitions.push_back({{}, static_cast<std::int32_t>(i)});
    }
    std::vector<PartitionSet> current;
    for (int step = 0; step < 300; ++step) {
      const bool joins = current.size() < 2 || random.chance(0.52);
      const auto at = current.begin() + random.between(0, std::ssize(current) - (joins ? 0 : 1));
      joins ? current.emplace(at) : current.erase(at);
      pool.members.resize(current.size());
      std::iota(pool.members.begin(), pool.members.end(), std::size_t{0});
      const std::vector<PartitionSet> next = assign_shares({pool}, current, Sharing::least);
      std::map<PartitionId, std::size_t> sharers;
      std::size_t revoked = 0;
      for (std::size_t member = 0; member < next.size(); ++member) {
        ASSERT_FALSE(next[member].empty());
        for (const PartitionId& partition : next[member]) ++sharers[partition];
        for (const PartitionId& partition : current[member]) {
          revoked += std::ranges::binary_search(next[member], partition) ? 0 : 1;
        }
      }
      ASSERT_EQ(sharers.size(), partitions);
      if (next.size() <= partitions && (joins || next.size() < partitions)) {
        for (const auto& [partition, count] : sharers) ASSERT_EQ(count, 1u);
        ASSERT_LE(revoked, joins ? partitions / next.size() : 0);
      }
      current = next;
    }
  }
}

TEST_F(NewerGroups,
       streams_task_is_never_active_twice_or_twice_in_a_process_and_all_get_an_owner_T1) {
  topics->streams.standby_replicas = 1;
  const std::vector<std::string> names{"a1", "a2", "b1", "b2", "c1"};
  std::map<std::string, Thread> threads;
  const auto beat = [&](const std::string& name) {
    streams(name, threads[name]);
    std::set<std::pair<std::string, TaskId>> places;
    for (const auto& [member, thread] : threads) {
      for (const auto& [task, use] : thread.tasks) {
        ASSERT_TRUE(places.emplace(member.substr(0, 1), task).second);
        ASSERT_TRUE(use.role != Role::active || places.emplace("active", task).second);
      }
    }
  };
  for (int step = 0; step < 1'000; ++step) {
    const std::string& name = names[world.random.below(names.size())];
    if (world.random.chance(0.05)) threads.erase(name);  // it restarts without its tasks
    if (world.random.chance(0.02)) world.crash();
    beat(name);
    world.advance(100ms);
    if (step == 500) topics->streams.standby_replicas = 2;
  }
  for (int round = 0; round < 5; ++round, world.advance(1s)) std::ranges::for_each(names, beat);
  std::size_t tasks = 0;
  for (const auto& [member, thread] : threads) tasks += thread.tasks.size();
  EXPECT_EQ(tasks, 12u);
  EXPECT_EQ(world.machine.list({"stable"}, {"streams"}).size(), 1u);
}

TEST_F(NewerGroups,
       streams_group_and_classic_group_replace_each_other_while_empty_and_keep_offsets) {
  ASSERT_EQ(world.commit("g", {.offset = 7}), ErrorCode::none);
  Thread thread;
  streams("a", thread);
  EXPECT_EQ(world.joined(world.join("g", {}))->error_code, ErrorCode::inconsistent_group_protocol);
  world.crash();
  world.advance(45s);
  world.stable_group("g");
  world.crash();
  EXPECT_EQ(world.state("g"), "Stable");
  EXPECT_EQ(world.offset("g"), 7);
}

TEST_F(NewerGroups, streams_task_moves_only_after_its_owner_has_reported_the_release) {
  Thread a, b;
  for (int round = 0; round < 3; ++round, world.advance(1s)) streams("a", a);
  ASSERT_EQ(a.tasks.size(), 4u);
  streams("b", b);
  streams("a", a);
  ASSERT_EQ(a.tasks.size(), 2u);
  streams("b", b);
  EXPECT_EQ(b.tasks.size(), 0u);
  streams("a", a);
  streams("b", b);
  EXPECT_EQ(b.tasks.size(), 2u);
}

TEST_F(NewerGroups, streams_member_gets_its_tasks_again_after_a_lost_response) {
  Thread a, b;
  for (int round = 0; round < 3; ++round, world.advance(1s)) streams("a", a);
  streams("b", b);
  Thread lost = a;
  streams("a", lost);
  streams("a", a);
  EXPECT_EQ(a.tasks.size(), 2u);
}

TEST_F(NewerGroups, streams_member_that_is_dead_is_removed_after_a_failover) {
  Thread thread;
  streams("a", thread);
  world.crash();
  world.advance(46s);
  EXPECT_EQ(world.machine.list({"empty"}, {"streams"}).size(), 1u);
}

TEST_F(NewerGroups, streams_member_learns_of_missing_tags_only_in_version_1_T2) {
  topics->streams.rack_aware_tags = {"zone"};
  topics->set("log", 4);
  for (const std::int16_t version : {0, 1}) {
    const RequestId id = world.next_id();
    world.execute(world.machine.streams_heartbeat(id, {"", "", version}, streams_request("a", {}),
                                                  world.now));
    const auto status = *world.answer<StreamsHeartbeat>(id)->response.status;
    EXPECT_EQ(std::ranges::count_if(status, [](auto& one) { return one.status_code == 6; }),
              version);
  }
}

TEST_F(NewerGroups, streams_task_has_a_copy_in_each_zone_that_the_members_name) {
  topics->streams.rack_aware_tags = {"zone"};
  topics->streams.standby_replicas = 1;
  const std::map<std::string, std::string> zones{{"a", "east"}, {"b", "east"}, {"c", "west"}};
  std::map<std::string, Thread> threads;
  for (int round = 0; round < 10; ++round, world.advance(1s)) {
    for (const auto& [member, zone] : zones) streams(member, threads[member], zone);
  }
  EXPECT_EQ(threads["a"].tasks.size() + threads["b"].tasks.size(), 4u);
  EXPECT_EQ(threads["c"].tasks.size(), 4u);
}

TEST_F(NewerGroups, streams_member_with_another_topology_gets_the_remedy_T4) {
  Thread thread;
  streams("a", thread);
  StreamsProtocol::Request request = streams_request("b", {});
  request.topology->subtopologies[0].source_topics = {"other"};
  const RequestId id = world.next_id();
  world.execute(world.machine.streams_heartbeat(id, {}, request, world.now));
  const Error error = *world.answer<Error>(id);
  EXPECT_EQ(error.code, ErrorCode::invalid_request);
  EXPECT_TRUE(std::string_view(error.message()).contains("new application.id"));
}

TEST(TaskAssignor, moves_only_what_a_new_member_needs_and_spreads_standby_tasks_over_tags) {
  ConfiguredTopology topology;
  topology.subtopologies["0"] = {.tasks = 12, .is_stateful = true, .sources = {}};
  std::vector<TaskAssignee> members{{"p", {"east"}}, {"q", {"east"}}, {"r", {"west"}}};
  const std::vector<Tasks> before = assign_tasks(topology, members, 1);
  EXPECT_EQ(before[2].size(), 12u) << "every task is in both zones";
  for (std::size_t i = 0; i < members.size(); ++i) members[i].target = before[i];
  EXPECT_EQ(assign_tasks(topology, members, 1), before);
  members.push_back({"s", {"west"}});
  const std::vector<Tasks> after = assign_tasks(topology, members, 0);
  for (std::size_t i = 0; i < before.size(); ++i) {
    EXPECT_EQ(after[i].size(), 3u);
    for (const auto& [task, use] : after[i]) EXPECT_EQ(before[i].at(task), use);
  }
}

}  // namespace share_and_streams_test
}  // namespace cairn::group::testing
