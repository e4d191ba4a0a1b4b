// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/controller/controller.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/metadata.hpp>
#include <cairn/transport/peer.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

TEST(Quorum, three_empty_directories_become_one_cluster) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready()) << seed;
    EXPECT_EQ(scene.cluster_id(1), scene.cluster_id(2));
    EXPECT_EQ(scene.cluster_id(1), scene.cluster_id(3));
    const auto all_known = [&] { return scene.cluster.image(1)->controllers.size() == 3; };
    EXPECT_TRUE(scene.cluster.run_until(all_known, 5s));
  }
}

TEST(Quorum, forms_nothing_before_all_are_there) {
  Scene scene(2);
  scene.cluster.start(1);
  scene.cluster.start(3);
  scene.cluster.run_for(30s);
  EXPECT_TRUE(scene.cluster_id(1).empty());
  EXPECT_TRUE(scene.cluster_id(3).empty());
  scene.cluster.start(2);
  EXPECT_TRUE(scene.all_ready());
}

TEST(Quorum, five_controllers_and_two_brokers_apart) {
  std::vector<Roles> roles(5, Roles::controller);
  roles.insert(roles.end(), 2, Roles::broker);
  Scene scene(3, roles);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  EXPECT_EQ(scene.cluster_id(7), scene.cluster_id(1)) << "an empty broker learns its cluster";
  const auto other_serves = [&] { return scene.cluster.image(6)->is_active(BrokerId(7)); };
  EXPECT_TRUE(scene.cluster.run_until(other_serves, 1s));
}

TEST(Quorum, elects_another_leader_after_kill_and_takes_the_old_one_back) {
  Scene scene(4);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = *scene.cluster.leader();
  scene.cluster.kill(old);
  const auto others_lead = [&] {
    const auto now = scene.cluster.leader();
    return now && *now != old;
  };
  EXPECT_TRUE(scene.cluster.run_until(others_lead, 5s));
  scene.cluster.start(old);
  EXPECT_TRUE(scene.all_ready());
}

/// One of its listeners after the other would take longer than docker waits.
TEST(Quorum, a_stop_waits_once_for_clients_that_take_no_answers) {
  Scene scene(60, {Roles::combined});
  scene.cluster.start(1);
  ASSERT_TRUE(scene.all_ready());
  world::Process& client = scene.world.start("client");
  std::vector<std::unique_ptr<runtime::Stream>> unread;
  const auto ask = [&](std::uint16_t port) -> runtime::Task<> {
    auto stream = co_await client.network().connect({scene.cluster.host(1), port});
    const std::string api_versions("\0\0\0\x0a\0\x12\0\0\0\0\0\x01\xff\xff", 14);
    const std::vector<BytesView> requests(5'000, as_bytes(api_versions));
    EXPECT_TRUE(co_await (*stream)->write(requests));
    unread.push_back(*std::move(stream));
  };
  for (const std::uint16_t port : {9092, 9093}) client.shard().tasks().spawn(ask(port));
  ASSERT_TRUE(scene.cluster.run_until([&] { return unread.size() == 2; }, 10s));
  scene.cluster.run_for(1s);
  scene.cluster.node(1).stop();
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.node(1).ended(); }, 8s));
}

/// What the active controller's metadata says of a broker.
bool is_fenced(Scene& scene, int id) {
  const auto leader = scene.cluster.leader();
  if (!leader || *leader == id) return false;
  const auto image = scene.cluster.image(*leader);
  const metadata::Broker* broker = image->broker(BrokerId(id));
  return broker != nullptr && broker->fenced;
}

TEST(Quorum, a_killed_broker_is_fenced_long_before_its_session_ends) {
  for (std::uint64_t seed = 20; seed < 24; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(3s);
    const int victim = 1 + *scene.cluster.leader() % 3;
    scene.cluster.kill(victim);
    EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, victim); }, 300ms)) << seed;
    scene.cluster.start(victim);
    EXPECT_TRUE(scene.all_ready(3s)) << "its old session does not hold it up";
  }
}

protocol::CreateTopicsRequest one_topic() {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 10'000;
  auto& topic = request.topics.emplace_back();
  topic.name = "orders";
  topic.num_partitions = 1;
  topic.replication_factor = 3;
  return request;
}

protocol::MetadataRequest who_leads() {
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "orders";
  return request;
}

