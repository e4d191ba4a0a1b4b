// SPDX-License-Identifier: Apache-2.0
// The partitions of an incremental fetch session (KIP-227) that one data shard owns. What a fetcher
// asked for is remembered, so that a request names only changes and a response only partitions with
// something new. A request looks at those that are due, and costs nothing for the others: a
// partition rests once there is nothing to report for it, and a change to its log makes it due
// again. Invariant: what rests is watched, and was answered as it stands. The session's ID and
// epoch belong to the node (broker/fetch_session_cache.hpp). Owner: the shard's Broker, and the
// request that is served.
#pragma once

#include <list>
#include <string>
#include <unordered_map>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/replication/read_budget.hpp>

namespace cairn::replication {

/// By id from Fetch 13 on, by name before.
struct FetchKey {
  TopicId topic_id;
  std::string topic;  // by id: as it was known when last asked for, or empty
  PartitionIndex partition;

  bool operator==(const FetchKey& other) const {
    return partition == other.partition &&
           (topic_id.is_zero() && other.topic_id.is_zero() ? topic == other.topic
                                                           : topic_id == other.topic_id);
  }
};
struct FetchKeyHash {
  std::size_t operator()(const FetchKey& key) const;
};

/// What is asked of one partition, and what was answered last.
struct FetchPartition {
  FetchKey key;
  std::int32_t max_bytes = 0;
  Offset fetch_offset{0};
  Epoch current_leader_epoch = no_epoch;
  Epoch last_fetched_epoch = no_epoch;
  Offset follower_log_start = no_offset;
  Offset follower_durable = no_offset;  // of an early fetch (early_fetch.hpp)
  // As answered: an incremental response repeats none of it.
  Offset answered_high_watermark = no_offset;
  Offset answered_log_start = no_offset;
  ReadRank rank{};  // a partition that returned records moves to the end, so that all get a turn
};

/// The outcome of one partition, as far as the session must know it.
struct FetchAnswer {
  bool has_records = false;
  bool diverging = false;
  bool redirects = false;  // to another replica (KIP-392)
  ErrorCode error = ErrorCode::none;
  Offset high_watermark = no_offset;
  Offset log_start = no_offset;
};

/// What has changed at a partition.
enum class Moved {
  log_end,         // followers wait for it
  high_watermark,  // consumers wait for it, followers hear of it with their next answer
  told_later,      // log start, in-sync replicas: no fetch waits for these
  state,           // who leads, the epoch, the log itself: every fetch looks again
};

/// Who asks, as far as it decides what a partition has to tell.
struct FetchReader {
  BrokerId replica = no_broker;  // below 0: a consumer
  BrokerEpoch replica_epoch = no_broker_epoch;
  bool to_log_end = false;
  std::int8_t isolation_level = 0;  // as in the request

  bool is_follower() const { return replica >= BrokerId(0); }
  bool operator==(const FetchReader&) const = default;
};

struct SessionRequest {
  std::uint64_t number = 0;  // counts the requests of a session
  FetchReader reader{};
  Instant at{};
  Instant answer_before{};  // as FollowerFetch says it
};

class FetchSession;
class FetchWatchers;

/// One partition of a session: due, or at rest until it moves.
class SessionPartition {
 public:
  SessionPartition(FetchSession& session, FetchPartition wanted)
      : asked(std::move(wanted)), session_(session) {}
  SessionPartition(const SessionPartition&) = delete;
  SessionPartition& operator=(const SessionPartition&) = delete;
  ~SessionPartition() { leave(); }

  FetchPartition asked;
  std::size_t place = 0;  // the session's latest request finds it there

 private:
  friend class FetchSession;
  friend class FetchWatchers;

  void leave();

  FetchSession& session_;
  std::list<SessionPartition>::iterator self_;
  FetchWatchers* watchers_ = nullptr;  // of the partition; null: nothing tells of its moves
  std::list<SessionPartition*>::iterator in_watchers_;
  bool due_ = true;
  bool has_moved_ = false;  // in FetchSession::moved_
};

/// All who fetch one partition. What moves its log says so here. Owner: the partition.
class FetchWatchers {
 public:
  FetchWatchers() = default;
  FetchWatchers(const FetchWatchers&) = delete;
  FetchWatchers& operator=(const FetchWatchers&) = delete;
  ~FetchWatchers() { release(); }

  void add(SessionPartition& one);
  void on_move(Moved what);
  /// Has that follower's waiting fetch answered at once, so that it sends the next.
  void prompt(BrokerId follower);
  /// The partition ends: its fetchers look for another.
  void release();
  /// Calls visit(BrokerId, Instant at, Instant answer_before) for followers at whose last request
  /// the partition was at rest: they asked for its end then, without naming it.
  template <class Visit>
  void for_each_resting_follower(Visit&& visit) const;

 private:
  friend class SessionPartition;

  std::list<SessionPartition*> all_;
};

/// Told when something moves that a request may wait for.
class FetchListener {
 public:
  virtual ~FetchListener() = default;
  virtual void on_move() = 0;
  /// The request is to be answered though nothing has moved.
  virtual void on_prompt() = 0;
};

class FetchSession {
 public:
  using Partitions = std::list<SessionPartition>;

  FetchSession() = default;
  /// For a fetch without a session. It ends with its response and takes no further request.
  FetchSession(FetchReader reader, std::vector<FetchPartition> partitions);

  /// Applies the changes of a request. False if a later request has already come. From now on the
  /// previous request is overtaken, and must not touch the partitions any more.
  [[nodiscard]] bool begin(const SessionRequest& request, std::vector<FetchPartition> partitions,
                           const std::vector<FetchKey>& forgotten);
  void forget(const FetchKey& key);

  std::uint64_t latest_request() const { return latest_.number; }
  std::size_t size() const { return due_.size() + resting_.size(); }

  /// What the next answer has to look at: partitions that were asked for anew, that moved,
  /// or that had something to tell when they were looked at last.
  Partitions& due() { return due_; }
  /// Whether the incremental response must hold this partition; remembers what it will be told.
  static bool must_answer(FetchPartition& partition, const FetchAnswer& answer);
  /// There is nothing to tell of it until it moves. REQUIRES: it is watched.
  void rest(SessionPartition& one);

  /// What has moved since this was called last, or since the latest request.
  std::vector<SessionPartition*> take_moved();
  /// One at a time: the latest request's. Null: no request waits.
  void set_listener(FetchListener* listener) { listener_ = listener; }
  const FetchListener* listener() const { return listener_; }

 private:
  friend class FetchWatchers;

  void on_move(SessionPartition& one, Moved what);
  void make_due(SessionPartition& one);
  SessionPartition& add(FetchPartition partition);
  void put(FetchPartition partition);

  SessionRequest latest_;
  Partitions due_, resting_;
  std::vector<SessionPartition*> moved_;
  FetchListener* listener_ = nullptr;
  std::unordered_map<FetchKey, SessionPartition*, FetchKeyHash> index_;
};

template <class Visit>
void FetchWatchers::for_each_resting_follower(Visit&& visit) const {
  for (const SessionPartition* one : all_) {
    const FetchSession& session = one->session_;
    if (!one->due_ && session.latest_.reader.is_follower()) {
      visit(session.latest_.reader.replica, session.latest_.at, session.latest_.answer_before);
    }
  }
}

}  // namespace cairn::replication
