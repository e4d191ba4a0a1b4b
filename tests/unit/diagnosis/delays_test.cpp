// SPDX-License-Identifier: Apache-2.0
// What the health check and the diagnosis say while a broker delays work, or could not be checked.
#include "scene.hpp"

namespace cairn::diagnosis::delays_test {

using ::testing::ElementsAre;
using ::testing::Not;

class Delays : public Scene {
 protected:
  std::vector<std::string> problems() {
    std::map<BrokerId, const status::Report*> reports;
    for (const auto& [id, one] : facts.brokers) reports[id] = &one.report;
    facts.status.storage = merge_storage(facts.status.cluster, reports);
    std::vector<std::string> sentences;
    for (const Problem& one : judge(facts.status))
      sentences.push_back(one.subject + " " + one.what);
    return sentences;
  }
  std::vector<std::string> notes(std::string_view kind, std::string name) const {
    return notes_on(facts, {Subject::parse(kind, std::move(name)).value()});
  }
  void fill_disk_in(std::chrono::seconds time) {
    report(2).directories = {
        {.broker = BrokerId(2), .path = "/data", .seconds_left = time.count()}};
  }
  void ignore_step_for_two_hours() {
    report(2).ignored_steps = {{.step_ms = 86'400'000, .left_ms = 7'200'000}};
  }
  status::RemoteStore& add_store() {
    return report(2).remote_stores.emplace_back(status::RemoteStore{.url = "s3://b", .claim = 0});
  }
};

TEST_F(Delays, a_store_that_cannot_be_used_is_a_problem_W2) {
  status::RemoteStore& store = add_store();
  EXPECT_THAT(problems(), IsEmpty());
  store.other_owner = "broker 1 at h:9092";
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("cairn tiering claim")));
  store.other_owner.clear();
  store.error = "access denied";
  EXPECT_THAT(problems(), ElementsAre("broker 2 cannot use remote storage s3://b: access denied"));
  store.error.clear();
  report(2).tiered_partitions = {{.partition = orders(1), .unlisted_from = Offset(0)}};
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("cairn tiering rebuild")));
  report(2).tiered_partitions = {{.partition = orders(1), .error = "gone", .failing_ms = 60'000}};
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("to use remote storage for orders-1")));
}

TEST_F(Delays, an_unknown_owner_is_a_problem_in_releases_that_have_owners_W2) {
  add_store().claim = -1;
  report(2).nodes.front().version = "0.4.0";
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("has not confirmed yet")));
  report(2).nodes.front().version = "0.3.0";
  EXPECT_THAT(problems(), IsEmpty());
}

TEST_F(Delays, an_ignored_step_is_a_problem_if_a_disk_is_full_before_it_counts_W3) {
  ignore_step_for_two_hours();
  EXPECT_THAT(problems(), IsEmpty());
  fill_disk_in(3h);
  EXPECT_THAT(problems(), IsEmpty());
  fill_disk_in(90min);
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("broker 2 will fill its log directory /data")));
}

TEST_F(Delays, failing_uploads_of_a_partition_are_a_problem_if_a_disk_fills_W3) {
  add_store();
  report(2).tiered_partitions = {{.partition = orders(1), .error = "an object is missing"}};
  fill_disk_in(48h);
  EXPECT_THAT(problems(), IsEmpty());
  fill_disk_in(5h);
  EXPECT_THAT(problems(), ElementsAre(HasSubstr("remote storage fails for orders-1")));
}

TEST_F(Delays, a_check_that_failed_is_a_problem_W4) {
  facts.status.unexamined.emplace(BrokerId(3), "disks: timeout");
  EXPECT_THAT(problems(), ElementsAre("broker 3 could not be checked for disks: timeout"));
}

TEST_F(Delays, an_ignored_step_explains_the_topics_of_its_broker) {
  report(2).cleanups = {{.partition = orders(1),
                         .deletes = true,
                         .retention_ms = 1'000,
                         .size = 100,
                         .segments = 3,
                         .oldest_largest_timestamp = ago(1h)}};
  EXPECT_THAT(notes("topic", "orders"), Contains(HasSubstr("at its next check")));
  ignore_step_for_two_hours();
  first("topic", "orders", Code::retention_clock_step, "restart the node");
  EXPECT_THAT(notes("topic", "orders"), Contains(HasSubstr("is delayed: broker 2")));
  EXPECT_THAT(notes("topic", "orders"), Not(Contains(HasSubstr("at its next check"))));
  EXPECT_THAT(findings("broker", "1"), IsEmpty());
}

