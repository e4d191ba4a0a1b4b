// SPDX-License-Identifier: Apache-2.0
// One share group's view of one partition that this broker leads: the actor around a
// share::DeliveryWindow. One task loads the state, writes each change to the share coordinator and
// expires locks. Changes made during a write go into the next one.
//
//   loading -> active -> ended     ended: fenced, no longer the leader, or without members
//
// Invariants: a client hears of a successful acknowledgement only after it is stored. An ended
// share partition is never used again; the next fetch loads a new one. Owner: Shares, by
// shared_ptr.
#pragma once

#include <list>

#include <cairn/broker/shares.hpp>
#include <cairn/share/delivery_turn.hpp>
#include <cairn/share/delivery_window.hpp>

#include "sharding/scattered_read.hpp"

namespace cairn::broker {

struct AcquiredBatches {
  protocol::Records records;  // whole batches, which may have records outside the ranges
  std::vector<share::AcquiredRange> ranges;
};

class SharePartition final : private replication::FetchListener {
 public:
  using Watch = std::list<Doorbell*>::iterator;

  SharePartition(Broker& broker, share::ShareKey key,
                 std::shared_ptr<partition::Partition> partition);
  SharePartition(const SharePartition&) = delete;
  SharePartition& operator=(const SharePartition&) = delete;
  static runtime::Task<> run(std::shared_ptr<SharePartition> self);

  /// Why it has ended, in a code that share consumers can handle.
  Result<> check();
  std::int64_t in_flight() const { return window_ ? window_->end() - window_->start() : 0; }

  /// The member takes part in the division of the records until a lock duration has passed.
  void note_member(const std::string& member) { members_[member] = broker_.now(); }
  void forget_member(const std::string& member);
  /// `changed` rings when records can be acquired or the share partition ends.
  Watch watch(Doorbell& changed) { return watchers_.insert(watchers_.end(), &changed); }
  void unwatch(Watch watch) { watchers_.erase(watch); }
  /// Its `records` are 0 if a fetch would acquire none. Without a rank and an index.
  replication::ReadOffer offer(std::string_view member, std::int64_t max_records) const;
  /// `limit.records` is ignored in favor of the planned number.
  runtime::Task<Result<AcquiredBatches>> fetch(std::string member, replication::PlannedRead read,
                                               share::AcquireLimit limit);

  /// Takes effect at once; wait_stored() tells whether it is durable.
  Result<> acknowledge(const std::string& member,
                       std::span<const share::Acknowledgement> acknowledgements);
  /// Waits until all changes so far are stored.
  runtime::Task<Result<>> wait_stored(Instant deadline);
  /// The member's session has ended.
  void release(const std::string& member);

 private:
  void on_move() override;
  void on_prompt() override {}

  // share_partition.cpp
  runtime::Task<> load();
  runtime::Task<Result<Offset>> initial_offset();
  runtime::Task<> store();
  static runtime::Task<> send_dead_letters(std::shared_ptr<SharePartition> self);
  share::DeliveryRules read_settings();
  void expire();
  share::DeliveryTurn turn() const;
  bool is_unused() const { return members_.empty() && watchers_.empty(); }
  void end(const Error& error);
  void on_change();

  // share_reads.cpp
  storage::ReadBound bound() const;
  std::int64_t acquirable(std::string_view member = {}) const;
  std::size_t bytes_for(std::int64_t records) const;
  Result<std::vector<share::LogBatch>> classify(
      BytesView batches, std::span<const log::AbortedTransaction> transactions, Offset from,
      Offset end);

  Broker& broker_;
  const share::ShareKey key_;
  const std::shared_ptr<partition::Partition> partition_;
  const Epoch leader_epoch_;
  std::int32_t state_epoch_ = 0;
  config::ShareGroupSettings settings_;
  std::optional<share::DeliveryWindow> window_;  // nothing while loading
  bool is_active_ = false;
  std::optional<Error> end_;
  std::uint64_t stored_version_ = 0;
  bool sends_dead_letters_ = false;
  std::map<std::string, Instant> members_;  // each with its last fetch
  std::list<Doorbell*> watchers_;           // oldest first
  replication::FetchSession log_watch_;
  double bytes_per_record_ = 0;         // of the last read
  std::size_t batch_bytes_ = 64 << 10;  // enough for one batch
  runtime::Turn read_turn_;
  runtime::Event has_work_, stored_;
};

}  // namespace cairn::broker
