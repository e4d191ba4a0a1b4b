// SPDX-License-Identifier: Apache-2.0
#include <cairn/storage/metadata_rescue.hpp>

#include "tests/unit/controller/stage.hpp"

namespace cairn::controller {
namespace {

using storage::RescuedDirectory;
using storage::SalvagedMetadata;
using testing::Stage;

const std::string log_directory = "/data/__cluster_metadata-0";
const std::string segment = log_directory + "/00000000000000000000.log";

/// Rescues the metadata of the stage's node, which is stopped.
struct Rescuer {
  explicit Rescuer(Stage& on)
      : stage(on), environment(on.disk(), on.controller().shard().clock(), Random(9)) {}

  RescuedDirectory directory() const {
    return {"/data", {1, "abcdefghijklmnopqrstuw", BrokerId(1), Uuid{1, 1234}, {}}};
  }
  SalvagedMetadata salvage() {
    auto salvaged = stage.run(storage::salvage_metadata(environment, log_directory));
    EXPECT_TRUE(salvaged);
    return *std::move(salvaged);
  }
  void write(SalvagedMetadata salvaged) {
    const auto rebuilt = metadata::rebuild(*salvaged.image, {}, {BrokerId(1), {}});
    const auto kept =
        stage.run(write_rescued(environment, directory(), std::move(salvaged), rebuilt.image));
    ASSERT_TRUE(kept) << kept.error().why;
    EXPECT_TRUE(kept->ends_with("-stray")) << *kept;
  }

  Stage& stage;
  storage::Environment environment;
};

void damage(Stage& stage, std::size_t from, std::size_t bytes) {
  Bytes content = *stage.world().machine("node").content(segment);
  for (std::size_t i = from; i < from + bytes; i++) content.at(i) ^= std::byte{0x5a};
  stage.world().machine("node").damage(segment, std::move(content));
}

TEST(Rescue, a_corrupt_log_loses_only_its_corrupt_batches) {
  Stage stage;
  stage.serve();
  for (int i = 0; i < 10; ++i) ASSERT_EQ(stage.create("t" + std::to_string(i)), ErrorCode::none);
  const std::size_t topics = stage.image().topics.size();
  const Offset end = stage.image().offset;
  stage.kill();
  Rescuer rescuer(stage);
  EXPECT_EQ(rescuer.salvage().damaged_places, 0);
  const std::size_t middle = stage.world().machine("node").content(segment)->size() / 2;
  damage(stage, middle, 1);
  SalvagedMetadata salvaged = rescuer.salvage();
  EXPECT_EQ(salvaged.damaged_places, 1);
  EXPECT_EQ(salvaged.end, end + 1);
  EXPECT_GE(salvaged.image->topics.size(), topics - 1);
  rescuer.write(std::move(salvaged));
  stage.serve();
  EXPECT_GE(stage.image().topics.size(), topics - 1);
  EXPECT_GT(stage.image().offset, end) << "whoever has another copy is behind";
  EXPECT_EQ(stage.create("after"), ErrorCode::none);
  stage.kill();
  stage.serve();
  EXPECT_NE(stage.image().topic("after"), nullptr);
}

TEST(Rescue, nothing_need_be_left_of_the_log) {
  Stage stage;
  stage.serve();
  stage.kill();
  Rescuer rescuer(stage);
  damage(stage, 0, stage.world().machine("node").content(segment)->size());
  rescuer.write(rescuer.salvage());
  stage.serve();
  EXPECT_EQ(stage.create("after"), ErrorCode::none);
}

}  // namespace
}  // namespace cairn::controller
