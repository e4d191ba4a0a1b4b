// SPDX-License-Identifier: Apache-2.0
#include "src/controller/peers.hpp"

#include <gtest/gtest.h>

#include "simulation/world/world.hpp"
#include "tests/unit/config/testing.hpp"

namespace cairn::controller {
namespace {

/// Controller 1, whose configuration names controller 2 and no other.
class PeersTest : public ::testing::Test {
 protected:
  ~PeersTest() override { world_.kill("node"); }
  static std::vector<raft::Endpoint> at(std::string host) {
    return {{"CONTROLLER", std::move(host), 9093}};
  }
  static raft::Voter voter(int id, std::string host, std::uint64_t directory = 1) {
    return {.key = {BrokerId(id), Uuid{1, directory}}, .endpoints = at(std::move(host))};
  }

  const config::ServerConfig config_ = config::testing::server(
      {{"node.id", "1"},
       {"process.roles", "broker,controller"},
       {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
       {"controller.listener.names", "CONTROLLER"},
       {"controller.quorum.voters", "1@127.0.0.1:9093,2@moved:9093"}});
  world::World world_{1};
  world::Process& process_ = world_.start("node");
  int lost_ = 0;
  Peers peers_{process_.shard(), process_.network(), config_, [this] { ++lost_; }};
};

/// The voters' record says where a controller listened when it last led.
TEST_F(PeersTest, of_the_configuration_are_where_it_says) {
  const raft::VoterSet record({voter(2, "old"), voter(3, "old")});
  peers_.learn(record);
  EXPECT_EQ(peers_.name_of(BrokerId(2)), "controller 2 at moved:9093");
  EXPECT_EQ(peers_.name_of(BrokerId(3)), "controller 3 at old:9093");
  peers_.learn_leader(BrokerId(3), at("moved"), record);
  peers_.learn(record);
  EXPECT_EQ(peers_.name_of(BrokerId(3)), "controller 3 at moved:9093") << "it said so itself";
}

TEST_F(PeersTest, that_were_replaced_are_not_where_they_once_led) {
  const raft::VoterSet before({voter(3, "old")});
  peers_.learn(before);
  peers_.learn_leader(BrokerId(3), at("old"), before);
  peers_.learn(raft::VoterSet({voter(3, "new", 2)}));
  EXPECT_EQ(peers_.name_of(BrokerId(3)), "controller 3 at new:9093");
}

runtime::Task<> connect(std::shared_ptr<transport::Peer> peer, Instant deadline) {
  co_await peer->ready(deadline);
}

/// The broker's heartbeats need not look for that themselves.
TEST_F(PeersTest, tell_of_no_lost_connection_but_that_of_heartbeats) {
  runtime::Shard& shard = process_.shard();
  const Instant deadline = shard.clock().now() + std::chrono::seconds(5);
  shard.tasks().spawn(connect(peers_.find(BrokerId(2), Lane::votes), deadline));
  world_.run_for(std::chrono::seconds(2));
  EXPECT_EQ(lost_, 0);
  shard.tasks().spawn(connect(peers_.find(BrokerId(2), Lane::heartbeats), deadline));
  EXPECT_TRUE(world_.run_until([&] { return lost_ > 0; }));
}

TEST_F(PeersTest, keep_their_address_if_a_response_names_none_that_is_usable) {
  const raft::VoterSet record({voter(3, "old")});
  peers_.learn(record);
  const std::vector<raft::Endpoint> unusable[] = {{}, at(""), {{"CONTROLLER", "new", 0}}};
  for (const auto& endpoints : unusable) peers_.learn_leader(BrokerId(3), endpoints, record);
  EXPECT_EQ(peers_.name_of(BrokerId(3)), "controller 3 at old:9093");
  peers_.learn_leader(BrokerId(-2), at("new"), record);
  EXPECT_EQ(peers_.name_of(BrokerId(-2)), "the controller at ?");
}

TEST_F(PeersTest, that_move_get_new_connections_and_the_others_keep_theirs) {
  const raft::VoterSet record({voter(3, "old")});
  peers_.learn(record);
  const auto staying = peers_.find(BrokerId(2), Lane::votes);
  ASSERT_EQ(peers_.find(BrokerId(3), Lane::votes)->endpoint().host, "old");
  peers_.learn_leader(BrokerId(3), at("new"), record);
  EXPECT_EQ(peers_.find(BrokerId(3), Lane::votes)->endpoint().host, "new");
  EXPECT_EQ(peers_.find(BrokerId(2), Lane::votes), staying);
}

}  // namespace
}  // namespace cairn::controller
