// SPDX-License-Identifier: Apache-2.0
// The share sessions of a broker: one for each member of a share group that fetches there. A
// session has an epoch and the partitions that the member reads, and belongs to the connection that
// opened it. Pure. Owned by the first data shard.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>

namespace cairn::share {

inline constexpr std::int32_t opening_epoch = 0, closing_epoch = -1;

struct SessionKey {
  std::string group, member;

  auto operator<=>(const SessionKey&) const = default;
};

struct SessionPartition {
  TopicId topic;
  std::int32_t index = 0;

  auto operator<=>(const SessionPartition&) const = default;
};

class ShareSessions {
 public:
  /// Sorted. A change replaces the list, so requests on other shards can read it.
  using Partitions = std::shared_ptr<const std::vector<SessionPartition>>;
  using ConnectionId = std::uint64_t;

  /// Bounds the memory of partitions that do not exist.
  static constexpr std::size_t most_partitions = 100'000;

  explicit ShareSessions(std::size_t limit) : limit_(limit) {}

  /// Never 0.
  ConnectionId next_connection_id() { return ++last_connection_; }
  /// Replaces the member's session. SHARE_SESSION_LIMIT_REACHED, INVALID_REQUEST.
  Result<Partitions> open(const SessionKey& key, ConnectionId connection,
                          std::vector<SessionPartition> partitions);
  /// The closing epoch ends the session. SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH.
  Result<Partitions> advance(const SessionKey& key, std::int32_t epoch,
                             const std::vector<SessionPartition>& added,
                             std::vector<SessionPartition> forgotten);
  /// Returns the sessions that ended with the connection.
  std::vector<SessionKey> disconnect(ConnectionId connection);
  std::size_t size() const { return sessions_.size(); }

 private:
  struct Session {
    ConnectionId connection = 0;
    std::int32_t next_epoch = 1;
    Partitions partitions;
  };

  std::size_t limit_;
  ConnectionId last_connection_ = 0;
  std::map<SessionKey, Session> sessions_;
};

}  // namespace cairn::share
