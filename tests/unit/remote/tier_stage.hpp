// SPDX-License-Identifier: Apache-2.0
// One broker's RemoteTier with a folder on a simulated disk, and a tiered partition whose segments
// a test uploads. Each call to the disk or to the metadata topic can fail. Owner: a test.
#pragma once

#include <gmock/gmock.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/remote/remote_tier.hpp>

#include "run_task.hpp"
#include "tests/unit/metadata/cluster.hpp"

namespace cairn::remote {

/// Counts calls, and fails those from `first` up to `end`.
struct CallFaults {
  bool fails() { return ++calls > first && calls <= end; }
  int calls = 0, first = 0, end = 0;
};

class FaultyTopic final : public MetadataTopic {
 public:
  explicit FaultyTopic(CallFaults& faults) : faults_(faults) {}

  runtime::Task<> create() override { co_return; }
  /// An append that fails alone has taken effect, as after a lost response.
  runtime::Task<Result<Offset>> append(TopicId, PartitionIndex, Bytes batch) override {
    const bool fails = faults_.fails();
    if (fails && is_lasting()) co_return failure();
    const Offset base = end;
    store_big_endian(batch.data(), base.value());
    end = record::BatchView::trusted(batch).next_offset();
    batches[base] = std::move(batch);
    if (fails) co_return failure();
    co_return base;
  }
  runtime::Task<Result<MetadataSlice>> read(TopicId, PartitionIndex, Offset from) override {
    if (faults_.fails()) co_return failure();
    if (from < start() || from > end) co_return fail(ErrorCode::offset_out_of_range);
    const Bytes batch = batches.contains(from) ? batches[from] : Bytes();
    co_return MetadataSlice{protocol::Records::owning(batch), end};
  }
  runtime::Task<Result<Offset>> log_start(PartitionIndex) override {
    if (faults_.fails()) co_return failure();
    co_return start();
  }
  runtime::Task<Result<Offset>> committed_end(PartitionIndex) override {
    if (faults_.fails()) co_return failure();
    co_return end;
  }

  std::map<Offset, Bytes> batches;
  Offset end{0};

 private:
  Offset start() const { return batches.empty() ? end : batches.begin()->first; }
  bool is_lasting() const { return faults_.end > faults_.first + 1; }
  std::unexpected<Error> failure() const {
    return fail(is_lasting() ? ErrorCode::not_leader_or_follower : ErrorCode::unknown_server_error);
  }

  CallFaults& faults_;
};

class NoServer final : public runtime::HttpClient {
 public:
  runtime::Task<Result<runtime::HttpReply>> send(const runtime::HttpCall&) override {
    co_return invalid("a folder needs no server");
  }
};

/// Each batch has one record, whose timestamp is ten times its offset. Producer 7 writes the record
/// at offset 1 in a transaction, which the second segment aborts.
struct TierStage {
  TierStage() {
    using metadata::testing::Cluster;
    (void)cluster.create_one(Cluster::assigned(std::string(config::remote_metadata_topic), {{1}}));
    (void)cluster.create_one(Cluster::assigned("t", {{1}}));
    protocol::ConfigRecord tiered;
    tiered.resource_type = std::to_underlying(metadata::ResourceType::topic);
    tiered.resource_name = "t";
    tiered.name = "remote.storage.enable";
    tiered.value = "true";
    cluster.apply_all({{std::move(tiered), 0}});
    cluster.image.offset = Offset(10);
    replica.partition = {cluster.image.topic("t")->id, PartitionIndex(0)};
    replica.epochs.assign(Epoch(0), Offset(0));
    EXPECT_TRUE(run(process.disk().create_directory("/store")));
    machine.faults().fails = [this](std::string_view, const std::string&) {
      return faults.fails();
    };
    restart();
  }
  ~TierStage() { EXPECT_TRUE(run(stop())); }

