// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/log/missing_segments.hpp>

namespace cairn::log::missing_segments_test {

const SegmentList recorded{Offset(10), {{Offset(0), 500}, {Offset(10), 700}, {Offset(20), 700}}};

TEST(SegmentList, is_ignored_if_it_is_corrupt_or_incomplete) {
  const Bytes file = encode_segment_list(recorded);
  EXPECT_EQ(decode_segment_list(file), recorded);
  for (std::size_t at = 0; at < file.size(); ++at) {
    Bytes flipped = file;
    flipped[at] ^= std::byte{1};
    EXPECT_FALSE(decode_segment_list(flipped));
    EXPECT_FALSE(decode_segment_list(BytesView(file).first(at)));
  }
}

TEST(SegmentList, is_outdated_by_another_cleaner_SEG5) {
  EXPECT_TRUE(is_current(recorded, {Offset(10), {{Offset(0), 500}, {Offset(20), 0}}}));
  EXPECT_TRUE(is_current(recorded, {no_offset, {{Offset(30), 100}}}));
  EXPECT_FALSE(is_current(recorded, {Offset(30), {{Offset(0), 500}}}));
  EXPECT_FALSE(is_current(recorded, {Offset(10), {{Offset(0), 600}}}));
}

TEST(SegmentList, stays_current_if_one_segment_has_changed_without_a_merge) {
  SegmentList found = recorded;
  found.sizes[Offset(10)] = 300;
  EXPECT_TRUE(is_current(recorded, found));
  found.sizes[Offset(0)] = 400;
  EXPECT_FALSE(is_current(recorded, found));
}

TEST(MissingStart, is_the_recorded_start_below_the_first_segment) {
  StartEvidence found{.first_base = Offset(20), .first_epoch = Offset(10)};
  EXPECT_EQ(missing_start(found), Offset(10));
  found.deleted = {Offset(0)};
  EXPECT_EQ(missing_start(found), Offset(10));
  found.checkpointed = Offset(15);
  EXPECT_EQ(missing_start(found), Offset(15));
}

TEST(MissingStart, is_nothing_if_the_deletion_was_recorded) {
  const Offset first(20);
  EXPECT_FALSE(missing_start({.first_base = first}));
  EXPECT_FALSE(missing_start({.first_base = first, .first_epoch = first, .orphan = Offset(10)}));
  EXPECT_FALSE(
      missing_start({.first_base = first, .checkpointed = first, .first_epoch = Offset(0)}));
  EXPECT_FALSE(
      missing_start({.first_base = first, .first_epoch = Offset(0), .deleted = {Offset(10)}}));
  EXPECT_FALSE(missing_start({.first_base = first,
                              .first_epoch = Offset(12),
                              .deleted = {Offset(10)},
                              .inner_start = Offset(12)}));
}

TEST(MissingStart, follows_the_index_files_without_leader_epochs) {
  EXPECT_EQ(missing_start({.first_base = Offset(20), .orphan = Offset(10)}), Offset(10));
  EXPECT_FALSE(missing_start({.first_base = Offset(20), .orphan = Offset(30)}));
}

}  // namespace cairn::log::missing_segments_test
