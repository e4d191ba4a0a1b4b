// SPDX-License-Identifier: Apache-2.0
// Limits what leaders send to the replicas that the balancer is adding. The moves come from the
// metadata, so no throttle outlives its move. Invariant: what producers append to a partition is
// sent beyond the rate, so a move gains on any load. Owner: Replication, one for each shard.
#pragma once

#include <map>

#include <cairn/metadata/image.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::partition {

class MoveThrottle {
 public:
  /// The shards of a node share `rate`.
  explicit MoveThrottle(runtime::SharedRate& rate) : rate_(rate) {}

  void adopt(const metadata::Image& image);
  using Key = std::pair<TopicId, PartitionIndex>;
  bool limits(const Key& key, BrokerId follower) const;
  /// REQUIRES for both: limits(). `log_bytes` is the size of the leader's log.
  bool holds_back(const Key& key, std::uint64_t log_bytes, Instant now);
  void count_sent(const Key& key, std::uint64_t log_bytes, std::size_t bytes, Instant now);

 private:
  struct Move {
    BrokerId to = no_broker;
    std::optional<std::uint64_t> log_bytes = {};  // when it was last seen
    std::uint64_t appended = 0;                   // and not sent yet
  };

  Move& updated(const Key& key, std::uint64_t log_bytes);

  runtime::SharedRate& rate_;
  std::shared_ptr<const metadata::Overrides> state_;
  std::map<Key, Move> moves_;
};

}  // namespace cairn::partition
