// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/status/report.hpp>

namespace cairn::status {

TEST(StatusReport, survives_encoding_with_exact_numbers_and_any_text) {
  const TopicPartition partition{"orders", PartitionIndex(2)};
  const std::string hostile = "\"}\\\n<b>\u00e9";
  Report sent;
  sent.nodes = {{.version = "1", .now = INT64_MAX, .metadata_disk_full = true}};
  sent.full_directories = {{"/data"}};
  sent.foreign_voters = {{BrokerId(3)}};
  sent.certificates = {{"CN=one", 5}};
  sent.traffic = {{.time = 1, .bytes_in = 0.5}};
  sent.topics = {{"orders", 1, 2, 3}};
  sent.events = {{.kind = EventKind::denial, .client_id = hostile, .last = from_timestamp(7)}};
  sent.connections = {{.client_id = hostile, .port = 9, .has_worked = true}};
  sent.replicas = {{partition, Offset(INT64_MAX - 1)}};
  sent.candidates = {{partition, BrokerId(1), true}};
  sent.readers = {{partition, reader_id("worker", "/10.0.0.7"), 4, Offset(5)}};
  sent.progress = {{"billing", partition, 6}};
  sent.awaited = {{.group = "billing", .step = AwaitedMember::Step::revocation}};
  Report received;
  const std::vector<std::string> items = encode(sent);
  for (const std::string& item : items) decode(item, received);
  EXPECT_EQ(items.size(), 13U);
  EXPECT_EQ(encode(received), items);
  EXPECT_EQ(received.nodes.at(0).now, INT64_MAX);
  EXPECT_EQ(received.replicas.at(0).log_end, Offset(INT64_MAX - 1));
  EXPECT_EQ(received.events.at(0).client_id, hostile);
  EXPECT_EQ(received.readers.at(0).id, reader_id("worker", "10.0.0.7"));
  EXPECT_EQ(received.awaited.at(0).step, AwaitedMember::Step::revocation);
}

TEST(StatusReport, ignores_what_another_version_adds_and_what_is_no_item) {
  Report report;
  for (const char* text : {"", "[]", "{", "7", R"({"type":"future"})", R"({"type":7})"}) {
    decode(text, report);
  }
  EXPECT_TRUE(encode(report).empty());
  decode(R"({"type":"node","future":[1],"max_files":9,"now":"soon"})", report);
  ASSERT_NE(report.node(), nullptr);
  EXPECT_EQ(report.node()->max_files, 9);
  EXPECT_EQ(report.node()->now, no_timestamp);
}

TEST(StatusReport, carries_disks_and_damaged_replicas) {
  const TopicPartition partition{"orders", PartitionIndex(2)};
  Report sent, received;
  sent.directories = {
      {.broker = BrokerId(1), .path = "/data", .state = log::DiskState::full, .seconds_left = 7}};
  sent.published_directories = {
      {.broker = BrokerId(2), .id = "x", .state = log::DiskState::stalled}};
  sent.damaged_replicas = {{partition, Offset(0), Offset(9), true}};
  sent.candidates = {{.partition = partition, .needs_evidence = true}};
  for (const std::string& item : encode(sent)) decode(item, received);
  EXPECT_EQ(encode(received), encode(sent));
  EXPECT_EQ(received.directories.at(0).seconds_left, 7);
  EXPECT_EQ(received.published_directories.at(0).state, log::DiskState::stalled);
  EXPECT_EQ(received.damaged_replicas.at(0).first_corrupt, Offset(0));
  EXPECT_TRUE(received.candidates.at(0).needs_evidence);
}

TEST(StatusReport, ignores_a_disk_state_of_another_version) {
  Report report;
  decode(R"({"type":"directory","state":"future"})", report);
  decode(R"({"type":"directory","state":200})", report);
  ASSERT_EQ(report.directories.size(), 2U);
  for (const Directory& directory : report.directories) {
    EXPECT_EQ(directory.state, log::DiskState::healthy);
    EXPECT_FALSE(directory.is_filling());
  }
}

}  // namespace cairn::status