/// Clients ask when they lose the leader; told of it once more they would wait before they ask
/// again, and librdkafka's partitions go astray if the dead broker is listed no more.
TEST(Quorum, who_asks_right_after_a_leader_died_hears_of_its_successor) {
  int asked_early = 0;
  for (std::uint64_t seed = 32; seed < 40; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    world::Process& client = scene.world.start("client");
    std::optional<protocol::MetadataResponse> answer;
    const auto leader = [&](int at) {
      return scene.cluster.image(at)->topic("orders")->partition(PartitionIndex(0))->leader;
    };
    const auto ask = [&](int at, auto request) -> runtime::Task<> {
      transport::Peer peer(client.shard(), client.network(), scene.cluster.node(at).endpoint(), {});
      const auto reply = co_await peer.call(std::move(request));
      EXPECT_TRUE(reply);
      if constexpr (std::is_same_v<decltype(request), protocol::MetadataRequest>) answer = *reply;
      co_await peer.stop();
    };
    const auto known = [&] {
      return scene.cluster.all_agree() && scene.cluster.image(1)->topic("orders");
    };
    client.shard().tasks().spawn(ask(1, one_topic()));
    ASSERT_TRUE(scene.cluster.run_until(known, 10s));
    scene.cluster.run_for(1s);

    const int victim = leader(1).value();
    const int witness = 1 + victim % 3;
    scene.cluster.kill(victim);
    scene.cluster.run_for(1ms);
    if (leader(witness) == BrokerId(victim)) ++asked_early;
    client.shard().tasks().spawn(ask(witness, who_leads()));
    ASSERT_TRUE(scene.cluster.run_until([&] { return answer.has_value(); }, 10s));
    EXPECT_NE(answer->topics[0].partitions[0].leader_id, victim) << seed;
    EXPECT_EQ(answer->brokers.size(), 3u) << "the dead one stays listed for a while";
  }
  EXPECT_GT(asked_early, 0);
}

/// librdkafka lets go of all brokers that are not listed: without any it may never ask again.
TEST(Quorum, who_asks_while_all_start_again_hears_of_all_brokers) {
  for (std::uint64_t seed = 40; seed < 44; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(1s);
    for (int id = 1; id <= 3; ++id) scene.cluster.kill(id);
    scene.cluster.start_all();
    world::Process& client = scene.world.start("client");
    int answers = 0;
    const auto ask = [&](int at) -> runtime::Task<> {
      transport::Peer peer(client.shard(), client.network(), scene.cluster.node(at).endpoint(),
                           {.backoff_first = 1ms, .backoff_limit = 1ms});
      for (int i = 0; i < 2'000; ++i) {
        const auto reply = co_await peer.call(who_leads());
        if (reply) {
          ++answers;
          EXPECT_EQ(reply->brokers.size(), 3u) << seed;
        }
        co_await client.clock().sleep_for(1ms);
      }
      co_await peer.stop();
    };
    for (int id = 1; id <= 3; ++id) client.shard().tasks().spawn(ask(id));
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(1s);
    EXPECT_GT(answers, 0);
  }
}

TEST(Quorum, a_killed_active_controller_is_fenced_as_a_broker_within_a_second) {
  for (std::uint64_t seed = 24; seed < 28; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(3s);
    const int victim = *scene.cluster.leader();
    scene.cluster.kill(victim);
    EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, victim); }, 1s)) << seed;
    scene.cluster.start(victim);
    EXPECT_TRUE(scene.all_ready(5s));
  }
}

/// What was on its way to it gets no answer, and brokers hear late who leads now.
TEST(Quorum, power_loss_of_the_active_controller_fences_nobody_else) {
  std::vector<Roles> roles = three;
  roles.insert(roles.end(), 2, Roles::broker);
  for (std::uint64_t seed = 50; seed < 54; ++seed) {
    Scene scene(seed, roles);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    scene.cluster.run_for(3s);
    const int victim = *scene.cluster.leader();
    scene.cluster.crash(victim);
    const auto others_suffer = [&] {
      for (int id = 1; id <= 5; ++id) {
        if (id != victim && is_fenced(scene, id)) return true;
      }
      return false;
    };
    EXPECT_FALSE(scene.cluster.run_until(others_suffer, 15s)) << seed;
    EXPECT_TRUE(is_fenced(scene, victim)) << seed;
  }
}

