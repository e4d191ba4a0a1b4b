// SPDX-License-Identifier: Apache-2.0
// Changes of transaction.version, rejected writes, and stored records that no release writes.
#include "world.hpp"

namespace cairn::transaction::testing::rare_states_test {

using enum ErrorCode;

void load(World& world, Record record) {
  machine::Writes batch;
  batch.records.push_back(std::move(record));
  world.log.push_back(batch);
  world.log_end = world.log_end + 1;
  world.crash();
}

TEST(TransactionVersion, applies_to_the_timeout_of_a_transaction_that_began_before_the_upgrade) {
  for (const bool upgrades : {false, true}) {
    World world({.level = 1});
    world.rule = EpochRule::kept;
    world.open();
    if (upgrades) world.machine.configure({.level = 2});
    world.advance(60s);
    EXPECT_EQ(world.decided.at(0).marker.rule, upgrades ? EpochRule::raised : EpochRule::kept);
  }
}

TEST(TransactionVersion, below_2_keeps_an_owner_from_writing_in_the_epoch_of_its_abort_marker) {
  World world({.level = 1});
  world.rule = EpochRule::kept;
  const Producer producer = world.open();
  const RequestId again = world.submit(InitProducerId{.timeout = 60s, .known = producer});
  const ProducerEpoch of_marker = world.decided.at(0).marker.producer.epoch;
  world.mark_all();
  EXPECT_GT(world.reply_to<Granted>(again).producer.epoch, of_marker);
}

TEST(LastEpoch, an_abort_without_partitions_gives_a_new_id_and_repeats_its_response) {
  World world;
  const Producer last{ProducerId(5), last_epoch_given}, fresh{ProducerId(100), ProducerEpoch(0)};
  load(world, to_record(id, {.producer = last, .timeout = 60s}, 2));
  EXPECT_EQ(world.end(last, Outcome::abort).producer, fresh);
  world.crash();
  EXPECT_EQ(world.end(last, Outcome::abort).producer, fresh);
  EXPECT_NE(world.end(last, Outcome::commit).error, none);
  EXPECT_NE(world.end({last.id, ProducerEpoch(7)}, Outcome::abort).error, none);
  EXPECT_EQ(world.add(last), invalid_producer_id_mapping);
  EXPECT_EQ(world.add(fresh), none);
}

TEST(LastEpoch, an_abort_after_a_timeout_gets_its_new_id_only_once_the_markers_are_written) {
  World world;
  const Producer last{ProducerId(5), last_epoch_given};
  load(world, to_record(id, {.producer = last, .timeout = 60s}, 2));
  ASSERT_EQ(world.add(last), none);
  world.advance(60s);
  const RequestId abort = world.submit(End{last, Outcome::abort, world.rule, ProducerId(200)});
  EXPECT_TRUE(world.waits(abort));
  world.mark_all();
  EXPECT_EQ(world.reply_to<Granted>(abort).producer.id, ProducerId(200));
}

TEST(LateMarkers, of_an_earlier_or_unknown_transaction_complete_nothing) {
  World world;
  const Producer next = world.end(world.open(), Outcome::commit).producer;
  const Offset first = world.decided.at(0).decided_at;
  world.mark_all();
  ASSERT_EQ(world.add(next, {t0, t1}), none);
  world.end(next, Outcome::abort);
  EXPECT_FALSE(world.machine.marked(id, first, {t0, t1}, world.now).any());
  EXPECT_FALSE(world.machine.marked("unknown", first, {t0, t1}, world.now).any());
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
}

TEST(RejectedWrites, of_an_expired_id_are_repeated_before_the_next_interval) {
  World world({.id_expiration = 1min, .expiry_interval = 1h});
  world.take_over();
  world.refuses = true;
  world.advance(1h);
  ASSERT_EQ(world.machine.transactions().size(), 1U);
  world.refuses = false;
  world.advance(1min);
  EXPECT_TRUE(world.machine.transactions().empty());
}

TEST(StoredRecords, of_unknown_types_and_tombstones_of_unknown_ids_change_nothing) {
  World world;
  const Producer producer = world.open();
  Record unknown = tombstone(id);
  unknown.key.at(1) = std::byte{99};
  load(world, unknown);
  load(world, tombstone("unknown"));
  EXPECT_EQ(world.stored(), producer);
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(StoredRecords, with_a_short_key_or_an_unknown_state_stop_the_load) {
  TransactionMachine loading({});
  for (const int state : {-1, 100}) {
    const Record record = to_record(id, {.state = static_cast<State>(state)}, 2);
    EXPECT_EQ(code_of(loading.apply(record.key, record.value, {})), corrupt_message);
  }
  const Record whole = to_record(id, {}, 2);
  EXPECT_FALSE(loading.apply(BytesView(whole.key).first(5), whole.value, {}));
  EXPECT_TRUE(loading.transactions().empty());
}

}  // namespace cairn::transaction::testing::rare_states_test
