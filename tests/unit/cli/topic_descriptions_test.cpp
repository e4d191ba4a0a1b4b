// SPDX-License-Identifier: Apache-2.0
// What kafka-topics learns from a broker that lacks DescribeTopicPartitions.
#include "src/cli/kafka/topic_descriptions.hpp"

#include "desk.hpp"

namespace cairn::cli::topic_descriptions_test {
namespace {

using namespace testing;

Task<> describe_on_an_older_broker(Desk& desk) {
  desk.stage.cluster.newest[ApiKey::describe_topic_partitions] = -1;
  client::Admin admin(desk.session.shard, desk.stage.cluster, quick_client());
  std::vector<std::string> names{"missing", FakeCluster::topic};
  const auto described = co_await kafka::describe_topics(admin, std::move(names), 1);
  co_await admin.stop();
  const std::vector<kafka::DescribedTopic>& topics = described.value();
  EXPECT_EQ(topics.size(), 2U);
  EXPECT_EQ(topics.at(0).name, FakeCluster::topic);
  EXPECT_EQ(topics.at(0).partitions.size(), 2U);
  for (const kafka::DescribedPartition& partition : topics.at(0).partitions) {
    EXPECT_EQ(partition.leader, BrokerId(1));
    EXPECT_FALSE(partition.eligible || partition.last_eligible) << "unknown is not empty";
  }
  EXPECT_EQ(topics.at(1).error, ErrorCode::unknown_topic_or_partition);
}

}  // namespace

TEST(TopicDescriptions, of_an_older_broker_lack_only_the_eligible_replicas) {
  at_desk(2, describe_on_an_older_broker);
}

}  // namespace cairn::cli::topic_descriptions_test
