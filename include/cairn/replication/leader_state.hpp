// SPDX-License-Identifier: Apache-2.0
// A partition's replicas as its leader sees them during one leader epoch: ISR, followers, and from
// them the high watermark and the changes of the ISR. Invariants: the high watermark never falls
// and is the minimum over the maximal ISR (committed and proposed, L8); it stands still while the
// ISR is below min.insync.replicas; one change is in flight at most, and what was committed with a
// later partition epoch is never undone by older news (L12).
//
//   committed --propose--> pending --answer or metadata of a later partition epoch--> committed
//                          pending --INELIGIBLE_REPLICA--> committed (as before)
//
// Owner: partition::Partition while it leads; a new epoch makes a new one.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <cairn/replication/follower_progress.hpp>
#include <cairn/replication/isr.hpp>

namespace cairn::replication {

struct Leadership {
  BrokerId self = no_broker;
  Epoch leader_epoch = no_epoch;
  std::int32_t partition_epoch = 0;
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> isr;
  std::size_t adding = 0;    // how many of the replicas a reassignment adds
  bool reassigning = false;  // adds or removes some
  std::size_t factor = 0;    // caps min.insync.replicas; 0: the number of replicas

  bool operator==(const Leadership&) const = default;
};

/// What decides whether a follower keeps up, and whether it may be in the ISR.
struct IsrRules {
  Instant now;
  Duration max_lag;   // replica.lag.time.max.ms
  Offset leader_end;  // flushed or not
  Offset leader_start;
  const EligibleEpoch& eligible;
  /// Whether a follower's disk keeps it out of the ISR. Empty: none does.
  std::function<bool(BrokerId)> is_excluded = {};

  bool excludes(BrokerId follower) const { return is_excluded && is_excluded(follower); }
};

class LeaderState {
 public:
  /// `epoch_start`: the log's end when the epoch began.
  LeaderState(Leadership leadership, Offset epoch_start, Instant now);

  const Leadership& leadership() const { return leadership_; }
  Epoch epoch() const { return leadership_.leader_epoch; }
  Offset epoch_start() const { return epoch_start_; }
  std::size_t isr_size() const { return leadership_.isr.size(); }
  std::vector<BrokerId> maximal_isr() const;
  bool has_followers() const { return !followers_.empty(); }
  bool has_in_sync(BrokerId id) const;

  /// The same leader epoch with another ISR or replica set (followers keep their progress). False:
  /// it tells nothing new, and changed nothing.
  bool update(Leadership leadership, Instant now);

  // --- followers ---

  /// unknown_leader_epoch if the follower is no replica (its metadata is newer than ours).
  Result<> on_fetch(BrokerId follower, const FollowerFetch& fetch);
  /// FollowerProgress::on_fetch_at_rest, if it is one of the ISR: others are asked about each time.
  void on_fetch_at_rest(BrokerId follower, Instant at, Instant answer_before);
  const FollowerProgress* follower(BrokerId id) const;
  /// Those of the maximal ISR that are not known to have taken this broker for the leader after
  /// `then`: any of them may lead by now.
  std::vector<BrokerId> not_following_since(Instant then) const;

  /// The high watermark that follows from `own_end` (flushed, where that is what counts) and the
  /// followers; never below `current`. `joining`: wait for those who are about to join, too.
  Offset high_watermark(Offset current, Offset own_end, std::int32_t min_isr,
                        const IsrRules* joining = nullptr) const;
  /// Below this no replica has records that lives or may be elected: where DeleteRecords has come
  /// to. While the ISR is below the minimum, whoever has left it may be (KIP-966).
  Offset low_watermark(Offset own_start, std::int32_t min_isr, const EligibleEpoch& eligible) const;
  /// min.insync.replicas as it applies to this partition.
  std::size_t required_isr(std::int32_t min_isr) const;
  /// not_enough_replicas while acks=all must be refused.
  Result<> accepts_acks_all(std::int32_t min_isr) const;

  /// Whether the batches that are missing before one of this producer's may yet come. A producer
  /// that turns from a silent leader to this one can send a later batch first, while an earlier one
  /// waits for its retry. `last_written`: the producer's last offset in this log.
  bool awaits_missing_batches(ProducerId producer, Offset last_written, Instant now);

  // --- changes of the ISR ---

  const std::optional<IsrProposal>& proposal() const { return proposal_; }
  /// A proposal that changes nothing.
  IsrProposal present_isr(const EligibleEpoch& eligible) const {
    return make_proposal(leadership_.isr, eligible);
  }
  /// The proposal, where metadata that has not been taken over yet shows that it is in force: it
  /// may be here before the controller's answer.
  std::optional<IsrProposal> committed_by(const Leadership& newer) const;
  /// The ISR with `follower`, if it may join: its end has reached the high watermark and this
  /// epoch, its start the leader's, its incarnation is the one the metadata knows.
  std::optional<IsrProposal> propose_joining(BrokerId follower, Offset high_watermark,
                                             const IsrRules& rules);
  /// Whether a follower that counts has not all there is. If not, none falls behind before the log
  /// grows.
  bool waits_for_followers(const IsrRules& rules) const;
  /// The ISR without those who have not kept up.
  std::optional<IsrProposal> propose_leaving(const IsrRules& rules);
  /// The same ISR as a handover, if it has the whole log and no other proposal is in flight.
  std::optional<IsrProposal> propose_handover(Offset high_watermark, std::int32_t min_isr,
                                              const IsrRules& rules);
  bool is_handing_over() const { return proposal_ && proposal_->hands_over; }
  /// Whether each follower in the ISR has reached `end`, or was at the log end within `max_lag`.
  bool isr_keeps_up(Offset end, Instant now, std::optional<Duration> max_lag) const;
  /// What became of `proposal`. committed and withdrawn have taken effect here.
  IsrOutcome on_answer(const IsrProposal& proposal, const IsrAnswer& answer, Instant now);

 private:
  static constexpr Duration after_refusal = std::chrono::milliseconds(100);
  /// Twice the longest pause before a retry (retry.backoff.max.ms).
  static constexpr Duration patience_with_gap = std::chrono::seconds(2);

  bool may_join(BrokerId follower, Offset high_watermark, const IsrRules& rules) const;
  IsrProposal make_proposal(std::vector<BrokerId> isr, const EligibleEpoch& eligible) const;

  Leadership leadership_;
  Offset epoch_start_;
  std::optional<IsrProposal> proposal_;
  Instant no_proposal_before_{};
  std::map<BrokerId, FollowerProgress> followers_;
  std::map<ProducerId, Instant> first_gaps_;  // of producers that wrote before this epoch only
};

}  // namespace cairn::replication
