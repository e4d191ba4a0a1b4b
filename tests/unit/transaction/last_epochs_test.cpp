// SPDX-License-Identifier: Apache-2.0
// Epoch exhaustion: 32766 is the last epoch that a client gets. Names that end in C and a number
// are known bugs of Kafka.
#include "world.hpp"

namespace cairn::transaction::testing {
namespace {

using enum ErrorCode;

Producer in_epoch(Producer producer, int epoch) {
  producer.epoch = ProducerEpoch(static_cast<std::int16_t>(epoch));
  return producer;
}

class LastEpochs : public ::testing::Test {
 protected:
  /// An owner with this epoch, in the state that a request of its leaves.
  Producer owner_at(int epoch) {
    Transaction stored{.producer = {ProducerId(5), ProducerEpoch(static_cast<std::int16_t>(epoch))},
                       .timeout = 60s};
    machine::Writes batch;
    batch.records.push_back(to_record(id, stored, 2));
    world.log.push_back(batch);
    world.log_end = Offset(1);
    world.crash();
    return stored.producer;
  }
  World world;
};

TEST_F(LastEpochs, InitProducerId_gives_a_new_id_and_repeats_its_response_C12) {
  const Producer last = owner_at(32766);
  const Producer fresh = world.take_over(last).producer;
  EXPECT_EQ(fresh, (Producer{ProducerId(100), ProducerEpoch(0)}));
  EXPECT_EQ(world.take_over(last).producer, fresh);
  EXPECT_EQ(world.add(fresh), none);
  owner_at(32765);
}

TEST_F(LastEpochs, EndTxn_gives_a_new_id_for_the_next_transaction_C11_C14) {
  const Producer last = owner_at(32766);
  world.add(last);
  const Producer fresh = world.end(last, Outcome::commit).producer;
  EXPECT_EQ(fresh, (Producer{ProducerId(100), ProducerEpoch(0)}));
  EXPECT_EQ(world.decided.at(0).marker.producer, in_epoch(last, 32767));
  EXPECT_TRUE(world.waits(world.submit(AddPartitions{fresh, {t0}, EpochRule::raised})));
  world.crash();
  EXPECT_EQ(world.end(last, Outcome::commit).producer, fresh);
  world.mark_all();
  EXPECT_EQ(world.stored(), fresh);
  EXPECT_EQ(world.end(last, Outcome::commit).producer, fresh);
  EXPECT_EQ(world.add(fresh), none);
}

TEST_F(LastEpochs, a_transaction_that_runs_out_of_time_leaves_a_way_on_C10) {
  const Producer last = owner_at(32766);
  world.add(last);
  world.advance(60s);
  EXPECT_EQ(world.decided.at(0).marker.producer, in_epoch(last, 32767));
  world.mark_all();
  const Granted fresh = world.end(last, Outcome::abort);
  EXPECT_EQ(fresh.producer, (Producer{ProducerId(100), ProducerEpoch(0)}));
  EXPECT_EQ(world.end(last, Outcome::abort).producer, fresh.producer);
  EXPECT_EQ(world.add(fresh.producer), none);
}

TEST_F(LastEpochs, a_new_owner_of_an_open_transaction_gets_a_new_id_C9) {
  world.add(owner_at(32766));
  const RequestId owner = world.submit(InitProducerId{.timeout = 60s});
  world.mark_all();
  EXPECT_TRUE(std::holds_alternative<NeedsProducerId>(world.replies.at(owner)));
  EXPECT_EQ(world.take_over().producer, (Producer{ProducerId(100), ProducerEpoch(0)}));
}

TEST_F(LastEpochs, a_producer_that_goes_on_in_mid_transaction_gets_a_new_id) {
  for (const int epoch : {32765, 32766}) {
    const Producer producer = owner_at(epoch);
    world.add(producer);
    const RequestId owner = world.submit(InitProducerId{.timeout = 60s, .known = producer});
    world.mark_all();
    if (epoch == 32765) {  // the abort marker's epoch is the last that a client gets
      EXPECT_EQ(world.reply_to<Granted>(owner).producer, in_epoch(producer, 32766));
      continue;
    }
    const auto needs = world.reply_to<NeedsProducerId>(owner);
    const RequestId again = world.submit(
        InitProducerId{.timeout = 60s, .known = needs.known, .fresh = ProducerId(200)});
    EXPECT_EQ(world.reply_to<Granted>(again).producer,
              (Producer{ProducerId(200), ProducerEpoch(0)}));
  }
}

}  // namespace
}  // namespace cairn::transaction::testing
