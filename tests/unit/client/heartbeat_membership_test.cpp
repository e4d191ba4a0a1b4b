// SPDX-License-Identifier: Apache-2.0
// A consumer that uses the consumer protocol (KIP-848), against a broker's coordinator logic.
#include "consuming.hpp"

namespace cairn::client {
namespace heartbeat_membership_test {

using namespace testing;
using Strings = std::vector<std::string>;
constexpr auto heartbeat_key = protocol::ApiKey::consumer_group_heartbeat;

/// Also puts ten records into each of the four partitions.
ConsumerOptions prepare(Stage& stage) {
  stage.group.topics->set(FakeCluster::topic, 4, stage.cluster.topic_id);
  for (int partition = 0; partition < 4; ++partition) stage.group.put(partition, 10);
  ConsumerOptions options = grouped();
  options.group_protocol = GroupProtocol::consumer;
  return options;
}

std::string group_type(const Stage& stage) {
  return stage.group.machine.list({}, {}).at(0).group_type;
}

Task<> hands_over(Stage& stage) {
  const ConsumerOptions options = prepare(stage);
  Member one(stage, options), two(stage, options);
  one.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return one.values.size() == 40; }));
  co_await stage.pass(2s);
  two.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return two.has().size() == 2; }, 1500ms));
  EXPECT_EQ(one.has().size(), 2u);
  EXPECT_EQ(one.listener.events.at(1).size(), std::string("revoked 0 1").size());
  co_await stage.pass(2s);
  EXPECT_TRUE(two.values.empty()) << "the first member committed before it released them";
  EXPECT_TRUE(one.consumer.settled() && two.consumer.settled());
  EXPECT_TRUE(co_await one.close());
  EXPECT_TRUE(co_await stage.eventually([&] { return two.has().size() == 4; }, 1500ms));
  EXPECT_TRUE(co_await two.close());
  EXPECT_EQ(stage.group.machine.list({"empty"}, {"consumer"}).size(), 1u);
}
TEST(HeartbeatMembership, hands_over_partitions_without_duplicates) { on_stage(4, hands_over); }

Task<> holds_until_polled(Stage& stage) {
  ConsumerOptions options = prepare(stage);
  options.max_poll_interval = 20s;
  Member one(stage, options), two(stage, options);
  one.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return one.has().size() == 4; }));
  co_await one.halt();
  two.start();
  co_await stage.pass(15s);
  EXPECT_TRUE(two.has().empty());
  EXPECT_FALSE(two.consumer.settled());
  EXPECT_TRUE(co_await stage.eventually([&] { return two.has().size() == 4; }, 10s));
  one.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return one.has().size() == 2; }));
  EXPECT_EQ(one.listener.events.at(1), "lost 0 1 2 3");
  EXPECT_TRUE(co_await one.close());
  EXPECT_TRUE(co_await two.close());
}
TEST(HeartbeatMembership, releases_nothing_between_polls_and_leaves_after_max_poll_interval) {
  on_stage(4, holds_until_polled);
}

Task<> rejoins(Stage& stage) {
  Member member(stage, prepare(stage));
  stage.cluster.script = ignore_first(stage.cluster, heartbeat_key);
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.has().size() == 4; }));
  stage.group.remove(member.consumer.member_id());
  EXPECT_TRUE(co_await stage.eventually([&] { return member.listener.events.size() == 3; }));
  EXPECT_EQ(member.listener.events,
            (Strings{"assigned 0 1 2 3", "lost 0 1 2 3", "assigned 0 1 2 3"}));
  EXPECT_TRUE(member.failures.empty());
  EXPECT_TRUE(co_await member.close());
}
TEST(HeartbeatMembership, survives_a_lost_request_and_its_removal) { on_stage(4, rejoins); }

Task<> duplicate_instance(Stage& stage) {
  ConsumerOptions options = prepare(stage);
  options.group_instance_id = "same";
  Member one(stage, options), two(stage, options);
  one.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return one.has().size() == 4; }));
  const std::int32_t epoch = one.consumer.generation();
  two.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return !two.failures.empty(); }));
  EXPECT_EQ(two.failures.at(0), ErrorCode::unreleased_instance_id);
  EXPECT_TRUE(co_await one.close());
  EXPECT_TRUE(co_await stage.eventually([&] { return two.has().size() == 4; }));
  EXPECT_EQ(two.consumer.generation(), epoch);
  EXPECT_TRUE(co_await two.close());
}
TEST(HeartbeatMembership, takes_over_an_instance_id_only_once_it_is_released) {
  on_stage(4, duplicate_instance);
}

Task<> falls_back(Stage& stage) {
  Member member(stage, prepare(stage));
  stage.cluster.newest[heartbeat_key] = -1;
  member.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return member.values.size() == 40; }));
  EXPECT_EQ(group_type(stage), "classic");
  EXPECT_TRUE(member.failures.empty());
  EXPECT_TRUE(co_await member.close());
}
TEST(HeartbeatMembership, falls_back_to_the_classic_protocol) { on_stage(4, falls_back); }

Task<> converts(Stage& stage) {
  Member modern(stage, prepare(stage)), classic(stage, grouped(AssignorKind::cooperative_sticky));
  classic.start();
  EXPECT_TRUE(co_await stage.eventually([&] { return classic.values.size() == 40; }));
  modern.start();
  EXPECT_TRUE(co_await stage.eventually(
      [&] { return modern.has().size() == 2 && classic.has().size() == 2; }));
  EXPECT_EQ(group_type(stage), "consumer");
  EXPECT_TRUE(co_await modern.close());
  EXPECT_TRUE(co_await stage.eventually([&] { return classic.has().size() == 4; }));
  EXPECT_EQ(group_type(stage), "classic");
  EXPECT_EQ(classic.values.size() + modern.values.size(), 40u);
  EXPECT_TRUE(co_await classic.close());
}
TEST(HeartbeatMembership, shares_a_group_with_a_classic_member) { on_stage(4, converts); }

}  // namespace heartbeat_membership_test
}  // namespace cairn::client
