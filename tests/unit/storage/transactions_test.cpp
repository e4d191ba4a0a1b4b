// SPDX-License-Identifier: Apache-2.0
// What a log tells readers of committed data: which transactions were aborted, and below which
// offset all are decided (I8); also after it was cut, trimmed, or lost its power.
#include <cairn/storage/cleaner.hpp>

#include "stage.hpp"

namespace cairn::storage::testing {
namespace {

constexpr ProducerId writer{3};

Bytes first_of_transaction(ProducerId producer) {
  record::BatchBuilder builder({.producer_id = producer,
                                .producer_epoch = ProducerEpoch(0),
                                .base_sequence = 0,
                                .transactional = true});
  builder.append(1, std::nullopt, as_bytes("x"));
  return builder.build();
}

void abort_transaction(Stage& stage, ProducerId producer) {
  ASSERT_TRUE(stage.append(record::build_marker_batch({}, producer, ProducerEpoch(0), 5), Epoch(0),
                           record::Origin::coordinator));
}

/// An abort in a segment that is no longer written.
void write_rolled_abort(Stage& stage) {
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  abort_transaction(stage, writer);
  ASSERT_TRUE(stage.run(stage.log()->roll()));
}

std::vector<log::AbortedTransaction> aborted_in(Stage& stage) {
  auto aborted = stage.run(
      stage.log()->aborted_transactions(stage.log()->log_start(), stage.log()->log_end()));
  EXPECT_TRUE(aborted);
  return aborted ? *aborted : std::vector<log::AbortedTransaction>();
}

/// Readers of committed data get all there is.
void expect_all_decided(Stage& stage) {
  stage.log()->set_high_watermark(stage.log()->log_end());
  EXPECT_EQ(stage.log()->last_stable(), stage.log()->log_end());
}

TEST(Transactions, are_listed_in_order_of_their_first_offsets) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  ASSERT_TRUE(stage.append(first_of_transaction(ProducerId(4))));
  abort_transaction(stage, ProducerId(4));
  abort_transaction(stage, writer);
  const auto aborted = aborted_in(stage);
  ASSERT_EQ(aborted.size(), 2u);
  EXPECT_EQ(aborted.front().first_offset, Offset(0)) << "that was aborted last";
  EXPECT_EQ(aborted.back().first_offset, Offset(1));
}

TEST(Transactions, are_followed_from_their_middle_S5) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  record::BatchBuilder builder({.producer_id = writer,
                                .producer_epoch = ProducerEpoch(2),
                                .base_sequence = 40,
                                .transactional = true});
  builder.append(1, std::nullopt, as_bytes("x"));
  Bytes batches[] = {builder.build(), record::build_marker_batch({}, writer, ProducerEpoch(2), 5)};
  Offset next(0);
  for (Bytes& batch : batches) {
    record::stamp_base_offset(batch, next);
    record::stamp_leader_epoch(batch, Epoch(0));
    ASSERT_TRUE(stage.run(stage.log()->append_as_follower(batch)));
    next = stage.log()->log_end();
  }
  expect_all_decided(stage);
  EXPECT_EQ(aborted_in(stage).size(), 1u);
}

TEST(Transactions, are_listed_once_aborted_and_hold_back_what_is_undecided) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.log()->set_high_watermark(Offset(2));
  EXPECT_EQ(stage.log()->last_stable(), Offset(0));
  abort_transaction(stage, writer);
  expect_all_decided(stage);
  for (int life = 0; life < 2; ++life) {
    const auto aborted = aborted_in(stage);
    ASSERT_EQ(aborted.size(), 1u);
    EXPECT_EQ(aborted.front().producer_id, writer);
    EXPECT_EQ(aborted.front().first_offset, Offset(0));
    EXPECT_EQ(aborted.front().last_offset, Offset(2));
    stage.reopen();
  }
}

// ---- after an unclean stop ----

/// A segment that a recovery reads from the middle on, with an abort near its front.
void write_abort(Stage& stage) {
  stage.limits.scanned_whole = 1;
  stage.kill();
  stage.boot();
  stage.options.index_interval_bytes = 100;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  abort_transaction(stage, writer);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(stage.append(make_batch({.value_size = 200})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
}

TEST(Transactions, stay_aborted_whatever_a_power_loss_takes_I8) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Stage stage(seed);
    write_abort(stage);
    const Offset point = stage.log()->flushed();
    const auto spilled = stage.start(stage.log()->spill_indexes());
    stage.world().run_for(std::chrono::milliseconds(seed % 10));
    const auto rolled = stage.start(stage.log()->roll());
    stage.world().run_for(std::chrono::milliseconds(seed / 10));
    stage.crash();
    stage.boot();
    ASSERT_TRUE(stage.open(point));
    ASSERT_EQ(aborted_in(stage).size(), 1u) << "seed " << seed;
  }
}

