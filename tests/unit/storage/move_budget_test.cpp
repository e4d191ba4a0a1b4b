// SPDX-License-Identifier: Apache-2.0
// A move between log directories shares the destination's device with clients.
#include "moving_log.hpp"

namespace cairn::storage::testing {
namespace {

void append_megabyte(Moving& moving) {
  EXPECT_TRUE(moving.node.stage.run(Stage::append_owned(
      moving.log, make_batch({.value_size = 1'000'000}), Epoch(0), record::Origin::client)));
}

/// Counts the pieces of a move to /b that are written within the device's budget.
void count_pieces(Moving& moving, int& pieces) {
  moving.node.stage.machine().faults().fails = [&pieces](std::string_view operation,
                                                         const std::string& path) {
    if (operation == "write_back" && path.starts_with("/b/")) ++pieces;
    return false;
  };
}

TEST(MoveBudget, writes_its_copy_in_pieces) {
  int pieces = 0;
  Moving moving(6, {.max_bytes = 1 << 30});
  for (int i = 0; i < 10; ++i) append_megabyte(moving);
  count_pieces(moving, pieces);
  ASSERT_TRUE(moving.node.stage.run(moving.node->move(key, "/b")));
  ASSERT_TRUE(moving.node.stage.world().run_until([&] { return moving.is_in("/b/topic-0"); }));
  EXPECT_GE(pieces, 9);
}

TEST(MoveBudget, leaves_the_budget_if_the_log_grows_faster_than_the_copy) {
  int pieces = 0;
  Moving moving(6, {.max_bytes = 1 << 30});
  for (int i = 0; i < 50; ++i) append_megabyte(moving);
  count_pieces(moving, pieces);
  ASSERT_TRUE(moving.node.stage.run(moving.node->move(key, "/b")));
  ASSERT_TRUE(moving.node.stage.world().run_until([&] { return pieces > 0; }));
  for (int i = 0; i < 100; ++i) moving.node.append(moving.log);  // the lag is counted in offsets
  ASSERT_TRUE(moving.node.stage.world().run_until([&] { return moving.is_in("/b/topic-0"); }));
  EXPECT_LT(pieces, 40);
}

}  // namespace
}  // namespace cairn::storage::testing
