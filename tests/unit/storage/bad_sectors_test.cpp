// SPDX-License-Identifier: Apache-2.0
// Recovery and repair when files other than the journal have zeroed or unreadable sectors.
#include <cairn/log/checkpoint.hpp>
#include <cairn/metadata/batches.hpp>
#include <cairn/storage/metadata_rescue.hpp>
#include <cairn/storage/unreadable_files.hpp>
#include <cairn/storage/verify.hpp>

#include "damaged_log.hpp"
#include "directories_stage.hpp"

namespace cairn::storage::bad_sectors_test {

using testing::Stage;
using world::SectorFault;

class BadSectors : public ::testing::Test {
 protected:
  static constexpr const char* folder = "/data/topic-0";
  static constexpr const char* high_watermarks = "/data/replication-offset-checkpoint";

  /// Opens a log of 40 batches as the only voter does, after its second sector was zeroed.
  Result<> open_with_hole(std::int64_t ms_between_batches) {
    EXPECT_TRUE(stage.open());
    for (std::int64_t i = 0; i < 40; ++i) {
      EXPECT_TRUE(stage.append(testing::make_batch({.timestamp = 1 + i * ms_between_batches})));
    }
    EXPECT_TRUE(stage.run(stage.log()->flush()));
    restart();
    const std::string segment = testing::damaged::files_of(stage, ".log").at(0);
    stage.machine().corrupt_sectors(segment, 512, 513, SectorFault::zeroed);
    stage.machine().corrupt_sectors(segment, 1536, 1537, SectorFault::zeroed);
    OpenLog request = stage.request();
    request.only_copy = true;
    request.loss = &loss;
    const auto opened = stage.run(PartitionLog::open(stage.environment(), stage.health(), request));
    return opened ? Result<>() : std::unexpected(opened.error());
  }
  /// Returns the log end offset.
  Offset fill_and_close() {
    testing::damaged::fill(stage);
    const Offset end = stage.log()->log_end();
    EXPECT_TRUE(stage.run(stage.log()->close()));
    restart();
    return end;
  }
  void restart() {
    stage.kill();
    stage.boot();
  }
  void write_high_watermark(Offset offset) {
    const std::vector<log::PartitionOffset> lines = {{{"topic", PartitionIndex(0)}, offset}};
    ASSERT_TRUE(stage.run(runtime::replace_file(stage.process().disk(), high_watermarks,
                                                log::encode_offset_checkpoint(lines))));
  }
  PartitionFindings verify() {
    return stage.run(verify_partition(stage.environment(), folder)).value();
  }
  void repair() {
    const auto done = stage.run(repair_partition(stage.environment(), verify(), {}));
    ASSERT_TRUE(done) << done.error().why;
    EXPECT_TRUE(done->complete);
  }
  Result<std::vector<std::string>> replace_unreadable(RepairMode mode = RepairMode::act) {
    return stage.run(replace_unreadable_files(stage.process().disk(), "/data", mode));
  }

