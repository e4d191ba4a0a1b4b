// SPDX-License-Identifier: Apache-2.0
// One broker's RemoteTier and S3 store, with scripted failures of the bucket.
#include <cairn/remote/remote_tier.hpp>

#include "../unit/metadata/cluster.hpp"
#include "../unit/remote/memory_topic.hpp"
#include "../unit/storage/stage.hpp"
#include "sim_bucket.hpp"

namespace cairn::simulation::remote_tier {
namespace {

using runtime::HttpCall;
using runtime::HttpReply;
using runtime::Task;

/// Responds with an error to the next requests whose method and URL contain a text.
class Interceptor final : public runtime::HttpClient {
 public:
  explicit Interceptor(std::unique_ptr<HttpClient> inner) : inner_(std::move(inner)) {}
  Task<Result<HttpReply>> send(const HttpCall& call) override {
    if (count == 0 || call.method != method || !call.url.contains(text))
      co_return co_await inner_->send(call);
    --count;
    co_return HttpReply{.status = status, .body = to_bytes("<Error><Code>No</Code></Error>")};
  }

  std::string method, text;
  int status = 403, count = 0;

 private:
  std::unique_ptr<HttpClient> inner_;
};

class RemoteTierTest : public ::testing::Test {
 protected:
  RemoteTierTest() {
    using metadata::testing::Cluster;
    (void)cluster.create_one(Cluster::assigned(std::string(config::remote_metadata_topic), {{1}}));
    (void)cluster.create_one(Cluster::assigned("t", {{2}}));
    key = {cluster.image.topic("t")->id, PartitionIndex(0)};
    cluster.image.offset = Offset(10);
  }
  ~RemoteTierTest() override {
    for (const auto& tier : tiers) stage.run(tier->stop());
  }

  void intercept(std::string method, std::string text, int status, int count) {
    std::tie(http.method, http.text, http.status, http.count) =
        std::tie(method, text, status, count);
  }
  void adopt(remote::RemoteTier& tier) const {
    tier.adopt(std::make_shared<const metadata::Image>(cluster.image),
               {.task_interval = std::chrono::seconds(1)}, "cluster");
  }
  remote::RemoteTier& start_broker(int id) {
    tiers.push_back(std::make_unique<remote::RemoteTier>(seams, config,
                                                         remote::LocalBroker{BrokerId(id), "/none"},
                                                         topic, [](const status::RemoteStore&) {}));
    adopt(*tiers.back());
    return *tiers.back();
  }
  static Task<Result<protocol::Records>> take(Bytes& batch) {
    co_return protocol::Records::owning(std::exchange(batch, {}));
  }
  void upload(remote::RemoteTier& leader, Offset start) {
    Bytes batch = storage::testing::make_batch({.records = 2});
    store_big_endian(batch.data(), start.value());
    store_big_endian(batch.data() + 12, std::int32_t{0});  // the leader epoch
    const tiering::RemoteSegment segment{.start = start,
                                         .next = start + 2,
                                         .max_timestamp = INT64_MAX,
                                         .size = static_cast<std::int32_t>(batch.size())};
    const auto read = [&batch] { return take(batch); };
    ASSERT_TRUE(stage.run(leader.upload({key, "t", segment, {}, 1, read})));
  }
  void upload_as_leader() {
    upload(start_broker(2), Offset(0));
    pass_time();
    ASSERT_EQ(segment_objects(), 3);
  }
  tiering::ReplicaView replica() const {
    tiering::ReplicaView view{.partition = key, .log_end = Offset(100)};
    view.epochs.assign(Epoch(0), Offset(0));
    return view;
  }
  void remove_topic() {
    protocol::RemoveTopicRecord removal;
    removal.topic_id = key.topic;
    cluster.apply_all({{std::move(removal), 0}});
  }
  std::ptrdiff_t segment_objects() const {
    return std::ranges::count_if(
        bucket.objects(), [](const auto& one) { return !SimBucket::is_owner_mark(one.first); });
  }
  void pass_time() { stage.world().run_for(std::chrono::seconds(20)); }

