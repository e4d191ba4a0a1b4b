// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <set>

#include <gtest/gtest.h>

#include <cairn/controller/controller.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/metadata/features.hpp>

#include "golden.hpp"
#include "src/controller/metadata_log.hpp"
#include "stage.hpp"
#include "tests/unit/config/testing.hpp"

namespace cairn::controller {
namespace {

using runtime::Task;
using testing::Stage;

TEST(Controller, removes_no_token_because_its_clock_has_stepped_CLK11) {
  using std::chrono::hours;
  Stage stage(1, {{"delegation.token.secret.key", "secret"}});
  stage.serve();
  stage.run(stage.controller().change_token(protocol::CreateDelegationTokenRequest(), "User:a"));
  stage.clock().set_wall_skew(hours(48));
  stage.world().run_for(hours(3));
  stage.clock().set_wall_skew(hours(0));
  EXPECT_EQ(stage.image().tokens.size(), 1U);
  stage.world().run_for(hours(23));
  EXPECT_TRUE(stage.image().tokens.empty());
}

TEST(Controller, begins_no_new_cluster_beside_partitions_of_another) {
  Stage stage;
  ASSERT_TRUE(stage.run(stage.disk().create_directory("/data/orders-0")));
  const auto started = stage.run(stage.controller().start());
  EXPECT_FALSE(started);
  EXPECT_NE(stage.controller().refusal().find("/data/orders-0"), std::string::npos)
      << stage.controller().refusal();
}

TEST(Controller, formats_an_empty_directory_and_becomes_active) {
  Stage stage;
  stage.serve();
  EXPECT_TRUE(stage.exists("00000000000000000000-0000000000.checkpoint"));
  EXPECT_TRUE(stage.exists("quorum-state"));
  EXPECT_TRUE(stage.exists("00000000000000000000.log"));
  EXPECT_EQ(stage.controller().kraft_version(), 1);
  EXPECT_EQ(stage.controller().active_controller(), BrokerId(1));
  EXPECT_EQ(stage.image().metadata_version(), metadata::latest_metadata_version);
  EXPECT_TRUE(stage.image().is_active(BrokerId(1)));
  EXPECT_TRUE(stage.image().controllers.contains(BrokerId(1)));
}

/// A directory that kafka-storage formatted begins with the levels chosen there, wherever they are.
TEST(Controller, begins_with_the_first_records_that_kafka_wrote) {
  const auto level_with = [](const std::string& path, const Bytes& checkpoint) {
    Stage stage;
    EXPECT_TRUE(stage.run(stage.disk().create_directory("/data/__cluster_metadata-0")));
    EXPECT_TRUE(stage.run(runtime::write_file(stage.disk(), "/data/" + path, checkpoint,
                                              runtime::Durability::synced)));
    stage.serve();
    EXPECT_EQ(stage.image().feature("group.version"), 1) << path;
    return stage.image().metadata_version();
  };
  const auto files = testing::golden_checkpoints();
  EXPECT_EQ(level_with("bootstrap.checkpoint", files[0]), 30);
  EXPECT_EQ(level_with("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint", files[2]),
            30);
}

TEST(Controller, is_told_at_once_which_directories_of_its_broker_have_failed) {
  Stage stage;
  stage.serve({Uuid{1, 1234}, Uuid{1, 5678}});
  stage.controller().report_failed_directories({Uuid{1, 5678}});
  stage.world().run_for(std::chrono::milliseconds(200));  // heartbeats are two seconds apart
  EXPECT_EQ(stage.image().broker(BrokerId(1))->log_dirs, std::vector<DirectoryId>({Uuid{1, 1234}}));
  EXPECT_TRUE(stage.image().is_active(BrokerId(1)));
}

TEST(Controller, hands_out_committed_images_in_order_before_it_answers) {
  Stage stage;
  stage.serve();
  EXPECT_EQ(stage.create("t", 3), ErrorCode::none);
  ASSERT_FALSE(stage.seen().empty());
  EXPECT_NE(stage.seen().back()->topic("t"), nullptr);
  Offset last = no_offset;
  for (const auto& image : stage.seen()) {
    EXPECT_GT(image->offset, last);
    last = image->offset;
  }
}

TEST(Controller, answers_that_saw_a_change_wait_for_its_commit) {
  Stage stage;
  stage.serve();
  auto first = stage.start(stage.controller().create_topics(Stage::creation("t", 1)));
  auto second = stage.start(stage.controller().create_topics(Stage::creation("t", 1)));
  ASSERT_TRUE(stage.world().run_until([&] { return second->has_value(); }));
  EXPECT_TRUE(first->has_value()) << "the refusal rests on the creation: not before it";
  EXPECT_EQ((**first).topics[0].error_code, ErrorCode::none);
  EXPECT_EQ((**second).topics[0].error_code, ErrorCode::topic_already_exists);
}

TEST(Controller, has_everything_again_after_kill_and_after_power_loss) {
  Stage stage(5);
  stage.serve();
  for (int life = 0; life < 6; ++life) {
    const std::string name = "t" + std::to_string(life);
    EXPECT_EQ(stage.create(name, 2), ErrorCode::none);
    life % 2 == 0 ? stage.kill() : stage.crash();
    stage.serve();
    for (int i = 0; i <= life; ++i) {
      const metadata::Topic* topic = stage.image().topic("t" + std::to_string(i));
      ASSERT_NE(topic, nullptr) << name;
      EXPECT_EQ(topic->partition(PartitionIndex(1))->leader, BrokerId(1));
    }
  }
}

/// I21: an answered change survives a crash at any moment.
TEST(Controller, never_loses_what_it_answered) {
  for (std::uint64_t seed = 1; seed <= 25; ++seed) {
    Stage stage(seed);
    Random random(seed);
    std::set<std::string> answered;
    int next = 0;
    for (int life = 0; life < 4; ++life) {
      stage.serve();
      for (const std::string& name : answered) {
        ASSERT_NE(stage.image().topic(name), nullptr) << "seed " << seed;
      }
      std::map<std::string, std::shared_ptr<std::optional<protocol::CreateTopicsResponse>>> asked;
      for (int i = 0; i < 8; ++i) {
        const std::string name = "t" + std::to_string(next++);
        asked[name] = stage.start(stage.controller().create_topics(Stage::creation(name, 2)));
        stage.world().run_for(std::chrono::microseconds(random.between(0, 500)));
      }
      for (const auto& [name, out] : asked) {
        if (out->has_value() && (**out).topics[0].error_code == ErrorCode::none) {
          answered.insert(name);
        }
      }
      stage.crash();
    }
    EXPECT_FALSE(answered.empty()) << "seed " << seed;
  }
}

TEST(Controller, takes_snapshots_and_starts_from_them) {
  Stage stage(3, {{"metadata.log.max.record.bytes.between.snapshots", "20000"},
                  {"metadata.max.retention.bytes", "60000"}});
  stage.serve();
  for (int i = 0; i < 40; ++i) {
    ASSERT_EQ(stage.create("t" + std::to_string(i), 20), ErrorCode::none);
    stage.world().run_for(std::chrono::milliseconds(5));
  }
  bool has_snapshot = false;
  const auto entries = stage.run(stage.disk().list("/data/__cluster_metadata-0"));
  ASSERT_TRUE(entries);
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto id = log::parse_snapshot_file_name(entry.name);
    has_snapshot = has_snapshot || (id && id->end_offset > Offset(0));
  }
  EXPECT_TRUE(has_snapshot);
  const std::size_t topics = stage.image().topics.size();
  stage.crash();
  stage.serve();
  EXPECT_EQ(stage.image().topics.size(), topics);
  EXPECT_EQ(stage.create("after", 1), ErrorCode::none);
}

TEST(Controller, knows_after_a_restart_what_only_its_snapshot_holds_L36) {
  Stage stage(3, {{"metadata.log.segment.ms", "1000"},
                  {"metadata.log.max.record.bytes.between.snapshots", "500"},
                  {"metadata.max.retention.bytes", "1000"}});
  stage.serve();
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(stage.create("t" + std::to_string(i), 20), ErrorCode::none);
    stage.world().run_for(std::chrono::seconds(2));
  }
  ASSERT_FALSE(stage.exists("00000000000000000000.log")) << "the log still holds it";
  stage.kill();
  stage.serve();
  EXPECT_NE(stage.image().topic("t0"), nullptr);
}

