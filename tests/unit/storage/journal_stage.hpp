// SPDX-License-Identifier: Apache-2.0
// A node with a small journal and logs that flush every append. Invariant: the
// disk's faults are lifted before the node stops.
// Owner: a test.
#pragma once

#include <string>
#include <vector>

#include <cairn/log/journal_format.hpp>
#include <cairn/storage/journal_replay.hpp>

#include "directories_stage.hpp"
#include "simulation/small_journal.hpp"

namespace cairn::storage::testing {

class JournalStage : public ::testing::Test {
 protected:
  static constexpr const char* journal_file = "/a/cairn-journal-0";
  static constexpr std::uint32_t extent_bytes = 8 << 10;

  explicit JournalStage(std::vector<std::string> paths = {"/a"}) : node(std::move(paths)) {}
  void SetUp() override {
    node.journal = simulation::small_journal(extent_bytes);
    options.flush.flush_messages = 1;
    node.known = [this](const TopicPartition&, const TopicId&) { return KnownLog{options}; };
    ASSERT_TRUE(node.start());
  }
  void TearDown() override { machine().faults() = {}; }

  static std::string segment_of(int number) {
    return fmt::format("/a/topic-{}/00000000000000000000.log", number);
  }
  std::shared_ptr<PartitionLog> log(int number) {
    const PartitionIndex index(number);
    return *node->create({key.topic, index}, {"topic", index}, options);
  }
  void append(int number, char fill = 'v', std::size_t size = 20) {
    ASSERT_TRUE(node.stage.run(Stage::append_owned(
        log(number), make_batch({.value_size = size}, fill), Epoch(0), record::Origin::client)));
  }
  void commit(int number, char fill = 'v') {
    append(number, fill);
    ASSERT_TRUE(node.stage.run(log(number)->commit()));
    ASSERT_EQ(log(number)->durable(), log(number)->log_end());
  }
  /// The first commit of a log flushes its segment, and has the journal created.
  void warm_up(int logs) {
    for (int i = 0; i < logs; ++i) commit(i);
    node.stage.world().run_for(std::chrono::milliseconds(100));
    ASSERT_TRUE(machine().content(journal_file));
  }
  /// A power loss that takes everything that was not flushed from the segments.
  void lose_unflushed(int logs) {
    std::vector<Bytes> kept;
    for (int i = 0; i < logs; ++i) {
      kept.push_back(to_bytes(machine().durable_content(segment_of(i))));
    }
    node.crash();
    for (int i = 0; i < logs; ++i) {
      machine().damage(segment_of(i), kept[static_cast<std::size_t>(i)]);
    }
  }
  std::vector<ReplayedJournal> replay(ReplayMode mode) {
    return node.stage.run(replay_journals(disk(), "/a", mode)).value();
  }
  world::SimMachine& machine() { return node.stage.machine(); }
  runtime::Disk& disk() { return node.stage.process().disk(); }

  LogOptions options;
  Directories node;
};

}  // namespace cairn::storage::testing
