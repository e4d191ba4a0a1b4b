// SPDX-License-Identifier: Apache-2.0
// What a replica reports about its log, and what it does before it discards committed records.
#include <cairn/partition/log_evidence.hpp>

#include "replicas_stage.hpp"

namespace cairn::partition::log_evidence_test {

using namespace testing;
using metadata::LogEvidence;

class LogEvidenceTest : public ReplicasTest {
 protected:
  void SetUp() override {
    ReplicasTest::SetUp();
    lead(4, {self});
    ASSERT_TRUE(append());
    ASSERT_TRUE(append());
    stage.world().run_for(1s);
  }
  double truncations() { return metric("cairn_replica_committed_truncations_total"); }
};

TEST_F(LogEvidenceTest, a_log_is_proven_only_if_its_history_is_known_and_nothing_is_lost) {
  partition->follow(no_broker, Epoch(5));
  const metadata::LogReport report = log_report(*partition);
  EXPECT_EQ(report.leader_epoch, Epoch(5));
  EXPECT_EQ(report.last_epoch, Epoch(4));
  EXPECT_EQ(report.log_end, Offset(4));
  EXPECT_EQ(report.evidence, LogEvidence::unproven);
  partition->account_for();
  EXPECT_EQ(log_report(*partition).evidence, LogEvidence::proven);
  stage.log()->damage().set_loss(Offset(9));
  EXPECT_EQ(log_report(*partition).evidence, LogEvidence::loss);
  EXPECT_EQ(log_report(*partition).high_watermark, Offset(9));
}

TEST_F(LogEvidenceTest, reports_are_repeated_until_there_is_a_leader) {
  partition->follow(no_broker, Epoch(5));
  controller->lost = 1;
  replication->log_reporter().add(partition);
  stage.world().run_for(500ms);
  EXPECT_EQ(controller->reports.size(), 1u);
  stage.world().run_for(1s);
  EXPECT_EQ(controller->reports.size(), 2u);
  replication->log_reporter().remove(partition->key());
  stage.world().run_for(10s);
  EXPECT_EQ(controller->reports.size(), 2u);
}

TEST_F(LogEvidenceTest, a_replica_does_not_lead_in_an_epoch_below_its_log) {
  partition->follow(no_broker, Epoch(1));
  EXPECT_FALSE(stage.run(partition->lead(leadership(2, {self}))));
  EXPECT_TRUE(partition->is_ahead_of_metadata());
  EXPECT_FALSE(append());
  EXPECT_EQ(stage.log()->epochs().latest()->epoch, Epoch(4));
}

TEST_F(LogEvidenceTest, committed_records_are_saved_before_a_truncation) {
  ASSERT_EQ(partition->high_watermark(), Offset(4));
  partition->follow(other, Epoch(5));
  ASSERT_TRUE(stage.run(partition->cut_as_follower(Epoch(5), Offset(2), no_offset)));
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
  EXPECT_EQ(truncations(), 1);
  const auto is_saved = [](const std::string& path) { return path.contains(".damaged"); };
  EXPECT_EQ(std::ranges::count_if(stage.machine().files_below(stage.log()->directory()), is_saved),
            1);
}

TEST_F(LogEvidenceTest, uncommitted_records_are_truncated_without_an_error) {
  lead(5, {self, other});
  ASSERT_TRUE(append());
  stage.world().run_for(100ms);  // a truncation is refused until the append is flushed
  ASSERT_EQ(stage.log()->log_end(), Offset(6));
  partition->follow(other, Epoch(6));
  ASSERT_TRUE(stage.run(partition->cut_as_follower(Epoch(6), Offset(4), no_offset)));
  EXPECT_EQ(stage.log()->log_end(), Offset(4));
  EXPECT_EQ(truncations(), 0);
}

}  // namespace cairn::partition::log_evidence_test
