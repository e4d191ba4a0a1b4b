// SPDX-License-Identifier: Apache-2.0
// Decisions that must wait while the metadata's end or the store's health is unknown.
#include <gmock/gmock.h>

#include <cairn/record/builder.hpp>
#include <cairn/remote/listed_segments.hpp>
#include <cairn/remote/remote_tier.hpp>

#include "run_task.hpp"
#include "tests/unit/metadata/cluster.hpp"

namespace cairn::remote::unknown_states_test {
namespace {

using runtime::Task;
using tiering::SegmentState;

/// One partition, whose leader may be new and not know yet that its records are committed.
class LaggingTopic final : public MetadataTopic {
 public:
  Task<> create() override { co_return; }
  Task<Result<Offset>> append(TopicId, PartitionIndex, Bytes batch) override {
    const Offset base(std::ssize(batches_));
    store_big_endian(batch.data(), base.value());
    batches_.push_back(std::move(batch));
    co_return base;
  }
  Task<Result<MetadataSlice>> read(TopicId, PartitionIndex, Offset from) override {
    const Offset end(is_lagging ? lagging_end : std::ssize(batches_));
    Bytes batch;
    if (from < end) batch = batches_.at(static_cast<std::size_t>(from.value()));
    co_return MetadataSlice{protocol::Records::owning(std::move(batch)), end};
  }
  Task<Result<Offset>> log_start(PartitionIndex) override { co_return Offset(0); }
  Task<Result<Offset>> committed_end(PartitionIndex) override {
    if (is_lagging) co_return fail(ErrorCode::offset_not_available);
    co_return Offset(std::ssize(batches_));
  }

  bool is_lagging = false;
  std::ptrdiff_t lagging_end = 0;

 private:
  std::vector<Bytes> batches_;
};

/// It keeps its objects in memory, unless `status` is set.
class MemoryServer final : public runtime::HttpClient {
 public:
  explicit MemoryServer(runtime::Clock& clock) : clock_(clock) {}
  Task<Result<runtime::HttpReply>> send(const runtime::HttpCall& call) override {
    co_await clock_.sleep_for(delay);
    if (call.method == "DELETE" && is_emptied_by_deletion) objects.clear();
    if (status) co_return runtime::HttpReply{.status = *status};
    if (call.method == "PUT") objects[call.url] = Bytes(call.body.begin(), call.body.end());
    if (call.method == "DELETE") objects.erase(call.url);
    if (call.method != "GET") co_return runtime::HttpReply{.status = 200};
    if (!objects.contains(call.url)) co_return runtime::HttpReply{.status = 404};
    co_return runtime::HttpReply{.status = 200, .body = objects[call.url]};
  }

  std::map<std::string, Bytes> objects;
  std::optional<int> status;
  bool is_emptied_by_deletion = false;
  Duration delay = std::chrono::milliseconds(1);

 private:
  runtime::Clock& clock_;
};

class UnknownStates : public ::testing::Test {
 protected:
  UnknownStates() {
    using metadata::testing::Cluster;
    (void)cluster.create_one(Cluster::assigned(std::string(config::remote_metadata_topic), {{1}}));
    tier.adopt(image(), {}, "cluster");
  }
  ~UnknownStates() override { EXPECT_TRUE(run(stop())); }

  template <class T>
  Result<T> run(Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }
  Task<Result<>> stop() {
    co_await tier.stop();
    co_return Result<>();
  }
  std::shared_ptr<const metadata::Image> image() const {
    return std::make_shared<const metadata::Image>(cluster.image);
  }
  void add_event(SegmentState state) {
    tiering::SegmentEvent event{key, "deleted", {.id = {1, 1}, .next = Offset(2), .size = 1}};
    event.segment.state = state;
    event.is_update = state != SegmentState::copy_started;
    const Bytes value = tiering::encode_event(event);
    record::BatchBuilder batch;
    batch.append(0, std::nullopt, value);
    ASSERT_TRUE(run(topic.append({}, PartitionIndex(0), batch.build())));
  }
  Result<std::optional<std::string>> listed_topic() {
    return run(find_listed_topic(process.shard().clock(), topic, image()));
  }

