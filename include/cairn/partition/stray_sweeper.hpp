// SPDX-License-Identifier: Apache-2.0
// Deletes the strays of a shard whose partitions now live on other brokers. Invariants: a stray
// goes only if its topic was deleted, or directly after its partition's replicas, which are all in
// sync, have given the proof of log/stray_proof.hpp; there is no task while there is no stray.
// Owner: Replication.
#pragma once

#include <map>
#include <memory>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/storage/metadata_history.hpp>
#include <cairn/storage/strays.hpp>
#include <cairn/transport/peer.hpp>

namespace cairn::partition {

class StraySweeper {
 public:
  StraySweeper(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config)
      : shard_(shard), network_(network), config_(config), tasks_(shard.context()) {}

  /// After the partitions have applied the image. `environment` and `history` outlive this.
  void review(std::shared_ptr<const metadata::Image> image, storage::Environment& environment,
              storage::MetadataHistory& history);
  runtime::Task<> stop();

 private:
  struct Known {
    storage::Stray stray = {};
    Epoch uncovered_in = no_epoch;          // the replicas of this leader epoch lack its records
    std::optional<Offset> corrupt_at = {};  // on a replica, at some time
    std::optional<log::StrayVerdict> reported = {};
    bool is_dated = false;
    std::optional<std::int64_t> max_timestamp = {};  // once it is dated; nothing if unknown
  };
  using Peers = std::map<BrokerId, std::unique_ptr<transport::Peer>>;

  runtime::Task<> run(storage::Environment& environment);
  /// Fails if another attempt may succeed.
  runtime::Task<Result<>> sweep(storage::Environment& environment, std::string path,
                                TopicPartition id, Peers& peers);
  runtime::Task<Result<>> read(storage::Environment& environment, std::string path);
  runtime::Task<Result<>> remove(storage::Environment& environment, std::string path,
                                 TopicPartition id, std::string_view reason);
  runtime::Task<Result<log::StrayVerdict>> judge(storage::Environment& environment,
                                                 std::string path, TopicPartition id,
                                                 metadata::Partition state, Peers& peers);
  runtime::Task<Result<std::vector<log::ReplicaEvidence>>> ask_replicas(Known known,
                                                                        PartitionIndex index,
                                                                        metadata::Partition state,
                                                                        Peers& peers);
  /// Whether all its records are older than the topic's retention.ms.
  runtime::Task<bool> has_expired(storage::Environment& environment, std::string path,
                                  std::string topic);
  /// Nothing if the topic's records do not expire.
  std::optional<std::int64_t> retention_ms(std::string_view topic) const;
  /// Null unless the partition exists, and has its full number of replicas in sync.
  const metadata::Partition* whole_partition(const TopicId& topic, PartitionIndex index) const;
  Result<transport::Peer*> peer_of(BrokerId id, Peers& peers) const;

  runtime::Shard& shard_;
  runtime::Network& network_;
  const config::ServerConfig& config_;
  std::shared_ptr<const metadata::Image> image_;
  storage::MetadataHistory* history_ = nullptr;
  std::map<std::string, Known> known_;  // by directory
  bool is_running_ = false, is_due_ = false;
  runtime::Event changed_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
