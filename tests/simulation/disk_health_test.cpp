// SPDX-License-Identifier: Apache-2.0
// Leadership and ISR membership leave a hung, slow or full disk and return to it. They stay where
// they are if no replica has a better disk.
#include "disk_scene.hpp"

namespace cairn::simulation {
namespace disk_health_test {

using namespace std::chrono_literals;
using world::Hang;

/// Sends nothing, so the connection ends only if the broker closes it.
runtime::Task<> watch_connection(runtime::Network& network, runtime::Endpoint broker,
                                 std::shared_ptr<bool> is_closed) {
  const auto stream = co_await network.connect(std::move(broker));
  EXPECT_TRUE(stream);
  if (!stream) co_return;
  Bytes buffer(1);
  const auto count = co_await (*stream)->read_some(buffer);
  *is_closed = !count || *count == 0;
}

class DiskHealthScene : public DiskScene {
 protected:
  /// Each broker leads one partition.
  void start(std::uint64_t seed, const std::vector<Roles>& roles = three,
             std::size_t replicas = 3) {
    ASSERT_NO_FATAL_FAILURE(start_cluster(seed, roles));
    start_canary(canary_->spread(replicas), {{"min.insync.replicas", replicas > 1 ? "2" : "1"}});
  }
  int active_controller() { return cluster().leader().value(); }
  int other_broker() { return 1 + active_controller() % 3; }

  void connect_to(int id) {
    if (scene_->world.process("idle-client") != nullptr) scene_->world.kill("idle-client");
    world::Process& idle = scene_->world.start("idle-client");
    *is_closed_ = false;
    idle.shard().tasks().spawn(
        watch_connection(idle.network(), cluster().node(id).endpoint(), is_closed_));
    cluster().run_for(100ms);
  }
  void expect_relief(int id, Duration limit) {
    const Instant deadline = scene_->world.now() + limit;
    ASSERT_TRUE(eventually([&] { return is_relieved(image(), BrokerId(id)); }, limit));
    EXPECT_TRUE(canary_->advances_within(deadline - scene_->world.now()));
    const auto is_disturbed = [&] {
      return !is_relieved(image(), BrokerId(id)) || canary_->lag() > 2s;
    };
    EXPECT_FALSE(eventually(is_disturbed, 15s)) << "while the fault lasts";
  }
  void expect_return() {
    const auto is_displaced = [](const metadata::Partition& one) {
      return one.leader != one.replicas.front();
    };
    EXPECT_TRUE(eventually(
        [&] { return has_recovered(cluster()) && !any_partition(image(), is_displaced); }));
    EXPECT_TRUE(canary_->advances_within(5s));
  }
  void expect_failover_from_hung_disk(int id, Hang hang) {
    connect_to(id);
    machine(id).set_hang(hang);
    expect_relief(id, 10s);
    EXPECT_TRUE(*is_closed_);
    machine(id).set_hang(Hang::none);
    expect_return();
  }
  /// The metadata log has used its reserve too.
  void fill_completely(int id) {
    machine(id).faults().stays_full = true;
    machine(id).faults().intercepts = [](std::string_view call, const std::string& path) {
      const bool is_refused = call == "write" && path.contains("__cluster_metadata");
      return is_refused ? world::CallFault::no_space : world::CallFault::none;
    };
  }
  void free_space(int id) {
    machine(id).faults().stays_full = false;
    machine(id).faults().intercepts = nullptr;
  }
  /// A client that stayed connected would get the same outdated leaders again and again.
  void expect_failover_from_full_metadata_log(int id) {
    connect_to(id);
    fill_completely(id);
    expect_relief(id, 7s);
    EXPECT_TRUE(*is_closed_);
    free_space(id);
    expect_return();
  }
  void set_all(Hang hang, Duration flush_delay = {}) {
    for (int id = 1; id <= cluster().size(); ++id) {
      machine(id).set_hang(hang);
      machine(id).faults().flush_delay = flush_delay;
    }
  }
  /// No partition changes and `id` keeps its connections, while `fault` runs and afterwards.
  void expect_no_change(int id, const std::function<void()>& fault) {
    const auto before = cluster().newest_image();
    connect_to(id);
    fault();
    set_all(Hang::none);
    cluster().run_for(15s);
    for (const auto& [index, earlier] : before->topic(Canary::topic)->partitions) {
      EXPECT_EQ(state(index.value()).partition_epoch, earlier.partition_epoch) << index.value();
    }
    EXPECT_FALSE(*is_closed_);
    EXPECT_TRUE(canary_->advances_within(5s));
  }

