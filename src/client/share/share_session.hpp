// SPDX-License-Identifier: Apache-2.0
// A share consumer's session with one broker: its epoch, its partitions, and the acknowledgements
// that wait to be sent. Requests go one at a time. After an error the next fetch opens a new
// session. Owner: ShareConsumer.
#pragma once

#include <cairn/client/share_consumer.hpp>
#include <cairn/group/consumer/partition_set.hpp>
#include <cairn/protocol/messages/share_fetch.hpp>

namespace cairn::client {

class ShareSession {
 public:
  using Fetched = transport::Answer<protocol::ShareFetchResponse>;
  enum class Ending : std::uint8_t { stays_open, closes };

  ShareSession(Cluster& cluster, const ShareOptions& options, std::string member_id,
               BrokerId broker)
      : cluster_(cluster), options_(options), member_id_(std::move(member_id)), broker_(broker) {}

  /// `type` is an Acknowledge, or 0 for an offset without a record.
  void add(const group::PartitionId& partition, Offset offset, std::int8_t type) {
    pending_[partition][offset] = type;
  }
  bool has_acknowledgements() const { return !pending_.empty(); }
  bool is_open() const { return epoch_ != 0; }
  bool has_partitions() const { return !partitions_.empty(); }
  /// The first acknowledgement that failed since the last call.
  std::optional<Error> take_failure() { return std::exchange(failure_, std::nullopt); }

  /// Also sends the pending acknowledgements.
  runtime::Task<Result<Fetched>> fetch(group::PartitionSet partitions);
  /// Sends the pending acknowledgements, after any request that carries earlier ones.
  runtime::Task<> acknowledge(Ending ending);
  /// Whether acknowledge() has something to send or to wait for.
  bool needs_commit() const { return has_acknowledgements() || acknowledgements_in_flight_; }

 private:
  using Pending = std::map<group::PartitionId, std::map<Offset, std::int8_t>>;

  bool has_renewals() const;
  protocol::ShareFetchRequest fetch_request(const group::PartitionSet& partitions);
  runtime::Task<> send_acknowledgements(Ending ending);
  template <class Request>
  runtime::Task<Result<transport::Answer<typename Request::Response>>> send(Request request);
  void note_result(ErrorCode code, const std::optional<std::string>& message);

  Cluster& cluster_;
  const ShareOptions& options_;
  const std::string member_id_;
  const BrokerId broker_;
  std::int32_t epoch_ = 0;  // of the next request
  group::PartitionSet partitions_;
  Pending pending_;
  bool acknowledgements_in_flight_ = false;
  std::optional<Error> failure_;
  runtime::Turn turn_;
};

}  // namespace cairn::client
