// SPDX-License-Identifier: Apache-2.0
// Each rule that infers a cause, with a healthy workload and with another cause that look the same
// to a broker. The healthy one gets no warning, and the other cause is named.
#include "group_scene.hpp"

namespace cairn::diagnosis {

using ::testing::AllOf;
using ::testing::Not;

class Lookalikes : public GroupCauses {
 protected:
  void expect_healthy() {
    for (const auto& all :
         {findings(), findings("group", "billing"), findings("topic", "orders")}) {
      for (const Finding& finding : all) {
        EXPECT_EQ(severity_of(finding.code), Severity::info) << finding.summary;
        EXPECT_THAT(finding.later, IsEmpty()) << finding.summary;
      }
    }
  }
  std::vector<std::string> notes() { return notes_on(facts, {{Subject::Kind::group, "billing"}}); }
  void retry_on_first_partition() {
    log(0).end = Offset(2'000);
    billing().offsets[0] = {orders(0), Offset(1'000), 1'000, ago(6min)};
    report(1).progress.push_back({"billing", orders(0), ago(6min)});
    happen(1,
           {.kind = EventKind::reading,
            .code = event_code::reread,
            .topic = "orders",
            .partition = 0,
            .client_id = "worker-1",
            .host = "10.0.0.5",
            .count = 20,
            .offset = Offset(1'000)},
           1s, 4min);
  }
  void share_one_client_id(int instances) {
    billing().description.members.resize(static_cast<std::size_t>(instances));
    for (auto& member : billing().description.members)
      std::tie(member.client_id, member.host) = std::pair("worker-3", "/10.0.0.7");
  }
  /// The group reads orders-0 and orders-1 without members.
  void assign_two_of_three() {
    billing().description.members.clear();
    billing().description.protocol_type = "";
    billing().offsets.pop_back();
    for (const int index : {0, 1}) {
      report(1).progress.push_back({"billing", orders(index), ago(2s)});
      report(index + 1).readers = {
          {orders(index), status::reader_id("job", "10.0.0.9"), ago(1s), Offset(1'000)}};
    }
  }
  void add_third_partition(std::chrono::seconds age) {
    happen(1,
           {.kind = EventKind::topic,
            .code = event_code::partitions_added,
            .topic = "orders",
            .detail = "from 2 to 3"},
           age);
  }
};

TEST_F(Lookalikes, retries_on_several_partitions_blame_no_record) {
  stall();
  reread(1'000);
  retry_on_first_partition();
  for (const Finding& finding : {expect(Code::owner_rereads, "outside the records"),
                                 findings("partition", "orders-2").at(0)}) {
    EXPECT_THAT(finding.later, IsEmpty());
    EXPECT_FALSE(finding.record);
  }
}

TEST_F(Lookalikes, retries_on_the_only_active_partition_may_wait_for_a_service) {
  stall();
  reread(1'000);
  EXPECT_THAT(expect(Code::owner_rereads, "a service that it needs is down").later, IsEmpty());
}

TEST_F(Lookalikes, a_service_may_be_down_for_one_partition_alone) {
  stall();
  reread(1'000);
  report(1).progress.push_back({"billing", orders(0), ago(2s)});
  report(1).progress.back().commits.note(ago(2s), Offset(1'000));
  const Finding finding = expect(Code::owner_rereads, "a service that it needs is down");
  EXPECT_THAT(finding.later, IsEmpty());
  EXPECT_THAT(finding.next_command, HasSubstr("--offset 1000 --until 1500"));
}

TEST_F(Lookalikes, a_crash_loop_names_the_range_up_to_the_fetch_position) {
  stall();
  rebalance(event_code::member_left, 25);
  reread(1'000);
  fetch(1s, 1'300);
  const Finding finding = expect(Code::consumer_crash_loop, "offsets 1000 to 1299");
  EXPECT_THAT(finding.cause, AllOf(HasSubstr("outside the records"), HasSubstr("cannot tell")));
  EXPECT_THAT(finding.next_command, HasSubstr("--offset 1000 --until 1300"));
  EXPECT_THAT(finding.later, IsEmpty());
}

TEST_F(Lookalikes, a_member_reloads_a_partition_without_commits) {
  billing().offsets.clear();
  reread(0);
  expect_healthy();
  EXPECT_THAT(notes(), Contains(HasSubstr("reloads the partition on purpose")));
}

TEST_F(Lookalikes, a_job_reads_everything_each_time_without_commits) {
  billing().offsets.clear();
  rebalance(event_code::last_member_left, 25);
  reread(0);
  expect_healthy();
  expect(Code::no_commits, "it fails on one of the offsets 0 to 999");
}

TEST_F(Lookalikes, a_sink_has_committed_only_at_its_start) {
  stall();
  fetch(1s, 49'210);
  report(1).progress[0].commits.note(ago(365s), Offset(990));
  report(1).progress[0].commits.note(ago(6min), Offset(1'000));
  expect_healthy();
  expect(Code::commit_pending, "or the application is blocked");
  report(1).progress[0].changed = ago(16min);
  expect(Code::owner_not_committing, "does not commit");
}

TEST_F(Lookalikes, a_consumer_pauses_for_as_long_as_it_usually_does) {
  stall();
  fetch(5min, 1'000);
  expect(Code::owner_not_fetching, "paused the partition");
  commit_every(5min);
  expect_healthy();
}

TEST_F(Lookalikes, a_retry_consumer_pauses_before_its_first_commit) {
  billing().offsets.pop_back();
  fetch(4min, 0);
  expect_healthy();
  expect(Code::commit_pending, "paused the partition");
}

TEST_F(Lookalikes, a_blocked_handler_looks_like_missing_commits) {
  stall();
  commit_every(5s);
  fetch(1s, 49'210);
  expect(Code::owner_not_committing, "the application is blocked");
}

TEST_F(Lookalikes, a_long_job_works_on_the_last_record) {
  stall();
  commit_every(5s);
  lag(1);
  fetch(1s, 1'001);
  expect_healthy();
  billing().description.members[2].partitions.push_back(orders(1));
  billing().offsets[1].lag = 1;
  expect(Code::commits_one_behind, "plus one");
}

TEST_F(Lookalikes, instances_with_one_client_id_are_deployed_and_rolled_back) {
  share_one_client_id(6);
  for (const char* code : {event_code::member_left, event_code::member_joined,
                           event_code::session_expired, event_code::subscription_changed})
    rebalance(code, 12);
  expect_healthy();
  rebalance(event_code::member_left, 1, "", 0s);
  expect(Code::rebalances_member_restarts, "keeps leaving");
}

TEST_F(Lookalikes, an_application_is_scaled_down) {
  rebalance(event_code::member_left, 9);
  expect_healthy();
}

TEST_F(Lookalikes, a_rebalance_waits_for_a_member_that_is_busy) {
  await(status::AwaitedMember::Step::join);
  expect(Code::rebalance_waits_for_join, "blocked or still processing");
}

TEST_F(Lookalikes, a_group_without_members_is_not_told_to_delete_itself) {
  stall();
  billing().description.members.clear();
  billing().offsets[2].first_unread = ago(10min);  // before its last commit
  EXPECT_THAT(expect(Code::group_without_members, "run only at times").later, IsEmpty());
}

TEST_F(Lookalikes, a_burst_looks_like_a_slow_consumer) {
  read_and_write(60, 100);
  EXPECT_THAT(expect(Code::lag_slow_consumer, "").evidence, Contains(HasSubstr("burst")));
}

TEST_F(Lookalikes, a_burst_has_ended) {
  read_and_write(60, 10);
  log(2).arrivals = {};
  for (std::int64_t age = 600; age >= 0; age -= 5) {
    const std::int64_t burst = age <= 70 ? 50'000 : 0;
    log(2).arrivals.note(ago(std::chrono::seconds(age)), Offset(1'900'000 + burst - age * 10));
  }
  expect_healthy();
  EXPECT_THAT(notes(), Contains(HasSubstr("is catching up")));
}

TEST_F(Lookalikes, a_scheduled_job_ran_before_the_coordinator_restarted) {
  stall();
  billing().description.members.clear();
  billing().offsets[2].first_unread = ago(5min);
  expect_healthy();
  expect(Code::group_inactive, "scheduled job");
  billing().offsets[2].first_unread = ago(20min);
  expect(Code::group_without_members, "no members");
}

TEST_F(Lookalikes, a_new_group_has_not_committed_on_all_partitions_yet) {
  read_and_write(200, 100);
  billing().offsets.erase(billing().offsets.begin(), billing().offsets.begin() + 2);
  log(0).end = log(1).end = Offset(24'000);
  EXPECT_THAT(notes(), Contains(AllOf(HasSubstr("up to 48,000 more on 2 partitions"),
                                      HasSubstr("needs up to about 16 min more"))));
}

TEST_F(Lookalikes, the_lag_on_other_topics_is_not_that_of_this_one) {
  stall();
  fetch(5min, 1'000);
  billing().offsets.push_back({{"payments", PartitionIndex(0)}, Offset(0), 1'790});
  billing().description.members[0].partitions.push_back({"payments", PartitionIndex(0)});
  EXPECT_THAT(findings("topic", "orders").at(0).summary,
              AllOf(HasSubstr("48,210 records"), HasSubstr("on orders")));
  EXPECT_THAT(findings("group", "billing").at(0).summary, HasSubstr("50,000 records"));
}

TEST_F(Lookalikes, a_consumer_reads_some_partitions_on_purpose) {
  assign_two_of_three();
  expect_healthy();
  EXPECT_EQ(findings("group", "billing").at(0).code, Code::partitions_unread);
}

TEST_F(Lookalikes, a_stream_processor_has_not_found_a_new_partition_yet) {
  assign_two_of_three();
  add_third_partition(4min);
  expect_healthy();
}

TEST_F(Lookalikes, added_partitions_are_never_read) {
  assign_two_of_three();
  add_third_partition(6min);
  EXPECT_THAT(expect(Code::partition_unassigned, "were added").summary, HasSubstr("orders-2"));
  report(3).readers = {{orders(2), status::reader_id("job", "10.0.0.9"), ago(1s), Offset(5)}};
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(Lookalikes, retention_has_deleted_only_a_transaction_marker) {
  log(1) = {Offset(1'001), Offset(1'001), 0};
  expect_healthy();
}

TEST_F(Lookalikes, a_stream_processor_keeps_a_transaction_until_its_checkpoint) {
  OpenTransaction other = open_transaction();
  expect_healthy();
  facts.status.open[0].owner->started = ago(20min);
  EXPECT_THAT(expect(Code::transaction_blocks_readers, "payments").later, IsEmpty());
  other.partition = orders(0);
  other.producer.last_write = ago(2s);
  facts.status.open.push_back(other);
  expect_healthy();
}

TEST_F(Lookalikes, a_consumer_that_has_fetched_past_a_transaction_does_not_wait_for_it) {
  open_transaction();
  commit_every(5s);
  fetch(1s, 49'210);
  expect(Code::owner_not_committing, "the application is blocked");
  EXPECT_THAT(findings("group", "billing").back().evidence, Not(Contains(HasSubstr("waits"))));
}

TEST_F(Lookalikes, a_member_waits_for_the_offsets_of_a_transaction) {
  stall();
  happen(1, of_worker(EventKind::error_response, "UNSTABLE_OFFSET_COMMIT"));
  expect(Code::group_stalled, "an open transaction has committed offsets");
}

TEST_F(Lookalikes, a_long_pause_for_a_quota_looks_like_a_blocked_application) {
  stall();
  fetch(90s, 1'000);
  happen(3, of_worker(EventKind::throttling, "consumer_byte_rate"), 90s);
  expect(Code::lag_fetch_quota, "or because the application is blocked");
}

TEST_F(Lookalikes, a_restarted_leader_knows_only_the_latest_arrivals) {
  read_and_write(20, 80);
  report(3).nodes[0].started = ago(20s);
  log(2).arrivals = {};
  for (const std::int64_t age : {20, 15, 10, 5, 0})
    log(2).arrivals.note(ago(std::chrono::seconds(age)), Offset(2'000'000 - age * 80));
  EXPECT_THAT(notes(), Not(Contains(HasSubstr("is catching up"))));
  EXPECT_THAT(findings().at(0).summary, HasSubstr("is falling behind"));
}

TEST_F(Lookalikes, an_application_deletes_its_records_before_it_commits) {
  log(1) = {Offset(1'011), Offset(1'011), 0};
  report(1).progress = {{"billing", orders(1), ago(3s)}};
  report(1).progress[0].commits.note(ago(3s), Offset(1'000));
  expect_healthy();
}

TEST_F(Lookalikes, resubscribing_looks_like_a_slow_poll) {
  rebalance(event_code::poll_interval_exceeded, 3);
  expect_healthy();
  expect(Code::rebalances_subscription, "max.poll.interval.ms");
  lag(48'210);
  expect(Code::rebalances_poll_interval, "unsubscribes");
}

TEST_F(Lookalikes, a_static_member_polls_too_late) {
  rebalance(event_code::session_expired, 4);
  expect(Code::rebalances_session_expired, "max.poll.interval.ms");
  stall();
  reread(1'000);
  expect(Code::consumer_crash_loop, "max.poll.interval.ms");
}

TEST_F(Lookalikes, a_producer_starts_again_after_each_timeout) {
  happen(1, {.kind = EventKind::producer_start,
             .code = event_code::producer_started,
             .transactional_id = "t",
             .client_id = "own",
             .count = 4});
  happen(1, {.kind = EventKind::rejected_request,
             .code = "PRODUCER_FENCED",
             .transactional_id = "t",
             .client_id = "own"});
  first("client", "own", Code::producer_fenced, "transaction.timeout.ms");
}

TEST_F(Lookalikes, a_deployment_fences_the_old_producer_once) {
  happen(1, {.kind = EventKind::producer_start,
             .code = event_code::producer_started,
             .transactional_id = "t",
             .client_id = "new"});
  happen(1, {.kind = EventKind::rejected_request,
             .code = "PRODUCER_FENCED",
             .transactional_id = "t",
             .client_id = "old"});
  expect_healthy();
  EXPECT_EQ(findings("client", "old").at(0).code, Code::producer_fenced);
}

TEST_F(Lookalikes, a_broker_is_restarted_three_times) {
  happen(1,
         {.kind = EventKind::isr_change,
          .code = event_code::follower_unavailable,
          .topic = "orders",
          .partition = 0,
          .broker = BrokerId(2),
          .count = 3},
         1s, 10min);
  expect_healthy();
}

TEST_F(Lookalikes, a_monitor_behind_a_port_mapping_reads_only_metadata) {
  happen(1,
         {.kind = EventKind::disconnection,
          .code = event_code::after_loopback_address,
          .client_id = "monitor",
          .host = "172.17.0.1",
          .count = 30},
         1s, 4min);
  expect_healthy();
  first("client", "monitor", Code::advertised_loopback_address, "only needs the metadata");
}

TEST_F(Lookalikes, a_consumer_waits_for_the_next_version_of_a_topic) {
  facts.status.topics[0].name = "orders-v1";
  happen(1, {.kind = EventKind::error_response,
             .code = "UNKNOWN_TOPIC_OR_PARTITION",
             .topic = "orders-v2",
             .client_id = "app",
             .count = 5});
  EXPECT_THAT(findings("client", "app").at(0).cause, Not(HasSubstr("orders-v1")));
}

TEST_F(Lookalikes, heartbeats_fail_during_a_deployment) {
  HistoryEvent event = of_worker(EventKind::error_response, "REBALANCE_IN_PROGRESS", "Heartbeat");
  event.count = 28;
  happen(1, event, 1s, 40s);
  expect_healthy();
}

TEST_F(Lookalikes, new_topics_match_a_pattern) {
  rebalance(event_code::subscription_changed, 5);
  expect_healthy();
}

TEST_F(Lookalikes, a_job_that_assigns_partitions_runs_every_few_minutes) {
  assign_two_of_three();
  billing().offsets[0] = {orders(0), Offset(900), 100, ago(80s)};
  report(1).progress[0].changed = ago(90s);
  report(1).readers.clear();
  expect_healthy();
}

TEST_F(Lookalikes, a_consumer_restarts_on_a_deleted_marker) {
  HistoryEvent event = of_worker(EventKind::reading, event_code::offset_below_start, "6");
  std::tie(event.topic, event.partition, event.offset) = std::tuple("orders", 2, Offset(5));
  happen(3, event);
  expect_healthy();
}

TEST_F(Lookalikes, a_commit_is_one_too_far) {
  billing().offsets[1].committed = Offset(1'001);
  expect(Code::offsets_beyond_end, "commits too far");
}

TEST_F(Lookalikes, the_time_in_which_a_group_was_stopped_is_not_slowness) {
  read_and_write(60, 100);
  happen(1, of_worker(EventKind::rebalance, event_code::member_joined), 5s);
  expect_healthy();
}

TEST_F(Lookalikes, a_group_that_has_just_stopped_is_not_slow) {
  read_and_write(60, 100);
  billing().description.members.clear();
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_THAT(notes(), Contains(HasSubstr("lost its last member")));
}

TEST_F(Lookalikes, another_consumer_has_the_same_client_id) {
  stall();
  reread(1'000);
  EXPECT_THAT(expect(Code::owner_rereads, "").evidence, Contains(HasSubstr("another consumer")));
}

TEST_F(Lookalikes, brokers_advertise_one_address) {
  facts.status.cluster.brokers[2].endpoint = facts.status.cluster.brokers[0].endpoint;
  EXPECT_EQ(first("broker", "3", Code::advertised_address_shared, "advertised.listeners").summary,
            "brokers 1 and 3 advertise the same address, 10.0.1.1:9092");
}

}  // namespace cairn::diagnosis
