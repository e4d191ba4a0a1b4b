// SPDX-License-Identifier: Apache-2.0
// Consumer groups (KIP-848): committed offsets, deletion, and loading from a compacted log.
#include "consumer_world.hpp"

namespace cairn::group::testing {
namespace consumer_offsets_test {

using enum ErrorCode;
using Types = std::vector<int>;

TEST(ConsumerOffsets, accept_an_older_epoch_only_for_partitions_held_since_then) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.settle({&a});
  const std::int32_t old = a.epoch;
  world.settle({&a, &b});
  EXPECT_EQ(world.commit_as(a, old, 0), none);
  EXPECT_EQ(world.commit_as(a, old, 3), stale_member_epoch) << "it is b's now";
  EXPECT_EQ(world.commit_as(a, a.epoch + 1, 0), stale_member_epoch);
  world.leave_as(b);
  world.settle({&a});
  EXPECT_EQ(world.commit_as(a, old, 3), stale_member_epoch) << "it came back at a later epoch";
  world.crash();
  EXPECT_EQ(world.commit_as(a, old, 0), none);
}

TEST(ConsumerOffsets, in_a_transaction_fail_as_a_whole_with_the_code_of_the_version) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.settle({&a});
  const Commit commit{
      .member = "a", .generation = a.epoch, .topic_id = world.topics.topic("t")->id};
  world.settle({&a, &b});
  auto request = offsets_request<protocol::TxnOffsetCommitRequest>("g", commit);
  const auto first_error = [&](std::int16_t version) {
    const auto decision =
        world.machine.commit_in_transaction(world.next_id(), version, request, world.now);
    const auto& reply = std::get<protocol::TxnOffsetCommitResponse>(decision.answers.at(0).reply);
    return reply.topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(first_error(6), none);
  request.topics[0].partitions.push_back({.partition_index = 3});
  EXPECT_EQ(first_error(6), stale_member_epoch);
  EXPECT_EQ(first_error(5), illegal_generation);
}

TEST(ConsumerOffsets, are_set_by_administrators_only_while_the_group_is_empty) {
  ConsumerWorld world;
  Client a{"a"};
  world.beat(a);
  EXPECT_EQ(world.commit("g", {}), unknown_member_id);
  EXPECT_EQ(world.commit("g", {.member = "a", .generation = a.epoch, .version = 8}),
            unsupported_version);
  world.leave_as(a);
  EXPECT_EQ(world.commit("g", {}), none);
}

TEST(ConsumerOffsets, are_fetched_with_an_older_epoch_under_the_rule_for_commits) {
  for (const bool fast : {true, false}) {
    ConsumerWorld world(4, {.fast_rebalance = fast});
    Client a{"a"}, b{"b"};
    world.settle({&a});
    const std::int32_t old = a.epoch;
    world.settle({&a, &b});
    const auto fetch = [&](std::optional<std::string> member, std::int32_t epoch,
                           std::int32_t partition) {
      OffsetTable::AskedGroup request{
          .group_id = "g", .member_id = std::move(member), .member_epoch = epoch};
      request.topics->push_back(
          {.name = "t", .topic_id = world.topics.topic("t")->id, .partition_indexes = {partition}});
      return world.machine.fetch_offsets(request).error_code;
    };
    EXPECT_EQ(fetch("a", old, 0), fast ? none : stale_member_epoch);
    EXPECT_EQ(fetch("a", old, 3), stale_member_epoch);
    EXPECT_EQ(fetch("a", a.epoch, 3), none);
    EXPECT_EQ(fetch("x", a.epoch, 0), unknown_member_id);
    EXPECT_EQ(fetch(std::nullopt, -1, 0), none);
  }
}

TEST(ConsumerOffsets, expire_with_their_empty_group) {
  ConsumerWorld world;
  Client a{"a"};
  world.beat(a);
  world.commit_as(a, a.epoch, 0);
  world.advance(24h);
  EXPECT_EQ(world.offset("g"), 5);
  world.advance(7 * 24h);
  EXPECT_TRUE(world.machine.is_blank());
  EXPECT_TRUE(world.machine.list({}, {}).empty());
}

TEST(ConsumerRecords, are_listed_as_their_own_type_and_deleted_in_kafkas_order) {
  ConsumerWorld world;
  Client a{"a"};
  world.beat(a);
  world.commit_as(a, a.epoch, 0);
  EXPECT_EQ(world.machine.list({"stable"}, {"CONSUMER"}).at(0).protocol_type, "consumer");
  EXPECT_TRUE(world.machine.list({}, {"classic"}).empty());
  EXPECT_EQ(world.machine.describe("g", 6).error_code, group_id_not_found);
  EXPECT_EQ(world.delete_group("g"), non_empty_group);
  world.leave_as(a);
  EXPECT_EQ(world.delete_group("g"), none);
  EXPECT_EQ(world.last_batch(), (Types{-1, -6, -4, -3}));
  world.compact();
  EXPECT_TRUE(world.machine.is_blank()) << "tombstones of an unknown group are passed over";
}

TEST(ConsumerRecords, restore_members_with_their_epochs_and_without_a_rebalance) {
  ConsumerWorld world;
  Client a{"a"}, b{.id = "b", .regex = "t.*", .instance_id = "i"};
  world.settle({&a, &b});
  const ConsumerGroup before = world.group();
  world.crash();
  world.compact();
  world.advance(44s);
  world.settle({&a, &b});
  EXPECT_TRUE(world.group() == before);
}

TEST(ConsumerRecords, load_with_one_owner_if_compaction_removed_the_release_of_a_partition) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"}, c{"c", {"none"}};
  world.settle({&a});
  const std::size_t first_records = world.records().size();
  world.settle({&a, &b});
  const std::size_t before_last_rebalance = world.records().size();
  world.settle({&b, &a, &c});
  const ConsumerGroup before = world.group();
  // The load has read the first records when compaction removes the outdated assignments.
  world.restart_with([&](std::size_t index, const Record& record) {
    return index < first_records || index >= before_last_rebalance || record.key[1] != std::byte{8};
  });
  EXPECT_TRUE(world.group() == before);
}

TEST(ConsumerRecords, replace_a_classic_group_whose_tombstone_is_compacted) {
  ConsumerWorld world;
  world.leave("g", {{world.stable_group("g"), std::nullopt}});
  world.commit("g", {.offset = 7});
  Client a{"a"};
  world.beat(a);
  world.restart_with([](std::size_t, const Record& record) { return record.value.has_value(); });
  EXPECT_EQ(world.described().group_state, "Stable");
  EXPECT_EQ(world.offset("g"), 7);
}

TEST(ConsumerRecords, remove_a_member_of_which_only_one_tombstone_is_left) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.beat(a);
  world.leave_as(a);
  world.restart_with([](std::size_t, const Record& record) {
    return record.value || record.key[1] == std::byte{5};
  });
  world.beat(b);
  EXPECT_EQ(b.owned.size(), 4u);
}

TEST(ConsumerRecords, delete_the_topic_metadata_of_kafka_4_0_once) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"}, c{"c"};
  world.beat(a);
  GroupMachine::Decision legacy;
  legacy.records.push_back(
      ConsumerGroup::encode("g", Stored<ConsumerGroup::Details>{"", ConsumerGroup::Details()}));
  world.execute(std::move(legacy));
  world.beat(b);
  EXPECT_EQ(world.last_batch(), (Types{5, 3, -4, 8}));
  world.beat(c);
  EXPECT_EQ(world.last_batch(), (Types{5, 3, 8}));
}

}  // namespace consumer_offsets_test
}  // namespace cairn::group::testing
