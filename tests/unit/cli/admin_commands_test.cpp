// SPDX-License-Identifier: Apache-2.0
// Commands that ask one thing of the cluster, or of files, and what they say where that is wrong.
#include <gmock/gmock.h>

#include <cairn/log/names.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/list_partition_reassignments.hpp>
#include <cairn/protocol/messages/unregister_broker.hpp>

#include "desk.hpp"
#include "unit/record/batches.hpp"
#include "unit/record/golden_java.hpp"

namespace cairn::cli {
namespace admin_commands_test {

using namespace testing;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

Task<> unknown_broker(Desk& desk) {
  EXPECT_EQ(co_await desk.run("config get broker 9"), 1);
  EXPECT_THAT(desk.errors, HasSubstr("broker 9: BROKER_NOT_AVAILABLE"));
  EXPECT_THAT(desk.errors, HasSubstr("cairn cluster info"));
  EXPECT_THAT(desk.errors, Not(HasSubstr("Check that a broker is running")));
}
TEST(Config, of_a_broker_that_is_none_says_so) { at_desk(1, unknown_broker); }

/// Broker 1 serves, 4 is fenced. Notes who is unregistered.
FakeCluster::Script with_fenced_broker(std::vector<std::int32_t>& unregistered) {
  return [&unregistered](const Asked& asked) -> std::optional<Reply> {
    if (asked.key == ApiKey::describe_cluster) {
      protocol::DescribeClusterResponse response;
      for (const int id : {1, 4}) {
        auto& broker = response.brokers.emplace_back();
        broker.broker_id = id;
        broker.is_fenced = id == 4;
      }
      return answer(response, asked.version);
    }
    if (asked.key != ApiKey::unregister_broker) return std::nullopt;
    const auto request = protocol::decode<protocol::UnregisterBrokerRequest>(asked.body, 0);
    unregistered.push_back(request->broker_id);
    protocol::UnregisterBrokerResponse response;
    response.error_message = std::nullopt;
    return answer(response, asked.version);
  };
}

Task<> gone_broker(Desk& desk) {
  std::vector<std::int32_t> unregistered;
  desk.stage.cluster.script = with_fenced_broker(unregistered);
  EXPECT_EQ(co_await desk.run("cluster unregister 1"), 2);
  EXPECT_THAT(desk.errors, HasSubstr("broker 1 serves clients: stop it first"));
  EXPECT_EQ(co_await desk.run("cluster unregister 4"), 0);
  EXPECT_THAT(unregistered, ::testing::ElementsAre(4));
}
TEST(Cluster, unregisters_a_broker_only_if_it_does_not_serve) { at_desk(1, gone_broker); }

/// A partition that is being given a second replica.
std::optional<Reply> growing_partition(const Asked& asked) {
  if (asked.key == ApiKey::describe_configs) {
    protocol::DescribeConfigsResponse response;
    response.results.emplace_back();  // without keys, as Kafka responds to a request for a report
    return answer(response, asked.version);
  }
  if (asked.key == ApiKey::list_partition_reassignments) {
    protocol::ListPartitionReassignmentsResponse response;
    auto& topic = response.topics.emplace_back();
    topic.name = FakeCluster::topic;
    topic.partitions.emplace_back().adding_replicas = {4};
    return answer(response, asked.version);
  }
  if (asked.key != ApiKey::metadata) return std::nullopt;
  protocol::MetadataResponse response;
  auto& broker = response.brokers.emplace_back();
  broker.node_id = 1;
  broker.host = "memory";
  broker.port = FakeCluster::port;
  auto& topic = response.topics.emplace_back();
  topic.name = FakeCluster::topic;
  auto& partition = topic.partitions.emplace_back();
  partition.leader_id = 1;
  partition.replica_nodes = {1, 4};
  partition.isr_nodes = {1};
  return answer(response, asked.version);
}

Task<> without_quorum(Desk& desk) {
  for (const auto lacks :
       {ApiKey::describe_cluster, ApiKey::describe_quorum, ApiKey::describe_topic_partitions}) {
    desk.stage.cluster.newest[lacks] = -1;
  }
  desk.stage.cluster.script = growing_partition;
  ::testing::internal::CaptureStdout();
  const int code = co_await desk.run("cluster health");
  const std::string printed = ::testing::internal::GetCapturedStdout();
  EXPECT_EQ(code, 0) << printed << desk.errors;
  EXPECT_THAT(printed, HasSubstr("brokers 1  partitions 1  being moved 1"));
}
TEST(Cluster, without_a_quorum_is_judged_by_what_its_brokers_serve) { at_desk(1, without_quorum); }

/// A segment with one record, "at <offset>".
Task<> put_segment(runtime::Disk& disk, std::string directory, Offset offset) {
  EXPECT_TRUE(co_await disk.create_directory(directory));
  record::BatchBuilder builder({.base_offset = offset});
  builder.append(0, std::nullopt, as_bytes(fmt::format("at {}", offset)));
  auto name = directory + "/" + log::file_name(offset, log::FileKind::segment);
  EXPECT_TRUE(co_await runtime::replace_file(disk, std::move(name), builder.build()));
}

Task<std::string> dumped(Desk& desk, std::string path) {
  ::testing::internal::CaptureStdout();
  const int code = co_await desk.run("log dump --records " + path);
  const std::string printed = ::testing::internal::GetCapturedStdout();
  EXPECT_EQ(code, 0) << desk.errors;
  co_return printed;
}

Task<> directories(Desk& desk) {
  auto& disk = desk.session.disk;
  for (const int offset : {100, 7}) co_await put_segment(disk, "/data/b-0", Offset(offset));
  co_await put_segment(disk, "/data/a-0", Offset(3));
  co_await put_segment(disk, "/data/a-1.0123456789abcdef0123456789abcdef-delete", Offset(0));
  EXPECT_THAT(co_await dumped(desk, "/data/b-0"), ContainsRegex("at 7\".*at 100\""));
  const std::string all = co_await dumped(desk, "/data");
  EXPECT_THAT(all, ContainsRegex("at 3\".*at 7\".*at 100\""));
  EXPECT_THAT(all, Not(HasSubstr("at 0\"")));
  EXPECT_TRUE(co_await disk.create_directory("/empty"));
  EXPECT_EQ(co_await desk.run("log dump /empty"), 2);
  EXPECT_THAT(desk.errors, HasSubstr("/empty contains no log segments"));
}
TEST(LogDump, of_a_directory_is_that_of_its_segments_in_order) { at_desk(1, directories); }

Task<> old_formats(Desk& desk) {
  auto& disk = desk.session.disk;
  EXPECT_TRUE(co_await disk.create_directory("/data/a-0"));
  int magic = 0;
  for (const auto set : {record::golden::magic0_gzip, record::golden::magic1_none}) {
    EXPECT_TRUE(co_await runtime::replace_file(disk, "/data/a-0/00000000000000000050.log",
                                               record::testing::from_hex(set)));
    const std::string text = co_await dumped(desk, "/data/a-0");
    EXPECT_THAT(text, HasSubstr(fmt::format(" magic {}", magic++)));
    EXPECT_THAT(text, ContainsRegex("offset 50 .*offset 51 .*offset 52 "));
  }
}
TEST(LogDump, reads_the_formats_before_record_batches) { at_desk(1, old_formats); }

Task<> files_in_use(Desk& desk) {
  auto& disk = desk.session.disk;
  co_await put_segment(disk, "/data/a-0", Offset(0));
  EXPECT_TRUE(co_await runtime::replace_file(disk, "/data/meta.properties", Bytes()));
  desk.processes.here = "/data/a-0";
  const auto node = co_await disk.lock("/data/.lock");
  EXPECT_TRUE(node);
  for (const char* path : {"/data", "/data/a-0", "."}) {
    for (const char* command : {"verify", "repair"}) {
      EXPECT_EQ(co_await desk.run(fmt::format("log {} {}", command, path)), 2);
      EXPECT_THAT(desk.errors, HasSubstr("/data")) << command << " " << path;
      EXPECT_THAT(desk.errors, HasSubstr("is in use")) << command << " " << path;
    }
  }
}
TEST(LogFiles, that_a_node_uses_are_neither_judged_nor_repaired) { at_desk(1, files_in_use); }

}  // namespace admin_commands_test
}  // namespace cairn::cli
