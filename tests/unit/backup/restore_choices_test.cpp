// SPDX-License-Identifier: Apache-2.0
// What a restore says when the point lacks a topic or records, and which deletions a point keeps.
#include <cairn/backup/restore_plan.hpp>
#include <cairn/config/option.hpp>

#include "backup_stage.hpp"

namespace cairn::backup::restore_choices_test {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;

class RestoreChoices : public Backup {
 protected:
  RestoreChoices() {
    point.state.topics[orders.topic] = {.id = {1, 1}, .partitions = 1, .has_settings = true};
    point.state.copies[orders] = {.end = Offset(10), .has_caught_up = true};
  }
  RestorePlan plan() const { return plan_restore({}, point, {.brokers = 1}).value(); }

  Point point{.header = {.number = 7, .kind = PointKind::exact}};
};

TEST_F(RestoreChoices, name_an_earlier_point_instead_of_restoring_nothing) {
  EXPECT_THAT(plan_restore({.selection = {{"order"}}}, point, {}).error().message(),
              HasSubstr("has no topic order;"));
  point.state.topics.clear();
  point.state.deleted_topics = {{{"a", {1, 1}}, {5, 0}}, {{"b", {1, 2}}, {3, 0}}};
  EXPECT_THAT(plan_restore({}, point, {}).error().message(), HasSubstr("such as 3 of"));
}

TEST_F(RestoreChoices, take_a_named_point_only_if_it_is_kept_and_exact_or_allowed) {
  EXPECT_THAT(fixed_point({.point = 6}, {}, "c", {7}).error().message(), HasSubstr("no point 6;"));
  const TargetFacts target{.topics = {{"orders", "orders:6:0:00000000:00000000:c"}}};
  EXPECT_THAT(fixed_point({}, target, "c", {7}).error().message(), HasSubstr("delete that topic"));
  EXPECT_FALSE(resumed_point({}, target, "other"));
  EXPECT_FALSE(resumed_point({.selection = {{"other"}}}, target, "c"));
  EXPECT_FALSE(resumed_point({.new_name = "copy"}, target, "c"));
  point.header.kind = PointKind::inexact;
  EXPECT_TRUE(check_fixed_point({}, point.header));
  EXPECT_TRUE(check_fixed_point({.point = 7, .takes_inexact = true}, point.header));
  EXPECT_THAT(check_fixed_point({.point = 7}, point.header).error().message(),
              testing::EndsWith("add --inexact to restore it"));
}

TEST_F(RestoreChoices, count_a_lowered_offset_as_a_loss_only_at_an_inexact_point) {
  point.state.offsets[{{}, no_producer, "billing", orders}] = {Offset(12)};
  point.state.offsets[{{}, no_producer, "of_deleted_topic", orders}] = {Offset(2), "", {9, 9}};
  EXPECT_EQ(plan().groups, (OffsetsByGroup{{"billing", {{orders, {Offset(10)}}}}}));
  EXPECT_THAT(plan().notes, Contains(HasSubstr("lowered to the log end for billing")));
  EXPECT_THAT(plan().unrestored, IsEmpty());
  point.header.kind = PointKind::inexact;
  EXPECT_THAT(plan().unrestored, Contains(HasSubstr("records that billing had consumed")));
}

TEST_F(RestoreChoices, report_a_partial_point_and_a_backup_of_some_topics) {
  point.header.kind = PointKind::partial;
  point.header.selection = "orders";
  EXPECT_THAT(plan().unrestored, Contains(HasSubstr("not copied yet")));
  EXPECT_THAT(plan().notes, Contains("the backup has only orders"));
}

TEST_F(RestoreChoices, leave_out_the_settings_that_are_a_clusters_state) {
  for (const char* key :
       {"cairn.import", "cairn.remote.storage.claim", "cairn.balancer.requested",
        "cairn.balancer.drain", "cairn.scram.initial.users.created",
        "leader.replication.throttled.rate", "follower.replication.throttled.rate",
        "leader.replication.throttled.replicas", "follower.replication.throttled.replicas"})
    EXPECT_FALSE(is_portable_setting(key)) << key;
}

/// Fails for a new dynamic key of Cairn's, until it is listed here or marked as cluster state.
TEST_F(RestoreChoices, restore_only_those_keys_of_cairn_that_are_an_operators_choice) {
  std::vector<std::string_view> restored;
  for (const config::Scope scope :
       {config::Scope::broker, config::Scope::topic, config::Scope::group}) {
    for (const config::Option& option : config::options(scope)) {
      const bool is_dynamic =
          scope != config::Scope::broker || option.update != config::UpdateMode::read_only;
      if (is_dynamic && option.name.starts_with("cairn.") && is_portable_setting(option.name))
        restored.push_back(option.name);
    }
  }
  EXPECT_THAT(restored,
              testing::UnorderedElementsAre(
                  "cairn.balancer.enable", "cairn.balancer.excluded.topics",
                  "cairn.balancer.max.bytes.per.second", "cairn.balancer.max.disk.percent",
                  "cairn.balancer.min.bytes.per.second", "cairn.balancer.repair.delay.ms",
                  "cairn.balancer.settle.ms", "cairn.log.scrub.bytes.per.second",
                  "cairn.log.scrub.interval.ms", "cairn.protected.topics"));
}

TEST_F(RestoreChoices, lose_the_oldest_deletion_first_if_there_are_too_many) {
  store_point();
  auto& deleted = recorder.state().deleted_topics;
  for (std::uint64_t i = 0; i < 1'000; ++i) deleted[{"t", {2, i}}] = {i == 500 ? 0U : 1U, 0};
  recorder.drop_topic(orders.topic);
  EXPECT_EQ(deleted.size(), 1'000U);
  EXPECT_TRUE(deleted.contains({orders.topic, {1, 1}}));
  EXPECT_FALSE(deleted.contains({"t", {2, 500}}));
}

TEST(BackupView, is_not_exact_while_brokers_have_different_ids_for_a_topic) {
  protocol::MetadataResponse response;
  response.cluster_id = "other";
  auto& topic = response.topics.emplace_back();
  topic.name = orders.topic;
  topic.topic_id = {1, 1};
  topic.partitions.emplace_back();
  ClusterView view{.cluster_id = "c"};
  view.add(BrokerId(1), response, {});
  EXPECT_THAT(view.responded, IsEmpty());
  EXPECT_EQ(view.leader_of(orders), Leader());
  response.cluster_id = "c";
  view.add(BrokerId(1), response, {});
  EXPECT_EQ(view.why_outdated(view), "");
  EXPECT_EQ(view.leader_of({orders.topic, PartitionIndex(1)}), Leader());
  topic.topic_id = {1, 2};
  view.add(BrokerId(2), response, {});
  EXPECT_FALSE(view.is_complete());
  EXPECT_THAT(view.why_outdated(view), HasSubstr("changed"));
}

}  // namespace
}  // namespace cairn::backup::restore_choices_test
