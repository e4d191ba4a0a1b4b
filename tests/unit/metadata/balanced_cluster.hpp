// SPDX-License-Identifier: Apache-2.0
// A cluster in which the balancer runs once a second, brokers report their logs, and replicas catch
// up after a fixed time. It records each replica that the balancer begins to copy. Owner: a test.
#pragma once

#include <tuple>

#include <cairn/metadata/balancer.hpp>
#include <cairn/metadata/partitions.hpp>
#include <cairn/metadata/reassignments.hpp>
#include <cairn/metadata/snapshot.hpp>

#include "cluster.hpp"
#include "new_records.hpp"
#include "wire.hpp"

namespace cairn::metadata::testing {

struct BalancedCluster : Cluster {
  static constexpr std::int64_t gib = std::int64_t{1} << 30;

  Balancer balancer;
  Instant now{};
  std::int64_t partition_bytes = gib;
  std::map<int, std::int64_t> other_bytes;  // on each broker's disk of 100 GiB
  std::set<int> without_report;
  std::chrono::seconds copy_time{3};
  std::optional<Duration> leader_check_interval = std::chrono::hours(24);
  std::vector<balance::Step> copies;
  std::vector<std::string> warnings;

  explicit BalancedCluster(int count) : Cluster(0) {
    apply_all(state_records(image, {.is_new_cluster = true}));
    for (int id = 1; id <= count; ++id) join(id);
  }

  balance::Status status() const { return balancer_status(image, server, no_broker); }

  void join(int id) {
    add_broker(id);
    Broker broker = *image.broker(BrokerId(id));
    broker.features[std::string(balancer_feature.name)] = {};
    apply_all({to_record(broker, image.metadata_version())});
    apply_all(carry_out(image, server, status(), {}));
  }
  void stop(int id) {
    apply_all(leave_partitions(image, server, BrokerId(id), Stop::clean));
    fence(id);
  }
  void start(int id) { fence(id, false); }
  void configure(const char* key, std::optional<std::string> value) {
    apply_all({config_record({ResourceType::broker, ""}, key, std::move(value))});
  }
  void reassign_manually(const std::string& topic, int index, std::vector<std::int32_t> replicas) {
    protocol::AlterPartitionReassignmentsRequest request;
    request.topics.push_back(
        {.name = topic,
         .partitions = {{.partition_index = index, .replicas = std::move(replicas)}}});
    auto decision = alter_partition_reassignments(image, server, request);
    note_manual(image, request, decision);
    apply_all(decision.records);
  }

  void run(std::chrono::seconds duration) {
    for (const Instant end = now + duration; now < end; now += std::chrono::seconds(1)) {
      catch_up();
      const balance::Status before = status();
      const BalancerOrders orders =
          balancer.step({image, before, reports(), leader_check_interval, now});
      apply_all(carry_out(image, server, before, orders));
      apply_all(elect_preferred(image, server, orders.elections));
      std::ranges::copy_if(orders.steps, std::back_inserter(copies),
                           [](const auto& step) { return step.transfer.to != no_broker; });
      warnings.insert(warnings.end(), orders.warnings.begin(), orders.warnings.end());
    }
  }

  /// Of the brokers 1, 2, ...
  std::vector<int> count(const std::function<bool(const Partition&, BrokerId)>& holds) const {
    std::vector<int> counts(image.brokers.size());
    for (const auto& [topic_id, topic] : image.topics) {
      for (const auto& [index, partition] : topic->partitions) {
        for (std::size_t i = 0; i < counts.size(); ++i)
          counts[i] += holds(partition, BrokerId(static_cast<int>(i) + 1)) ? 1 : 0;
      }
    }
    return counts;
  }
  std::vector<int> replicas() const { return count(&Partition::has_replica); }
  std::vector<int> leaders() const {
    return count([](const Partition& partition, BrokerId id) { return partition.leader == id; });
  }

 private:
  LoadReports reports() const {
    LoadReports all;
    for (const auto& [id, broker] : image.brokers) {
      if (broker.fenced || without_report.contains(id.value())) continue;
      protocol::DescribeLogDirsResponse response;
      auto& directory = response.results.emplace_back();
      directory.log_dir = "/data";
      directory.total_bytes = 100 * gib;
      directory.usable_bytes =
          100 * gib - (other_bytes.contains(id.value()) ? other_bytes.at(id.value()) : 0);
      for (const auto& [topic_id, topic] : image.topics) {
        directory.topics.push_back({.name = topic->name});
        for (const auto& [index, partition] : topic->partitions) {
          if (!partition.has_replica(id) || contains(partition.adding_replicas, id)) continue;
          directory.topics.back().partitions.push_back(
              {.partition_index = index.value(), .partition_size = partition_bytes});
          directory.usable_bytes -= partition_bytes;
        }
      }
      LoadReport report{.broker = id, .epoch = broker.epoch, .directories = broker.log_dirs};
      report.set_log_dirs(response);
      report = to_load_report(to_request(report));
      report.received = now;
      all[id] = std::make_shared<const LoadReport>(std::move(report));
    }
    return all;
  }

  void catch_up() {
    std::vector<Record> records;
    const auto is_active = [this](BrokerId id) { return image.is_active(id); };
    for (const auto& [topic_id, topic] : image.topics) {
      for (const auto& [index, partition] : topic->partitions) {
        std::vector<BrokerId> isr = partition.isr;
        for (const BrokerId id : without(partition.replicas, partition.isr)) {
          if (!is_active(id) || !image.broker(id)->has_directory(partition.directory_of(id)))
            continue;
          const auto began = behind_since_.try_emplace({topic_id, index, id}, now).first;
          if (now < began->second + copy_time) continue;
          behind_since_.erase(began);
          isr.push_back(id);
        }
        if (isr == partition.isr || partition.leader == no_broker) continue;
        PartitionChange change(topic_id, index, partition,
                               partition_rules(image, server, *topic, is_active));
        records.push_back(change.set_target_isr(std::move(isr)).build().value());
      }
    }
    apply_all(records);
  }

  std::map<std::tuple<TopicId, PartitionIndex, BrokerId>, Instant> behind_since_;
};

}  // namespace cairn::metadata::testing