  std::shared_ptr<bool> is_closed_ = std::make_shared<bool>(false);
};

class BadDisk : public DiskHealthScene {};
class NoBetterDisk : public DiskHealthScene {};

TEST_F(BadDisk, that_hangs_on_a_broker_stops_no_client) {
  for (const Hang hang : {Hang::flushes, Hang::everything}) {
    ASSERT_NO_FATAL_FAILURE(start(210));
    expect_failover_from_hung_disk(other_broker(), hang);
  }
}

TEST_F(BadDisk, that_hangs_on_the_active_controller_stops_no_client) {
  for (const Hang hang : {Hang::flushes, Hang::everything}) {
    ASSERT_NO_FATAL_FAILURE(start(211));
    expect_failover_from_hung_disk(active_controller(), hang);
  }
}

TEST_F(BadDisk, that_hangs_on_a_broker_without_the_controller_role_stops_no_client) {
  ASSERT_NO_FATAL_FAILURE(start(212, roles_of(0, 1, 3)));
  expect_failover_from_hung_disk(3, Hang::everything);
}

TEST_F(BadDisk, that_is_slow_leaves_the_isrs_and_returns) {
  ASSERT_NO_FATAL_FAILURE(start(213));
  const int slow = other_broker();
  machine(slow).faults().flush_delay = 300ms;
  expect_relief(slow, 30s);
  machine(slow).faults().flush_delay = {};
  expect_return();
}

TEST_F(BadDisk, that_is_full_leaves_the_isrs_and_returns) {
  ASSERT_NO_FATAL_FAILURE(start(214));
  const int full = other_broker();
  machine(full).faults().stays_full = true;
  expect_relief(full, 5s);
  machine(full).faults().stays_full = false;
  expect_return();
}

TEST_F(BadDisk, that_has_no_room_for_metadata_stops_no_client) {
  ASSERT_NO_FATAL_FAILURE(start(216));
  expect_failover_from_full_metadata_log(other_broker());
  expect_failover_from_full_metadata_log(active_controller());
  ASSERT_NO_FATAL_FAILURE(start(217, roles_of(0, 1, 3)));
  expect_failover_from_full_metadata_log(3);
}

TEST_F(BadDisk, that_hangs_does_not_affect_the_other_log_directory) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(215, three, {{"log.dirs", "/data,/other"}}));
  Canary::Assignment assignment = canary_->spread();
  for (const auto& replicas : canary_->spread()) assignment.push_back(replicas);
  ASSERT_NO_FATAL_FAILURE(start_canary(assignment));
  const int id = other_broker();
  const auto bytes_in = [&](std::string_view log_directory, int partition) {
    return segment_bytes(machine(id), fmt::format("{}/canary-{}", log_directory, partition)).size();
  };
  std::vector<int> hung;
  std::map<int, std::int32_t> epochs_of_others;
  for (int partition = 0; partition < std::ssize(assignment); ++partition) {
    if (bytes_in("/other", partition) > 0) {
      hung.push_back(partition);
    } else {
      epochs_of_others[partition] = state(partition).partition_epoch;
    }
  }
  ASSERT_FALSE(hung.empty() || epochs_of_others.empty());
  connect_to(id);

