// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "src/cli/cluster/health_report.hpp"

namespace cairn::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Kind = Problem::Kind;

std::vector<BrokerId> brokers(std::initializer_list<int> ids) {
  std::vector<BrokerId> out;
  for (const int id : ids) out.emplace_back(id);
  return out;
}

client::PartitionMetadata partition(int leader, std::initializer_list<int> replicas,
                                    std::initializer_list<int> isr) {
  client::PartitionMetadata out;
  out.leader = BrokerId(leader);
  out.replicas = brokers(replicas);
  out.isr = brokers(isr);
  return out;
}

client::QuorumReplica voter(int id, std::int64_t end, std::int64_t caught_up) {
  client::QuorumReplica out;
  out.id = BrokerId(id);
  out.log_end = Offset(end);
  out.last_caught_up = out.last_fetch = caught_up;
  return out;
}

/// Three brokers that are also the voters, one topic.
ClusterStatus status_of(std::vector<client::PartitionMetadata> partitions,
                        std::int32_t min_isr = 2) {
  ClusterStatus out;
  for (int id = 1; id <= 3; id++) {
    out.cluster.brokers.push_back({BrokerId(id), {"h", 9092}, std::nullopt});
  }
  client::TopicMetadata topic;
  topic.name = "orders";
  for (std::size_t i = 0; i < partitions.size(); i++) {
    partitions[i].index = PartitionIndex(static_cast<std::int32_t>(i));
  }
  topic.partitions = std::move(partitions);
  out.topics.push_back(std::move(topic));
  out.min_isr["orders"] = min_isr;
  client::QuorumDescription quorum;
  quorum.leader = BrokerId(1);
  quorum.voters = {voter(1, 100, 1'000'000), voter(2, 99, 999'900), voter(3, 100, 1'000'000)};
  out.quorum = quorum;
  return out;
}

std::vector<Kind> kinds(const ClusterStatus& seen) {
  std::vector<Kind> out;
  for (const auto& problem : judge(seen)) out.push_back(problem.kind);
  return out;
}

TEST(Health, is_good_if_all_replicas_are_in_sync) {
  const auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3}), partition(2, {2, 3}, {3, 2})});
  EXPECT_THAT(judge(seen), IsEmpty());
  EXPECT_THAT(health_as_text(seen, {}, Detail::ten), HasSubstr("healthy"));
  EXPECT_THAT(health_as_json(seen, {}), HasSubstr("\"healthy\":true"));
}

TEST(Health, misses_no_quorum_where_there_can_be_none) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3})});
  seen.quorum = fail(ErrorCode::unsupported_version, "the node does not have this API");
  EXPECT_THAT(judge(seen), IsEmpty());
}

TEST(Health, names_a_partition_once_by_the_worst_that_is_true_of_it) {
  const auto seen = status_of({partition(1, {1, 2, 3}, {1, 2}), partition(1, {1, 2, 3}, {1}),
                               partition(-1, {1, 2, 3}, {1})});
  const auto problems = judge(seen);
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::offline, Kind::under_min_isr, Kind::under_replicated));
  EXPECT_EQ(problems[0].subject, "orders-2");
  EXPECT_THAT(problems[2].missing, ElementsAre(BrokerId(3)));
  EXPECT_THAT(health_as_text(seen, problems, Detail::ten),
              HasSubstr("orders-0 is under-replicated"));
  EXPECT_THAT(health_as_json(seen, problems), HasSubstr("\"missing\":[3]"));
}

TEST(Health, asks_of_a_partition_no_more_in_sync_than_it_has_replicas) {
  EXPECT_THAT(kinds(status_of({partition(1, {1}, {1})}, 2)), IsEmpty());
}

TEST(Health, does_not_miss_replicas_that_a_move_is_adding) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2})});
  client::Reassignment move;
  move.adding = brokers({3});
  seen.moves[{"orders", PartitionIndex(0)}] = move;
  EXPECT_THAT(kinds(seen), IsEmpty());
}

