// SPDX-License-Identifier: Apache-2.0
// The partitions of one Fetch that one data shard owns: their state in the session, what they can
// offer, and their entries of the response. Records are read once, when the response is built, and
// are the file's own bytes. Owner: a ScatteredRead. Used on that shard.
#pragma once

#include <optional>
#include <vector>

#include <cairn/coordinator/shard_owners.hpp>

#include "partition_reader.hpp"
#include "sharding/scattered_read.hpp"

namespace cairn::broker {

/// What all parts know of the request. It is constant while they exist.
struct FetchCall {
  const RequestContext& context;
  const protocol::FetchRequest& request;
  coordinator::ShardOwners owners;
  bool by_id = false;
  std::shared_ptr<NodeFetchSession> session = {};  // null: the fetch has none
  std::uint64_t number = NodeFetchSession::first_request;
  std::vector<replication::FetchKey> forgotten = {};
};

struct FetchEntry {
  replication::FetchKey key;
  replication::ReadRank rank;
  protocol::FetchResponse::PartitionData data;
};

/// What a shard is given and what it returns. It belongs to that shard while its part exists.
struct ShardFetch {
  Broker* broker = nullptr;
  std::vector<replication::FetchPartition> named = {};

  std::vector<FetchEntry> entries = {};
  decltype(protocol::FetchResponse::node_endpoints) node_endpoints = {};
  bool was_overtaken = false;  // by a later request of the session
  bool came_late = false;      // so late that its changes to the session are lost
};

class FetchPart final : public ReadSource, private replication::FetchListener {
 public:
  FetchPart(const FetchCall& call, ShardFetch& shard);
  FetchPart(const FetchPart&) = delete;
  FetchPart& operator=(const FetchPart&) = delete;
  ~FetchPart() override;

  void watch(Doorbell& changed) override;
  Readable offer() override;
  runtime::Task<> read(std::span<replication::PlannedRead> reads) override;
  runtime::Task<> finish(std::size_t spare) override;

 private:
  void on_move() override { changed_->ring(); }
  void on_prompt() override;

  void begin_session();
  std::shared_ptr<partition::Partition> find(const replication::FetchKey& key) const;
  bool belongs_elsewhere(const replication::FetchKey& key) const;
  void want_due();
  void want(replication::SessionPartition& in_session, std::shared_ptr<partition::Partition> found);
  bool is_overtaken() const;
  void add_changed_partitions();
  void note_follower();
  void offer_remote(RemoteProgress& progress);
  runtime::Task<std::size_t> read_one(FetchedPartition& one, std::size_t max_bytes, bool is_first);
  std::size_t count_read(FetchedPartition& one);
  bool is_probe() const;
  void note_reading(const FetchedPartition& one, std::size_t bytes);
  void fail_partition(FetchedPartition& one, PartitionReader::Data& data);
  void report(FetchedPartition& one, PartitionReader::Data data);

  const FetchCall& call_;
  ShardFetch& shard_;
  Broker& broker_;
  PartitionReader reader_;
  status::ReaderId reader_id_;
  std::shared_ptr<replication::FetchSession> session_;
  std::vector<FetchedPartition> wanted_;  // only grows, so offers can refer to positions
  Doorbell* changed_ = nullptr;
  bool prompted_ = false;
  std::size_t bytes_in_turn_ = 0;
};

}  // namespace cairn::broker
