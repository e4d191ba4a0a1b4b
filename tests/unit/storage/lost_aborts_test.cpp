// SPDX-License-Identifier: Apache-2.0
// Aborted records stay aborted, and committed ones committed, after a disk has damaged the files
// that tell them apart (I8).
#include <cairn/storage/log_patch.hpp>
#include <cairn/storage/log_verification.hpp>
#include <cairn/storage/unindexed_aborts.hpp>

#include "damaged_log.hpp"

namespace cairn::storage::lost_aborts_test {

using log::FileKind;
using record::ControlType;
using Markers = std::vector<std::int64_t>;

class LostAborts : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(stage.open()); }

  void write() { ASSERT_TRUE(stage.append(testing::damaged::in_transaction(0, sequence_++))); }
  void pad() { ASSERT_TRUE(stage.append(testing::make_batch({.value_size = 600}))); }
  void end(ControlType type) {
    ASSERT_TRUE(
        stage.append(record::build_marker_batch({type, 1}, ProducerId(50), ProducerEpoch(0), 1),
                     Epoch(0), record::Origin::coordinator));
  }
  void roll() { ASSERT_TRUE(stage.run(stage.log()->roll())); }
  void flush_and_kill() {
    ASSERT_TRUE(stage.run(stage.log()->flush()));
    recovery_point_ = stage.log()->flushed();
    stage.kill();
    stage.boot();
  }
  void recover(bool is_only_copy) {
    OpenLog request = stage.request();
    request.recovery_point = recovery_point_;
    request.only_copy = is_only_copy;
    stage.log() =
        stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
  }
  static std::string file(std::int64_t base, FileKind kind) {
    return testing::damaged::folder + "/" + log::file_name(Offset(base), kind);
  }
  void cut(const std::string& path, std::size_t size) {
    Bytes content = stage.machine().content(path).value();
    content.resize(size);
    stage.machine().damage(path, content);
  }
  /// The markers' offsets in the list that a read_committed fetch gets.
  Markers aborts_at(std::int64_t offset) {
    const LogSlice slice = stage.read(Offset(offset)).value();
    const auto aborted = stage.run(aborted_in_slice(*stage.log(), Offset(offset), slice)).value();
    Markers markers;
    for (const log::AbortedTransaction& one : aborted) markers.push_back(one.last_offset.value());
    return markers;
  }
  void write_two_aborts() {
    for (const ControlType type : {ControlType::abort, ControlType::commit, ControlType::abort}) {
      write();
      end(type);
    }
    roll();
    flush_and_kill();
  }
  /// Offset 2 is aborted by a marker in the second of three segments.
  void abort_in_the_next_segment() {
    write();
    end(ControlType::commit);
    write();
    roll();
    end(ControlType::abort);
    roll();
    write();
    end(ControlType::commit);
    flush_and_kill();
  }
  /// The transaction at offset 3 spans a roll, whose producer snapshot is lost. Batch 2 is corrupt.
  void abort_behind_corruption() {
    write();
    end(ControlType::commit);
    pad();
    write();
    roll();
    end(ControlType::abort);
    flush_and_kill();
    stage.machine().damage(file(4, FileKind::producer_snapshot), std::nullopt);
    stage.machine().flip_bit(file(0, FileKind::segment), first_transaction_size() + 8, 6);
  }
  static std::size_t first_transaction_size() {
    return testing::damaged::in_transaction(0, 0).size() +
           record::build_marker_batch({}, ProducerId(50), ProducerEpoch(0), 1).size();
  }

  testing::Stage stage;

 private:
  std::int32_t sequence_ = 0;
  Offset recovery_point_;
};

TEST_F(LostAborts, a_read_restores_a_missing_transaction_index) {
  write_two_aborts();
  stage.machine().damage(file(0, FileKind::transaction_index), std::nullopt);
  recover(false);
  EXPECT_EQ(aborts_at(0), (Markers{1, 5}));
  EXPECT_EQ(stage.run(stage.log()->aborted_transactions(Offset(4), Offset(5))).value().size(), 1U)
      << "a read that ends before the marker";
}

TEST_F(LostAborts, a_read_restores_a_transaction_index_that_has_lost_its_last_entry) {
  write_two_aborts();
  cut(file(0, FileKind::transaction_index), log::AbortedTransaction::encoded_size);
  recover(false);
  EXPECT_EQ(aborts_at(0), (Markers{1, 5}));
}

