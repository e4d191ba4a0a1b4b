// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cairn/metadata/replay.hpp>
#include <cairn/record/builder.hpp>

#include "metadata_feeds.hpp"
#include "run_task.hpp"
#include "simulation/world/world.hpp"

namespace cairn::remote::extensions_test {
namespace {

/// A partition of __remote_log_metadata that holds one batch.
struct OneBatch final : MetadataTopic {
  runtime::Task<> create() override { co_return; }
  runtime::Task<Result<Offset>> append(TopicId, PartitionIndex, Bytes appended) override {
    batch = std::move(appended);
    co_return Offset(0);
  }
  runtime::Task<Result<MetadataSlice>> read(TopicId, PartitionIndex, Offset) override {
    co_return MetadataSlice{protocol::Records::owning(batch), Offset(1)};
  }
  runtime::Task<Result<Offset>> log_start(PartitionIndex) override { co_return Offset(0); }
  runtime::Task<Result<Offset>> committed_end(PartitionIndex) override { co_return Offset(0); }

  Bytes batch;
};

class Extensions : public ::testing::Test {
 protected:
  Extensions() {
    auto image = std::make_shared<metadata::Image>();
    add_topic(*image, "__remote_log_metadata", {7, 1});
    add_topic(*image, "t", event.partition.topic);
    feeds.adopt(std::move(image));
  }

  static void add_topic(metadata::Image& image, std::string name, TopicId id) {
    const protocol::PartitionRecord partition{
        .partition_id = 0, .topic_id = id, .replicas = {1}, .isr = {1}, .leader = 1};
    EXPECT_TRUE(apply(image, metadata::Record{protocol::TopicRecord{std::move(name), id}, 0}));
    EXPECT_TRUE(apply(image, metadata::Record{partition, 0}));
  }
  template <class T>
  Result<T> run(runtime::Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }

  world::World simulation{1};
  world::Process& process = simulation.start("node");
  OneBatch topic;
  MetadataFeeds feeds{process.shard().clock(), topic, BrokerId(1)};
  tiering::SegmentEvent event{.partition = {{7, 2}, PartitionIndex(0)},
                              .topic = "t",
                              .segment = {.id = {7, 3}, .start = Offset(500), .next = Offset(600)},
                              .timestamp = 1'000};
};

TEST_F(Extensions, a_segment_event_is_written_with_two_headers) {
  event.log_start = Offset(120);
  event.decided_at = Offset(4711);
  ASSERT_TRUE(run(feeds.append({event})));

  std::vector<std::string> headers;
  record::BatchIterator batches(topic.batch, record::BatchIterator::Check::crc);
  ASSERT_TRUE(record::for_each_record(batches.next().value(), {}, [&](const auto& one) {
    for (const record::Header header : one.headers)
      headers.push_back(fmt::format("{}={}", header.key, as_text(header.value.value())));
  }));
  EXPECT_THAT(headers, ::testing::ElementsAre("cairn.log.start=120", "cairn.metadata.offset=4711"));
}

TEST_F(Extensions, a_segment_event_is_read_with_two_headers) {
  const std::array headers{record::Header{"cairn.log.start", as_bytes("120")},
                           record::Header{"cairn.metadata.offset", as_bytes("4711")}};
  record::BatchBuilder batch;
  batch.append(event.timestamp, std::nullopt, tiering::encode_event(event), headers);
  topic.batch = batch.build();

  const Result<SharedCatalog> catalog = run(feeds.current(event.partition));
  ASSERT_TRUE(catalog);
  EXPECT_EQ((*catalog)->deleted_end(), Offset(120));
  EXPECT_EQ((*catalog)->fence(), Offset(4711));
}

}  // namespace
}  // namespace cairn::remote::extensions_test
