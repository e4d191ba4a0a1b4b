// SPDX-License-Identifier: Apache-2.0
// A consumer's membership of its group, in either protocol. It runs beside the application and
// never changes the consumer's partitions itself: it reports what is due, and poll() carries that
// out. Owner: Consumer, which closes it.
#pragma once

#include <set>

#include "group_offsets.hpp"

namespace cairn::client {

class GroupMembership {
 public:
  struct Joined {
    std::vector<TopicPartition> partitions;
  };

  virtual ~GroupMembership() = default;

  /// Whether the member keeps its partitions during a rebalance.
  virtual bool cooperative() const = 0;
  virtual GroupMetadata identity() const = 0;
  virtual std::string member_id() const = 0;
  /// The generation or member epoch; -1 outside the group.
  virtual std::int32_t generation() const = 0;

  virtual bool wants_join() const = 0;
  virtual bool stable() const = 0;
  /// Stable, with its assignment taken and no change known to be coming.
  virtual bool settled() const = 0;
  virtual void request_join(const char* reason) = 0;
  /// Sends this subscription; `owned` is what the member still has.
  virtual void begin_join(std::vector<std::string> topics, std::vector<TopicPartition> owned) = 0;

  /// A new assignment, once. Call applied() when the consumer has adopted it.
  virtual std::optional<Joined> take_joined() = 0;
  virtual void applied(const std::vector<TopicPartition>& revoked) = 0;
  /// True once after the group has removed the member: its partitions may have other owners.
  virtual bool take_lost() = 0;
  /// An error that a retry does not cure.
  virtual std::optional<Error> take_failure() = 0;

  /// The application polled: heartbeats continue for another max.poll.interval.ms.
  virtual void polled(Instant now) = 0;
  /// Whether this member assigned the partitions, and their number has changed since.
  virtual bool counts_changed() const = 0;
  /// An offset commit with this identity failed with `code`.
  virtual void noticed(const GroupMetadata& by, ErrorCode code) = 0;

  /// Leaves the group and ends the tasks. A static member's place is kept for the session timeout.
  virtual runtime::Task<> close(Instant deadline) = 0;
};

}  // namespace cairn::client
