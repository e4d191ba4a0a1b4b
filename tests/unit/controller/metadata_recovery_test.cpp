// SPDX-License-Identifier: Apache-2.0
#include <map>

#include <gtest/gtest.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/record/batch.hpp>

#include "src/controller/metadata_log.hpp"
#include "stage.hpp"

namespace cairn::controller {
namespace metadata_recovery_test {

using testing::Stage;

constexpr std::string_view folder = "/data/__cluster_metadata-0";
constexpr std::string_view segment = "00000000000000000000.log";

std::string path_of(std::string_view name) { return fmt::format("{}/{}", folder, name); }

/// The stage's node is the only voter, so any other identity has other voters.
Membership other_controller() { return {{BrokerId(3), Uuid{1, 3}}, {}, true}; }
Membership other_broker() { return {{BrokerId(3), Uuid{1, 3}}, {}, false}; }

class CorruptMetadata : public ::testing::Test {
 protected:
  void SetUp() override {
    config_.segment_bytes = 1 << 20;
    stage_.serve();
    for (int i = 0; i < 10; ++i) ASSERT_EQ(stage_.create(fmt::format("t{}", i)), ErrorCode::none);
    image_ = stage_.controller().image();
    stage_.kill();
  }

  /// Opens the log as a new process would.
  Result<LoadedMetadata> open(Membership who) {
    log_.reset();
    environment_.reset();
    stage_.crash();
    environment_.emplace(stage_.disk(), stage_.controller().shard().clock(), Random(++opened_));
    log_.emplace(*environment_, health_, "/data", config_);
    return stage_.run(log_->open(std::nullopt, std::move(who)));
  }
  Bytes content(const std::string& path) {
    return stage_.world().machine("node").content(path).value_or(Bytes{});
  }
  Bytes flip(std::string_view name, std::size_t position) {
    Bytes bytes = content(path_of(name));
    bytes.at(position) ^= std::byte{0x10};
    stage_.world().machine("node").damage(path_of(name), bytes);
    return bytes;
  }
  Bytes flip(std::string_view name) { return flip(name, content(path_of(name)).size() / 2); }
  Bytes kept(std::string_view name) {
    const auto entries = stage_.run(stage_.disk().list("/data"));
    for (const runtime::DirectoryEntry& entry : *entries) {
      if (entry.name.ends_with("-stray"))
        return content(fmt::format("/data/{}/{}", entry.name, name));
    }
    return {};
  }

