// SPDX-License-Identifier: Apache-2.0
// Chooses the data shard that should serve a connection: the one that owns most of what it
// requests. A producer or follower of one shard's partitions, or a group member, moves there after
// a few requests. A connection that alternates between shards stays. Pure. Owner: the session.
#pragma once

#include <algorithm>
#include <optional>

namespace cairn::broker {

class ShardPreference {
 public:
  /// Records that a request, or a part of one, went to this shard.
  void note(int shard) {
    if (shard == leading_) {
      ahead_ = std::min(ahead_ + 1, 2 * enough_);
    } else if (ahead_ == 0) {
      leading_ = shard;
      ahead_ = 1;
    } else {
      --ahead_;
    }
  }
  /// The shard to move to; empty if the connection should stay on `here`.
  std::optional<int> better_than(int here) const {
    if (leading_ == here || ahead_ < enough_) return std::nullopt;
    return leading_;
  }
  /// The next move needs a clearer lead: a move costs as much as about ten cross-shard calls.
  void note_move() {
    ahead_ = 0;
    enough_ = std::min(2 * enough_, most_);
  }

 private:
  static constexpr int most_ = 4096;

  int leading_ = -1;
  int ahead_ = 0;  // requests for the leading shard, less those for others
  int enough_ = 8;
};

}  // namespace cairn::broker
