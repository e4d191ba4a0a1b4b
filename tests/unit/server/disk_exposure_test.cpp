// SPDX-License-Identifier: Apache-2.0
#include "src/server/disk_exposure.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/runtime/asio.hpp>

#include "src/server/shard_probe.hpp"

namespace cairn::server {
namespace disk_exposure_test {

using runtime::Task;

TEST(DiskReadiness, only_a_stalled_disk_makes_a_node_not_ready) {
  std::vector<log::DiskStatus> disks = {{.path = "/a"}, {.path = "/b"}};
  EXPECT_TRUE(disk_readiness(disks).ready);
  EXPECT_EQ(disk_readiness(disks).why, "");
  disks[0].state = log::DiskState::slow;
  disks[1].state = log::DiskState::full;
  EXPECT_TRUE(disk_readiness(disks).ready);
  EXPECT_EQ(disk_readiness(disks).why, "the directory /a is slow; the directory /b is full");
  disks[0].state = log::DiskState::stalled;
  EXPECT_FALSE(disk_readiness(disks).ready);
}

TEST(DiskMetrics, a_disk_that_does_not_fill_has_unlimited_time_left) {
  const std::vector<log::DiskStatus> disks = {
      {.path = "/a"},
      {.path = "/b", .state = log::DiskState::slow, .time_left = std::chrono::seconds(90)}};
  std::vector<Sample> samples;
  add_disk_metrics(disks, samples);
  http::MetricsText text;
  http::write_samples(text, samples);
  const std::string lines = text.take();
  for (const char* line :
       {R"(_seconds_until_full{dir="/a"} +Inf)", R"(_seconds_until_full{dir="/b"} 90)",
        R"(_state{dir="/a",state="slow"} 0)", R"(_state{dir="/b",state="slow"} 1)"}) {
    EXPECT_THAT(lines, ::testing::HasSubstr(line));
  }
}

Task<http::Readiness> ready_after(runtime::Latch& unblocked, int& queries) {
  ++queries;
  co_await unblocked.wait();
  co_return http::Readiness{.ready = true, .why = ""};
}

Task<> probe_blocked_shard(runtime::Shard& shard) {
  runtime::Latch unblocked;
  int queries = 0;
  ShardProbe probe(shard, [&] { return ready_after(unblocked, queries); });
  for (int i = 0; i < 2; ++i) {
    const auto late = co_await probe.check(std::chrono::milliseconds(5));
    EXPECT_FALSE(late.has_value());
  }
  EXPECT_EQ(queries, 1);
  unblocked.set();
  for (int i = 0; i < 2; ++i) {
    const auto readiness = co_await probe.check(std::chrono::seconds(30));
    EXPECT_TRUE(readiness && readiness->ready);
  }
  EXPECT_EQ(queries, 2);
  co_await probe.stop();
}

TEST(ShardProbe, times_out_without_piling_up_queries) {
  runtime::asio::run_until_done(probe_blocked_shard);
}

}  // namespace disk_exposure_test
}  // namespace cairn::server