void flip_a_bit(Stage& stage, const std::string& path) {
  Bytes content = *stage.world().machine("node").content(path);
  content[content.size() / 2] ^= std::byte{0x10};
  stage.world().machine("node").damage(path, std::move(content));
}

TEST(Controller, does_not_start_without_what_it_had_committed) {
  Stage stage;
  stage.serve();
  for (int i = 0; i < 10; ++i) ASSERT_EQ(stage.create("t" + std::to_string(i)), ErrorCode::none);
  const std::string log = "/data/__cluster_metadata-0/00000000000000000000.log";
  stage.kill();
  flip_a_bit(stage, log);
  for (int start = 0; start < 2; ++start) {
    EXPECT_FALSE(stage.run(stage.controller().start()));
    const std::string& refusal = stage.controller().refusal();
    EXPECT_TRUE(refusal.starts_with(log)) << refusal;
    EXPECT_NE(refusal.find("cairn log rescue "), std::string::npos);
    stage.kill();
  }
}

/// The metadata log of a controller that does not run.
struct LogAlone {
  explicit LogAlone(Stage& stage)
      : environment(stage.disk(), stage.controller().shard().clock(), Random(1)) {
    config.segment_bytes = 1 << 20;
  }

  config::MetadataLogConfig config{};
  storage::Environment environment;
  storage::DirectoryHealth health{"/data"};
  MetadataLog log{environment, health, "/data", config};
};

