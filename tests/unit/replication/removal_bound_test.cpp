// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/replication/removal_bound.hpp>

namespace cairn::replication::removal_bound_test {

TEST(Extensions, a_removal_bound_is_a_tag_of_the_fetch_response) {
  protocol::FetchResponse::PartitionData partition;
  set_removal_bound(partition, Offset(258));
  const protocol::UnknownTag bound{10'000, to_bytes(std::string_view("\0\0\0\0\0\0\1\2", 8))};
  EXPECT_EQ(partition.unknown_tags.view().front(), bound);
  EXPECT_EQ(removal_bound_of(partition), Offset(258));
}

TEST(RemovalBound, is_unknown_if_missing_or_malformed) {
  protocol::FetchResponse::PartitionData negative;
  protocol::FetchResponse::PartitionData malformed;
  set_removal_bound(negative, no_offset);
  malformed.unknown_tags.push_back({10'000, Bytes(3)});
  EXPECT_EQ(removal_bound_of({}), std::nullopt);
  EXPECT_EQ(removal_bound_of(negative), std::nullopt);
  EXPECT_EQ(removal_bound_of(malformed), std::nullopt);
}

}  // namespace cairn::replication::removal_bound_test