/// Kafka wants inter.broker.listener.name of brokers alone.
TEST(Quorum, a_new_controller_finds_out_who_lives_without_being_told_of_their_listener) {
  const auto broker_settings = [](const std::string& id) {
    return Settings{{"node.id", id},
                    {"process.roles", "broker"},
                    {"listeners", "INTERNAL://node-" + id + ":9092"},
                    {"inter.broker.listener.name", "INTERNAL"},
                    {"listener.security.protocol.map", "INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"},
                    {"controller.quorum.voters", "1@node-1:9093,2@node-2:9093,3@node-3:9093"}};
  };
  Scene scene(54, std::vector<Roles>(3, Roles::controller));
  SimNode silent(scene.world, "node-4", broker_settings("4"));
  SimNode other(scene.world, "node-5", broker_settings("5"));
  scene.cluster.start_all();
  silent.start();
  other.start();
  ASSERT_TRUE(scene.cluster.run_until([&] { return silent.ready() && other.ready(); }, 60s));
  scene.cluster.run_for(3s);
  scene.world.pause("node-4");
  scene.cluster.kill(*scene.cluster.leader());
  EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, 4); }, 3s));
  EXPECT_FALSE(scene.cluster.run_until([&] { return is_fenced(scene, 5); }, 6s));
  silent.kill();
  other.kill();
}

TEST(Quorum, a_broker_with_a_full_metadata_disk_is_fenced_while_it_lasts) {
  Scene scene(15, three, {{"metadata.max.idle.interval.ms", "20"}});
  const int victim = 3;
  auto& disk = scene.cluster.node(victim).machine();
  disk.faults().space = std::size_t{2} << 20;  // of which little is set aside
  scene.cluster.start(1);
  scene.cluster.start(2);
  scene.cluster.start(victim);
  ASSERT_TRUE(scene.all_ready());
  if (*scene.cluster.leader() == victim) {
    scene.cluster.kill(victim);
    scene.cluster.run_for(5s);
    scene.cluster.start(victim);
    ASSERT_TRUE(scene.all_ready());
  }
  disk.faults().space = disk.used();
  EXPECT_TRUE(scene.cluster.run_until([&] { return is_fenced(scene, victim); }, 60s));
  disk.faults().space.reset();
  EXPECT_TRUE(scene.cluster.run_until([&] { return !is_fenced(scene, victim); }, 10s));
}

TEST(Quorum, a_broken_heartbeat_connection_fences_nobody_that_comes_back) {
  Scene scene(29);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  scene.cluster.run_for(1s);
  const int leader = *scene.cluster.leader();
  const int other = 1 + leader % 3;
  for (int i = 0; i < 10; ++i) {
    scene.world.fabric().reset_between(QuorumCluster::host(leader), QuorumCluster::host(other));
    EXPECT_FALSE(scene.cluster.run_until([&] { return is_fenced(scene, other); }, 1s)) << i;
  }
}

/// L13: a leader that no majority follows any more must not go on.
TEST(Quorum, a_leader_cut_off_from_the_majority_resigns) {
  Scene scene(5);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = *scene.cluster.leader();
  scene.cluster.isolate(old);
  EXPECT_TRUE(scene.cluster.run_until([&] { return !scene.cluster.leads(old); }, 5s));
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.leader().has_value(); }, 10s));
  scene.cluster.heal();
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.all_agree(); }, 30s));
}

runtime::Task<> create_topic(controller::Controller& controller, std::optional<ErrorCode>& answer) {
  protocol::CreateTopicsRequest request;
  request.topics.push_back({.name = "t", .num_partitions = 1, .replication_factor = 1});
  const auto response = co_await controller.create_topics(std::move(request));
  answer = response.topics.at(0).error_code;
}

/// What it has appended and not committed is for its successors to keep or to drop.
TEST(Quorum, a_leader_that_lost_its_place_confirms_nothing_of_before_L10) {
  Scene scene(5);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = *scene.cluster.leader();
  scene.cluster.isolate(old);
  std::optional<ErrorCode> answer;
  runtime::Shard& shard = scene.cluster.node(old).controller()->shard();
  shard.tasks().spawn(create_topic(*scene.cluster.node(old).controller(), answer));
  const auto replaced = [&] { return scene.cluster.leader().value_or(old) != old; };
  ASSERT_TRUE(scene.cluster.run_until(replaced, 20s));
  scene.cluster.heal();
  ASSERT_TRUE(scene.cluster.run_until([&] { return answer.has_value(); }, 60s));
  EXPECT_EQ(answer, ErrorCode::not_controller);
}

