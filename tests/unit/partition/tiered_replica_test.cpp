// SPDX-License-Identifier: Apache-2.0
// A follower of a tiered partition, with a folder as the store. The test plays its leader.
#include "../metadata/cluster.hpp"
#include "../remote/memory_topic.hpp"
#include "../storage/damaged_log.hpp"
#include "remote_log.hpp"
#include "scripted_broker.hpp"
#include "segment_upload.hpp"

namespace cairn::partition::tiered_replica_test {

using namespace std::chrono_literals;
using runtime::Task;

class NoNetwork final : public runtime::HttpClient {
 public:
  Task<Result<runtime::HttpReply>> send(const runtime::HttpCall&) override {
    co_return fail(ErrorCode::network_exception, "the store is a folder");
  }
};

/// Its local log begins at offset 4, within epoch 1.
struct TieredLeader : testing::ScriptedBroker {
  protocol::ListOffsetsResponse list_offsets(const protocol::ListOffsetsRequest& request) override {
    using enum LeaderOffsets::Mark;
    const auto mark = LeaderOffsets::Mark(request.topics.at(0).partitions.at(0).timestamp);
    protocol::ListOffsetsResponse response;
    auto& found = response.topics.emplace_back().partitions.emplace_back();
    found.error_code = next_error();
    found.offset = mark == earliest ? log_start : mark == local_start ? 4 : this->uploaded_end;
    found.leader_epoch = 1;
    return response;
  }
  protocol::OffsetForLeaderEpochResponse end_of_epoch(
      const protocol::OffsetForLeaderEpochRequest& request) override {
    protocol::OffsetForLeaderEpochResponse response;
    auto& found = response.topics.emplace_back().partitions.emplace_back();
    found.error_code = next_error();
    found.leader_epoch = request.topics.at(0).partitions.at(0).leader_epoch;
    found.end_offset = found.leader_epoch == 0 ? 0 : end_of_first_epoch;
    return response;
  }
  ErrorCode next_error() {
    return requests++ == failing ? ErrorCode::fenced_leader_epoch : ErrorCode::none;
  }

  std::int64_t log_start = 0, end_of_first_epoch = 6, uploaded_end = 6;
  int requests = 0, failing = -1;
};

/// Another replica has a closed segment of the offsets 0 to 5 in epoch 1. Each of its three batches
/// has two records, and the batch's number as its producer ID.
class TieredReplica : public ::testing::Test {
 protected:
  TieredReplica() {
    using metadata::testing::Cluster;
    (void)cluster.create_one(Cluster::assigned(std::string(config::remote_metadata_topic), {{1}}));
    (void)cluster.create_one(Cluster::assigned("topic", {{1, 2}}));
    cluster.image.offset = Offset(10);
    EXPECT_TRUE(stage.run(stage.process().disk().create_directory("/store")));
    tier.adopt(std::make_shared<const metadata::Image>(cluster.image), {}, "cluster");
    stage.options.tiering.is_enabled = true;
    uploader = open_replica("/data/uploader");
    follower = open_replica("/data/follower");
    for (int number = 0; number < 3; ++number) {
      EXPECT_TRUE(stage.run(uploader->log().append_as_follower(batches(number, number + 1))));
    }
    EXPECT_TRUE(stage.run(uploader->log().roll()));
    EXPECT_TRUE(stage.run(uploader->log().flush()));
    uploader->log().set_high_watermark(Offset(6));
    leader.start(stage.world(), "b2");
    stage.world().run_for(10s);
  }
  ~TieredReplica() override {
    stage.machine().faults() = {};
    stage.run(peer.stop());
    stage.run(logs.stop());
    for (const auto& replica : {uploader, follower}) stage.run(replica->stop());
    stage.run(tier.stop());
  }

