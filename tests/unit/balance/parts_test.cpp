// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/balance/freed_space.hpp>
#include <cairn/balance/move_queue.hpp>
#include <cairn/balance/pace.hpp>
#include <cairn/balance/state.hpp>

#include "clusters.hpp"

namespace cairn::balance::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const BrokerId one(1), two(2);

Move move_to_two(int index, std::int64_t bytes, Reason reason = Reason::replicas) {
  return {{"t", PartitionIndex(index)},
          {one},
          {two},
          {{.from = one, .to = two, .reason = reason}},
          reason,
          bytes};
}

std::optional<PartitionState> on_one(const TopicPartition& /*id*/) { return PartitionState{{one}}; }

TEST(MoveQueue, lets_a_broker_receive_two_large_replicas_or_many_small_ones) {
  for (const auto& [bytes, expected] : {std::pair(gib, 2u), std::pair(std::int64_t{0}, 128u)}) {
    std::vector<Move> moves(200);
    for (int i = 0; Move & move : moves) move = move_to_two(i++, bytes);
    MoveQueue queue(std::move(moves));
    const std::vector<Step> running = queue.next(on_one, {});
    EXPECT_EQ(running.size(), expected);
    EXPECT_TRUE(queue.next(on_one, running).empty());
  }
}

TEST(MoveQueue, starts_a_repair_beside_other_moves_and_no_other_beside_a_repair) {
  const std::vector<Step> evening =
      MoveQueue({move_to_two(0, gib), move_to_two(1, gib)}).next(on_one, {});
  MoveQueue queue({move_to_two(2, gib, Reason::loss), move_to_two(3, gib)});
  const std::vector<Step> repair = queue.next(on_one, evening);
  ASSERT_EQ(repair.size(), 1u);
  EXPECT_TRUE(queue.next(on_one, repair).empty());
  EXPECT_EQ(queue.next(on_one, {}).size(), 1u);
}

TEST(MoveQueue, drops_a_partition_that_has_changed) {
  for (const std::optional<PartitionState>& state : {std::optional<PartitionState>(),
                                                     {{{two}}},
                                                     {{.replicas = {one}, .is_reassigning = true}},
                                                     {{.replicas = {one}, .is_in_sync = false}}}) {
    MoveQueue queue({move_to_two(0, gib)});
    EXPECT_TRUE(queue.next([&](const TopicPartition&) { return state; }, {}).empty());
    EXPECT_TRUE(queue.empty());
  }
}

constexpr Pace::Limits limits{.min = 5 * mib, .max = 256 * mib};

Pace pace_at(milliseconds usual) {
  Pace pace;
  for (int i = 0; i < 12; ++i) pace.observe_idle({usual});
  return pace;
}

TEST(Pace, halves_when_producers_slow_down_or_an_isr_shrinks) {
  Pace pace = pace_at(milliseconds(4));
  const double first = pace.bytes_per_second(limits);
  pace.observe_moving({milliseconds(9)}, limits);
  pace.observe_moving({milliseconds(4), true}, limits);
  EXPECT_EQ(pace.bytes_per_second(limits), std::max(first / 4, limits.min));
  for (int i = 0; i < 120; ++i) pace.observe_moving({milliseconds(4)}, limits);
  EXPECT_EQ(pace.bytes_per_second(limits), limits.max);
}

TEST(Pace, recovers_from_a_latency_that_the_moves_do_not_cause) {
  Pace pace = pace_at(milliseconds(4));
  for (int i = 0; i < 140; ++i) {
    pace.observe_moving({milliseconds(40)}, limits);
    ASSERT_GE(pace.bytes_per_second(limits), limits.min);
  }
  EXPECT_EQ(pace.bytes_per_second(limits), limits.max);
}

TEST(BalancerState, survives_its_encoding_and_fits_a_record) {
  State state{.members = {{one, 2}, {two, 0}},
              .receivers = {.ids = {two}},
              .lost = {two},
              .served = "7",
              .is_new_cluster = true};
  const BrokerId largest(INT32_MAX);
  for (std::size_t i = 0; i < 2 * MoveQueue::most_running; ++i) {
    state.moves[{Uuid{1, i}, PartitionIndex(999'999)}] = {largest, largest, Reason::topic_replicas};
  }
  for (int i = 0; i < 5'000; ++i) state.add_manual({Uuid{1, 1}, PartitionIndex(i)});
  EXPECT_TRUE(state.is_manual({Uuid{1, 1}, PartitionIndex(0)}));
  EXPECT_EQ(State::decode(state.encode()), state);
  for (const auto& [key, value] : state.encode()) EXPECT_LE(value.size(), 32'767u) << key;
}

TEST(BalancerSettings, match_excluded_topics_by_name_or_prefix) {
  const Settings settings = Settings::decode(
      {{"cairn.balancer.excluded.topics", "a, logs.*"}, {"cairn.balancer.drain", "1,2:/x:y"}});
  EXPECT_TRUE(settings.excludes("a") && settings.excludes("logs.app"));
  EXPECT_FALSE(settings.excludes("ab") || settings.excludes("logs"));
  EXPECT_EQ(settings.drains, (std::set<Drain>{{one, ""}, {two, "/x:y"}}));
}

TEST(FreedSpace, counts_a_removed_replica_as_usable_until_it_is_deleted) {
  FreedSpace freed;
  const auto usable = [&freed](int logs, std::int64_t reported, seconds at) {
    protocol::DescribeLogDirsResponse report;
    report.results.push_back(
        {.log_dir = "/a", .topics = {{.name = "t"}}, .total_bytes = 100, .usable_bytes = reported});
    report.results[0].topics[0].partitions.resize(static_cast<std::size_t>(logs),
                                                  {.partition_size = 30});
    freed.correct(report, Instant(at), seconds(60));
    return report.results[0].usable_bytes;
  };
  EXPECT_EQ(usable(3, 5, seconds(0)), 5);
  EXPECT_EQ(usable(2, 5, seconds(10)), 35);
  EXPECT_EQ(usable(2, 35, seconds(80)), 35);
  EXPECT_EQ(usable(2, 10, seconds(120)), 10) << "other files have grown";
}

}  // namespace
}  // namespace cairn::balance::testing
