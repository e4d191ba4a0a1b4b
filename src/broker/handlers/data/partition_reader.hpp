// SPDX-License-Identifier: Apache-2.0
// What a Fetch may read of one partition, and the reading itself: whether this broker may answer,
// up to which bound, from which replica instead, and the bytes. A follower reads to the log's end,
// a consumer what is committed. Owner: the request's handler, one each; the request, its context
// and the Broker outlive it.
#pragma once

#include <optional>

#include <cairn/partition/leadership_check.hpp>
#include <cairn/replication/fetch_session.hpp>

#include "data.hpp"

namespace cairn::broker {

/// One partition of the request while it is served.
struct FetchedPartition {
  replication::FetchPartition what;  // a copy: the session may change while this request waits
  replication::SessionPartition* in_session = nullptr;
  std::shared_ptr<partition::Partition> partition{};  // null: `error` says why
  Error error{ErrorCode::none, ""};
  std::uint64_t available = 0;  // never too low, and not limited by what.max_bytes
  std::optional<log::EpochEnd> diverging{};
  BrokerId nearer = no_broker;  // the replica to ask instead
  bool at_end = false;          // as it was examined, nothing lay above the bound
  bool far_behind = false;      // by segments: it gets what there is at once, as from Kafka
  std::size_t position = 0;     // among the reads of the request
  std::optional<protocol::FetchResponse::PartitionData> data{};  // once it is read
};

class PartitionReader {
 public:
  using Data = protocol::FetchResponse::PartitionData;

  PartitionReader(const Broker& broker, const RequestContext& context,
                  const protocol::FetchRequest& request);

  /// Below 0: a consumer.
  static std::int32_t replica_of(const RequestContext& context,
                                 const protocol::FetchRequest& request);

  bool is_follower() const { return replica_ >= 0; }
  BrokerId replica() const { return BrokerId(replica_); }
  storage::ReadBound bound() const { return bound_; }

  /// Finds out whether the partition can be read at the offset asked for, and how much there is.
  void examine(FetchedPartition& one) const;
  /// At most `left` bytes; one batch at least if it is the answer's `first`. What went wrong stands
  /// in `one.error`.
  runtime::Task<Data> read(FetchedPartition& one, std::int64_t left, bool first);
  /// Whether, after such an answer, there will be nothing to tell of the partition until it moves.
  bool is_all_told(const FetchedPartition& one, const replication::FetchAnswer& told) const;

 private:
  Result<> check(const FetchedPartition& one) const;
  bool is_unknown_here(const FetchedPartition& one) const;
  runtime::Task<> read_records(FetchedPartition& one, std::int64_t left, bool first, Data& data);

  const Broker& broker_;
  const RequestContext& context_;
  const protocol::FetchRequest& request_;
  std::int32_t replica_;
  bool only_leaders_;  // may answer: followers ask them, and consumers did before KIP-392
  bool may_redirect_;  // a consumer, to a replica in its rack
  storage::ReadBound bound_;
  partition::LeadershipCheck leadership_;
};

}  // namespace cairn::broker
