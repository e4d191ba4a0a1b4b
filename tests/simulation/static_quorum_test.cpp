// SPDX-License-Identifier: Apache-2.0
// A quorum that Kafka formatted with kraft.version 0, and its upgrade.
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/snapshot_file.hpp>

#include "quorum_scene.hpp"

namespace cairn::simulation::static_quorum {
namespace {

using namespace std::chrono_literals;

world::Inode file_with(const Bytes& content) {
  world::Inode file;
  file.cached = file.durable = content;
  return file;
}

void format(SimNode& node, int id) {
  metadata::SnapshotWriter writer({},
                                  metadata::bootstrap_records(metadata::latest_metadata_version));
  Bytes checkpoint;
  for (Bytes part = writer.next(); !part.empty(); part = writer.next()) append(checkpoint, part);
  const std::string identity =
      fmt::format("version=1\ncluster.id={}\nnode.id={}\ndirectory.id={}\n", Uuid{9, 9}, id,
                  Uuid{1, static_cast<std::uint64_t>(id)});
  const world::DiskSnapshot disk{
      {"/data", std::nullopt},
      {"/data/meta.properties", file_with(to_bytes(identity))},
      {"/data/__cluster_metadata-0", std::nullopt},
      {"/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
       file_with(checkpoint)}};
  node.machine().restore(disk, [](const std::string& path) { return path.starts_with("/data"); });
}

runtime::Task<> request_upgrade(controller::Controller& active, std::optional<ErrorCode>& result) {
  protocol::UpdateFeaturesRequest request;
  auto& update = request.feature_updates.emplace_back();
  update.feature = metadata::kraft_version_feature;
  update.max_version_level = 1;
  update.upgrade_type = 1;
  result = (co_await active.update_features(std::move(request), 2)).error_code;
}

class StaticQuorum : public ::testing::Test {
 protected:
  StaticQuorum() {
    for (const int id : {1, 2, 3}) format(scene.cluster.node(id), id);
  }

  /// 0 if none leads.
  int leader() const { return scene.cluster.leader().value_or(0); }
  std::optional<ErrorCode> upgrade(const std::function<bool()>& interrupt = [] { return false; }) {
    result.reset();
    controller::Controller& active = *scene.cluster.node(leader()).controller();
    active.shard().tasks().spawn(request_upgrade(active, result));
    scene.cluster.run_until([&] { return result.has_value() || interrupt(); }, 30s);
    return result;
  }

  std::optional<ErrorCode> result;
  Scene scene{81};
};

TEST_F(StaticQuorum, is_upgraded_once_all_voters_run_and_then_replaces_a_lost_disk_by_itself) {
  QuorumCluster& cluster = scene.cluster;
  for (const int id : {1, 2}) cluster.start(id);
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.node(1).ready() && cluster.node(2).ready(); }, 60s));
  EXPECT_EQ(upgrade(), ErrorCode::invalid_update_version);
  cluster.start(3);
  ASSERT_TRUE(scene.all_ready());
  ASSERT_EQ(upgrade(), ErrorCode::none);
  const int old = leader();
  cluster.crash(old);
  ASSERT_TRUE(cluster.run_until([&] { return leader() != 0; }, 30s));
  EXPECT_EQ(cluster.node(leader()).controller()->kraft_version(), 1);
  cluster.wipe(old);
  cluster.start(old);
  ASSERT_TRUE(scene.all_ready());
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_vote(); }, 60s));
}

TEST_F(StaticQuorum, does_not_confirm_an_upgrade_that_only_an_isolated_leader_has) {
  QuorumCluster& cluster = scene.cluster;
  cluster.start_all();
  ASSERT_TRUE(scene.all_ready());
  const int old = leader();
  const auto level_of = [&](int id) { return cluster.node(id).controller()->kraft_version(); };
  ASSERT_FALSE(upgrade([&] { return level_of(old) == 1; }));
  cluster.isolate(old);
  ASSERT_TRUE(cluster.run_until([&] { return result && leader() != 0 && leader() != old; }, 60s));
  EXPECT_EQ(result, ErrorCode::not_controller);
  cluster.heal();
  cluster.run_for(20s);
  EXPECT_EQ(level_of(old), 0) << "the record was truncated";
  ASSERT_EQ(upgrade(), ErrorCode::none);
  EXPECT_TRUE(cluster.run_until([&] { return level_of(old) == 1; }, 10s));
}

}  // namespace
}  // namespace cairn::simulation::static_quorum