  template <class T>
  Result<T> run(runtime::Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }
  runtime::Task<Result<>> stop() const {
    if (tier) co_await tier->stop();
    co_return Result<>();
  }
  void adopt() const {
    tier->adopt(std::make_shared<const metadata::Image>(cluster.image), limits, "cluster");
  }
  /// Empties the caches of the metadata and of the downloads.
  void restart() {
    EXPECT_TRUE(run(stop()));
    tier = std::make_unique<RemoteTier>(RemoteSeams{process.shard(), process.disk(), server},
                                        config, LocalBroker{BrokerId(1), "/none"}, topic,
                                        [](const status::RemoteStore&) {});
    adopt();
    simulation.run_for(std::chrono::seconds(3));
  }

  Bytes batch_at(Offset offset) const {
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = Epoch(0)});
    if (offset == Offset(1)) builder.set_producer(ProducerId(7), ProducerEpoch(0), 0, true);
    const Bytes value(value_bytes, static_cast<std::byte>(offset.value()));
    builder.append(10 * offset.value(), std::nullopt, BytesView(value));
    return builder.build();
  }
  Bytes batches_of(Offset from, Offset to) const {
    Bytes batches;
    for (; from < to; from = from + 1) append(batches, batch_at(from));
    return batches;
  }
  static runtime::Task<Result<protocol::Records>> take(Bytes& batches) {
    co_return protocol::Records::owning(std::exchange(batches, {}));
  }
  Upload segment(int number) const {
    const Offset start(number * segment_records), next = start + segment_records;
    const auto batches = std::make_shared<Bytes>(batches_of(start, next));
    const std::array aborted{log::AbortedTransaction{ProducerId(7), Offset(1), start, start + 1}};
    std::array<log::ProducerEntry, 1> producers{};
    producers[0].id = ProducerId(number);
    const std::array epochs{log::EpochEntry{Epoch(0), Offset(0)}};
    return {.partition = replica.partition,
            .topic = "t",
            .segment = {.start = start,
                        .next = next,
                        .max_timestamp = 10 * (next - 1).value(),
                        .size = static_cast<std::int32_t>(batches->size()),
                        .may_have_aborts = number == 1},
            .indexes = {Bytes(), Bytes(), log::encode_producer_snapshot(producers),
                        log::encode_epoch_checkpoint(epochs),
                        number == 1 ? log::encode_transaction_index(aborted) : Bytes()},
            .index_interval_bytes = 1,
            .read = [batches] { return take(*batches); }};
  }
  /// The local segments are deleted afterwards.
  void upload_segments(int count) {
    for (int number = 0; number < count; ++number) EXPECT_TRUE(run(tier->upload(segment(number))));
    replica.local_start = replica.log_end = Offset(count * segment_records);
  }
  /// Whether the remote records from `from` on are those that were uploaded.
  runtime::Task<Result<bool>> has_records(Offset from, std::size_t max_bytes = 100) const {
    Bytes all;
    for (Offset at = from; at < replica.local_start;) {
      RemoteRead request{replica, at, replica.local_start, max_bytes};
      CO_TRY(const RemoteBatches read, co_await tier->read(std::move(request)));
      append(all, read.records.view());
      at = read.next;
    }
    co_return all == batches_of(from, replica.local_start);
  }
  /// Those of segments whose paths contain `part`, sorted.
  std::vector<std::string> objects(std::string_view part = "") const {
    std::vector<std::string> paths = machine.files_below("/store/t-");
    std::erase_if(paths, [part](const std::string& path) { return !path.contains(part); });
    return paths;
  }

  std::int64_t segment_records = 3;
  std::size_t value_bytes = 4;
  world::World simulation{1};
  world::Process& process = simulation.start("node");
  world::SimMachine& machine = simulation.machine("node");
  metadata::testing::Cluster cluster;
  tiering::ReplicaView replica{};
  CallFaults faults;
  FaultyTopic topic{faults};
  NoServer server;
  config::RemoteStorageConfig config{.location = config::FolderLocation{"/store/"},
                                     .memory_bytes = std::size_t{64} << 20};
  config::RemoteLimits limits;
  std::unique_ptr<RemoteTier> tier;
};

}  // namespace cairn::remote