/// L13: a voter with a new disk is not the voter that it was.
TEST(Quorum, a_voter_with_a_wiped_disk_follows_and_does_not_vote) {
  Scene scene(6, three, {{"controller.quorum.auto.join.enable", "false"}});
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const std::string cluster = scene.cluster_id(1);
  const int victim = 3;
  scene.cluster.crash(victim);
  scene.cluster.wipe(victim);
  scene.cluster.start(victim);
  ASSERT_TRUE(scene.all_ready());
  EXPECT_EQ(scene.cluster_id(victim), cluster);
  // With one of the two real voters gone there is no majority, whatever the third says.
  const int other = *scene.cluster.leader() == 1 ? 2 : 1;
  scene.cluster.kill(other);
  EXPECT_TRUE(scene.cluster.run_until([&] { return !scene.cluster.leader(); }, 10s));
  EXPECT_FALSE(scene.cluster.run_until([&] { return scene.cluster.leader().has_value(); }, 60s));
  scene.cluster.start(other);
  EXPECT_TRUE(scene.all_ready());
}

TEST(Quorum, a_node_of_another_cluster_is_refused) {
  Scene scene(7);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  SimNode stranger(scene.world, "stranger", {});
  stranger.start();
  ASSERT_TRUE(scene.cluster.run_until([&] { return stranger.ready(); }, 30s));
  stranger.stop();
  ASSERT_TRUE(scene.cluster.run_until([&] { return stranger.ended(); }, 30s));
  stranger.kill();
  // The same disk, now with the others' configuration.
  SimNode turned(scene.world, "stranger",
                 {{"node.id", "1"},
                  {"process.roles", "broker"},
                  {"listeners", "PLAINTEXT://stranger:9092"},
                  {"controller.quorum.voters", "11@node-1:9093,12@node-2:9093,13@node-3:9093"}});
  turned.start();
  ASSERT_TRUE(scene.cluster.run_until([&] { return turned.ended(); }, 60s));
  turned.kill();
  EXPECT_NE(turned.refusal().find("belongs to cluster"), std::string::npos) << turned.refusal();
}

TEST(Quorum, a_follower_that_was_away_gets_a_snapshot) {
  Scene scene(8, three,
              {{"metadata.log.max.record.bytes.between.snapshots", "500"},
               {"metadata.max.retention.bytes", "1000"},
               {"metadata.max.idle.interval.ms", "20"}});
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int leader = *scene.cluster.leader();
  const int away = leader == 3 ? 2 : 3;
  scene.cluster.crash(away);
  scene.cluster.run_for(60s);
  scene.cluster.start(away);
  ASSERT_TRUE(scene.all_ready());
  EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.all_agree(); }, 30s));
}

/// The leader is killed while everything is slow: a new one comes within the limit.
void expect_new_leader(Scene& scene, Duration limit, const std::string& what) {
  scene.cluster.run_for(5s);
  if (const auto old = scene.cluster.leader()) scene.cluster.kill(*old);
  const auto found = [&] { return scene.cluster.leader().has_value(); };
  EXPECT_TRUE(scene.cluster.run_until(found, limit)) << what;
}

/// A question and its answer take less than the time after which a node gives up: dialling, whose
/// questions and answers are two, must not take for ever.
TEST(Quorum, finds_a_leader_over_slow_links) {
  for (const auto delay : {100ms, 300ms, 400ms, 500ms, 600ms}) {
    for (std::uint64_t seed = 30; seed < 33; ++seed) {
      Scene scene(seed);
      scene.cluster.start_all();
      ASSERT_TRUE(scene.all_ready());
      scene.world.fabric().conditions().least_delay = delay * 3 / 4;
      scene.world.fabric().conditions().most_delay = delay;
      expect_new_leader(scene, 30s, fmt::format("seed {} delay {}", seed, delay.count()));
    }
  }
}

/// Votes and epochs are flushed before anybody hears of them; that is nobody's silence.
TEST(Quorum, finds_a_leader_on_slow_disks) {
  for (const auto slowest : {300ms, 500ms, 800ms, 1000ms}) {
    // An election waits for at most four writes in a row: the append in progress, the candidate's
    // vote, and the voter's new epoch and its vote. Each takes up to two disk operations. The rest
    // is for noticing the failure and for the pause after a split vote.
    const Duration limit = 4 * 2 * slowest + 250ms;
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
      Scene scene(seed);
      scene.cluster.start_all();
      ASSERT_TRUE(scene.all_ready());
      for (int id = 1; id <= 3; ++id) {
        scene.cluster.node(id).machine().slowest_operation() = slowest;
      }
      expect_new_leader(scene, limit, fmt::format("seed {} slowest {}", seed, slowest.count()));
    }
  }
}

}  // namespace
}  // namespace cairn::simulation
