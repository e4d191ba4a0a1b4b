// SPDX-License-Identifier: Apache-2.0
// What a replica does about the records that `cairn log repair` has removed.
#include "src/partition/removal_rules.hpp"

#include <cairn/partition/log_evidence.hpp>

#include "replicas_stage.hpp"

namespace cairn::partition::removal_rules_test {

using namespace testing;

OtherCopy leader_with(Holding holding) { return {holding, true, true}; }
OtherCopy in_sync_with(Holding holding) { return {holding, false, true}; }
OtherCopy behind_with(Holding holding) { return {holding, false, false}; }
RemovalStep step(const std::vector<OtherCopy>& others) { return next_removal_step(others); }

TEST(RemovalRules, a_replica_is_rebuilt_only_from_one_that_has_more) {
  using enum Holding;
  EXPECT_EQ(step({leader_with(more), behind_with(unknown)}), RemovalStep::rebuild);
  EXPECT_EQ(step({in_sync_with(nothing_more), in_sync_with(more)}), RemovalStep::rebuild);
  EXPECT_EQ(step({leader_with(nothing_more), in_sync_with(more)}), RemovalStep::wait);
  EXPECT_EQ(step({leader_with(nothing_more), behind_with(more)}), RemovalStep::tolerate);
  EXPECT_EQ(step({leader_with(nothing_more), behind_with(nothing_more)}), RemovalStep::forget);
  EXPECT_EQ(step({}), RemovalStep::forget);
}

TEST(RemovalRules, a_replica_that_does_not_respond_may_have_the_records_FIX3) {
  using enum Holding;
  EXPECT_EQ(step({leader_with(unknown), in_sync_with(nothing_more)}), RemovalStep::wait);
  EXPECT_EQ(step({leader_with(nothing_more), behind_with(unknown)}), RemovalStep::tolerate);
  EXPECT_EQ(step({leader_with(unreadable), in_sync_with(unreadable)}), RemovalStep::tolerate);
}

using RepairedReplica = ReplicasTest;

TEST_F(RepairedReplica, reports_a_loss_and_stays_out_of_the_isr_FIX2) {
  const metadata::Image image{};
  partition->follow(other, Epoch(5));
  partition->account_for();
  EXPECT_FALSE(is_kept_out_of_isr(*partition, image, self));
  storage::RemovedRecords& removed = stage.log()->damage().removed();
  removed.ranges.insert({Offset(0), Offset(2)});
  EXPECT_EQ(log_report(*partition).evidence, metadata::LogEvidence::loss);
  EXPECT_TRUE(is_kept_out_of_isr(*partition, image, self));
  removed.unavailable_in = Epoch(5);
  EXPECT_FALSE(is_kept_out_of_isr(*partition, image, self));
  partition->follow(third, Epoch(6));
  EXPECT_TRUE(is_kept_out_of_isr(*partition, image, self));
}

TEST_F(RepairedReplica, is_not_in_sync_by_an_image_in_which_its_broker_is_still_fenced) {
  metadata::Partition state;
  state.replicas = state.isr = {other, self};
  auto topic = std::make_shared<metadata::Topic>();
  topic->partitions.set(PartitionIndex(0), state);
  metadata::Image image{};
  image.topics.set(partition->topic_id(), topic);
  partition->follow(other, Epoch(5));
  stage.log()->damage().removed().ranges.insert({Offset(0), Offset(2)});
  EXPECT_TRUE(is_kept_out_of_isr(*partition, image, self));
  ASSERT_TRUE(take({}, 0, 0));
  EXPECT_FALSE(is_kept_out_of_isr(*partition, image, self)) << "this leader has accepted its log";
}

}  // namespace cairn::partition::removal_rules_test
