// SPDX-License-Identifier: Apache-2.0
// The records in flight of a share partition.
#include <set>

#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/share/delivery_turn.hpp>
#include <cairn/share/delivery_window.hpp>

namespace cairn::share {
namespace delivery_window_test {

using namespace std::chrono_literals;
using enum AcknowledgeType;
using Ranges = std::vector<AcquiredRange>;

AcquiredRange range(int first, int last, std::int16_t count) {
  return {Offset(first), Offset(last), count};
}

/// A log of `end` records in batches of `batch_size`.
struct Queue {
  explicit Queue(int end, int batch_size, DeliveryRules rules = {})
      : window({.start = Offset(0)}, no_offset, rules), end(end) {
    for (int first = 0; first < end; first += batch_size) {
      log.push_back({Offset(first), Offset(first + batch_size - 1)});
    }
  }
  Ranges fetch(const char* member, std::int64_t records = 500, bool is_strict = false) {
    return window.acquire(member, window.next_offset(member), log, {records, is_strict}, now);
  }
  ErrorCode acknowledge(const char* member, Offset first, Offset last, AcknowledgeType type) {
    const std::array one{Acknowledgement{first, last, type}};
    return code_of(window.acknowledge(member, one, now));
  }
  ErrorCode acknowledge(const char* member, int first, int last, AcknowledgeType type) {
    return acknowledge(member, Offset(first), Offset(last), type);
  }

