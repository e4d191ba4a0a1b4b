// SPDX-License-Identifier: Apache-2.0
// How evenly a broker's partitions spread over its data shards.
#include <algorithm>
#include <type_traits>
#include <vector>

#include <gtest/gtest.h>

#include <cairn/base/shard_share.hpp>
#include <cairn/base/shard_slot.hpp>

namespace cairn {
namespace shard_slot_test {

/// Partitions per shard, of those from `first` up to `end` in steps of `step`. Replica placement
/// gives a broker the leadership of every Nth partition, N being the number of brokers.
std::vector<int> loads(std::string_view topic, int shards, int first, int end, int step) {
  std::vector<int> counts(static_cast<std::size_t>(shards));
  for (int i = first; i < end; i += step) {
    ++counts.at(static_cast<std::size_t>(ShardSlot::owner(topic, PartitionIndex(i), shards)));
  }
  return counts;
}

TEST(ShardSlot, spreads_a_whole_topic_evenly) {
  for (int shards = 1; shards <= 64; ++shards) {
    for (int partitions = 1; partitions <= 200; ++partitions) {
      const auto [least, most] = std::ranges::minmax(loads("orders", shards, 0, partitions, 1));
      ASSERT_LE(most - least, 1) << shards << " shards, " << partitions << " partitions";
    }
  }
}

TEST(ShardSlot, spreads_the_leaders_of_each_broker_over_all_shards) {
  constexpr int mean = 32;
  for (int brokers = 1; brokers <= 16; ++brokers) {
    for (const int shards : {2, 3, 4, 5, 6, 7, 8, 12, 16, 24, 32, 64}) {
      for (int broker = 0; broker < brokers; ++broker) {
        const auto [least, most] =
            std::ranges::minmax(loads("orders", shards, broker, mean * shards * brokers, brokers));
        ASSERT_GE(least, mean / 4) << brokers << " brokers, " << shards << " shards";
        ASSERT_LE(most, mean * 2) << brokers << " brokers, " << shards << " shards";
      }
    }
  }
}

TEST(ShardSlot, gives_three_brokers_of_six_shards_equal_loads) {
  for (int broker = 0; broker < 3; ++broker) {
    EXPECT_EQ(loads("orders", 6, broker, 36, 3), std::vector(6, 2));
  }
}

TEST(ShardSlot, spreads_the_coordinators_of_three_brokers_over_all_shards) {
  for (const char* topic : {"__consumer_offsets", "__transaction_state"}) {
    for (int shards = 2; shards <= 8; ++shards) {
      for (int broker = 0; broker < 3; ++broker) {
        EXPECT_GT(std::ranges::min(loads(topic, shards, broker, 50, 3)), 0) << shards << " shards";
      }
    }
  }
}

TEST(ShardSlot, has_a_shard_for_an_invalid_partition) {
  for (const std::int32_t partition : {-1, INT32_MIN, INT32_MAX}) {
    const int owner = ShardSlot::owner("orders", PartitionIndex(partition), 7);
    EXPECT_TRUE(owner >= 0 && owner < 7) << partition;
  }
}

static_assert(std::is_same_v<ShardShare, ShardSlot>, "the released name must keep working");

}  // namespace shard_slot_test
}  // namespace cairn
