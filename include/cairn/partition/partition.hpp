// SPDX-License-Identifier: Apache-2.0
// One partition on its shard: the log, who leads it, the high watermark, and those who wait for it.
// Invariants: what is served or acknowledged lies below the high watermark of the epoch it was
// asked in, or of a later one that this broker leads without a break; while nothing moves it has no
// task, no timer and no open file. Owner: PartitionTable; handlers hold a shared_ptr across
// co_await.
#pragma once

#include <memory>
#include <optional>

#include <cairn/partition/partition_flusher.hpp>
#include <cairn/partition/partition_operations.hpp>
#include <cairn/partition/partition_records.hpp>
#include <cairn/partition/recent_readers.hpp>
#include <cairn/partition/topic_traffic.hpp>
#include <cairn/replication/fetch_session.hpp>
#include <cairn/replication/follower_state.hpp>
#include <cairn/replication/leader_state.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/storage/log_tiers.hpp>

namespace cairn::partition {

class RemoteLog;
class Replication;
struct InCommitWaits;

class Partition : public std::enable_shared_from_this<Partition> {
 public:
  Partition(runtime::Shard& shard, TopicId topic_id, std::shared_ptr<storage::PartitionLog> log,
            std::shared_ptr<TopicTraffic> traffic = std::make_shared<TopicTraffic>());
  Partition(const Partition&) = delete;
  Partition& operator=(const Partition&) = delete;
  ~Partition();

  const TopicPartition& id() const { return log_->partition(); }
  const TopicId& topic_id() const { return topic_id_; }
  replication::ReplicaKey key() const { return {topic_id_, id().partition}; }
  /// Of a topic that belongs to coordinators (metadata::is_internal_topic).
  bool is_internal() const { return is_internal_; }
  /// Only the local tier. Requests read through records().
  storage::PartitionLog& log() { return *log_; }
  const storage::PartitionLog& log() const { return *log_; }
  const storage::LogOptions& options() const { return log_->options(); }
  const log::ProducerState& producers() const { return log_->producers(); }
  /// Null unless the topic uses tiered storage, or has used it.
  RemoteLog* remote() const { return remote_.get(); }
  void attach(std::unique_ptr<RemoteLog> remote);
  /// The topic's, shared by its partitions.
  TopicTraffic& traffic() { return *traffic_; }

  // --- leadership (called by PartitionTable, in the order of the metadata) ---

  /// Leads from now on: the epoch is in the epoch cache, on disk, before anything is served. The
  /// same epoch again changes ISR and replicas only.
  runtime::Task<Result<>> lead(replication::Leadership leadership);
  /// To follow other brokers and to change the ISR, before the first lead or follow. Without it a
  /// partition does neither.
  void connect(Replication& replication) { replication_ = &replication; }
  /// Another broker leads, or nobody: waiters get NOT_LEADER_OR_FOLLOWER, and what the leader has
  /// is fetched. The same leader and epoch again change nothing.
  void follow(BrokerId leader, Epoch leader_epoch);
  /// No more of it here: waiters get UNKNOWN_TOPIC_OR_PARTITION, or NOT_LEADER_OR_FOLLOWER if
  /// others have it; what runs is waited for.
  runtime::Task<> retire(Gone why);
  /// Ends flushes and waits; the log may be closed then.
  runtime::Task<> stop();
  /// Before stop(), for whom one flush of all logs follows: it waits for none that has not begun.
  void end_flushes() { flusher_.cancel(); }
  void configure(storage::SharedLogOptions options, std::int32_t min_isr,
                 ThrottledAs throttled = {});

  bool leads() const { return leader_.has_value(); }
  BrokerId leader() const { return leader_id_; }
  Epoch leader_epoch() const { return leader_epoch_; }
  const replication::LeaderState* leader_state() const { return leader_ ? &*leader_ : nullptr; }
  std::int32_t min_isr() const { return min_isr_; }
  ThrottledAs throttled() const { return throttled_; }
  /// The log has a later leader epoch than the metadata, and so this replica does not lead.
  bool is_ahead_of_metadata() const;
  /// The last leader epoch in which this replica led, or its leader had its whole log.
  std::optional<Epoch> last_agreed_epoch() const { return last_agreed_epoch_; }
  /// The log's history is known: it was in sync during this process, or closed by a clean shutdown.
  bool is_accounted_for() const { return accounted_for_; }
  void account_for() { accounted_for_ = true; }