  DeliveryWindow window;
  Offset end;
  std::vector<LogBatch> log;
  Instant now{};
};

TEST(DeliveryWindow, rounds_up_to_a_batch_unless_the_limit_is_strict) {
  Queue queue(30, 10);
  EXPECT_EQ(queue.fetch("a", 3), Ranges{range(0, 9, 1)});
  EXPECT_EQ(queue.fetch("b", 3, true), Ranges{range(10, 12, 1)});
  EXPECT_EQ(queue.fetch("a", 1), Ranges{range(13, 19, 1)});
}

TEST(DeliveryWindow, applies_the_acknowledgements_of_a_partition_together_or_not_at_all) {
  Queue queue(20, 10);
  queue.fetch("a", 10);
  queue.fetch("b", 10);
  const std::array both{Acknowledgement{Offset(0), Offset(9)},
                        Acknowledgement{Offset(10), Offset(10)}};
  EXPECT_EQ(code_of(queue.window.acknowledge("a", both, {})), ErrorCode::invalid_record_state);
  EXPECT_EQ(queue.window.version(), 0u);
  EXPECT_EQ(queue.acknowledge("b", 10, 20, accept), ErrorCode::invalid_request);
  EXPECT_EQ(queue.acknowledge("b", 10, 19, accept), ErrorCode::none);
  EXPECT_EQ(queue.window.changes_since(0).complete_count, 10);
  EXPECT_EQ(queue.acknowledge("a", 0, 9, accept), ErrorCode::none);
  EXPECT_EQ(queue.window.start(), Offset(20));
}

TEST(DeliveryWindow, releases_an_expired_lock_unless_it_was_renewed_S1) {
  Queue queue(2, 2);
  queue.fetch("a");
  queue.now += 20s;
  EXPECT_EQ(queue.acknowledge("a", 1, 1, renew), ErrorCode::none);
  EXPECT_EQ(queue.window.version(), 0u) << "a renewal is not stored";
  EXPECT_EQ(queue.window.expire_locks(queue.now += 10s), 1);
  EXPECT_EQ(queue.acknowledge("a", 0, 0, accept), ErrorCode::invalid_record_state);
  EXPECT_EQ(queue.fetch("b"), Ranges{range(0, 0, 2)});
  EXPECT_EQ(queue.window.next_expiry(), queue.now + 20s);
}

TEST(DeliveryWindow, archives_only_the_bad_record_of_a_batch_S2) {
  for (const int bad : {0, 137, 499}) {
    Queue queue(500, 500);
    std::int64_t accepted = 0;
    for (Ranges ranges = queue.fetch("a"); !ranges.empty(); ranges = queue.fetch("a")) {
      const bool fails = std::ranges::any_of(ranges, [bad](const AcquiredRange& one) {
        return one.first <= Offset(bad) && Offset(bad) <= one.last;
      });
      for (const AcquiredRange& one : ranges) {
        ASSERT_EQ(queue.acknowledge("a", one.first, one.last, fails ? release : accept),
                  ErrorCode::none);
        accepted += fails ? 0 : one.last - one.first + 1;
      }
    }
    EXPECT_EQ(accepted, 499);
    EXPECT_EQ(queue.window.start(), Offset(500));
  }
}

TEST(DeliveryWindow, halves_the_batch_of_the_first_delivery_as_kafka_does) {
  Queue queue(100, 100);
  for (std::int16_t count = 1; count <= 3; ++count) {
    ASSERT_EQ(queue.fetch("a"), Ranges{range(0, 99, count)});
    for (int offset = 0; offset < 100; ++offset) queue.acknowledge("a", offset, offset, release);
  }
  EXPECT_EQ(queue.fetch("a"), Ranges{range(0, 49, 4)});
  queue.acknowledge("a", 0, 49, accept);
  EXPECT_EQ(queue.fetch("a"), Ranges{range(50, 99, 4)});
}

// The member may have prefetched the second record when it crashes on the first.
TEST(DeliveryWindow, makes_the_last_delivery_of_an_abandoned_record_to_a_member_without_others) {
  Queue queue(3, 1, {.delivery_count_limit = 3});
  for (int crashes = 0; crashes < 2; ++crashes) {
    queue.fetch("a", 2);
    queue.window.release_all("a");
  }
  EXPECT_EQ(queue.fetch("a"), Ranges{range(0, 0, 3)});
  EXPECT_EQ(queue.fetch("a"), Ranges{range(2, 2, 1)});
  EXPECT_EQ(queue.window.acquirable(queue.end, 1, "a"), 0);
  queue.window.configure({.delivery_count_limit = 3, .delivers_abandoned = false});
  EXPECT_EQ(queue.window.acquirable(queue.end), 0);
  queue.window.configure({.delivery_count_limit = 3});
  EXPECT_EQ(queue.fetch("b"), Ranges{range(1, 1, 3)});
}

// A partition is unloaded when its last member has crashed.
TEST(DeliveryWindow, keeps_abandoned_records_apart_after_a_load) {
  constexpr DeliveryRules rules{.delivery_count_limit = 3};
  Queue queue(2, 1, rules);
  for (int crashes = 0; crashes < 2; ++crashes) {
    queue.fetch("a");
    queue.window.release_all("a");
  }
  queue.window = DeliveryWindow(queue.window.changes_since(0), no_offset, rules);
  queue.window.configure({.delivery_count_limit = 3, .delivers_abandoned = false});
  EXPECT_EQ(queue.fetch("a"), Ranges{});
  queue.window.configure(rules);
  EXPECT_EQ(queue.fetch("a"), Ranges{range(0, 0, 3)});
  EXPECT_EQ(queue.fetch("a"), Ranges{});
  EXPECT_EQ(queue.fetch("b"), Ranges{range(1, 1, 3)});
}

TEST(DeliveryTurn, is_open_for_one_partition_at_a_time_and_comes_to_each) {
  for (const std::int32_t partitions : {1, 6, 30}) {
    std::map<std::int32_t, WallTime> last_open;
    // A cycle begins at this time for each number of partitions.
    for (WallTime now = from_timestamp(1'200'000); now < from_timestamp(1'231'000); now += 50ms) {
      for (std::int32_t index = 0; index < partitions; ++index) {
        const ShareKey key{"g", TopicId{3, 5}, index};
        const DeliveryTurn turn = delivery_turn(key, partitions, now);
        const WallTime later = now + std::chrono::ceil<std::chrono::milliseconds>(turn.changes_in);
        ASSERT_NE(delivery_turn(key, partitions, later).is_open, turn.is_open);
        if (!turn.is_open) continue;
        for (const auto& [other, when] : last_open)
          ASSERT_TRUE(other == index || now - when > 600ms);
        last_open[index] = now;
      }
    }
    EXPECT_EQ(std::ssize(last_open), partitions);
  }
}

TEST(DeliveryTurn, comes_within_two_cycles) {
  for (const std::int32_t partitions : {8, 9, 1'000}) {
    for (std::int64_t second = 1'000; second < 1'200; ++second) {
      const ShareKey key{"g", TopicId{3, 5}, partitions - 1};
      ASSERT_LT(delivery_turn(key, partitions, from_timestamp(second * 1'000 + 300)).changes_in,
                2s * partitions);
    }
  }
}

/// The number of good records that reach the delivery limit. The first of three partitions has a
/// record that crashes its member after 1.5 s, and the member keeps fetching until then.
int lost_with_a_crashing_record(TopicId topic) {
  std::vector<Queue> queues(3, Queue(1, 1));
  WallTime now = from_timestamp(1'000'000);
  WallTime crash = WallTime::max();
  int finished = 0;
  const auto is_done = [](const Queue& queue) { return queue.window.start() == queue.end; };
  for (const WallTime end = now + 120s; now < end; now += 250ms) {
    if (std::ranges::all_of(queues, is_done)) return 2 - finished;
    for (std::int32_t index = 0; index < 3; ++index) {
      Queue& queue = queues.at(static_cast<std::size_t>(index));
      const bool is_open = delivery_turn({"g", topic, index}, 3, now).is_open;
      queue.window.configure({.is_fair = true, .delivers_abandoned = is_open});
      const bool has_record = !queue.fetch("a").empty();
      if (index == 0 && has_record) crash = now + 1500ms;
      if (!has_record || crash != WallTime::max()) continue;
      finished += queue.acknowledge("a", 0, 0, accept) == ErrorCode::none ? 1 : 0;
    }
    if (now < crash) continue;
    for (Queue& queue : queues) queue.window.release_all("a");
    crash = WallTime::max();
  }
  ADD_FAILURE() << "a record is still unfinished";
  return 2;
}

TEST(DeliveryTurn, separates_good_records_from_one_whose_crash_comes_after_the_next_turn) {
  Random random(1);
  int lost = 0;
  for (int run = 0; run < 500; ++run) lost += lost_with_a_crashing_record(TopicId{1, random()});
  EXPECT_LT(lost, 10) << "of 1,000 good records";
}

TEST(DeliveryWindow, keeps_a_dead_letter_until_it_is_archived_also_after_a_load_S11) {
  Queue queue(2, 2, {.has_dead_letters = true});
  queue.fetch("a");
  queue.acknowledge("a", 0, 0, reject);
  queue.acknowledge("a", 1, 1, accept);
  DeliveryWindow loaded(queue.window.changes_since(0), no_offset, {});
  ASSERT_TRUE(loaded.next_dead_letters());
  EXPECT_TRUE(loaded.next_dead_letters()->was_rejected);
  EXPECT_EQ(loaded.acquirable(queue.end), 0);
  loaded.archive(Offset(0), Offset(0));
  EXPECT_EQ(loaded.start(), Offset(2));
}

TEST(DeliveryWindow, makes_a_dead_letter_of_a_record_at_the_delivery_count_limit) {
  Queue queue(1, 1, {.delivery_count_limit = 2, .has_dead_letters = true});
  queue.fetch("a");
  queue.acknowledge("a", 0, 0, release);
  EXPECT_EQ(queue.fetch("a"), Ranges{range(0, 0, 2)});
  queue.window.expire_locks(queue.now + 30s);
  EXPECT_EQ(queue.fetch("a"), Ranges{});
  ASSERT_TRUE(queue.window.next_dead_letters());
  EXPECT_FALSE(queue.window.next_dead_letters()->was_rejected);
}

TEST(DeliveryWindow, follows_the_log_start_without_taking_locks_away_S13) {
  Queue queue(30, 10);
  queue.fetch("a", 10);
  queue.window.skip_to(Offset(25));
  EXPECT_EQ(queue.window.changes_since(0).complete_count, 15);
  EXPECT_EQ(queue.acknowledge("a", 0, 9, release), ErrorCode::none);
  queue.window.skip_to(Offset(25));
  EXPECT_EQ(queue.window.changes_since(0).complete_count, 0);
  EXPECT_EQ(queue.fetch("a"), Ranges{range(25, 29, 1)});
}

TEST(DeliveryWindow, skips_gaps_and_batches_without_records_for_consumers) {
  Queue queue(0, 1);
  queue.log = {{Offset(5), Offset(6)}, {Offset(7), Offset(8), true}, {Offset(9), Offset(9)}};
  EXPECT_EQ(queue.fetch("a"), (Ranges{range(5, 6, 1), range(9, 9, 1)}));
  EXPECT_EQ(queue.window.start(), Offset(5));
}

TEST(DeliveryWindow, gives_each_member_an_equal_part_and_does_not_wait_for_a_slow_one) {
  Queue queue(10'000, 5'000, {.is_fair = true});
  for (int member = 0; member < 10; ++member) {
    ASSERT_EQ(queue.window.acquirable(queue.end, 10), 200);
    queue.fetch(member == 0 ? "slow" : "fast", 200, true);
  }
  EXPECT_EQ(queue.window.acquirable(queue.end, 10), 0);
  queue.acknowledge("fast", 200, 1'999, accept);
  EXPECT_EQ(queue.window.acquirable(queue.end, 10), 200);
  queue.window.configure({.is_fair = false});
  EXPECT_EQ(queue.window.acquirable(queue.end), 0);
}

TEST(DeliveryWindow, is_restored_from_its_changes_without_losing_or_repeating_a_record) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Random random(seed);
    Queue queue(300, 10);
    ShareState stored{.start = Offset(0)};
    std::uint64_t version = 0;
    std::set<Offset> finished;
    while (queue.window.start() < queue.end) {
      for (const AcquiredRange& one : queue.fetch("a", random.between(1, 30), random.chance(0.5))) {
        ASSERT_LE(one.delivery_count, 5);
        for (Offset offset = one.first; offset <= one.last; ++offset) {
          ASSERT_FALSE(finished.contains(offset)) << seed;
          const bool accepts = random.chance(0.6);
          ASSERT_EQ(queue.acknowledge("a", offset, offset, accepts ? accept : release),
                    ErrorCode::none);
          if (accepts || one.delivery_count == 5) finished.insert(offset);
        }
      }
      const ShareState changes = queue.window.changes_since(version);
      stored.batches.insert(stored.batches.end(), changes.batches.begin(), changes.batches.end());
      stored = {.start = changes.start, .batches = merge_batches(stored.batches, changes.start)};
      if (random.chance(0.2)) queue.window = DeliveryWindow(stored, no_offset, {});
      version = queue.window.version();
    }
    EXPECT_EQ(finished.size(), 300u) << seed;
  }
}

}  // namespace delivery_window_test
}  // namespace cairn::share
