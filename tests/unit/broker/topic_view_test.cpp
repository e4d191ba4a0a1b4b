// SPDX-License-Identifier: Apache-2.0
// What answers say of brokers that do not serve.
#include "src/broker/handlers/admin/topic_view.hpp"

#include <gtest/gtest.h>

#include "tests/unit/metadata/cluster.hpp"

namespace cairn::broker {
namespace {

TEST(TopicView, names_no_fenced_broker_as_leader_L11) {
  metadata::testing::Cluster cluster(2);
  metadata::Partition partition;
  partition.leader = BrokerId(2);
  partition.replicas = partition.isr = {BrokerId(1), BrokerId(2)};
  const auto seen = [&] {
    return view_of(cluster.image, partition, "PLAINTEXT", ErrorCode::leader_not_available);
  };
  EXPECT_EQ(seen().leader, 2);
  cluster.fence(2);
  EXPECT_EQ(seen().leader, -1);
  EXPECT_EQ(seen().error, ErrorCode::leader_not_available);
  EXPECT_EQ(std::ranges::count(seen().offline, 2), 1);
}

TEST(TopicView, always_names_a_controller) {
  metadata::testing::Cluster cluster(3);
  const auto named = [&](std::int32_t self) {
    return controller_for_clients(cluster.image, BrokerId(self), "PLAINTEXT").value();
  };
  EXPECT_EQ(named(2), 2);
  cluster.fence(2);
  EXPECT_EQ(named(2), 1);
  cluster.fence(1);
  EXPECT_EQ(named(2), 3);
  cluster.fence(3);
  EXPECT_FALSE(anybody_serves(cluster.image));
  EXPECT_EQ(named(2), 2);
}

}  // namespace
}  // namespace cairn::broker