  Stage stage;
  std::string loss;
};

TEST_F(BadSectors, the_only_voter_rejects_a_hole_before_minutes_of_batches_D14) {
  EXPECT_EQ(code_of(open_with_hole(5'000)), ErrorCode::corrupt_message);
  EXPECT_NE(loss, "");
}

TEST_F(BadSectors, the_only_voter_truncates_at_a_hole_that_a_power_loss_explains) {
  EXPECT_TRUE(open_with_hole(10));
}

TEST_F(BadSectors, a_rescue_salvages_the_batches_around_an_unreadable_sector) {
  ASSERT_TRUE(stage.open());
  for (int i = 0; i < 40; ++i) {
    const metadata::Record record{protocol::NoOpRecord{}, 0};
    auto batches = metadata::encode_batches({&record, 1}, Offset(0), Epoch(0), 1);
    ASSERT_TRUE(stage.append(std::move(batches.at(0).bytes)));
  }
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  restart();
  const std::string segment = testing::damaged::files_of(stage, ".log").at(0);
  stage.machine().corrupt_sectors(segment, 512, 513, SectorFault::unreadable);
  const auto salvaged = stage.run(salvage_metadata(stage.environment(), folder)).value();
  EXPECT_EQ(salvaged.end, Offset(40));
  EXPECT_GT(salvaged.damaged_places, 0U);
}

TEST_F(BadSectors, a_repair_that_lowers_the_high_watermark_marks_the_loss_D15) {
  const Offset committed = fill_and_close() + 5;
  write_high_watermark(committed);
  repair();
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->damage().loss(), committed);
}

TEST_F(BadSectors, a_repair_replaces_every_unreadable_file_that_holds_no_records) {
  const Offset end = fill_and_close();
  write_high_watermark(end);
  std::vector<std::string> files = {high_watermarks};
  for (const char* kind :
       {".index", ".timeindex", ".txnindex", ".snapshot", "leader-epoch-checkpoint"}) {
    std::ranges::copy(testing::damaged::files_of(stage, kind), std::back_inserter(files));
  }
  for (const std::string& file : files) {
    stage.machine().corrupt_sectors(file, 0, 1, SectorFault::unreadable);
  }
  repair();
  EXPECT_FALSE(verify().damaged());
  EXPECT_EQ(verify().log_end, end);
  EXPECT_FALSE(stage.machine().content(high_watermarks));
}

TEST_F(BadSectors, a_repair_keeps_the_batches_around_an_unreadable_sector_of_a_segment) {
  const Offset end = fill_and_close();
  const std::string segment = testing::damaged::files_of(stage, ".log").at(1);
  const std::uint64_t batches = verify().batches;
  stage.machine().corrupt_sectors(segment, 512, 513, SectorFault::unreadable);
  EXPECT_EQ(replace_unreadable(RepairMode::only_say).value().size(), 1U);
  EXPECT_TRUE(verify().unreadable) << "a dry run changes nothing";
  EXPECT_EQ(replace_unreadable().value().size(), 1U);
  EXPECT_TRUE(stage.machine().has_unreadable_sector(segment + ".damaged"));
  EXPECT_GE(verify().batches, batches - 4);
  repair();
  ASSERT_TRUE(stage.open());
  EXPECT_EQ(stage.log()->log_end(), end);
  EXPECT_TRUE(stage.log()->damage().loss());
}

TEST_F(BadSectors, an_interrupted_replacement_of_an_unreadable_segment_is_completed) {
  fill_and_close();
  const std::string segment = testing::damaged::files_of(stage, ".log").at(1);
  stage.machine().corrupt_sectors(segment, 512, 513, SectorFault::unreadable);
  const Bytes readable = stage.machine().content(segment).value();
  const world::DiskSnapshot before = stage.machine().snapshot();
  for (int failing = 0;; ++failing) {
    stage.machine().restore(before, [](const std::string&) { return true; });
    int changes = 0;
    stage.machine().faults().fails = [&](std::string_view operation, const std::string&) {
      return (operation == "rename" || operation == "sync") && changes++ == failing;
    };
    const bool is_complete = replace_unreadable().has_value();
    stage.machine().faults() = {};
    stage.crash();
    stage.boot();
    ASSERT_TRUE(replace_unreadable()) << failing;
    ASSERT_EQ(stage.machine().content(segment), readable) << failing;
    ASSERT_FALSE(stage.machine().has_unreadable_sector(segment)) << failing;
    if (is_complete) break;
  }
}

TEST(NewDirectory, is_not_formatted_unless_its_parent_can_be_synced) {
  for (const std::string failing : {"/", "/data"}) {
    testing::Directories node({"/data/new"});
    node.metadata_path = "/data/new";
    node.stage.machine().faults().fails = [&](std::string_view operation, const std::string& path) {
      return operation == "sync" && path == failing;
    };
    // The root gets no new entry, and may be read-only.
    EXPECT_EQ(node.start().has_value(), failing == "/");
    node.kill();
  }
}

}  // namespace cairn::storage::bad_sectors_test
