// SPDX-License-Identifier: Apache-2.0
// What tests of moves between log directories share: a node with two of them and a log to move.
// Owner: log_move_test, interrupted_move_test, move_budget_test.
#pragma once

#include "directories_stage.hpp"

namespace cairn::storage::testing {

/// How many names in `directory` have `name` in them.
inline int entries(Directories& node, const std::string& directory, std::string_view name) {
  int count = 0;
  const auto all = node.stage.run(node.stage.process().disk().list(directory));
  for (const auto& entry : all.value_or(std::vector<runtime::DirectoryEntry>{})) {
    count += entry.name.find(name) != std::string::npos ? 1 : 0;
  }
  return count;
}

/// A node with two directories, and one log in /a that has `batches` flushed batches.
struct Moving {
  explicit Moving(int batches = 6, const JournalOptions& journal = {}) : node({"/a", "/b"}) {
    node.journal = journal;
    EXPECT_TRUE(node.start());
    log = node.create();
    for (int i = 0; i < batches; ++i) node.append(log);
    EXPECT_TRUE(node.stage.run(log->flush()));
    EXPECT_TRUE(log->directory().starts_with("/a/"));
  }
  bool is_in(std::string_view path) const { return log->directory() == path; }
  /// Starts the next life and waits for what it takes up again.
  void start_again() {
    ASSERT_TRUE(node.start());
    log = node->find(key);
    ASSERT_NE(log, nullptr);
    node.stage.world().run_for(std::chrono::seconds(5));
  }

  Directories node;
  std::shared_ptr<PartitionLog> log;
};

}  // namespace cairn::storage::testing
