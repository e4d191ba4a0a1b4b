// SPDX-License-Identifier: Apache-2.0
#include "scene.hpp"

namespace cairn::diagnosis {

class PartitionCauses : public Scene {
 protected:
  void lose_follower() { partition(0).isr = ids({1, 2}); }
  Finding expect(Code code, std::string_view cause, std::optional<Code> origin = {}) {
    return first("partition", "orders-0", code, cause, origin);
  }
  void throttle(int id) {
    report(id).replicas[0].is_throttled = true;
    broker(id).settings["follower.replication.throttled.rate"] = "1024";
  }
  void move_to_broker_3() {
    lose_follower();
    facts.status.moves[orders(0)] = {ids({1, 2, 3}), ids({3}), {}};
  }
  void flap(std::int64_t times) {
    happen(1, {.kind = EventKind::isr_change,
               .code = event_code::follower_lagged,
               .topic = "orders",
               .partition = 0,
               .broker = BrokerId(3),
               .count = times});
  }
  void traffic(int id, status::Traffic point) {
    point.time = ago(5s);
    report(id).traffic.assign(2, point);
  }
};

TEST_F(PartitionCauses, a_healthy_cluster_has_no_finding) {
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_FALSE(needs_rates(facts, {}));
  survey_again();
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PartitionCauses, follower_is_fenced) {
  lose_follower();
  fence(3);
  happen(1,
         {.kind = EventKind::isr_change,
          .code = event_code::follower_unavailable,
          .topic = "orders",
          .partition = 0,
          .broker = BrokerId(3)},
         40s);
  EXPECT_EQ(expect(Code::follower_fenced, "broker 3 is fenced", Code::broker_fenced).since,
            facts.taken - 40s);
  EXPECT_THAT(findings("partition", "orders-1"), IsEmpty());
}

TEST_F(PartitionCauses, partitions_with_one_cause_share_a_finding) {
  for (const std::size_t index : {0U, 1U}) partition(index).isr = ids({1, 2});
  fence(3);
  EXPECT_EQ(
      first("topic", "orders", Code::follower_fenced, "broker 3", Code::broker_fenced).summary,
      "orders-0 and orders-1 are under-replicated");
}

TEST_F(PartitionCauses, follower_recovers_its_logs) {
  lose_follower();
  report(3).nodes[0].recovering_logs = 7;
  EXPECT_THAT(expect(Code::follower_recovering, "broker 3").evidence,
              Contains("7 logs to recover"));
}

TEST_F(PartitionCauses, follower_has_a_failed_directory) {
  lose_follower();
  partition(0).offline = ids({3});
  broker(3).directories[0].is_online = false;
  expect(Code::follower_directory_failed, "broker 3", Code::directory_failed);
  EXPECT_EQ(findings("broker", "3").front().code, Code::directory_failed);
}

TEST_F(PartitionCauses, follower_is_throttled) {
  lose_follower();
  throttle(3);
  expect(Code::follower_throttled, "1.0 KiB/s");
}

TEST_F(PartitionCauses, follower_has_a_full_disk) {
  lose_follower();
  broker(3).directories[0].usable_bytes = 0;
  expect(Code::follower_disk_full, "broker 3");
}

TEST_F(PartitionCauses, follower_fetches_are_rejected) {
  lose_follower();
  happen(3,
         {.kind = EventKind::replication,
          .code = event_code::fetch_failed,
          .broker = BrokerId(1),
          .detail = "CLUSTER_AUTHORIZATION_FAILED"},
         1s, 30s);
  expect(Code::follower_fetch_failing, "cannot fetch from broker 1: CLUSTER_AUTHORIZATION_FAILED");
}

TEST_F(PartitionCauses, follower_in_the_isr_cannot_fetch_STOP8) {
  report(3).failing_fetches = {{.leader = BrokerId(1), .failing_ms = 60'000, .error = "refused"}};
  first("topic", "orders", Code::follower_fetch_failing,
        "broker 3 cannot fetch from broker 1: refused");
  facts.status.storage = merge_storage(facts.status.cluster, {{BrokerId(3), &report(3)}});
  const std::vector<Problem> problems = judge(facts.status);
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].kind, Problem::Kind::fetch_failing);
  EXPECT_EQ(problems[0].replicas, std::vector{orders(0)});
}

TEST_F(PartitionCauses, brief_or_ended_fetch_failures_are_no_finding) {
  report(3).failing_fetches = {{.leader = BrokerId(1), .failing_ms = 500}};
  happen(2,
         {.kind = EventKind::replication, .code = event_code::fetch_failed, .broker = BrokerId(1)},
         1s, 30s);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PartitionCauses, follower_is_slower_than_the_producers) {
  lose_follower();
  survey_again();
  report(1).replicas[0].log_end = Offset(3'000);
  report(3).replicas[0].log_end = Offset(2'000);
  EXPECT_THAT(expect(Code::follower_slow, "broker 3").evidence,
              Contains(HasSubstr("1,000 records behind, and loses 100 per second")));
}

TEST_F(PartitionCauses, the_cause_is_unknown_without_evidence) {
  lose_follower();
  EXPECT_THAT(expect(Code::under_replicated, "broker 3").cause, StartsWith("unknown"));
  EXPECT_TRUE(needs_rates(facts, {}));
}

TEST_F(PartitionCauses, isr_flaps_because_of_pauses) {
  flap(3);
  happen(3, {.code = event_code::stalled, .detail = "12 s"});
  first("topic", "orders", Code::isr_flapping, "pauses");
}

TEST_F(PartitionCauses, isr_flaps_because_of_flushes) {
  flap(3);
  EXPECT_THAT(first("broker", "3", Code::isr_flapping, "").cause, StartsWith("unknown"));
  traffic(3, {.flush_p99_ms = 900});
  first("broker", "3", Code::isr_flapping, "flushes took up to 900 ms");
}

TEST_F(PartitionCauses, two_shrinks_are_not_flapping) {
  flap(2);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PartitionCauses, offline_partition_names_the_last_eligible_replica) {
  partition(0).leader = no_broker;
  partition(0).isr.clear();
  EXPECT_THAT(expect(Code::partition_offline, "").cause, StartsWith("unknown"));
  report(2).candidates = {{orders(0), BrokerId(1)}};
  expect(Code::partition_offline, "only broker 1 had all committed records");
  first("group", "billing", Code::partition_offline, "only broker 1");
}

TEST_F(PartitionCauses, offline_partition_has_a_replaced_disk) {
  partition(0).leader = no_broker;
  partition(0).isr = ids({1});
  report(2).candidates = {{orders(0), BrokerId(1), true}};
  EXPECT_EQ(expect(Code::replica_disk_replaced, "replaced").later.at(0).command,
            "cairn cluster elect unclean --topic orders --partition 0");
}

TEST_F(PartitionCauses, a_restarted_broker_does_not_get_its_leaders_back) {
  partition(0).replicas = partition(1).replicas = ids({3, 1, 2});
  EXPECT_THAT(findings(), IsEmpty());
  broker(3).settings["auto.leader.rebalance.enable"] = "false";
  EXPECT_THAT(first("broker", "3", Code::leaders_not_preferred, "restart").summary,
              HasSubstr("1 of the 3"));
}

TEST_F(PartitionCauses, isr_is_below_the_minimum) {
  partition(0).replicas = ids({1, 3});
  partition(0).isr = ids({1});
  fence(3);
  expect(Code::below_min_isr, "min.insync.replicas=2: broker 3 is fenced");
}

TEST_F(PartitionCauses, minimum_isr_exceeds_the_replicas) {
  facts.status.min_isr["orders"] = 4;
  expect(Code::min_isr_exceeds_replicas, "min.insync.replicas exceeds");
  lose_follower();
  expect(Code::below_min_isr, "which exceeds the replication factor");
}

TEST_F(PartitionCauses, produce_waits_for_the_leaders_flush) {
  traffic(1, {.produce_p99_ms = 800, .produce_wait_p99_ms = 790, .flush_p99_ms = 700});
  expect(Code::produce_slow_flush, "700 ms");
  EXPECT_THAT(findings("partition", "orders-1"), IsEmpty());
}

TEST_F(PartitionCauses, a_pause_explains_a_few_slow_samples_but_not_all) {
  traffic(1, {.produce_p99_ms = 800, .produce_wait_p99_ms = 790, .flush_p99_ms = 700});
  report(1).directories = {{.broker = BrokerId(1), .id = "own", .path = "/data"}};
  happen(1, {.code = event_code::stalled, .detail = "800 ms", .count = 1});
  expect(Code::produce_slow_pause, "broker 1 paused for 800 ms");
  const status::Traffic slow = report(1).traffic.front();
  report(1).traffic.assign(6, slow);
  expect(Code::produce_slow_flush, "700 ms");
}

TEST_F(PartitionCauses, compaction_is_described_by_its_last_run_and_the_dirtiest_log) {
  for (const int index : {0, 1, 2}) {
    report(index + 1).cleanups = {
        {.partition = orders(index), .compacts = true, .min_dirty_ratio = 0.5, .clean_bytes = 600}};
  }
  report(1).cleanups[0].last.compacted_at = ago(2h);
  report(2).cleanups[0].last = {.compacted_at = ago(1h), .records_before = 90, .records_after = 9};
  report(3).cleanups[0].dirty_bytes = 400;
  const auto notes = notes_on(facts, {{Subject::Kind::topic, "orders"}});
  EXPECT_THAT(notes, Contains(::testing::ContainsRegex("last ran on orders-1 .* kept 9 of 90")));
  EXPECT_THAT(notes, Contains(HasSubstr("40 % of the closed segments of orders-2")));
}

TEST_F(PartitionCauses, produce_waits_for_a_follower) {
  traffic(1, {.produce_p99_ms = 800, .produce_wait_p99_ms = 790, .flush_p99_ms = 2});
  EXPECT_THAT(expect(Code::produce_slow, "").cause, StartsWith("unknown"));
  traffic(3, {.flush_p99_ms = 700});
  expect(Code::produce_slow_follower, "broker 3");
}

TEST_F(PartitionCauses, a_broker_without_followers_waits_for_no_other_broker) {
  for (const std::size_t index : {0U, 1U, 2U})
    partition(index).replicas = partition(index).isr = {partition(index).leader};
  facts.status.min_isr["orders"] = 1;
  traffic(1, {.produce_p99_ms = 800, .produce_wait_p99_ms = 790, .flush_p99_ms = 2});
  traffic(3, {.flush_p99_ms = 700});
  report(1).traffic.resize(3);
  happen(3, {.code = event_code::stalled, .detail = "800 ms", .count = 1});
  expect(Code::produce_slow, "it has no followers");
}

TEST_F(PartitionCauses, produce_waits_for_request_memory) {
  happen(1, {.code = event_code::request_memory, .count = 50});
  expect(Code::produce_slow_memory, "queued.max.request.bytes");
}

TEST_F(PartitionCauses, a_move_in_progress_is_no_finding) {
  move_to_broker_3();
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(PartitionCauses, move_has_a_fenced_target) {
  move_to_broker_3();
  fence(3);
  expect(Code::move_target_fenced, "broker 3", Code::broker_fenced);
}

TEST_F(PartitionCauses, move_has_a_full_target) {
  move_to_broker_3();
  broker(3).directories[0].usable_bytes = 0;
  expect(Code::move_target_full, "broker 3");
}

TEST_F(PartitionCauses, move_is_throttled_below_the_inflow) {
  move_to_broker_3();
  throttle(3);
  survey_again();
  EXPECT_THAT(findings(), IsEmpty());
  log(0).size += 1'000'000;
  expect(Code::move_throttled, "1.0 KiB/s");
}

TEST_F(PartitionCauses, hot_broker_leads_partitions_of_others) {
  traffic(1, {.bytes_in = 9e6});
  survey_again();
  for (const std::size_t index : {0U, 1U, 2U}) {
    partition(index).leader = BrokerId(1);
    log(index).size += 30'000'000;
  }
  first("broker", "1", Code::hot_leaders, "not the preferred leader of 2 of its 3");
}

TEST_F(PartitionCauses, hot_broker_has_one_busy_partition) {
  traffic(1, {.bytes_in = 9e6});
  survey_again();
  log(0).size += 90'000'000;
  expect(Code::hot_partition, "orders-0 takes 100 %");
}

}  // namespace cairn::diagnosis