  world::World simulation{1};
  world::Process& process = simulation.start("node");
  metadata::testing::Cluster cluster;
  const tiering::PartitionKey key{TopicId{5, 5}, PartitionIndex(0)};
  LaggingTopic topic;
  MemoryServer server{process.shard().clock()};
  RemoteTier tier{RemoteSeams{process.shard(), process.disk(), server},
                  {.location = config::S3Location{.bucket = "bucket",
                                                  .endpoint = "https://store.invalid",
                                                  .access_key_id = "id",
                                                  .secret_access_key = "secret"},
                   .memory_bytes = std::size_t{64} << 20},
                  {BrokerId(1), "/none"},
                  topic,
                  [](const status::RemoteStore&) {}};
};

TEST_F(UnknownStates, a_segment_is_listed_until_its_deletion_has_finished) {
  for (const SegmentState state :
       {SegmentState::copy_started, SegmentState::copy_finished, SegmentState::delete_started}) {
    add_event(state);
    EXPECT_EQ(listed_topic().value(), "deleted");
  }
  add_event(SegmentState::delete_finished);
  EXPECT_EQ(listed_topic().value(), std::nullopt);
}

TEST_F(UnknownStates, a_lagging_high_watermark_does_not_prove_that_nothing_was_uploaded_U30) {
  add_event(SegmentState::copy_started);
  add_event(SegmentState::copy_finished);
  topic.is_lagging = true;
  EXPECT_EQ(code_of(listed_topic()), ErrorCode::replica_not_available);
  EXPECT_EQ(code_of(run(tier.remainder(key))), ErrorCode::replica_not_available);
}

TEST_F(UnknownStates, a_lagging_high_watermark_does_not_prove_that_an_object_is_lost) {
  tiering::CopyQuery query{{.partition = key, .log_end = Offset(2)}, Offset(0), Offset(2)};
  query.replica.epochs.assign(Epoch(0), Offset(0));
  add_event(SegmentState::copy_started);
  add_event(SegmentState::copy_finished);
  ASSERT_TRUE(run(tier.verify(query)).value().defect);
  topic.is_lagging = true;
  topic.lagging_end = 2;
  add_event(SegmentState::delete_started);
  EXPECT_EQ(code_of(run(tier.verify(query))), ErrorCode::replica_not_available);
  topic.is_lagging = false;
  EXPECT_FALSE(run(tier.verify(query)).value().defect);
}

TEST_F(UnknownStates, a_probe_that_is_under_way_does_not_prove_that_the_store_works_U31) {
  server.status = 400;
  server.delay = std::chrono::seconds(8);
  EXPECT_EQ(code_of(run(tier.check_store())), ErrorCode::network_exception);
}

TEST_F(UnknownStates, status_404_to_every_request_does_not_prove_a_deletion_U33) {
  add_event(SegmentState::copy_started);
  add_event(SegmentState::copy_finished);
  simulation.run_for(std::chrono::milliseconds(500));  // for the owner mark
  server.status = 404;
  EXPECT_FALSE(run(tier.delete_segments({.partition = key}, tiering::Tiering::disabled)));
  EXPECT_EQ(listed_topic().value(), "deleted");
}

TEST_F(UnknownStates, an_emptied_store_is_not_used_until_it_is_claimed) {
  simulation.run_for(std::chrono::seconds(5));
  server.objects.clear();
  EXPECT_FALSE(
      run(tier.upload({.partition = key, .topic = "t", .segment = {}, .indexes = {}, .read = {}})));
  EXPECT_THAT(run(tier.check_store()).error().message(), ::testing::HasSubstr("has vanished"));
  EXPECT_TRUE(server.objects.empty());
  tier.adopt(image(), {.claim = 1}, "cluster");
  EXPECT_TRUE(run(tier.check_store()));
}

TEST_F(UnknownStates, a_deletion_in_a_store_that_was_just_replaced_is_not_done_REP3) {
  add_event(SegmentState::copy_started);
  add_event(SegmentState::copy_finished);
  simulation.run_for(std::chrono::seconds(5));
  const std::map<std::string, Bytes> right_store = server.objects;
  server.is_emptied_by_deletion = true;
  EXPECT_FALSE(run(tier.delete_segments({.partition = key}, tiering::Tiering::disabled)));
  EXPECT_EQ(listed_topic().value(), "deleted");
  server.is_emptied_by_deletion = false;
  server.objects = right_store;
  EXPECT_TRUE(run(tier.delete_segments({.partition = key}, tiering::Tiering::disabled)));
  EXPECT_EQ(listed_topic().value(), std::nullopt);
}

}  // namespace
}  // namespace cairn::remote::unknown_states_test