TEST_F(LostAborts, a_lost_entry_is_restored_for_a_read_that_does_not_reach_the_marker) {
  write();
  end(ControlType::abort);
  write();
  roll();
  end(ControlType::abort);
  roll();
  flush_and_kill();
  stage.machine().damage(file(3, FileKind::transaction_index), std::nullopt);
  for (int start = 0; start < 2; ++start) {
    recover(false);
    roll();
    flush_and_kill();
  }
  recover(false);
  EXPECT_EQ(aborts_at(2), Markers{3});
}

TEST_F(LostAborts, a_truncated_index_is_restored_before_any_batch_is_read) {
  write_two_aborts();
  cut(file(0, FileKind::transaction_index), log::AbortedTransaction::encoded_size);
  recover(false);
  EXPECT_EQ(stage.run(stage.log()->aborted_transactions(Offset(4), Offset(5))).value().size(), 1U);
}

TEST_F(LostAborts, a_read_restores_an_index_whose_checksum_was_never_recorded) {
  write_two_aborts();
  stage.machine().damage(testing::damaged::folder + "/cairn-txnindex-sums", std::nullopt);
  stage.machine().damage(file(0, FileKind::transaction_index), std::nullopt);
  recover(false);
  EXPECT_EQ(aborts_at(0), (Markers{1, 5}));
}

TEST_F(LostAborts, the_index_of_a_lost_segment_still_aborts_the_records_before_it) {
  abort_in_the_next_segment();
  stage.machine().damage(file(3, FileKind::segment), std::nullopt);
  for (const bool is_only_copy : {true, true, false}) {
    recover(is_only_copy);
    EXPECT_EQ(aborts_at(2), Markers{3});
    EXPECT_EQ(aborts_at(4), Markers{});
    flush_and_kill();
  }
}

TEST_F(LostAborts, a_replica_knows_at_its_start_that_an_inner_segment_is_lost) {
  abort_in_the_next_segment();
  stage.machine().damage(file(3, FileKind::segment), std::nullopt);
  recover(false);
  EXPECT_EQ(stage.log()->damage().first_corrupt(), Offset(3));
}

TEST_F(LostAborts, a_transaction_is_not_served_if_its_marker_and_its_entry_are_lost) {
  abort_in_the_next_segment();
  for (const FileKind kind : {FileKind::segment, FileKind::offset_index, FileKind::time_index,
                              FileKind::transaction_index}) {
    stage.machine().damage(file(3, kind), std::nullopt);
  }
  const auto aborted = [this](int from, int to) {
    return code_of(stage.run(stage.log()->aborted_transactions(Offset(from), Offset(to))));
  };
  for (int start = 0; start < 2; ++start) {
    recover(true);
    EXPECT_EQ(aborted(0, 3), ErrorCode::corrupt_message);
    EXPECT_EQ(aborted(0, 2), ErrorCode::none);
    EXPECT_EQ(aborted(4, 6), ErrorCode::none);
    flush_and_kill();
  }
}

TEST_F(LostAborts, no_flipped_bit_of_an_index_changes_the_aborted_transactions) {
  write();
  end(ControlType::commit);
  write();
  write();
  end(ControlType::abort);
  roll();
  flush_and_kill();
  const std::string index = file(0, FileKind::transaction_index);
  const Bytes intact = stage.machine().content(index).value();
  const auto expected = log::decode_transaction_index(intact, Offset(0)).value();
  for (std::size_t bit = 0; bit < 8 * intact.size(); ++bit) {
    stage.machine().damage(index, intact);
    stage.machine().flip_bit(index, bit / 8, static_cast<int>(bit % 8));
    recover(false);
    const auto found = stage.run(stage.log()->aborted_transactions(Offset(0), Offset(5))).value();
    ASSERT_EQ(log::encode_transaction_index(found), log::encode_transaction_index(expected)) << bit;
    flush_and_kill();
  }
}

TEST_F(LostAborts, an_entry_does_not_outlive_the_lost_end_of_a_cleanly_closed_log) {
  write();
  end(ControlType::commit);
  write();
  end(ControlType::abort);
  ASSERT_TRUE(stage.run(stage.log()->close()));
  stage.log().reset();
  cut(file(0, FileKind::segment), first_transaction_size());
  ASSERT_TRUE(stage.open(Offset(4), Offset(0), true));
  for (int count = 0; count < 2; ++count) {
    const Bytes marker =
        record::build_marker_batch({ControlType::commit, 1}, ProducerId(50), ProducerEpoch(0), 1);
    ASSERT_TRUE(stage.append(marker, Epoch(0), record::Origin::coordinator));
  }
  ASSERT_TRUE(stage.run(stage.log()->close()));
  EXPECT_EQ(stage.machine().content(file(0, FileKind::transaction_index)), Bytes());
}

