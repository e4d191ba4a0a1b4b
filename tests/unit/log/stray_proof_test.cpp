// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/log/stray_proof.hpp>

namespace cairn::log {
namespace {

const StrayLog stray_of_100{StrayContent::records, {Epoch(3), Offset(100)}};

bool covers_stray(const std::vector<EpochEnd>& in_sync, const StrayLog& stray = stray_of_100) {
  return is_stray_covered(stray, in_sync);
}

TEST(StrayProof, needs_a_replica_with_the_whole_log) {
  EXPECT_TRUE(covers_stray({{Epoch(3), Offset(100)}}));
  EXPECT_FALSE(covers_stray({{Epoch(3), Offset(99)}}));
  EXPECT_FALSE(covers_stray({{Epoch(2), Offset(150)}})) << "other records";
  EXPECT_FALSE(covers_stray({{no_epoch, no_offset}}));
  EXPECT_FALSE(covers_stray({}));
}

TEST(StrayProof, is_never_given_for_an_unknown_log_K1) {
  const std::vector<EpochEnd> complete{stray_of_100.end};
  EXPECT_FALSE(covers_stray(complete, {}));
  EXPECT_FALSE(covers_stray(complete, {StrayContent::saved_files}));
  EXPECT_FALSE(
      covers_stray({{no_epoch, Offset(9)}}, {StrayContent::records, {no_epoch, Offset(1)}}));
  EXPECT_TRUE(covers_stray({}, {StrayContent::nothing}));
}

TEST(StrayProof, is_refuted_by_a_replica_that_knows_an_earlier_end_K2) {
  EXPECT_FALSE(covers_stray({{Epoch(3), Offset(190)}, {Epoch(3), Offset(50)}}));
}

TEST(StrayProof, is_not_refuted_by_a_copy_that_lacks_the_epoch) {
  EXPECT_TRUE(
      covers_stray({{Epoch(2), Offset(190)}, {Epoch(3), Offset(100)}, {no_epoch, no_offset}}));
}

}  // namespace
}  // namespace cairn::log
