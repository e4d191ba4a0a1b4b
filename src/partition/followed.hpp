// SPDX-License-Identifier: Apache-2.0
// A partition that is followed, in one leader epoch. Owner: ReplicaFetchers; a task that works on
// it shares it, and checks `dropped` after each wait.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <cairn/partition/partition.hpp>
#include <cairn/replication/follower_state.hpp>

namespace cairn::partition {

/// Consecutive failed fetches.
struct FetchFailure {
  Instant since;
  std::string error;  // the latest
};

inline void extend_failure(std::optional<FetchFailure>& failure, Instant now,
                           std::string_view error) {
  failure = FetchFailure{failure ? failure->since : now, std::string(error)};
}

struct Followed {
  std::shared_ptr<Partition> partition;
  replication::ReplicaKey key;
  BrokerId leader;
  replication::FollowerState state;
  std::int64_t bank = 0;                       // of its fetchers
  bool joins = true;                           // with those who join; else with its steady fetcher
  bool busy = false;                           // an answer is being worked on
  bool dropped = false;                        // by follow, forget or stop
  std::optional<FetchFailure> rejection = {};  // by the leader, in its latest response
};

}  // namespace cairn::partition
