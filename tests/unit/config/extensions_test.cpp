// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gtest/gtest.h>

#include <cairn/config/foreign_periods.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/config/status_keys.hpp>

namespace cairn::config {
namespace {

TEST(Extensions, status_keys_have_their_names) {
  EXPECT_EQ(status_version_key, "cairn.status.version");
  EXPECT_EQ(status_users_key, "cairn.status.users");
  EXPECT_EQ(status_problems_key, "cairn.status.security.problems");
  EXPECT_EQ(status_balancer_key, "cairn.status.balancer");
  EXPECT_EQ(status_report_entry, "cairn.status.report");
  EXPECT_EQ(status_node_key, "cairn.status.node");
  EXPECT_EQ(status_events_key, "cairn.status.events");
  EXPECT_EQ(status_connections_key, "cairn.status.connections");
  EXPECT_EQ(status_topic_prefix, "cairn.status.topic.");
  EXPECT_EQ(status_group_prefix, "cairn.status.group.");
  EXPECT_EQ(status_arrivals_prefix, "cairn.status.arrivals.");
  EXPECT_EQ(status_cleanup_prefix, "cairn.status.cleanup.");
}

TEST(Extensions, orders_to_tiered_storage_are_cluster_wide_keys) {
  EXPECT_EQ(remote_claim_key, "cairn.remote.storage.claim");
  EXPECT_EQ(remote_rebuild_key, "cairn.remote.storage.rebuild");
  EXPECT_EQ(remote_replace_key, "cairn.remote.storage.metadata.replace");
  EXPECT_EQ(foreign_periods_key, "cairn.remote.storage.foreign.periods");
}

TEST(Extensions, foreign_periods_are_half_open_ranges) {
  constexpr std::string_view periods = "100-200,300-400";
  EXPECT_EQ(with_foreign_period(with_foreign_period("", 100, 200), 300, 400), periods);
  for (const int time : {100, 199, 300, 399}) EXPECT_TRUE(is_in_foreign_period(periods, time));
  for (const int time : {99, 200, 299, 400}) EXPECT_FALSE(is_in_foreign_period(periods, time));
}

}  // namespace
}  // namespace cairn::config
