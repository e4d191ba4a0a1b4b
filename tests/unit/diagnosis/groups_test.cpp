// SPDX-License-Identifier: Apache-2.0
#include "group_scene.hpp"

namespace cairn::diagnosis {

TEST_F(GroupCauses, owner_does_not_fetch) {
  stall();
  fetch(5min, 1'000);
  const Finding finding = expect(Code::owner_not_fetching, "");
  EXPECT_EQ(finding.summary + ": " + finding.cause,
            "group billing lags by 48,210 records (6 min) and is not progressing: member worker-3 "
            "(10.0.0.7) owns orders-2 and has not fetched since 2027-01-15 07:55:00 UTC: the "
            "application is blocked, or it has paused the partition");
  EXPECT_EQ(finding.since, facts.taken - 6min);
  first("client", "worker-3", Code::owner_not_fetching, "orders-2");
  first("topic", "orders", Code::owner_not_fetching, "orders-2");
}

TEST_F(GroupCauses, owner_does_not_commit) {
  stall();
  commit_every(5s);
  fetch(1s, 40'000);
  expect(Code::owner_not_committing, "fetches at offset 40000");
}

TEST_F(GroupCauses, group_has_no_members) {
  stall();
  billing().description.members.clear();
  billing().description.state = "Empty";
  billing().offsets[2].first_unread = ago(10min);  // before its last commit
  expect(Code::group_without_members, "no members");
}

TEST_F(GroupCauses, partition_is_unassigned) {
  stall();
  billing().description.members.pop_back();
  expect(Code::partition_unassigned, "no member owns orders-2");
}

TEST_F(GroupCauses, a_stall_is_unknown_if_the_leader_reports_no_fetches) {
  stall();
  report(3).replicas.clear();
  EXPECT_THAT(expect(Code::group_stalled, "worker-3").cause, StartsWith("unknown"));
}

TEST_F(GroupCauses, a_stall_is_unknown_if_fetches_cannot_be_attributed) {
  stall();
  fetch(1s, 40'000);
  GroupFacts other = billing();
  other.description.id = "other";
  other.offsets.clear();
  facts.groups.push_back(other);
  EXPECT_THAT(expect(Code::group_stalled, "another group").cause, StartsWith("unknown"));
}

TEST_F(GroupCauses, lag_that_is_recent_or_shrinks_is_no_finding) {
  stall();
  billing().offsets[2].first_unread = ago(10s);
  EXPECT_THAT(findings(), IsEmpty());
  stall();
  report(1).progress[0].changed = ago(2s);
  survey_again();
  billing().offsets[2].committed = Offset(20'000);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(GroupCauses, group_reads_more_slowly_than_producers_write) {
  fall_behind(10'000);
  expect(Code::lag_slow_consumer,
         "reads 10 records per second from the lagging partitions, while producers write 1000");
}

TEST_F(GroupCauses, the_histories_tell_the_trend_without_a_second_sample) {
  read_and_write(60, 100);
  expect(Code::lag_slow_consumer, "reads 60 records per second");
  read_and_write(100, 100);
  expect(Code::lag_not_shrinking, "while producers write 100");
  read_and_write(200, 100);
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_THAT(notes_on(facts, {Subject::parse("group", "billing").value()}),
              Contains(HasSubstr("needs about 8 min more")));
}

TEST_F(GroupCauses, one_member_has_most_partitions) {
  read_and_write(60, 100);
  auto& members = billing().description.members;
  members[0].partitions = members[1].partitions = {};
  members[2].partitions = {orders(0), orders(1), orders(2)};
  expect(Code::lag_uneven_assignment, "worker-3 (10.0.0.7) owns 3 partitions");
}

TEST_F(GroupCauses, consumer_crashes_on_one_record) {
  stall();
  rebalance(event_code::member_left, 25);
  reread(1'000);
  billing().description.members.clear();
  const Finding finding = expect(Code::consumer_crash_loop, "restarted 25 times");
  EXPECT_EQ(finding.next_command,
            "cairn consume --partition 2 --offset 1000 --until 49210 --json orders");
  EXPECT_THAT(finding.later, IsEmpty());
}

TEST_F(GroupCauses, a_crash_loop_is_located_on_the_partition_that_is_read_again) {
  stall();
  log(0).end = Offset(2'000);
  billing().offsets[0] = {orders(0), Offset(1'000), 1'000, ago(6min)};
  report(1).progress.push_back({"billing", orders(0), ago(6min)});
  rebalance(event_code::member_left, 25);
  reread(1'000);
  const Finding finding = expect(Code::consumer_crash_loop, "restarted 25 times");
  EXPECT_THAT(finding.next_command, HasSubstr("--partition 2 --offset 1000"));
  EXPECT_THAT(finding.evidence, Contains("it has not passed offset 1000 of orders-0 either"));
}

TEST_F(GroupCauses, consumer_crashes_on_the_one_partition_without_a_commit) {
  billing().offsets.pop_back();
  rebalance(event_code::member_left, 25);
  reread(0);
  EXPECT_THAT(expect(Code::consumer_crash_loop, "restarted 25 times").next_command,
              HasSubstr("--partition 2 --offset 0"));
}

TEST_F(GroupCauses, owner_rereads_a_record) {
  stall();
  fetch(1s, 40'000);
  reread(1'024);
  EXPECT_EQ(expect(Code::owner_rereads, "rereads offset 1024").record.value().offset,
            Offset(1'024));
}

TEST_F(GroupCauses, old_timestamps_are_no_lag) {
  stall();
  billing().offsets[2].arrived = ago(3s);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(GroupCauses, committed_offset_lies_beyond_the_end) {
  billing().offsets[1].committed = Offset(50'000);
  expect(Code::offsets_beyond_end, "another log");
}

TEST_F(GroupCauses, keys_are_skewed) {
  fall_behind(0);
  expect(Code::lag_skewed_keys, "orders-2 receives 100 %");
}

TEST_F(GroupCauses, fetch_quota_causes_lag) {
  fall_behind(10'000);
  happen(3, of_worker(EventKind::throttling, "consumer_byte_rate", "consumer_byte_rate=1024"));
  expect(Code::lag_fetch_quota, "worker-3 (10.0.0.7) exceeds the quota consumer_byte_rate=1024");
}

TEST_F(GroupCauses, open_transaction_blocks_the_group) {
  open_transaction().owner->started = ago(16min);
  const Finding finding = expect(Code::transaction_blocks_readers, "'payments'");
  EXPECT_THAT(finding.summary, HasSubstr("at offset 1000 for 16 min"));
  EXPECT_EQ(finding.next_command, "cairn transaction describe payments");
  EXPECT_THAT(finding.later, IsEmpty());
  EXPECT_EQ(findings().size(), 1U);
}

TEST_F(GroupCauses, hanging_transaction_blocks_the_group) {
  OpenTransaction& open = open_transaction();
  open.owner.reset();
  open.fate = OpenTransaction::Fate::hanging;
  expect(Code::transaction_hanging, "no coordinator");
}

TEST_F(GroupCauses, a_lag_of_markers_is_none) {
  stall();
  billing().offsets[2].lag = 0;
  EXPECT_THAT(findings(), IsEmpty());
  EXPECT_EQ(facts.lag_of(billing()).seconds, 0);
}

TEST_F(GroupCauses, lag_is_unknown_if_that_of_one_partition_is) {
  lag(5);
  EXPECT_EQ(facts.lag_of(billing()).records, 5);
  EXPECT_EQ(facts.lag_of(billing()).seconds, 360);
  billing().offsets[0].lag.reset();
  EXPECT_FALSE(facts.lag_of(billing()).records);
  EXPECT_FALSE(facts.lag_of(billing()).seconds);
}

TEST_F(GroupCauses, sessions_keep_expiring) {
  rebalance(event_code::session_expired, 3);
  expect(Code::rebalances_session_expired, "worker-3 (10.0.0.7) stops sending heartbeats");
}

TEST_F(GroupCauses, one_crash_of_several_members_is_no_finding) {
  rebalance(event_code::session_expired, 8, "", 1s);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(GroupCauses, poll_interval_is_exceeded) {
  rebalance(event_code::member_left, 3, "client reason: consumer poll timeout has expired.");
  EXPECT_THAT(expect(Code::rebalances_poll_interval, "max.poll.interval.ms").evidence,
              Contains(HasSubstr("consumer poll timeout has expired")));
}

TEST_F(GroupCauses, subscription_keeps_changing) {
  rebalance(event_code::subscription_changed, 3);
  expect(Code::rebalances_subscription, "worker-3");
}

TEST_F(GroupCauses, member_keeps_restarting) {
  rebalance(event_code::member_left, 5);
  rebalance(event_code::member_joined, 5);
  expect(Code::rebalances_member_restarts, "worker-3");
}

TEST_F(GroupCauses, rebalance_waits_for_a_member) {
  using Step = status::AwaitedMember::Step;
  await(Step::join, 10s);
  EXPECT_THAT(findings(), IsEmpty());
  await(Step::join);
  expect(Code::rebalance_waits_for_join, "worker-3 (10.0.0.7) has not rejoined");
  await(Step::sync);
  expect(Code::rebalance_waits_for_sync, "SyncGroup");
  await(Step::revocation);
  expect(Code::rebalance_waits_for_revocation, "revoke");
}

TEST_F(GroupCauses, group_has_more_members_than_partitions) {
  billing().description.members.push_back({"m4", {}, "worker-4", "/10.0.0.8", {}});
  expect(Code::idle_members, "4 members, but only 3 partitions");
}

TEST_F(GroupCauses, members_have_no_common_assignor) {
  happen(1, of_worker(EventKind::group, "INCONSISTENT_GROUP_PROTOCOL"));
  expect(Code::no_common_assignor, "partition.assignment.strategy");
}

TEST_F(GroupCauses, instance_id_is_used_twice) {
  happen(1, of_worker(EventKind::group, "FENCED_INSTANCE_ID", "group.instance.id a"));
  expect(Code::duplicate_instance_id, "the same group.instance.id a");
}

TEST_F(GroupCauses, session_timeout_is_rejected) {
  happen(1, of_worker(EventKind::group, "INVALID_SESSION_TIMEOUT"));
  expect(Code::member_rejected, "session.timeout.ms");
}

TEST_F(GroupCauses, offsets_expired) {
  happen(1, {.kind = EventKind::group, .code = event_code::offsets_expired, .group = "billing"});
  ASSERT_EQ(findings("group", "billing").size(), 1U);
  EXPECT_EQ(findings("group", "billing").front().code, Code::offsets_expired);
  EXPECT_THAT(findings(), IsEmpty());
}

TEST_F(GroupCauses, retention_passed_the_offsets) {
  log(1) = {Offset(1'500), Offset(1'500), 0};
  EXPECT_THAT(expect(Code::offsets_out_of_range, "retention").summary,
              HasSubstr("500 offsets of orders-1"));
}

TEST_F(GroupCauses, offsets_were_reset) {
  HistoryEvent event = of_worker(EventKind::group, event_code::offsets_reset);
  event.principal = "User:alice";
  happen(1, event, 20min);
  expect(Code::offsets_reset, "(User:alice, 10.0.0.7) reset them");
}

TEST_F(GroupCauses, coordinator_is_loading) {
  broker(1).is_loading_groups = true;
  facts.groups.clear();
  expect(Code::coordinator_loading, "loading");
}

TEST_F(GroupCauses, offsets_topic_needs_more_brokers) {
  broker(1).settings["offsets.topic.replication.factor"] = "5";
  expect(Code::too_few_brokers_for_groups, "is 5, but the cluster has 3 registered brokers");
}

TEST_F(GroupCauses, a_hostile_name_stays_one_argument_of_the_next_command) {
  stall();
  billing().description.members.clear();
  report(1).progress[0].group = billing().description.id = "-x'; rm y";
  EXPECT_EQ(findings().at(0).next_command, R"(cairn group describe -- '-x'\''; rm y')");
}

}  // namespace cairn::diagnosis
