// SPDX-License-Identifier: Apache-2.0
// A controller that is the only voter, in states and with requests that are rare.
#include <cairn/log/names.hpp>
#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/snapshot_file.hpp>
#include <cairn/raft/wire.hpp>

#include "src/controller/metadata_log.hpp"
#include "stage.hpp"

namespace cairn::controller::rare_requests_test {

using testing::Stage;

constexpr Uuid own_directory{1, 1234};
constexpr std::int16_t fetch_version = 17;

auto described(Stage& stage, std::int32_t index = 0) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = log::metadata_topic_name;
  topic.partitions.emplace_back().partition_index = index;
  return stage.run(stage.controller().describe_quorum(request, 2)).topics.at(0).partitions.at(0);
}

protocol::FetchRequest observer_fetch(Stage& stage, Offset offset) {
  const Epoch epoch = stage.image().epoch;
  const raft::FetchRequest request{.cluster_id = {},
                                   .replica = {BrokerId(7), Uuid{7, 7}},
                                   .epoch = epoch,
                                   .fetch_offset = offset,
                                   .last_fetched_epoch = epoch,
                                   .max_bytes = 1 << 20};
  return raft::to_wire(request, fetch_version);
}

TEST(OnlyVoter, serves_a_lagging_observer_after_a_full_disk_has_interrupted_the_cleaning) {
  int calls = 0, failing = 0;
  for (; calls >= failing; ++failing) {
    SCOPED_TRACE(failing);
    calls = 0;
    bool has_snapshot = false;
    Stage stage(3, {{"metadata.log.max.record.bytes.between.snapshots", "500"},
                    {"metadata.max.retention.bytes", "1000"}});
    stage.serve();
    ASSERT_EQ(stage.create("first", 20), ErrorCode::none);
    stage.world().run_for(std::chrono::seconds(1));
    const Offset observer_end = stage.image().offset + 1;
    auto& intercepts = stage.world().machine("node").faults().intercepts;
    intercepts = [&](std::string_view operation, const std::string& path) {
      const bool fails = has_snapshot && calls++ == failing;
      has_snapshot |= operation == "rename" && path.ends_with(".checkpoint.part");
      return fails ? world::CallFault::no_space : world::CallFault::none;
    };
    ASSERT_EQ(stage.create("second", 20), ErrorCode::none);
    stage.world().run_for(std::chrono::seconds(1));
    intercepts = nullptr;
    if (stage.controller().failed().is_set()) continue;  // a failed flush is never repeated
    const auto response =
        stage.run(stage.controller().fetch(observer_fetch(stage, observer_end), fetch_version));
    ASSERT_FALSE(stage.controller().failed().is_set());
    const auto& served = response.responses.at(0).partitions.at(0);
    EXPECT_EQ(served.error_code, ErrorCode::none);
    EXPECT_TRUE(Offset(served.snapshot_id.end_offset) > observer_end ||
                !served.records.value_or(protocol::Records()).empty());
  }
  EXPECT_GT(failing, 5);
}

void format_with_static_voters(Stage& stage) {
  metadata::SnapshotWriter writer({},
                                  metadata::bootstrap_records(metadata::latest_metadata_version));
  Bytes file;
  for (Bytes bytes = writer.next(); !bytes.empty(); bytes = writer.next()) append(file, bytes);
  ASSERT_TRUE(stage.run(stage.disk().create_directory("/data/__cluster_metadata-0")));
  ASSERT_TRUE(stage.run(stage.disk().sync_directory("/data")));
  ASSERT_TRUE(stage.run(runtime::replace_file(
      stage.disk(), "/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
      file)));
}

ErrorCode upgrade_kraft_version(Stage& stage) {
  protocol::UpdateFeaturesRequest request;
  auto& update = request.feature_updates.emplace_back();
  update.feature = metadata::kraft_version_feature;
  update.max_version_level = 1;
  update.upgrade_type = 1;
  return stage.run(stage.controller().update_features(request, 2)).error_code;
}

TEST(OnlyVoter, reports_an_upgrade_of_kraft_version_only_once_it_is_committed) {
  int failing = 0;
  for (bool is_upgraded = false; !is_upgraded; ++failing) {
    SCOPED_TRACE(failing);
    int syncs = 0;
    Stage stage;
    format_with_static_voters(stage);
    stage.serve();
    ASSERT_EQ(stage.controller().kraft_version(), 0);
    auto& fails = stage.world().machine("node").faults().fails;
    fails = [&syncs, failing](std::string_view operation, const std::string&) {
      return operation == "sync" && syncs++ == failing;
    };
    is_upgraded = upgrade_kraft_version(stage) == ErrorCode::none;
    fails = nullptr;
    stage.crash();
    stage.serve();
    if (!is_upgraded) ASSERT_EQ(upgrade_kraft_version(stage), ErrorCode::none);
    EXPECT_EQ(stage.controller().kraft_version(), 1);
    EXPECT_EQ(described(stage).current_voters.at(0).replica_directory_id, own_directory);
  }
}

