// SPDX-License-Identifier: Apache-2.0
// The fetch sessions of a node (KIP-227): one ID, one epoch and one cache slot each, whichever
// connection and shards use them. Each shard keeps the session's partitions that it owns in a
// replication::FetchSession. Owner: the Broker of the first data shard.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <cairn/base/random.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>

namespace cairn::broker {

/// A session remembers partitions, not permissions. So it continues only for the same caller under
/// the same ACLs; otherwise the client has to name its partitions again. Empty without
/// restrictions.
struct FetchPermission {
  std::string principal;
  std::string host;
  std::shared_ptr<const void> acls;

  bool operator==(const FetchPermission&) const = default;
};

struct FetchSessionTerms {
  bool is_follower = false;
  bool uses_topic_ids = false;
  FetchPermission permission = {};
};

/// May be used from any shard, so that an incremental fetch needs no message to the cache.
class NodeFetchSession {
 public:
  static constexpr std::int32_t final_epoch = -1;
  static constexpr std::int32_t initial_epoch = 0;
  static constexpr std::uint64_t first_request = 1;

  NodeFetchSession(std::int32_t id, std::uint64_t key, FetchSessionTerms terms, Instant now)
      : id(id), key(key), terms(std::move(terms)), created_(now), last_used_(now) {}

  /// Takes the next request and returns its number. Fails with fetch_session_id_not_found,
  /// invalid_fetch_session_epoch or fetch_session_topic_id_error.
  Result<std::uint64_t> advance(std::int32_t epoch, const FetchSessionTerms& requested,
                                Instant now);
  bool is_closed() const { return closed_; }
  /// Sets of shards have one bit for each. Returns all that hold partitions of the session.
  std::uint64_t add_shards(std::uint64_t shards) { return shards_.fetch_or(shards) | shards; }
  void set_size(std::size_t partitions) { size_.store(partitions, std::memory_order_relaxed); }

  const std::int32_t id;
  const std::uint64_t key;  // unlike an ID, never used again
  const FetchSessionTerms terms;

 private:
  friend class FetchSessionCache;

  const Instant created_;
  std::atomic<Instant> last_used_;
  std::atomic<std::uint64_t> requests_ = first_request;  // decides the next epoch
  std::atomic<std::uint64_t> shards_ = 0;
  std::atomic<std::size_t> size_ = 0;
  std::atomic<bool> closed_ = false;
};

/// Used on the first data shard.
class FetchSessionCache {
 public:
  using Session = std::shared_ptr<NodeFetchSession>;

  static constexpr Duration eviction_age = std::chrono::minutes(2);
  /// A full cache examines at most this many sessions for each new one, continuing where it last
  /// stopped.
  static constexpr std::size_t most_examined = 1024;

  struct Opened {
    Session session;  // null: there is no room
    Session evicted;
  };

  explicit FetchSessionCache(std::size_t slots) : slots_(slots) {}

  Session find(std::int32_t id) const;
  /// A full cache evicts an idle session first, as in Kafka. Otherwise it evicts the session with
  /// the lowest priority, if that is below the new session's. Followers rank first, then size.
  Opened open(FetchSessionTerms terms, std::size_t partitions, Random& random, Instant now);
  /// Returns the closed session; null if there is none.
  Session close(std::int32_t id);
  std::size_t size() const { return sessions_.size(); }

 private:
  const NodeFetchSession* choose_victim(bool for_follower, std::size_t partitions, Instant now);

  std::size_t slots_;
  std::vector<Session> sessions_;
  std::unordered_map<std::int32_t, std::size_t> positions_;  // by ID
  std::size_t next_examined_ = 0;
  std::uint64_t opened_ = 0;
};

}  // namespace cairn::broker