TEST_F(Delays, a_log_of_unknown_age_is_not_taken_for_an_empty_one) {
  report(2).cleanups = {{.partition = orders(1), .deletes = true, .retention_ms = 1'000}};
  EXPECT_THAT(notes("topic", "orders"), Contains(HasSubstr("there are no records")));
  report(3).cleanups = {
      {.partition = orders(2), .deletes = true, .retention_ms = 1'000, .size = 100}};
  EXPECT_THAT(notes("topic", "orders"), Contains(HasSubstr("at a time that is unknown")));
}

TEST_F(Delays, a_clock_in_doubt_has_the_remedy_of_its_cause) {
  const auto expect = [this](std::string kind, Code code, std::string_view remedy) {
    report(2).ignored_steps = {{.step_ms = 86'400'000, .left_ms = 1'000, .kind = std::move(kind)}};
    EXPECT_THAT(first("topic", "orders", code, remedy).later, Not(IsEmpty()));
  };
  expect("backward", Code::retention_clock_step, "restart the node");
  expect("unconfirmed", Code::retention_clock_unconfirmed, "start or reconnect another broker");
  expect("ahead", Code::retention_clock_unconfirmed, "synchronize the clocks");
  expect("behind", Code::retention_clock_unconfirmed, "behind those of other brokers");
}

TEST_F(Delays, an_invalid_setting_has_the_command_that_corrects_it) {
  const auto correction_of = [this](const status::InvalidSetting& setting) {
    report(1).invalid_settings = report(2).invalid_settings = {setting};
    EXPECT_EQ(findings().size(), 1U);
    return first("topic", "orders", Code::retention_setting_invalid, "deletes no records")
        .later.at(0)
        .command;
  };
  EXPECT_EQ(correction_of({.topic = "orders", .key = "retention.ms", .value = "7d"}),
            "cairn config set topic orders retention.ms=VALUE");
  EXPECT_EQ(correction_of({.key = "log.retention.ms", .value = "7d"}),
            "cairn config set broker default log.retention.ms=VALUE");
  EXPECT_EQ(correction_of({.broker = BrokerId(2), .key = "log.retention.ms", .value = "7d"}),
            "cairn config set broker 2 log.retention.ms=VALUE");
}

TEST_F(Delays, a_future_timestamp_in_remote_storage_explains_its_topic) {
  facts.topic_settings["orders"]["retention.ms"] = "1000";
  report(2).cleanups = {{.partition = orders(1),
                         .deletes = true,
                         .is_tiered = true,
                         .retention_ms = 1'000,
                         .oldest_remote_timestamp = now_ms}};
  EXPECT_THAT(findings("topic", "orders"), IsEmpty());
  report(2).cleanups.front().oldest_remote_timestamp = now_ms + 1'800'000;
  ASSERT_EQ(findings("topic", "orders").size(), 1U);
  EXPECT_EQ(findings("topic", "orders").front().code, Code::retention_future_timestamps);
  facts.topic_settings["orders"]["retention.ms"] = "-1";
  EXPECT_THAT(findings("topic", "orders"), IsEmpty());
}

TEST_F(Delays, tombstones_that_wait_for_a_replica_have_a_note) {
  partition(0).isr = ids({1, 2});
  EXPECT_THAT(notes("cluster", ""), IsEmpty());
  facts.topic_settings["orders"]["cleanup.policy"] = "compact";
  EXPECT_THAT(notes("cluster", ""),
              ElementsAre(HasSubstr("tombstones of orders-0 while the ISR lacks broker 3")));
}

TEST_F(Delays, a_broker_that_was_lost_waits_for_its_share) {
  BalanceFacts& balance = facts.balance.emplace();
  balance.status.mode = balance::Mode::on;
  balance.status.settings.repair_delay = 15min;
  balance.status.state.members = {{BrokerId(1), 1}, {BrokerId(2), 0}};
  balance.cluster.brokers = {{.id = BrokerId(1)}, {.id = BrokerId(2)}};
  balance::Topic& topic = balance.cluster.topics.emplace_back();
  for (int index = 0; index < 12; ++index)
    topic.partitions.push_back({PartitionIndex(index), {{.broker = BrokerId(1)}}});
  const Finding finding = first("broker", "2", Code::balancer_waiting, "repair.delay.ms");
  EXPECT_EQ(finding.later.at(0).command, "cairn cluster balance --run");
}

TEST_F(Delays, a_round_that_waits_for_a_broker_names_the_command_that_ends_the_wait) {
  const auto command = [&](const balance::Broker& receiver, std::string_view cause) {
    BalanceFacts& balance = facts.balance.emplace();
    balance.status.mode = balance::Mode::on;
    balance.status.state.receivers.ids = {receiver.id};
    balance.cluster.brokers = {{.id = BrokerId(1)}, receiver};
    balance.cluster.topics.emplace_back().partitions = {
        {PartitionIndex(0), {{.broker = BrokerId(1)}}}};
    return first("broker", "2", Code::balancer_waiting, cause).later.at(0).command;
  };
  EXPECT_EQ(command({.id = BrokerId(2), .accepts = false, .awaits_report = true}, "its report"),
            "cairn cluster decommission 2");
  EXPECT_EQ(command({.id = BrokerId(2), .state = balance::BrokerState::down}, "is back"),
            "cairn cluster decommission 2");
}

TEST_F(Delays, skipped_details_matter_for_active_groups_that_are_late_or_rebalancing_REP6) {
  const auto matter = [&] { return depends_on_details(facts, billing(), Question{}); };
  EXPECT_FALSE(matter());
  billing().description.state = "PreparingRebalance";
  EXPECT_TRUE(matter());
  billing().description.state = "Stable";
  billing().offsets[2].lag = 1;
  billing().offsets[2].first_unread = ago(6min);
  EXPECT_TRUE(matter());
  billing().description.members.clear();
  billing().description.protocol_type = "consumer";
  EXPECT_FALSE(matter());
}

TEST_F(Delays, the_clients_of_brokers_do_not_count_for_their_address) {
  report(1).connections = {{.client_id = "app", .host = "10.0.0.5", .listener = "A"},
                           {.client_id = "broker-2-markers", .host = "10.0.0.5", .listener = "B"}};
  EXPECT_THAT(notes("client", "10.0.0.5"), Contains("it has 1 connection to the listener A"));
  EXPECT_THAT(notes("client", "broker-2-markers"),
              Contains("it has 1 connection to the listener B"));
}

}  // namespace cairn::diagnosis::delays_test
