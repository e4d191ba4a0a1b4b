// SPDX-License-Identifier: Apache-2.0
// What `cairn log verify` reports for content that no checksum rejects, and what it only notes.
#include <gmock/gmock.h>

#include <cairn/base/crc32c.hpp>
#include <cairn/log/missing_segments.hpp>
#include <cairn/storage/verify.hpp>

#include "corruption_stage.hpp"
#include "damaged_log.hpp"

namespace cairn::storage::testing::verify_findings_test {

using log::FileKind;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class VerifyFindings : public ::testing::Test, protected CorruptibleLog {
 protected:
  void SetUp() override {
    fill();
    ASSERT_TRUE(stage.run(log().close()));
    stage.kill();
    stage.boot();
  }
  std::vector<std::string> found(Severity severity) {
    const auto report = stage.run(verify_partition(stage.environment(), damaged::folder)).value();
    std::vector<std::string> texts;
    for (const Finding& finding : report.findings) {
      if (finding.severity == severity) texts.push_back(finding.what);
    }
    return texts;
  }
  /// Changes a byte of the first batch before its checksum is computed, as a faulty client would.
  void write_first_batch_with(std::size_t position, std::byte value) {
    Bytes content = batch(0);
    content[position] = value;
    store_big_endian(content.data() + record::layout::crc,
                     crc32c(BytesView(content).subspan(record::layout::attributes)));
    append(content, batches(1, 4));
    stage.machine().damage(file_of(0), content);
  }
};

TEST_F(VerifyFindings, a_batch_with_fewer_records_than_it_declares_is_corrupt) {
  write_first_batch_with(record::batch_header_size - 1, std::byte{3});
  EXPECT_THAT(found(Severity::damage), ElementsAre(HasSubstr("a batch cannot be decoded")));
}

TEST_F(VerifyFindings, a_batch_whose_records_repeat_an_offset_is_corrupt) {
  constexpr std::size_t first_offset_delta = record::batch_header_size + 4;
  write_first_batch_with(first_offset_delta, std::byte{2});  // 1 as a varint, like the second one
  EXPECT_THAT(found(Severity::damage), ElementsAre(HasSubstr("inside a batch are out of order")));
}

TEST_F(VerifyFindings, an_abort_that_ends_behind_its_segment_is_corrupt) {
  const log::AbortedTransaction entries[] = {{ProducerId(5), Offset(2), Offset(9), Offset(10)}};
  damaged::overwrite(stage, file_of(0, FileKind::transaction_index),
                     log::encode_transaction_index(entries));
  EXPECT_THAT(found(Severity::damage), ElementsAre(HasSubstr("ends at offset 9, outside")));
}

TEST_F(VerifyFindings, an_index_of_an_interrupted_roll_is_only_noted) {
  damaged::overwrite(stage, file_of(12, FileKind::offset_index), {});
  EXPECT_THAT(found(Severity::damage), IsEmpty());
  EXPECT_THAT(found(Severity::note), ElementsAre(HasSubstr("its indexes remain")));
}

TEST_F(VerifyFindings, a_gap_of_a_compacted_log_is_a_loss_only_if_its_list_had_records_there) {
  for (const FileKind kind : {FileKind::segment, FileKind::offset_index, FileKind::time_index}) {
    stage.machine().damage(file_of(4, kind), std::nullopt);
  }
  damaged::overwrite(stage, "/data/cleaner-offset-checkpoint", to_bytes("0\n1\ntopic 0 16\n"));
  const auto list = [this](std::int64_t clean_point, std::uint64_t lost_size) {
    const log::SegmentList closed{Offset(clean_point),
                                  {{Offset(0), 4 * batch_size()}, {Offset(8), lost_size}}};
    damaged::overwrite(stage, damaged::folder + "/cairn-segments",
                       log::encode_segment_list(closed));
  };
  list(16, 100);
  EXPECT_THAT(found(Severity::damage), ElementsAre(HasSubstr("offsets 8 to 15 are missing")));
  list(16, 0);
  EXPECT_THAT(found(Severity::damage), IsEmpty());
  list(8, 100);
  EXPECT_THAT(found(Severity::damage), IsEmpty()) << "another cleaner has run since";
}

TEST_F(VerifyFindings, a_segment_list_that_cannot_be_used_is_reported) {
  const std::string list = damaged::folder + "/cairn-segments";
  damaged::overwrite(stage, list, to_bytes("garbage"));
  EXPECT_THAT(found(Severity::damage), IsEmpty());
  EXPECT_THAT(found(Severity::note), ElementsAre(HasSubstr("a lost segment cannot be told")));
  stage.machine().faults().fails = [list](std::string_view operation, const std::string& path) {
    return operation == "read" && path == list;
  };
  EXPECT_THAT(found(Severity::damage), ElementsAre("the simulated disk failed"));
}

TEST_F(VerifyFindings, missing_leader_epochs_are_reported_as_no_loss_of_records) {
  stage.machine().damage(damaged::folder + "/leader-epoch-checkpoint", std::nullopt);
  const auto report = stage.run(verify_partition(stage.environment(), damaged::folder)).value();
  EXPECT_TRUE(report.losses.empty() && !report.incomplete);
  EXPECT_EQ(report.records, 24U);
}

TEST(VerifyAfterCrash, calls_no_log_corrupt_for_an_abort_that_was_only_in_memory) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.append(damaged::in_transaction(0, 0)));
  ASSERT_TRUE(stage.append(record::build_marker_batch({record::ControlType::abort, 1},
                                                      ProducerId(50), ProducerEpoch(0), 1),
                           Epoch(0), record::Origin::coordinator));
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  stage.kill();
  stage.boot();
  EXPECT_FALSE(stage.run(verify_partition(stage.environment(), damaged::folder))->damaged());
}

TEST(VerifyOfKafkasFiles, accepts_an_empty_leader_epoch_checkpoint_without_records) {
  Stage stage;
  ASSERT_TRUE(stage.open());
  ASSERT_TRUE(stage.run(stage.log()->close()));
  damaged::overwrite(stage, damaged::folder + "/leader-epoch-checkpoint", {});
  EXPECT_FALSE(stage.run(verify_partition(stage.environment(), damaged::folder))->damaged());
}

}  // namespace cairn::storage::testing::verify_findings_test
