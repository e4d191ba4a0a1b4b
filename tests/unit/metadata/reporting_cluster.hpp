// SPDX-License-Identifier: Apache-2.0
// Three brokers that report their logs and disks, with an active controller's soft state. Topic "t"
// has one partition. Owner: a test.
#pragma once

#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/disk_moves.hpp>
#include <cairn/metadata/elections.hpp>
#include <cairn/metadata/partitions.hpp>

#include "cluster.hpp"

namespace cairn::metadata::testing {

struct ReportingCluster : ::testing::Test {
  enum class Start : std::uint8_t { clean, unclean };
  enum class Release : std::uint8_t { current, earlier };

  ReportingCluster() {
    set_default("min.insync.replicas", "2");
    for (int id = 1; id <= 3; ++id) start(id);
  }

  BrokerContext context() const { return {cluster.server, "cluster", next, now, 1}; }
  static DirectoryId disk_of(int id) { return {9, static_cast<std::uint64_t>(id) + 1000}; }
  const Broker& broker(int id) const { return *cluster.image.broker(BrokerId(id)); }
  const Partition& partition() const { return cluster.partition("t"); }
  int leader() const { return partition().leader.value(); }

  void commit(const std::vector<Record>& records) {
    for (const LeaderElection& one : elections(cluster.image, records)) last_election = one.from;
    cluster.apply_all(records);
    next += std::ssize(records);
  }
  void set_default(std::string key, std::string value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ResourceType::broker);
    record.name = std::move(key);
    record.value = std::move(value);
    commit({{std::move(record), 0}});
  }
  void enable_elr() {
    protocol::FeatureLevelRecord elr;
    elr.name = elr_feature;
    elr.feature_level = 1;
    commit({{std::move(elr), 0}});
  }
  void create(std::vector<std::int32_t> replicas = {1, 2, 3}) {
    auto topic = Cluster::assigned("t", {std::move(replicas)});
    ASSERT_EQ(cluster.create_one(std::move(topic)).error_code, ErrorCode::none);
  }

  void start(int id, Start how = Start::unclean, Release release = Release::current) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = Uuid{8, static_cast<std::uint64_t>(next.value())};
    request.log_dirs = {disk_of(id)};
    if (how == Start::clean) request.previous_broker_epoch = broker(id).epoch.value();
    std::vector<SupportedFeature> features = cluster.features_of_cairn();
    if (release == Release::current) features.push_back(disk_reports_feature);
    for (const SupportedFeature& feature : features) {
      request.features.push_back({.name = std::string(feature.name),
                                  .min_supported_version = feature.range.min,
                                  .max_supported_version = feature.range.max});
    }
    const auto decision = register_broker(cluster.image, heartbeats, context(), request);
    ASSERT_EQ(decision.response.error_code, ErrorCode::none);
    commit(decision.records);
    beat(id);
  }
  void beat(int id) {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id;
    request.broker_epoch = broker(id).epoch.value();
    request.current_metadata_offset = next.value();
    commit(broker_heartbeat(cluster.image, heartbeats, context(), request).records);
    heartbeats.touch(BrokerId(id), broker(id).epoch, now, next);
  }
  void stop(int id) {
    heartbeats.forget(BrokerId(id));
    commit(fence_broker(cluster.image, heartbeats, context(), BrokerId(id)));
  }
  void crash_all() {
    for (int id = 1; id <= 3; ++id) heartbeats.forget(BrokerId(id));
    for (int id = 1; id <= 3; ++id) stop(id);
  }

  ErrorCode report(int id, LogReport log) {
    log.topic = cluster.image.topic("t")->id;
    log.partition = PartitionIndex(0);
    if (log.leader_epoch == no_epoch) log.leader_epoch = partition().leader_epoch;
    const auto request = to_request(BrokerId(id), broker(id).epoch, {&log, 1});
    EXPECT_TRUE(has_log_reports(request));
    const auto decision = reports.decide(cluster.image, heartbeats, context(), request);
    commit(decision.records);
    return decision.response.error_code;
  }
  /// As a broker does while its condition lasts.
  void report(int id, log::DiskState state, int latency_ms,
              DiskMoves::Moving moving = DiskMoves::Moving::allowed) {
    report_once(id, state, latency_ms, moving);
    now += DiskMoves::slow_disk_delay;
    report_once(id, state, latency_ms, moving);
  }
  void report_once(int id, log::DiskState state, int latency_ms,
                   DiskMoves::Moving moving = DiskMoves::Moving::allowed) {
    DiskConditions conditions;
    if (state != log::DiskState::healthy || latency_ms > 0) {
      conditions[disk_of(id)] = {.state = state, .latency = std::chrono::milliseconds(latency_ms)};
    }
    const auto request = condition_report(broker(id), "cluster", conditions);
    commit(moves.decide_report(cluster.image, context(), request, moving).records);
  }

  Cluster cluster{0};
  Heartbeats heartbeats{std::chrono::seconds(9)};
  LogReports reports;
  DiskMoves moves;
  Instant now{std::chrono::hours(1)};
  Offset next{1000};
  ElectedFrom last_election = ElectedFrom::isr;
};

}  // namespace cairn::metadata::testing
