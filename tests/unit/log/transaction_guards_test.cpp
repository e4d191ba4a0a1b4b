// SPDX-License-Identifier: Apache-2.0
// How a log keeps out data of transactions that have ended or never began (KIP-890). Names that end
// in a letter and a number are known bugs of Kafka and others.
#include <gtest/gtest.h>

#include <cairn/log/producer_state.hpp>

namespace cairn::log {
namespace {

using record::EpochRule;

constexpr ProducerId producer(7);

class GuardedLog : public ::testing::Test {
 protected:
  using Guard = std::optional<TransactionGuard>;

  /// Nothing: the transaction is open. REQUIRES: the epoch is not fenced.
  Guard begin(int epoch, std::int32_t sequence = 0) {
    const auto guard = state_.begin_transaction(
        {.producer = producer, .epoch = epoch_of(epoch), .sequence = sequence, .rule = rule_},
        ++now_);
    EXPECT_TRUE(guard.has_value());
    return guard.value_or(std::nullopt);
  }
  ErrorCode write(int epoch, Guard guard, std::int32_t sequence = 0) {
    record::BatchBuilder builder({.base_offset = end_,
                                  .producer_id = producer,
                                  .producer_epoch = epoch_of(epoch),
                                  .base_sequence = sequence,
                                  .transactional = true});
    builder.append(1, {}, as_bytes("v"));
    return append(builder.build(), {.guarded = true, .guard = guard});
  }
  ErrorCode end(int epoch, std::int32_t coordinator_epoch = 0) {
    return append(record::build_marker_batch({record::ControlType::commit, coordinator_epoch},
                                             producer, epoch_of(epoch), 1, end_),
                  {.origin = record::Origin::coordinator, .rule = rule_});
  }
  bool is_open() const { return state_.entry(producer)->transaction_first_offset.has_value(); }
  void expire_after(std::int64_t milliseconds) { state_.expire(now_ + milliseconds); }
  static ProducerEpoch epoch_of(int epoch) {
    return ProducerEpoch(static_cast<std::int16_t>(epoch));
  }

  EpochRule rule_ = EpochRule::raised;

 private:
  ErrorCode append(const Bytes& bytes, const Admission& admission) {
    const auto batch = record::BatchView::parse(bytes).value();
    const auto checked = state_.check(batch, admission);
    if (!checked) return checked.error().code;
    if (*checked) return ErrorCode::duplicate_sequence_number;
    state_.apply(batch);
    ++end_;
    return ErrorCode::none;
  }

  ProducerState state_;
  Offset end_{0};
  std::int64_t now_ = 0;
};

TEST_F(GuardedLog, takes_the_first_batch_with_its_guard_and_the_next_without) {
  const Guard guard = begin(0);
  ASSERT_TRUE(guard);
  EXPECT_EQ(write(0, std::nullopt), ErrorCode::invalid_txn_state);
  EXPECT_EQ(write(0, guard), ErrorCode::none);
  EXPECT_FALSE(begin(0)) << "nobody need be asked";
  EXPECT_EQ(write(0, std::nullopt, 1), ErrorCode::none);
}

TEST_F(GuardedLog, keeps_a_guard_for_as_long_as_an_idle_producer) {
  const std::int64_t expiration_ms = ProducerStateOptions().expiration_ms;
  const Guard expired = begin(0);
  expire_after(expiration_ms + 1);
  EXPECT_EQ(write(0, expired), ErrorCode::invalid_txn_state);
  const Guard kept = begin(0);
  expire_after(expiration_ms);
  EXPECT_EQ(write(0, kept), ErrorCode::none);
}

TEST_F(GuardedLog, takes_no_batch_with_the_guard_of_another_epoch) {
  EXPECT_EQ(write(1, begin(0)), ErrorCode::invalid_txn_state);
}

// [KAFKA-12671]
TEST_F(GuardedLog, takes_nothing_behind_the_end_of_the_transaction_V1) {
  write(0, begin(0));
  EXPECT_EQ(end(1), ErrorCode::none);
  EXPECT_EQ(write(0, std::nullopt, 1), ErrorCode::invalid_producer_epoch);
  EXPECT_FALSE(is_open());
}

// [KAFKA-14884]
TEST_F(GuardedLog, ignores_the_verification_of_a_transaction_that_has_ended_meanwhile_V2) {
  rule_ = EpochRule::kept;
  const Guard stale = begin(0);
  end(0);
  EXPECT_EQ(write(0, stale), ErrorCode::invalid_txn_state);
  const Guard fresh = begin(0);
  EXPECT_NE(fresh, stale);
  EXPECT_EQ(write(0, stale), ErrorCode::invalid_txn_state);
  EXPECT_EQ(write(0, fresh), ErrorCode::none);
}

// [KAFKA-18575]
TEST_F(GuardedLog, lets_a_transaction_begin_while_the_marker_of_the_last_one_comes_V3) {
  write(0, begin(0));
  const Guard next = begin(1);
  EXPECT_EQ(end(1), ErrorCode::none);
  EXPECT_EQ(write(1, next), ErrorCode::none);
}

// [KAFKA-14904]
TEST_F(GuardedLog, lets_no_batch_overtake_the_first_one_V7) {
  rule_ = EpochRule::kept;
  const Guard guard = begin(0, 5);
  begin(0, 6);
  EXPECT_EQ(write(0, guard, 6), ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(write(0, guard, 5), ErrorCode::none);
  EXPECT_EQ(write(0, std::nullopt, 6), ErrorCode::none);
}

TEST_F(GuardedLog, wants_sequence_0_first_where_each_transaction_has_its_epoch) {
  const Guard guard = begin(3, 4);
  EXPECT_EQ(write(3, guard, 4), ErrorCode::out_of_order_sequence_number);
  rule_ = EpochRule::kept;
  EXPECT_EQ(write(4, begin(4, 4), 4), ErrorCode::none) << "an older client may have begun before";
}

// [KAFKA-19999]
TEST_F(GuardedLog, takes_a_marker_that_comes_twice_M1) {
  write(0, begin(0));
  EXPECT_EQ(end(1), ErrorCode::none);
  EXPECT_EQ(end(1), ErrorCode::none) << "its coordinator has not heard of the first";
  write(1, begin(1));
  EXPECT_EQ(end(1), ErrorCode::invalid_producer_epoch) << "that is the next transaction's epoch";
  EXPECT_TRUE(is_open());
}

TEST_F(GuardedLog, takes_the_marker_of_the_last_epoch_of_all) {
  write(32767, begin(32767));
  EXPECT_EQ(end(32767), ErrorCode::none);
}

// [KAFKA-9144]
TEST_F(GuardedLog, takes_no_marker_of_an_older_coordinator_M7_M11) {
  write(0, begin(0));
  EXPECT_EQ(end(1, 5), ErrorCode::none);
  EXPECT_EQ(end(2, 4), ErrorCode::transaction_coordinator_fenced);
}

// [Redpanda 3232]
TEST_F(GuardedLog, closes_an_older_transaction_with_a_marker_of_a_later_epoch_M9) {
  write(0, begin(0));
  EXPECT_EQ(end(4), ErrorCode::none);
  EXPECT_FALSE(is_open());
  EXPECT_EQ(write(3, std::nullopt), ErrorCode::invalid_producer_epoch);
}

// [KAFKA-19690]
TEST_F(GuardedLog, names_the_epoch_before_the_guard_C6) {
  write(0, begin(0));
  end(1);
  EXPECT_EQ(write(0, TransactionGuard(99)), ErrorCode::invalid_producer_epoch);
}

}  // namespace
}  // namespace cairn::log