  machine(id).faults().device = "/other";
  machine(id).set_hang(Hang::everything);
  const auto is_in_sync = [&](int partition) { return state(partition).in_isr(BrokerId(id)); };
  ASSERT_TRUE(eventually([&] { return std::ranges::none_of(hung, is_in_sync); }, 10s));
  EXPECT_TRUE(canary_->advances_within(5s));
  EXPECT_TRUE(eventually([&] { return *is_closed_; }, 2s)) << "requests may wait for the disk";
  connect_to(id);
  cluster().run_for(35s);  // longer than replica.lag.time.max.ms
  EXPECT_LT(canary_->lag(), 2s);
  for (const auto& [partition, epoch] : epochs_of_others) {
    EXPECT_EQ(state(partition).partition_epoch, epoch) << partition;
  }
  EXPECT_FALSE(*is_closed_);
  machine(id).set_hang(Hang::none);
  expect_return();
}

TEST_F(NoBetterDisk, exists_if_all_are_equally_slow) {
  ASSERT_NO_FATAL_FAILURE(start(220));
  expect_no_change(other_broker(), [&] {
    set_all(Hang::none, 300ms);
    cluster().run_for(60s);
  });
}

TEST_F(NoBetterDisk, exists_if_all_hang_together) {
  ASSERT_NO_FATAL_FAILURE(start(221));
  expect_no_change(other_broker(), [&] {
    set_all(Hang::flushes);
    cluster().run_for(7s);  // long enough to count as stalled; no broker session ends
  });
}

TEST_F(NoBetterDisk, exists_if_no_voter_has_room_for_metadata) {
  for (const auto& [voters, brokers] : {std::pair(1, 0), std::pair(1, 2), std::pair(3, 0)}) {
    const std::vector<Roles> roles = roles_of(voters, 0, brokers);
    ASSERT_NO_FATAL_FAILURE(start(226, roles, roles.size()));
    connect_to(1);
    for (int id = 1; id <= voters; ++id) fill_completely(id);
    cluster().run_for(30s);
    EXPECT_FALSE(*is_closed_) << voters << " voters, " << brokers << " other brokers";
    for (int id = 1; id <= voters; ++id) free_space(id);
    expect_return();
  }
}

TEST_F(NoBetterDisk, is_needed_for_a_short_spike) {
  ASSERT_NO_FATAL_FAILURE(start(222));
  const int id = other_broker();
  expect_no_change(id, [&] {
    machine(id).set_hang(Hang::flushes);
    cluster().run_for(1500ms);
    machine(id).set_hang(Hang::none);
    cluster().run_for(10s);
    machine(id).faults().flush_delay = 300ms;
    cluster().run_for(3s);
  });
}

TEST_F(NoBetterDisk, exists_on_a_single_node) {
  ASSERT_NO_FATAL_FAILURE(start(223, roles_of(1, 0, 0), 1));
  expect_no_change(1, [&] {
    set_all(Hang::none, 300ms);
    cluster().run_for(30s);
    set_all(Hang::flushes);
    cluster().run_for(20s);
  });
}

TEST_F(NoBetterDisk, exists_for_a_single_replica) {
  ASSERT_NO_FATAL_FAILURE(start(224, three, 1));
  const int id = other_broker();
  expect_no_change(id, [&] {
    machine(id).faults().flush_delay = 300ms;
    cluster().run_for(30s);
    machine(id).set_hang(Hang::flushes);
    cluster().run_for(20s);
  });
}

TEST_F(NoBetterDisk, exists_while_the_isr_needs_the_slow_replica) {
  ASSERT_NO_FATAL_FAILURE(start(225, roles_of(0, 1, 3)));
  cluster().kill(4);
  machine(3).faults().flush_delay = 300ms;
  const auto is_too_small = [](const metadata::Partition& one) { return one.isr.size() < 2; };
  EXPECT_FALSE(eventually([&] { return any_partition(image(), is_too_small); }, 40s));
  EXPECT_TRUE(canary_->advances_within(10s));
}

}  // namespace disk_health_test
}  // namespace cairn::simulation
