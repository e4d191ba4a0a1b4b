// SPDX-License-Identifier: Apache-2.0
// Moves between log directories on a disk that fails, and what a start makes of their remains.
#include "directories/log_move.hpp"
#include "failing_call.hpp"
#include "moving_log.hpp"

namespace cairn::storage::testing::move_faults_test {

using namespace std::chrono_literals;

const std::string future = "/b/topic-0." + std::string(32, 'a') + "-future";

void restart(Directories& node, const FailingCall& call) {
  FailingCall::disarm(node.stage);
  call.is_power_loss() ? node.crash() : node.kill();
}

/// Offsets 1 to 5 in three segments, a saved file and a loss marker.
struct Source : Moving {
  Source() : Moving(0) {
    Stage& stage = node.stage;
    for (int i = 0; i < 6; ++i) {
      if (i % 2 == 0) EXPECT_TRUE(stage.run(log->roll()));
      node.append(log);
    }
    EXPECT_TRUE(stage.run(log->flush()));
    log->set_high_watermark(Offset(6));
    EXPECT_TRUE(stage.run(log->advance_log_start(Offset(1))));
    put_file(stage, "/a/topic-0/00000000000000000000.log.damaged", to_bytes("saved"));
    put_file(stage, "/a/topic-0/00000000000000000009.loss", {});
    log.reset();
    node.stop();
    start_again();
  }
  void copy_to(const std::string& directory) {
    const std::string source = "/a/topic-0";
    for (const std::string& file : node.stage.machine().files_below(source + "/")) {
      put_file(node.stage, directory + file.substr(source.size()),
               node.stage.machine().content(file).value());
    }
  }
  void assign_to(DirectoryId directory) {
    node.known = [directory](const TopicPartition&, const TopicId&) {
      return std::optional(KnownLog{.options = {}, .directory = directory});
    };
  }
  void expect_complete(Offset end) {
    ASSERT_NE(log, nullptr);
    EXPECT_EQ(log->log_start(), Offset(1));
    EXPECT_EQ(log->log_end(), end);
    for (Offset at(1); at < end; at = at + 1) {
      const auto slice = node.stage.run(log->read({at, 1, ReadBound::log_end}));
      EXPECT_EQ(slice.value().next_offset, at + 1);
    }
    EXPECT_EQ(log->damage().loss(), Offset(9));
    EXPECT_EQ(node.text(log->directory() + "/00000000000000000000.log.damaged"), "saved");
  }
};

TEST(MoveFaults, lose_nothing_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Source source;
    Directories& node = source.node;
    (void)call.run(node.stage, node->move(key, "/b"));
    call.arm(node.stage);
    node.stage.world().run_for(1s);
    if (!call.has_failed()) EXPECT_TRUE(source.is_in("/b/topic-0"));
    const bool has_grown = node.append(source.log) == 6 && node.stage.run(source.log->flush());
    source.log.reset();
    restart(node, call);
    ASSERT_NO_FATAL_FAILURE(source.start_again());
    EXPECT_TRUE(node.stage.run(node->move(key, "/b")));
    node.stage.world().run_for(1s);
    EXPECT_TRUE(source.is_in("/b/topic-0"));
    source.expect_complete(has_grown ? Offset(7) : std::max(source.log->log_end(), Offset(6)));
    EXPECT_EQ(entries(node, "/b", "-future"), 0);
  });
}

TEST(MoveFaults, leave_the_longer_of_two_logs_in_use_whichever_call_of_the_start_fails) {
  for_each_failing_call([](FailingCall& call) {
    Source source;
    Directories& node = source.node;
    source.copy_to("/b/topic-0");
    node.append(source.log);
    ASSERT_TRUE(node.stage.run(source.log->flush()));
    source.log.reset();
    node.kill();
    call.arm(node.stage);
    if (node.start() && node->find(key) && node->online_count() == 2) {
      EXPECT_EQ(node->find(key)->log_end(), Offset(7));
    }
    restart(node, call);
    ASSERT_NO_FATAL_FAILURE(source.start_again());
    source.expect_complete(Offset(7));
    EXPECT_EQ(entries(node, "/b", "-stray"), 1);
  });
}

TEST(MoveRemains, two_equal_logs_are_decided_by_the_metadata) {
  for (const std::size_t assigned : {0U, 1U}) {
    Source source;
    source.assign_to(source.node->directory_ids().at(assigned));
    source.copy_to("/b/topic-0");
    source.log.reset();
    source.node.kill();
    ASSERT_NO_FATAL_FAILURE(source.start_again());
    EXPECT_TRUE(source.is_in(assigned == 0 ? "/a/topic-0" : "/b/topic-0"));
    EXPECT_EQ(entries(source.node, assigned == 0 ? "/b" : "/a", "-stray"), 1);
  }
}