TEST(Transactions, stay_aborted_where_no_index_was_written_yet_I8) {
  Stage stage;
  write_abort(stage);
  const Offset point = stage.log()->flushed();
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open(point));
  EXPECT_EQ(aborted_in(stage).size(), 1u);
}

TEST(Transactions, stay_aborted_though_their_index_could_not_be_read_once_I8) {
  Stage stage;
  write_rolled_abort(stage);
  stage.machine().faults().fails = [](std::string_view, const std::string& path) {
    return path.ends_with(".txnindex");
  };
  ASSERT_TRUE(stage.read(Offset(1)));
  stage.machine().faults().fails = nullptr;
  EXPECT_EQ(aborted_in(stage).size(), 1u);
}

TEST(Transactions, stay_aborted_though_a_bit_of_their_index_is_flipped_I8) {
  const std::string index = "/data/topic-0/00000000000000000000.txnindex";
  for (std::size_t byte = 0; byte < 2 * log::AbortedTransaction::encoded_size; ++byte) {
    for (const unsigned bit : {1u, 7u}) {
      Stage stage;
      ASSERT_TRUE(stage.open());
      for (const ProducerId producer : {writer, ProducerId(4)}) {
        ASSERT_TRUE(stage.append(first_of_transaction(producer)));
        abort_transaction(stage, producer);
      }
      const auto ranges = [&stage] {
        auto all = aborted_in(stage);
        for (log::AbortedTransaction& one : all) one.last_stable_offset = no_offset;
        return all;
      };
      const auto before = ranges();
      ASSERT_TRUE(stage.run(stage.log()->close()));
      stage.machine().flip_bit(index, byte, bit);
      stage.reopen();
      EXPECT_EQ(ranges(), before) << "byte " << byte << ", bit " << bit;
    }
  }
}

TEST(Transactions, stay_aborted_though_retention_got_only_to_their_index_I8) {
  Stage stage;
  write_rolled_abort(stage);
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.kill();
  stage.boot();
  const std::string index = "/data/topic-0/00000000000000000000.txnindex";
  ASSERT_TRUE(stage.run(stage.process().disk().rename(index, index + ".deleted")));
  ASSERT_TRUE(stage.open(Offset(3)));
  EXPECT_EQ(aborted_in(stage).size(), 1u);
}

// ---- where the log gets shorter ----

TEST(Transactions, that_were_decided_stay_so_when_what_follows_is_cut_off) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  abort_transaction(stage, writer);
  stage.log()->set_high_watermark(Offset(2));
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(2))));
  EXPECT_EQ(stage.log()->last_stable(), Offset(2));
}

TEST(Transactions, wait_for_their_markers_to_be_committed_when_what_follows_is_cut_off_I8) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  stage.log()->set_high_watermark(Offset(1));
  abort_transaction(stage, writer);
  ASSERT_TRUE(stage.run(stage.log()->roll()));  // its snapshot calls the transaction decided
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(2))));
  EXPECT_EQ(stage.log()->last_stable(), Offset(0));
  expect_all_decided(stage);
}

TEST(Transactions, hold_nothing_back_below_the_log_start) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  ASSERT_TRUE(stage.append(make_batch({})));
  stage.log()->set_high_watermark(Offset(2));
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(1))));
  EXPECT_EQ(stage.log()->last_stable(), Offset(1));
}

TEST(Transactions, hold_the_cleaner_back_also_below_the_log_start_L33) {
  Stage stage;
  stage.options.cleaning.compact = true;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.log()->set_high_watermark(Offset(1));
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(1))));
  const auto range = stage.run(cleaning_range_of(stage.log()));
  ASSERT_TRUE(range);
  EXPECT_EQ(range->cleanable_bytes, 0);
}

// The snapshot of the new start is lost, and an older one calls the transaction open.
TEST(Transactions, end_for_good_though_retention_takes_their_markers) {
  Stage stage;
  stage.options.deletes_by_policy = false;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(first_of_transaction(writer)));
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  abort_transaction(stage, writer);
  ASSERT_TRUE(stage.run(stage.log()->roll()));
  ASSERT_TRUE(stage.append(make_batch({})));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.kill();
  stage.machine().damage("/data/topic-0/00000000000000000002.snapshot", std::nullopt);
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(2)));
  expect_all_decided(stage);
  ASSERT_TRUE(stage.run(stage.log()->advance_log_start(Offset(2))));
  ASSERT_EQ(stage.run(stage.log()->delete_old_segments()).value(), 2u);
  stage.kill();
  stage.boot();
  ASSERT_TRUE(stage.open(Offset(2), Offset(2)));
  expect_all_decided(stage);
}

}  // namespace
}  // namespace cairn::storage::testing
