// SPDX-License-Identifier: Apache-2.0
// The bytes of `__transaction_state`, as Apache Kafka 4.4.0 writes them; Kafka's partitions are
// unordered, and Cairn's are sorted.
#include <gtest/gtest.h>

#include <cairn/transaction/transaction.hpp>

namespace cairn::transaction {
namespace {

std::string hex(BytesView bytes) {
  std::string text;
  for (const std::byte byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned>(byte));
  return text;
}

Transaction sample(State state, std::int16_t epoch) {
  Transaction one{.producer = {ProducerId(5), ProducerEpoch(epoch)},
                  .timeout = Milliseconds(60'000),
                  .state = state,
                  .updated = 1'000,
                  .started = state == State::empty ? never : 900};
  if (state == State::ongoing || one.is_decided()) {
    one.partitions = {{"t", PartitionIndex(0)}, {"t", PartitionIndex(1)}};
  }
  return one;
}

TEST(TransactionRecords, are_those_of_kafka_at_level_0) {
  const Record empty = to_record("abc", sample(State::empty, 3), 0);
  EXPECT_EQ(hex(empty.key), "00000003616263");
  EXPECT_EQ(hex(*empty.value),
            "0000000000000000000500030000ea6000ffffffff00000000000003e8ffffffffffffffff");
  EXPECT_EQ(
      hex(*to_record("abc", sample(State::ongoing, 3), 0).value),
      "0000000000000000000500030000ea60010000000100017400000002000000000000000100000000000003e8"
      "0000000000000384");
}

TEST(TransactionRecords, are_those_of_kafka_from_level_1_on) {
  EXPECT_EQ(hex(*to_record("abc", sample(State::empty, 3), 2).value),
            "0001000000000000000500030000ea60000000000000000003e8ffffffffffffffff00");
  Transaction decided = sample(State::prepare_commit, 4);
  decided.previous_producer = ProducerId(5);
  decided.rule = record::EpochRule::raised;
  EXPECT_EQ(
      hex(*to_record("abc", decided, 2).value),
      "0001000000000000000500040000ea60020202740300000000000000010000000000000003e8000000000000"
      "0384020008000000000000000502020002");
  decided.producer.epoch = ProducerEpoch(32767);
  decided.next_producer = ProducerId(9);
  EXPECT_EQ(
      hex(*to_record("abc", decided, 2).value),
      "000100000000000000057fff0000ea60020202740300000000000000010000000000000003e8000000000000"
      "03840300080000000000000005010800000000000000090202"
      "0002");
}

TEST(TransactionRecords, are_read_as_they_were_written) {
  Transaction all = sample(State::prepare_abort, 32766);
  all.previous_producer = ProducerId(4);
  all.next_producer = ProducerId(9);
  all.epoch_before = ProducerEpoch(7);
  all.rule = record::EpochRule::raised;
  const Record record = to_record("abc", all, 2);
  const auto read = parse_record(record.key, *record.value);
  ASSERT_TRUE(read && *read);
  EXPECT_EQ((*read)->id, "abc");
  EXPECT_EQ((*read)->transaction, all);
  EXPECT_FALSE((*parse_record(tombstone("abc").key, std::nullopt))->transaction);
}

// [KAFKA: a downgrade to level 0 leaves ids that no request can use]
TEST(TransactionRecords, leave_out_what_level_0_has_no_room_for_C19) {
  Transaction used = sample(State::complete_commit, 4);
  used.previous_producer = ProducerId(5);
  used.epoch_before = ProducerEpoch(3);
  used.rule = record::EpochRule::raised;
  const Record record = to_record("abc", used, 0);
  const auto read = parse_record(record.key, *record.value);
  ASSERT_TRUE(read && *read && (*read)->transaction);
  EXPECT_EQ((*read)->transaction->producer, used.producer);
}

TEST(TransactionRecords, of_other_kinds_are_skipped_and_corruption_is_reported) {
  const Bytes unknown{std::byte{0}, std::byte{9}};
  EXPECT_FALSE(*parse_record(unknown, std::nullopt));
  const Record record = to_record("abc", sample(State::empty, 3), 2);
  EXPECT_EQ(code_of(parse_record(record.key, BytesView(*record.value).first(9))),
            ErrorCode::corrupt_message);
  Bytes state = *record.value;
  state[16] = std::byte{9};
  EXPECT_EQ(code_of(parse_record(record.key, state)), ErrorCode::corrupt_message);
}

}  // namespace
}  // namespace cairn::transaction
