// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/replication/early_fetch.hpp>
#include <cairn/replication/follower_progress.hpp>

namespace cairn::replication::early_fetch_test {

using namespace std::chrono_literals;

constexpr Instant start{1h};

FollowerFetch early(std::int64_t offset, std::int64_t durable, Instant at = start) {
  return {.fetch_offset = Offset(offset),
          .follower_log_start = Offset(0),
          .leader_end_before = Offset(offset + 1),
          .at = at,
          .broker_epoch = BrokerEpoch(1),
          .durable = Offset(durable)};
}

TEST(Extensions, an_early_fetch_and_a_flush_report_have_their_tags) {
  protocol::FetchRequest::FetchPartition partition;
  partition.fetch_offset = 300;
  EXPECT_EQ(durable_offset_of(partition), no_offset);
  set_durable_offset(partition, Offset(258));
  const protocol::UnknownTag durable{10'000, to_bytes(std::string_view("\0\0\0\0\0\0\1\2", 8))};
  EXPECT_EQ(partition.unknown_tags.view().front(), durable);
  EXPECT_EQ(durable_offset_of(partition), Offset(258));

  protocol::FetchRequest request;
  EXPECT_FALSE(is_flush_report(request));
  mark_as_flush_report(request);
  EXPECT_EQ(request.unknown_tags.view().front(), (protocol::UnknownTag{10'000, {}}));
  EXPECT_TRUE(is_flush_report(request));
}

TEST(DurableOffset, is_never_above_the_fetch_offset_and_is_zero_if_malformed) {
  protocol::FetchRequest::FetchPartition above, negative, malformed;
  above.fetch_offset = negative.fetch_offset = malformed.fetch_offset = 5;
  set_durable_offset(above, Offset(9));
  set_durable_offset(negative, no_offset);
  malformed.unknown_tags.push_back({10'000, Bytes(3)});
  EXPECT_EQ(durable_offset_of(above), Offset(5));
  EXPECT_EQ(durable_offset_of(negative), Offset(0));
  EXPECT_EQ(durable_offset_of(malformed), Offset(0));
}

TEST(EarlyFollower, is_not_set_back_by_a_fetch_that_a_report_has_overtaken) {
  FollowerProgress progress;
  progress.on_fetch(early(10, 10));
  progress.on_fetch(early(10, 4));
  EXPECT_EQ(progress.log_end(), Offset(10));
}

TEST(EarlyFollower, is_set_back_by_a_plain_fetch_or_a_restart) {
  FollowerProgress progress;
  progress.on_fetch(early(10, 10));
  progress.on_fetch(early(7, no_offset.value()));
  EXPECT_EQ(progress.log_end(), Offset(7));
  FollowerFetch restarted = early(6, 3);
  restarted.broker_epoch = BrokerEpoch(2);
  progress.on_fetch(restarted);
  EXPECT_EQ(progress.log_end(), Offset(3));
}

TEST(EarlyFollower, keeps_up_although_its_flushes_are_always_several_fetches_behind) {
  FollowerProgress progress;
  progress.reset(start, true);
  for (std::int64_t i = 10; i < 1'000; ++i) progress.on_fetch(early(i, i - 5, start + i * 10ms));
  EXPECT_TRUE(progress.keeps_up(Offset(1'000), start + 10s, 200ms));
}

TEST(EarlyFollower, falls_behind_if_it_fetches_and_does_not_flush) {
  FollowerProgress progress;
  progress.reset(start, true);
  for (std::int64_t i = 10; i < 1'000; ++i) progress.on_fetch(early(i, 10, start + i * 10ms));
  EXPECT_FALSE(progress.keeps_up(Offset(1'000), start + 10s, 5s));
}

}  // namespace cairn::replication::early_fetch_test
