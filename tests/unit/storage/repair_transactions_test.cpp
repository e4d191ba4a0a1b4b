// SPDX-License-Identifier: Apache-2.0
// `cairn log repair` records what it removes, and never changes a transaction's outcome silently.
#include <cairn/storage/removed_records.hpp>
#include <cairn/storage/verify.hpp>

#include "damaged_log.hpp"

namespace cairn::storage::testing::damaged::repair_transactions_test {

constexpr RepairOptions only_batches{.extent = CutExtent::batch};

class RepairedLog : public ::testing::Test {
 protected:
  /// A batch of producer 50, which alternates between aborted and committed transactions.
  struct Stored {
    std::string file;
    std::size_t position, size;
    Offset offset;
    bool is_marker;
  };

  void SetUp() override {
    fill(stage);
    stage.reopen();
    before = visible();
    end = stage.log()->log_end();
    ASSERT_TRUE(stage.run(stage.log()->close()));
    stage.kill();
    stage.boot();
    overwrite(stage, points, to_bytes(fmt::format("0\n1\ntopic 0 {}\n", end)));
    for (const std::string& file : stage.machine().files_below(folder)) {
      const Bytes& content = originals[file] = stage.machine().content(file).value();
      if (!file.ends_with(".log")) continue;
      for (record::BatchIterator all(content); const auto batch = all.next();) {
        if (!batch->is_transactional()) continue;
        batches.push_back({file, all.position() - batch->size(), batch->size(),
                           batch->base_offset(), batch->is_control()});
      }
    }
    std::ranges::sort(batches, {}, &Stored::offset);
  }
  /// Undoes the damage and the repair.
  void restore() {
    for (const std::string& file : stage.machine().files_below(folder)) {
      stage.machine().damage(file, std::nullopt);
    }
    for (const auto& [file, content] : originals) overwrite(stage, file, content);
    overwrite(stage, points, to_bytes(fmt::format("0\n1\ntopic 0 {}\n", end)));
  }
  void zero(const Stored& batch) {
    Bytes content = stage.machine().content(batch.file).value();
    std::fill_n(content.begin() + std::ptrdiff_t(batch.position), batch.size, std::byte{0});
    overwrite(stage, batch.file, std::move(content));
  }
  /// The offsets of the transactional records that a read_committed consumer gets.
  std::set<Offset> visible() {
    PartitionLog& log = *stage.log();
    log.set_high_watermark(log.log_end());
    const auto aborted = stage.run(log.aborted_transactions(Offset(0), log.log_end())).value();
    std::set<Offset> offsets;
    for (Offset at = log.log_start(); at < log.log_end();) {
      const auto slice = stage.read(at, ReadBound::last_stable, 100'000).value();
      if (slice.next_offset == at) break;
      for (record::BatchIterator all(slice.records.view()); const auto batch = all.next();) {
        const Offset offset = batch->base_offset();
        const bool is_aborted = std::ranges::any_of(aborted, [&](const auto& one) {
          return one.first_offset <= offset && offset <= one.last_offset;
        });
        if (batch->is_transactional() && !batch->is_control() && !is_aborted)
          offsets.insert(offset);
      }
      at = slice.next_offset;
    }
    return offsets;
  }
  /// Repairs the log, and returns what is visible afterwards.
  std::set<Offset> repair(RepairOptions options) {
    const auto found = stage.run(verify_partition(stage.environment(), folder)).value();
    done = stage.run(repair_partition(stage.environment(), found, options)).value();
    EXPECT_FALSE(stage.run(verify_partition(stage.environment(), folder)).value().damaged());
    EXPECT_TRUE(stage.open(Offset(0), Offset(0), true));
    removed = stage.log()->damage().removed().ranges;
    end_after = stage.log()->log_end();
    std::set<Offset> offsets = visible();
    stage.kill();
    stage.boot();
    return offsets;
  }
  std::set<Offset> expected() const {
    std::set<Offset> offsets = before;
    std::erase_if(offsets, [&](Offset offset) {
      return offset >= end_after || std::ranges::any_of(removed, [&](const RemovedRange& range) {
               return range.first <= offset && offset < range.next;
             });
    });
    return offsets;
  }

  const std::string points = "/data/recovery-point-offset-checkpoint";
  Stage stage;
  std::map<std::string, Bytes> originals;
  std::vector<Stored> batches;  // data, ABORT, data, COMMIT, and so on
  std::set<Offset> before;
  Offset end, end_after;
  Repairs done;
  std::set<RemovedRange> removed;
};

TEST_F(RepairedLog, remembers_the_removed_offsets_until_they_are_discarded_FIX1) {
  const Stored& batch = batches[2];
  harm(stage, batch.file, Harm::flipped, batch.position + 70);
  repair(only_batches);
  ASSERT_EQ(removed, (std::set<RemovedRange>{{batch.offset, batch.offset + 1}}));
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->damage().first_to_repair(), batch.offset);
  ASSERT_TRUE(stage.run(stage.log()->discard_from(batch.offset)));
  EXPECT_FALSE(stage.log()->damage().first_to_repair());
  EXPECT_TRUE(files_of(stage, ".removed").empty());
}

TEST_F(RepairedLog, a_rebuild_from_a_repaired_leader_saves_the_discarded_records_FIX4) {
  ASSERT_TRUE(stage.open());
  const Offset from = batches[2].offset;
  ASSERT_TRUE(stage.run(stage.log()->discard_from(from)));
  const Bytes data = in_transaction(0, 0), empty = record::empty_batch(from, from + 1, Epoch(0));
  ASSERT_TRUE(stage.run(save_discarded_if_incomplete(*stage.log(), data)));
  EXPECT_TRUE(files_of(stage, ".damaged").empty());
  ASSERT_TRUE(stage.run(save_discarded_if_incomplete(*stage.log(), empty)));
  EXPECT_FALSE(files_of(stage, ".damaged").empty());
}

TEST_F(RepairedLog, keeps_the_outcome_whichever_byte_of_a_marker_is_corrupt_FIX5) {
  ASSERT_EQ(before.size(), 3U);
  for (const Stored& marker : {batches[1], batches[3]}) {
    for (std::size_t byte = record::layout::magic; byte < marker.size; ++byte) {
      SCOPED_TRACE(fmt::format("offset {} byte {}", marker.offset, byte));
      restore();
      stage.machine().damage(points, std::nullopt);  // as after a crash
      harm(stage, marker.file, Harm::flipped, marker.position + byte);
      EXPECT_EQ(repair(only_batches), before);
      EXPECT_TRUE(done.complete);
    }
  }
}

TEST_F(RepairedLog, keeps_all_outcomes_whichever_batch_of_a_transaction_is_zeroed) {
  for (const RepairOptions options : {only_batches, RepairOptions()}) {
    for (const Stored& batch : batches) {
      SCOPED_TRACE(fmt::format("offset {} extent {}", batch.offset, int(options.extent)));
      restore();
      zero(batch);
      const std::set<Offset> after = repair(options);
      EXPECT_EQ(after, expected());
      EXPECT_TRUE(done.complete);
    }
  }
}

TEST_F(RepairedLog, keeps_the_valid_markers_in_the_rest_of_a_segment) {
  for (const Stored& marker : batches) {
    if (!marker.is_marker || marker.position == 0) continue;
    SCOPED_TRACE(marker.offset.value());
    restore();
    harm(stage, marker.file, Harm::flipped, marker.position - 10);
    const std::set<Offset> after = repair({});
    EXPECT_EQ(after, expected());
    EXPECT_TRUE(done.complete);
  }
}

TEST_F(RepairedLog, aborts_and_reports_a_transaction_whose_outcome_is_unknown_FIX6) {
  const Stored &data = batches[0], &abort = batches[1];
  zero(abort);
  for (const std::string& file : files_of(stage, ".txnindex")) harm(stage, file, Harm::cut, 0);
  EXPECT_EQ(repair(only_batches), before);
  EXPECT_FALSE(done.complete);
  const std::string wanted =
      fmt::format("producer 50 at offsets {0} to {0} has an UNKNOWN outcome", data.offset);
  EXPECT_TRUE(std::ranges::any_of(done.lines, [&](auto& line) { return line.contains(wanted); }));
}

TEST_F(RepairedLog, leaves_lost_metadata_to_the_start_of_the_node_FIX8) {
  const std::string metadata = "/data/__cluster_metadata-0";
  harm(stage, batches[2].file, Harm::flipped, batches[2].position + 70);
  ASSERT_TRUE(stage.run(stage.process().disk().rename(folder, metadata)));
  const auto found = stage.run(verify_partition(stage.environment(), metadata)).value();
  EXPECT_FALSE(stage.run(repair_partition(stage.environment(), found, {})).value().complete);
  EXPECT_TRUE(stage.run(verify_partition(stage.environment(), metadata)).value().incomplete);
}

}  // namespace cairn::storage::testing::damaged::repair_transactions_test