/// The record that gave it its vote may lie behind the damage.
TEST(MetadataLog, of_a_controller_is_recovered_when_corrupt_though_no_snapshot_names_it_a_voter) {
  Stage stage;
  stage.serve();
  for (int i = 0; i < 10; ++i) ASSERT_EQ(stage.create("t" + std::to_string(i)), ErrorCode::none);
  stage.kill();
  flip_a_bit(stage, "/data/__cluster_metadata-0/00000000000000000000.log");
  LogAlone alone(stage);
  MetadataLog& log = alone.log;
  ASSERT_TRUE(stage.run(log.open(std::nullopt, {{BrokerId(3), Uuid{1, 3}}, {}, true})));
  EXPECT_TRUE(log.recovery().is_recovering());
  EXPECT_EQ(log.log_end(), Offset(0));
  ASSERT_TRUE(stage.run(log.close()));
}

std::vector<std::string> snapshots_of(Stage& stage) {
  std::vector<std::string> files;
  const auto entries = stage.run(stage.disk().list("/data/__cluster_metadata-0"));
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto id = log::parse_snapshot_file_name(entry.name);
    if (id && id->end_offset > Offset(0))
      files.push_back("/data/__cluster_metadata-0/" + entry.name);
  }
  return files;
}

TEST(Controller, takes_a_snapshot_of_what_is_new_when_its_time_has_come) {
  Stage stage(3, {{"metadata.log.max.snapshot.interval.ms", "60000"}});
  stage.serve();
  ASSERT_EQ(stage.create("t"), ErrorCode::none);
  stage.world().run_for(std::chrono::seconds(50));
  EXPECT_EQ(snapshots_of(stage).size(), 0u);
  stage.world().run_for(std::chrono::seconds(20));
  EXPECT_EQ(snapshots_of(stage).size(), 1u);
  stage.world().run_for(std::chrono::minutes(5));
  EXPECT_EQ(snapshots_of(stage).size(), 1u) << "there was nothing new";
}

TEST(Controller, goes_back_to_an_older_snapshot_where_the_log_reaches_it) {
  Stage stage(3, {{"metadata.log.max.record.bytes.between.snapshots", "2000"}});
  stage.serve();
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(stage.create("t" + std::to_string(i), 10), ErrorCode::none);
    stage.world().run_for(std::chrono::milliseconds(50));
  }
  for (const std::size_t sound : {1u, 0u}) {  // at last the log does without any
    stage.kill();
    const auto snapshots = snapshots_of(stage);
    ASSERT_GT(snapshots.size(), 1u);
    for (std::size_t i = sound; i < snapshots.size(); ++i) flip_a_bit(stage, snapshots[i]);
    stage.serve();
    EXPECT_EQ(stage.image().topics.size(), 20u);
    EXPECT_TRUE(stage.world().machine("node").content(snapshots.back() + ".damaged"));
  }
}

