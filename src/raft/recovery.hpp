// SPDX-License-Identifier: Apache-2.0
// The recovery of a node that has lost votes or acknowledged records. It neither votes nor
// campaigns, and it fetches without a replica ID, so that no majority includes it. The recovery
// ends when the node has a record that was appended after its start and is committed. Then:
//
// - The leader is not stale: a majority of the other voters was in its epoch after the start.
// - The log holds every committed record that the node had acknowledged, and it reaches beyond any
//   fetch offset that the leader remembers.
// - A lost vote elects no candidate any more: that majority rejects a log without the new record.
#pragma once

#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/raft/output.hpp>
#include <cairn/raft/roles.hpp>

namespace cairn::raft {

inline bool abstains(const Settings& settings) { return settings.recovering && !MUTANT("D11"); }

inline ReplicaKey fetching_as(const Settings& settings) {
  return abstains(settings) ? ReplicaKey{} : settings.self;
}

/// Takes each response of the leader, after its records were appended up to `log_end`.
inline void advance_recovery(Settings& settings, Follower& follower, const FetchResponse& response,
                             Offset log_end, Output& output) {
  if (!settings.recovering) return;
  if (follower.leader_end == no_offset) {
    // Only a fetch at the leader's log end returns no records.
    if (response.batches.empty()) follower.leader_end = log_end;
    return;
  }
  if (std::min(response.high_watermark, log_end) <= follower.leader_end) return;
  settings.recovering = false;
  output.flush = true;
  output.recovered = true;
}

}  // namespace cairn::raft
