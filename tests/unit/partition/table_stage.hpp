// SPDX-License-Identifier: Apache-2.0
// The partitions of broker 1 on a simulated machine, as metadata say that the test changes. Broker
// 2 is one of them only. Every life opens the directory with the metadata of its beginning. Owner:
// a test.
#pragma once

#include <cairn/partition/partition_table.hpp>

#include "../metadata/cluster.hpp"
#include "../storage/directories_stage.hpp"

namespace cairn::partition::testing {

class TableStage {
 public:
  explicit TableStage(int brokers = 2) : metadata_(brokers) {}
  ~TableStage() {
    if (table_) stop();
  }

  /// A topic of one partition, led by the first of its replicas, all in sync.
  void create_topic(const std::string& name, std::vector<std::int32_t> replicas = {1}) {
    using metadata::testing::Cluster;
    const auto made = metadata_.create_one(Cluster::assigned(name, {std::move(replicas)}));
    EXPECT_EQ(made.error_code, ErrorCode::none);
  }
  void delete_topic(const std::string& name) {
    protocol::RemoveTopicRecord removal;
    removal.topic_id = id_of(name);
    metadata_.apply_all({{std::move(removal), 0}});
  }
  /// A new leader epoch, of the same leader or another.
  void elect_again(const std::string& name, std::int32_t leader = 1) {
    protocol::PartitionChangeRecord change;
    change.topic_id = id_of(name);
    change.partition_id = 0;
    change.leader = leader;
    metadata_.apply_all({{std::move(change), 0}});
  }
  TopicId id_of(const std::string& name) const { return metadata_.image.topic(name)->id; }

  void start() {
    begin();
    ASSERT_TRUE(stage().run(directories_->wait_recovered()));
    apply();
  }
  /// Does not wait for the logs, none of which is open yet.
  void begin_with_closed_logs() {
    directories_.opened_at_start = 0;
    begin();
  }
  void apply() { stage().run(table_->apply(image())); }
  void stop() {
    stage().run(table_->stop());
    table_.reset();
    directories_.stop();
  }

  std::shared_ptr<Partition> find(const std::string& name) const {
    return table_->find(name, PartitionIndex(0));
  }
  /// Two records; their first offset, or -1.
  std::int64_t append(const std::string& name, std::size_t value_size = 20) {
    const auto appended = stage().run(append_owned(find(name), value_size));
    return appended ? appended->first_offset.value() : -1;
  }

  /// Before start(): the partitions replicate. `controller` must outlive the stage.
  void connect(ControllerChannel& controller) { controller_ = &controller; }

  PartitionTable& table() { return *table_; }
  metadata::testing::Cluster& metadata() { return metadata_; }
  const config::ServerConfig& config() const { return metadata_.server; }
  storage::testing::Stage& stage() { return directories_.stage; }
  runtime::Shard& shard() { return stage().process().shard(); }

 private:
  void begin() {
    directories_.make();
    ASSERT_TRUE(stage().run(directories_->lock()));
    ASSERT_TRUE(stage().run(directories_->format("cluster", BrokerId(1))));
    table_ = std::make_unique<PartitionTable>(shard(), *directories_, metadata_.server);
    if (controller_ != nullptr) table_->connect(stage().process().network(), *controller_);
    ASSERT_TRUE(stage().run(table_->load(image())));
  }
  std::shared_ptr<const metadata::Image> image() const {
    return std::make_shared<const metadata::Image>(metadata_.image);
  }
  static runtime::Task<Result<PartitionAppended>> append_owned(std::shared_ptr<Partition> to,
                                                               std::size_t value_size) {
    Bytes batch = storage::testing::make_batch({.records = 2, .value_size = value_size});
    co_return co_await to->append({.batches = batch});
  }

  metadata::testing::Cluster metadata_;
  storage::testing::Directories directories_;
  std::unique_ptr<PartitionTable> table_;
  ControllerChannel* controller_ = nullptr;
};

}  // namespace cairn::partition::testing
