// SPDX-License-Identifier: Apache-2.0
// Groups of protocols that are not served, as Kafka left them in a log that was taken over.
#include "world.hpp"

namespace cairn::group::testing {
namespace foreign_groups_test {

constexpr std::int16_t streams_group = 17, streams_member = 19, streams_target = 20,
                       streams_assignment = 22, share_group = 11;

/// A World that loads a log with an offset of group "k" and records of these types.
World left_by_kafka(std::initializer_list<std::int16_t> types) {
  World world;
  GroupMachine::Decision written;
  for (const std::int16_t type : types) {
    const Bytes key = {std::byte{0}, std::byte(type), std::byte{0}, std::byte{1}, std::byte{'k'}};
    written.records.push_back({key, to_bytes("of Kafka")});
  }
  written.records.push_back(
      offset_commit_record("k", {"t", PartitionIndex(0)}, {.offset = Offset(7)}));
  world.execute(std::move(written));
  world.crash();
  return world;
}

ErrorCode join(World& world) { return world.joined(world.join("k", {}))->error_code; }

TEST(ForeignGroups, without_members_are_taken_over_by_classic_ones_and_keep_their_offsets) {
  World world = left_by_kafka({streams_group, streams_target});
  EXPECT_EQ(world.state("k"), "Empty");
  EXPECT_EQ(world.machine.totals().foreign_records, 2u) << "Kafka may still get them back";
  world.stable_group("k");
  EXPECT_EQ(world.machine.totals().foreign_records, 0u);
  world.crash();
  EXPECT_EQ(world.state("k"), "Stable");
  EXPECT_EQ(world.offset("k"), 7);
}

TEST(ForeignGroups, without_members_can_be_deleted) {
  World world = left_by_kafka({streams_group, streams_target});
  EXPECT_EQ(world.delete_group("k"), ErrorCode::none);
  EXPECT_TRUE(world.machine.is_blank());
}

TEST(ForeignGroups, with_members_are_free_once_a_session_is_over) {
  World world = left_by_kafka({streams_group, streams_member, streams_assignment});
  EXPECT_EQ(join(world), ErrorCode::inconsistent_group_protocol);
  EXPECT_EQ(world.delete_group("k"), ErrorCode::non_empty_group);
  world.advance(45s);
  std::vector<std::int16_t> gone;
  for (const Record& record : world.records()) {
    if (!record.value) gone.push_back(load_big_endian<std::int16_t>(record.key.data()));
  }
  const std::vector<std::int16_t> expected = {streams_assignment, streams_member, streams_group};
  EXPECT_EQ(gone, expected) << "Kafka loads no group that ends before its members";
  EXPECT_EQ(join(world), ErrorCode::member_id_required);
  EXPECT_EQ(world.offset("k"), 7);
}

TEST(ForeignGroups, that_could_not_be_removed_are_removed_at_the_next_join) {
  World world = left_by_kafka({streams_group, streams_member});
  world.refuse_appends = true;
  world.advance(45s);
  world.refuse_appends = false;
  EXPECT_EQ(world.machine.totals().foreign_records, 2u);
  EXPECT_EQ(join(world), ErrorCode::member_id_required);
  EXPECT_EQ(world.machine.totals().foreign_records, 0u);
}

TEST(ForeignGroups, that_share_their_records_stay_kafkas) {
  World world = left_by_kafka({share_group});
  world.advance(1h);
  EXPECT_EQ(join(world), ErrorCode::inconsistent_group_protocol);
  EXPECT_EQ(world.delete_group("k"), ErrorCode::non_empty_group);
}

}  // namespace foreign_groups_test
}  // namespace cairn::group::testing
