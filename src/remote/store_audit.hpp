// SPDX-License-Identifier: Apache-2.0
// Compares __remote_log_metadata with what the store holds now, in both directions: it looks for
// the objects of listed segments, and for the manifests of unlisted ones. It bypasses the download
// cache, and changes nothing in the store. Owner: RemoteTier.
#pragma once

#include <cairn/remote/operations.hpp>

#include "remote_writer.hpp"

namespace cairn::remote {

class StoreAudit {
 public:
  enum class Manifests : std::uint8_t { unlisted, all };
  struct StoredSegments {
    std::vector<tiering::SegmentEvent> events = {};
    Result<> access = {};  // fails if the store has denied a manifest, whose event is unknown
  };

  StoreAudit(runtime::Context& context, ObjectStore& store, StoreMonitor& monitor,
             MetadataFeeds& feeds, RemoteWriter& writer, std::string prefix);

  /// Also notes in the catalog which segments have failed.
  runtime::Task<Result<Verification>> verify(tiering::CopyQuery query);
  /// The events in the partition's manifests. An unfinished upload counts as unlisted.
  runtime::Task<Result<StoredSegments>> stored_segments(tiering::PartitionKey partition,
                                                        std::string topic, Manifests which);

 private:
  runtime::Task<Result<>> check_right_store(SharedCatalog catalog, tiering::ReplicaView replica);
  runtime::Task<Result<>> fence(SharedCatalog catalog, tiering::CopyQuery query);
  runtime::Task<> find_objects(std::string key, tiering::RemoteSegment segment, Result<>& outcome);
  runtime::Task<Result<>> check_objects(std::string key, tiering::RemoteSegment segment);
  runtime::Task<> read_upload_event(std::string key, Result<tiering::SegmentEvent>& event);
  runtime::Task<Result<Bytes>> get(std::string key, std::optional<ObjectRange> range);

  runtime::Context& context_;
  ObjectStore& store_;
  StoreMonitor& monitor_;
  MetadataFeeds& feeds_;
  RemoteWriter& writer_;
  std::string prefix_;
  Budget requests_;
  std::set<tiering::PartitionKey> recognized_;  // whose older records an unfamiliar store has
};

}  // namespace cairn::remote
