// SPDX-License-Identifier: Apache-2.0
// Scripted faults at particular steps of a transaction, on a whole cluster.
#include <cairn/client/admin.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>

#include "quorum_scene.hpp"
#include "transaction_client.hpp"

namespace cairn::simulation {
namespace transaction_test {

using namespace std::chrono_literals;

/// A producer whose transactions span three partitions, each led by another broker.
class Transactions : public ::testing::Test {
 protected:
  void SetUp() override {
    scene.cluster.start_all();
    ASSERT_TRUE(scene.all_ready());
    world::Process& process = scene.world.start("client");
    options.bootstrap = scene.cluster.brokers();
    options.request_timeout = 5s;
    client = std::make_shared<TransactionalClient>(process.shard(), process.network(), options,
                                                   TransactionalOptions{.id = "a"});
    process.own(client);
    process.shard().tasks().spawn(work(process));
    ASSERT_TRUE(scene.cluster.run_until([this] { return written == 1; }, 30s));
    const auto in_sync = [this] {
      return topic("orders")->partition(PartitionIndex(0))->isr.size() == 3;
    };
    ASSERT_TRUE(scene.cluster.run_until(in_sync, 30s));
  }

  /// Runs one transaction, which ends at the test's signal, and then a second.
  runtime::Task<> work(world::Process& process) {
    client::Admin admin(process.shard(), process.network(), options);
    std::vector<client::NewTopic> topics(1);
    topics[0].name = "orders";
    topics[0].partitions = 3;
    topics[0].replication_factor = 3;
    const auto created = co_await admin.create_topics(std::move(topics));
    co_await admin.stop();
    EXPECT_TRUE(created && created->at(0).error == ErrorCode::none);
    EXPECT_EQ(co_await client->take_over(), Verdict::done);
    for (int round = 1; round <= 2; ++round) {
      std::vector<TransactionalBatch> batches;
      for (int i = 0; i < 3; ++i) batches.push_back({{"orders", PartitionIndex(i)}, {"value"}});
      EXPECT_EQ(co_await client->write(batches), Verdict::done);
      written = round;
      while (!may_end) co_await process.clock().sleep_for(1ms);
      EXPECT_EQ((co_await client->end(machine::Outcome::commit)).verdict, Verdict::done);
    }
  }

  const metadata::Topic* topic(std::string_view name) const {
    return scene.cluster.newest_image()->topic(name);
  }
  int leader_of(std::string_view name, int index) const {
    return topic(name)->partition(PartitionIndex(index))->leader.value();
  }
  Offset committed_states() {
    const int coordinator = leader_of(coordinator::transactions_topic, 0);
    return scene.cluster.node(coordinator)
        .partitions()
        ->find(coordinator::transactions_topic, PartitionIndex(0))
        ->high_watermark();
  }

  Scene scene{140, three, {{"transaction.state.log.num.partitions", "1"}}};
  client::ClientOptions options;
  std::shared_ptr<TransactionalClient> client;
  int written = 0;
  bool may_end = false;
};

TEST_F(Transactions, do_not_wait_for_a_leader_that_fell_silent_before_its_marker) {
  const int coordinator = leader_of(coordinator::transactions_topic, 0);
  int victim = leader_of("orders", 0);
  if (victim == coordinator) victim = leader_of("orders", 1);
  ASSERT_NE(victim, coordinator);
  const Offset before = committed_states();
  may_end = true;
  ASSERT_TRUE(scene.cluster.run_until([&] { return committed_states() > before; }, 5s));
  scene.world.pause(QuorumCluster::host(victim));
  EXPECT_TRUE(scene.cluster.run_until([this] { return written == 2; }, 8s));
}

}  // namespace transaction_test
}  // namespace cairn::simulation
