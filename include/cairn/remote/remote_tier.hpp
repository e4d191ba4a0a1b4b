// SPDX-License-Identifier: Apache-2.0
// A broker's access to remote storage: the store, the metadata of the segments, the cache and the
// node's limits. It decides nothing about local logs. It also deletes the segments of deleted
// topics whose metadata partition this broker leads, so they go even if all their replicas were
// down. Owner: the node. Except where noted, call it on its shard, and stop() it before it is
// destroyed.
#pragma once

#include <memory>

#include <cairn/metadata/image.hpp>
#include <cairn/remote/metadata_topic.hpp>
#include <cairn/remote/object_store.hpp>
#include <cairn/remote/operations.hpp>
#include <cairn/runtime/permits.hpp>
#include <cairn/status/report.hpp>

namespace cairn::remote {

/// Errors: network_exception if the store fails, replica_not_available if the metadata is
/// unavailable, corrupt_message if a segment cannot be read.
class RemoteTier {
 public:
  using StatusListener = std::function<void(const status::RemoteStore&)>;

  /// `listener` is told when the store begins or ceases to fail, or changes its owner.
  RemoteTier(const RemoteSeams& seams, const config::RemoteStorageConfig& config, LocalBroker self,
             MetadataTopic& topic, StatusListener listener);
  ~RemoteTier();

  /// These two may be used on any shard.
  runtime::Shard& shard() const;
  runtime::Permits& uploads();

  /// The first call starts the background tasks.
  void adopt(std::shared_ptr<const metadata::Image> image, const config::RemoteLimits& limits,
             const std::string& cluster_id);
  runtime::Task<> stop();

  /// Bounds the records that wait on the data shards for their readers. False: cancelled.
  runtime::Task<bool> reserve(std::size_t bytes);
  void release(std::size_t bytes);

  runtime::Task<Result<RemoteBatches>> read(RemoteRead request);
  /// The first record below the local start whose timestamp is at least `timestamp`.
  runtime::Task<Result<std::optional<RemoteRecord>>> find_time(tiering::ReplicaView replica,
                                                               std::int64_t timestamp);
  /// For a follower whose leader has the record `last` in `epoch`, and no earlier one on its disk.
  runtime::Task<Result<RestartPoint>> restart_point(tiering::PartitionKey partition, Offset last,
                                                    Epoch epoch);
  /// For a leader with an empty log. Its end is 0 if nothing was uploaded.
  runtime::Task<Result<RemoteRemainder>> remainder(tiering::PartitionKey partition);

  /// Probes the store now, however long that takes.
  runtime::Task<Result<>> check_store();
  runtime::Task<Result<Inventory>> inventory(InventoryQuery query);
  /// Looks for the objects now. A defect of a segment is a result, and no error.
  runtime::Task<Result<Verification>> verify(tiering::CopyQuery query);
  runtime::Task<Result<>> upload(Upload upload);
  /// Deletes those that have a tiering::deletion_reason(), and returns their number.
  runtime::Task<Result<std::size_t>> delete_segments(tiering::ReplicaView replica,
                                                     tiering::Tiering tiering);
  /// Lists the segments again whose manifests are in the store, and returns their number.
  /// It fails if the store denies a manifest, but may have listed the others.
  runtime::Task<Result<std::size_t>> rebuild(tiering::ReplicaView replica, std::string topic);

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace cairn::remote
