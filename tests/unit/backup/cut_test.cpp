// SPDX-License-Identifier: Apache-2.0
// When a cut is exact, and the groups' offsets that it has.
#include <cairn/backup/heartbeat.hpp>
#include <cairn/group/records.hpp>
#include <cairn/transaction/transaction.hpp>

#include "backup_stage.hpp"

namespace cairn::backup {
namespace {

Bytes coordinator_batch(std::int64_t offset, const machine::Record& one,
                        std::int64_t producer = -1) {
  record::BatchBuilder builder({.base_offset = Offset(offset)});
  if (producer >= 0) builder.set_producer(ProducerId(producer), ProducerEpoch(0), 0, true);
  builder.append(0, one.key, one.value);
  return builder.build();
}

Bytes state_at(std::int64_t offset, transaction::State state) {
  return coordinator_batch(offset, transaction::to_record("app", {.state = state}, 2));
}

Bytes commit_at(std::int64_t offset, std::int64_t committed, std::int64_t producer = -1,
                std::string_view group = "billing", std::string metadata = "") {
  return coordinator_batch(
      offset,
      group::offset_commit_record(group, orders,
                                  {.offset = Offset(committed), .metadata = std::move(metadata)}),
      producer);
}

Offset committed_in(const State& state) {
  const auto found = state.offsets.find({PartitionIndex(0), no_producer, "billing", orders});
  return found == state.offsets.end() ? no_offset : found->second.offset;
}

protocol::MetadataResponse metadata_with(std::int32_t leader, std::int32_t epoch) {
  protocol::MetadataResponse response;
  response.brokers = {{.node_id = 1}, {.node_id = 2}};
  auto& topic = response.topics.emplace_back();
  topic.name = orders.topic;
  topic.partitions = {{.leader_id = leader, .leader_epoch = epoch}};
  return response;
}

}  // namespace

TEST_F(Backup, accepts_a_cut_only_while_no_commit_is_under_way_B1) {
  using enum transaction::State;
  const auto is_quiet = [this](std::int64_t before) {
    return recorder.has_no_commit_since({{transactions_log, Offset(before)}});
  };
  take(transactions_log, {state_at(0, ongoing), state_at(1, prepare_abort)}, 2);
  EXPECT_TRUE(is_quiet(0));
  take(transactions_log, {state_at(2, prepare_commit)}, 3);
  EXPECT_FALSE(is_quiet(3));
  take(transactions_log, {state_at(3, complete_commit)}, 4);
  EXPECT_FALSE(is_quiet(3));
  EXPECT_TRUE(is_quiet(4));
  EXPECT_EQ(take(transactions_log, {state_at(5, complete_commit)}, 6), CopyStep::outdated);
  EXPECT_FALSE(is_quiet(5));
  recorder.note_starts({{transactions_log, {}}}, now);
  take(transactions_log, {state_at(5, complete_commit)}, 6);
  EXPECT_FALSE(is_quiet(5)) << "compaction has removed the PrepareCommit";
  EXPECT_TRUE(is_quiet(6));
}

TEST_F(Backup, reads_what_refers_to_records_before_them_B2) {
  EXPECT_LT(step_of(transactions_topic), step_of(offsets_topic));
  EXPECT_LT(step_of(offsets_topic), step_of("connect-offsets"));
  EXPECT_LT(step_of("connect-offsets"), step_of("orders"));
  EXPECT_LT(step_of("orders"), step_of("_schemas"));
}

TEST_F(Backup, distrusts_an_isolated_leader_B3) {
  ClusterView stale;
  stale.add(BrokerId(1), metadata_with(1, 5), {});
  EXPECT_THAT(stale.why_outdated(stale), testing::HasSubstr("broker 2 does not respond"));
  ClusterView later = stale;
  later.add(BrokerId(2), metadata_with(2, 6), {});
  EXPECT_THAT(stale.why_outdated(later), testing::HasSubstr("leaders changed"));
  EXPECT_EQ(later.leader_of(orders), (Leader{BrokerId(2), Epoch(6)}));
  EXPECT_EQ(later.why_outdated(later), "");
  ClusterView grown = later;
  grown.topics["new"] = {};
  EXPECT_NE(later.why_outdated(grown), "") << "a commit may name the topic that the cut lacks";
}

TEST_F(Backup, distrusts_a_broker_that_lags_behind_a_deletion_B10) {
  protocol::MetadataResponse without_topics = metadata_with(1, 5);
  without_topics.topics.clear();
  ClusterView lagging;
  lagging.add(BrokerId(1), metadata_with(1, 5), {});
  lagging.add(BrokerId(2), without_topics, {});
  EXPECT_THAT(lagging.why_outdated(lagging), testing::HasSubstr("not all brokers know orders"));
}

TEST_F(Backup, applies_the_offsets_of_a_transaction_at_its_commit_B6) {
  using enum record::ControlType;
  take(offsets_log, {commit_at(0, 10), commit_at(1, 20, 7), commit_at(2, 30, 8)}, 3);
  EXPECT_EQ(committed_in(store_point().state), Offset(10));
  begin_session(2);
  take(offsets_log, {marker_of(3, 8, abort), marker_of(4, 7, commit)}, 5);
  EXPECT_EQ(committed_in(recorder.state()), Offset(20));
  take(offsets_log, {commit_at(5, 40, 7), commit_at(6, 50), marker_of(7, 7, commit)}, 8);
  EXPECT_EQ(committed_in(recorder.state()), Offset(50)) << "the later record wins";
  take(
      offsets_log,
      {commit_at(8, 60, 7), coordinator_batch(9, group::offset_commit_tombstone("billing", orders)),
       marker_of(10, 7, commit)},
      11);
  EXPECT_THAT(recorder.state().offsets, testing::IsEmpty());
}

TEST_F(Backup, does_not_take_its_own_heartbeat_for_a_change) {
  const PointHeader header = store_point().header;
  const std::string group = heartbeat_group("file:///backup");
  take(offsets_log, {commit_at(0, 1, -1, group, Heartbeat().text())}, 1);
  EXPECT_FALSE(recorder.has_changed(header));
  take(offsets_log, {commit_at(1, 1, -1, group)}, 2);
  EXPECT_TRUE(recorder.has_changed(header)) << "an application with such a name";
}

TEST_F(Backup, keeps_a_topic_that_an_incomplete_view_lacks) {
  store_point();
  view.topics.erase(orders.topic);
  view.brokers = {BrokerId(1)};
  recorder.follow(view, {});
  view.responded = view.brokers;
  recorder.follow(view, {orders.topic});
  EXPECT_NE(recorder.copy(orders), nullptr);
  recorder.follow(view, {});
  EXPECT_EQ(recorder.copy(orders), nullptr);
  EXPECT_EQ(recorder.state().deleted_topics.begin()->second.point, 1U);
}

TEST(Extensions, backup_heartbeat) {
  const Heartbeat beat{1'800'000'000'000, 0, 10'000, "s3://bucket/a b/"};
  EXPECT_EQ(beat.text(), "1 1800000000000 0 10000 s3://bucket/a b/");
  EXPECT_EQ(Heartbeat::parse(beat.text()), beat);
  EXPECT_FALSE(Heartbeat::parse("1 5 x"));
  EXPECT_TRUE(is_heartbeat_group(heartbeat_group(beat.url)));
  EXPECT_FALSE(is_heartbeat_group("cairn-backup-consumer"));
}

}  // namespace cairn::backup
