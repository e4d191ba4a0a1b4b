// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/group/consumer/server_assignor.hpp>

namespace cairn::group {
namespace server_assignor_test {

using Targets = std::vector<PartitionSet>;

AssignorInput same_subscription(const std::vector<std::int32_t>& partitions, std::size_t members) {
  AssignorInput input{{}, {{}}, std::vector<Assignee>(members)};
  for (const std::int32_t count : partitions) {
    input.subscriptions[0].push_back(input.topics.size());
    input.topics.push_back({TopicId{1, input.topics.size()}, count});
  }
  return input;
}

void continue_from(AssignorInput& input, const Targets& targets) {
  for (std::size_t i = 0; i < input.members.size(); ++i) {
    input.members[i].target = i < targets.size() ? &targets[i] : nullptr;
  }
}

void expect_each_partition_once_at_a_subscriber(const AssignorInput& input,
                                                const Targets& targets) {
  PartitionSet expected, assigned;
  for (std::size_t member = 0; member < targets.size(); ++member) {
    const auto& topics = input.subscriptions[input.members[member].subscription];
    EXPECT_TRUE(std::ranges::is_sorted(targets[member]));
    for (const PartitionId& partition : targets[member]) {
      EXPECT_TRUE(std::ranges::binary_search(topics, partition.topic.low));
      assigned.push_back(partition);
    }
    for (const std::size_t topic : topics) {
      for (int i = 0; i < input.topics[topic].partitions; ++i)
        expected.push_back({input.topics[topic].id, i});
    }
  }
  sort_unique(expected);
  std::ranges::sort(assigned);
  EXPECT_TRUE(assigned == expected);
}

TEST(RangeAssignor, orders_static_members_first_and_gives_the_first_ones_the_remainder) {
  AssignorInput input = same_subscription({4, 4}, 3);
  input.members[1].instance_id = "z";
  input.members[2].instance_id = "y";
  const TopicId a = input.topics[0].id, b = input.topics[1].id;
  const Targets expected{{{a, 3}, {b, 3}}, {{a, 2}, {b, 2}}, {{a, 0}, {a, 1}, {b, 0}, {b, 1}}};
  EXPECT_TRUE(assign_range(input) == expected);
}

TEST(UniformAssignor, leaves_an_extra_partition_with_the_member_that_has_it) {
  AssignorInput input = same_subscription({10}, 3);
  Targets targets = assign_uniform(input);
  std::ranges::reverse(targets);
  continue_from(input, targets);
  EXPECT_TRUE(assign_uniform(input) == targets);
}

TEST(UniformAssignor, moves_partitions_only_to_a_member_that_joins) {
  Targets targets;
  for (std::size_t members = 1; members < 40; ++members) {
    AssignorInput input = same_subscription({7, 1, 24}, members);
    continue_from(input, targets);
    Targets next = assign_uniform(input);
    expect_each_partition_once_at_a_subscriber(input, next);
    for (std::size_t i = 0; i < members; ++i) {
      EXPECT_LE(next[i].size() - 32 / members, 1u);
      EXPECT_TRUE(i == members - 1 || std::ranges::includes(targets[i], next[i]));
    }
    targets = std::move(next);
  }
}

TEST(UniformAssignor, balances_different_subscriptions_and_then_moves_nothing) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    AssignorInput input = same_subscription({9, 1, 30, 4, 12}, 2 + random.below(12));
    const Targets before = assign_range(input);
    continue_from(input, before);
    for (Assignee& member : input.members) {
      member.subscription = input.subscriptions.size();
      input.subscriptions.push_back(input.subscriptions[0]);
      std::erase_if(input.subscriptions.back(), [&](std::size_t) { return random.chance(0.5); });
    }
    expect_each_partition_once_at_a_subscriber(input, assign_range(input));
    const Targets targets = assign_uniform(input);
    expect_each_partition_once_at_a_subscriber(input, targets);
    for (const PartitionSet& target : targets) {
      for (const PartitionId& partition : target) {
        for (std::size_t other = 0; other < targets.size(); ++other) {
          if (!std::ranges::binary_search(input.subscriptions[other + 1], partition.topic.low))
            continue;
          ASSERT_LE(target.size(), targets[other].size() + 1);
        }
      }
    }
    continue_from(input, targets);
    EXPECT_TRUE(assign_uniform(input) == targets);
  }
}

}  // namespace server_assignor_test
}  // namespace cairn::group
