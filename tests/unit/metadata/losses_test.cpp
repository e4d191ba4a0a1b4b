// SPDX-License-Identifier: Apache-2.0
// Who leads after losses: of all brokers at once, of disks, of both. What was acknowledged must be
// there, or nobody leads (L5, L6, L9; KIP-966, KIP-858).
#include <cairn/metadata/brokers.hpp>
#include <cairn/metadata/directories.hpp>
#include <cairn/metadata/elections.hpp>
#include <cairn/metadata/partitions.hpp>

#include "cluster.hpp"

namespace cairn::metadata {
namespace {

using testing::Cluster;
using testing::ids;

constexpr std::int8_t unclean_election = 1;

DirectoryId disk(int id, int generation = 0) {
  return {9, static_cast<std::uint64_t>(1000 * (generation + 1) + id)};
}

struct Losses : ::testing::Test {
  Cluster cluster{3};
  Heartbeats heartbeats{std::chrono::seconds(9)};
  Instant now{std::chrono::hours(1)};
  Offset next{1000};
  std::uint64_t incarnation = 1;
  std::vector<LeaderElection> elected;  // by the last report

  Losses() {
    for (int id = 1; id <= 3; ++id) beat(id);
  }
  BrokerContext context() const { return {cluster.server, "cluster", next, now, 1}; }

  void finalize_elr(int min_isr) {
    protocol::ConfigRecord minimum;
    minimum.resource_type = static_cast<std::int8_t>(ResourceType::broker);
    minimum.name = "min.insync.replicas";
    minimum.value = std::to_string(min_isr);
    protocol::FeatureLevelRecord elr;
    elr.name = elr_feature;
    elr.feature_level = 1;
    cluster.apply_all({{std::move(minimum), 0}, {std::move(elr), 0}});
  }
  void create(std::vector<std::int32_t> replicas, std::string flush_messages = "1") {
    auto topic = Cluster::assigned("t", {std::move(replicas)});
    Cluster::set(topic, "flush.messages", std::move(flush_messages));
    ASSERT_EQ(cluster.create_one(std::move(topic)).error_code, ErrorCode::none);
  }
  /// Another node becomes the active controller, whose own broker is a new process.
  void change_controller(int own) {
    heartbeats = Heartbeats(std::chrono::seconds(9));
    heartbeats.start(cluster.image, now);
    heartbeats.forget(BrokerId(own));
  }
  void fence(int id) {
    cluster.apply_all(fence_broker(cluster.image, heartbeats, context(), BrokerId(id)));
    heartbeats.forget(BrokerId(id));
  }
  ErrorCode come_back(int id, std::vector<DirectoryId> disks, bool clean = false) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = Uuid{8, ++incarnation};
    request.log_dirs = std::move(disks);
    if (clean) request.previous_broker_epoch = cluster.image.broker(BrokerId(id))->epoch.value();
    for (const SupportedFeature& feature : cluster.features_of_cairn()) {
      auto& has = request.features.emplace_back();
      has.name = feature.name;
      has.min_supported_version = feature.range.min;
      has.max_supported_version = feature.range.max;
    }
    const auto decision = register_broker(cluster.image, heartbeats, context(), request);
    cluster.apply_all(decision.records);
    if (decision.response.error_code == ErrorCode::none) {
      heartbeats.touch(BrokerId(id), BrokerEpoch(decision.response.broker_epoch), now, no_offset);
    }
    next += 100;
    return decision.response.error_code;
  }
  void beat(int id) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = cluster.image.broker(BrokerId(id))->epoch.value();
    request.current_metadata_offset = next.value();
    cluster.apply_all(broker_heartbeat(cluster.image, heartbeats, context(), request).records);
    heartbeats.touch(BrokerId(id), BrokerEpoch(request.broker_epoch), now, next);
  }
  /// The broker tells where its replica lies.
  void report(int id, const DirectoryId& directory) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = cluster.image.broker(BrokerId(id))->epoch.value();
    auto& place = request.directories.emplace_back();
    place.id = directory;
    auto& topic = place.topics.emplace_back();
    topic.topic_id = cluster.image.topic("t")->id;
    topic.partitions.push_back({.partition_index = 0});
    const auto decision = assign_replicas_to_dirs(cluster.image, cluster.server, request);
    elected = elections(cluster.image, decision.records);
    cluster.apply_all(decision.records);
  }
  protocol::elect_leaders_response::PartitionResult elect_unclean() {
    protocol::ElectLeadersRequest request;
    request.election_type = unclean_election;
    request.topic_partitions.emplace().push_back({.topic = "t", .partitions = {0}});
    const auto decision = elect_leaders(cluster.image, cluster.server, request);
    cluster.apply_all(decision.records);
    return decision.response.replica_election_results.at(0).partition_result.at(0);
  }
  const Partition& partition() const { return cluster.partition("t"); }
  int leader() const { return partition().leader.value(); }
};

