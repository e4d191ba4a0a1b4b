// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/partition/leadership_check.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/replication.hpp>

#include "joining_rules.hpp"
#include "remote_log.hpp"

namespace cairn::partition {

using replication::Moved;
using runtime::Task;
using storage::ReadBound;

/// One acks=all append that waits for the high watermark. Lives in wait_committed's frame.
struct Partition::CommitWait : runtime::Hook<InCommitWaits> {
  Offset last;
  runtime::Waiter waiter;
};

/// Counts a leader's append while it is under way: a follower's begins only when none is.
struct Partition::LeaderAppend {
  explicit LeaderAppend(Partition& partition) : of(partition) { ++of.under_way_.appends; }
  LeaderAppend(const LeaderAppend&) = delete;
  LeaderAppend& operator=(const LeaderAppend&) = delete;
  ~LeaderAppend() { --of.under_way_.appends; }

  Partition& of;
};

Partition::Partition(runtime::Shard& shard, TopicId topic_id,
                     std::shared_ptr<storage::PartitionLog> log,
                     std::shared_ptr<TopicTraffic> traffic)
    : shard_(shard),
      topic_id_(topic_id),
      log_(std::move(log)),
      traffic_(std::move(traffic)),
      is_internal_(metadata::is_internal_topic(id().topic)),
      flusher_(*this, shard.context()) {}

Partition::~Partition() = default;

void Partition::attach(std::unique_ptr<RemoteLog> remote) { remote_ = std::move(remote); }

// ---- leadership ----

Task<Result<>> Partition::lead(replication::Leadership leadership) {
  leader_id_ = leadership.self;
  if (leader_ && leader_->epoch() == leadership.leader_epoch) {
    if (const auto committed = leader_->committed_by(leadership); committed && replication_) {
      replication_->isr_changes().count(*committed);
    }
    if (leader_->update(std::move(leadership), shard_.clock().now())) {
      watchers_.on_move(Moved::told_later);
      watch_followers();
      advance_high_watermark();
    }
    co_return Result<>{};
  }
  // Whoever waits asked another leader epoch.
  if (!leader_) leads_since_ = leadership.leader_epoch;
  leader_.reset();
  leader_epoch_ = leadership.leader_epoch;
  fail_waiters();
  co_await end_following();
  if (retired_) co_return std::unexpected(check_leader().error());
  // Recovery would discard every batch that follows one of a later epoch.
  if (is_ahead_of_metadata()) {
    co_return fail(ErrorCode::fenced_leader_epoch, "the log has a later epoch than the metadata");
  }
  CO_TRY(co_await log_->assign_epoch(leadership.leader_epoch));
  if (retired_) co_return std::unexpected(check_leader().error());
  leader_.emplace(std::move(leadership), log_->log_end(), shard_.clock().now());
  last_agreed_epoch_ = leader_epoch_;
  watch_followers();
  logging::debug("leading partition={} epoch={} end={}", id(), leader_epoch_, log_->log_end());
  advance_high_watermark();
  flusher_.schedule();
  co_return Result<>{};
}

bool Partition::is_ahead_of_metadata() const {
  const std::optional<log::EpochEntry> latest = log_->epochs().latest();
  return leader_epoch_ != no_epoch && latest && latest->epoch > leader_epoch_ &&
         latest->start_offset < log_->log_end();
}

void Partition::watch_followers() {
  if (replication_ == nullptr) return;
  isr_watched_ = leader_ && leader_->has_followers();
  if (isr_watched_) {
    replication_->isr_changes().watch(shared_from_this());
  } else {
    replication_->isr_changes().unwatch(key());
  }
}

void Partition::follow(BrokerId leader, Epoch leader_epoch) {
  const bool same = !leader_ && leader_id_ == leader && leader_epoch_ == leader_epoch;
  leader_.reset();
  leads_since_.reset();
  leader_id_ = leader;
  leader_epoch_ = leader_epoch;
  if (!same) {
    logging::debug("following partition={} leader={} epoch={} end={}", id(), leader, leader_epoch,
                   log_->log_end());
    fail_waiters();
  }
  if (replication_ == nullptr || retired_) return;
  watch_followers();
  replication_->compacted_copies().note_leader(key(), leader, leader_epoch);
  if (leader == no_broker) {
    replication_->fetchers().forget(key());
  } else {
    replication_->fetchers().follow(shared_from_this(), leader, leader_epoch);
  }
}

Task<> Partition::retire(Gone why) {
  retired_ = why;
  leader_.reset();
  co_await stop();
}

Task<> Partition::stop() {
  leader_.reset();
  leads_since_.reset();
  fail_waiters();
  watchers_.release();
  if (replication_ != nullptr) replication_->log_reporter().remove(key());
  watch_followers();
  co_await end_following();
  flusher_.cancel();
  co_await flusher_.join();
}

void Partition::configure(storage::SharedLogOptions options, std::int32_t min_isr,
                          ThrottledAs throttled) {
  const Offset start = log_->earliest();
  log_->configure(std::move(options));
  if (log_->earliest() != start) watchers_.on_move(Moved::state);  // tiered storage was disabled
  min_isr_ = min_isr;
  if (std::exchange(throttled_, throttled) != throttled && replication_ != nullptr) {
    replication_->fetchers().look_again();
  }
  if (!leader_) return;
  advance_high_watermark();
  flusher_.schedule();
}

Result<> Partition::check_leader(Epoch current) const {
  TRY(check_replica(current));
  if (!leader_) return fail(ErrorCode::not_leader_or_follower, "this broker is not the leader");
  return {};
}

Result<> Partition::check_replica(Epoch current) const {
  if (retired_ == Gone::deleted) {
    return fail(ErrorCode::unknown_topic_or_partition, "the topic was deleted");
  }
  if (retired_) return fail(ErrorCode::not_leader_or_follower, "the replica was moved");
  if (!log_->healthy()) {
    return fail(ErrorCode::kafka_storage_error, "the partition's log directory is offline");
  }
  if (current != no_epoch && current < leader_epoch_) {
    return fail(ErrorCode::fenced_leader_epoch,
                "the request's leader epoch is older than the broker's");
  }
  if (current != no_epoch && current > leader_epoch_) {
    return fail(ErrorCode::unknown_leader_epoch,
                "the request's leader epoch is newer than the broker's");
  }
  return {};
}

// ---- writing ----

Task<Result<PartitionAppended>> Partition::append(PartitionAppend append) {
  if (replication_ != nullptr && replication_->handovers().holds(*this))
    co_await replication_->handovers().wait(*this);
  CO_TRY(check_leader());
  const Epoch epoch = leader_epoch_;
  if (append.expected_epoch && *append.expected_epoch != epoch) {
    co_return fail(ErrorCode::not_leader_or_follower, "the leader epoch has changed");
  }
  if (!append.is_import) {
    CO_TRY(check_restored(ErrorCode::leader_not_available));
  } else if (!options().is_importing) {
    co_return fail(ErrorCode::policy_violation, "the topic is not being restored");
  }
  if (append.acks == RequiredAcks::all) {
    CO_TRY(leader_->accepts_acks_all(min_isr_));
  }
  std::optional<LeaderAppend> under_way(std::in_place, *this);
  const Result<storage::Appended> appended =
      co_await log_->append_as_leader({.batches = append.batches,
                                       .leader_epoch = epoch,
                                       .admission = append.admission,
                                       .produce_version = append.produce_version,
                                       .errors = append.errors,
                                       .is_import = append.is_import});
  under_way.reset();
  if (!appended) {
    if (appended.error().code == ErrorCode::out_of_order_sequence_number) {
      CO_TRY(co_await confirm_gap(append.batches));
    }
    co_return std::unexpected(appended.error());
  }
  // The append happened, whoever leads by now; what it is worth, wait_committed says.
  if (!appended->duplicate) on_append();
  // For a duplicate, too: a follower that the first attempt waited for may have been given up.
  advance_high_watermark();
  flusher_.schedule();
  PartitionAppended result;
  static_cast<storage::Appended&>(result) = *appended;
  result.leader_epoch = epoch;
  result.needs_commit = leader_ && leader_->is_handing_over();
  co_return result;
}

Task<Result<AppendedMarkers>> Partition::append_markers(
    std::vector<storage::LeaderAppend> markers) {
  CO_TRY(check_leader());
  CO_TRY(leader_->accepts_acks_all(min_isr_));
  AppendedMarkers appended{.leader_epoch = leader_epoch_, .each = {}};
  // A marker would take the offset of an imported record, and there is no transaction to end.
  const auto has_written = [this](const storage::LeaderAppend& marker) {
    return static_cast<bool>(
        log_->producers().entry(record::BatchView::trusted(marker.batches).producer_id()));
  };
  if (options().is_importing && std::ranges::none_of(markers, has_written)) {
    const storage::Appended nothing{.last_offset = log_->log_end() - 1, .duplicate = true};
    appended.each.assign(markers.size(), nothing);
    co_return appended;
  }
  for (storage::LeaderAppend& marker : markers) marker.leader_epoch = leader_epoch_;
  std::optional<LeaderAppend> under_way(std::in_place, *this);
  appended.each = co_await log_->append_together(markers);
  under_way.reset();
  on_append();
  advance_high_watermark();
  flusher_.schedule();
  co_return appended;
}

void Partition::on_append() {
  note_followers_at_rest();
  watchers_.on_move(Moved::log_end);
  if (leader_ && leader_->has_followers() && !isr_watched_) watch_followers();
}

/// At OUT_OF_ORDER_SEQUENCE_NUMBER librdkafka begins a new producer epoch and sends again what may
/// be stored already: a gap that may be none, or may close, is refused as a passing error.
Task<Result<>> Partition::confirm_gap(BytesView batches) {
  const auto producer = log_->producers().entry(record::BatchView::trusted(batches).producer_id());
  const Instant now = shard_.clock().now();
  if (leader_ && producer &&
      leader_->awaits_missing_batches(producer->id, producer->last_offset(), now)) {
    co_return fail(ErrorCode::not_leader_or_follower,
                   "the new leader is waiting for this producer's earlier batches");
  }
  LeadershipCheck leadership(shard_.clock());
  co_return co_await leadership.confirm(*this);
}

Task<Result<>> Partition::wait_committed(Offset last, Epoch epoch, Instant deadline) {
  for (;;) {
    CO_TRY(check_replica());
    if (!leads_since_ || epoch < *leads_since_) {
      co_return fail(ErrorCode::not_leader_or_follower, "leadership changed before the commit");
    }
    if (is_committed(last)) {
      if (!leader_ || leader_->accepts_acks_all(min_isr_)) co_return Result<>{};
      co_return fail(ErrorCode::not_enough_replicas_after_append,
                     "appended, but there are fewer in-sync replicas than min.insync.replicas");
    }
    CommitWait wait;
    wait.last = last;
    commit_waits_.push_back(wait);
    const runtime::Timer timer(shard_.clock(), wait.waiter, deadline);
    co_await wait.waiter.suspend();
    if (wait.waiter.why() == runtime::Wake::woken) continue;
    if (is_committed(last)) continue;
    co_return fail(ErrorCode::request_timed_out, "timed out waiting for replication");
  }
}

void Partition::advance_high_watermark() {
  if (!leader_) return;
  const bool flushed_counts = log_->options().flush_before_ack() && !MUTANT("L9");
  const Offset own_end = flushed_counts ? log_->durable() : log_->log_end();
  const Offset before = log_->high_watermark();
  Offset now;
  if (replication_ != nullptr && leader_->has_followers()) {
    const replication::IsrRules rules = joining_rules(isr_rules(), throttled_.leader);
    now = leader_->high_watermark(before, own_end, min_isr_, &rules);
  } else {
    now = leader_->high_watermark(before, own_end, min_isr_);
  }
  if (now <= before) return;
  raise_high_watermark(now);
  for (CommitWait* wait = commit_waits_.first(); wait != nullptr;) {
    CommitWait* const next = commit_waits_.next(*wait);
    if (wait->last < now) {
      static_cast<runtime::Hook<InCommitWaits>&>(*wait).unlink();
      wait->waiter.wake(runtime::Wake::woken);
    }
    wait = next;
  }
  watchers_.on_move(Moved::high_watermark);
}

void Partition::raise_high_watermark(Offset to) {
  const std::int64_t time = to_timestamp(shard_.clock().wall());
  if (recent_.arrivals.empty()) recent_.arrivals.note(time, log_->high_watermark());
  log_->set_high_watermark(to);
  recent_.arrivals.note(time, to);
}

/// Everyone looks again and finds out what has changed.
void Partition::fail_waiters() {
  while (CommitWait* wait = commit_waits_.first()) {
    static_cast<runtime::Hook<InCommitWaits>&>(*wait).unlink();
    wait->waiter.wake(runtime::Wake::woken);
  }
  low_watermark_moved_.set();
  watchers_.on_move(Moved::state);
}

// ---- reading ----

Result<Offset> Partition::latest_offset(ReadBound bound) const {
  TRY(check_leader());
  if (bound != ReadBound::log_end && log_->high_watermark() < leader_->epoch_start() &&
      !MUTANT("L11")) {
    return fail(ErrorCode::offset_not_available,
                "the high watermark has not reached the current leader epoch");
  }
  return log_->bound_of(bound);
}

Task<Result<Offset>> Partition::delete_records(Offset before) {
  CO_TRY(check_leader());
  const Offset target = before == no_offset ? log_->high_watermark() : before;
  if (target < Offset(0) || target > log_->high_watermark()) {
    co_return fail(ErrorCode::offset_out_of_range, "the offset is above the high watermark");
  }
  if (target > log_->earliest()) {
    logging::info("advancing the log start offset: partition={} to={} reason=DeleteRecords", id(),
                  target);
  }
  CO_TRY(co_await log_->advance_log_start(target));
  watchers_.on_move(Moved::state);
  co_return log_->earliest();
}

Task<Result<Offset>> Partition::wait_deleted(Offset before, Instant deadline) {
  const auto self = shared_from_this();
  for (;;) {
    CO_TRY(check_leader());
    Offset lowest = log_->earliest();
    if (replication_ != nullptr) {
      lowest = leader_->low_watermark(lowest, min_isr_, replication_->eligible());
    }
    if (lowest >= before) co_return lowest;
    if (!co_await low_watermark_moved_.wait_until(shard_.clock(), deadline)) {
      co_return fail(ErrorCode::request_timed_out,
                     "timed out waiting for all replicas to delete the records");
    }
  }
}

}  // namespace cairn::partition
