// SPDX-License-Identifier: Apache-2.0
// Groups that change between the classic and the consumer protocol while their members run.
#include "consumer_world.hpp"

namespace cairn::group::testing {
namespace conversion_test {

using enum ErrorCode;
using Types = std::vector<int>;

/// A stable classic group whose one cooperative member owns all of "t".
struct Mixed : ConsumerWorld {
  explicit Mixed(ConsumerConfig consumer = {}, const std::optional<Bytes>& user_data = {})
      : ConsumerWorld(4, std::move(consumer)) {
    const RequestId first = join_fully("g", {});
    advance(config.group_initial_rebalance_delay);
    id = joined(first)->member_id;
    generation = joined(first)->generation_id;
    for (int index = 0; index < 4; ++index) owned.push_back({"t", PartitionIndex(index)});
    const Bytes all = encode_assignment({owned, user_data});
    sync("g", generation, id, {{id, std::string(as_text(all))}});
  }

  RequestId send_join() {
    auto request = join_request("g", {.member_id = id});
    request.protocols[0].metadata = encode_subscription({.topics = {"t"}, .owned = owned});
    const RequestId request_id = next_id();
    execute(machine.join(request_id, {"client", "10.0.0.1", 9}, request, now, random));
    return request_id;
  }
  void rejoin() {
    const JoinGroupResponse reply = joined(send_join()).value();
    ASSERT_EQ(reply.error_code, none);
    EXPECT_EQ(reply.leader, "");
    generation = reply.generation_id;
    owned = decode_assignment(answer<SyncGroupResponse>(sync("g", generation, id))->assignment)
                ->partitions;
  }
  ErrorCode classic_beat() { return heartbeat("g", generation, id); }

