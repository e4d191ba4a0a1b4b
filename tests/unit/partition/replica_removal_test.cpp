// SPDX-License-Identifier: Apache-2.0
// A running broker deletes a replica, or its records, only as the metadata orders it.
#include "src/partition/replica_removal.hpp"

#include <cairn/log/names.hpp>
#include <cairn/runtime/disk.hpp>

#include "../storage/damaged_log.hpp"
#include "table_stage.hpp"

namespace cairn::partition::replica_removal_test {

using namespace std::chrono_literals;

class ReplicaRemoval : public ::testing::Test {
 protected:
  void SetUp() override {
    node.metadata().image.offset = Offset(99);
    node.create_topic("deleted");
    node.create_topic("moved");
    node.start();
    ASSERT_EQ(node.append("deleted"), 0);
    ASSERT_EQ(node.append("moved"), 0);
  }

  /// Applies an image without either replica, while the metadata log begins at `base`.
  void remove_both(Offset base) {
    runtime::Disk& disk = node.stage().process().disk();
    const std::string folder = "/a/" + std::string(log::metadata_log_directory);
    ASSERT_TRUE(node.stage().run(disk.create_directory(folder)));
    const std::string segment = folder + "/" + log::file_name(base, log::FileKind::segment);
    ASSERT_TRUE(
        node.stage().run(runtime::write_file(disk, segment, Bytes(), runtime::Durability::synced)));
    node.delete_topic("deleted");
    move_away();
    node.metadata().image.offset = Offset(200);
    node.apply();
    node.stage().world().run_for(5min);
    EXPECT_EQ(node.table().size(), 0U);
  }

  /// Gives the partition to broker 2, in a new leader epoch.
  void move_away() {
    protocol::PartitionChangeRecord change;
    change.topic_id = node.id_of("moved");
    change.partition_id = 0;
    change.leader = 2;
    change.replicas = change.isr = std::vector<std::int32_t>{2};
    change.directories = std::vector<Uuid>{Uuid{9, 1002}};
    node.metadata().apply_all({{std::move(change), 2}});
  }

  void set(const std::string& key, const std::string& value) {
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(metadata::ResourceType::topic);
    record.resource_name = "moved";
    record.name = key;
    record.value = value;
    node.metadata().apply_all({{std::move(record), 0}});
    node.apply();
  }

  /// The topic's segments that hold records.
  std::vector<std::string> segments_of(const std::string& topic) {
    std::vector<std::string> files = node.stage().machine().files_below("/a/" + topic);
    std::erase_if(files, [this](const std::string& file) {
      return !file.ends_with(".log") || node.stage().machine().content(file)->empty();
    });
    return files;
  }

  testing::TableStage node;
};

TEST_F(ReplicaRemoval, deletes_the_replicas_that_metadata_records_remove) {
  remove_both(Offset(100));
  EXPECT_EQ(node.table().image_origin(), ImageOrigin::records);
  EXPECT_TRUE(segments_of("deleted").empty());
  EXPECT_TRUE(segments_of("moved").empty());
}

TEST_F(ReplicaRemoval, keeps_the_replicas_that_only_a_snapshot_lacks_X2) {
  remove_both(Offset(101));
  EXPECT_EQ(node.table().image_origin(), ImageOrigin::snapshot);
  for (const char* topic : {"deleted", "moved"}) {
    const std::vector<std::string> kept = segments_of(topic);
    ASSERT_EQ(kept.size(), 1U) << topic;
    EXPECT_TRUE(kept.front().contains("-stray/")) << kept.front();
  }
}

TEST_F(ReplicaRemoval, keeps_a_replica_that_has_missed_an_election_K4) {
  move_away();
  remove_both(Offset(100));
  ASSERT_EQ(segments_of("moved").size(), 1U);
  EXPECT_TRUE(segments_of("moved").front().contains("-stray/"));
}

TEST_F(ReplicaRemoval, keeps_a_replica_that_no_new_copy_replaces_STRAY3) {
  const BrokerId self(1), settled(2), added(3);
  const auto is_deleted = [&](std::vector<BrokerId> adding, std::vector<BrokerId> isr) {
    metadata::Partition before;
    before.replicas = {self, settled, added};
    before.adding_replicas = std::move(adding);
    metadata::Partition after;
    after.replicas = after.isr = std::move(isr);
    after.leader_epoch = Epoch(1);
    return removal_of_replica(self, &before, after, Epoch(0), ImageOrigin::records) ==
           storage::Removal::reassigned;
  };
  EXPECT_TRUE(is_deleted({added}, {settled, added}));
  EXPECT_FALSE(is_deleted({}, {settled, added})) << "a lower replication factor";
  EXPECT_FALSE(is_deleted({self, added}, {settled})) << "a cancellation";
  EXPECT_FALSE(is_deleted({self}, {settled, BrokerId(4)})) << "a cancellation, and another move";
}

TEST_F(ReplicaRemoval, keeps_a_moved_replica_with_saved_records_K3) {
  const std::string saved = segments_of("moved").front() + ".damaged-at-0";
  ASSERT_TRUE(node.stage().run(runtime::write_file(node.stage().process().disk(), saved, Bytes(9),
                                                   runtime::Durability::synced)));
  remove_both(Offset(100));
  ASSERT_EQ(segments_of("moved").size(), 1U);
  EXPECT_TRUE(segments_of("moved").front().contains("-stray/"));
}

TEST_F(ReplicaRemoval, applies_a_longer_retention_to_a_withheld_replica_X6) {
  const auto log = node.table().directories().find({node.id_of("moved"), PartitionIndex(0)});
  set("remote.storage.enable", "true");
  ASSERT_EQ(node.find("moved"), nullptr);
  set("retention.ms", "-1");
  EXPECT_EQ(log->options().retention.retention_ms, -1);
}

TEST_F(ReplicaRemoval, takes_no_other_file_for_a_segment_that_has_the_removal) {
  runtime::Disk& disk = node.stage().process().disk();
  const std::string folder = "/a/" + std::string(log::metadata_log_directory);
  ASSERT_TRUE(node.stage().run(disk.create_directory(folder)));
  const std::string deleted = folder + "/00000000000000000000.log.deleted";
  ASSERT_TRUE(
      node.stage().run(runtime::write_file(disk, deleted, Bytes(), runtime::Durability::synced)));
  remove_both(Offset(101));
  EXPECT_EQ(segments_of("deleted").size(), 1U);
}

TEST_F(ReplicaRemoval, stops_serving_a_replica_whose_directory_cannot_be_renamed) {
  node.stage().machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "rename" && path.starts_with("/a/moved");
  };
  remove_both(Offset(100));
  EXPECT_EQ(segments_of("moved").size(), 1U);
  node.stage().machine().faults() = {};
}

TEST_F(ReplicaRemoval, deletes_no_records_for_an_invalid_retention_and_says_so) {
  const storage::testing::damaged::Errors errors;
  set("retention.ms", "soon");
  EXPECT_EQ(node.find("moved")->log().options().retention.retention_ms, -1);
  EXPECT_TRUE(errors.text().contains("topic moved has an invalid value for retention.ms"));
}

}  // namespace cairn::partition::replica_removal_test