  /// not_leader_or_follower; fenced_leader_epoch or unknown_leader_epoch if `current` is given
  /// (not -1) and differs; kafka_storage_error if the log's directory is offline.
  Result<> check_leader(Epoch current = no_epoch) const;
  /// The same of any replica, leader or not.
  Result<> check_replica(Epoch current = no_epoch) const;
  /// Fails while the topic is being restored, with a code that the request's clients retry.
  Result<> check_restored(ErrorCode retriable) const {
    if (!options().is_importing) return {};
    return fail(retriable, "the topic is being restored from a backup");
  }

  // --- writing ---

  /// Appends as the leader. A flush follows by itself where acks need it. Errors: check_leader's,
  /// the log's, not_enough_replicas. A gap in a producer's sequence, which ends the producer, is
  /// told only by a leader that its followers confirm, and not at once by a new one.
  runtime::Task<Result<PartitionAppended>> append(PartitionAppend append);
  Result<std::optional<log::TransactionGuard>> begin_transaction(
      const log::FirstOfTransaction& batch) {
    return log_->begin_transaction(batch);
  }
  /// Markers of transactions in one write, as by acks=all; their leader epoch is set here.
  runtime::Task<Result<AppendedMarkers>> append_markers(std::vector<storage::LeaderAppend> markers);
  /// Waits until `last` is below the high watermark. request_timed_out, not_leader_or_follower if
  /// another broker led since `epoch`, not_enough_replicas_after_append, kafka_storage_error.
  runtime::Task<Result<>> wait_committed(Offset last, Epoch epoch, Instant deadline);
  bool is_committed(Offset last) const { return last < log_->high_watermark(); }
  /// Whether wait_committed would say yes at once.
  bool is_acknowledged(Offset last, Epoch epoch) const {
    return leader_ && leader_epoch_ == epoch && is_committed(last) && log_->healthy() &&
           leader_->accepts_acks_all(min_isr_).has_value();
  }

  // --- reading ---

  PartitionRecords records() const { return {*log_, remote_.get()}; }
  Offset high_watermark() const { return log_->high_watermark(); }
  Offset last_stable() const { return log_->last_stable(); }
  /// Latest offset to tell clients of; offset_not_available while the high watermark has not
  /// reached this epoch's start (L11).
  Result<Offset> latest_offset(storage::ReadBound bound) const;
  /// Who fetches it. Whatever moves it, here or in storage, says so there.
  replication::FetchWatchers& watchers() { return watchers_; }
  RecentReaders& readers() { return recent_.readers; }
  const OffsetHistory& arrivals() const { return recent_.arrivals; }  // of the high watermark
  bool idle() const { return commit_waits_.empty() && flusher_.is_idle(); }

  // --- followers of this leader ---

  /// A follower's fetch, whose log does not diverge: its progress may move the high watermark and
  /// let it into the ISR. check_leader's errors, unknown_leader_epoch if it is no replica,
  /// not_leader_or_follower if a newer incarnation of it is known.
  Result<> on_follower_fetch(BrokerId follower, const replication::FollowerFetch& fetch);
  /// Counts the requests of followers' sessions in which the partition rests.
  void note_followers_at_rest();
  /// Proposes an ISR without those who have not kept up, and waits for no such follower to join it.
  /// False: none can fall behind before the log grows, and no look is due until then.
  bool shrink_isr();
  /// Whether the follower is in sync, and known to end there.
  bool has_in_sync(BrokerId follower, Offset end) const;
  /// Whether this follower gets no records for now: it catches up, and what throttled replicas may
  /// have is used up (KIP-73).
  bool holds_back(BrokerId follower) const;
  /// What was sent to a follower, in or out of sync: it counts against the rate.
  void count_sent(BrokerId follower, std::size_t bytes);
  /// Asks the active controller whether this broker leads, with this ISR. REQUIRES: leads().
  runtime::Task<bool> is_leader_for_controller();
  /// Tells the controller that another broker may lead, if the ISR has the whole log. REQUIRES:
  /// leads(), and Handovers holds new appends back.
  bool propose_handover();
  bool proposes(const replication::IsrProposal& proposal) const;
  replication::IsrOutcome on_isr_answer(const replication::IsrProposal& proposal,
                                        const replication::IsrAnswer& answer);

