// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "src/cli/cluster/health_report.hpp"

namespace cairn::cli {

class StorageHealth : public ::testing::Test {
 protected:
  StorageHealth() {
    seen_.cluster.brokers = {{BrokerId(1), {"h", 9092}, std::nullopt}};
    client::QuorumDescription quorum;
    quorum.leader = BrokerId(1);
    seen_.quorum = quorum;
    report.directories = {{.broker = BrokerId(1),
                           .id = "one",
                           .path = "/data",
                           .flush_ms = 300,
                           .free_bytes = 1 << 20,
                           .total_bytes = 4 << 20}};
  }

  std::vector<Problem> problems() {
    seen_.storage = diagnosis::merge_storage(seen_.cluster, {{BrokerId(1), &report}});
    return judge(seen_);
  }
  void expect_output(const std::string& text, const std::string& json) {
    const std::vector<Problem> found = problems();
    EXPECT_THAT(health_as_text(seen_, found, Detail::ten), ::testing::HasSubstr(text));
    EXPECT_THAT(health_as_json(seen_, found), ::testing::HasSubstr(json));
  }

  status::Report report;

 private:
  ClusterStatus seen_;
};

TEST_F(StorageHealth, is_good_with_healthy_disks_and_without_a_report) {
  EXPECT_TRUE(problems().empty());
  report = {};
  EXPECT_TRUE(problems().empty());
}

TEST_F(StorageHealth, names_the_broker_the_directory_and_the_state) {
  report.directories[0].state = log::DiskState::slow;
  expect_output("broker 1 has a slow log directory /data (flushes take 300 ms)",
                R"("kind":"unhealthy_disk","node":1,"directory":"/data",)"
                R"("directory_id":"one","state":"slow")");
  report.directories[0].state = log::DiskState::full;
  expect_output("full log directory /data (1.0 MiB of 4.0 MiB free)", R"("healthy":false)");
}

TEST_F(StorageHealth, names_the_stalled_disk_of_a_broker_that_does_not_respond) {
  report.published_directories = {
      {.broker = BrokerId(2), .id = "two", .state = log::DiskState::stalled}};
  expect_output("broker 2 has a stalled log directory with ID two",
                R"("node":2,"directory":null,"directory_id":"two")");
}

TEST_F(StorageHealth, shows_a_short_time_left_without_failing) {
  report.directories[0].seconds_left = 480;
  EXPECT_TRUE(problems().empty());
  expect_output("/data has 1.0 MiB of 4.0 MiB free, full in about 8 min",
                R"("seconds_until_full":480)");
}

TEST_F(StorageHealth, names_corrupt_and_unserved_replicas) {
  const TopicPartition id{"orders", PartitionIndex(2)};
  report.damaged_replicas = {{id, Offset(0)}};
  expect_output(
      "broker 1 has corrupt records in orders-2",
      R"("kind":"corrupt_replica","node":1,"partitions":[{"topic":"orders","partition":2}])");
  report.damaged_replicas = {{.partition = id, .is_ahead_of_metadata = true}};
  expect_output("broker 1 does not serve orders-2", R"("kind":"epoch_behind_log")");
}

}  // namespace cairn::cli
