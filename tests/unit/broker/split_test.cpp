// SPDX-License-Identifier: Apache-2.0
// Splitting requests among three data shards: each part names only what its shard owns, and nothing
// is lost in the split or the merge.
#include "src/broker/sharding/split.hpp"

#include <set>

#include <gtest/gtest.h>

#include "unit/metadata/cluster.hpp"

namespace cairn::broker {
namespace divide_test {

using namespace protocol;

constexpr int shards = 3;
constexpr std::int32_t partition_count = 7;

class Split : public ::testing::Test {
 protected:
  Split() {
    for (const char* name : {"orders", "bills", "__consumer_offsets"}) {
      cluster_.create_one(
          {.name = name, .num_partitions = partition_count, .replication_factor = 1});
    }
  }

  ShardOwners owners(int here = 1) {
    return {{.index = here, .shards = shards},
            std::make_shared<const metadata::Image>(cluster_.image)};
  }
  TopicId id_of(const std::string& topic) { return cluster_.image.topic(topic)->id; }

  metadata::testing::Cluster cluster_{1};
};

using Named = std::multiset<std::pair<std::string, std::int32_t>>;

ListOffsetsRequest ends_of(std::vector<std::string> topics) {
  ListOffsetsRequest request{.isolation_level = 1};
  for (const std::string& name : topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    for (std::int32_t i = 0; i < partition_count; ++i) {
      topic.partitions.push_back({.partition_index = i, .timestamp = -1});
    }
  }
  return request;
}

Named named_in(const ListOffsetsRequest& request) {
  Named named;
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) named.insert({topic.name, one.partition_index});
  }
  return named;
}

TEST_F(Split, gives_each_shard_its_partitions_and_the_rest_of_the_request) {
  const ListOffsetsRequest whole = ends_of({"orders", "bills"});
  Named all;
  const auto parts = split(whole, owners());
  EXPECT_EQ(parts.size(), std::size_t{shards});
  for (const auto& part : parts) {
    EXPECT_EQ(part.request.isolation_level, 1);
    EXPECT_LE(part.request.topics.size(), 2u) << "a topic stands once in a part";
    for (const auto& [topic, partition] : named_in(part.request)) {
      EXPECT_EQ(ShardSlot::owner(topic, PartitionIndex(partition), shards), part.shard);
      all.insert({topic, partition});
    }
  }
  EXPECT_EQ(all, named_in(whole));
}

TEST_F(Split, finds_partitions_by_the_id_of_their_topic) {
  ProduceRequest request{.acks = -1};
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = id_of("orders");
  for (std::int32_t i = 0; i < partition_count; ++i) topic.partition_data.push_back({.index = i});
  std::size_t count = 0;
  for (const auto& part : split(request, owners())) {
    for (const auto& one : part.request.topic_data.at(0).partition_data) {
      EXPECT_EQ(ShardSlot::owner("orders", PartitionIndex(one.index), shards), part.shard);
      ++count;
    }
  }
  EXPECT_EQ(count, std::size_t{partition_count});
}

TEST_F(Split, keeps_unknown_topics_and_empty_requests_on_the_receiving_shard) {
  ProduceRequest request;
  auto& topic = request.topic_data.emplace_back();
  topic.topic_id = TopicId{1, 2};
  topic.partition_data.push_back({.index = 0});
  const auto unknown = split(request, owners(2));
  ASSERT_EQ(unknown.size(), 1u);
  EXPECT_EQ(unknown[0].shard, 2);
  const auto empty = split(ListOffsetsRequest{}, owners(2));
  ASSERT_EQ(empty.size(), 1u);
  EXPECT_EQ(empty[0].shard, 2);
}

TEST_F(Split, sends_groups_to_the_shard_of_their_partition) {
  DescribeGroupsRequest request{.groups = {"a", "b", "c", "d", "e", "f", "g"}};
  std::size_t count = 0;
  for (const auto& part : split(request, owners())) {
    for (const std::string& group : part.request.groups) {
      EXPECT_EQ(owners().of_group(group), part.shard);
      ++count;
    }
  }
  EXPECT_EQ(count, request.groups.size());
  const auto one = split(HeartbeatRequest{.group_id = "a"}, owners());
  ASSERT_EQ(one.size(), 1u);
  EXPECT_EQ(one[0].shard, owners().of_group("a"));
}

