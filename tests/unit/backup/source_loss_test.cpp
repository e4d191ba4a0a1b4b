// SPDX-License-Identifier: Apache-2.0
// What a backup notices when its source has lost records or topics, or hides them.
#include <cairn/backup/hidden_topics.hpp>

#include "backup_stage.hpp"

namespace cairn::backup {
namespace {

class SourceLoss : public Backup {
 protected:
  void SetUp() override {
    Backup::SetUp();
    take(orders, {batch_of(0, "ab")}, 2);
    store_point();
  }

  std::vector<std::string> losses_after(const Fetched& fetched, std::int64_t start = 0) {
    EXPECT_EQ(recorder.take(orders, fetched, log_end, now), CopyStep::outdated);
    recorder.note_starts({{orders, Offset(start)}}, now);
    std::vector<std::string> all;
    for (const auto& [copy, loss] : store_point_and_reload()) all.push_back(describe(loss));
    return all;
  }

  const Rows<CopyId, Loss>& store_point_and_reload() {
    store_point();
    return recorder.last_point().state.losses;
  }
};

}  // namespace

TEST_F(SourceLoss, names_the_last_point_of_a_wiped_partition_CPY5) {
  EXPECT_THAT(losses_after({.error = ErrorCode::offset_out_of_range}),
              testing::ElementsAre(
                  testing::AllOf(testing::HasSubstr("lost records of orders-0 below offset 2"),
                                 testing::EndsWith("--point 1"))));
  recorder.drop_topic(orders.topic);
  EXPECT_EQ(store_point_and_reload().size(), 1U);
}

TEST_F(SourceLoss, takes_a_gap_for_a_loss_unless_the_topic_is_compacted_CPY9) {
  const Bytes later = batch_of(5, "f"), last = batch_of(9, "j");
  Settings& settings = recorder.state().topics.at(orders.topic).effective;
  settings["cleanup.policy"] = "compact";
  EXPECT_THAT(losses_after({.high_watermark = Offset(6), .records = later}), testing::IsEmpty());
  take(orders, {later}, 6);
  store_point();
  settings["cleanup.policy"] = "delete";
  EXPECT_THAT(losses_after({.high_watermark = Offset(10), .records = last}), testing::SizeIs(1));
}

/// The missing offsets may have had an ABORT marker, so that the COMMIT is another transaction's.
TEST_F(Backup, is_in_doubt_while_it_has_a_transaction_that_was_open_at_a_gap) {
  recorder.state().topics.at(orders.topic).effective["cleanup.policy"] = "delete";
  const Bytes commit = marker_of(7, 9, record::ControlType::commit);
  take(orders, {batch_of(0, "ab", 9), batch_of(6, "c", 9), commit}, 8);
  const Point point = store_point();
  ASSERT_EQ(point.state.losses.size(), 1U);
  EXPECT_THAT(describe(point.state.losses.begin()->second), testing::HasSubstr("2 to 5 of orders"));
  begin_session(2);
  EXPECT_THAT(recorder.doubtful_copies(), testing::ElementsAre(testing::HasSubstr("orders-0")));
  recorder.note_starts({{orders, Offset(2)}}, now);
  EXPECT_THAT(recorder.doubtful_copies(), testing::IsEmpty());
}

TEST_F(Backup, stays_in_doubt_about_a_gap_after_many_later_losses) {
  recorder.state().topics.at(orders.topic).effective["cleanup.policy"] = "delete";
  take(orders, {batch_of(0, "ab", 9), batch_of(6, "c", 9)}, 7);
  const auto add_later_losses = [&](CopyId first, CopyId end) {
    const Loss later{.partition = {"other", PartitionIndex(0)}, .time = to_timestamp(now) + 1};
    for (CopyId id = first; id < end; ++id) recorder.state().losses[id] = later;
    store_point();
  };
  add_later_losses(1000, 1150);
  begin_session(2);
  EXPECT_THAT(recorder.doubtful_copies(), testing::ElementsAre(testing::HasSubstr("orders-0")));

  recorder.copy_anew(orders);
  recorder.note_starts({{orders, Offset(6)}}, now);
  add_later_losses(1150, 1151);
  EXPECT_THAT(recorder.doubtful_copies(), testing::IsEmpty());
  EXPECT_EQ(recorder.last_point().state.losses.size(), 100U);
  EXPECT_EQ(recorder.last_point().state.losses.at(1051).earlier_losses, 52U);
}

TEST_F(Backup, is_in_doubt_if_the_cut_lies_in_a_gap_at_which_a_transaction_was_open) {
  recorder.state().topics.at(orders.topic).effective["cleanup.policy"] = "delete";
  take(orders, {batch_of(0, "ab", 9), batch_of(6, "c")}, 4);
  EXPECT_THAT(recorder.doubtful_copies(), testing::SizeIs(1));
}

TEST_F(Backup, is_not_in_doubt_at_a_gap_between_transactions_or_in_a_compacted_topic) {
  Settings& settings = recorder.state().topics.at(orders.topic).effective;
  settings["cleanup.policy"] = "delete";
  const Bytes commit = marker_of(2, 9, record::ControlType::commit);
  take(orders, {batch_of(0, "ab", 9), commit, batch_of(6, "c", 9)}, 20);
  settings["cleanup.policy"] = "compact";
  take(orders, {batch_of(19, "d", 9)}, 20);
  EXPECT_THAT(recorder.doubtful_copies(), testing::IsEmpty());
  EXPECT_THAT(store_point().state.losses, testing::IsEmpty());
}

TEST_F(SourceLoss, probes_every_prefix_and_every_topic_of_an_acl) {
  constexpr std::int8_t topic = 2, literal = 3, prefixed = 4, read = 3, allow = 3;
  recorder.state().acls[{topic, literal, read, allow, "prod.secret"}] = true;
  recorder.state().acls[{topic, prefixed, read, allow, "prod.eu."}] = true;
  recorder.state().acls[{topic, literal, read, allow, "other"}] = true;
  HiddenTopics hidden;
  const auto probes = hidden.begin_probe(recorder.state(), view, {.included = {"prod.*"}}, {});
  hidden.note_denied({probes.begin(), probes.end()});
  EXPECT_THAT(hidden.omissions(),
              testing::ElementsAre(testing::HasSubstr("(prod.*, prod.eu.*, prod.secret)")));
}

TEST_F(SourceLoss, names_the_first_records_of_an_added_partition) {
  view.topics.at(orders.topic).leaders.emplace_back();
  recorder.follow(view, {});
  recorder.note_starts({{{orders.topic, PartitionIndex(1)}, Offset(40)}}, now);
  const Rows<CopyId, Loss>& losses = store_point_and_reload();
  ASSERT_EQ(losses.size(), 1U);
  EXPECT_THAT(describe(losses.begin()->second), testing::HasSubstr("0 to 39 of orders-1"));
}

TEST_F(SourceLoss, names_the_exact_point_before_an_inexact_one) {
  recorder.note_stored(recorder.encode_next({.kind = PointKind::inexact}));
  EXPECT_THAT(losses_after({.diverges = true}),
              testing::ElementsAre(
                  testing::EndsWith("--point 2 --inexact, and the last exact one before it is 1")));
}

TEST_F(SourceLoss, is_recorded_for_a_log_that_was_rolled_back_and_has_grown) {
  const Bytes other = batch_of(0, "ax");
  EXPECT_EQ(losses_after({.records = other, .repeats_last_batch = true}).size(), 1U);
}

TEST_F(SourceLoss, is_recorded_if_a_requested_copy_finds_a_shorter_log) {
  recorder.copy_anew(orders);
  recorder.note_starts({{orders, Offset(0)}}, now);
  take(orders, {}, 0);
  EXPECT_EQ(store_point_and_reload().size(), 1U);
}

TEST_F(SourceLoss, is_not_recorded_for_compaction_retention_or_a_requested_copy) {
  const Bytes later = batch_of(5, "c");
  EXPECT_THAT(losses_after({.records = later}), testing::IsEmpty());
  take(orders, {batch_of(5, "c")}, 6);
  store_point();
  recorder.copy_anew(orders);
  recorder.note_starts({{orders, Offset(0)}}, now);
  take(orders, {batch_of(5, "c")}, 6);
  store_point();
  EXPECT_THAT(losses_after({.error = ErrorCode::offset_out_of_range}, 6), testing::IsEmpty());
}

TEST_F(SourceLoss, does_not_make_an_empty_copy_skip_the_records_of_the_new_log) {
  recorder.note_starts({{orders, Offset(2)}}, now);
  recorder.note_starts({{orders, Offset(0)}}, now);
  EXPECT_EQ(recorder.copy(orders)->end, Offset(0));
}

TEST_F(SourceLoss, is_counted_when_its_row_is_removed_CPY6) {
  State state;
  Rows<CopyId, Loss>& losses = state.losses;
  const auto add_losses = [&](CopyId first, CopyId end, LossKind kind) {
    for (CopyId id = first; id < end; ++id) losses[id] = {.partition = orders, .kind = kind};
    trim_losses(state);
  };
  add_losses(1, 2, LossKind::diverged);
  add_losses(2, 105, LossKind::not_copied);
  EXPECT_EQ(losses.size(), 101U);
  EXPECT_TRUE(losses.contains(1));
  EXPECT_THAT(describe(losses.at(5)), testing::EndsWith("no longer listed: 3"));

  add_losses(200, 1201, LossKind::diverged);
  EXPECT_EQ(losses.size(), 1100U);
  EXPECT_THAT(describe(losses.at(5)), testing::EndsWith("no longer listed: 3"));
  EXPECT_THAT(describe(losses.at(201)), testing::EndsWith("no longer listed: 2"));
}

TEST_F(SourceLoss, of_a_whole_cluster_without_groups_is_recognized_CPY7) {
  recorder = Recorder({}, 2);
  view.topics.erase(std::string(offsets_topic));
  recorder.follow(view, {});
  EXPECT_FALSE(recorder.is_of_rebuilt_cluster(view, {}));
  view.topics.at(orders.topic).id = {2, 2};
  EXPECT_TRUE(recorder.is_of_rebuilt_cluster(view, {}));
}

TEST_F(SourceLoss, of_the_only_topic_is_no_rebuilt_cluster_if_the_groups_remain) {
  view.topics.at(orders.topic).id = {2, 2};
  EXPECT_FALSE(recorder.is_of_rebuilt_cluster(view, {}));
}

TEST_F(SourceLoss, is_told_from_a_denial_by_one_probe_a_minute) {
  HiddenTopics hidden;
  const Selection selection{.included = {orders.topic}};
  const auto probes = [&](Duration time) {
    return hidden.begin_probe(recorder.state(), view, selection, Instant(time));
  };
  EXPECT_THAT(probes(0s), testing::IsEmpty());
  view.topics.erase(orders.topic);
  EXPECT_THAT(probes(1s), testing::ElementsAre(orders.topic));
  hidden.note_denied({orders.topic});
  EXPECT_THAT(probes(2s), testing::IsEmpty());
  EXPECT_THAT(hidden.needed(), testing::ElementsAre(orders.topic));
  EXPECT_THAT(probes(60s), testing::ElementsAre(orders.topic));
  EXPECT_THAT(hidden.all(), testing::IsEmpty());
}

}  // namespace cairn::backup