TEST(Controller, names_the_snapshot_that_it_cannot_do_without) {
  Stage stage(3, {{"metadata.log.segment.ms", "1000"},
                  {"metadata.log.max.record.bytes.between.snapshots", "500"},
                  {"metadata.max.retention.bytes", "1000"}});
  stage.serve();
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(stage.create("t" + std::to_string(i), 20), ErrorCode::none);
    stage.world().run_for(std::chrono::seconds(2));
  }
  stage.kill();
  const auto snapshots = snapshots_of(stage);
  ASSERT_EQ(snapshots.size(), 1u);
  flip_a_bit(stage, snapshots[0]);
  EXPECT_FALSE(stage.run(stage.controller().start()));
  EXPECT_TRUE(stage.controller().refusal().starts_with(snapshots[0] + " is corrupt"))
      << stage.controller().refusal();
  EXPECT_TRUE(stage.world().machine("node").content(snapshots[0])) << "it stays where it is";
}

/// The power of a whole quorum failed between a snapshot and the cleaning behind it: who leads next
/// cleans before anybody has told it of a commit.
TEST(MetadataLog, lets_old_snapshots_go_as_soon_as_it_is_open) {
  Stage stage(3, {{"metadata.log.max.record.bytes.between.snapshots", "2000"}});
  stage.serve();
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(stage.create("t" + std::to_string(i), 10), ErrorCode::none);
    stage.world().run_for(std::chrono::milliseconds(50));
  }
  stage.kill();
  LogAlone alone(stage);
  alone.config.retention_bytes = 1;
  MetadataLog& log = alone.log;
  ASSERT_TRUE(stage.run(log.open(std::nullopt, {})));
  ASSERT_GT(log.snapshots().size(), 1u);
  const auto start = stage.run(log.clean());
  ASSERT_TRUE(start) << start.error().why;
  EXPECT_EQ(*start, log.snapshots().back().end_offset);
  EXPECT_EQ(log.snapshots().size(), 1u);
  ASSERT_TRUE(stage.run(log.close()));
}

/// Its snapshots have no record of the level.
TEST(MetadataLog, stays_at_kraft_version_0_with_a_snapshot_of_its_leader) {
  Stage stage;
  stage.serve();
  const auto image = stage.controller().image();
  stage.kill();
  LogAlone alone(stage);
  MetadataLog& log = alone.log;
  ASSERT_TRUE(stage.run(log.open(std::nullopt, {})));
  const auto id = stage.run(log.write_snapshot(image, {}, 0));
  ASSERT_TRUE(id);
  const auto snapshot = stage.run(log.read_part(*id, 0, std::size_t{1} << 20));
  ASSERT_TRUE(snapshot);
  ASSERT_TRUE(stage.run(log.store_chunk(*id, 0, snapshot->bytes)));
  const auto installed = stage.run(log.install(*id));
  ASSERT_TRUE(installed);
  EXPECT_EQ(installed->startup.kraft_versions.back().second, 0);
  ASSERT_TRUE(stage.run(log.close()));
}

TEST(Controller, splits_a_large_change_and_shows_it_whole) {
  Stage stage;
  stage.serve();
  protocol::CreateTopicsRequest request;
  for (int i = 0; i < 20; ++i) {
    auto& topic = request.topics.emplace_back();
    topic.name = "t" + std::to_string(i);
    topic.num_partitions = 500;  // 10,020 records in all: more than a batch holds
    topic.replication_factor = 1;
  }
  const auto response = stage.run(stage.controller().create_topics(request));
  for (const auto& topic : response.topics) EXPECT_EQ(topic.error_code, ErrorCode::none);
  for (const auto& image : stage.seen()) {
    const bool some = image->topic("t0") != nullptr, all = image->topic("t19") != nullptr;
    EXPECT_EQ(some, all);
  }
  stage.crash();
  stage.serve();
  EXPECT_EQ(stage.image().topics.size(), 20u);
}

TEST(Controller, stops_cleanly_and_leaves_the_broker_fenced) {
  Stage stage;
  stage.serve();
  stage.create("t", 1);
  ASSERT_TRUE(stage.run(stage.controller().leave_local()));
  EXPECT_TRUE(stage.image().broker(BrokerId(1))->fenced);
  EXPECT_EQ(stage.image().topic("t")->partition(PartitionIndex(0))->leader, no_broker);
  stage.run(stage.controller().stop());
  EXPECT_EQ(stage.create("u"), ErrorCode::not_controller);
  stage.kill();
  stage.serve();
  EXPECT_EQ(stage.image().topic("t")->partition(PartitionIndex(0))->leader, BrokerId(1));
}

