// SPDX-License-Identifier: Apache-2.0
// What a leader knows of one follower: how far its log reaches and since when it has kept up. Reset
// with every leader epoch. Only what the follower has flushed counts: its fetch offset, or the
// durable offset of an early fetch (ADR 0020). Owner: LeaderState.
#pragma once

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>

namespace cairn::replication {

/// One fetch of a follower, as the leader saw it.
struct FollowerFetch {
  Offset fetch_offset;  // the follower's log end
  Offset follower_log_start;
  Offset leader_end_before;  // the leader's log end, read before the fetch was answered
  Instant at;
  /// When the leader sent the answer that the follower had as it asked. A request may have waited
  /// for long in a socket of a leader that stood still: only this tells that it was followed then.
  Instant answer_before{};
  BrokerEpoch broker_epoch = no_broker_epoch;
  Offset durable = no_offset;  // of an early fetch
};

class FollowerProgress {
 public:
  /// REQUIRES: the fetch's log does not diverge (L3): ask the epoch cache first.
  void on_fetch(const FollowerFetch& fetch);
  /// A request that did not name the partition, for the follower had all there was, and has.
  void on_fetch_at_rest(Instant at, Instant answer_before);
  /// A new leader epoch: nothing is known, but a member of the ISR counts as caught up now.
  void reset(Instant now, bool in_isr);
  /// The controller took it out of the ISR: it keeps up again once it fetches at the leader's end.
  void leave_isr() { last_caught_up_ = {}; }

  Offset log_end() const { return log_end_; }  // as far as it counts; no_offset: unknown
  Offset log_start() const { return log_start_; }
  Instant last_fetch() const { return last_fetch_; }
  Instant last_caught_up() const { return last_caught_up_; }
  /// It surely took this broker for the leader after that.
  Instant followed() const { return followed_; }
  BrokerEpoch broker_epoch() const { return broker_epoch_; }
  /// Caught up within `max_lag`, or at the leader's end right now.
  bool keeps_up(Offset leader_end, Instant now, Duration max_lag) const;

 private:
  Offset log_end_ = no_offset;
  Offset log_start_ = no_offset;
  Offset awaited_end_{0};  // the leader's log end at `awaited_since_`
  Instant awaited_since_{};
  Instant last_fetch_{};
  Instant last_caught_up_{};
  Instant followed_{};
  BrokerEpoch broker_epoch_ = no_broker_epoch;
};

}  // namespace cairn::replication