  // --- as a follower (called by its fetcher) ---

  replication::FollowerLog follower_log() const;
  /// Whether a follower may count only what it has flushed.
  bool flush_counts() const { return log_->options().flush_before_ack(); }
  /// Whether nothing of the below is under way. A log that is being cut still claims what it loses:
  /// no leader may be told of its end.
  bool at_rest() const;
  // Each fails with not_leader_or_follower once another leader epoch has begun, and is waited for
  // before this broker leads.
  runtime::Task<Result<>> take_fetched(FetchedRecords fetched);
  runtime::Task<Result<>> cut_as_follower(Epoch epoch, Offset to, Offset leader_high_watermark);
  runtime::Task<Result<>> restart_as_follower(Epoch epoch, Offset at,
                                              storage::EarlierRecords earlier = {});
  runtime::Task<Result<>> flush_as_follower(Epoch epoch);
  runtime::Task<Result<>> discard_as_follower(Epoch epoch, Offset from);  // to replicate it again
  void flush_while_fetching() { flusher_.flush_while_fetching(); }

  /// DeleteRecords: moves the log start; offset_out_of_range above the high watermark. -1: to the
  /// high watermark. The new log start.
  runtime::Task<Result<Offset>> delete_records(Offset before);
  /// Waits until no replica that lives or may be elected has records below `before`; the low
  /// watermark.
  /// request_timed_out, or check_leader's errors.
  runtime::Task<Result<Offset>> wait_deleted(Offset before, Instant deadline);

 private:
  friend class PartitionFlusher;
  struct CommitWait;
  struct FollowerWork;
  struct LeaderAppend;

  Result<> check_follower(Epoch epoch) const;
  Result<> check_may_change(Epoch epoch) const;
  runtime::Task<Result<>> append_fetched(BytesView records, Offset leader_high_watermark);
  runtime::Task<> end_following();
  void watch_followers();
  replication::IsrRules isr_rules() const;
  void advance_high_watermark();
  void raise_high_watermark(Offset to);
  runtime::Task<Result<>> confirm_gap(BytesView batches);
  void on_append();
  void fail_waiters();

  runtime::Shard& shard_;
  TopicId topic_id_;
  std::shared_ptr<storage::PartitionLog> log_;
  std::unique_ptr<RemoteLog> remote_;
  std::shared_ptr<TopicTraffic> traffic_;
  bool is_internal_;
  std::optional<replication::LeaderState> leader_;
  BrokerId leader_id_ = no_broker;
  Epoch leader_epoch_ = no_epoch;
  /// While it leads: what was appended in this epoch or later is in its log, for it has followed
  /// nobody since. A reassignment that ends raises the epoch under the same leader.
  std::optional<Epoch> leads_since_;
  std::optional<Epoch> last_agreed_epoch_;
  std::int32_t min_isr_ = 1;
  ThrottledAs throttled_;
  Replication* replication_ = nullptr;
  struct {
    int appends = 0, follower_works = 0;
  } under_way_;
  runtime::Event follower_work_ended_;
  runtime::Event low_watermark_moved_;
  std::optional<Gone> retired_;
  bool isr_watched_ = false;  // by IsrChanges
  bool accounted_for_ = false;
  replication::FetchWatchers watchers_;
  struct {
    RecentReaders readers;
    OffsetHistory arrivals;
  } recent_;
  runtime::List<CommitWait, runtime::Hook<InCommitWaits>> commit_waits_;
  PartitionFlusher flusher_;
};

}  // namespace cairn::partition
