// SPDX-License-Identifier: Apache-2.0
// Consumer groups (KIP-848): joining, epochs, reconciliation, timeouts and heartbeat intervals.
#include "consumer_world.hpp"

namespace cairn::group::testing {
namespace consumer_group_test {

using enum ErrorCode;
using Types = std::vector<int>;

TEST(ConsumerGroup, gives_the_first_member_epoch_2_and_all_partitions_in_one_batch) {
  ConsumerWorld world;
  Client a{"a"};
  EXPECT_EQ(world.beat(a), none);
  EXPECT_EQ(a.epoch, 2);
  EXPECT_EQ(world.has(a), "t-0 t-1 t-2 t-3");
  EXPECT_EQ(world.last_batch(), (Types{5, 3, 7, 6, 8}));
  EXPECT_FALSE(world.send(a.short_request()).assignment);
  EXPECT_EQ(world.log.size(), 1u) << "a heartbeat that changes nothing writes nothing";
}

TEST(ConsumerGroup, responds_to_a_join_without_topics_with_an_empty_assignment) {
  ConsumerWorld world;
  const auto reply = world.send(Client{"a", {}}.full_request());
  EXPECT_EQ(reply.member_epoch, 1);
  ASSERT_TRUE(reply.assignment) << "Java would send heartbeats without a pause";
  EXPECT_TRUE(reply.assignment->topic_partitions.empty());
}

TEST(ConsumerGroup, generates_a_member_id_only_in_version_0) {
  ConsumerWorld world;
  EXPECT_EQ(world.send(Client{""}.full_request()).error_code, invalid_request);
  EXPECT_EQ(world.send(Client{""}.full_request(), {}, 0).member_id->size(), 22u);
}

TEST(ConsumerGroup, rejects_a_shortened_join_and_writes_nothing) {
  ConsumerWorld world;
  EXPECT_EQ(world.send(Client{"a"}.short_request()).error_code, invalid_request);
  EXPECT_EQ(world.send(Client{.id = "a", .assignor = "x"}.full_request()).error_code,
            unsupported_assignor);
  EXPECT_EQ(world.send(Client{.id = "a", .regex = "("}.full_request()).error_code,
            invalid_regular_expression);
  EXPECT_EQ(world.send(Client{.id = "a", .epoch = 3}.short_request()).error_code,
            group_id_not_found);
  EXPECT_TRUE(world.machine.is_blank());
}

TEST(ConsumerGroup, responds_only_once_earlier_records_are_committed) {
  ConsumerWorld world;
  world.hold_commits = true;
  world.post(Client{"a"}.full_request());
  const RequestId retry = world.post(Client{"a"}.full_request());
  EXPECT_FALSE(world.answer<HeartbeatReply>(retry));
  world.commit_all();
  EXPECT_TRUE(world.answer<HeartbeatReply>(retry));
}

/// `a` has been told to release t-2 and t-3 for `b`, and has not acknowledged that.
struct Revoking : ConsumerWorld {
  Revoking() {
    settle({&a});
    beat(b);
    stale = a.full_request();
    beat(a);
  }
  Client a{"a"}, b{"b"};
  Heartbeat stale;
};

TEST(ConsumerGroup, moves_a_partition_only_after_its_owner_has_released_it) {
  Revoking world;
  EXPECT_EQ(world.has(world.a), "t-0 t-1");
  EXPECT_EQ(world.a.epoch, 2) << "the epoch stays until the acknowledgement";
  for (const Heartbeat& request : {world.a.short_request(), world.stale}) {
    EXPECT_EQ(world.send(request).member_epoch, 2);
    world.beat(world.b);
    EXPECT_EQ(world.has(world.b), "");
  }
  EXPECT_EQ(world.described().group_state, "Reconciling");
  world.beat(world.a);
  world.beat(world.b);
  EXPECT_EQ(world.has(world.b), "t-2 t-3");
  EXPECT_EQ(world.described().group_state, "Stable");
}

TEST(ConsumerGroup, does_not_restart_the_rebalance_timeout_for_a_new_target) {
  Revoking world;
  world.advance(20s);
  Client c{"c"};
  world.beat(c);
  world.beat(world.b);
  EXPECT_EQ(world.send(world.a.short_request()).error_code, none);
  world.advance(10s);
  EXPECT_EQ(world.beat(world.a), unknown_member_id);
  world.settle({&world.b, &c});
  EXPECT_EQ(world.b.owned.size() + c.owned.size(), 4u);
}

TEST(ConsumerGroup, returns_a_released_partition_to_its_owner_in_the_same_heartbeat) {
  Revoking world;
  world.advance(1s);
  world.leave_as(world.b);
  world.beat(world.a);
  EXPECT_EQ(world.has(world.a), "t-0 t-1 t-2 t-3");
}

TEST(ConsumerGroup, completes_a_revocation_of_a_deleted_topic) {
  Revoking world;
  world.topics.remove("t");
  world.settle({&world.a, &world.b});
  EXPECT_TRUE(world.a.owned.empty() && world.b.owned.empty());
}

TEST(ConsumerGroup, accepts_the_previous_epoch_only_with_partitions_that_the_member_holds) {
  Revoking world;
  EXPECT_EQ(world.send(world.a.full_request()).member_epoch, 3);  // this response is lost
  EXPECT_EQ(world.send(world.stale).error_code, fenced_member_epoch);
  EXPECT_EQ(world.send(world.a.short_request()).error_code, fenced_member_epoch);
  const auto again = world.send(world.a.full_request());
  EXPECT_EQ(again.member_epoch, 3);
  EXPECT_TRUE(again.assignment);
  world.a.epoch = 4;
  EXPECT_EQ(world.beat(world.a), fenced_member_epoch);
}

TEST(ConsumerGroup, admits_a_known_member_that_rejoins_with_epoch_0) {
  ConsumerWorld world;
  Client a{"a"}, again{"a"};
  world.settle({&a});
  EXPECT_EQ(world.beat(again), none);
  EXPECT_EQ(again.epoch, a.epoch);
  EXPECT_EQ(again.owned, a.owned);
}

TEST(ConsumerGroup, revokes_an_unsubscribed_topic_before_there_is_a_new_target) {
  ConsumerWorld world;
  world.topics.set("u", 1);
  Client a{"a", {"t", "u"}};
  world.beat(a);
  a.topics = {"u"};
  world.beat(a);
  EXPECT_EQ(world.described().group_state, "Assigning");
  EXPECT_EQ(world.has(a), "u-0");
}

TEST(ConsumerGroup, follows_topics_that_are_created_extended_and_created_again) {
  ConsumerWorld world;
  Client a{"a", {"u"}};
  world.settle({&a});
  world.topics.set("u", 1);
  world.settle({&a});
  EXPECT_EQ(world.has(a), "u-0");
  world.topics.set("u", 2);
  world.settle({&a});
  EXPECT_EQ(world.has(a), "u-0 u-1");
  world.topics.remove("u");
  world.topics.set("u", 2);
  world.settle({&a});
  EXPECT_EQ(world.has(a), "u-0 u-1") << "with the new topic ID";
  const std::int32_t epoch = a.epoch;
  world.topics.set("other", 1);
  world.settle({&a});
  EXPECT_EQ(a.epoch, epoch);
}

TEST(ConsumerGroup, equalizes_the_epochs_when_the_last_member_leaves) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.beat(a);
  EXPECT_EQ(world.leave_as(a), none);
  EXPECT_EQ(world.last_batch(), (Types{-8, -7, -5, 3, 6}));
  EXPECT_EQ(world.leave_as(a), unknown_member_id);
  world.beat(b);
  EXPECT_EQ(b.owned.size(), 4u) << "without waiting for the assignment interval";
}

TEST(ConsumerGroup, removes_a_member_after_the_session_timeout_even_if_the_first_write_fails) {
  ConsumerWorld world;
  Client a{"a"};
  world.beat(a);
  world.advance(44s);
  EXPECT_EQ(world.commit_as(a, a.epoch, 0), none) << "a commit does not extend the session";
  world.refuse_appends = true;
  world.advance(5s);
  EXPECT_EQ(world.described().members.size(), 1u);
  world.refuse_appends = false;
  world.advance(1s);
  EXPECT_EQ(world.described().group_state, "Empty");
}

TEST(ConsumerGroup, keeps_a_member_as_long_as_it_sends_heartbeats) {
  ConsumerWorld world;
  Client a{"a"};
  for (int beat = 0; beat < 4; ++beat, world.advance(44s)) ASSERT_EQ(world.beat(a), none);
}

TEST(ConsumerGroup, removes_a_dead_member_after_a_failover_and_rejects_its_commits) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.settle({&a, &b});
  world.crash();
  world.advance(44s);
  world.beat(b);
  world.advance(2s);
  EXPECT_EQ(world.described().members.size(), 1u);
  EXPECT_EQ(world.commit_as(a, a.epoch, 0), unknown_member_id);
}

