// SPDX-License-Identifier: Apache-2.0
#include <cairn/metadata/brokers.hpp>
#include <cairn/metadata/partitions.hpp>
#include <cairn/metadata/snapshot.hpp>

#include "cluster.hpp"

namespace cairn::metadata {
namespace {

using testing::Cluster;
using testing::ids;

struct Brokers : ::testing::Test {
  Cluster cluster{0};
  Heartbeats heartbeats{std::chrono::seconds(9)};
  Instant now{std::chrono::hours(1)};
  Offset next{50};

  BrokerContext context() const { return {cluster.server, "cluster", next, now, 1}; }

  static protocol::BrokerRegistrationRequest registration(int id, std::uint64_t incarnation = 1) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = Uuid{7, 1000 + incarnation};
    request.log_dirs = {Uuid{9, static_cast<std::uint64_t>(1000 + id)}};
    for (const SupportedFeature& feature : supported_features()) {
      auto& has = request.features.emplace_back();
      has.name = feature.name;
      has.min_supported_version = feature.range.min;
      has.max_supported_version = feature.range.max;
    }
    return request;
  }
  protocol::BrokerRegistrationResponse enrol(protocol::BrokerRegistrationRequest request) {
    auto decision = register_broker(cluster.image, heartbeats, context(), request);
    cluster.apply_all(decision.records);
    if (decision.response.error_code == ErrorCode::none) {
      heartbeats.touch(BrokerId(request.broker_id), BrokerEpoch(decision.response.broker_epoch),
                       now, no_offset);
    }
    next += 100;
    return decision.response;
  }
  void fence(int id) {
    cluster.apply_all(fence_broker(cluster.image, heartbeats, context(), BrokerId(id)));
    heartbeats.forget(BrokerId(id));
  }
  protocol::BrokerHeartbeatResponse beat(int id, bool want_shut_down = false) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = cluster.image.broker(BrokerId(id))->epoch.value();
    request.current_metadata_offset = next.value();
    request.want_shut_down = want_shut_down;
    auto decision = broker_heartbeat(cluster.image, heartbeats, context(), request);
    cluster.apply_all(decision.records);
    heartbeats.touch(BrokerId(id), BrokerEpoch(request.broker_epoch), now, next);
    if (want_shut_down && !decision.response.should_shut_down && !decision.records.empty()) {
      heartbeats.set_shutdown_offset(BrokerId(id), next);
    }
    return decision.response;
  }
};

TEST_F(Brokers, without_group_version_may_not_return_beside_a_kafka_broker) {
  auto early_cairn = registration(1);
  std::erase_if(early_cairn.features, [](const auto& has) { return has.name == "group.version"; });
  ASSERT_EQ(enrol(early_cairn).error_code, ErrorCode::none);
  ASSERT_EQ(enrol(registration(2)).error_code, ErrorCode::none);  // no cairn.* feature
  cluster.image.features.set("group.version", 1);
  EXPECT_EQ(enrol(early_cairn).error_code, ErrorCode::unsupported_version);
}

TEST_F(Brokers, without_group_version_may_return_to_a_cluster_that_has_it_but_not_join_one) {
  const auto of_earlier_version = [](int id, std::uint64_t incarnation) {
    auto request = registration(id, incarnation);
    std::erase_if(request.features, [](const auto& has) { return has.name == "group.version"; });
    return request;
  };
  ASSERT_EQ(enrol(of_earlier_version(1, 1)).error_code, ErrorCode::none);
  cluster.image.features.set("group.version", 1);
  fence(1);
  EXPECT_EQ(enrol(of_earlier_version(1, 2)).error_code, ErrorCode::none);
  EXPECT_EQ(enrol(of_earlier_version(2, 1)).error_code, ErrorCode::unsupported_version);
}

TEST_F(Brokers, a_new_broker_is_fenced_until_it_has_caught_up) {
  const auto answer = enrol(registration(1));
  EXPECT_EQ(answer.broker_epoch, 50) << "the end of the log when it was handled";
  EXPECT_TRUE(cluster.image.broker(BrokerId(1))->fenced);
  protocol::BrokerHeartbeatRequest early;
  early.broker_id = 1;
  early.broker_epoch = 50;
  early.current_metadata_offset = 49;
  const auto kept = broker_heartbeat(cluster.image, heartbeats, context(), early);
  EXPECT_TRUE(kept.records.empty());
  EXPECT_TRUE(kept.response.is_fenced);
  EXPECT_FALSE(kept.response.is_caught_up);
  const auto unfenced = beat(1);
  EXPECT_FALSE(unfenced.is_fenced);
  EXPECT_TRUE(cluster.image.is_active(BrokerId(1)));
}

