// SPDX-License-Identifier: Apache-2.0
// Offsets in transactions. Names in brackets are those of known faults of Kafka and others.
#include "transactional_world.hpp"

namespace cairn::group::testing {
namespace {

using machine::Outcome, machine::Producer;

constexpr Producer producer{ProducerId(7), ProducerEpoch(0)};
constexpr Producer other{ProducerId(8), ProducerEpoch(3)};
constexpr auto sweep_interval = 10min;

ErrorCode stable_fetch(const World& world, const std::string& topic = "t") {
  return world.fetch("g", topic, 0, {}, behind_all, Stability::stable).error_code;
}

TEST(TransactionalOffsets, count_when_the_transaction_commits) {
  TransactionalWorld world;
  world.commit("g", {.offset = 1});
  EXPECT_EQ(world.commit_in(producer, "g", {.offset = 5}), ErrorCode::none);
  EXPECT_EQ(world.offset("g"), 1);
  EXPECT_EQ(stable_fetch(world), ErrorCode::unstable_offset_commit);
  world.crash();
  EXPECT_EQ(stable_fetch(world), ErrorCode::unstable_offset_commit);
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), 5);
  EXPECT_EQ(stable_fetch(world), ErrorCode::none);
  world.crash();
  EXPECT_EQ(world.offset("g"), 5);
}

TEST(TransactionalOffsets, of_a_topic_that_is_deleted_before_the_commit_are_removed) {
  TransactionalWorld world;
  world.commit_in(producer, "g", {.offset = 5});
  world.machine.topics_deleted({{"t", {7, 7}}}, world.now);
  world.advance(1s);
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), -1);
  world.crash();
  EXPECT_EQ(world.offset("g"), -1);
}

TEST(TransactionalOffsets, are_gone_when_it_aborts) {
  TransactionalWorld world;
  world.commit("g", {.offset = 1});
  world.commit_in(producer, "g", {.offset = 5});
  world.end_transaction(producer, Outcome::abort);
  EXPECT_EQ(world.offset("g"), 1);
  EXPECT_EQ(stable_fetch(world), ErrorCode::none);
}

TEST(TransactionalOffsets, of_two_producers_end_apart) {
  TransactionalWorld world;
  world.commit_in(producer, "g", {.offset = 5});
  world.commit_in(other, "g", {.topic = "u", .offset = 6});
  world.end_transaction(other, Outcome::commit);
  EXPECT_EQ(world.offset("g", "u"), 6);
  EXPECT_EQ(stable_fetch(world, "u"), ErrorCode::none);
  EXPECT_EQ(stable_fetch(world), ErrorCode::unstable_offset_commit);
}

// [KAFKA-5247, KAFKA-14505]
TEST(TransactionalOffsets, lose_against_a_plain_commit_behind_them_O2) {
  TransactionalWorld world;
  world.commit_in(producer, "g", {.offset = 5});
  world.commit("g", {.offset = 9});
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), 9);
  world.crash();
  EXPECT_EQ(world.offset("g"), 9);
}

// [KAFKA-19163]
TEST(TransactionalOffsets, keep_their_group_O3) {
  TransactionalWorld world({.offsets_retention = 1h});
  world.commit_in(producer, "g", {.offset = 5});
  world.advance(2h);
  EXPECT_EQ(world.state("g"), "Empty");
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), 5);
}

// [KAFKA-19164]
TEST(TransactionalOffsets, do_not_come_back_once_they_were_deleted_O4) {
  TransactionalWorld world;
  world.commit_in(producer, "g", {.offset = 5});
  EXPECT_EQ(world.delete_offset("g", "t", 0), ErrorCode::none);
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), -1);
  world.commit_in(producer, "g", {.offset = 6});
  EXPECT_EQ(world.delete_group("g"), ErrorCode::none);
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), -1);
}

TEST(TransactionalOffsets, are_listed_when_all_offsets_are_requested_O5) {
  TransactionalWorld world;
  world.commit("g", {.topic = "u", .offset = 1});
  world.commit_in(producer, "g", {.offset = 5});
  protocol::OffsetFetchRequest::OffsetFetchRequestGroup all;
  all.group_id = "g";
  all.topics.reset();
  const auto fetched = world.machine.fetch_offsets(all, behind_all, Stability::stable);
  ASSERT_EQ(fetched.topics.size(), 2);
  for (const auto& topic : fetched.topics) {
    const bool pends = topic.name == "t";
    EXPECT_EQ(topic.partitions.at(0).error_code,
              pends ? ErrorCode::unstable_offset_commit : ErrorCode::none);
  }
}

// [Redpanda 31483]
TEST(TransactionalOffsets, hold_off_the_expiry_of_what_they_replace_O6) {
  TransactionalWorld world({.offsets_retention = 1h});
  world.commit("g", {.offset = 1});
  world.commit_in(producer, "g", {.offset = 5});
  world.advance(2h);
  EXPECT_EQ(world.offset("g"), 1);
  world.end_transaction(producer, Outcome::abort);
  world.advance(sweep_interval);
  EXPECT_EQ(world.offset("g"), -1);
}

// [Redpanda 6423, 5543]
TEST(TransactionalOffsets, are_taken_and_settled_while_the_group_rebalances_O8) {
  TransactionalWorld world;
  const auto member = world.stable_group("g");
  world.join_fully("g", {.client_id = "b"});
  EXPECT_EQ(world.state("g"), "PreparingRebalance");
  EXPECT_EQ(world.commit_in(producer, "g", {.member = member, .generation = 1, .offset = 5}),
            ErrorCode::none);
  world.end_transaction(producer, Outcome::commit);
  EXPECT_EQ(world.offset("g"), 5);
}

TEST(TransactionalOffsets, need_the_generation_and_member_only_where_some_are_named) {
  TransactionalWorld world;
  const auto member = world.stable_group("g");
  EXPECT_EQ(world.commit_in(producer, "g", {.offset = 5}), ErrorCode::none);
  EXPECT_EQ(world.commit_in(producer, "g", {.member = member, .generation = 0, .version = 5}),
            ErrorCode::illegal_generation);
  EXPECT_EQ(world.commit_in(producer, "g", {.member = "stranger", .generation = 1, .version = 5}),
            ErrorCode::unknown_member_id);
  EXPECT_EQ(world.commit_in(producer, "h", {.member = "m", .generation = 1, .version = 5}),
            ErrorCode::illegal_generation);
  EXPECT_EQ(world.commit_in(producer, "h", {.member = "m", .generation = 1, .version = 6}),
            ErrorCode::group_id_not_found);
}

TEST(TransactionalOffsets, have_metadata_of_limited_length) {
  TransactionalWorld world({.offset_metadata_max_bytes = 2});
  EXPECT_EQ(world.commit_in(producer, "g", {.metadata = "abc"}),
            ErrorCode::offset_metadata_too_large);
  EXPECT_EQ(stable_fetch(world), ErrorCode::none);
}

}  // namespace
}  // namespace cairn::group::testing