TEST(ConsumerGroup, is_unchanged_by_a_heartbeat_whose_write_fails) {
  ConsumerWorld world;
  Client a{"a"}, b{"b"};
  world.settle({&a});
  const ConsumerGroup before = world.group();
  world.topics.set("t", 6);
  world.refuse_appends = true;
  EXPECT_EQ(world.beat(b), coordinator_not_available);
  EXPECT_TRUE(world.group() == before);
  world.refuse_appends = false;
  world.settle({&a});
  EXPECT_EQ(a.owned.size(), 6u) << "the topics are checked again";
}

TEST(ConsumerGroup, computes_deferred_targets_on_a_timer) {
  for (const bool fast : {true, false}) {
    ConsumerWorld world(4, {.fast_rebalance = fast});
    Client a{"a"}, b{"b"};
    world.beat(a);
    world.advance(300ms);
    world.beat(b);
    EXPECT_EQ(b.interval_ms, fast ? 250 : 5000);
    world.advance(699ms);
    EXPECT_EQ(world.described().group_state, "Assigning");
    world.advance(1ms);
    EXPECT_EQ(world.described().group_state, fast ? "Reconciling" : "Assigning");
  }
}

TEST(ConsumerGroup, shortens_the_heartbeat_interval_only_if_the_operator_has_not_set_it) {
  Revoking world;
  EXPECT_EQ(world.b.interval_ms, 250);
  world.settle({&world.a, &world.b});
  EXPECT_EQ(world.b.interval_ms, 1000);
  world.topics.times.heartbeat_interval_is_set = true;
  world.beat(world.b);
  EXPECT_EQ(world.b.interval_ms, 5000);
}

