// SPDX-License-Identifier: Apache-2.0
// Reads a partition's records, aborted transactions and state from its remote segments. It
// remembers where each read ended. A reader that continues there needs no index, and gets blocks
// downloaded ahead of it, also across segments. Owner: RemoteTier.
#pragma once

#include <cairn/base/rate_limiter.hpp>
#include <cairn/remote/operations.hpp>

#include "metadata_feeds.hpp"
#include "segment_objects.hpp"

namespace cairn::remote {

class RemoteReader {
 public:
  RemoteReader(runtime::Clock& clock, MetadataFeeds& feeds, DownloadCache& cache,
               runtime::TaskGroup& tasks, std::string prefix)
      : clock_(clock), feeds_(feeds), cache_(cache), tasks_(tasks), prefix_(std::move(prefix)) {}

  void set_rate(Rate rate);

  runtime::Task<Result<RemoteBatches>> read(RemoteRead request);
  runtime::Task<Result<std::optional<RemoteRecord>>> find_time(tiering::ReplicaView replica,
                                                               std::int64_t timestamp);
  runtime::Task<Result<RestartPoint>> restart_point(tiering::PartitionKey partition, Offset last,
                                                    Epoch epoch);
  runtime::Task<Result<RemoteRemainder>> remainder(tiering::PartitionKey partition);
  void forget_idle_readers();

 private:
  /// A segment with the key of its objects.
  struct Located {
    std::string key;
    tiering::RemoteSegment segment;
    tiering::PartitionKey partition;
  };
  /// A reader between two reads.
  struct Cursor {
    Uuid segment = {};
    tiering::ScanPosition at = {};
    std::uint64_t bytes_read = 0, bytes_ahead = 0;
    Instant used_at = {};
  };

  runtime::Task<bool> charge_quota(double bytes);
  runtime::Task<Result<RemoteBatches>> read_batches(RemoteRead request);
  Located locate(const tiering::Catalog& catalog, const tiering::PartitionKey& partition,
                 tiering::RemoteSegment segment) const;
  template <class T>
  Result<T> named(const Located& located, Result<T> result);
  runtime::Task<Result<tiering::SegmentPart>> part_at(const tiering::ReplicaView& replica,
                                                      Offset offset, SharedCatalog& catalog);
  runtime::Task<Result<ScannedBatches>> scan(Located located, Cursor cursor,
                                             tiering::SelectionLimits limits);
  std::uint64_t share_of_reader() const;
  void read_ahead(const tiering::Catalog& catalog, const tiering::ReplicaView& replica,
                  tiering::SegmentPart part, Cursor& cursor);
  runtime::Task<> request_blocks(Located located, tiering::ByteRange range);
  runtime::Task<Result<>> add_aborted(SharedCatalog catalog, const RemoteRead& request,
                                      RemoteBatches& batches);
  runtime::Task<Result<std::vector<log::AbortedTransaction>>> aborted_in(Located located);
  runtime::Task<Result<std::optional<RemoteRecord>>> search(Located located, Offset from,
                                                            Offset bound, std::int64_t timestamp);
  runtime::Task<Result<RestartPoint>> state_after(Located located);

  runtime::Clock& clock_;
  MetadataFeeds& feeds_;
  DownloadCache& cache_;
  runtime::TaskGroup& tasks_;
  std::string prefix_;
  RateLimiter quota_;
  runtime::Event quota_changed_;
  std::map<std::pair<tiering::PartitionKey, Offset>, Cursor> cursors_;
  std::size_t active_readers_ = 0;
  Instant next_count_{};
};

}  // namespace cairn::remote
