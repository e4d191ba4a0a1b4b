// SPDX-License-Identifier: Apache-2.0
// A partition's replicas: as their leader it counts them and changes the ISR, as a follower it
// takes what its leader has. After each wait it looks whether the leader epoch is still the one it
// was asked in.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/replication.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/storage/log_verification.hpp>
#include <cairn/storage/removed_records.hpp>

#include "joining_rules.hpp"

namespace cairn::partition {

using replication::IsrAnswer;
using replication::IsrOutcome;
using replication::IsrProposal;
using replication::IsrRules;
using replication::Moved;
using runtime::Task;

// ---- as the leader ----

IsrRules Partition::isr_rules() const {
  return {.now = shard_.clock().now(),
          .max_lag = replication_->isr_changes().lag_time_max(),
          .leader_end = log_->log_end(),
          .leader_start = log_->earliest(),
          .eligible = replication_->eligible(),
          .is_excluded = [this](BrokerId id) { return replication_->excludes(*this, id); }};
}

Result<> Partition::on_follower_fetch(BrokerId follower, const replication::FollowerFetch& fetch) {
  TRY(check_leader());
  if (replication_ != nullptr && fetch.broker_epoch >= BrokerEpoch(0) &&
      fetch.broker_epoch < replication_->epoch_of(follower) && !MUTANT("L6")) {
    return fail(ErrorCode::not_leader_or_follower,
                "the follower has restarted since it sent this fetch");
  }
  const auto* known = leader_->follower(follower);
  const bool is_late = known != nullptr && fetch.fetch_offset < known->log_end();
  TRY(leader_->on_fetch(follower, fetch));
  // Another session of the follower may have told its newer end already: it shall tell it again.
  if (is_late) watchers_.on_move(Moved::told_later);
  low_watermark_moved_.set();
  if (replication_ != nullptr) {
    auto proposal = leader_->propose_joining(follower, log_->high_watermark(), isr_rules());
    if (proposal) replication_->isr_changes().submit(shared_from_this(), *std::move(proposal));
  }
  advance_high_watermark();
  return {};
}

bool Partition::has_in_sync(BrokerId follower, Offset end) const {
  const auto* known = leader_ ? leader_->follower(follower) : nullptr;
  return known != nullptr && leader_->has_in_sync(follower) && known->log_end() == end;
}

void Partition::note_followers_at_rest() {
  if (!leader_) return;
  watchers_.for_each_resting_follower([this](BrokerId follower, Instant at, Instant answer_before) {
    leader_->on_fetch_at_rest(follower, at, answer_before);
  });
}

bool Partition::shrink_isr() {
  if (!leader_ || replication_ == nullptr || !log_->healthy()) return true;
  note_followers_at_rest();
  auto proposal = leader_->propose_leaving(isr_rules());
  if (proposal) replication_->isr_changes().submit(shared_from_this(), *std::move(proposal));
  advance_high_watermark();  // who was about to join, and has fallen behind, is not waited for
  isr_watched_ = leader_->waits_for_followers(isr_rules());
  return isr_watched_;
}

Task<bool> Partition::is_leader_for_controller() {
  if (replication_ == nullptr) co_return true;
  const IsrProposal same = leader_->present_isr(replication_->eligible());
  co_return co_await replication_->isr_changes().is_in_force(key(), same);
}

bool Partition::holds_back(BrokerId follower) const {
  if (!leader_ || replication_ == nullptr) return false;
  MoveThrottle& moves = replication_->move_throttle();
  const bool is_moved = moves.limits({topic_id_, id().partition}, follower);
  if ((!is_moved && !throttled_.leader) || leader_->has_in_sync(follower)) return false;
  const IsrRules rules = joining_rules(isr_rules(), throttled_.leader);
  const replication::FollowerProgress* progress = leader_->follower(follower);
  const bool is_awaited =
      progress != nullptr && (progress->log_end() >= high_watermark() ||
                              progress->keeps_up(rules.leader_end, rules.now, rules.max_lag));
  if (is_awaited) return false;
  if (is_moved && moves.holds_back({topic_id_, id().partition}, log_->size(), rules.now))
    return true;
  return throttled_.leader && replication_->leader_throttle().exceeded(rules.now);
}

void Partition::count_sent(BrokerId follower, std::size_t bytes) {
  if (replication_ == nullptr) return;
  MoveThrottle& moves = replication_->move_throttle();
  if (moves.limits({topic_id_, id().partition}, follower)) {
    moves.count_sent({topic_id_, id().partition}, log_->size(), bytes, shard_.clock().now());
  }
  if (throttled_.leader)
    replication_->leader_throttle().take(static_cast<double>(bytes), shard_.clock().now());
}

bool Partition::propose_handover() {
  if (under_way_.appends > 0) return false;
  auto proposal = leader_->propose_handover(log_->high_watermark(), min_isr_, isr_rules());
  if (proposal) replication_->isr_changes().submit(shared_from_this(), *proposal);
  return proposal.has_value();
}

bool Partition::proposes(const IsrProposal& proposal) const {
  return leader_ && leader_->proposal() == std::optional(proposal);
}

IsrOutcome Partition::on_isr_answer(const IsrProposal& proposal, const IsrAnswer& answer) {
  if (!leader_) return IsrOutcome::unknown;
  const IsrOutcome outcome = leader_->on_answer(proposal, answer, shard_.clock().now());
  if (outcome == IsrOutcome::committed) {
    replication_->isr_changes().count(proposal);
    watchers_.on_move(Moved::told_later);
  }
  advance_high_watermark();
  return outcome;
}

// ---- as a follower ----

/// Counts what a fetcher does to the log, so that a new leader's epoch begins behind it.
struct Partition::FollowerWork {
  explicit FollowerWork(Partition& partition) : of(partition) { ++of.under_way_.follower_works; }
  FollowerWork(const FollowerWork&) = delete;
  FollowerWork& operator=(const FollowerWork&) = delete;
  ~FollowerWork() {
    if (--of.under_way_.follower_works == 0) of.follower_work_ended_.set();
  }

