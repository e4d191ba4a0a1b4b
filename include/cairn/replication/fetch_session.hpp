// SPDX-License-Identifier: Apache-2.0
// Incremental fetch sessions (KIP-227): what a fetcher asked for is remembered, so that a request
// names only changes and a response only partitions with something new. A request looks at those
// that are due, and costs nothing for the others: a partition rests once there is nothing to tell
// of it, and whoever moves its log makes it due again. Invariant: what rests is watched, and was
// answered as it stands. Partitions that gave records come last, so that all get their turn. Owner:
// FetchSessions, and the request that is served.
#pragma once

#include <list>
#include <string>
#include <unordered_map>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>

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
  // As answered: an incremental response repeats none of it.
  Offset answered_high_watermark = no_offset;
  Offset answered_log_start = no_offset;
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

/// A fetch without a session is one of its own, with id 0, that ends with its answer.
class FetchSession {
 public:
  using Partitions = std::list<SessionPartition>;

  FetchSession(FetchReader reader, bool uses_topic_ids, std::vector<FetchPartition> partitions);

  std::int32_t id() const { return id_; }
  std::int32_t epoch() const { return epoch_; }  // that the next request must carry
  std::size_t size() const { return due_.size() + resting_.size(); }

  /// What the next answer has to look at, in the order to be served: partitions that were asked
  /// for anew, that moved, or that had something to tell when they were looked at last.
  Partitions& due() { return due_; }
  /// Whether the incremental response must hold this partition; remembers what it will be told.
  static bool must_answer(FetchPartition& partition, const FetchAnswer& answer);
  /// Its turn comes last now.
  void served(SessionPartition& one);
  /// There is nothing to tell of it until it moves. REQUIRES: it is watched.
  void rest(SessionPartition& one);

  /// What has moved since this was called last, or since the latest request.
  std::vector<SessionPartition*> take_moved();
  bool any_moved() const { return !moved_.empty(); }
  /// One at a time: the latest request's. Null: no request waits.
  void set_listener(FetchListener* listener) { listener_ = listener; }
  const FetchListener* listener() const { return listener_; }

 private:
  friend class FetchSessions;
  friend class FetchWatchers;

  void on_move(SessionPartition& one, Moved what);
  void make_due(SessionPartition& one);
  /// The next one of the session. Another reader may be told other things of what rests.
  void begin_request(const FetchReader& reader);
  void index();
  SessionPartition& add(FetchPartition partition);
  void put(FetchPartition partition);
  void forget(const FetchKey& key);

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 1;
  FetchReader reader_;
  bool privileged_;  // a follower's
  bool uses_topic_ids_;
  Instant created_{};
  Instant last_used_{};
  Instant answer_before_{};  // as FollowerFetch says it, of the latest request
  std::size_t cached_size_ = 0;
  Partitions due_, resting_;
  std::vector<SessionPartition*> moved_;
  FetchListener* listener_ = nullptr;
  std::unordered_map<FetchKey, SessionPartition*, FetchKeyHash> index_;  // once it has an id
};

template <class Visit>
void FetchWatchers::for_each_resting_follower(Visit&& visit) const {
  for (const SessionPartition* one : all_) {
    const FetchSession& session = one->session_;
    if (!one->due_ && session.reader_.is_follower()) {
      visit(session.reader_.replica, session.last_used_, session.answer_before_);
    }
  }
}

}  // namespace cairn::replication