TEST(OnlyVoter, aborts_a_metadata_transaction_that_a_crash_has_left_open) {
  Stage stage;
  stage.serve();
  const Epoch epoch = stage.image().epoch;
  stage.kill();
  {
    config::MetadataLogConfig config{};
    config.segment_bytes = 1 << 20;
    storage::Environment environment(stage.disk(), stage.clock(), Random(1));
    storage::DirectoryHealth health("/data");
    MetadataLog log(environment, health, "/data", config);
    ASSERT_TRUE(stage.run(log.open(std::nullopt, {})));
    protocol::TopicRecord topic;
    topic.name = "half";
    topic.topic_id = Uuid{5, 5};
    const std::vector<metadata::Record> records{{protocol::BeginTransactionRecord(), 0},
                                                {topic, 0}};
    ASSERT_TRUE(stage.run(
        log.append(metadata::encode_batches(records, log.log_end(), epoch, 1).at(0).bytes)));
    ASSERT_TRUE(stage.run(log.close()));
  }
  stage.serve();
  for (const auto& image : stage.seen()) EXPECT_EQ(image->topic("half"), nullptr);
  EXPECT_EQ(stage.create("half", 3), ErrorCode::none);
  stage.crash();
  stage.serve();
  EXPECT_EQ(stage.image().topic("half")->partition_count(), 3);
}

TEST(OnlyVoter, refuses_a_separate_metadata_directory_that_was_restored_whole) {
  Stage stage(1, {{"log.dirs", "/unformatted,/logs"}, {"metadata.log.dir", "/data"}});
  ASSERT_TRUE(stage.run(stage.disk().create_directory("/logs")));
  ASSERT_TRUE(stage.run(stage.disk().sync_directory("/")));
  ASSERT_TRUE(stage.run(runtime::replace_file(stage.disk(), "/logs/meta.properties", Bytes())));
  stage.serve();
  world::SimMachine& machine = stage.world().machine("node");
  const world::DiskSnapshot backup = machine.snapshot();
  const protocol::AllocateProducerIdsRequest request{
      .broker_id = 1, .broker_epoch = stage.image().broker(BrokerId(1))->epoch.value()};
  ASSERT_EQ(stage.run(stage.controller().allocate_producer_ids(request)).error_code,
            ErrorCode::none);
  stage.world().run_for(std::chrono::seconds(1));
  stage.kill();
  machine.restore(backup, [](const std::string& path) { return path.starts_with("/data/"); });
  EXPECT_FALSE(stage.run(stage.controller().start()));
  EXPECT_TRUE(stage.controller().refusal().contains("/logs/cairn-metadata-offset"))
      << stage.controller().refusal();
}

template <class Request>
Request about_voter(std::int32_t id, Uuid directory) {
  Request request;
  request.cluster_id.reset();
  request.voter_id = id;
  request.voter_directory_id = directory;
  if constexpr (requires { request.listeners; })
    request.listeners.push_back({"CONTROLLER", "127.0.0.1", 9093});
  return request;
}

TEST(OnlyVoter, rejects_invalid_changes_of_the_voters) {
  using protocol::AddRaftVoterRequest, protocol::RemoveRaftVoterRequest;
  Stage stage;
  const auto add = [&stage](const AddRaftVoterRequest& request) {
    return stage.run(stage.controller().add_raft_voter(request)).error_code;
  };
  const auto remove = [&stage](std::int32_t id, Uuid directory) {
    const auto request = about_voter<RemoveRaftVoterRequest>(id, directory);
    return stage.run(stage.controller().remove_raft_voter(request)).error_code;
  };
  auto second = about_voter<AddRaftVoterRequest>(2, Uuid{2, 2});
  EXPECT_EQ(add(second), ErrorCode::not_leader_or_follower);
  EXPECT_EQ(remove(1, own_directory), ErrorCode::not_leader_or_follower);
  stage.serve();
  EXPECT_EQ(add(second), ErrorCode::request_timed_out) << "it has never fetched";
  EXPECT_EQ(add(about_voter<AddRaftVoterRequest>(-1, Uuid{2, 2})), ErrorCode::invalid_request);
  EXPECT_EQ(add(about_voter<AddRaftVoterRequest>(2, Uuid())), ErrorCode::invalid_request);
  EXPECT_EQ(add(about_voter<AddRaftVoterRequest>(1, Uuid{2, 2})), ErrorCode::duplicate_voter);
  second.listeners.front().name = "PLAINTEXT";
  EXPECT_EQ(add(second), ErrorCode::invalid_request);
  second.cluster_id = "another";
  EXPECT_EQ(add(second), ErrorCode::inconsistent_cluster_id);
  EXPECT_EQ(remove(1, Uuid{2, 2}), ErrorCode::voter_not_found);
  EXPECT_EQ(remove(1, own_directory), ErrorCode::invalid_request);
  EXPECT_EQ(described(stage).current_voters.size(), 1U);
}

