// SPDX-License-Identifier: Apache-2.0
// What a restore checks before it begins: the space, the retention, and what the point lacks.
#include <cairn/backup/restore_gaps.hpp>
#include <cairn/backup/restore_space.hpp>

#include "backup_stage.hpp"

namespace cairn::backup::restore_checks_test {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::int64_t mib = 1 << 20, minute = 60'000, hour = 60 * minute, day = 24 * hour;
const TopicPartition second{"orders", PartitionIndex(1)};

std::string failure_of(const Result<>& result) { return result ? "" : result.error().message(); }

/// Each disk has 800 MiB, of which 72 are the reserve and the margin.
TargetSpace space_of(const std::vector<std::int64_t>& rooms) {
  TargetSpace space;
  for (const std::int64_t room : rooms) {
    const BrokerId broker(static_cast<std::int32_t>(space.brokers.size() + 1));
    space.brokers[broker].push_back({800 * mib, (room + 72) * mib});
  }
  return space;
}

RestorePlan plan_of(std::int16_t replicas, Settings settings = {}) {
  return {.topics = {{"orders", "orders", 2, replicas, std::move(settings)}}};
}

const Settings tiered{{"remote.storage.enable", "true"}, {"segment.bytes", "10485760"}};

std::string check_space(RestorePlan plan, const TargetSpace& space,
                        const RestoreRequest& request = {}) {
  return failure_of(plan_space(request, plan, {{orders, 100 * mib}, {second, 50 * mib}}, space,
                               static_cast<int>(space.brokers.size())));
}

TEST(RestoreSpace, is_compared_with_the_replicas_of_each_broker_RST4) {
  EXPECT_EQ(check_space(plan_of(2), space_of({150, 150})), "");
  EXPECT_THAT(check_space(plan_of(2), space_of({700, 149})), HasSubstr("on broker 2"));
  EXPECT_THAT(check_space(plan_of(1), space_of({60, 60})), HasSubstr("all brokers together"));
  EXPECT_THAT(check_space(plan_of(1), space_of({90, 90})), HasSubstr("largest partition"));
  EXPECT_EQ(check_space(plan_of(1), space_of({1}), {.skips_space_check = true}), "");
  EXPECT_EQ(check_space(plan_of(1, tiered), space_of({20})), "");
}

TEST(RestoreSpace, includes_a_segment_for_the_cleaner) {
  const Settings compacted{{"cleanup.policy", "compact"}, {"segment.bytes", "10485760"}};
  EXPECT_THAT(check_space(plan_of(1, compacted), space_of({159})), HasSubstr("on broker 1"));
  EXPECT_EQ(check_space(plan_of(1, compacted), space_of({160})), "");
}

TEST(RestoreSpace, counts_only_the_rest_of_an_interrupted_import) {
  RestorePlan plan = plan_of(1);
  plan.topics[0].exists = true;
  TargetSpace space = space_of({60});
  space.brokers[BrokerId(1)][0].replicas = {{orders, 90 * mib}, {second, 0}};
  EXPECT_EQ(check_space(plan, space), "");
  space.brokers[BrokerId(1)][0].replicas[orders] = 80 * mib;
  EXPECT_THAT(check_space(plan, space), HasSubstr("on broker 1"));
}

TEST(RestoreSpace, is_reported_if_it_is_unknown) {
  RestorePlan plan = plan_of(1);
  EXPECT_TRUE(plan_space({}, plan, {{orders, mib}}, {.why_unknown = "denied"}, 1));
  EXPECT_THAT(plan.notes, ElementsAre(HasSubstr("is unknown (denied)")));
}

TEST(RestoreSpace, leaves_out_trimmed_and_aborted_offsets) {
  const CopyCoverage coverage{
      .runs = {{Offset(0), Offset(100)}},
      .aborted = {{ProducerId(1), Offset(10), Offset(60)}, {ProducerId(2), Offset(50), Offset(75)}},
      .bytes = 1'000};
  EXPECT_EQ(restored_bytes({.start = Offset(20), .end = Offset(100)}, coverage), 250);
}

TEST(RestoreSpace, makes_an_import_wait_before_a_disk_is_full_RST5) {
  TargetSpace space = space_of({0, 40});
  space.brokers[BrokerId(2)][0].replicas[orders] = 30 * mib;
  EXPECT_EQ(import_allowance({}, plan_of(1), space).bytes, 10 * mib);
  EXPECT_EQ(import_allowance({}, plan_of(1, tiered), space).bytes, 5 * mib);
  space.brokers[BrokerId(2)][0].replicas[orders] = 50 * mib;
  EXPECT_EQ(import_allowance({}, plan_of(1, tiered), space).bytes, 0);
  space.brokers[BrokerId(1)][0].replicas[second] = 0;
  EXPECT_EQ(import_allowance({}, plan_of(1), space).bytes, 0);
}

Point point_of(PointKind kind, std::int64_t retention = hour) {
  Point point{.header = {.time = 100 * day, .kind = kind}};
  point.header.lagging.emplace();
  for (const char* name : {"orders", "other"}) {
    point.state.topics[name] = {.partitions = 2,
                                .has_settings = true,
                                .effective = {{"retention.ms", fmt::to_string(retention)}}};
    for (const int index : {0, 1})
      point.state.copies[{name, PartitionIndex(index)}] = {.end = Offset(9), .has_caught_up = true};
  }
  point.state.offsets[{{}, no_producer, "billing", second}] = {Offset(4)};
  return point;
}

std::vector<std::string> unrestored(const Point& point, std::vector<std::string> topics = {}) {
  return plan_restore({.selection = {std::move(topics)}}, point, {}).value().unrestored;
}

TEST(RestoreGaps, name_a_partition_without_a_copy_and_its_offsets_RST6) {
  Point point = point_of(PointKind::inexact);
  point.header.flaws = {"a commit was under way"};
  EXPECT_THAT(unrestored(point), IsEmpty());
  point.state.copies.erase(second);
  EXPECT_THAT(unrestored(point), ElementsAre(HasSubstr("all records of orders-1"),
                                             HasSubstr("group billing for orders-1")));
  EXPECT_THAT(unrestored(point, {"other"}), IsEmpty());
}

TEST(RestoreRetention, notes_a_topic_that_exceeds_its_size_unless_nothing_is_deleted) {
  RestorePlan plan = plan_of(1, {{"retention.bytes", "1000"}});
  note_oversized(plan, {{orders, mib}});
  EXPECT_THAT(plan.notes, ElementsAre(HasSubstr("--config retention.bytes=-1 keeps them")));
  plan = plan_of(1, {{"retention.bytes", "1000"}, {"cleanup.policy", ""}});
  note_oversized(plan, {{orders, mib}});
  EXPECT_THAT(plan.notes, IsEmpty());
}

TEST(RestoreGaps, name_a_copy_that_may_lack_tombstones) {
  Point point = point_of(PointKind::inexact);
  point.state.copies.at(second).needed_retention = minute;
  EXPECT_THAT(unrestored(point), ElementsAre(HasSubstr("tombstones of orders-1")));
}

TEST(RestoreGaps, name_a_partition_that_is_behind_or_may_be) {
  Point point = point_of(PointKind::inexact);
  point.header.flaws = {"there is no leader"};
  Offsets ends;
  for (const auto& [partition, copy] : point.state.copies) ends[partition] = copy.end;
  ends.erase(orders);
  ends[second] = Offset(10);
  point.header.lagging = lagging_partitions(point.state, {}, ends);
  EXPECT_THAT(unrestored(point), ElementsAre(HasSubstr("newer records of orders-0, orders-1,")));
  EXPECT_THAT(unrestored(point, {"other"}), IsEmpty());
  point.header.lagging.reset();
  EXPECT_THAT(unrestored(point, {"other"}), ElementsAre(HasSubstr("no leader")));
}

TEST(RestoreGaps, have_the_omissions_that_concern_the_selected_topics) {
  Point point = point_of(PointKind::exact);
  point.header.omissions = {"the current ACLs: denied", "the share groups' offsets: denied",
                            "any topic that the user may not describe"};
  EXPECT_EQ(unrestored(point).size(), 3U);
  EXPECT_EQ(unrestored(point, {"o*"}).size(), 2U);
  EXPECT_THAT(unrestored(point, {"orders"}), ElementsAre(HasSubstr("share groups")));
}

TEST(RestoreRetention, stops_only_a_restore_that_would_lose_much_RST7) {
  const auto passes = [](std::int64_t retention, std::int64_t delay) {
    const Point point = point_of(PointKind::exact, retention);
    RestorePlan plan = plan_restore({}, point, {}).value();
    return plan_retention({}, point, plan, {{"orders", point.header.time - (2 * retention)}},
                          from_timestamp(point.header.time + delay))
        .has_value();
  };
  EXPECT_TRUE(passes(hour, 0));
  EXPECT_TRUE(passes(hour, 20 * minute));
  EXPECT_FALSE(passes(hour, 40 * minute));
  EXPECT_TRUE(passes(7 * day, 12 * hour));
  EXPECT_FALSE(passes(7 * day, day));
}

TEST(RestoreRetention, rejects_a_limit_that_was_lowered_shortly_before_the_point_RST12) {
  Point point = point_of(PointKind::exact);
  Topic& topic = point.state.topics["orders"];
  const auto check = [&](const RestoreRequest& request, std::int64_t age) {
    const std::int64_t now = point.header.time;
    return failure_of(
        check_lowered_retention(request, point, plan_restore(request, point, {}).value(),
                                {{"orders", now - age}}, {{second, mib}}, from_timestamp(now)));
  };
  topic.retention_changed = point.header.time - minute;
  topic.earlier_retention = {{"retention.ms", "-1"}};
  EXPECT_THAT(check({}, day), HasSubstr("--config retention.ms=-1"));
  EXPECT_EQ(check({}, minute), "");
  EXPECT_EQ(check({.allows_expired = true}, day), "");
  EXPECT_EQ(check({.extends_retention = true}, day), "");
  EXPECT_EQ(check({.overrides = {{"retention.ms", "5"}}}, day), "");
  topic.earlier_retention = {{"cleanup.policy", "compact"}, {"retention.ms", "3600000"}};
  EXPECT_THAT(check({}, day), HasSubstr("was lowered"));
  topic.earlier_retention = topic.effective;
  topic.effective["retention.bytes"] = "1000";
  EXPECT_THAT(check({}, day), HasSubstr("--config retention.bytes=-1"));
  topic.retention_changed -= hour;
  EXPECT_EQ(check({}, day), "");
}

TEST(BackupPoint, differs_from_the_same_cut_of_another_writer) {
  const PointHeader cut{.time = day, .kind = PointKind::exact};
  EXPECT_NE(Recorder({}, 1).encode_next(cut), Recorder({}, 2).encode_next(cut));
}

TEST_F(Backup, keeps_the_retention_from_before_a_series_of_changes) {
  const auto change = [this](const char* value) {
    recorder.state().topics.at("orders").effective["retention.ms"] = value;
    recorder.note_retention(now);
    return store_point().state.topics.at("orders").earlier_retention;
  };
  EXPECT_THAT(change("-1"), IsEmpty());
  EXPECT_EQ(change("1000"), (Settings{{"retention.ms", "-1"}}));
  EXPECT_EQ(change("2000"), (Settings{{"retention.ms", "-1"}}));
  now += 2h;
  EXPECT_EQ(change("3000"), (Settings{{"retention.ms", "2000"}}));
}

TEST(RestoreRetention, says_how_to_undo_an_extension) {
  const Point point = point_of(PointKind::exact);
  RestorePlan plan = plan_restore({}, point, {}).value();
  EXPECT_TRUE(plan_retention({.extends_retention = true}, point, plan, {{"orders", 0}},
                             from_timestamp(point.header.time)));
  EXPECT_THAT(plan.notes, Contains(HasSubstr("config set topic orders retention.ms=3600000`")));
}

TEST(RestorePlan, inherits_the_compaction_settings_only_for_a_compacted_topic) {
  Point point = point_of(PointKind::exact);
  const Settings defaults{{"delete.retention.ms", "5"}, {"min.compaction.lag.ms", "6"}};
  point.state.topics["orders"].effective = point.state.topics["other"].effective = defaults;
  point.state.topics["orders"].overrides["cleanup.policy"] = "compact";
  const RestorePlan plan = plan_restore({}, point, {}).value();
  EXPECT_EQ(plan.topics.at(0).inherited, defaults);
  EXPECT_THAT(plan.topics.at(1).inherited, IsEmpty());
}

}  // namespace cairn::backup::restore_checks_test
