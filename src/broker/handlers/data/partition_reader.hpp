// SPDX-License-Identifier: Apache-2.0
// Reads one partition for a Fetch, after deciding whether this broker may serve it, up to which
// offset, and whether another replica is preferred. A follower reads to the log end, a consumer
// only committed records. Owner: the request's handler, one per request. The request, its context
// and the Broker outlive it.
#pragma once

#include <optional>

#include <cairn/partition/leadership_check.hpp>
#include <cairn/replication/fetch_session.hpp>

#include "apis.hpp"

namespace cairn::broker {

/// One partition of the request while it is served.
struct FetchedPartition {
  replication::FetchPartition what;  // a copy: the session may change while this request waits
  replication::SessionPartition* in_session = nullptr;
  std::shared_ptr<partition::Partition> partition{};  // null: `error` says why
  Error error{ErrorCode::none, ""};
  std::uint64_t available = 0;  // never too low, and not limited by what.max_bytes
  std::optional<log::EpochEnd> diverging{};
  BrokerId nearer = no_broker;  // the preferred read replica
  bool at_end = false;          // no records lay above the bound when examined
  bool far_behind = false;      // by whole segments; responds at once, as Kafka does
  bool is_remote = false;       // a consumer reads it from remote storage
  std::size_t position = 0;     // among the reads of the request
  std::optional<protocol::FetchResponse::PartitionData> data{};  // once it is read
};

class PartitionReader {
 public:
  using Data = protocol::FetchResponse::PartitionData;

  PartitionReader(const Broker& broker, const RequestContext& context,
                  const protocol::FetchRequest& request);

  /// Negative for a consumer.
  static std::int32_t replica_of(const RequestContext& context,
                                 const protocol::FetchRequest& request);

  bool is_follower() const { return replica_ >= 0; }
  BrokerId replica() const { return BrokerId(replica_); }
  storage::ReadBound bound() const { return bound_; }

  /// Checks that the partition can be read at the fetch offset, and estimates the available bytes.
  void examine(FetchedPartition& one) const;
  /// Reads at most `left` bytes, but at least one batch if this is the `first` read of the
  /// response. A failure is stored in `one.error`.
  runtime::Task<Data> read(FetchedPartition& one, std::int64_t left, bool first);
  /// What read() would return for a reader at the log's end; empty for any other. A fetch without a
  /// session names many of those, and this takes no task and no read of the log.
  std::optional<Data> read_at_end(const FetchedPartition& one) const;
  /// Whether, after this response, the partition has nothing to report until it changes.
  bool is_fully_reported(const FetchedPartition& one,
                         const replication::FetchAnswer& reported) const;

 private:
  Result<> check(const FetchedPartition& one) const;
  bool is_unknown_here(const FetchedPartition& one) const;
  runtime::Task<> read_records(FetchedPartition& one, std::int64_t left, bool first, Data& data);

  const Broker& broker_;
  const RequestContext& context_;
  const protocol::FetchRequest& request_;
  std::int32_t replica_;
  bool only_leaders_;  // true for followers, and for consumers before KIP-392
  bool may_redirect_;  // a consumer, to a replica in its rack
  storage::ReadBound bound_;
  partition::LeadershipCheck leadership_;
};

}  // namespace cairn::broker