  Partition& of;
};

bool Partition::at_rest() const {
  return under_way_.follower_works == 0 || MUTANT("L32-following");
}

Task<> Partition::end_following() {
  if (replication_ != nullptr) replication_->fetchers().forget(key());
  while (under_way_.follower_works > 0) {
    if (!co_await follower_work_ended_.wait()) break;
  }
  if (replication_ != nullptr) replication_->compacted_copies().forget(key());
}

replication::FollowerLog Partition::follower_log() const {
  return {.log_start = log_->earliest(),
          .log_end = log_->log_end(),
          .flushed = log_->durable(),
          .high_watermark = log_->high_watermark(),
          .epochs = log_->epochs(),
          .is_paced =
              replication_ != nullptr && replication_->receives_move({topic_id_, id().partition}),
          .overlaps_writes = log_->journal().overlaps_writes()};
}

Result<> Partition::check_follower(Epoch epoch) const {
  if (retired_ || leader_ || leader_epoch_ != epoch) {
    return fail(ErrorCode::not_leader_or_follower, "the leader epoch has changed");
  }
  if (!log_->healthy()) {
    return fail(ErrorCode::kafka_storage_error, "the partition's log directory is offline");
  }
  return {};
}

/// One change at a time: what is to be done was decided by where the log ended.
Result<> Partition::check_may_change(Epoch epoch) const {
  TRY(check_follower(epoch));
  if (under_way_.appends == 0 && at_rest()) return {};
  return fail(ErrorCode::offset_not_available, "the log is being modified");
}

namespace {

/// Whole batches, and none of a later epoch than the leader had when it was asked.
BytesView whole_batches(BytesView records, Epoch epoch) {
  record::BatchIterator batches(records);
  std::size_t length = 0;
  while (const auto batch = batches.next()) {
    if (batch->leader_epoch() > epoch) break;
    length = batches.position();
  }
  return records.first(length);
}

}  // namespace

Task<Result<>> Partition::take_fetched(FetchedRecords fetched) {
  CO_TRY(check_may_change(fetched.epoch));
  const auto self = shared_from_this();
  const FollowerWork work(*this);
  BytesView records = whole_batches(fetched.records, fetched.epoch);
  Bytes converted;
  if (record::legacy_size_from_front(fetched.records.subspan(records.size()))) {
    converted = co_await log_->converted(fetched.records);
    records = whole_batches(converted, fetched.epoch);
    CO_TRY(check_follower(fetched.epoch));
  }
  if (log_->log_end() != fetched.at) {
    co_return fail(ErrorCode::offset_not_available, "the log end offset changed during the fetch");
  }
  last_agreed_epoch_ = fetched.epoch;
  if (records.empty() && !fetched.records.empty()) {
    co_return fail(ErrorCode::corrupt_message, "the leader's response contains no valid batch");
  }
  Result<> appended;
  if (!records.empty()) {
    CompactedCopies* const copies = replication_ ? &replication_->compacted_copies() : nullptr;
    if (copies != nullptr && !copies->admits(*this, fetched, records)) {
      const Result<> emptied = co_await copies->start_again(*this);
      watchers_.on_move(Moved::state);
      co_return emptied;
    }
    appended = co_await append_fetched(records, fetched.leader_high_watermark);
    if (copies != nullptr) copies->note_appended(*this, fetched, records);
    // A full disk gains space only if the log start offset keeps following the leader's.
    if (!appended && !runtime::is_no_space(appended.error())) co_return appended;
    CO_TRY(check_follower(fetched.epoch));
    flusher_.schedule();
  }
  const Offset high_watermark = std::min(fetched.leader_high_watermark, log_->log_end());
  if (high_watermark > log_->high_watermark()) {
    raise_high_watermark(high_watermark);
    watchers_.on_move(Moved::high_watermark);  // consumers read here, too (KIP-392)
  }
  if (fetched.leader_log_start > log_->earliest()) {
    const Offset start = std::min(fetched.leader_log_start, log_->high_watermark());
    if (start > log_->earliest()) {
      logging::info(
          "advancing the log start offset: partition={} to={} reason=leader {} deleted the records",
          id(), start, leader());
    }
    CO_TRY(co_await log_->advance_log_start(start));
    watchers_.on_move(Moved::told_later);
  }
  co_return appended;
}

/// A log that begins inside a batch of the leader's takes that batch whole.
Task<Result<>> Partition::append_fetched(BytesView records, Offset leader_high_watermark) {
  if (log_->damage().loss()) {
    CO_TRY(co_await storage::save_discarded_if_incomplete(*log_, records));
  }
  const auto first = record::BatchView::parse(records);
  const bool empty = log_->earliest() == log_->log_end();
  if (first && empty && first->base_offset() < log_->log_end() &&
      first->next_offset() > log_->log_end()) {
    CO_TRY(co_await log_->truncate_fully_and_start_at(first->base_offset()));
  }
  CO_TRY(co_await log_->append_as_follower(records, leader_high_watermark));
  co_return Result<>{};
}

Task<Result<>> Partition::cut_as_follower(Epoch epoch, Offset to, Offset leader_high_watermark) {
  CO_TRY(check_may_change(epoch));
  const auto self = shared_from_this();
  const FollowerWork work(*this);
  if (MUTANT("L4") && leader_high_watermark > log_->high_watermark()) {
    log_->set_high_watermark(std::min(leader_high_watermark, log_->log_end()));
  }
  if (to < log_->log_end()) {
    // A truncation finds its position by base offsets, which no checksum covers.
    CO_TRY(co_await storage::verify_batches(*log_, to, 1));
    CO_TRY(check_follower(epoch));
  }
  if (std::max(to, log_->log_start()) < log_->log_end() && replication_ != nullptr) {
    co_await replication_->save_if_committed(*this, to);
    CO_TRY(check_follower(epoch));
  }
  if (to < log_->log_end()) {
    logging::info("removing records: partition={} from={} reason=leader {} does not have them",
                  id(), to, leader());
  }
  const Result<> cut = co_await log_->truncate_to(to);
  watchers_.on_move(Moved::state);
  co_return cut;
}

Task<Result<>> Partition::restart_as_follower(Epoch epoch, Offset at,
                                              storage::EarlierRecords earlier) {
  CO_TRY(check_may_change(epoch));
  const auto self = shared_from_this();
  const FollowerWork work(*this);
  storage::PartitionLog::Tiers tiers(*log_);
  const Result<> restarted = co_await tiers.restart_at(at, std::move(earlier));
  watchers_.on_move(Moved::state);
  co_return restarted;
}

Task<Result<>> Partition::discard_as_follower(Epoch epoch, Offset from) {
  CO_TRY(check_may_change(epoch));
  const auto self = shared_from_this();
  const FollowerWork work(*this);
  logging::info("removing records: partition={} from={} reason=rebuild of a corrupt replica", id(),
                from);
  const Result<> discarded = co_await log_->discard_from(from);
  watchers_.on_move(Moved::state);
  co_return discarded;
}

Task<Result<>> Partition::flush_as_follower(Epoch epoch) {
  CO_TRY(check_follower(epoch));
  const auto self = shared_from_this();
  const FollowerWork work(*this);
  co_return co_await log_->commit();
}

}  // namespace cairn::partition
