// SPDX-License-Identifier: Apache-2.0
// A transaction coordinator's responses in each state. Names that end in C and a number are known
// bugs of Kafka and others.
#include "world.hpp"

namespace cairn::transaction::testing {
namespace {

using enum ErrorCode;
constexpr Outcome commit = Outcome::commit, abort = Outcome::abort;

Producer at(Producer producer, int epoch) {
  producer.epoch = ProducerEpoch(static_cast<std::int16_t>(epoch));
  return producer;
}

TEST(TransactionMachine, commits_and_writes_markers_once_the_decision_is_committed) {
  World world;
  const Producer producer = world.open();
  world.holds_commits = true;
  const RequestId end = world.submit(End{producer, commit, EpochRule::raised, {}});
  EXPECT_TRUE(world.waits(end));
  EXPECT_TRUE(world.decided.empty()) << "another coordinator could still decide otherwise";
  world.commit_all();
  EXPECT_EQ(world.reply_to<Granted>(end).producer, at(producer, 1));
  ASSERT_EQ(world.decided.size(), 1);
  EXPECT_EQ(world.decided[0].partitions, (Partitions{t0, t1}));
  EXPECT_EQ(
      world.decided[0].marker,
      (machine::Marker{.producer = at(producer, 1), .outcome = commit, .rule = EpochRule::raised}));
  world.holds_commits = false;
  world.mark_all();
  EXPECT_EQ(world.state(), State::complete_commit);
}

TEST(TransactionMachine, sends_no_marker_for_a_decision_above_the_high_watermark) {
  World world;
  const Producer producer = world.open();
  world.holds_commits = true;
  world.submit(End{producer, commit, EpochRule::raised, {}});
  EXPECT_TRUE(world.machine.committed(world.log_end - 1, world.now).empty());
  EXPECT_EQ(world.machine.committed(world.log_end, world.now).size(), 1);
}

TEST(TransactionMachine, keeps_the_epoch_of_older_clients) {
  World world;
  world.rule = EpochRule::kept;
  const Producer producer = world.open();
  EXPECT_EQ(world.end(producer, commit).error, none);
  EXPECT_EQ(world.decided.at(0).marker.producer, producer);
  world.mark_all();
  EXPECT_EQ(world.add(producer), none) << "the next transaction";
}

TEST(TransactionMachine, completes_when_the_last_partition_has_its_marker_C25) {
  World world;
  world.end(world.open(), commit);
  const Decided one = world.decided.at(0);
  const auto mark = [&](const TopicPartition& partition) {
    return world.machine.marked(id, one.decided_at, {partition}, world.now);
  };
  EXPECT_FALSE(mark(t0).any());
  EXPECT_FALSE(mark(t0).any()) << "a second answer counts for nothing";
  EXPECT_TRUE(mark(t1).any());
}

// [KAFKA-10080, KAFKA-16352]
TEST(TransactionMachine, takes_no_marker_of_an_earlier_transaction_for_this_one_C24_C26) {
  World world;
  world.end(world.open(), commit);
  const Decided first = world.decided.at(0);
  world.mark_all();
  const Producer next = world.stored();
  world.add(next);
  world.end(next, commit);
  EXPECT_FALSE(world.machine.marked(id, first.decided_at, {t0, t1}, world.now).any());
  EXPECT_EQ(world.state(), State::prepare_commit);
}

TEST(TransactionMachine, lets_the_next_transaction_wait_for_the_markers) {
  World world;
  const Producer next = world.end(world.open(), commit).producer;
  const RequestId add = world.submit(AddPartitions{next, {t0}, EpochRule::raised});
  EXPECT_TRUE(world.waits(add));
  world.mark_all();
  EXPECT_EQ(world.reply_to<Added>(add).error, none);
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(TransactionMachine, makes_a_waiting_client_retry_after_the_timeout) {
  World world;
  const Producer next = world.end(world.open(), commit).producer;
  const RequestId add = world.submit(AddPartitions{next, {t0}, EpochRule::raised}, 1s);
  const RequestId owner = world.submit(InitProducerId{.timeout = 60s}, 2s);
  world.advance(1s);
  EXPECT_EQ(world.reply_to<Added>(add).error, concurrent_transactions);
  EXPECT_TRUE(world.waits(owner));
  world.advance(1s);
  EXPECT_EQ(world.reply_to<Granted>(owner).error, concurrent_transactions);
}

TEST(TransactionMachine, responds_to_a_repeated_end_as_to_the_first_C33) {
  World world;
  const Producer producer = world.open();
  const Granted first = world.end(producer, commit);
  EXPECT_EQ(world.end(producer, commit).producer, first.producer);
  EXPECT_EQ(world.end(producer, abort).error, invalid_txn_state);
  world.mark_all();
  EXPECT_EQ(world.end(producer, commit).producer, first.producer);
  EXPECT_EQ(world.end(producer, abort).error, invalid_txn_state);
}

// [KAFKA-17754, KAFKA-14402]
TEST(TransactionMachine, refuses_late_requests_of_an_earlier_transaction_C1_C2_C3) {
  World world;
  const Producer producer = world.open();
  world.end(producer, commit);
  world.mark_all();
  const Producer next = world.stored();
  EXPECT_EQ(world.add(producer), producer_fenced) << "late";
  EXPECT_EQ(world.add(next), none);
  EXPECT_EQ(world.end(producer, commit).error, producer_fenced);
  EXPECT_EQ(world.end(producer, abort).error, producer_fenced);
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(TransactionMachine, ends_nothing_that_was_not_begun) {
  World world;
  const Producer producer = world.take_over().producer;
  EXPECT_EQ(world.end(producer, commit).error, invalid_txn_state);
  EXPECT_EQ(world.end(producer, abort).producer, at(producer, 1));
  EXPECT_EQ(world.end(producer, abort).producer, at(producer, 1)) << "a repeat";
  EXPECT_TRUE(world.decided.empty());
  World older;
  older.rule = EpochRule::kept;
  const Producer old = older.take_over().producer;
  EXPECT_EQ(older.end(old, commit).error, invalid_txn_state);
  EXPECT_EQ(older.end(old, abort).error, invalid_txn_state);
}

// A client whose first Produce failed aborts while the markers of the transaction before are
// written.
TEST(TransactionMachine, lets_an_abort_of_the_next_transaction_wait_for_the_markers) {
  World world;
  const Producer next = world.end(world.open(), commit).producer;
  const RequestId end = world.submit(End{next, abort, EpochRule::raised, {}});
  EXPECT_TRUE(world.waits(end));
  world.mark_all();
  EXPECT_EQ(world.reply_to<Granted>(end).producer, at(next, 2));
}

TEST(TransactionMachine, rejects_another_producer_id_or_epoch_C7_C37) {
  World world;
  EXPECT_EQ(world.add({ProducerId(1), ProducerEpoch(0)}), invalid_producer_id_mapping);
  EXPECT_EQ(world.add({}), invalid_producer_id_mapping);
  EXPECT_EQ(world.end({}, commit).error, invalid_producer_id_mapping);
  const Producer producer = world.open();
  EXPECT_EQ(world.add({ProducerId(1), ProducerEpoch(0)}), invalid_producer_id_mapping);
  EXPECT_EQ(world.add(at(producer, 1)), producer_fenced);
  EXPECT_EQ(world.end(at(producer, 1), commit).error, producer_fenced);
}

// ---- owners

TEST(TransactionMachine, fences_the_owner_before) {
  World world;
  const Producer first = world.take_over().producer;
  const Producer second = world.take_over().producer;
  EXPECT_EQ(second, at(first, 1));
  EXPECT_EQ(world.add(first), producer_fenced);
  EXPECT_EQ(world.add(second), none);
}

// [one request where Kafka needs three]
TEST(TransactionMachine, gives_an_id_to_its_new_owner_once_the_old_transaction_has_ended_C16) {
  World world;
  const Producer old = world.open();
  const RequestId owner = world.submit(InitProducerId{.timeout = 60s});
  EXPECT_TRUE(world.waits(owner));
  EXPECT_EQ(world.state(), State::prepare_abort);
  // The old owner aborts too and begins a new transaction, which is served after the new owner.
  const Producer again = world.end(old, abort).producer;
  const RequestId add = world.submit(AddPartitions{again, {t0}, EpochRule::raised});
  world.mark_all();
  EXPECT_EQ(world.reply_to<Granted>(owner).producer, at(old, 2));
  EXPECT_EQ(world.reply_to<Added>(add).error, producer_fenced);
}

TEST(TransactionMachine, lets_a_producer_go_on_with_the_next_epoch) {
  World world;
  const Producer producer = world.take_over().producer;
  const Granted next = world.take_over(producer);
  EXPECT_EQ(next.producer, at(producer, 1));
  EXPECT_EQ(world.take_over(producer).producer, next.producer) << "the answer was lost";
  EXPECT_EQ(world.take_over(next.producer).producer, at(producer, 2));
  EXPECT_EQ(world.take_over(producer).error, producer_fenced);
}

// [KAFKA-20357]
TEST(TransactionMachine, responds_to_a_repeated_request_after_a_failover_C13) {
  World world;
  const Producer producer = world.take_over().producer;
  const Granted next = world.take_over(producer);
  world.crash();
  EXPECT_EQ(world.take_over(producer).producer, next.producer);
}

TEST(TransactionMachine, protects_a_transaction_from_fenced_producers_C15) {
  World world;
  const Producer old = world.take_over().producer;
  world.take_over();
  const Producer owner = world.take_over().producer;
  world.add(owner);
  EXPECT_EQ(world.take_over(old).error, producer_fenced);
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(TransactionMachine, keeps_a_transaction_from_a_late_copy_of_its_owners_first_request) {
  World world;
  const Producer before = world.take_over().producer;
  const Producer owner = world.take_over(before).producer;
  world.add(owner);
  EXPECT_EQ(world.take_over(before).error, producer_fenced);
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(TransactionMachine, lets_the_owner_go_on_from_the_epoch_before_an_end_or_a_timeout) {
  for (const bool times_out : {false, true}) {
    World world;
    const Producer before = world.open();
    if (times_out) world.advance(60s);
    if (!times_out) world.end(before, Outcome::commit);
    world.mark_all();
    const Granted again = world.take_over(before);
    EXPECT_EQ(again.error, none);
    EXPECT_EQ(world.add(again.producer), none);
  }
}

// [KAFKA-9666]
TEST(TransactionMachine, burns_no_epoch_that_was_not_written_C8) {
  World world;
  const Producer producer = world.take_over().producer;
  world.refuses = true;
  for (int i = 0; i < 5; ++i) world.submit(InitProducerId{.timeout = 60s});
  world.refuses = false;
  EXPECT_EQ(world.take_over().producer, at(producer, 1));
}

// ---- time

// [KAFKA-6119]
TEST(TransactionTimeout, aborts_and_fences_what_is_left_open_C4) {
  World world;
  const Producer producer = world.open();
  world.advance(59s);
  EXPECT_EQ(world.state(), State::ongoing);
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
  EXPECT_EQ(world.decided.at(0).marker.producer, at(producer, 1));
  world.mark_all();
  EXPECT_EQ(world.add(producer), producer_fenced);
}

// [KAFKA-20785]
TEST(TransactionTimeout, lets_the_producer_abort_and_go_on_but_not_commit_C5) {
  World world;
  const Producer producer = world.open();
  world.advance(60s);
  EXPECT_EQ(world.end(producer, commit).error, producer_fenced);
  EXPECT_EQ(world.end(producer, abort).producer, at(producer, 1));
  world.mark_all();
  EXPECT_EQ(world.end(producer, commit).error, producer_fenced);
  EXPECT_EQ(world.end(producer, abort).producer, at(producer, 1));
}

TEST(TransactionTimeout, counts_from_the_first_partition_also_after_a_failover_C39) {
  World world;
  world.open();
  world.advance(50s);
  world.add(world.stored(), {{"u", PartitionIndex(0)}});
  world.crash();
  world.advance(9s);
  EXPECT_EQ(world.state(), State::ongoing);
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
}

TEST(TransactionTimeout, of_the_longest_time_never_comes) {
  World world;
  InitProducerId request{.timeout = Milliseconds(INT32_MAX), .fresh = ProducerId(1)};
  const Producer producer = world.reply_to<Granted>(world.submit(request)).producer;
  world.add(producer);
  world.advance(std::chrono::days(60));
  EXPECT_EQ(world.state(), State::ongoing);
}

TEST(TransactionTimeout, waits_for_a_log_that_refuses) {
  World world;
  world.open();
  world.refuses = true;
  world.advance(70s);
  EXPECT_EQ(world.state(), State::ongoing);
  world.refuses = false;
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
}

// ---- failover

// [kop 1412, KAFKA-9307]
TEST(TransactionFailover, sends_the_markers_of_what_was_decided_again_C28) {
  World world;
  world.end(world.open(), commit);
  world.crash();
  ASSERT_EQ(world.decided.size(), 1);
  EXPECT_EQ(world.decided[0].partitions.size(), 2);
  EXPECT_EQ(world.decided[0].marker.rule, EpochRule::raised);
  world.mark_all();
  EXPECT_EQ(world.state(), State::complete_commit);
}

TEST(TransactionFailover, waits_for_the_commit_of_a_decision_that_it_found) {
  World world;
  world.end(world.open(), commit);
  world.holds_commits = true;
  world.crash();
  EXPECT_TRUE(world.decided.empty());
  world.commit_all();
  EXPECT_EQ(world.decided.size(), 1);
}

TEST(TransactionFailover, completes_a_decision_without_partitions) {
  World world;
  Transaction stored{.producer = {ProducerId(5), ProducerEpoch(1)}, .state = State::prepare_abort};
  machine::Writes batch;
  batch.records.push_back(to_record(id, stored, 2));
  world.log.push_back(batch);
  world.log_end = Offset(1);
  world.crash();
  world.advance(0s);
  EXPECT_EQ(world.state(), State::complete_abort);
}

TEST(TransactionFailover, writes_the_end_once_the_log_takes_it_C20) {
  World world;
  const Producer next = world.end(world.open(), commit).producer;
  world.refuses = true;
  world.mark_all();
  EXPECT_EQ(world.state(), State::prepare_commit);
  world.refuses = false;
  world.advance(1s);
  EXPECT_EQ(world.state(), State::complete_commit);
  EXPECT_EQ(world.add(next), none);
}

// ---- idle IDs

TEST(TransactionExpiry, deletes_idle_ids_C35_P4) {
  World world;
  const Producer producer = world.take_over().producer;
  world.advance(std::chrono::days(7) + 1h);
  EXPECT_TRUE(world.machine.transactions().empty());
  EXPECT_EQ(world.add(producer), invalid_producer_id_mapping);
  EXPECT_NE(world.take_over(producer).producer.id, producer.id);
}

TEST(TransactionExpiry, ignores_a_wall_clock_that_is_in_doubt_CLK7) {
  World world;
  world.take_over();
  world.now.expiry_limit = world.now.wall;
  world.advance(std::chrono::days(7) + 1h);
  EXPECT_FALSE(world.machine.transactions().empty());
}

TEST(TransactionExpiry, goes_on_past_an_id_whose_first_record_was_refused_C22) {
  World world;
  world.log.emplace_back().records.push_back(to_record("idle", {.updated = 0}, 2));
  world.log_end = Offset(1);
  world.crash();
  world.refuses = true;
  world.submit(InitProducerId{.timeout = 60s, .fresh = ProducerId(1)});
  world.refuses = false;
  world.advance(2h);
  EXPECT_TRUE(world.machine.transactions().empty());
}

TEST(TransactionExpiry, lets_no_transaction_begin_behind_a_tombstone_under_way_C23) {
  World world;
  const Producer producer = world.take_over().producer;
  world.holds_commits = true;
  world.advance(std::chrono::days(7) + 1h);
  const std::size_t with_tombstone = world.log.size();
  const RequestId add = world.submit(AddPartitions{producer, {t0}, EpochRule::raised});
  world.commit_all();
  EXPECT_EQ(world.reply_to<Added>(add).error, invalid_producer_id_mapping);
  EXPECT_EQ(world.log.size(), with_tombstone);
  world.crash();
  EXPECT_TRUE(world.machine.transactions().empty());
}

// [KAFKA-13099]
TEST(TransactionExpiry, of_very_many_ids_comes_in_parts_C21) {
  World world;
  machine::Writes batch;
  for (int i = 0; i < 2'500; ++i) {
    batch.records.push_back(to_record(fmt::format("id-{}", i), {.updated = 0}, 2));
  }
  world.log = {batch};
  world.log_end = Offset(2'500);
  world.crash();
  world.advance(1h);
  EXPECT_TRUE(world.machine.transactions().empty());
  for (const machine::Writes& written : world.log) EXPECT_LE(written.records.size(), 2'500);
  EXPECT_EQ(world.log.size(), 4);
}

TEST(TransactionExpiry, never_takes_an_open_transaction) {
  World world;
  InitProducerId request{.timeout = Milliseconds(INT32_MAX), .fresh = ProducerId(1)};
  world.add(world.reply_to<Granted>(world.submit(request)).producer);
  world.advance(std::chrono::days(8));
  EXPECT_EQ(world.state(), State::ongoing);
}

// [kafkajs 302]
TEST(TransactionMachine, writes_times_that_never_go_back_C27) {
  World world;
  const Producer producer = world.take_over().producer;
  const std::int64_t before = world.machine.transactions().at(id).updated;
  world.now.wall -= 10s;
  world.add(producer);
  EXPECT_GE(world.machine.transactions().at(id).updated, before);
}

// ---- queries

TEST(TransactionMachine, verifies_what_is_part_of_the_open_transaction) {
  World world;
  const auto verify = [&](Producer producer) {
    return world.reply_to<Added>(world.submit(Verify{producer, {t0, t1}}));
  };
  EXPECT_EQ(verify({}).error, invalid_producer_id_mapping);
  const Producer producer = world.take_over().producer;
  EXPECT_EQ(verify(producer).missing.size(), 2);
  world.add(producer, {t1});
  EXPECT_EQ(verify(producer).missing, std::vector{t0});
  EXPECT_EQ(verify(at(producer, 9)).error, producer_fenced);
  const Producer next = world.end(producer, commit).producer;
  EXPECT_EQ(verify(next).error, concurrent_transactions);
}

TEST(TransactionMachine, lists_and_describes) {
  World world;
  const Producer producer = world.open();
  const auto described = world.machine.describe(id);
  EXPECT_EQ(described.transaction_state, "Ongoing");
  EXPECT_EQ(described.producer_id, producer.id.value());
  ASSERT_EQ(described.topics.size(), 1);
  EXPECT_EQ(described.topics[0].partitions, (std::vector{0, 1}));
  EXPECT_EQ(world.machine.describe("other").error_code, transactional_id_not_found);
  protocol::ListTransactionsRequest request;
  EXPECT_EQ(world.machine.list(request, world.now).size(), 1);
  request.state_filters = {"Empty"};
  EXPECT_TRUE(world.machine.list(request, world.now).empty());
  request.state_filters = {"Ongoing"};
  request.duration_filter = 5'000;
  EXPECT_TRUE(world.machine.list(request, world.now).empty());
  world.advance(6s);
  EXPECT_EQ(world.machine.list(request, world.now).size(), 1);
}

}  // namespace
}  // namespace cairn::transaction::testing
