// SPDX-License-Identifier: Apache-2.0
// What a group machine waits for: the keys of its deadlines, at most one deadline for each. Owned
// by GroupMachine.
#pragma once

#include <string>

#include <cairn/machine/deadlines.hpp>

namespace cairn::group {

enum class DeadlineKind {
  session,         // of a member, or of a member id given out and not used yet
  join,            // the rebalance must go on without those who have not rejoined
  sync,            // members of the new generation must have asked for their assignment
  revocation,      // a member of a consumer group must have released its revoked partitions
  assignment,      // the targets of a consumer group are to be computed
  downgrade,       // a classic group that was a consumer group is to start; the machine's
  retention,       // a sweep for expired offsets; the machine's, not a group's
  deleted_topics,  // offsets of deleted topics are to be removed; the machine's
};

struct DeadlineKey {
  std::string group;
  DeadlineKind kind;
  std::string member;  // of a session; empty for the others

  auto operator<=>(const DeadlineKey&) const = default;
};

using Deadlines = machine::Deadlines<DeadlineKey>;

inline void cancel_member(Deadlines& deadlines, const std::string& group,
                          const std::string& member) {
  using enum DeadlineKind;
  for (const DeadlineKind kind : {session, join, sync, revocation}) {
    deadlines.cancel({group, kind, member});
  }
}

/// Forgets the deadlines of a group; those of the machine stay.
inline void cancel_group(Deadlines& deadlines, const std::string& group) {
  deadlines.cancel_from({group, DeadlineKind::session, ""}, [&group](const DeadlineKey& key) {
    return key.group == group && key.kind <= DeadlineKind::sync;
  });
}

}  // namespace cairn::group
