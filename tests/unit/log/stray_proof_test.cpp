// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/log/stray_proof.hpp>

namespace cairn::log {
namespace {

const StrayLog stray_of_100{.last_epoch = {Epoch(3), Offset(40)},
                            .last_segment = Offset(60),
                            .high_watermark = Offset(100),
                            .has_records = true};

TEST(StrayProof, needs_a_leader_with_all_committed_records) {
  EXPECT_TRUE(is_stray_covered(stray_of_100, {Epoch(3), Offset(100)}));
  EXPECT_FALSE(is_stray_covered(stray_of_100, {Epoch(3), Offset(99)}));
  EXPECT_FALSE(is_stray_covered(stray_of_100, {Epoch(2), Offset(150)})) << "other records";
  EXPECT_FALSE(is_stray_covered(stray_of_100, {no_epoch, no_offset}));
}

TEST(StrayProof, rests_on_the_last_segment_without_a_high_watermark) {
  StrayLog stray = stray_of_100;
  stray.high_watermark = no_offset;
  EXPECT_TRUE(is_stray_covered(stray, {Epoch(3), Offset(60)}));
  EXPECT_FALSE(is_stray_covered(stray, {Epoch(2), Offset(59)}));
}

TEST(StrayProof, is_never_given_by_an_empty_leader) {
  EXPECT_FALSE(is_stray_covered({.has_records = true}, {Epoch(0), Offset(0)}));
  EXPECT_TRUE(is_stray_covered({}, {Epoch(0), Offset(0)}));
}

}  // namespace
}  // namespace cairn::log
