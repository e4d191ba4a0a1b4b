// SPDX-License-Identifier: Apache-2.0
#include "scene.hpp"

namespace cairn::diagnosis {

class StorageCauses : public Scene {
 protected:
  using State = cairn::log::DiskState;

  StorageCauses() {
    for (const int id : {1, 2, 3}) {
      report(id).directories = {{.broker = BrokerId(id),
                                 .id = "own",
                                 .path = "/data",
                                 .since = ago(40s),
                                 .flush_ms = 300,
                                 .free_bytes = 900 << 20,
                                 .total_bytes = 1'000 << 20}};
    }
  }

  status::Directory& disk(int id) { return report(id).directories[0]; }
  void exclude_broker_3() {
    for (const std::size_t index : {0U, 1U, 2U}) partition(index).isr = ids({1, 2});
    partition(2).leader = BrokerId(1);
  }
  void publish_for_broker_3(State state) {
    for (const int id : {1, 2})
      report(id).published_directories = {{.broker = BrokerId(3), .id = "third", .state = state}};
  }
  void record(const char* code, std::string detail = "", std::chrono::seconds age = 1s) {
    happen(3,
           {.kind = EventKind::replication,
            .code = code,
            .topic = "orders",
            .partition = 0,
            .broker = BrokerId(3),
            .detail = std::move(detail)},
           age);
  }
  void corrupt() { report(3).damaged_replicas = {{orders(0), Offset(40)}}; }
  void keep_only_broker_3() {
    partition(0).replicas = partition(0).isr = ids({3});
    partition(0).leader = BrokerId(3);
    facts.status.min_isr["orders"] = 1;
  }
  void await_broker(bool needs_evidence) {
    partition(0).leader = no_broker;
    partition(0).isr.clear();
    for (const int id : {1, 3})
      report(2).candidates.push_back({orders(0), BrokerId(id), false, needs_evidence});
    fence(3);
  }
  Finding expect(Code code, std::string_view cause) {
    return first("partition", "orders-0", code, cause);
  }
  std::vector<std::string_view> codes() const {
    std::vector<std::string_view> names;
    for (const Finding& finding : findings()) names.push_back(to_string(finding.code));
    return names;
  }
  static auto only(std::string_view code) { return ::testing::ElementsAre(code); }
};

TEST_F(StorageCauses, healthy_disks_are_no_finding_whatever_their_latency) {
  disk(1).seconds_left = 7'200;
  EXPECT_THAT(codes(), IsEmpty());
  EXPECT_FALSE(needs_rates(facts, {}));
}

TEST_F(StorageCauses, a_brokers_own_report_overrides_its_published_condition) {
  publish_for_broker_3(State::stalled);
  EXPECT_THAT(codes(), IsEmpty());
}

TEST_F(StorageCauses, slow_disk_replaces_the_under_replication_that_it_causes) {
  disk(3).state = State::slow;
  exclude_broker_3();
  const Finding finding = expect(Code::disk_slow, "check the device");
  EXPECT_EQ(finding.summary, "the log directory /data of broker 3 is slow");
  EXPECT_EQ(finding.since, facts.taken - 40s);
  EXPECT_THAT(finding.evidence, ::testing::ElementsAre("flushes take 300 ms",
                                                       HasSubstr("those writes are not affected")));
  EXPECT_THAT(codes(), only("disk_slow"));
  EXPECT_THAT(findings("group", "billing"), IsEmpty());
}

TEST_F(StorageCauses, slow_disk_that_is_still_needed_delays_writes) {
  disk(3).state = State::slow;
  EXPECT_THAT(expect(Code::disk_slow, "").evidence,
              Contains(HasSubstr("still in the ISR of orders-0, whose acks=all writes are slow")));
  EXPECT_THAT(first("group", "billing", Code::disk_slow, "").evidence,
              Contains(HasSubstr("still leads orders-2")));
}

TEST_F(StorageCauses, slow_disk_does_not_explain_a_replica_in_another_directory) {
  disk(3).state = State::slow;
  broker(3).directories[0].sizes = {{orders(1), 10}};
  broker(3).directories.push_back({.path = "/other"});
  partition(0).isr = ids({1, 2});
  ASSERT_EQ(findings("partition", "orders-0").size(), 1U);
  EXPECT_EQ(findings("partition", "orders-0")[0].code, Code::under_replicated);
}

TEST_F(StorageCauses, other_brokers_explain_a_broker_that_has_withdrawn) {
  exclude_broker_3();
  fence(3);
  publish_for_broker_3(State::stalled);
  facts.status.quorum->voters[2].log_end = Offset(1);
  facts.status.quorum->voters[2].last_caught_up = ago(30s);
  EXPECT_THAT(first("broker", "3", Code::disk_stalled, "kernel").summary,
              HasSubstr("with ID third of broker 3 is stalled"));
  EXPECT_THAT(codes(), only("disk_stalled"));
}

TEST_F(StorageCauses, stalled_disk_is_not_blamed_on_the_network) {
  facts.brokers.erase(BrokerId(3));
  facts.status.silent[BrokerId(3)] = "timeout";
  publish_for_broker_3(State::stalled);
  report(1).traffic.assign(2, {.time = ago(5s), .produce_p99_ms = 900, .produce_wait_p99_ms = 900});
  EXPECT_THAT(codes(), only("disk_stalled"));
}

TEST_F(StorageCauses, stalled_disk_precedes_the_rejected_writes) {
  partition(0).replicas = ids({1, 3});
  partition(0).isr = ids({1});
  disk(3).state = State::stalled;
  EXPECT_THAT(expect(Code::disk_stalled, "").evidence,
              Contains(HasSubstr("writes to orders-0 fail")));
  EXPECT_THAT(findings().at(1).cause, HasSubstr("broker 3 has a stalled disk"));
}

TEST_F(StorageCauses, stalled_disk_shows_the_pending_age_or_that_it_responds_again) {
  disk(3).state = State::stalled;
  disk(3).flush_ms = 4'000;
  EXPECT_THAT(
      expect(Code::disk_stalled, "does not complete").evidence,
      ::testing::IsSupersetOf({HasSubstr("pending for at least 4"), HasSubstr("time out")}));
  disk(3).flush_ms = 2;
  const Finding finding = expect(Code::disk_stalled, "did not complete");
  EXPECT_THAT(finding.evidence, Contains("the disk responds again"));
  EXPECT_THAT(finding.evidence, ::testing::Not(Contains(HasSubstr("time out"))));
}

TEST_F(StorageCauses, stalled_disk_explains_another_directory_only_if_that_is_stalled_too) {
  disk(3).state = State::stalled;
  report(3).directories.push_back({.broker = BrokerId(3), .id = "other", .path = "/other"});
  broker(3).directories[0].sizes = {{orders(1), 10}};
  broker(3).directories.push_back({.path = "/other"});
  partition(0).isr = ids({1, 2});
  ASSERT_EQ(findings("partition", "orders-0").size(), 1U);
  EXPECT_EQ(findings("partition", "orders-0")[0].code, Code::under_replicated);
  report(3).directories[1].state = State::stalled;
  expect(Code::disk_stalled, "kernel");
}

TEST_F(StorageCauses, a_broker_with_a_stalled_disk_may_have_been_stopped) {
  exclude_broker_3();
  fence(3);
  publish_for_broker_3(State::stalled);
  first("broker", "3", Code::disk_stalled, "start the broker if it is not running");
}

TEST_F(StorageCauses, other_brokers_explain_a_broker_that_has_withdrawn_from_a_full_disk) {
  exclude_broker_3();
  fence(3);
  publish_for_broker_3(State::full);
  EXPECT_THAT(
      first("broker", "3", Code::disk_full, "start the broker if it is not running").evidence,
      Contains(HasSubstr("the last state that it has published")));
}

TEST_F(StorageCauses, the_slow_disk_of_a_stopped_broker_is_outdated) {
  exclude_broker_3();
  fence(3);
  publish_for_broker_3(State::slow);
  EXPECT_THAT(codes(), ::testing::ElementsAre("broker_fenced", "follower_fenced"));
}

TEST_F(StorageCauses, full_disk_says_that_its_partitions_have_moved) {
  disk(3).state = State::full;
  exclude_broker_3();
  EXPECT_THAT(expect(Code::disk_full, "enlarge").evidence, Contains(HasSubstr("not affected")));
  EXPECT_THAT(codes(), ::testing::ElementsAre("disk_full", "follower_disk_full"));
}

TEST_F(StorageCauses, full_disk_with_free_bytes_lacks_inodes) {
  disk(3).state = State::full;
  disk(3).lacks_inodes = true;
  const Finding finding = expect(Code::disk_full, "no free inodes");
  EXPECT_THAT(finding.summary, HasSubstr("out of inodes"));
  EXPECT_THAT(finding.cause, ::testing::Not(HasSubstr("free space")));
}

TEST_F(StorageCauses, disk_with_much_free_space_fills_within_minutes) {
  disk(3).seconds_left = 480;
  EXPECT_THAT(first("broker", "3", Code::disk_filling, "").summary,
              HasSubstr("full in about 8 min"));
  EXPECT_THAT(codes(), only("disk_filling"));
  EXPECT_TRUE(needs_rates(facts, {}));
}

TEST_F(StorageCauses, metadata_directory_fills) {
  report(3).directories.push_back({.broker = BrokerId(3),
                                   .path = "/meta",
                                   .holds_partitions = false,
                                   .total_bytes = 9,
                                   .seconds_left = 30});
  EXPECT_THAT(first("broker", "3", Code::disk_filling, "").summary,
              HasSubstr("metadata directory /meta"));
  report(3).directories.back().state = State::full;
  EXPECT_THAT(codes(), only("disk_full"));
  EXPECT_THAT(findings("topic", "orders"), IsEmpty());
}

TEST_F(StorageCauses, isr_flaps_because_of_the_disk) {
  happen(1, {.kind = EventKind::isr_change,
             .code = event_code::follower_disk_unhealthy,
             .topic = "orders",
             .partition = 0,
             .broker = BrokerId(3),
             .detail = "the disk of broker 3 is slow",
             .count = 3});
  EXPECT_THAT(expect(Code::isr_flapping, "its disk is unhealthy").evidence,
              Contains(HasSubstr("left the ISR of orders-0: the disk of broker 3 is slow")));
}

TEST_F(StorageCauses, corrupt_replica_is_repaired_at_the_second_attempt) {
  corrupt();
  record(event_code::corruption_found, "", 30s);
  EXPECT_THAT(expect(Code::replica_corrupt, "repairing").evidence,
              Contains("orders-0 is corrupt at offset 40"));
  EXPECT_THAT(findings("partition", "orders-1"), IsEmpty());
  record(event_code::repair_failed, "broker 1 is unreachable", 20s);
  EXPECT_THAT(expect(Code::replica_unrepairable, "keeps trying").evidence,
              Contains(HasSubstr("broker 1 is unreachable")));
  record(event_code::replica_repaired, "", 10s);
  EXPECT_THAT(codes(), only("replica_corrupt"));
  report(3).damaged_replicas.clear();
  EXPECT_THAT(codes(), only("replica_repaired"));
  facts.taken += 25h;
  EXPECT_THAT(codes(), IsEmpty());
}

TEST_F(StorageCauses, the_only_replica_cannot_be_repaired) {
  keep_only_broker_3();
  corrupt();
  expect(Code::replica_unrepairable, "no other replica");
  first("group", "billing", Code::replica_unrepairable, "cairn log repair");
}

TEST_F(StorageCauses, truncation_of_committed_records_names_the_saved_file) {
  record(event_code::committed_truncated, "saved as /data/orders-0/5.damaged");
  EXPECT_THAT(expect(Code::committed_truncated, "acknowledged").evidence,
              Contains(HasSubstr("/data/orders-0/5.damaged")));
  facts.status.topics.clear();
  facts.groups.clear();
  EXPECT_THAT(codes(), IsEmpty());
}

TEST_F(StorageCauses, a_loss_is_over_once_it_is_replicated_again) {
  report(3).damaged_replicas = {{.partition = orders(0), .loss = Offset(900)}};
  record(event_code::records_lost);
  expect(Code::replica_lost_records, "copies the records from the leader");
  report(3).damaged_replicas.clear();
  EXPECT_THAT(codes(), IsEmpty());
  keep_only_broker_3();
  expect(Code::replica_lost_records, "no other replica");
}

TEST_F(StorageCauses, leader_cannot_open_its_log) {
  report(3).damaged_replicas = {{.partition = orders(0), .is_unopened = true}};
  expect(Code::partition_offline, "cannot open the log");
  expect(Code::partition_offline, "only if it has the topic ID");
}

TEST_F(StorageCauses, metadata_was_restored) {
  report(3).damaged_replicas = {{.partition = orders(0), .is_ahead_of_metadata = true}};
  partition(0).isr = ids({1, 2});
  expect(Code::epoch_behind_log, "cairn log rescue");
  EXPECT_THAT(codes(), only("epoch_behind_log"));
}

TEST_F(StorageCauses, election_waits_for_a_second_replica) {
  await_broker(true);
  const Finding finding = expect(Code::partition_offline, "waits for a second eligible replica");
  EXPECT_THAT(finding.cause, ::testing::EndsWith("start broker 3"));
  EXPECT_THAT(finding.evidence,
              Contains(HasSubstr(
                  "`cairn cluster elect unclean --topic orders --partition 0`, which loses")));
}

TEST_F(StorageCauses, election_does_not_wait_for_the_log_of_an_earlier_release) {
  await_broker(false);
  expect(Code::partition_offline, "had all committed records");
}

TEST_F(StorageCauses, election_does_not_wait_while_no_eligible_replica_runs) {
  await_broker(true);
  fence(1);
  expect(Code::partition_offline, "restore one of them");
}

}  // namespace cairn::diagnosis
