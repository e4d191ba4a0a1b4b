// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/log/stray_proof.hpp>

namespace cairn::log::stray_proof_test {

using enum StrayVerdict;

const StrayLog stray_of_100{StrayContent::records, {Epoch(3), Offset(100)}};
/// It has the stray's last batch.
const ReplicaEvidence complete{stray_of_100.end, Offset(0), EpochEntry{Epoch(3), Offset(90)}};
/// Compaction or a deletion has removed everything up to offset 190.
const ReplicaEvidence compacted{
    {Epoch(3), Offset(190)}, Offset(0), EpochEntry{Epoch(5), Offset(190)}};
const ReplicaEvidence trimmed{{Epoch(3), Offset(190)}, Offset(190)};

StrayVerdict judge(const std::vector<ReplicaEvidence>& in_sync, const StrayPast& past = {},
                   const StrayLog& stray = stray_of_100) {
  return judge_stray(stray, in_sync, past);
}

TEST(StrayProof, needs_a_replica_with_the_whole_log) {
  const StrayPast clean{Elections::clean, true};
  const ReplicaEvidence with_other_records{
      {Epoch(2), Offset(150)}, Offset(0), EpochEntry{Epoch(2), Offset(99)}};
  EXPECT_EQ(judge({complete}, {Elections::unclean}), covered);
  EXPECT_EQ(judge({{{Epoch(3), Offset(99)}}}, clean), differs);
  EXPECT_EQ(judge({with_other_records}, clean), differs);
  EXPECT_EQ(judge({ReplicaEvidence()}, clean), differs);
  EXPECT_EQ(judge({}, clean), differs);
}

TEST(StrayProof, is_never_given_for_an_unknown_log_K1) {
  EXPECT_EQ(judge({complete}, {}, {}), differs);
  EXPECT_EQ(judge({complete}, {}, {StrayContent::saved_files}), differs);
  EXPECT_EQ(judge({{{no_epoch, Offset(9)}}}, {}, {StrayContent::records, {no_epoch, Offset(1)}}),
            differs);
  EXPECT_EQ(judge({}, {}, {StrayContent::nothing}), covered);
}

TEST(StrayProof, is_refuted_by_a_replica_that_knows_an_earlier_end_K2) {
  EXPECT_EQ(judge({complete, {{Epoch(3), Offset(50)}}}), differs);
}

TEST(StrayProof, is_not_refuted_by_a_copy_that_lacks_the_epoch) {
  EXPECT_EQ(judge({{{Epoch(2), Offset(190)}}, complete, ReplicaEvidence()}), covered);
}

TEST(StrayProof, needs_clean_elections_once_the_last_offset_is_removed_STRAY1) {
  for (const ReplicaEvidence& replica : {compacted, trimmed}) {
    EXPECT_EQ(judge({replica}, {Elections::clean}), superseded);
    EXPECT_EQ(judge({replica}, {Elections::unclean, true}), unclean_election);
    EXPECT_EQ(judge({replica}, {Elections::unknown}), unknown_elections);
  }
}

TEST(StrayProof, follows_retention_if_the_elections_are_unknown) {
  EXPECT_EQ(judge({trimmed}, {Elections::unknown, true}), expired);
  EXPECT_EQ(judge({compacted}, {Elections::unknown, true}), unknown_elections);
}

TEST(StrayProof, waits_while_a_replica_is_corrupt_within_the_stray_STRAY2) {
  ReplicaEvidence replica = complete;
  replica.first_corrupt = Offset(99);
  EXPECT_EQ(judge({replica}, {Elections::clean}), replica_corrupt);
  replica.first_corrupt = Offset(100);
  EXPECT_EQ(judge({replica}), covered);
}

TEST(TruncatedRecords, above_the_high_watermark_are_uncommitted_only_after_clean_elections_STRAY4) {
  const Offset five(5);
  EXPECT_EQ(classify_truncation(Offset(4), five, Elections::clean), TruncatedRecords::committed);
  EXPECT_EQ(classify_truncation(five, five, Elections::clean), TruncatedRecords::uncommitted);
  EXPECT_EQ(classify_truncation(five, five, Elections::unknown), TruncatedRecords::unknown);
  EXPECT_EQ(classify_truncation(five, five, Elections::unclean),
            TruncatedRecords::possibly_committed);
}

}  // namespace cairn::log::stray_proof_test
