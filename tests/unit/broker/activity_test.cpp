// SPDX-License-Identifier: Apache-2.0
// The history events that a broker derives from the metadata.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/broker/activity.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/runtime/asio.hpp>

#include "tests/unit/metadata/cluster.hpp"

namespace cairn::broker {

class MetadataHistory : public ::testing::Test {
 protected:
  MetadataHistory() {
    cluster_.create_one(metadata::testing::Cluster::assigned("orders", {{1, 2, 3}}));
    cluster_.image.offset = Offset(1);
    before_ = cluster_.image;
  }

  void publish_for_broker_1(log::DiskState state) {
    const metadata::Broker& broker = *cluster_.image.broker(BrokerId(1));
    const auto report = metadata::condition_report(
        broker, "cluster", {{broker.log_dirs.front(), {state, std::chrono::milliseconds(400)}}});
    cluster_.image.brokers.set(BrokerId(1),
                               metadata::with_reported_conditions(broker, report).value());
  }
  void change_partition(std::vector<std::int32_t> isr) {
    protocol::PartitionChangeRecord change;
    change.topic_id = cluster_.image.topic("orders")->id;
    change.partition_id = 0;
    change.leader = isr.front();
    change.isr = std::move(isr);
    cluster_.apply_all({{std::move(change), 2}});
  }
  std::vector<std::string> events() {
    runtime::asio::run_until_done([this](runtime::Shard& shard) { return collect(shard); });
    return std::move(events_);
  }

 private:
  runtime::Task<> collect(runtime::Shard& shard) {
    record_changes(shard, before_, cluster_.image);
    for (const HistoryEvent& event : shard.history().events())
      events_.push_back(event.code + ": " + event.detail);
    co_return;
  }

  metadata::testing::Cluster cluster_{3};
  metadata::Image before_;
  std::vector<std::string> events_;
};

TEST_F(MetadataHistory, an_amended_registration_is_no_event) {
  publish_for_broker_1(log::DiskState::slow);
  EXPECT_THAT(events(), ::testing::IsEmpty());
}

TEST_F(MetadataHistory, changes_name_the_disk_that_caused_them) {
  publish_for_broker_1(log::DiskState::slow);
  change_partition({2, 3});
  EXPECT_THAT(events(),
              ::testing::ElementsAre("follower_disk_unhealthy: the disk of broker 1 is slow",
                                     "leader_elected: the disk of broker 1 is slow"));
}

TEST_F(MetadataHistory, a_follower_on_a_healthy_disk_has_lagged) {
  publish_for_broker_1(log::DiskState::slow);
  change_partition({1, 2});
  EXPECT_THAT(events(), ::testing::ElementsAre("follower_lagged: "));
}

}  // namespace cairn::broker
