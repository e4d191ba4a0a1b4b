// SPDX-License-Identifier: Apache-2.0
// The share coordinator's records and fencing, and the share sessions.
#include <gtest/gtest.h>

#include <cairn/share/sessions.hpp>
#include <cairn/share/state_machine.hpp>

namespace cairn::share {
namespace state_machine_test {

using namespace std::chrono_literals;
constexpr auto initialize = StateOperation::initialize, read = StateOperation::read,
               write = StateOperation::write, summarize = StateOperation::summarize;

class ShareStateTest : public ::testing::Test {
 protected:
  ShareStateMachine fresh() {
    return {{.updates_per_snapshot = 3}, [this](const ShareKey&) { return exists; }};
  }
  void write_log(const machine::Writes& writes) {
    machine::apply_written(machine, writes, Offset(std::ssize(log)));
    log.insert(log.end(), writes.records.begin(), writes.records.end());
  }
  Result<ShareState> call(StateOperation operation, ShareState state = {},
                          std::int32_t partition = 0) {
    const auto decision =
        machine.decide({}, {operation, {"g", {1, 2}, partition}, std::move(state)}, now);
    write_log(decision);
    return decision.answers.at(0).reply;
  }
  /// Lets five minutes pass, and returns the offset below which the log may be deleted.
  std::optional<Offset> sweep() {
    now = {now.instant + 5min, now.wall + 5min};
    while (machine.next_deadline() <= now.instant) write_log(machine.expire(now));
    return machine.committed(Offset(std::ssize(log)), now);
  }

  bool exists = true;
  machine::Now now{};
  ShareStateMachine machine = fresh();
  std::vector<machine::Record> log;
};

TEST_F(ShareStateTest, only_initialize_and_read_raise_the_epochs_S6_S7_S8) {
  EXPECT_EQ(code_of(call(read)), ErrorCode::invalid_request);
  ASSERT_TRUE(call(initialize, {.state_epoch = 2}));
  ASSERT_TRUE(call(read, {.leader_epoch = Epoch(5)}));
  EXPECT_EQ(code_of(call(read, {.leader_epoch = no_epoch})), ErrorCode::invalid_request);
  EXPECT_EQ(code_of(call(write, {-1, Epoch(5)})), ErrorCode::invalid_request);
  EXPECT_EQ(code_of(call(write, {2, Epoch(4)})), ErrorCode::fenced_leader_epoch);
  EXPECT_TRUE(call(write, {9, Epoch(9), Offset(1)}));
  EXPECT_TRUE(call(write, {2, Epoch(5), Offset(7)}));
  ASSERT_TRUE(call(initialize, {.state_epoch = 2}));
  EXPECT_EQ(call(summarize)->start, Offset(7)) << "a repeated request changes nothing";
  ASSERT_TRUE(call(initialize, {.state_epoch = 3, .start = Offset(0)}));
  EXPECT_EQ(code_of(call(write, {2, Epoch(5), Offset(8)})), ErrorCode::fenced_state_epoch);
  EXPECT_EQ(call(summarize)->start, Offset(0));
}

TEST_F(ShareStateTest, has_the_same_state_after_the_log_was_pruned) {
  machine.loaded(now);
  for (const std::int32_t partition : {0, 1}) ASSERT_TRUE(call(initialize, {}, partition));
  for (int i = 0; i < 10; ++i) {
    const StateBatch batch{Offset(20 + i), Offset(20 + i), DeliveryState::acknowledged, 1};
    ASSERT_TRUE(call(write, {.start = Offset(i), .complete_count = i + 1, .batches = {batch}}));
  }
  const std::optional<Offset> below = sweep();
  ASSERT_EQ(below, Offset(12));
  EXPECT_EQ(sweep(), std::nullopt);
  EXPECT_EQ(log.size(), 14u) << "an idle log does not grow";
  machine = fresh();
  log.erase(log.begin(), log.begin() + 11);
  write_log({.records = std::exchange(log, {}), .producer = {}, .marker = {}});
  const ShareState expected{
      0, Epoch(0), Offset(9), 10, {{Offset(20), Offset(29), DeliveryState::acknowledged, 1}}};
  EXPECT_EQ(call(read), expected);
  EXPECT_EQ(machine.size(), 2u);
}

TEST_F(ShareStateTest, is_pruned_although_no_coordinator_lasts_for_the_interval) {
  machine.loaded(now);
  ASSERT_TRUE(call(initialize));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(call(write, {.start = Offset(i + 1)}));
  machine = fresh();
  write_log({.records = std::exchange(log, {}), .producer = {}, .marker = {}});
  machine.loaded(now);
  while (machine.next_deadline() <= now.instant) write_log(machine.expire(now));
  EXPECT_EQ(machine.committed(Offset(10), now), std::nullopt) << "the log is not committed yet";
  EXPECT_EQ(machine.committed(Offset(11), now), Offset(8));
}

TEST_F(ShareStateTest, deletes_the_state_of_a_deleted_topic) {
  machine.loaded(now);
  ASSERT_TRUE(call(initialize));
  exists = false;
  EXPECT_EQ(code_of(call(read)), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(sweep(), Offset(2));
  EXPECT_EQ(machine.size(), 0u);
}

TEST(ShareSessions, are_bounded_and_end_with_the_connection_that_opened_them_S3_S10) {
  ShareSessions sessions(1);
  const SessionKey key{"g", "a"};
  const SessionPartition one{{1, 2}, 0}, other{{1, 2}, 1};
  ASSERT_TRUE(sessions.open(key, 1, {one}));
  EXPECT_EQ(code_of(sessions.open({"g", "b"}, 1, {})), ErrorCode::share_session_limit_reached);
  EXPECT_EQ(code_of(sessions.advance(key, 2, {}, {})), ErrorCode::invalid_share_session_epoch);
  EXPECT_EQ(**sessions.advance(key, 1, {other}, {}), (std::vector{one, other}));
  EXPECT_EQ(**sessions.advance(key, 2, {other}, {other}), std::vector{one});
  ASSERT_TRUE(sessions.open(key, 2, {one}));
  EXPECT_TRUE(sessions.disconnect(1).empty());
  EXPECT_EQ(sessions.disconnect(2), std::vector{key});
  EXPECT_EQ(code_of(sessions.advance(key, 1, {}, {})), ErrorCode::share_session_not_found);
}

TEST(CoordinatorKey, needs_a_group_a_topic_id_and_a_partition) {
  const std::string id = Uuid{1, 2}.text();
  EXPECT_TRUE(is_coordinator_key(coordinator_key({"a:group", {1, 2}, 3})));
  for (const std::string& invalid :
       {std::string("group"), std::string(":3"), id + ":3", ":" + id + ":3", "group:" + id + ":x",
        "group:" + id + ":4294967296", std::string("group:orders:3")}) {
    EXPECT_FALSE(is_coordinator_key(invalid)) << invalid;
  }
}

}  // namespace state_machine_test
}  // namespace cairn::share
