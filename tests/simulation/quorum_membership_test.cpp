// SPDX-License-Identifier: Apache-2.0
// Who votes, when disks are lost, machines started by mistake, and controllers added and removed.
#include <cairn/protocol/messages/remove_raft_voter.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

void replace_disk(Scene& scene, int id) {
  scene.cluster.crash(id);
  scene.cluster.wipe(id);
  scene.cluster.start(id);
}

/// What an operator does who follows RUNBOOK.md: the next disk once all is healthy again.
TEST(Quorum, outlives_the_loss_of_every_disk_one_after_the_other) {
  for (std::uint64_t seed = 70; seed < 73; ++seed) {
    Scene scene(seed);
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    for (const int id : {3, 1, 2, 3}) {
      replace_disk(scene, id);
      ASSERT_TRUE(scene.all_ready());
      ASSERT_TRUE(scene.cluster.run_until([&] { return scene.cluster.all_vote(); }, 60s))
          << "seed " << seed << " node " << id;
    }
    scene.cluster.kill(*scene.cluster.leader());
    EXPECT_TRUE(scene.cluster.run_until([&] { return scene.cluster.leader().has_value(); }, 10s));
  }
}

/// It has the configuration of a voter, and an empty directory; the voter only slows down.
TEST(Quorum, a_second_machine_with_a_voters_id_does_not_take_its_place) {
  std::vector<Roles> roles(3, Roles::controller);
  Scene scene(74, roles);
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int victim = 1 + *scene.cluster.leader() % 3;
  SimNode twin(scene.world, "twin",
               {{"node.id", std::to_string(victim)},
                {"process.roles", "controller"},
                {"listeners", "CONTROLLER://twin:9093"},
                {"controller.quorum.voters", "1@node-1:9093,2@node-2:9093,3@node-3:9093"}});
  twin.start();
  scene.cluster.node(victim).machine().slowest_operation() = 300ms;
  const auto ousted = [&] {
    const auto* controller = scene.cluster.node(victim).controller();
    return controller != nullptr && !controller->quorum_status().votes;
  };
  EXPECT_FALSE(scene.cluster.run_until(ousted, 60s));
  twin.kill();
}

TEST(Quorum, static_voters_that_are_configured_later_join_the_one_that_was_alone) {
  Scene scene(75);
  SimNode alone(
      scene.world, "node-1",
      {{"node.id", "1"}, {"listeners", "PLAINTEXT://node-1:9092,CONTROLLER://node-1:9093"}});
  alone.start();
  ASSERT_TRUE(scene.cluster.run_until([&] { return alone.ready(); }, 30s));
  alone.kill();
  for (const int id : {2, 3}) scene.cluster.wipe(id);  // nothing of them counts before they vote
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  ASSERT_TRUE(scene.cluster.run_until([&] { return scene.cluster.all_vote(); }, 60s));

  // Its log is damaged long before the next snapshot is due: it must know that it is not alone.
  scene.cluster.run_for(5s);
  scene.cluster.kill(1);
  const std::string log = "/data/__cluster_metadata-0/00000000000000000000.log";
  world::SimMachine& machine = scene.cluster.node(1).machine();
  Bytes content = *machine.content(log);
  content[content.size() / 2] ^= std::byte{0x10};
  machine.damage(log, std::move(content));
  scene.cluster.note_metadata_fault(1);
  scene.cluster.start(1);
  ASSERT_TRUE(scene.all_ready(30s)) << "only a sole voter refuses to start";
  EXPECT_FALSE(machine.files_below("/data/__cluster_metadata-0.").empty()) << "the stray files";
  const auto has_rejoined = [&] { return scene.cluster.all_vote() && scene.cluster.all_agree(); };
  EXPECT_TRUE(scene.cluster.run_until(has_rejoined, 30s));
}

runtime::Task<> remove_voter(controller::Controller& controller, int id,
                             std::optional<ErrorCode>& answer) {
  protocol::DescribeQuorumRequest question;
  question.topics.push_back({"__cluster_metadata", {{0}}});
  const auto quorum = co_await controller.describe_quorum(std::move(question), 2);
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = id;
  for (const auto& voter : quorum.topics.at(0).partitions.at(0).current_voters) {
    if (voter.replica_id == id) request.voter_directory_id = voter.replica_directory_id;
  }
  answer = (co_await controller.remove_raft_voter(std::move(request))).error_code;
}

TEST(Quorum, a_leader_that_is_removed_hands_over) {
  Scene scene(76, three, {{"controller.quorum.auto.join.enable", "false"}});
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = *scene.cluster.leader();
  auto& controller = *scene.cluster.node(old).controller();
  std::optional<ErrorCode> answer;
  scene.cluster.node(old).controller()->shard().tasks().spawn(
      remove_voter(controller, old, answer));
  const auto replaced = [&] { return scene.cluster.leader().value_or(old) != old; };
  EXPECT_TRUE(scene.cluster.run_until(replaced, 10s));
  EXPECT_EQ(answer, ErrorCode::none);
  EXPECT_FALSE(scene.cluster.run_until([&] { return scene.cluster.all_vote(); }, 30s));
}

runtime::Task<> write_without_a_pause(controller::Controller& controller, int id) {
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = id;
  request.broker_epoch = controller.image()->broker(BrokerId(id))->epoch.value();
  while ((co_await controller.allocate_producer_ids(request)).error_code == ErrorCode::none) {
  }
}

TEST(Quorum, changes_its_voters_while_metadata_is_written_without_a_pause) {
  Scene scene(77, three,
              {{"controller.quorum.auto.join.enable", "false"},
               {"metadata.max.idle.interval.ms", "20"}});  // less than a write takes below
  scene.cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int leader = *scene.cluster.leader();
  auto& controller = *scene.cluster.node(leader).controller();
  auto& tasks = scene.cluster.node(leader).controller()->shard().tasks();
  // What the others have confirmed by the end of a write is answered while the next one goes on.
  scene.cluster.node(leader).machine().slowest_operation() = 50ms;
  for (int i = 0; i < 4; ++i) {
    tasks.spawn(write_without_a_pause(controller, leader));
    scene.cluster.run_for(10ms);
  }
  std::optional<ErrorCode> answer;
  tasks.spawn(remove_voter(controller, 1 + leader % 3, answer));
  ASSERT_TRUE(scene.cluster.run_until([&] { return answer.has_value(); }, 10s));
  EXPECT_EQ(answer, ErrorCode::none);
}

}  // namespace
}  // namespace cairn::simulation