TEST(OnlyVoter, adds_no_voter_that_fetches_but_cannot_be_reached) {
  Stage stage;
  stage.serve();
  stage.run(
      stage.controller().fetch(observer_fetch(stage, stage.image().offset + 1), fetch_version));
  auto request = about_voter<protocol::AddRaftVoterRequest>(7, Uuid{7, 7});
  request.listeners.front().host = "node";
  const auto response = stage.run(stage.controller().add_raft_voter(request));
  EXPECT_EQ(response.error_code, ErrorCode::request_timed_out);
  EXPECT_TRUE(response.error_message.value_or("").contains("not responding"));
  EXPECT_EQ(described(stage).current_voters.size(), 1U);
}

TEST(OnlyVoter, updates_the_address_of_a_voter_only_in_the_current_epoch) {
  Stage stage;
  auto request = about_voter<protocol::UpdateRaftVoterRequest>(1, own_directory);
  request.listeners.front().port = 9193;
  request.kraft_version_feature = {0, 1};
  const auto update = [&](std::int32_t epoch) {
    request.current_leader_epoch = epoch;
    return stage.run(stage.controller().update_raft_voter(request));
  };
  EXPECT_EQ(update(0).error_code, ErrorCode::not_leader_or_follower);
  stage.serve();
  const std::int32_t epoch = described(stage).leader_epoch;
  EXPECT_EQ(update(epoch - 1).error_code, ErrorCode::fenced_leader_epoch);
  EXPECT_EQ(update(epoch + 1).error_code, ErrorCode::unknown_leader_epoch);
  request.kraft_version_feature = {0, 0};
  EXPECT_EQ(update(epoch).error_code, ErrorCode::invalid_request);
  request.kraft_version_feature = {0, 1};
  request.voter_directory_id = Uuid();
  EXPECT_EQ(update(epoch).error_code, ErrorCode::invalid_request);
  EXPECT_EQ(update(epoch).current_leader.port, 9093);
  request.voter_directory_id = own_directory;
  EXPECT_EQ(update(epoch).error_code, ErrorCode::none);
  EXPECT_EQ(update(epoch).current_leader.port, 9193);
}

TEST(OnlyVoter, rejects_quorum_requests_before_its_start_and_for_other_partitions) {
  Stage stage;
  const auto error_of = [&stage](const protocol::FetchRequest& request) {
    const auto response = stage.run(stage.controller().fetch(request, fetch_version));
    return response.responses.at(0).partitions.at(0).error_code;
  };
  protocol::FetchRequest request = observer_fetch(stage, Offset(0));
  EXPECT_EQ(error_of(request), ErrorCode::broker_not_available);
  stage.serve();
  request.topics.front().partitions.front().partition = 1;
  EXPECT_EQ(error_of(request), ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(described(stage, 1).error_code, ErrorCode::unknown_topic_or_partition);
}

TEST(OnlyVoter, expires_no_delegation_token_for_an_unknown_hmac) {
  Stage stage(1, {{"delegation.token.secret.key", "secret"}});
  stage.serve();
  stage.run(stage.controller().change_token(protocol::CreateDelegationTokenRequest(), "User:a"));
  protocol::ExpireDelegationTokenRequest request;
  request.hmac = Bytes(64);
  request.expiry_time_period_ms = -1;
  EXPECT_EQ(stage.run(stage.controller().change_token(request, "User:a")).error_code,
            ErrorCode::delegation_token_not_found);
  EXPECT_EQ(stage.image().tokens.size(), 1U);
}

}  // namespace cairn::controller::rare_requests_test