  Bytes batches(int first, int end) const {
    Bytes all;
    for (int number = first; number < end; ++number) {
      Bytes batch = storage::testing::make_batch({.records = 2,
                                                  .timestamp = began + std::int64_t{1'000} * number,
                                                  .producer = ProducerId(number),
                                                  .epoch = ProducerEpoch(0),
                                                  .sequence = 0});
      record::stamp_base_offset(batch, Offset(2 * number));
      record::stamp_leader_epoch(batch, Epoch(1));
      append(all, batch);
    }
    return all;
  }
  std::shared_ptr<Partition> open_replica(const std::string& parent, Offset flushed = Offset(0)) {
    EXPECT_TRUE(stage.run(stage.process().disk().create_directory(parent)));
    storage::OpenLog request = stage.request();
    request.directory = parent + "/topic-0";
    request.recovery_point = flushed;
    const auto log =
        stage.run(storage::PartitionLog::open(stage.environment(), stage.health(), request));
    auto replica = std::make_shared<Partition>(stage.process().shard(),
                                               cluster.image.topic("topic")->id, log.value());
    replica->configure(stage.options, 1);
    replica->follow(BrokerId(2), Epoch(2));
    replica->attach(std::make_unique<RemoteLog>(logs, *replica));
    return replica;
  }
  Result<> upload(std::size_t index = 0) {
    SegmentUpload segment(logs, *uploader,
                          storage::PartitionLog::Tiers(uploader->log()).segments().at(index));
    return stage.run(segment.run(SegmentUpload::Trust::batches));
  }
  /// As the fetcher does after each OFFSET_MOVED_TO_TIERED_STORAGE.
  Result<bool> restart() {
    LeaderOffsets offsets(peer, BrokerId(1), follower->id(), Epoch(2), 11);
    TRY(stage.run(follower->remote()->restart.advance(offsets)));
    stage.world().run_for(5s);
    return stage.run(follower->remote()->restart.advance(offsets));
  }
  void upload_and_restart() {
    ASSERT_TRUE(upload());
    ASSERT_EQ(restart(), true);
    follower->log().set_high_watermark(follower->log().log_end());
  }
  Result<PartitionSlice> read(Offset offset, std::size_t max_bytes = 1 << 20) {
    const storage::LogRead request{offset, max_bytes, storage::ReadBound::log_end,
                                   storage::FirstBatch::always};
    return stage.run(follower->records().read(request, RemoteWait::until_downloaded));
  }
  Result<std::optional<storage::TimestampHit>> find_time(std::int64_t timestamp) {
    return stage.run(follower->records().offset_for_timestamp(
        timestamp, storage::ReadBound::log_end, stage.world().now() + 1min));
  }
  void fail_reads_of_segments() {
    stage.machine().faults().fails = [](std::string_view operation, const std::string& path) {
      return operation == "read" && path.starts_with("/store/") && path.ends_with(".log");
    };
  }
  bool knows_producer(int id) {
    return static_cast<bool>(follower->log().producers().entry(ProducerId(id)));
  }

  TieredLeader leader;
  storage::testing::Stage stage;
  std::int64_t began = stage.environment().now_ms();
  metadata::testing::Cluster cluster{2};
  NoNetwork http;
  remote::testing::MemoryTopic topic;
  remote::RemoteSeams seams{stage.process().shard(), stage.process().disk(), http};
  config::RemoteStorageConfig store{.location = config::FolderLocation{"/store"},
                                    .memory_bytes = std::size_t{64} << 20};
  remote::RemoteTier tier{
      seams, store, {BrokerId(1), "/data"}, topic, [](const status::RemoteStore&) {}};
  TieredLogs logs{stage.process().shard(), tier, store.url()};
  transport::Peer peer{stage.process().shard(), stage.process().network(), {"b2", 9092}, {}};
  std::shared_ptr<Partition> uploader, follower;
};

TEST_F(TieredReplica, restarts_at_the_end_of_the_segment_that_contains_the_leaders_local_start) {
  upload_and_restart();
  EXPECT_EQ(follower->records().log_start(), Offset(0));
  EXPECT_EQ(follower->records().log_end(), Offset(6));
  EXPECT_TRUE(knows_producer(2));
}

TEST_F(TieredReplica, with_the_last_tiered_offset_enabled_waits_for_the_leaders_last_upload) {
  config::RemoteLimits limits = logs.limits();
  limits.follower_starts_at_last_tiered = true;
  logs.configure(limits);
  ASSERT_TRUE(upload());
  leader.uploaded_end = 8;
  EXPECT_EQ(restart(), false) << "without the setting, it would restart at offset 6";
  ASSERT_TRUE(stage.run(uploader->log().append_as_follower(batches(3, 4))));
  ASSERT_TRUE(stage.run(uploader->log().roll()));
  ASSERT_TRUE(stage.run(uploader->log().flush()));
  uploader->log().set_high_watermark(Offset(8));
  leader.end_of_first_epoch = 8;
  ASSERT_TRUE(upload(1));
  ASSERT_EQ(restart(), true);
  EXPECT_EQ(follower->records().log_end(), Offset(8));
  EXPECT_TRUE(knows_producer(3));
}

TEST_F(TieredReplica, takes_no_state_from_records_that_an_unclean_election_has_discarded) {
  leader.end_of_first_epoch = 5;
  upload_and_restart();
  EXPECT_EQ(follower->records().log_end(), Offset(4));
  EXPECT_TRUE(knows_producer(1));
  EXPECT_FALSE(knows_producer(2)) << "its retry would be acknowledged as a duplicate";
  EXPECT_EQ(to_bytes(read(Offset(0)).value().records.view()), batches(0, 2));
}

TEST_F(TieredReplica, keeps_a_transaction_open_that_continued_in_the_discarded_records) {
  storage::PartitionLog& log = uploader->log();
  ASSERT_TRUE(stage.run(log.truncate_fully_and_start_at(Offset(0))));
  for (int offset = 0; offset < 6; ++offset) {
    record::BatchOptions options;
    options.base_offset = Offset(offset);
    options.leader_epoch = Epoch(1);
    options.producer_id = ProducerId(7);
    options.producer_epoch = ProducerEpoch(0);
    options.base_sequence = offset;
    options.transactional = true;
    record::BatchBuilder builder(options);
    builder.append(began, BytesView(), BytesView());
    ASSERT_TRUE(stage.run(log.append_as_follower(builder.build())));
  }
  ASSERT_TRUE(stage.run(log.roll()));
  leader.end_of_first_epoch = 5;
  upload_and_restart();
  ASSERT_EQ(follower->records().log_end(), Offset(4));
  EXPECT_EQ(follower->log().last_stable(), Offset(0)) << "the transaction may still be aborted";
  ASSERT_TRUE(knows_producer(7));
  EXPECT_LT(follower->log().producers().entry(ProducerId(7))->last_offset(), Offset(4));
}

TEST_F(TieredReplica, uploads_no_transaction_index_that_lacks_an_abort_of_its_segment) {
  storage::PartitionLog& log = uploader->log();
  ASSERT_TRUE(stage.run(log.truncate_fully_and_start_at(Offset(0))));
  Bytes records = storage::testing::damaged::in_transaction(0, 0);
  record::stamp_leader_epoch(records, Epoch(1));
  append(records, record::build_marker_batch({record::ControlType::abort, 1}, ProducerId(50),
                                             ProducerEpoch(0), began, Offset(1), Epoch(1)));
  ASSERT_TRUE(stage.run(log.append_as_follower(records)));
  ASSERT_TRUE(stage.run(log.roll()));
  ASSERT_TRUE(stage.run(log.close()));
  stage.run(uploader->stop());
  // As in a directory that Kafka has written, nothing shows that the index existed.
  for (const std::string name : {"00000000000000000000.txnindex", "cairn-txnindex-sums"})
    ASSERT_TRUE(stage.run(stage.process().disk().remove("/data/uploader/topic-0/" + name)));
  uploader = open_replica("/data/uploader", Offset(2));
  uploader->log().set_high_watermark(Offset(2));
  EXPECT_EQ(code_of(upload()), ErrorCode::corrupt_message);
  ASSERT_TRUE(upload());
  const auto aborted =
      stage.run(uploader->log().aborted_transactions(Offset(0), Offset(2))).value();
  ASSERT_EQ(aborted.size(), 1U);
  const Bytes index = log::encode_transaction_index(aborted);
  const auto has_index = [&](const std::string& path) {
    return as_text(stage.machine().content(path).value()).contains(as_text(index));
  };
  EXPECT_TRUE(std::ranges::any_of(stage.machine().files_below("/store"), has_index));
}

TEST_F(TieredReplica, does_not_restart_while_a_request_to_the_leader_fails) {
  ASSERT_TRUE(upload());
  for (leader.failing = 0; restart() != true; ++leader.failing, leader.requests = 0) {
    ASSERT_GT(leader.requests, leader.failing);
    EXPECT_EQ(follower->records().log_end(), Offset(0));
  }
  EXPECT_EQ(leader.requests, leader.failing) << "a failure was ignored";
  EXPECT_EQ(follower->records().log_end(), Offset(6));
}

TEST_F(TieredReplica, does_not_restart_below_the_leaders_log_start) {
  leader.log_start = 7;
  upload_and_restart();
  EXPECT_EQ(follower->records().log_end(), Offset(0));
}

TEST_F(TieredReplica, reports_a_missing_segment_and_restarts_once_it_is_uploaded) {
  EXPECT_EQ(restart(), false);
  EXPECT_TRUE(follower->remote()->restart.failure().message().contains("no remote segment"));
  upload_and_restart();
  EXPECT_EQ(follower->remote()->restart.failure().message(), "");
}

TEST_F(TieredReplica, lists_no_segment_if_a_local_read_fails_during_its_upload) {
  stage.machine().faults().fails = [](std::string_view operation, const std::string& path) {
    return operation == "read" && path.starts_with("/data/uploader/");
  };
  EXPECT_FALSE(upload());
  EXPECT_EQ(topic.end(), Offset(0));
}

TEST_F(TieredReplica, lists_no_segment_that_was_truncated_after_it_was_chosen) {
  SegmentUpload segment(logs, *uploader,
                        storage::PartitionLog::Tiers(uploader->log()).segments().front());
  ASSERT_TRUE(stage.run(uploader->cut_as_follower(Epoch(2), Offset(4), no_offset)));
  EXPECT_EQ(code_of(stage.run(segment.run(SegmentUpload::Trust::batches))),
            ErrorCode::not_leader_or_follower);
  EXPECT_EQ(topic.end(), Offset(0));
}

TEST_F(TieredReplica, serves_a_blocking_reader_each_batch_once) {
  upload_and_restart();
  for (int number = 0; number < 3; ++number) {
    const PartitionSlice slice = read(Offset(2 * number), 1).value();
    EXPECT_EQ(to_bytes(slice.records.view()), batches(number, number + 1));
    EXPECT_EQ(slice.next_offset, Offset(2 * number + 2));
  }
}

TEST_F(TieredReplica, fails_a_blocking_read_while_the_store_fails_or_its_memory_is_taken) {
  upload_and_restart();
  fail_reads_of_segments();
  EXPECT_EQ(code_of(read(Offset(0))), ErrorCode::unknown_server_error);
  stage.machine().faults() = {};
  stage.world().run_for(1min);
  ASSERT_TRUE(stage.run(tier.reserve(store.memory_bytes)));
  EXPECT_EQ(code_of(read(Offset(0))), ErrorCode::replica_not_available);
  tier.release(store.memory_bytes);
  EXPECT_EQ(to_bytes(read(Offset(0)).value().records.view()), batches(0, 3));
}

TEST_F(TieredReplica, reports_an_object_that_fails_searches_by_time_until_it_is_readable) {
  upload_and_restart();
  fail_reads_of_segments();
  EXPECT_EQ(code_of(find_time(began + 1'000)), ErrorCode::unknown_server_error);
  stage.world().run_for(1min);
  EXPECT_NE(follower->remote()->reads.failure().message(), "");
  stage.machine().faults() = {};
  stage.world().run_for(1min);
  EXPECT_EQ(follower->remote()->reads.failure().message(), "");
  EXPECT_EQ(find_time(began + 1'000).value().value_or(storage::TimestampHit()).offset, Offset(2));
  EXPECT_FALSE(find_time(began + 9'000).value());
}

class UploadWithFailingCall : public TieredReplica {
 public:
  /// Returns whether the upload made that many calls.
  bool run(int failing) {
    int calls = 0;
    stage.machine().faults().fails = [&](std::string_view, const std::string&) {
      return calls++ == failing;
    };
    const Result<> uploaded = upload();
    stage.machine().faults() = {};
    const Result<bool> restarted = restart();
    EXPECT_TRUE(!uploaded || restarted == true);
    if (restarted == true) {
      follower->log().set_high_watermark(Offset(6));
      EXPECT_EQ(to_bytes(read(Offset(0)).value().records.view()), batches(0, 3));
      EXPECT_TRUE(knows_producer(0));
    }
    return calls > failing;
  }

 private:
  void TestBody() override {}
};

TEST(UploadFaults, leave_a_whole_segment_or_none) {
  for (int failing = 0; !HasFailure(); ++failing) {
    SCOPED_TRACE(failing);
    if (!UploadWithFailingCall().run(failing)) break;
  }
}

TEST_F(TieredReplica, lists_no_segment_after_uploads_were_disabled) {
  stage.options.tiering.is_enabled = false;
  uploader->configure(stage.options, 1);
  EXPECT_FALSE(upload());
  EXPECT_EQ(topic.end(), Offset(0));
}

}  // namespace cairn::partition::tiered_replica_test
