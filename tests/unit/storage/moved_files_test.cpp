// SPDX-License-Identifier: Apache-2.0
// What a move between log directories copies besides the records.
#include "moving_log.hpp"

namespace cairn::storage::testing {
namespace {

using namespace std::chrono_literals;

TEST(LogMove, takes_the_saved_files_along_STRAY5) {
  Moving moving;
  Stage& stage = moving.node.stage;
  const std::string names[] = {"00000000000000000000.log.damaged-at-70",
                               "00000000000000000009.log.discarded", "cairn-backlog"};
  for (const std::string& name : names) {
    ASSERT_TRUE(stage.run(runtime::write_file(stage.process().disk(), "/a/topic-0/" + name,
                                              to_bytes(name), Durability::synced)));
  }
  ASSERT_TRUE(stage.run(moving.node->move(key, "/b")));
  stage.world().run_for(5s);
  ASSERT_TRUE(moving.is_in("/b/topic-0"));
  moving.log.reset();
  moving.node.crash();
  for (const std::string& name : names) EXPECT_EQ(moving.node.text("/b/topic-0/" + name), name);
}

}  // namespace
}  // namespace cairn::storage::testing
