// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/replication/corruption_notice.hpp>

namespace cairn::replication::corruption_notice_test {

TEST(Extensions, the_first_corrupt_offset_is_a_tag_of_the_fetch_response) {
  protocol::FetchResponse::PartitionData partition;
  EXPECT_EQ(first_corrupt_of(partition), std::nullopt);
  set_first_corrupt(partition, Offset(258));
  const protocol::UnknownTag tag{10'001, to_bytes(std::string_view("\0\0\0\0\0\0\1\2", 8))};
  EXPECT_EQ(partition.unknown_tags.view().front(), tag);
  EXPECT_EQ(first_corrupt_of(partition), Offset(258));
}

}  // namespace cairn::replication::corruption_notice_test