  Stage stage_;
  std::shared_ptr<const metadata::Image> image_;
  config::MetadataLogConfig config_{};
  storage::DirectoryHealth health_{"/data"};
  std::uint64_t opened_ = 0;
  std::optional<storage::Environment> environment_;
  std::optional<MetadataLog> log_;
};

TEST_F(CorruptMetadata, of_a_controller_is_kept_and_the_loss_survives_a_power_failure) {
  const Bytes corrupt = flip(segment);
  for (int start = 0; start < 2; ++start) {
    const auto loaded = open(other_controller());
    ASSERT_TRUE(loaded) << loaded.error().why;
    EXPECT_TRUE(log_->recovery().is_recovering());
    EXPECT_EQ(loaded->startup.log_end, Offset(0));
    EXPECT_GT(loaded->startup.election.epoch, Epoch(0)) << "a valid quorum-state stays";
    EXPECT_EQ(loaded->startup.voters.back().second.size(), 1u);
    EXPECT_EQ(kept(segment), corrupt);
  }
  ASSERT_TRUE(stage_.run(log_->recovery().end()));
  ASSERT_TRUE(open(other_controller()));
  EXPECT_FALSE(log_->recovery().is_recovering());
}

TEST_F(CorruptMetadata, in_the_epoch_of_the_last_batch_wins_no_election) {
  const Bytes intact = content(path_of(segment));
  std::size_t last = 0;
  for (record::BatchIterator all(intact); const auto batch = all.next();)
    last = all.position() - batch->size();
  const Bytes corrupt = flip(segment, last + record::layout::leader_epoch + 3);
  const auto loaded = open(other_controller());
  ASSERT_TRUE(loaded) << loaded.error().why;
  EXPECT_TRUE(log_->recovery().is_recovering());
  EXPECT_FALSE(loaded->startup.epochs.latest());
  EXPECT_EQ(kept(segment), corrupt);
}

TEST_F(CorruptMetadata, of_a_broker_is_kept_and_fetched_again) {
  const Bytes corrupt = flip(segment);
  ASSERT_TRUE(open(other_broker()));
  EXPECT_FALSE(log_->recovery().is_recovering());
  EXPECT_EQ(log_->log_end(), Offset(0));
  EXPECT_EQ(kept(segment), corrupt);
}

TEST_F(CorruptMetadata, in_quorum_state_suspends_the_vote_and_keeps_the_log) {
  const Bytes corrupt = flip("quorum-state", 0);
  ASSERT_TRUE(open(other_controller()));
  EXPECT_TRUE(log_->recovery().is_recovering());
  EXPECT_GT(log_->log_end(), image_->offset);
  EXPECT_EQ(kept("quorum-state"), corrupt);
}

TEST_F(CorruptMetadata, in_the_epoch_of_quorum_state_does_not_lock_a_broker_out) {
  const raft::ElectionState raised{.epoch = Epoch(9), .leader = BrokerId(1), .voted = {}};
  stage_.world().machine("node").damage(path_of("quorum-state"),
                                        to_bytes(raft::encode_quorum_state(raised, 1, {})));
  EXPECT_EQ(open(other_broker()).value().startup.election.epoch, Epoch(0));
  EXPECT_EQ(open(other_controller()).value().startup.election.epoch, Epoch(9));
}

TEST_F(CorruptMetadata, in_quorum_state_stops_the_only_voter) {
  const Bytes corrupt = flip("quorum-state", 0);
  EXPECT_FALSE(stage_.run(stage_.controller().start()));
  EXPECT_TRUE(stage_.controller().refusal().starts_with(path_of("quorum-state")));
  EXPECT_EQ(content(path_of("quorum-state")), corrupt);
}

TEST_F(CorruptMetadata, is_not_served_from_the_log_and_the_next_start_recovers) {
  ASSERT_TRUE(open(other_controller()));
  ASSERT_TRUE(stage_.run(log_->read_raw(Offset(0), 1 << 20)));
  const std::size_t position = flip(segment).size() / 2;
  // A read returns the valid batches before the corrupt one, and the next read fails.
  const auto valid = stage_.run(log_->read_raw(Offset(0), 1 << 20));
  ASSERT_TRUE(valid);
  EXPECT_LE(valid->view().size(), position);
  Offset next(0);
  record::BatchIterator batches(valid->view());
  while (const auto batch = batches.next()) next = batch->next_offset();
  EXPECT_EQ(code_of(stage_.run(log_->read_raw(next, 1 << 20))), ErrorCode::corrupt_message);
  flip(segment);  // so only the marker tells of it
  ASSERT_TRUE(open(other_controller()));
  EXPECT_TRUE(log_->recovery().is_recovering());
}

TEST_F(CorruptMetadata, is_not_served_with_an_epoch_that_no_checksum_covers) {
  constexpr std::size_t last_byte_of_epoch = 15;
  ASSERT_TRUE(open(other_controller()));
  flip(segment, last_byte_of_epoch);
  EXPECT_EQ(code_of(stage_.run(log_->read_raw(Offset(0), 1))), ErrorCode::corrupt_message);
}

TEST_F(CorruptMetadata, is_not_served_from_a_snapshot) {
  ASSERT_TRUE(open(other_controller()));
  const auto id = stage_.run(log_->write_snapshot(image_, {}, 0));
  ASSERT_TRUE(id);
  ASSERT_TRUE(stage_.run(log_->read_part(*id, 0, 100)));
  flip(log::snapshot_file_name(*id));
  EXPECT_EQ(code_of(stage_.run(log_->read_part(*id, 0, 100))), ErrorCode::corrupt_message);
}

using Backup = std::map<std::string, Bytes>;

Backup back_up(Stage& stage) {
  Backup files;
  const auto entries = stage.run(stage.disk().list(std::string(folder)));
  for (const runtime::DirectoryEntry& entry : *entries) {
    files[path_of(entry.name)] = *stage.world().machine("node").content(path_of(entry.name));
  }
  return files;
}

void restore(Stage& stage, const Backup& files) {
  runtime::Disk& disk = stage.disk();
  ASSERT_TRUE(stage.run(disk.remove_all(std::string(folder))));
  ASSERT_TRUE(stage.run(disk.create_directory(std::string(folder))));
  for (const auto& [path, bytes] : files) {
    ASSERT_TRUE(stage.run(runtime::write_file(disk, path, bytes, runtime::Durability::synced)));
  }
}

void expect_refusal(Stage& stage, std::string_view evidence) {
  EXPECT_FALSE(stage.run(stage.controller().start()));
  const std::string& refusal = stage.controller().refusal();
  EXPECT_NE(refusal.find(evidence), std::string::npos) << refusal;
  EXPECT_NE(refusal.find("cairn log rescue "), std::string::npos) << refusal;
}

TEST(RestoredMetadata, is_refused_if_producer_ids_were_allocated_after_the_backup) {
  Stage stage;
  stage.serve();
  const Backup backup = back_up(stage);
  const metadata::Broker& broker = *stage.image().broker(BrokerId(1));
  const protocol::AllocateProducerIdsRequest request{.broker_id = 1,
                                                     .broker_epoch = broker.epoch.value()};
  ASSERT_EQ(stage.run(stage.controller().allocate_producer_ids(request)).error_code,
            ErrorCode::none);
  stage.crash();
  stage.serve();  // the log that belongs to the mark is accepted
  stage.kill();
  restore(stage, backup);
  expect_refusal(stage, "/data/cairn-metadata-offset");
}

TEST(RestoredMetadata, is_refused_if_the_broker_registered_after_the_backup) {
  Stage stage;
  stage.serve();
  const Backup backup = back_up(stage);
  stage.kill();
  stage.serve();
  const Bytes marker = log::encode_clean_marker(stage.image().broker(BrokerId(1))->epoch);
  ASSERT_TRUE(stage.run(runtime::replace_file(stage.disk(), "/data/.kafka_cleanshutdown", marker)));
  stage.kill();
  stage.serve();
  stage.kill();
  restore(stage, backup);
  expect_refusal(stage, "/data/.kafka_cleanshutdown");
}

}  // namespace metadata_recovery_test
}  // namespace cairn::controller