/// All processes end at once; 3 does not come back. Whoever is fenced or returns first.
struct AllAtOnce : Losses, ::testing::WithParamInterface<std::tuple<int, bool, bool, bool>> {};

TEST_P(AllAtOnce, those_that_return_lead_with_all_that_was_acknowledged) {
  const auto [min_isr, elr, third_first, second_first] = GetParam();
  if (elr) finalize_elr(min_isr);
  create({3, 1, 2});
  change_controller(1);
  EXPECT_EQ(come_back(1, {disk(1)}), ErrorCode::duplicate_broker_registration)
      << "it is not known yet who else has come through";
  for (const int id : third_first ? std::vector{3, 2} : std::vector{2, 3}) fence(id);
  EXPECT_EQ(leader(), -1);
  for (const int id : second_first ? std::vector{2, 1} : std::vector{1, 2}) {
    EXPECT_EQ(come_back(id, {disk(id)}), ErrorCode::none);
    beat(id);
  }
  EXPECT_EQ(leader(), second_first ? 2 : 1);
  EXPECT_FALSE(partition().in_isr(BrokerId(3)));
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::recovered) << "a clean election";
  if (min_isr == 1) {
    EXPECT_TRUE(partition().elr.empty()) << "from now on the leader may commit alone";
  }
  come_back(3, {disk(3, 1)});
  beat(3);
  report(3, disk(3, 1));
  EXPECT_NE(leader(), 3);
  for (const int id : {1, 2}) fence(id);
  EXPECT_EQ(leader(), -1) << "3 came with an empty disk";
}

INSTANTIATE_TEST_SUITE_P(InAnyOrder, AllAtOnce,
                         ::testing::Combine(::testing::Values(1, 2), ::testing::Bool(),
                                            ::testing::Bool(), ::testing::Bool()));

/// The first that a new controller hears has an empty disk, and 3, which never comes, still counts
/// as active.
struct FirstHeard : Losses, ::testing::WithParamInterface<bool> {};

TEST_P(FirstHeard, elects_nobody_who_was_not_heard) {
  if (GetParam()) finalize_elr(1);
  create({3, 1, 2});
  change_controller(1);
  fence(2);
  come_back(2, {disk(2, 1)});
  beat(2);
  report(2, disk(2, 1));
  EXPECT_EQ(leader(), -1);
  fence(3);
  EXPECT_EQ(come_back(1, {disk(1)}), ErrorCode::none);
  beat(1);
  EXPECT_EQ(leader(), 1);
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutElr, FirstHeard, ::testing::Bool());

TEST_F(Losses, of_one_leave_the_others_in_sync) {
  finalize_elr(2);
  create({1, 2, 3});
  fence(1);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(partition().isr, ids({2, 3}));
  now += std::chrono::seconds(7);  // 2 and 3 fell silent together
  fence(2);
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(partition().elr, ids({2, 3}));
  beat(3);
  EXPECT_EQ(leader(), 3) << "it lived after all";
}

