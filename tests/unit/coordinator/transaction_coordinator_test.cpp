// SPDX-License-Identifier: Apache-2.0
// What the transaction coordinator adds to its machine, which knows no metadata.
#include <cairn/coordinator/transaction_coordinator.hpp>

#include "group_stage.hpp"

namespace cairn::coordinator {
namespace {

using namespace std::chrono_literals;
using record::EpochRule;

class TransactionCoordinatorTest : public testing::GroupStage {
 protected:
  void SetUp() override {
    const std::string state(transactions_topic);
    node.create_topic(state);
    start();
    markers.emplace(node.shard(), node.table(), *groups);
    transactions.emplace(node.shard(), *reinterpret_cast<runtime::Network*>(nowhere), node.config(),
                         *markers);
    transactions->start([]() -> runtime::Task<Result<ProducerId>> { co_return ProducerId(7); });
    transactions->apply(image());
    transactions->on_leading(node.find(state), Epoch(0));
    ASSERT_TRUE(world().run_until([&] { return transactions->is_ready_for("a"); }, 10s));
  }
  void TearDown() override {
    node.stage().run(transactions->stop());
    GroupStage::TearDown();
  }

  ErrorCode add(machine::Producer producer, const TopicPartition& partition) {
    transaction::AddPartitions request{producer, {partition}, EpochRule::raised};
    return node.stage().run(transactions->add("a", std::move(request))).error;
  }

  static machine::Marker marker_of(std::int64_t producer, std::int32_t coordinator_epoch = 0) {
    return {.producer = {ProducerId(producer), ProducerEpoch(0)},
            .coordinator_epoch = coordinator_epoch};
  }

  const TopicPartition orders{"orders", PartitionIndex(0)};
  alignas(64) std::byte nowhere[64] = {};
  std::optional<MarkerWriter> markers;
  std::optional<TransactionCoordinator> transactions;
};

// A leader can learn of a new topic before the coordinator does. The coordinator would treat the
// topic as deleted, and send it no marker.
TEST_F(TransactionCoordinatorTest, adds_no_partition_that_it_has_not_heard_of) {
  const auto owner = node.stage().run(transactions->take_over("a", {.timeout = 60s}));
  ASSERT_EQ(owner.error, ErrorCode::none);
  const TopicPartition fresh{"fresh", PartitionIndex(0)};
  EXPECT_EQ(add(owner.producer, fresh), ErrorCode::unknown_topic_or_partition);
  node.create_topic("fresh");
  transactions->apply(image());
  EXPECT_EQ(add(owner.producer, fresh), ErrorCode::none);
}

// The broker may have been replaced and elected again before it learns of either change. The other
// coordinator's markers have the epoch in between.
TEST_F(TransactionCoordinatorTest, brings_a_marker_in_the_epoch_in_which_it_leads_by_then) {
  node.create_topic("orders");
  node.apply();
  const machine::Marker marker = marker_of(7, 5);
  const Instant deadline = node.shard().clock().now() + 10s;
  ASSERT_EQ(node.stage().run(markers->write(marker, {orders}, deadline)),
            std::vector{ErrorCode::none});
  MarkerSender sender(node.shard(), *reinterpret_cast<runtime::Network*>(nowhere), node.config(),
                      *markers);
  sender.apply(image());
  std::int32_t leads_in = 4;
  bool done = false;
  sender.send(
      marker, {orders}, [&] { return std::optional(leads_in); },
      [&](const std::vector<TopicPartition>&) { done = true; });
  world().run_for(1s);
  EXPECT_FALSE(done);
  leads_in = 6;
  EXPECT_TRUE(world().run_until([&] { return done; }, 10s));
  node.stage().run(sender.stop());
}

TEST_F(TransactionCoordinatorTest, brings_a_marker_again_to_a_replica_that_was_not_ready_M4) {
  node.create_topic("orders");
  MarkerSender sender(node.shard(), *reinterpret_cast<runtime::Network*>(nowhere), node.config(),
                      *markers);
  sender.apply(image());
  bool done = false;
  sender.send(
      marker_of(7), {orders}, [] { return std::optional(0); },
      [&](const std::vector<TopicPartition>&) { done = true; });
  world().run_for(1s);
  EXPECT_FALSE(done);
  node.apply();
  EXPECT_TRUE(world().run_until([&] { return done; }, 10s));
  EXPECT_EQ(node.find("orders")->log().log_end(), Offset(1));
  node.stage().run(sender.stop());
}

TEST_F(TransactionCoordinatorTest, does_not_take_a_marker_for_done_that_the_disk_refused_M2) {
  node.create_topic("orders");
  node.apply();
  node.stage().machine().faults().fails = [](std::string_view, const std::string& path) {
    return path.contains("/orders-0");
  };
  MarkerSender sender(node.shard(), *reinterpret_cast<runtime::Network*>(nowhere), node.config(),
                      *markers);
  sender.apply(image());
  int attempts = 0;
  bool done = false;
  const auto epoch = [&] {
    ++attempts;
    return std::optional(0);
  };
  sender.send(marker_of(7), {orders}, epoch,
              [&](const std::vector<TopicPartition>&) { done = true; });
  world().run_for(5s);
  EXPECT_FALSE(done);
  EXPECT_GT(attempts, 3) << "it goes on until another broker leads";
  node.stage().run(sender.stop());
}

TEST_F(TransactionCoordinatorTest, judges_each_of_the_markers_that_share_a_write_M6) {
  node.create_topic("orders");
  node.apply();
  const Instant deadline = now() + 10s;
  ASSERT_EQ(node.stage().run(markers->write(marker_of(8, 5), {orders}, deadline)),
            std::vector{ErrorCode::none});
  std::vector<ErrorCode> errors(4, ErrorCode::unknown_server_error);
  const auto write = [](MarkerWriter& writer, machine::Marker marker, TopicPartition to,
                        Instant until, ErrorCode& error) -> runtime::Task<> {
    const std::vector<TopicPartition> all(1, to);
    error = (co_await writer.write(marker, all, until)).front();
  };
  std::vector<runtime::Task<>> writes;
  const machine::Marker each[] = {marker_of(7), marker_of(8, 4), marker_of(9), marker_of(8, 5)};
  for (std::size_t i = 0; i < errors.size(); ++i) {
    writes.push_back(write(*markers, each[i], orders, deadline, errors[i]));
  }
  node.stage().run(runtime::do_all(node.shard().context(), std::move(writes)));
  EXPECT_EQ(errors, (std::vector{ErrorCode::none, ErrorCode::transaction_coordinator_fenced,
                                 ErrorCode::none, ErrorCode::none}));
  EXPECT_EQ(node.find("orders")->log().log_end(), Offset(4));
}

}  // namespace
}  // namespace cairn::coordinator