TEST(Health, names_fenced_brokers_and_topics_that_cannot_be_described) {
  auto seen = status_of({});
  seen.cluster.fenced.push_back({BrokerId(4), {"h4", 9092}, std::nullopt});
  seen.topics.front().error = ErrorCode::kafka_storage_error;
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::fenced_broker, Kind::unknown_topic));
  EXPECT_THAT(health_as_text(seen, judge(seen), Detail::ten), HasSubstr("broker 4 is fenced"));
}

OpenTransaction open_transaction(OpenTransaction::Fate fate) {
  OpenTransaction out;
  out.partition = {"orders", PartitionIndex(0)};
  out.producer.id = ProducerId(7);
  out.producer.open_since = Offset(17);
  out.producer.last_write = 1'000;
  out.fate = fate;
  return out;
}

TEST(Health, names_a_transaction_that_nobody_ends_and_what_ends_it) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3})});
  seen.open = {open_transaction(OpenTransaction::Fate::hanging)};
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::stuck));
  const auto text = health_as_text(seen, judge(seen), Detail::ten);
  EXPECT_THAT(text, HasSubstr("producer 7 left a transaction open"));
  EXPECT_THAT(text, HasSubstr("1970-01-01 00:00:01 UTC"));
  EXPECT_THAT(text, HasSubstr("abort --topic orders --partition 0 --start-offset 17"));
  EXPECT_THAT(health_as_json(seen, judge(seen)), HasSubstr("\"transactional_id\":null"));
}

TEST(Health, tells_a_transaction_that_only_lost_its_end_from_one_left_open) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3})});
  seen.open = {open_transaction(OpenTransaction::Fate::hanging)};
  seen.open.front().outcome = machine::Outcome::commit;
  EXPECT_THAT(judge(seen).front().what,
              HasSubstr("committed a transaction whose commit marker is missing"));
}

TEST(Health, names_the_transactional_id_whose_time_is_over) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3})});
  seen.open = {open_transaction(OpenTransaction::Fate::overdue)};
  seen.open.front().owner.emplace().id = "pay's";
  const auto text = health_as_text(seen, judge(seen), Detail::ten);
  EXPECT_THAT(text, HasSubstr(R"(cairn transaction abort 'pay'\''s')"));
}

TEST(Health, leaves_a_transaction_to_its_coordinator_while_that_will_end_it) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3})});
  seen.open = {open_transaction(OpenTransaction::Fate::awaited),
               open_transaction(OpenTransaction::Fate::unknown)};
  EXPECT_THAT(kinds(seen), IsEmpty());
}

TEST(Health, wants_a_quorum_with_a_leader) {
  auto seen = status_of({});
  seen.quorum = fail(ErrorCode::request_timed_out, "no answer in time");
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::no_quorum_leader));
  client::QuorumDescription leaderless;
  seen.quorum = leaderless;
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::no_quorum_leader));
}

TEST(Health, names_voters_that_are_behind_for_seconds_or_were_not_heard_of) {
  auto seen = status_of({});
  seen.quorum->voters[1] = voter(2, 99, 990'000);
  seen.quorum->voters[2] = voter(3, -1, no_timestamp);
  const auto problems = judge(seen);
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::lagging_voter, Kind::lagging_voter));
  EXPECT_EQ(problems[0].node, BrokerId(2));
  EXPECT_THAT(problems[0].what, HasSubstr("10 s behind"));
  EXPECT_THAT(problems[1].what, HasSubstr("has not fetched since"));
}