/// 1 and 2 are in sync, 3 is not; then 2 falls silent and 1 ends.
struct Unclean : Losses, ::testing::WithParamInterface<bool> {
  void SetUp() override {
    if (GetParam()) finalize_elr(2);
    create({1, 2, 3});
    protocol::ConfigRecord allowed;
    allowed.resource_type = static_cast<std::int8_t>(ResourceType::topic);
    allowed.resource_name = "t";
    allowed.name = "unclean.leader.election.enable";
    allowed.value = "true";
    cluster.apply_all({{std::move(allowed), 0}});
    fence(3);
    beat(3);
    now += std::chrono::seconds(7);
    beat(3);
    fence(1);
  }
};

TEST_P(Unclean, elections_wait_for_who_is_in_sync_and_silent) {
  EXPECT_EQ(leader(), -1);
  beat(3);
  EXPECT_EQ(leader(), -1);
  beat(2);
  EXPECT_EQ(leader(), 2);
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::recovered);
}

TEST_P(Unclean, elections_wait_no_longer_than_its_session) {
  fence(2);
  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::recovering);
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutElr, Unclean, ::testing::Bool());

TEST_F(Losses, soon_after_the_same_controller_leads_anew_find_the_others_there) {
  create({1, 2});
  heartbeats.start(cluster.image, now + std::chrono::seconds(1));
  fence(1);
  EXPECT_EQ(leader(), 2);
}

TEST_F(Losses, of_unflushed_records_are_reckoned_with_as_in_kafka_L5) {
  finalize_elr(1);
  create({1, 2, 3}, "9223372036854775807");
  change_controller(1);
  for (const int id : {2, 3}) fence(id);
  EXPECT_EQ(partition().isr, ids({1})) << "one leaves after the other";
  fence(1);
  EXPECT_EQ(partition().elr, ids({1}));
  come_back(2, {disk(2)});
  beat(2);
  EXPECT_EQ(leader(), -1);
  come_back(1, {disk(1)});
  EXPECT_TRUE(partition().elr.empty()) << "it may lack what it had not flushed";
}

TEST_F(Losses, of_flushed_records_are_none_however_the_topic_says_so) {
  finalize_elr(1);
  create({1}, " +1");
  fence(1);
  come_back(1, {disk(1)});
  EXPECT_EQ(partition().elr, ids({1}));
}

TEST_F(Losses, of_a_broker_that_declared_no_flushing_are_expected) {
  finalize_elr(1);
  create({1});
  Broker kafka = *cluster.image.broker(BrokerId(1));
  std::erase_if(kafka.features, [](const auto& one) { return one.first.starts_with("cairn."); });
  kafka.features["group.version"] = {0, 1};
  cluster.image.brokers.set(BrokerId(1), kafka);
  fence(1);
  come_back(1, {disk(1)});  // as Cairn, whose declaration says nothing of the process before it
  EXPECT_TRUE(partition().elr.empty());
}

TEST_F(Losses, depend_on_the_static_setting_of_the_broker_not_of_the_controller) {
  ASSERT_EQ(cluster.create_one(Cluster::assigned("t", {{1}})).error_code, ErrorCode::none);
  const Topic& topic = *cluster.image.topic("t");
  Broker process = *cluster.image.broker(BrokerId(1));
  EXPECT_TRUE(flushes_before_ack(cluster.image, topic, process));
  process.features.erase("cairn.flush.by.default");
  EXPECT_FALSE(flushes_before_ack(cluster.image, topic, process));
}