TEST(ConsumerGroup, computes_targets_once_a_second_while_thousands_join) {
  constexpr int members = 3'000;
  ConsumerWorld world(members);
  std::vector<Client> clients;
  for (int i = 0; i < members; ++i) {
    world.beat(clients.emplace_back(Client{fmt::format("m{}", i)}));
    world.advance(1ms);
  }
  const auto is_target_epoch = [](const Record& record) { return record.key[1] == std::byte{6}; };
  EXPECT_EQ(std::ranges::count_if(world.records(), is_target_epoch), 4);
  for (int round = 0; round < 3; ++round) {
    for (Client& client : clients) ASSERT_EQ(world.beat(client), none);
  }
  for (const Client& client : clients) ASSERT_EQ(client.owned.size(), 1u);
  EXPECT_EQ(clients.back().interval_ms, 5000);
}

TEST(ConsumerGroup, writes_large_targets_in_several_batches) {
  ConsumerWorld world(100);
  std::vector<Client> clients;
  for (int i = 0; i < 100; ++i)
    world.beat(clients.emplace_back(Client{std::to_string(i) + std::string(20'000, 'm')}));
  world.advance(10s);
  EXPECT_EQ(world.described().group_state, "Reconciling");
  for (const auto& batch : world.log) EXPECT_LT(batch.records.size(), 40u);
  for (const Client& client : clients) EXPECT_EQ(world.group().target(client.id).size(), 1u);
}

// ---- static members ----

TEST(ConsumerGroup, rejects_a_second_process_with_an_instance_id_in_use) {
  ConsumerWorld world;
  Client first{.id = "a", .instance_id = "i"}, second{.id = "b", .instance_id = "i"};
  world.settle({&first});
  EXPECT_EQ(world.beat(second), unreleased_instance_id);
  EXPECT_EQ(world.beat(first), none);
  world.advance(45s);
  EXPECT_EQ(world.beat(second), none);
  EXPECT_EQ(world.beat(first), fenced_instance_id);
}

TEST(ConsumerGroup, lets_a_static_member_return_to_a_full_group_without_a_rebalance) {
  ConsumerWorld world(4, {.max_size = 2});
  Client old{.id = "a", .instance_id = "i"}, b{"b"}, c{"c"}, fresh{.id = "d", .instance_id = "i"};
  world.settle({&old, &b});
  EXPECT_EQ(world.leave_as(old, static_leaving_epoch), none);
  EXPECT_EQ(world.beat(c), group_max_size_reached);
  EXPECT_EQ(world.beat(fresh), none);
  EXPECT_EQ(world.last_batch(), (Types{-8, -7, -5, 5, 7, 8, 8}));
  EXPECT_EQ(fresh.owned, old.owned);
  EXPECT_EQ(fresh.epoch, old.epoch);
}

TEST(ConsumerGroup, rebalances_when_a_static_member_returns_with_another_assignor) {
  ConsumerWorld world;
  Client old{.id = "a", .instance_id = "i"},
      fresh{.id = "b", .instance_id = "i", .assignor = "range"};
  world.settle({&old});
  world.leave_as(old, static_leaving_epoch);
  world.beat(fresh);
  EXPECT_EQ(fresh.epoch, old.epoch + 1);
  EXPECT_EQ(world.described().assignor_name, "range");
}

// ---- regular expressions ----

TEST(ConsumerGroup, resolves_a_new_expression_in_the_heartbeat_that_sends_it) {
  ConsumerWorld world(1);
  world.topics.set("u1", 1);
  Client a{.id = "a", .topics = {}, .regex = "t.*"};
  world.beat(a);
  EXPECT_EQ(world.has(a), "t-0");
  world.advance(1s);
  a.regex = "u.*";
  world.beat(a);
  EXPECT_EQ(world.last_batch(), (Types{5, -16, 16, 3, 7, 6, 8}));
  world.beat(a);
  EXPECT_EQ(world.has(a), "u1-0");
  world.topics.set("u2", 1);
  world.settle({&a});
  EXPECT_EQ(world.has(a), "u1-0 u2-0");
  EXPECT_EQ(world.delete_offset("g", "u2", 0), group_subscribed_to_topic);
  EXPECT_EQ(world.delete_offset("g", "t", 0), none);
}

TEST(ConsumerGroup, matches_expressions_with_the_acls_of_the_member_that_triggers_the_refresh) {
  ConsumerWorld world(1, {.regex_refresh_interval = 20s});
  world.topics.set("t2", 1);
  world.topics.denied.emplace("User:limited", "t2");
  Client limited{.id = "a", .topics = {}, .regex = "t.*", .principal = "User:limited"};
  Client trusted{.id = "b", .topics = {}, .regex = "t.*", .principal = "User:trusted"};
  world.settle({&limited, &trusted});
  EXPECT_FALSE(world.group().is_subscribed("t2"));
  world.advance(20s);
  world.beat(trusted);
  EXPECT_TRUE(world.group().is_subscribed("t2"));
}

}  // namespace consumer_group_test
}  // namespace cairn::group::testing