TEST(MoveRemains, a_longer_source_does_not_replace_a_log_that_was_truncated_after_its_move) {
  const damaged::Errors quiet;
  Source source;
  Stage& stage = source.node.stage;
  source.assign_to(source.node->directory_ids().at(1));
  stage.machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "rename" && path == "/a/topic-0";
  };
  ASSERT_TRUE(stage.run(source.node->move(key, "/b")));
  stage.world().run_for(1s);
  stage.machine().faults().fails = nullptr;
  ASSERT_TRUE(stage.run(source.log->truncate_to(Offset(3))));
  ASSERT_TRUE(
      stage.run(Stage::append_owned(source.log, make_batch({}), Epoch(2), record::Origin::client)));
  ASSERT_TRUE(stage.run(source.log->flush()));
  source.log.reset();
  source.node.kill();
  ASSERT_NO_FATAL_FAILURE(source.start_again());
  EXPECT_TRUE(source.is_in("/b/topic-0"));
  source.expect_complete(Offset(4));
  EXPECT_EQ(entries(source.node, "/a", "-stray"), 1);
}

// Kafka can leave this: it tells the controller, and renames the source before the copy.
TEST(MoveRemains, a_copy_that_the_metadata_names_replaces_its_log_whichever_call_fails) {
  for_each_failing_call([](FailingCall& call) {
    Source source;
    Directories& node = source.node;
    source.assign_to(node->directory_ids().at(1));
    source.copy_to(future);
    source.log.reset();
    node.kill();
    ASSERT_TRUE(node.stage.run(node.stage.process().disk().remove_all("/a/topic-0")));
    ASSERT_TRUE(node.stage.run(node.stage.process().disk().sync_directory("/a")));
    call.arm(node.stage);
    (void)node.start();
    restart(node, call);
    ASSERT_NO_FATAL_FAILURE(source.start_again());
    EXPECT_TRUE(source.is_in("/b/topic-0"));
    EXPECT_EQ(source.log->log_end(), Offset(6));
  });
}

TEST(MoveRemains, a_copy_beside_its_log_is_deleted) {
  Source source;
  source.copy_to("/a" + future.substr(2));
  source.log.reset();
  source.node.stop();
  ASSERT_NO_FATAL_FAILURE(source.start_again());
  source.expect_complete(Offset(6));
  EXPECT_EQ(entries(source.node, "/a", "-future"), 0);
}

TEST(MoveRemains, all_copies_are_removed_with_a_log_that_still_recovers) {
  for (const std::string& copy : {future, std::string("/b/topic-0")}) {
    for (const Removal why : {Removal::topic_deleted, Removal::unproven}) {
      Source source;
      Directories& node = source.node;
      source.copy_to(copy);
      source.log.reset();
      node.kill();
      ASSERT_TRUE(node.begin());
      ASSERT_TRUE(node->recovering(key));
      EXPECT_TRUE(node.stage.run(node->remove(key, why)));
      node.stage.world().run_for(2min);
      const int kept = why == Removal::unproven ? 1 : 0;
      for (const char* directory : {"/a", "/b"}) {
        EXPECT_EQ(entries(node, directory, "topic-0"), kept) << copy;
        EXPECT_EQ(entries(node, directory, "-stray"), kept) << copy;
      }
    }
  }
}

TEST(MoveRemains, a_directory_at_the_destination_is_not_overwritten) {
  Source source;
  put_file(source.node.stage, "/b/topic-0/file", to_bytes("other"));
  EXPECT_FALSE(source.node.stage.run(source.node->move(key, "/b")));
  EXPECT_EQ(source.node.text("/b/topic-0/file"), "other");
  source.expect_complete(Offset(6));
}

// The copy has followed a deletion up to offset 4, which a crash has taken back in the log.
TEST(MoveRemains, a_copy_gets_back_the_records_of_a_log_that_starts_inside_a_batch) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  PartitionLog& log = *stage.log();
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(stage.append(make_batch({.records = 2})));
  log.set_high_watermark(Offset(6));
  ASSERT_TRUE(stage.run(log.advance_log_start(Offset(1))));
  OpenLog request = stage.request();
  request.directory += "-future";
  const auto copy =
      stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
  ASSERT_TRUE(stage.run(copy->truncate_fully_and_start_at(Offset(4))));
  const Bytes last = to_bytes(stage.read(Offset(4))->records.view());
  ASSERT_TRUE(stage.run(copy->append_as_follower(last)));
  const Bytes all = to_bytes(stage.read(Offset(1))->records.view());

  LogMove move(stage.log(), copy);
  IoThrottle throttle(stage.environment().clock, 1e12);
  ASSERT_TRUE(stage.run(move.catch_up(throttle)));
  const auto nothing = []() -> runtime::Task<Result<>> { co_return Result<>(); };
  ASSERT_TRUE(stage.run(move.take_over({"/data/moved-0", "/data/deleted-0"}, nothing)));
  EXPECT_EQ(log.directory(), "/data/moved-0");
  EXPECT_EQ(log.log_start(), Offset(1));
  EXPECT_EQ(to_bytes(stage.read(Offset(1))->records.view()), all);
}

}  // namespace cairn::storage::testing::move_faults_test