  storage::testing::Stage stage;
  metadata::testing::Cluster cluster{3};
  tiering::PartitionKey key;
  SimBucket bucket{stage.world()};
  Interceptor http{bucket.client(stage.process().clock())};
  remote::testing::MemoryTopic topic;
  remote::RemoteSeams seams{stage.process().shard(), stage.process().disk(), http, {}, 1'000};
  config::RemoteStorageConfig config{.location = config::S3Location{.bucket = "bucket",
                                                                    .endpoint = "http://store:9000",
                                                                    .access_key_id = "simulated",
                                                                    .secret_access_key = "secret"},
                                     .memory_bytes = std::size_t{64} << 20};
  std::vector<std::unique_ptr<remote::RemoteTier>> tiers;
};

TEST_F(RemoteTierTest, repeats_a_completion_that_fails_with_status_200) {
  intercept("POST", "uploadId=", 200, 1);
  ASSERT_TRUE(stage.run(remote::open_store(config, seams)->put_bytes("k", Bytes(2'500))));
  EXPECT_EQ(bucket.objects().size(), 1U);
}

TEST_F(RemoteTierTest, aborts_an_interrupted_multipart_upload) {
  const auto store = remote::open_store(config, seams);
  intercept("PUT", "partNumber=2", 403, 1);
  ASSERT_FALSE(stage.run(store->put_bytes("k", Bytes(2'500))));
  ASSERT_TRUE(stage.run(store->remove("k", 2'500)));
  EXPECT_EQ(bucket.open_uploads(), 0U);
}

TEST_F(RemoteTierTest, reads_metadata_that_it_skipped_before_it_had_the_replica) {
  upload_as_leader();
  remote::RemoteTier& newcomer = start_broker(1);
  pass_time();
  const auto inventory = stage.run(newcomer.inventory({{.partition = key}}));
  ASSERT_TRUE(inventory);
  EXPECT_EQ(inventory->known_segments, 1);
}

TEST_F(RemoteTierTest, waits_for_late_objects_before_it_deletes_an_unfinished_upload) {
  const tiering::SegmentEvent started{
      key, "t", {.id = Uuid::random(stage.world().random()), .next = Offset(2), .size = 1}};
  const Bytes value = tiering::encode_event(started);
  record::BatchBuilder batch;
  batch.append(0, std::nullopt, value);
  ASSERT_TRUE(stage.run(topic.append({}, PartitionIndex(0), batch.build())));
  remote::RemoteTier& successor = start_broker(2);
  const auto delete_obsolete = [&] {
    const tiering::ReplicaView trimmed{.partition = key, .log_start = Offset(2)};
    return stage.run(successor.delete_segments(trimmed, tiering::Tiering::enabled));
  };
  ASSERT_TRUE(delete_obsolete());
  pass_time();
  const std::string late = tiering::object_key("", "t", key, started.segment) + ".log";
  ASSERT_TRUE(stage.run(remote::open_store(config, seams)->put_bytes(late, Bytes(1))));
  stage.world().run_for(std::chrono::minutes(1));
  ASSERT_TRUE(delete_obsolete());
  EXPECT_EQ(segment_objects(), 0);
}

TEST_F(RemoteTierTest, makes_all_segments_unreadable_before_it_deletes_an_object) {
  remote::RemoteTier& leader = start_broker(2);
  for (const int start : {0, 2, 4}) upload(leader, Offset(start));
  intercept("DELETE", ".rsm-manifest", 403, 1);
  EXPECT_FALSE(stage.run(leader.delete_segments(replica(), tiering::Tiering::disabled)));
  const auto found = stage.run(leader.verify({replica(), Offset(2), Offset(6)}));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->verified_end, Offset(2));
}

TEST_F(RemoteTierTest, reads_another_upload_of_the_records_if_an_object_is_denied) {
  remote::RemoteTier& leader = start_broker(2);
  for (int i = 0; i < 2; ++i) upload(leader, Offset(0));
  tiering::ReplicaView view = replica();
  view.local_start = Offset(2);
  intercept("GET", ".log", 403, 1);
  const auto batches = stage.run(leader.read({view, Offset(0), Offset(2), 1'000}));
  ASSERT_TRUE(batches);
  EXPECT_EQ(batches->next, Offset(2));
}

TEST_F(RemoteTierTest, verifies_each_object_without_the_cache) {
  remote::RemoteTier& leader = start_broker(2);
  upload(leader, Offset(0));
  for (const char* suffix : {".rsm-manifest", ".indexes", ".log"}) {
    const auto verify = [&] { return stage.run(leader.verify({replica(), Offset(0), Offset(2)})); };
    EXPECT_EQ(verify().value().verified_end, Offset(2));
    intercept("GET", suffix, 403, 1);
    const remote::Verification found = verify().value();
    EXPECT_EQ(found.verified_end, Offset(0)) << suffix;
    EXPECT_TRUE(found.defect && found.has_lost_its_copy) << suffix;
  }
}

TEST_F(RemoteTierTest, deletes_the_objects_of_its_deleted_partition_if_kafka_leads_the_metadata) {
  protocol::RegisterBrokerRecord kafka;  // without Cairn's features
  kafka.broker_id = 1;
  kafka.broker_epoch = 200;
  cluster.apply_all({{std::move(kafka), 4}});
  protocol::ConfigRecord tiered;
  tiered.resource_type = std::to_underlying(metadata::ResourceType::topic);
  tiered.resource_name = "t";
  tiered.name = "remote.storage.enable";
  tiered.value = "true";
  cluster.apply_all({{std::move(tiered), 0}});
  upload_as_leader();
  remove_topic();
  adopt(*tiers.back());
  pass_time();
  EXPECT_EQ(segment_objects(), 0);
}

TEST_F(RemoteTierTest, keeps_the_objects_of_a_topic_that_rescued_metadata_lacks) {
  upload_as_leader();
  remote::RemoteTier& metadata_leader = start_broker(1);
  remove_topic();
  cluster.image.offset = Offset(1'000'000'005);
  adopt(metadata_leader);
  pass_time();
  EXPECT_EQ(segment_objects(), 3);
}

TEST_F(RemoteTierTest, deletes_nothing_of_a_topic_that_is_newer_than_its_image) {
  upload_as_leader();
  remove_topic();
  cluster.image.offset = Offset(9);
  const Offset events = topic.end();
  start_broker(1);
  pass_time();
  EXPECT_EQ(segment_objects(), 3);
  EXPECT_EQ(topic.end(), events);  // Kafka would apply a deletion that the fence makes void
}

TEST_F(RemoteTierTest, deletes_the_objects_of_a_deleted_topic_without_a_replica_despite_failures) {
  upload_as_leader();
  remove_topic();
  intercept("DELETE", ".indexes", 403, 2);
  start_broker(1);
  pass_time();
  EXPECT_EQ(segment_objects(), 0);
}

}  // namespace
}  // namespace cairn::simulation::remote_tier
