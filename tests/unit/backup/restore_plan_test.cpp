// SPDX-License-Identifier: Apache-2.0
// Which point a restore takes, and what it refuses.
#include <cairn/backup/restore_plan.hpp>

#include "backup_stage.hpp"

namespace cairn::backup {
namespace {

using testing::HasSubstr;

template <class T>
std::string refusal_of(const Result<T>& result) {
  return result ? "" : result.error().message();
}

Point point_with_orders() {
  Point point{.header = {.cluster_id = "c", .number = 7, .kind = PointKind::exact}};
  point.state.topics[orders.topic] = {
      .partitions = 1,
      .replication_factor = 3,
      .has_settings = true,
      .overrides = {{"segment.ms", "9000"},
                    {"message.format.version", "3.0"},
                    {"leader.replication.throttled.replicas", "0:1"}},
      .effective = {{"retention.ms", "1000"}}};
  point.state.copies[orders] = {.end = Offset(10)};
  point.state.offsets[{{}, no_producer, "billing", orders}] = {Offset(4)};
  point.state.offsets[{{}, ProducerId(1), "uncommitted", orders}] = {Offset(5)};
  return point;
}

}  // namespace

TEST(RestorePlan, renames_a_topic_with_its_offsets_and_portable_settings) {
  const RestoreRequest request{.selection = {{"orders"}}, .new_name = "copy"};
  const auto plan = plan_restore(request, point_with_orders(), {.brokers = 2}).value();
  const PlannedTopic& topic = plan.topics.at(0);
  EXPECT_EQ(topic.replication_factor, 2);
  EXPECT_EQ(topic.settings,
            (Settings{{"cairn.import", "orders:7:0:a7d734bb:3b7e8d80:c"}, {"segment.ms", "9000"}}));
  EXPECT_EQ(plan.groups, (OffsetsByGroup{{"billing", {{{"copy", {}}, {Offset(4)}}}}}));
}

TEST(RestorePlan, continues_only_its_own_import) {
  const Point point = point_with_orders();
  TargetFacts target{.topics = {{"orders", ""}}, .brokers = 3};
  EXPECT_THAT(refusal_of(plan_restore({}, point, target)), HasSubstr("never overwrites"));
  target.topics["orders"] = "orders:6:0:00000000:00000000:c";
  EXPECT_EQ(resumed_point({}, target, "c"), 6U);
  EXPECT_FALSE(resumed_point({.at_text = "-1h"}, target, "c"));
  EXPECT_THAT(refusal_of(plan_restore({}, point, target)), HasSubstr("another restore"));
  target.topics["orders"] = "orders:7:0:00000000:00000000:c";
  EXPECT_TRUE(plan_restore({}, point, target).value().topics.at(0).exists);
  EXPECT_THAT(refusal_of(plan_restore({.advance = 1}, point, target)),
              HasSubstr("another restore"));
}

TEST(RestorePlan, does_not_continue_an_import_with_other_settings) {
  const TargetFacts target{.topics = {{"orders", "orders:7:0:00000000:00000000:c"}}, .brokers = 3};
  const RestoreRequest request{.overrides = {{"retention.ms", "-1"}}};
  EXPECT_THAT(refusal_of(plan_restore(request, point_with_orders(), target)),
              HasSubstr("another --config"));
}

TEST(RestorePlan, continues_only_the_same_request_from_the_same_backup_RST8) {
  Point point = point_with_orders();
  const RestoreRequest request{.selection = {{"orders"}}, .point = 7};
  const RestorePlan plan = plan_restore(request, point, {}).value();
  const TargetFacts target{.topics = {{"orders", plan.topics.at(0).settings.at("cairn.import")}}};
  EXPECT_TRUE(plan_restore(request, point, target));
  EXPECT_EQ(resumed_point(request, target, "c"), 7U);
  EXPECT_FALSE(resumed_point({}, target, "c")) << "all other topics would get that old point";
  ++point.checksum;
  EXPECT_THAT(refusal_of(plan_restore(request, point, target)), HasSubstr("or URL"));
}

TEST(RestorePlan, creates_a_topic_with_the_retention_that_its_local_retention_needs) {
  Point point = point_with_orders();
  Topic& topic = point.state.topics.at("orders");
  topic.overrides = {{"local.retention.ms", "2000000000"}};
  topic.effective = {{"retention.ms", "9000000000"}, {"max.compaction.lag.ms", "5"}};
  const PlannedTopic planned = plan_restore({}, point, {}).value().topics.at(0);
  EXPECT_EQ(planned.settings.at("retention.ms"), "9000000000");
  EXPECT_EQ(planned.setting("max.compaction.lag.ms"), "");
  topic.effective["cleanup.policy"] = "compact";
  EXPECT_EQ(plan_restore({}, point, {})->topics.at(0).setting("max.compaction.lag.ms"), "5");
}

TEST(RestorePlan, names_a_group_that_has_members) {
  const Point point = point_with_orders();
  const TargetFacts target{.active_groups = {"billing", "other"}, .brokers = 3};
  EXPECT_THAT(refusal_of(plan_restore({}, point, target)), HasSubstr("offsets of billing,"));
  const auto renamed = plan_restore({.selection = {{"orders"}}, .new_name = "copy"}, point, target);
  EXPECT_THAT(renamed.value().unrestored, testing::ElementsAre(HasSubstr("billing")));
  EXPECT_TRUE(plan_restore({.skips_active_groups = true}, point, target).value().groups.empty());
}

TEST(RestorePlan, takes_an_inexact_or_much_older_point_only_on_request) {
  PointHeader header{.last_exact = {3, 1'000}, .last_whole = {5, 21'000}};
  EXPECT_EQ(usable_point({}, header), 3U);
  EXPECT_EQ(usable_point({.takes_inexact = true}, header), 5U);
  header.last_whole.time = 61'000;
  EXPECT_THAT(refusal_of(usable_point({}, header)), HasSubstr("(--point 3)"));
  EXPECT_THAT(refusal_of(usable_point({}, {})), HasSubstr("first copy was not complete"));
}

TEST(RestorePlan, stops_before_retention_would_delete_records) {
  const Point point = point_with_orders();
  const auto check = [&](const RestoreRequest& request, std::int64_t now) {
    RestorePlan plan = plan_restore(request, point, {}).value();
    return refusal_of(plan_retention(request, point, plan, {{"orders", 0}}, from_timestamp(now)));
  };
  EXPECT_EQ(check({}, 1'000), "");
  EXPECT_THAT(check({}, 1'001), HasSubstr("--extend-retention"));
  EXPECT_EQ(check({.extends_retention = true}, 1'001), "");
  EXPECT_EQ(check({.overrides = {{"retention.ms", "-1"}}}, 1'001), "");
  EXPECT_EQ(check({.overrides = {{"cleanup.policy", "compact"}}}, 1'001), "");
}

}  // namespace cairn::backup