TEST_F(Losses, of_an_acknowledged_copy_do_not_matter_while_another_lives) {
  finalize_elr(2);
  create({1, 2});
  fence(2);
  EXPECT_EQ(partition().elr, ids({2}));
  fence(1);
  come_back(1, {disk(1, 1)});  // with an empty disk
  beat(1);
  report(1, disk(1, 1));
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(partition().elr, ids({2}));
  EXPECT_EQ(partition().directory_of(BrokerId(1)), lost_directory);
  come_back(2, {disk(2)});
  beat(2);
  EXPECT_EQ(leader(), 2);
  report(1, disk(1, 1));
  EXPECT_EQ(partition().directory_of(BrokerId(1)), disk(1, 1)) << "it can be filled again";
  EXPECT_EQ(partition().isr, ids({2}));
}

/// The last in sync loses its disk; another has all but the last records.
struct LastDisk : Losses, ::testing::WithParamInterface<bool> {
  void SetUp() override {
    if (GetParam()) finalize_elr(1);
    create({1, 2});
    fence(2);
    fence(1);
    come_back(2, {disk(2)}, true);
    beat(2);
  }
};

TEST_P(LastDisk, replaced_leads_nothing_and_the_other_only_when_asked) {
  come_back(1, {disk(1, 1)});
  beat(1);
  report(1, disk(1, 1));
  EXPECT_EQ(leader(), -1);
  EXPECT_EQ(elect_unclean().error_code, ErrorCode::none);
  EXPECT_EQ(leader(), 2) << "not the first replica, which has nothing";
  EXPECT_EQ(partition().isr, ids({2}));
}

TEST_P(LastDisk, out_of_order_is_waited_for) {
  come_back(1, {disk(1, 7)});  // its other directory
  beat(1);
  EXPECT_EQ(leader(), -1);
  fence(2);
  EXPECT_EQ(elect_unclean().error_message,
            "Eligible topic partition leaders are not available. The log directory of replica 1 is "
            "offline.");
  fence(1);
  come_back(1, {disk(1, 7), disk(1)});
  beat(1);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(partition().recovery_state, LeaderRecoveryState::recovered);
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutElr, LastDisk, ::testing::Bool());

TEST_F(Losses, of_the_only_replica_begin_it_anew_as_in_kafka) {
  finalize_elr(1);
  create({1});
  fence(1);
  come_back(1, {disk(1, 1)});
  report(1, disk(1, 1));
  EXPECT_EQ(leader(), -1) << "still fenced";
  beat(1);
  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(partition().directory_of(BrokerId(1)), disk(1, 1));
}

TEST_F(Losses, of_the_only_replica_count_as_an_unclean_election) {
  finalize_elr(1);
  create({1});
  fence(1);
  come_back(1, {disk(1, 1)});
  beat(1);
  report(1, disk(1, 1));
  EXPECT_EQ(leader(), 1);
  ASSERT_EQ(elected.size(), 1u);
  EXPECT_EQ(elected[0].from, ElectedFrom::out_of_sync) << "what it held is lost, and is to be told";
}

TEST_F(Losses, do_not_let_a_replica_join_before_its_place_is_known) {
  create({1, 2});
  fence(2);
  come_back(2, {disk(2, 1)});
  beat(2);
  const auto propose = [this] {
    protocol::AlterPartitionRequest request;
    request.broker_id = 1;
    request.broker_epoch = cluster.image.broker(BrokerId(1))->epoch.value();
    auto& topic = request.topics.emplace_back();
    topic.topic_id = cluster.image.topic("t")->id;
    auto& wanted = topic.partitions.emplace_back();
    wanted.leader_epoch = partition().leader_epoch.value();
    wanted.partition_epoch = partition().partition_epoch;
    for (const int id : {1, 2}) wanted.new_isr_with_epochs.push_back({.broker_id = id});
    const auto decision = alter_partition(cluster.image, cluster.server, request, 3);
    return decision.response.topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(propose(), ErrorCode::ineligible_replica);
  report(2, disk(2, 1));
  EXPECT_EQ(propose(), ErrorCode::none);
}

}  // namespace
}  // namespace cairn::metadata
