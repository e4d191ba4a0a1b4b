// SPDX-License-Identifier: Apache-2.0
#include <fstream>
#include <sstream>

#include "scene.hpp"

namespace cairn::diagnosis {

class ClusterCauses : public Scene {
 protected:
  Finding expect(Code code, std::string_view cause) { return first("cluster", "", code, cause); }
  DirectoryFacts& disk() { return broker(1).directories[0]; }
  void fill_disk(Settings of_topic = {}) {
    disk().usable_bytes = 50'000'000;
    disk().log_bytes = 900'000'000;
    disk().sizes = {{orders(0), 800'000'000}, {orders(1), 100'000'000}};
    facts.topic_settings["orders"] = std::move(of_topic);
  }
};

TEST_F(ClusterCauses, filling_disk_names_the_growers_and_the_time_left) {
  fill_disk();
  first("broker", "1", Code::disk_filling, "the largest logs are orders-0");
  survey_again();
  disk().sizes[orders(1)] += 1'000'000;
  EXPECT_THAT(first("broker", "1", Code::disk_filling, "most of all orders-1").evidence,
              Contains("at this rate, the disk is full in 8 min"));
}

TEST_F(ClusterCauses, upload_backlog_matters_when_the_disk_cannot_take_as_much_again) {
  report(1).remote_stores = {
      {.url = "s3://bucket", .backlog_segments = 3, .backlog_bytes = disk().usable_bytes}};
  EXPECT_TRUE(findings().empty());
  ++report(1).remote_stores[0].backlog_bytes;
  first("broker", "1", Code::remote_upload_backlog, "slower than the producers");
}

TEST_F(ClusterCauses, other_files_fill_the_disk) {
  disk().usable_bytes = 1'000;
  expect(Code::disk_filling, "files other than");
}

TEST_F(ClusterCauses, disk_is_full) {
  fill_disk();
  report(1).full_directories = {{"/data"}};
  first("topic", "orders", Code::disk_full, "orders-0");
}

TEST_F(ClusterCauses, active_segment_holds_retention) {
  fill_disk({{"cleanup.policy", "delete"}, {"retention.bytes", "1000"}});
  report(1).replicas[0].segments = 1;
  expect(Code::retention_active_segment, "segment.bytes");
}

TEST_F(ClusterCauses, future_timestamps_hold_retention) {
  fill_disk({{"cleanup.policy", "delete"}, {"retention.ms", "1000"}});
  report(1).replicas[0].oldest_segment_timestamp = now_ms * 1'000;
  expect(Code::retention_future_timestamps, "future timestamp");
}

TEST_F(ClusterCauses, cleaner_holds_retention) {
  fill_disk({{"cleanup.policy", "compact"}});
  report(1).nodes[0].uncleanable_logs = 1;
  expect(Code::retention_cleaner, "skips 1 log");
  broker(1).settings["log.cleaner.enable"] = "false";
  expect(Code::retention_cleaner, "log.cleaner.enable is false");
}

TEST_F(ClusterCauses, cleaner_skips_the_log_of_a_follower_STOP9) {
  report(2).skipped_logs = {{.partition = orders(0),
                             .directory = "/data",
                             .error = "no space",
                             .awaits = "space",
                             .retry_ms = 60'000}};
  EXPECT_EQ(
      first("topic", "orders", Code::retention_cleaner, "no space; free space in /data").summary,
      "the compaction of orders-0 on broker 2 waits for disk space");
  report(2).skipped_logs[0].awaits = "restart";
  first("broker", "2", Code::retention_cleaner, "after a restart of broker 2");
}

TEST_F(ClusterCauses, voters_are_unreachable) {
  for (const std::size_t voter : {1U, 2U}) facts.status.quorum->voters[voter].last_fetch = ago(30s);
  facts.status.silent[BrokerId(2)] = "connection refused";
  EXPECT_THAT(first("topic", "orders", Code::no_controller, "controllers 2 and 3").evidence,
              Contains("broker 2 cannot be reached: connection refused"));
}

TEST_F(ClusterCauses, a_quorum_that_the_user_may_not_describe_is_no_finding) {
  facts.knows_quorum = false;
  facts.status.quorum = client::QuorumDescription();
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(ClusterCauses, metadata_disk_is_full) {
  report(1).nodes[0].metadata_disk_full = true;
  expect(Code::metadata_disk_full, "metadata.log.dir");
}

TEST_F(ClusterCauses, voter_has_a_foreign_cluster_id) {
  facts.status.quorum->leader = no_broker;
  report(1).foreign_voters = {{BrokerId(2)}};
  EXPECT_THAT(expect(Code::foreign_cluster_id, "another cluster ID").summary, HasSubstr("node 2"));
}

TEST_F(ClusterCauses, advertised_address_is_unreachable) {
  facts.brokers.erase(BrokerId(2));
  facts.status.silent[BrokerId(2)] = "connection refused";
  EXPECT_THAT(expect(Code::broker_unreachable, "refused").summary, HasSubstr("10.0.1.2:9092"));
}

TEST_F(ClusterCauses, topic_has_one_replica) {
  partition(0).replicas = partition(0).isr = ids({1});
  facts.status.min_isr["orders"] = 1;
  first("topic", "orders", Code::single_replica, "replication factor is 1");
}

TEST_F(ClusterCauses, replicas_are_in_one_rack) {
  for (auto& node : facts.status.cluster.brokers) node.rack = node.id == BrokerId(3) ? "b" : "a";
  EXPECT_THAT(findings(), IsEmpty());
  partition(0).replicas = partition(0).isr = ids({1, 2});
  first("topic", "orders", Code::single_rack, "same rack");
}

TEST_F(ClusterCauses, certificate_expires_soon) {
  report(2).certificates = {{"CN=two", ago(-24h * 90)}};
  EXPECT_THAT(findings(), IsEmpty());
  report(2).certificates[0].expires = ago(-24h * 5);
  first("broker", "2", Code::certificate_expiring, "CN=two expires at 2027-01-20");
}

TEST_F(ClusterCauses, a_short_lived_certificate_is_reported_only_if_its_renewal_is_late) {
  report(2).certificates = {{"CN=two", ago(-8h), ago(16h)}};
  EXPECT_THAT(findings(), IsEmpty());
  report(2).certificates = {{"CN=two", ago(-5h), ago(19h)}};
  first("broker", "2", Code::certificate_expiring, "CN=two expires");
}

TEST_F(ClusterCauses, clocks_differ) {
  broker(3).clock_ahead_ms = 30'000;
  first("broker", "3", Code::clock_skew, "broker 3 is 30 s ahead");
}

TEST_F(ClusterCauses, few_descriptors_are_left) {
  report(1).nodes[0].open_files = 900;
  first("broker", "1", Code::few_file_descriptors, "900 of its 1,000");
}

TEST_F(ClusterCauses, throttle_is_forgotten) {
  broker(2).settings["leader.replication.throttled.rate"] = "1000";
  expect(Code::throttle_forgotten, "broker 2");
}

TEST_F(ClusterCauses, features_await_an_upgrade) {
  facts.features = {{"group.version", 0, 1, 0}, {"kraft.version", 0, 1, 0}};
  EXPECT_EQ(expect(Code::features_outdated, "").evidence,
            std::vector<std::string>{"group.version is 0, and 1 is supported"});
}

TEST_F(ClusterCauses, metadata_events_count_once_although_every_broker_records_them) {
  report(2).nodes[0].started = ago(48h);
  for (const int id : {1, 2, 3}) happen(id, {.code = event_code::broker_fenced});
  ASSERT_EQ(facts.events.size(), 1U);
  EXPECT_EQ(facts.events[0].reported_by, BrokerId(2));
}

TEST(DiagnosisSubject, rejects_names_that_cannot_exist) {
  EXPECT_EQ(Subject::parse("partition", "a-b-12")->topic(), "a-b");
  for (const char* name : {"", "orders", "-1", "orders-", "orders-x"})
    EXPECT_FALSE(Subject::parse("partition", name)) << name;
  EXPECT_FALSE(Subject::parse("broker", "one"));
  EXPECT_FALSE(Subject::parse("planet", "x"));
}

TEST(DiagnosisCodes, the_manual_lists_each_with_its_severity) {
  std::stringstream manual;
  manual << std::ifstream(CAIRN_DIAGNOSIS_MANUAL).rdbuf();
  for (int number = 0; number <= static_cast<int>(Code::features_outdated); ++number) {
    const auto code = static_cast<Code>(number);
    const std::string row =
        fmt::format("| `{}` | {} |", to_string(code), to_string(severity_of(code)));
    EXPECT_TRUE(manual.str().contains(row)) << row;
  }
}

}  // namespace cairn::diagnosis