TEST(Controller, describes_its_quorum) {
  Stage stage;
  stage.serve();
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = "__cluster_metadata";
  topic.partitions.emplace_back().partition_index = 0;
  const auto response = stage.run(stage.controller().describe_quorum(request, 2));
  const auto& partition = response.topics.at(0).partitions.at(0);
  EXPECT_EQ(partition.leader_id, 1);
  EXPECT_EQ(partition.current_voters.at(0).log_end_offset, partition.high_watermark);
  EXPECT_EQ(response.nodes.at(0).listeners.at(0).port, 9093);
}

TEST(Controller, waits_for_the_others_of_a_quorum_of_several) {
  Stage other(1, {{"node.id", "1"},
                  {"process.roles", "broker,controller"},
                  {"listeners", "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093"},
                  {"controller.listener.names", "CONTROLLER"},
                  {"controller.quorum.voters", "1@127.0.0.1:9093,2@elsewhere:9193"}});
  const auto started = other.start(other.controller().start());
  other.world().run_for(std::chrono::seconds(30));
  EXPECT_FALSE(started->has_value());
  EXPECT_FALSE(other.controller().is_active());
  other.controller().give_up_starting();
  ASSERT_TRUE(other.world().run_until([&] { return started->has_value(); }));
  EXPECT_EQ(code_of(**started), ErrorCode::request_timed_out);
  other.run(other.controller().stop());
}

TEST(Controller, refuses_on_a_full_disk_only_what_makes_the_cluster_grow) {
  Stage stage;
  stage.serve();
  ASSERT_EQ(stage.create("old", 3), ErrorCode::none);
  auto& faults = stage.world().machine("node").faults();
  faults.space = stage.world().machine("node").used();
  ErrorCode code = ErrorCode::none;
  for (int i = 0; i < 200 && code == ErrorCode::none; ++i) {
    code = stage.create("t" + std::to_string(i), 1'000);
  }
  EXPECT_EQ(code, ErrorCode::kafka_storage_error);
  protocol::CreatePartitionsRequest more;
  more.topics.push_back({.name = "old", .count = 4, .assignments = std::nullopt});
  const auto widened = stage.run(stage.controller().create_partitions(more));
  EXPECT_EQ(widened.results.at(0).error_code, ErrorCode::kafka_storage_error);

  protocol::DeleteTopicsRequest removal;
  removal.topic_names = {"old"};
  const auto removed = stage.run(stage.controller().delete_topics(removal, {.version = 5}));
  EXPECT_EQ(removed.responses.at(0).error_code, ErrorCode::none);
  EXPECT_EQ(stage.image().topic("old"), nullptr);
  EXPECT_FALSE(stage.controller().failed().is_set());

  faults.space.reset();
  EXPECT_EQ(stage.create("new", 3), ErrorCode::none);
}

TEST(Controller, waits_for_room_where_even_the_headroom_is_gone) {
  Stage stage;
  stage.serve();
  stage.kill();
  stage.world().machine("node").faults().space = 1;
  const auto started = stage.start(stage.controller().start());  // it needs a new epoch
  stage.world().run_for(std::chrono::seconds(5));
  EXPECT_FALSE(started->has_value());
  EXPECT_FALSE(stage.controller().failed().is_set());
  stage.world().machine("node").faults().space.reset();
  ASSERT_TRUE(stage.world().run_until([&] { return started->has_value(); }));
  EXPECT_TRUE(**started);
}

TEST(Controller, stops_while_it_waits_for_room) {
  Stage stage;
  stage.serve();
  stage.kill();
  stage.world().machine("node").faults().space = 1;
  const auto started = stage.start(stage.controller().start());
  stage.world().run_for(std::chrono::seconds(1));
  stage.controller().give_up_starting();
  stage.run(stage.controller().stop());
  EXPECT_TRUE(started->has_value());
  EXPECT_FALSE(**started);
}

}  // namespace
}  // namespace cairn::controller