  std::string id;
  std::int32_t generation = 0;
  std::vector<TopicPartition> owned;
  Client modern{"modern"};
};

TEST(Conversion, moves_partitions_from_a_classic_member_to_a_consumer_member) {
  Mixed world;
  ASSERT_EQ(world.beat(world.modern), none);
  EXPECT_EQ(world.last_batch(), (Types{-2, 5, 3, 7, 6, 8, 5, 3, 7, 7, 6, 8}));
  EXPECT_TRUE(world.modern.owned.empty());
  EXPECT_EQ(world.classic_beat(), rebalance_in_progress);
  world.rejoin();
  EXPECT_EQ(world.owned.size(), 2u);
  world.beat(world.modern);
  EXPECT_TRUE(world.modern.owned.empty()) << "the classic member has not released them yet";
  world.crash();
  EXPECT_EQ(world.classic_beat(), rebalance_in_progress);
  world.rejoin();
  world.beat(world.modern);
  EXPECT_EQ(world.has(world.modern), "t-2 t-3");
  EXPECT_EQ(world.classic_beat(), none);
  EXPECT_EQ(world.described().group_state, "Stable");
  EXPECT_EQ(world.heartbeat("g", world.modern.epoch, "modern"), unknown_member_id);
}

TEST(Conversion, makes_waiting_joins_rejoin_at_once) {
  Mixed world;
  const RequestId waiting = world.join_fully("g", {});
  ASSERT_FALSE(world.joined(waiting));
  world.beat(world.modern);
  EXPECT_EQ(world.joined(waiting)->error_code, rebalance_in_progress);
  EXPECT_EQ(world.described().members.size(), 3u);
}

TEST(Conversion, keeps_partitions_that_a_member_owns_between_join_and_sync) {
  Mixed world;
  const RequestId other = world.join_fully("g", {});
  const std::int32_t generation = world.joined(world.send_join())->generation_id;
  // A third join fails the generation, which clears all assignments.
  world.join_fully("g", {});
  ASSERT_EQ(world.joined(other)->generation_id, generation);
  world.beat(world.modern);
  EXPECT_TRUE(world.modern.owned.empty());
}

TEST(Conversion, keeps_partitions_that_a_member_of_a_stable_group_has_yet_to_release) {
  Mixed world;
  const std::int32_t generation = world.joined(world.send_join())->generation_id;
  const Bytes half = encode_assignment({{world.owned[0], world.owned[1]}, std::nullopt});
  world.sync("g", generation, world.id, {{world.id, std::string(as_text(half))}});
  ASSERT_EQ(world.state("g"), "Stable");
  ASSERT_EQ(world.beat(world.modern), none);
  EXPECT_EQ(world.has(world.modern), "");
}

TEST(Conversion, returns_to_classic_and_rebalances_even_after_a_failover) {
  for (const bool fails_over : {false, true}) {
    Mixed world;
    world.beat(world.modern);
    world.rejoin();
    world.rejoin();
    world.leave_as(world.modern);
    EXPECT_EQ(world.last_batch(), (Types{-8, -7, -5, -8, -7, -6, -5, -4, -3, 2}));
    if (fails_over) world.compact();
    world.advance(0s);
    EXPECT_EQ(world.classic_beat(), rebalance_in_progress);
    EXPECT_EQ(world.joined(world.send_join())->leader, world.id);
    EXPECT_EQ(world.described().error_code, group_id_not_found);
  }
}

TEST(Conversion, leaves_the_group_alone_if_it_cannot_be_converted) {
  Mixed custom({}, to_bytes("state"));
  Mixed forbidden({.may_upgrade = false});
  Mixed full({.max_size = 1});
  for (Mixed* world : {&custom, &forbidden, &full}) {
    const std::size_t batches = world->log.size();
    EXPECT_EQ(world->beat(world->modern),
              world == &full ? group_max_size_reached : group_id_not_found);
    EXPECT_EQ(world->log.size(), batches);
    EXPECT_EQ(world->classic_beat(), none);
  }
}

TEST(Conversion, stays_a_consumer_group_if_the_policy_forbids_the_way_back) {
  Mixed world({.may_downgrade = false});
  world.beat(world.modern);
  world.advance(1s);
  world.leave_as(world.modern);
  world.rejoin();
  EXPECT_EQ(world.owned.size(), 4u);
  EXPECT_EQ(world.described().group_state, "Stable");
}

TEST(Conversion, rejects_classic_members_with_a_malformed_or_incompatible_protocol) {
  Mixed world;
  world.beat(world.modern);
  EXPECT_EQ(world.joined(world.join("g", {.protocols = {"other"}}))->error_code,
            inconsistent_group_protocol);
  EXPECT_EQ(world.joined(world.join("g", {.type = "connect"}))->error_code,
            inconsistent_group_protocol);
  auto request = join_request("g", {.member_id = "x"});
  request.protocols[0].metadata = to_bytes("?");
  const RequestId id = world.next_id();
  world.execute(
      world.machine.join(id, {"client", "10.0.0.1", 9}, request, world.now, world.random));
  EXPECT_EQ(world.joined(id)->error_code, inconsistent_group_protocol);
}

TEST(Conversion, removes_a_classic_member_that_does_not_sync) {
  ConsumerWorld world;
  Client a{"a"};
  world.settle({&a});
  world.join_fully("g", {.session = 60s, .rebalance = 5s});
  world.advance(4s);
  EXPECT_EQ(world.described().members.size(), 2u);
  world.advance(1s);
  EXPECT_EQ(world.described().members.size(), 1u);
}

TEST(Conversion, clears_the_expression_of_a_static_member_that_returns_as_a_classic_one) {
  ConsumerWorld world(4, {.may_upgrade = true, .may_downgrade = false});
  world.topics.set("u", 1);
  Client a{.id = "a", .topics = {}, .regex = "u.*", .instance_id = "i"};
  world.settle({&a});
  const auto reply = world.joined(world.join("g", {.instance_id = "i"}));
  EXPECT_EQ(reply->generation_id, a.epoch + 1);
  EXPECT_TRUE(world.group().resolved_regexes().empty());
  const auto synced = world.answer<SyncGroupResponse>(
      world.sync("g", reply->generation_id, reply->member_id, {}, "i"));
  EXPECT_EQ(decode_assignment(synced->assignment)->partitions.size(), 4u);
}

TEST(Conversion, is_classic_once_a_classic_member_has_replaced_the_last_static_one) {
  ConsumerWorld world;
  Client a{.id = "a", .instance_id = "i"};
  world.settle({&a});
  const auto reply = world.joined(world.join("g", {.instance_id = "i"}));
  EXPECT_EQ(world.machine.list({}, {}).at(0).group_type, "classic");
  const auto synced = world.answer<SyncGroupResponse>(
      world.sync("g", reply->generation_id, reply->member_id, {}, "i"));
  EXPECT_EQ(decode_assignment(synced->assignment)->partitions.size(), 4u);
}

TEST(Conversion, replaces_an_empty_group_of_the_other_type_and_keeps_its_offsets) {
  ConsumerWorld world(4, {.may_upgrade = false, .may_downgrade = false});
  Client a{"a"}, b{"b"};
  world.beat(a);
  world.commit_as(a, a.epoch, 0);
  world.leave_as(a);
  world.refuse_appends = true;
  world.join("g", {});
  world.refuse_appends = false;
  world.advance(10s);
  const std::string classic = world.stable_group("g");
  EXPECT_FALSE(world.machine.durable().at("g").consumer) << "also if the first write failed";
  world.leave("g", {{classic, std::nullopt}});
  EXPECT_EQ(world.beat(b), none);
  world.compact();
  EXPECT_EQ(world.described().group_state, "Stable");
  EXPECT_EQ(world.offset("g"), 5);
}

TEST(Conversion, lets_an_administrator_remove_members_of_the_consumer_protocol) {
  ConsumerWorld world;
  Client a{"a"}, b{.id = "b", .instance_id = "i"};
  world.settle({&a, &b});
  const auto reply = world.leave("g", {{"a", std::nullopt}, {"", "i"}, {"", "unknown"}});
  EXPECT_EQ(reply.members.at(1).error_code, none);
  EXPECT_EQ(reply.members.at(2).error_code, unknown_member_id);
  EXPECT_EQ(world.described().group_state, "Empty");
}

}  // namespace conversion_test
}  // namespace cairn::group::testing
