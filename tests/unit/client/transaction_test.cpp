// SPDX-License-Identifier: Apache-2.0
// Tests the allowed state transitions, and the remedy for each broker error.
#include "src/client/producer/transaction.hpp"

#include <gtest/gtest.h>

namespace cairn::client {
namespace transaction_test {

using enum ErrorCode;
using Step = TransactionStep;
using Version = TransactionVersion;
using State = Transaction::State;
using End = Transaction::End;

constexpr Identity first{ProducerId(7), ProducerEpoch(0)};
constexpr Identity second{ProducerId(7), ProducerEpoch(1)};
const TopicPartition place{"t", PartitionIndex(0)};

Transaction open(Version version) {
  Transaction transaction;
  transaction.own(first, version);
  EXPECT_TRUE(transaction.begin());
  return transaction;
}

TEST(Transaction, an_error_says_whether_to_try_again_to_abort_or_to_give_up) {
  struct Row {
    ErrorCode code;
    Step step;
    Remedy v1, v2;
  };
  using enum Remedy;
  const Row rows[] = {
      {not_coordinator, Step::commit, retry, retry},
      {concurrent_transactions, Step::init, retry, retry},
      {concurrent_transactions, Step::produce, retry, retry},
      {network_exception, Step::commit, retry, retry},
      {unknown_server_error, Step::commit, retry, retry},
      {transaction_abortable, Step::produce, Remedy::abort, Remedy::abort},
      {transaction_abortable, Step::abort, give_up, give_up},  // KAFKA-19250
      {topic_authorization_failed, Step::add, Remedy::abort, Remedy::abort},
      {illegal_generation, Step::offsets, Remedy::abort, Remedy::abort},
      {invalid_producer_epoch, Step::produce, Remedy::abort, Remedy::abort},
      {invalid_producer_epoch, Step::offsets, give_up, Remedy::abort},
      {producer_fenced, Step::commit, give_up, Remedy::abort},
      {invalid_txn_state, Step::commit, give_up, Remedy::abort},  // KAFKA-20785
      {producer_fenced, Step::abort, give_up, give_up},
      {producer_fenced, Step::init, give_up, give_up},
      {invalid_producer_id_mapping, Step::commit, give_up, give_up},
      {transactional_id_authorization_failed, Step::produce, give_up, give_up},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(::testing::Message() << to_string(row.code) << " to step " << int(row.step));
    EXPECT_EQ(remedy_of(row.code, row.step, Version::v1), row.v1);
    EXPECT_EQ(remedy_of(row.code, row.step, Version::v2), row.v2);
  }
}

TEST(Transaction, takes_an_old_epoch_from_a_coordinator_for_being_fenced_O11) {
  for (const Version version : {Version::v1, Version::v2}) {
    for (const Step step : {Step::init, Step::add, Step::offsets, Step::commit, Step::abort}) {
      EXPECT_EQ(remedy_of(invalid_producer_epoch, step, version),
                remedy_of(producer_fenced, step, version));
    }
  }
}

TEST(Transaction, takes_records_only_while_it_is_open) {
  Transaction transaction;
  EXPECT_EQ(code_of(transaction.accepts()), invalid_txn_state);
  transaction.own(first, Version::v2);
  EXPECT_EQ(code_of(transaction.accepts()), invalid_txn_state);
  EXPECT_EQ(code_of(transaction.end(End::commit)), invalid_txn_state);
  EXPECT_TRUE(transaction.begin());
  EXPECT_TRUE(transaction.accepts());
  EXPECT_EQ(code_of(transaction.begin()), invalid_txn_state);
  EXPECT_TRUE(transaction.end(End::commit));
  EXPECT_EQ(code_of(transaction.accepts()), invalid_txn_state);
  EXPECT_TRUE(transaction.sends()) << "what was accepted before";
}

TEST(Transaction, a_commit_without_a_response_is_followed_by_nothing_else) {
  auto transaction = open(Version::v2);
  transaction.touch();
  EXPECT_TRUE(transaction.end(End::commit));
  transaction.failed({request_timed_out}, Step::commit);
  EXPECT_EQ(transaction.remedy(), Remedy::retry);
  EXPECT_EQ(code_of(transaction.begin()), invalid_txn_state);
  EXPECT_EQ(code_of(transaction.end(End::abort)), invalid_txn_state);
  EXPECT_TRUE(transaction.end(End::commit));
  transaction.ended(second, Version::v2);
  EXPECT_TRUE(transaction.begin());
}

TEST(Transaction, what_failed_is_only_aborted) {
  auto transaction = open(Version::v2);
  transaction.touch();
  transaction.failed({request_timed_out}, Step::produce);  // retries were exhausted
  EXPECT_EQ(transaction.remedy(), Remedy::abort);
  EXPECT_FALSE(transaction.sends());
  EXPECT_EQ(code_of(transaction.end(End::commit)), request_timed_out);
  EXPECT_EQ(code_of(transaction.begin()), request_timed_out);
  EXPECT_TRUE(transaction.end(End::abort));
  transaction.ended(second, Version::v2);
  EXPECT_EQ(transaction.remedy(), Remedy::retry);
  EXPECT_TRUE(transaction.begin());
}

TEST(Transaction, a_producer_that_was_fenced_stays_so) {
  auto transaction = open(Version::v2);
  transaction.failed({illegal_generation}, Step::offsets);
  EXPECT_TRUE(transaction.end(End::abort));
  transaction.failed({producer_fenced}, Step::abort);
  EXPECT_EQ(transaction.remedy(), Remedy::give_up);
  EXPECT_EQ(code_of(transaction.begin()), producer_fenced);
  EXPECT_EQ(code_of(transaction.end(End::abort)), producer_fenced);
}

TEST(Transaction, adds_partitions_at_the_coordinator_only_in_version_1) {
  auto newer = open(Version::v2);
  EXPECT_FALSE(newer.must_add(place));
  auto older = open(Version::v1);
  EXPECT_TRUE(older.must_add(place));
  EXPECT_EQ(older.to_add(), std::set{place});
  older.added({place});
  EXPECT_FALSE(older.must_add(place));
  EXPECT_TRUE(older.to_add().empty());
}

TEST(Transaction, has_no_end_if_nothing_was_tried) {
  auto transaction = open(Version::v2);
  EXPECT_TRUE(transaction.end(End::commit));
  EXPECT_FALSE(transaction.needs_end_request());  // KAFKA-18401
  transaction.ended(first, Version::v2);
  EXPECT_TRUE(transaction.begin());
  transaction.touch();
  EXPECT_TRUE(transaction.needs_end_request());
}

/// Version 1 cannot distinguish a delayed request from one of the next transaction.
TEST(Transaction, gets_a_new_epoch_in_version_1_where_an_old_request_may_come_late) {
  const auto after = [](End how, bool doubled, Version next) {
    auto transaction = open(Version::v1);
    transaction.touch();
    EXPECT_TRUE(transaction.end(how));
    if (doubled) transaction.note_end_without_response();
    transaction.ended(first, next);
    return transaction.state();
  };
  EXPECT_EQ(after(End::commit, false, Version::v1), State::idle);
  EXPECT_EQ(after(End::commit, true, Version::v1), State::unowned);
  EXPECT_EQ(after(End::abort, false, Version::v1), State::unowned);
  EXPECT_EQ(after(End::commit, false, Version::v2), State::unowned) << "KAFKA-18227";
}

TEST(Transaction, an_abort_in_version_1_may_find_nothing) {
  auto transaction = open(Version::v1);
  transaction.touch();
  transaction.failed({topic_authorization_failed}, Step::add);
  EXPECT_TRUE(transaction.end(End::abort));
  EXPECT_TRUE(transaction.had_nothing_to_abort(invalid_txn_state));
  EXPECT_FALSE(transaction.had_nothing_to_abort(producer_fenced));
  transaction.join();
  EXPECT_FALSE(transaction.had_nothing_to_abort(invalid_txn_state));
}

}  // namespace transaction_test
}  // namespace cairn::client