TEST_F(Brokers, refuses_strangers_and_second_selves) {
  auto stranger = registration(1);
  stranger.cluster_id = "other";
  EXPECT_EQ(enrol(stranger).error_code, ErrorCode::inconsistent_cluster_id);
  auto homeless = registration(1);
  homeless.log_dirs.clear();
  EXPECT_EQ(enrol(homeless).error_code, ErrorCode::invalid_registration);
  auto old = registration(1);
  old.features[0].max_supported_version = 29;
  EXPECT_EQ(enrol(old).error_code, ErrorCode::unsupported_version);
  EXPECT_EQ(enrol(registration(1, 1)).error_code, ErrorCode::none);
  EXPECT_EQ(enrol(registration(1, 2)).error_code, ErrorCode::duplicate_broker_registration);
  now += std::chrono::seconds(10);
  EXPECT_EQ(enrol(registration(1, 2)).error_code, ErrorCode::none);
  auto thief = registration(2);
  thief.log_dirs = registration(1).log_dirs;
  EXPECT_EQ(enrol(thief).error_code, ErrorCode::invalid_registration);
}

TEST_F(Brokers, need_no_feature_that_is_only_kept_for_kafka) {
  cluster.image.features.set("transaction.version", 2);
  EXPECT_EQ(enrol(registration(1)).error_code, ErrorCode::none);
  cluster.image.features.set("some.version", 1);
  EXPECT_EQ(enrol(registration(1)).error_code, ErrorCode::unsupported_version);
}

TEST_F(Brokers, the_same_incarnation_keeps_its_epoch) {
  enrol(registration(1));
  beat(1);
  const auto again = enrol(registration(1));
  EXPECT_EQ(again.broker_epoch, 50);
  EXPECT_TRUE(cluster.image.is_active(BrokerId(1))) << "not fenced by amending";
}

TEST_F(Brokers, fencing_moves_leaders_and_unfencing_elects_where_there_is_none) {
  for (int id = 1; id <= 2; ++id) {
    enrol(registration(id, static_cast<std::uint64_t>(id)));
    beat(id);
  }
  cluster.create({Cluster::assigned("two", {{1, 2}}), Cluster::assigned("one", {{1}})});
  fence(1);
  EXPECT_EQ(cluster.partition("two").leader, BrokerId(2));
  EXPECT_EQ(cluster.partition("two").isr, ids({2}));
  EXPECT_EQ(cluster.partition("one").leader, no_broker);
  EXPECT_EQ(cluster.partition("one").isr, ids({1}));
  beat(1);
  EXPECT_EQ(cluster.partition("one").leader, BrokerId(1));
  EXPECT_EQ(cluster.partition("one").leader_epoch, Epoch(2));
}

/// As after a change of the active controller, which has heard nothing of some yet.
TEST_F(Brokers, only_those_that_are_heard_get_partitions_without_a_leader) {
  enrol(registration(1));
  beat(1);
  cluster.create({Cluster::assigned("t", {{1}})});
  fence(1);
  const BrokerEpoch epoch = cluster.image.broker(BrokerId(1))->epoch;
  protocol::BrokerRegistrationChangeRecord unfenced;
  unfenced.broker_id = 1;
  unfenced.broker_epoch = epoch.value();
  unfenced.fenced = -1;
  cluster.apply_all({to_record(std::move(unfenced))});
  EXPECT_TRUE(elect_leaderless(cluster.image, heartbeats, context()).empty());
  heartbeats.touch(BrokerId(1), epoch, now, next);
  cluster.apply_all(elect_leaderless(cluster.image, heartbeats, context()));
  EXPECT_EQ(cluster.partition("t").leader, BrokerId(1));
}

