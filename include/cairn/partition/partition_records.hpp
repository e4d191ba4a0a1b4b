// SPDX-License-Identifier: Apache-2.0
// A partition's records over both tiers: the one interface through which requests read them. The
// local log begins at local_start(), and remote storage holds the rest from log_start() on.
// Invariant: a fetch never waits here for remote storage. It starts the download with
// offer_remote(), and the partition's watchers are told when the records are there. A view; the
// caller holds the Partition.
#pragma once

#include <optional>
#include <vector>

#include <cairn/storage/partition_log.hpp>

namespace cairn::partition {

class RemoteLog;

struct PartitionSlice : storage::LogSlice {
  std::vector<log::AbortedTransaction> aborted;  // only of a read up to the last stable offset
  bool is_pending = false;                       // the records have not been downloaded yet
};

struct RemoteOffer {
  enum class State : std::uint8_t {
    delayed,  // it waits for memory or a slow store, or there is nothing to read yet
    started,  // by this call
    downloading,
    ready,  // a read returns records or an error
  };
  State state = State::delayed;
  std::uint64_t bytes = 0;  // at least 1 if it is ready
};

/// One read from remote storage returns at most this, or one batch.
inline constexpr std::size_t largest_remote_read = std::size_t{4} << 20;

enum class RemoteWait : std::uint8_t { never, until_downloaded };

class PartitionRecords {
 public:
  PartitionRecords(storage::PartitionLog& log, RemoteLog* remote) : log_(log), remote_(remote) {}

  Offset log_start() const { return log_.earliest(); }
  Offset local_start() const { return log_.log_start(); }
  Offset log_end() const { return log_.log_end(); }
  /// LogFiles::removal_bound(); nothing unless the log is compacted.
  std::optional<Offset> removal_bound() const;
  Offset bound_of(storage::ReadBound bound) const { return log_.bound_of(bound); }
  log::EpochEnd epoch_end(Epoch epoch) const { return log_.epoch_end(epoch); }
  Epoch epoch_of(Offset offset) const { return log_.epochs().epoch_of(offset).value_or(no_epoch); }
  bool is_remote(Offset offset) const { return offset < local_start() && offset >= log_start(); }

  /// Of a local offset: whether whole segments lie between it and the bound, and about how many
  /// bytes a read would find; never less.
  bool is_far_behind(Offset offset, storage::ReadBound bound) const {
    return log_.in_older_segment(offset, bound);
  }
  std::uint64_t available(Offset offset, storage::ReadBound bound) const {
    // The estimate leaves out the segments between the reader's and the active one.
    return is_far_behind(offset, bound) ? UINT32_MAX : log_.bytes_available(offset, bound);
  }
  /// Starts the download unless `max_bytes` is 0. REQUIRES: is_remote(offset).
  RemoteOffer offer_remote(Offset offset, std::size_t max_bytes, storage::ReadBound bound) const;

  /// The errors of PartitionLog::read. For remote records also replica_not_available, which passes,
  /// and unknown_server_error.
  runtime::Task<Result<PartitionSlice>> read(storage::LogRead request, RemoteWait wait) const;
  /// Fails with request_timed_out if remote storage has not responded by the deadline.
  runtime::Task<Result<std::optional<storage::TimestampHit>>> offset_for_timestamp(
      std::int64_t timestamp, storage::ReadBound bound, Instant deadline) const;
  /// As in Kafka, only local records count.
  runtime::Task<Result<std::optional<storage::TimestampHit>>> offset_of_max_timestamp() const {
    return log_.offset_of_max_timestamp();
  }
  bool is_tiered() const { return remote_ != nullptr && log_.options().tiering.is_enabled; }
  /// Behind the last uploaded record; no_offset if none is known by the deadline.
  runtime::Task<Offset> uploaded_end(Instant deadline) const;
  /// For the state of the local files. Its log_start() is local_start() here.
  const storage::PartitionLog& local_log() const { return log_; }

 private:
  storage::PartitionLog& log_;
  RemoteLog* remote_;
};

}  // namespace cairn::partition