TEST_F(LostAborts, an_only_copy_reports_a_lost_segment_as_a_loss) {
  abort_in_the_next_segment();
  stage.machine().damage(file(0, FileKind::segment), std::nullopt);
  recover(true);
  EXPECT_TRUE(stage.log()->damage().loss());
}

TEST_F(LostAborts, an_only_copy_restores_a_corrupt_last_marker_from_its_index) {
  write();
  end(ControlType::abort);
  ASSERT_TRUE(stage.run(stage.log()->close()));
  stage.log().reset();
  stage.machine().flip_bit(file(0, FileKind::segment), first_transaction_size() - 1, 0);
  OpenLog request = stage.request();
  request.recovery_point = Offset(2);
  request.clean_shutdown = request.only_copy = true;
  stage.log() = stage.run(PartitionLog::open(stage.environment(), stage.health(), request)).value();
  write();
  end(ControlType::commit);
  EXPECT_EQ(aborts_at(0), Markers{1});
}

TEST_F(LostAborts, a_patch_corrects_the_transactions_that_a_truncation_rebuilt_without_a_marker) {
  write();
  end(ControlType::commit);
  pad();
  pad();
  ASSERT_TRUE(stage.run(stage.log()->flush()));
  const Bytes intact = to_bytes(stage.read(Offset(1)).value().records.view());
  stage.machine().flip_bit(file(0, FileKind::segment), first_transaction_size() - 1, 0);
  ASSERT_TRUE(stage.run(stage.log()->truncate_to(Offset(3))));
  write();
  end(ControlType::abort);
  ASSERT_TRUE(stage.run(verify_batches(*stage.log(), Offset(0), 1 << 20)));
  PartitionLog::Patch patch(*stage.log(), stage.log()->damage().range_at(Offset(1)).value());
  ASSERT_TRUE(stage.run(patch.add(intact)));
  ASSERT_TRUE(stage.run(patch.apply()));
  const auto aborted = stage.run(stage.log()->aborted_transactions(Offset(0), Offset(5))).value();
  ASSERT_EQ(aborted.size(), 1U);
  EXPECT_EQ(aborted.front().first_offset, Offset(3));
}

TEST_F(LostAborts, a_stale_shutdown_marker_hides_no_abort_behind_the_recovery_point) {
  write();
  end(ControlType::commit);
  stage.reopen();
  write();
  end(ControlType::abort);
  flush_and_kill();
  ASSERT_TRUE(stage.open(Offset(2), Offset(0), true));
  EXPECT_EQ(stage.run(stage.log()->aborted_transactions(Offset(2), Offset(3))).value().size(), 1U);
}

TEST_F(LostAborts, an_intact_index_is_not_rebuilt_for_a_marker_without_records) {
  write();
  end(ControlType::abort);
  end(ControlType::abort);
  const testing::damaged::Errors warnings(logging::Level::warn);
  EXPECT_EQ(aborts_at(0), Markers{1});
  EXPECT_EQ(warnings.text(), "");
}

TEST_F(LostAborts, an_entry_outlives_its_marker_and_hides_no_later_transaction) {
  write();
  end(ControlType::abort);
  roll();
  write();
  end(ControlType::commit);
  flush_and_kill();
  cut(file(0, FileKind::segment), testing::damaged::in_transaction(0, 0).size());
  recover(true);
  EXPECT_EQ(aborts_at(0), Markers{1});
  EXPECT_EQ(aborts_at(1), Markers{}) << "the read continues with the committed transaction";
}

TEST_F(LostAborts, an_only_copy_finds_the_transactions_behind_a_corrupt_batch) {
  abort_behind_corruption();
  recover(true);
  EXPECT_EQ(stage.log()->log_end(), Offset(5));
  EXPECT_EQ(aborts_at(3), Markers{4});
}

TEST_F(LostAborts, a_replica_fetches_corrupt_batches_again_if_its_transactions_depend_on_them) {
  abort_behind_corruption();
  recover(false);
  EXPECT_EQ(stage.log()->log_end(), Offset(2));
  EXPECT_TRUE(stage.log()->damage().loss());
}

}  // namespace cairn::storage::lost_aborts_test
