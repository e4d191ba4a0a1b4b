// SPDX-License-Identifier: Apache-2.0
// What a move between log directories copies besides the records.
#include <cairn/storage/log_tiers.hpp>

#include "damaged_log.hpp"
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

TEST(LogMove, of_a_tiered_log_keeps_its_start_and_the_remote_part_of_an_aborted_transaction) {
  Moving moving(2);
  Stage& stage = moving.node.stage;
  LogOptions options;
  options.tiering = {.is_enabled = true, .local_retention_bytes = 1};
  moving.log->configure(options);
  const auto append = [&](Bytes batch, record::Origin origin) {
    ASSERT_TRUE(stage.run(Stage::append_owned(moving.log, std::move(batch), Epoch(1), origin)));
  };
  append(damaged::in_transaction(0, 0), record::Origin::client);
  ASSERT_TRUE(stage.run(moving.log->roll()));
  append(damaged::in_transaction(1, 1), record::Origin::client);
  append(record::build_marker_batch({record::ControlType::abort, 1}, ProducerId(50),
                                    ProducerEpoch(0), 1),
         record::Origin::coordinator);
  const Offset local_start = moving.log->log_end() - 2;
  ASSERT_TRUE(stage.run(moving.log->flush()));
  moving.log->set_high_watermark(moving.log->log_end());
  PartitionLog::Tiers tiers(*moving.log);
  ASSERT_EQ(stage.run(tiers.delete_verified(local_start, moving.log->generation())), 1U);

  ASSERT_TRUE(stage.run(moving.node->move(key, "/b")));
  stage.world().run_for(5s);
  ASSERT_TRUE(moving.is_in("/b/topic-0"));
  EXPECT_EQ(moving.log->log_start(), local_start);
  EXPECT_EQ(moving.log->earliest(), Offset(0));
  EXPECT_EQ(moving.log->epochs().epoch_of(Offset(0)), Epoch(0));
  const auto aborted = stage.run(moving.log->aborted_transactions(Offset(0), local_start)).value();
  ASSERT_EQ(aborted.size(), 1U);
  EXPECT_EQ(aborted.front().first_offset, local_start - 1);
}

}  // namespace
}  // namespace cairn::storage::testing