TEST_F(Brokers, a_failed_directory_takes_its_replicas_out_and_no_others) {
  auto two_directories = registration(1, 1);
  const DirectoryId good = two_directories.log_dirs[0];
  const DirectoryId bad{9, 5'001};
  two_directories.log_dirs.push_back(bad);
  enrol(two_directories);
  beat(1);
  enrol(registration(2, 2));
  beat(2);
  cluster.create({Cluster::assigned("moves", {{1, 2}}), Cluster::assigned("stays", {{1, 2}}),
                  Cluster::assigned("alone", {{1}}), Cluster::assigned("follows", {{2, 1}})});
  for (const char* name : {"moves", "stays", "alone", "follows"}) {
    protocol::PartitionChangeRecord place;
    place.topic_id = cluster.image.topic(name)->id;
    place.partition_id = 0;
    place.directories.emplace();
    for (const BrokerId replica : cluster.partition(name).replicas) {
      const DirectoryId of_first = std::string_view(name) == "stays" ? good : bad;
      place.directories->push_back(replica == BrokerId(1) ? of_first : DirectoryId{9, 1'002});
    }
    cluster.apply_all({{std::move(place), 1}});
  }
  const auto failed = [this](std::vector<DirectoryId> directories) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = 1;
    request.broker_epoch = cluster.image.broker(BrokerId(1))->epoch.value();
    request.current_metadata_offset = next.value();
    request.offline_log_dirs = std::move(directories);
    auto decision = broker_heartbeat(cluster.image, heartbeats, context(), request);
    cluster.apply_all(decision.records);
    return decision;
  };
  EXPECT_TRUE(failed({Uuid{9, 77}}).records.empty()) << "a directory that it never had";
  EXPECT_FALSE(failed({bad}).response.is_fenced);
  EXPECT_EQ(cluster.partition("moves").leader, BrokerId(2));
  EXPECT_EQ(cluster.partition("moves").isr, ids({2}));
  EXPECT_EQ(cluster.partition("stays").leader, BrokerId(1));
  EXPECT_EQ(cluster.partition("stays").isr, ids({1, 2}));
  EXPECT_EQ(cluster.partition("alone").leader, no_broker);
  EXPECT_EQ(cluster.partition("alone").isr, ids({1}));
  EXPECT_EQ(cluster.partition("follows").leader, BrokerId(2));
  EXPECT_EQ(cluster.partition("follows").isr, ids({2}));
  EXPECT_EQ(cluster.image.broker(BrokerId(1))->log_dirs, std::vector{good});
  EXPECT_TRUE(cluster.image.is_active(BrokerId(1)));
  EXPECT_TRUE(failed({bad}).records.empty()) << "that is known";
}

TEST_F(Brokers, whose_directories_are_all_cordoned_get_no_new_partitions) {
  for (const int id : {1, 2}) {
    enrol(registration(id, static_cast<std::uint64_t>(id)));
    beat(id);
  }
  const auto cordon = [this](int id, std::vector<DirectoryId> directories) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = cluster.image.broker(BrokerId(id))->epoch.value();
    request.current_metadata_offset = next.value();
    request.cordoned_log_dirs = std::move(directories);
    auto decision = broker_heartbeat(cluster.image, heartbeats, context(), request);
    cluster.apply_all(decision.records);
    return decision.records.size();
  };
  const DirectoryId first{9, 1001}, second{9, 1002};
  EXPECT_EQ(cordon(1, {first}), 1u);
  EXPECT_EQ(cordon(1, {first}), 0u) << "that is known";
  cluster.create({Cluster::wanted("t", 4, 1)});
  for (int i = 0; i < 4; ++i) EXPECT_EQ(cluster.partition("t", i).replicas, ids({2}));
  cordon(2, {second});
  const auto refused = cluster.create_one(Cluster::wanted("none", 1, 1));
  EXPECT_EQ(refused.error_code, ErrorCode::invalid_replication_factor);
  EXPECT_EQ(refused.error_message,
            "Unable to replicate the partition 1 time(s): All brokers are currently fenced, or "
            "have all their log directories cordoned.");
  const auto by_hand = cluster.create_one(Cluster::assigned("none", {{1}}));
  EXPECT_EQ(by_hand.error_code, ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(by_hand.error_message,
            "The manual partition assignment includes broker 1, but all its log directories are "
            "cordoned.");
  EXPECT_EQ(cordon(1, {}), 1u);
  EXPECT_EQ(cluster.create_one(Cluster::wanted("some", 1, 1)).error_code, ErrorCode::none);
  cluster.image.features.set(std::string(metadata_version_feature), std::int16_t{29});
  EXPECT_EQ(cordon(1, {first}), 0u) << "no record of that version can say it";
}

TEST_F(Brokers, controlled_shutdown_first_moves_then_lets_go) {
  enrol(registration(1));
  beat(1);
  cluster.create({Cluster::assigned("t", {{1}})});
  EXPECT_FALSE(beat(1, true).should_shut_down);
  EXPECT_TRUE(cluster.image.broker(BrokerId(1))->in_controlled_shutdown);
  EXPECT_EQ(cluster.partition("t").leader, no_broker);
  EXPECT_TRUE(beat(1, true).should_shut_down);
  EXPECT_TRUE(cluster.image.broker(BrokerId(1))->fenced);
}

TEST_F(Brokers, silence_is_noticed_and_only_then) {
  enrol(registration(1));
  beat(1);
  now += std::chrono::seconds(8);
  EXPECT_TRUE(heartbeats.silent(cluster.image, now).empty());
  now += std::chrono::seconds(2);
  EXPECT_TRUE(heartbeats.silent(cluster.image, now).empty()) << "its heartbeat may have arrived";
  EXPECT_EQ(heartbeats.next_deadline(cluster.image), now + std::chrono::seconds(1));
  now += std::chrono::seconds(1);
  EXPECT_EQ(heartbeats.silent(cluster.image, now), ids({1}));
}

/// Stopped for longer than a session, it finds all sessions over.
TEST_F(Brokers, a_controller_that_stood_still_hears_them_before_it_judges_L40) {
  enrol(registration(1));
  beat(1);
  now += std::chrono::minutes(1);
  EXPECT_TRUE(heartbeats.silent(cluster.image, now).empty());
  now += std::chrono::milliseconds(100);
  beat(1);
  now += std::chrono::seconds(1);
  EXPECT_TRUE(heartbeats.silent(cluster.image, now).empty());
}

TEST_F(Brokers, producer_ids_come_in_blocks_that_never_overlap) {
  enrol(registration(1));
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = 1;
  request.broker_epoch = 50;
  for (const std::int64_t first : {0, 1000, 2000}) {
    auto decision = allocate_producer_ids(cluster.image, request);
    cluster.apply_all(decision.records);
    EXPECT_EQ(decision.response.producer_id_start, first);
    EXPECT_EQ(decision.response.producer_id_len, 1000);
  }
  request.broker_epoch = 1;
  EXPECT_EQ(allocate_producer_ids(cluster.image, request).response.error_code,
            ErrorCode::stale_broker_epoch);
}

TEST_F(Brokers, controllers_that_are_gone_are_unregistered) {
  const auto register_one = [&](std::int32_t id) {
    protocol::ControllerRegistrationRequest request;
    request.controller_id = id;
    cluster.apply_all(register_controller(cluster.image, request).records);
  };
  const auto unregister = [&](std::int32_t id) {
    protocol::UnregisterControllerRequest request;
    request.controller_id = id;
    auto decision = unregister_controller(cluster.image, BrokerId(1), request);
    cluster.apply_all(decision.records);
    EXPECT_EQ(decision.response.error_code == ErrorCode::none, !decision.response.error_message);
    return decision.response.error_code;
  };
  register_one(1);
  register_one(2);
  EXPECT_EQ(unregister(1), ErrorCode::invalid_request) << "it decides";
  EXPECT_EQ(unregister(3), ErrorCode::controller_id_not_registered);
  cluster.image.features.set(std::string(metadata_version_feature), std::int16_t{32});
  EXPECT_EQ(unregister(2), ErrorCode::unsupported_version);
  cluster.image.features.set(std::string(metadata_version_feature), std::int16_t{33});
  EXPECT_EQ(unregister(2), ErrorCode::none);
  EXPECT_FALSE(cluster.image.controllers.contains(BrokerId(2)));
  EXPECT_EQ(unregister(2), ErrorCode::controller_id_not_registered);
}

struct Features : ::testing::Test {
  Cluster cluster;
  FeatureDecision ask(std::string feature, std::int16_t level, std::int8_t type = 1) {
    protocol::UpdateFeaturesRequest request;
    auto& update = request.feature_updates.emplace_back();
    update.feature = std::move(feature);
    update.max_version_level = level;
    update.upgrade_type = type;
    return update_features(cluster.image, cluster.server, request, 2, 1);
  }
};

TEST_F(Features, refuses_levels_nobody_supports) {
  const auto decided = ask("metadata.version", 34);
  EXPECT_EQ(decided.decision.response.error_code, ErrorCode::invalid_update_version);
  EXPECT_TRUE(decided.decision.records.empty());
  EXPECT_EQ(ask("share.version", 3).decision.response.error_code,
            ErrorCode::invalid_update_version);
}

TEST_F(Features, of_group_types_are_named_while_they_are_disabled) {
  cluster.image.features.set("group.version", 1);
  cluster.image.features.set("share.version", 0);
  cluster.image.features.set("streams.version", 0);
  EXPECT_EQ(disabled_group_features(cluster.image), "share.version=2 streams.version=1");
  cluster.image.features.set("share.version", 1);
  cluster.image.features.set("streams.version", 1);
  EXPECT_EQ(disabled_group_features(cluster.image), "");
}

TEST_F(Features, eligible_leader_replicas_need_a_minimum_that_the_controller_knows) {
  const auto set = [&](std::string broker, std::string value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ResourceType::broker);
    record.resource_name = std::move(broker);
    record.name = "min.insync.replicas";
    record.value = std::move(value);
    cluster.apply_all({{std::move(record), 0}});
  };
  set("1", "3");
  const auto decided = ask("eligible.leader.replicas.version", 1);
  EXPECT_EQ(decided.decision.response.error_code, ErrorCode::none);
  cluster.apply_all(decided.decision.records);
  EXPECT_TRUE(supports_elr(cluster.image));
  EXPECT_EQ(cluster.image.overrides(ResourceType::broker, "")->at("min.insync.replicas"), "1");
  EXPECT_FALSE(cluster.image.overrides(ResourceType::broker, "1")->contains("min.insync.replicas"));
  EXPECT_EQ(ask("eligible.leader.replicas.version", 0, 2).decision.records.size(), 1u);
  EXPECT_EQ(ask("eligible.leader.replicas.version", 2).decision.response.error_code,
            ErrorCode::invalid_update_version);
  protocol::RegisterBrokerRecord old;  // of software that does not know the feature
  old.broker_id = 9;
  cluster.apply_all({{std::move(old), 4}});
  EXPECT_EQ(ask("eligible.leader.replicas.version", 1).decision.response.error_code,
            ErrorCode::invalid_update_version);
}

TEST_F(Features, of_a_new_cluster_have_what_they_need) {
  cluster.image = {};
  cluster.apply_all(first_records(bootstrap_records(latest_metadata_version), cluster.server));
  EXPECT_EQ(cluster.image.metadata_version(), latest_metadata_version);
  EXPECT_TRUE(supports_elr(cluster.image));
  EXPECT_EQ(cluster.image.overrides(ResourceType::broker, "")->at("min.insync.replicas"), "1");
  EXPECT_EQ(cluster.image.feature(transaction_version_feature), 2);
  EXPECT_EQ(first_records(bootstrap_records(25), cluster.server).size(), 3u) << "before 4.1";
  EXPECT_EQ(first_records(bootstrap_records(21), cluster.server).size(), 1u) << "before 4.0";
  EXPECT_EQ(cluster.image.feature(group_version_feature), 1);
}

TEST_F(Features, a_downgrade_must_be_meant_and_must_lose_nothing) {
  const auto code_of = [&](std::int16_t level, std::int8_t type) {
    return ask("metadata.version", level, type).decision.response.error_code;
  };
  EXPECT_EQ(code_of(32, 1), ErrorCode::invalid_update_version) << "not meant";
  EXPECT_EQ(code_of(32, 2), ErrorCode::invalid_update_version) << "33 changed records";
  cluster = Cluster(1, 31);
  EXPECT_EQ(code_of(30, 2), ErrorCode::none) << "31 changed nothing";
  EXPECT_EQ(code_of(29, 2), ErrorCode::invalid_update_version) << "30 changed records";
  cluster = Cluster(1, 29);
  EXPECT_EQ(ask("metadata.version", 24, 2).decision.response.error_code, ErrorCode::none);
  EXPECT_EQ(ask("metadata.version", 30).decision.records.size(), 1u);
}

}  // namespace
}  // namespace cairn::metadata
