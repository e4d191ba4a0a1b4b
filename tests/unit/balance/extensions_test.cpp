// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gmock/gmock.h>

#include <cairn/balance/cluster_builder.hpp>
#include <cairn/balance/state.hpp>
#include <cairn/balance/volume_tags.hpp>

#include "tests/unit/protocol/frozen_bytes.hpp"

namespace cairn::balance::extensions_test {
namespace {

using protocol::frozen::expect_bytes;
using protocol::frozen::message_of;

constexpr TopicId topic_id{0x0102030405060708, 0x090a0b0c0d0e0f10};  // AQIDBAUGBwgJCgsMDQ4PEA

TEST(Extensions, a_tag_of_describe_log_dirs_requests_the_volumes) {
  constexpr std::string_view hex = "00 01 904e 00";
  expect_bytes(protocol::encode(request_with_volumes(), 5), hex);
  EXPECT_TRUE(wants_volumes(message_of<protocol::DescribeLogDirsRequest>(hex, 5)));
  EXPECT_FALSE(wants_volumes(message_of<protocol::DescribeLogDirsRequest>("00 00", 5)));
}

TEST(Extensions, a_directory_has_its_volume_and_freeing_bytes_in_tags) {
  constexpr std::string_view hex =
      "00000000 0000 02 0000 03 2f64 01 00000000000007d0 00000000000003e8 00"
      "02 904e 14 3138343436373434303733373039353531363135"  // tag 10000: "18446744073709551615"
      "914e 03 333030"                                       // tag 10001: "300"
      "00";
  protocol::DescribeLogDirsResponse response;
  response.results.push_back({.log_dir = "/d", .total_bytes = 2000, .usable_bytes = 1000});
  set_volume(response.results[0], UINT64_MAX);
  set_freeing_bytes(response.results[0], 300);
  expect_bytes(protocol::encode(response, 5), hex);

  const auto read = message_of<protocol::DescribeLogDirsResponse>(hex, 5);
  EXPECT_EQ(volume_of(read.results.at(0)), UINT64_MAX);
  EXPECT_EQ(freeing_bytes_of(read.results.at(0)), 300);
}

void expect_state(const State& state, const Entries& entries) {
  EXPECT_EQ(state.encode(), entries);
  EXPECT_EQ(State::decode(entries), state);
}

TEST(Extensions, the_balancer_state_is_text) {
  expect_state(
      {.members = {{BrokerId(1), 2}, {BrokerId(3), 0}},
       .receivers = {.ids = {BrokerId(4), BrokerId(5)}},
       .lost = {BrokerId(2), BrokerId(6)},
       .moves = {{{topic_id, PartitionIndex(7)}, {BrokerId(1), BrokerId(4), Reason::replicas}}},
       .manual = {{topic_id, whole_topic}, {topic_id, PartitionIndex(8)}},
       .served = "1700000000000",
       .is_new_cluster = true},
      {{"cairn.balancer.state.members", "1:2,3:0"},
       {"cairn.balancer.state.receivers", "4,5"},
       {"cairn.balancer.state.lost", "2,6"},
       {"cairn.balancer.state.moves", "AQIDBAUGBwgJCgsMDQ4PEA:7:1:4:replicas"},
       {"cairn.balancer.state.manual", "AQIDBAUGBwgJCgsMDQ4PEA:-1,AQIDBAUGBwgJCgsMDQ4PEA:8"},
       {"cairn.balancer.state.served", "1700000000000"},
       {"cairn.balancer.state.new.cluster", "true"}});
  expect_state({.receivers = {.all = true}}, {{"cairn.balancer.state.receivers", "*"}});
  expect_state({.settling = {{BrokerId(2), std::chrono::seconds(80)}}},
               {{"cairn.balancer.state.settling", "2:80000"}});
  expect_state({.unreported = {BrokerId(4)}}, {{"cairn.balancer.state.unreported", "4"}});
  expect_state({}, {});
}

TEST(Extensions, a_move_has_its_reason_by_name) {
  using enum Reason;
  const std::map<std::string, Reason> reasons{
      {"drain", drain},       {"loss", loss},   {"full_disk", full_disk},
      {"factor", factor},     {"racks", racks}, {"topic_replicas", topic_replicas},
      {"replicas", replicas}, {"bytes", bytes}};
  for (const auto& [name, reason] : reasons) {
    expect_state({.moves = {{{topic_id, PartitionIndex(0)}, {no_broker, BrokerId(4), reason}}}},
                 {{"cairn.balancer.state.moves", "AQIDBAUGBwgJCgsMDQ4PEA:0:-1:4:" + name}});
  }
}

TEST(Extensions, the_balancer_status_adds_the_mode_and_the_agents) {
  const std::map<std::string, Mode> modes{{"unavailable", Mode::unavailable},
                                          {"proposing", Mode::proposing},
                                          {"paused", Mode::paused},
                                          {"on", Mode::on}};
  const std::set<BrokerId> agents{BrokerId(1), BrokerId(2)};
  for (const auto& [name, mode] : modes) {
    const Entries entries{{"cairn.balancer.mode", name}, {"cairn.balancer.agents", "1,2"}};
    EXPECT_EQ(Status::encode(mode, agents, {}), entries);
    EXPECT_EQ(Status::decode(entries).mode, mode);
    EXPECT_EQ(Status::decode(entries).agents, agents);
  }
  EXPECT_EQ(tiered_entry(topic_id), "tiered.AQIDBAUGBwgJCgsMDQ4PEA");
}

TEST(Extensions, orders_to_the_balancer_are_cluster_wide_keys) {
  EXPECT_EQ(requested_key, "cairn.balancer.requested");
  EXPECT_EQ(drain_key, "cairn.balancer.drain");
  const Drain broker{BrokerId(3)}, directory{BrokerId(4), "/d"};
  EXPECT_EQ(broker.text(), "3");
  EXPECT_EQ(directory.text(), "4:/d");

  const Settings settings = Settings::decode(
      {{"cairn.balancer.requested", "1700000000000"}, {"cairn.balancer.drain", "3,4:/d"}});
  EXPECT_EQ(settings.requested, "1700000000000");
  EXPECT_EQ(settings.drains, (std::set{broker, directory}));
}

}  // namespace
}  // namespace cairn::balance::extensions_test