TEST_F(Split, sends_node_wide_requests_to_all_shards_its_own_first) {
  const auto parts = split(ListGroupsRequest{}, owners(1));
  ASSERT_EQ(parts.size(), std::size_t{shards});
  EXPECT_EQ(parts[0].shard, 1);
  ListGroupsResponse whole{.groups = {{.group_id = "a"}}};
  merge(whole,
        {.error_code = ErrorCode::coordinator_load_in_progress, .groups = {{.group_id = "b"}}});
  EXPECT_EQ(whole.groups.size(), 2u);
  EXPECT_EQ(whole.error_code, ErrorCode::coordinator_load_in_progress);
}

/// Clients look for the topic they requested, and take the first they find.
TEST_F(Split, merges_responses_into_one_entry_per_topic) {
  ListOffsetsResponse whole;
  for (const auto& part : split(ends_of({"orders", "bills"}), owners())) {
    ListOffsetsResponse response;
    for (const auto& topic : part.request.topics) {
      response.topics.emplace_back().name = topic.name;
      for (const auto& one : topic.partitions) {
        response.topics.back().partitions.push_back({.partition_index = one.partition_index});
      }
    }
    merge(whole, std::move(response));
  }
  ASSERT_EQ(whole.topics.size(), 2u);
  EXPECT_EQ(whole.topics[0].partitions.size(), std::size_t{partition_count});
  EXPECT_EQ(whole.topics[1].partitions.size(), std::size_t{partition_count});
}

TEST_F(Split, restores_the_order_of_the_request) {
  ListOffsetsRequest request = ends_of({"orders", "bills"});
  std::ranges::reverse(request.topics[0].partitions);
  const auto parts = split(request, owners());
  ListOffsetsResponse whole;
  for (const auto& part : parts) {
    ListOffsetsResponse response;
    for (const auto& topic : part.request.topics) {
      response.topics.emplace_back().name = topic.name;
      for (const auto& one : topic.partitions) {
        response.topics.back().partitions.push_back({.partition_index = one.partition_index});
      }
    }
    merge(whole, std::move(response));
  }
  restore_order(whole, parts.front().order);
  ASSERT_EQ(whole.topics.size(), 2u);
  for (std::size_t t = 0; t < 2; ++t) {
    EXPECT_EQ(whole.topics[t].name, request.topics[t].name);
    for (std::size_t i = 0; i < request.topics[t].partitions.size(); ++i) {
      EXPECT_EQ(whole.topics[t].partitions.at(i).partition_index,
                request.topics[t].partitions[i].partition_index);
    }
  }
}

TEST_F(Split, keeps_repeated_and_unexpected_entries_when_it_restores_the_order) {
  const auto parts = split(DescribeGroupsRequest{.groups = {"c", "a", "c", "b"}}, owners());
  DescribeGroupsResponse whole;
  for (const char* id : {"z", "a", "b", "c", "c"}) whole.groups.emplace_back().group_id = id;
  restore_order(whole, parts.front().order);
  std::string ids;
  for (const auto& group : whole.groups) ids += group.group_id;
  EXPECT_EQ(ids, "cacbz");
}

TEST_F(Split, keeps_the_markers_of_a_request_together) {
  WriteTxnMarkersRequest request;
  request.markers.emplace_back().topics.push_back(
      {.name = "orders", .partition_indexes = {2, 1, 0}});
  const auto parts = split(request, owners());
  ASSERT_EQ(parts.size(), 1u);
  EXPECT_EQ(parts[0].shard, owners().of("orders", PartitionIndex(2)));
  EXPECT_EQ(parts[0].request.markers.at(0).topics.at(0).partition_indexes.size(), 3u);
}

}  // namespace divide_test
}  // namespace cairn::broker