TEST(Health, names_controllers_that_do_not_vote_and_not_brokers) {
  auto seen = status_of({});
  seen.quorum->voters = {voter(1, 100, 1'000'000)};
  seen.quorum->observers = {voter(2, 100, 1'000'000), voter(3, 100, 1'000'000),
                            voter(9, 100, 1'000'000)};
  EXPECT_THAT(kinds(seen), IsEmpty()) << "Kafka does not say which are controllers";
  seen.quorum->controllers = brokers({1, 2, 3});
  const auto problems = judge(seen);
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::voteless_controller, Kind::voteless_controller));
  EXPECT_THAT(health_as_text(seen, problems, Detail::ten),
              HasSubstr("controller 2 is not a voter: controller 1 is the only voter"));
  EXPECT_THAT(health_as_json(seen, problems), HasSubstr("voteless_controller"));
  seen.quorum->voters = {voter(1, 100, 1'000'000), voter(2, 100, 1'000'001),
                         voter(3, 100, 1'000'001)};
  EXPECT_THAT(kinds(seen), IsEmpty()) << "they vote; others came with their ids for a moment";
}

TEST(Health, sees_the_loss_of_a_majority_before_the_leader_does) {
  auto seen = status_of({});
  seen.quorum->voters[1].last_fetch = seen.quorum->voters[2].last_fetch = 997'900;
  const auto problems = judge(seen);
  EXPECT_EQ(problems[0].kind, Kind::no_quorum_leader);
  EXPECT_EQ(problems[0].what,
            "quorum leader 1 has received no fetch from controllers 2 and 3 for 2.1 s: "
            "the quorum needs 2 of 3 voters");
  seen.quorum->voters[2].last_fetch = 999'900;
  EXPECT_EQ(describe_lost_majority(*seen.quorum), "") << "two of three are enough";
}

TEST(Health, without_a_leader_counts_with_those_that_answer) {
  auto seen = status_of({partition(1, {1, 2, 3}, {1, 2, 3}), partition(2, {2, 3}, {3, 2})});
  seen.quorum->leader = no_broker;
  seen.quorum->why_leaderless = "no leader: controllers 2 and 3 cannot be reached";
  seen.silent = {{BrokerId(2), "no answer"}, {BrokerId(3), "no answer"}};
  EXPECT_THAT(kinds(seen), ElementsAre(Kind::no_quorum_leader, Kind::silent_broker,
                                       Kind::silent_broker, Kind::offline, Kind::under_min_isr));
  const auto text = health_as_text(seen, judge(seen), Detail::ten);
  EXPECT_THAT(text, HasSubstr("no leader: controllers 2 and 3"));
  EXPECT_THAT(text, HasSubstr("last known state"));
  EXPECT_THAT(health_as_json(seen, judge(seen)), HasSubstr("\"as_last_known\":true"));
}

TEST(Health, of_many_partitions_gives_causes_and_sums_and_ten) {
  std::vector<client::PartitionMetadata> partitions(40, partition(1, {1, 2, 3}, {1, 2}));
  partitions.push_back(partition(-1, {1, 2, 3}, {}));
  auto seen = status_of(std::move(partitions));
  seen.cluster.fenced.push_back({BrokerId(3), {"h", 9092}, std::nullopt});
  const auto problems = judge(seen);
  const auto lines = [&](Detail detail) {
    return std::ranges::count(health_as_text(seen, problems, detail), '\n');
  };
  const std::string text = health_as_text(seen, problems, Detail::ten);
  EXPECT_THAT(text, HasSubstr("1 partitions are offline, 40 partitions are under-replicated"));
  EXPECT_THAT(text, HasSubstr("and 31 more: use --all to list them"));
  EXPECT_LT(text.find("broker 3 is fenced"), text.find("40 partitions"));
  EXPECT_LT(lines(Detail::ten), 20);
  EXPECT_GT(lines(Detail::all), 41);
}

TEST(Health, does_not_ask_voters_to_be_at_the_end_at_every_instant) {
  auto seen = status_of({});
  seen.quorum->voters[1] = voter(2, 50, 998'000);
  EXPECT_THAT(kinds(seen), IsEmpty());
  seen.quorum->voters[1] = voter(2, 100, 900'000);  // nothing new was written since
  EXPECT_THAT(kinds(seen), IsEmpty());
}

}  // namespace
}  // namespace cairn::cli
